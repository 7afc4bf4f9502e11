"""Formats the rules of Roles and ClusterRoles as text."""

from clusterspec.core.jsonobjects import JsonObject


def format_rbac_rule(rule: JsonObject) -> str:
    """Return a rule as "get, list secrets"."""
    groups = [group for group in rule.get("apiGroups") or () if group]
    resources = ", ".join(rule.get("resources") or rule.get("nonResourceURLs") or ())
    name_suffix = f" named {', '.join(rule['resourceNames'])}" if rule.get("resourceNames") else ""
    return f"{', '.join(rule.get('verbs') or ())} {resources}{f' of {groups}' * bool(groups)}{name_suffix}".replace(
        "'", ""
    )
