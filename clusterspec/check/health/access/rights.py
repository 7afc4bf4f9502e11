"""Compare a request that the API server denied with the cluster's current RBAC rules.

A "forbidden" error in a pod's log may be outdated, because the permission may have been granted since.
"""

import re
from collections.abc import Iterator
from typing import Literal

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty

FORBIDDEN_PATTERN = re.compile(r'User \\*"system:serviceaccount:([\w-]+):([\w.-]+)\\*" cannot .*')
"""The API server's error for a request that a ServiceAccount may not make."""
# pods "web" is forbidden: User "…" cannot get resource "pods/log" in API group "" in the namespace "shop"
_DENIED_REQUEST = re.compile(
    r'(?:"(?P<name>[^"\s]+)" is forbidden: )?'
    r'User "system:serviceaccount:(?P<account_namespace>[\w-]+):(?P<account>[\w.-]+)" '
    r'cannot (?P<verb>\w+) resource "(?P<resource>[^"]+)" in API group "(?P<group>[^"]*)"'
    r'(?: in the namespace "(?P<namespace>[^"]+)"| at the cluster scope)'
)


def verify_denial(snapshot: Snapshot, line: str) -> Literal["confirmed", "granted", "unknown"]:
    """Return whether the current RBAC rules confirm the denial in a log line or now grant the request.

    The result is "unknown" if the line cannot be parsed, or if the snapshot lacks the RBAC kinds needed to
    confirm the denial.
    """
    request = _DENIED_REQUEST.search(line.replace("\\", ""))
    if not request:
        return "unknown"
    if any(_allows(rule, request) for rule in _list_service_account_rules(snapshot, request)):
        return "granted"
    namespace = request["namespace"]
    has_cluster_rbac = snapshot.knows("ClusterRole") and snapshot.knows("ClusterRoleBinding")
    has_namespace_rbac = not namespace or all(
        snapshot.knows(kind, namespace) for kind in ("Role", "RoleBinding")
    )
    return "confirmed" if has_cluster_rbac and has_namespace_rbac else "unknown"


def _list_service_account_rules(snapshot: Snapshot, request: re.Match[str]) -> Iterator[JsonObject]:
    account_namespace, service_account = request["account_namespace"], request["account"]
    namespace = request["namespace"] or ""
    identities = {
        ("ServiceAccount", account_namespace, service_account),
        ("User", "", f"system:serviceaccount:{account_namespace}:{service_account}"),
        ("Group", "", f"system:serviceaccounts:{account_namespace}"),
        ("Group", "", "system:serviceaccounts"),
        ("Group", "", "system:authenticated"),
    }
    bindings = {**snapshot.of("ClusterRoleBinding"), **snapshot.of("RoleBinding", namespace)}
    for ref, binding in bindings.items():
        subjects = filter_mappings(binding.get("subjects"))
        if any(_identify_subject(subject, ref) in identities for subject in subjects):
            role_ref = mapping_or_empty(binding, "roleRef")
            kind = role_ref.get("kind", "")
            role = snapshot.get(Ref(kind, namespace if kind == "Role" else "", role_ref.get("name", "")))
            yield from filter_mappings(role.get("rules"))


def _identify_subject(subject: JsonObject, binding: Ref) -> tuple[str, str, str]:
    kind = subject.get("kind", "")
    namespace = subject.get("namespace") or binding.namespace if kind == "ServiceAccount" else ""
    return kind, namespace, subject.get("name", "")


def _allows(rule: JsonObject, request: re.Match[str]) -> bool:
    subresource = request["resource"].partition("/")[2]
    matching_values = {
        "verbs": {"*", request["verb"]},
        "apiGroups": {"*", request["group"]},
        "resources": {"*", request["resource"], f"*/{subresource}"},
    }
    names = rule.get("resourceNames")
    return all(values.intersection(rule.get(key) or ()) for key, values in matching_values.items()) and (
        not names or request["name"] in names
    )
