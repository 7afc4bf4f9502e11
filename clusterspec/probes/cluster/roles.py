"""The rules of Roles and ClusterRoles as text."""

from __future__ import annotations

from clusterspec.jsonobjects import JsonObject


def rule_text(rule: JsonObject) -> str:
    """Return a rule as "get, list secrets"."""
    groups = [group for group in rule.get("apiGroups") or () if group]
    things = ", ".join(rule.get("resources") or rule.get("nonResourceURLs") or ())
    named = f" named {', '.join(rule['resourceNames'])}" if rule.get("resourceNames") else ""
    return f"{', '.join(rule.get('verbs') or ())} {things}{f' of {groups}' * bool(groups)}{named}".replace(
        "'", ""
    )
