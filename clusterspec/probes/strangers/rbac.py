"""What RBAC grants to everybody, to every account, and to the accounts of pods."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from clusterspec.probes.cluster.listing import Listing, called, namespace_of
from clusterspec.probes.findings import Finding
from clusterspec.probes.jsonobjects import JsonObject, part, parts

_ANONYMOUS = frozenset({"system:anonymous", "system:unauthenticated"})
_READING = frozenset({"get", "list", "watch"})
_REVIEWS = frozenset({"selfsubjectaccessreviews", "selfsubjectrulesreviews", "selfsubjectreviews"})
_SENSITIVE = frozenset(
    {"*", "secrets", "pods/log", "pods/exec", "pods/attach", "pods/portforward", "pods/proxy", "nodes/proxy"}
)
"""Resources of which even reading reveals secrets, or runs commands."""
_PUBLIC = ("/healthz", "/livez", "/readyz", "/version", "/api", "/openapi", "/openid", "/.well-known")
_ESCALATING = frozenset({"*", "bind", "escalate", "impersonate"})
_POWERFUL = frozenset({"*", "clusterroles", "users", "groups"})


def bindings(listing: Listing) -> list[JsonObject]:
    """Return the RoleBindings and ClusterRoleBindings."""
    return [*listing.all("RoleBinding"), *listing.all("ClusterRoleBinding")]


def _rules(listing: Listing, binding: JsonObject) -> list[JsonObject]:
    kind, name = binding["roleRef"]["kind"], binding["roleRef"]["name"]
    return parts(listing.get(kind, namespace_of(binding) if kind == "Role" else "", name) or {}, "rules")


def rule_text(rule: JsonObject) -> str:
    """Return a rule as "get, list secrets"."""
    groups = [group for group in rule.get("apiGroups") or () if group]
    things = ", ".join(rule.get("resources") or rule.get("nonResourceURLs") or ())
    named = f" named {', '.join(rule['resourceNames'])}" if rule.get("resourceNames") else ""
    return f"{', '.join(rule.get('verbs') or ())} {things}{f' of {groups}' * bool(groups)}{named}".replace(
        "'", ""
    )


def granted_to_anybody(listing: Listing) -> list[Finding]:
    """Return the bindings by which an anonymous client may see or do anything, or any account do harm."""
    found: list[Finding] = []
    for binding in bindings(listing):
        for subject in parts(binding, "subjects"):
            anonymous, who = subject["name"] in _ANONYMOUS, _crowd(subject, namespace_of(binding))
            rules = [
                each for each in _rules(listing, binding) if who and _is_too_much(each, anonymous=anonymous)
            ]
            if rules:
                reason = "AnonymousAccess" if anonymous else "GrantedToEveryAccount"
                role = f"{binding['roleRef']['kind']} {binding['roleRef']['name']}"
                message = f"by the {role}, {who} may {rule_text(rules[0])}"
                advice = "Bind the role only to the accounts that need it."
                found.append(
                    Finding(called(binding), reason, message, advice, tuple(map(rule_text, rules[:10])))
                )
    return sorted(set(found))


def _crowd(subject: JsonObject, namespace: str) -> str:
    """Who a subject is, if it is nobody in particular."""
    name = subject["name"]
    if subject["kind"] == "ServiceAccount":
        return f"each pod of {subject.get('namespace', namespace)} without an account of its own" * (
            name == "default"
        )
    if name in _ANONYMOUS:
        return "a client without credentials"
    if name in {"system:authenticated", "system:serviceaccounts"}:
        return "every pod"
    return f"every pod of {name.rpartition(':')[2]}" * name.startswith("system:serviceaccounts:")


def _is_too_much(rule: JsonObject, *, anonymous: bool) -> bool:
    verbs, resources = set(rule.get("verbs") or ()), set(rule.get("resources") or ())
    if not resources:
        return anonymous and not all(each.startswith(_PUBLIC) for each in rule.get("nonResourceURLs") or ())
    # Products publish single objects so: kubeadm its cluster-info, sealed-secrets its certificate.
    if resources <= _REVIEWS or (
        rule.get("resourceNames") and resources == {"services/proxy"} and not anonymous
    ):
        return False
    core = not {"", "*"}.isdisjoint(rule.get("apiGroups") or ())
    secret = core and not resources.isdisjoint(_SENSITIVE)
    return not verbs <= _READING or secret or (anonymous and not rule.get("resourceNames"))


def administering_pods(listing: Listing, trusted: Collection[str]) -> Iterator[Finding]:
    """Yield the bindings by which a pod outside the trusted namespaces may do everything in the cluster."""
    accounts = {
        (namespace_of(pod), pod["spec"].get("serviceAccountName", "default")): called(pod)
        for pod in listing.all("Pod")
        if namespace_of(pod) not in trusted
    }
    for binding in listing.all("ClusterRoleBinding"):
        if rules := [each for each in _rules(listing, binding) if _is_everything(each)]:
            for subject in parts(binding, "subjects"):
                if pod := accounts.get((subject.get("namespace", ""), subject["name"])):
                    yield Finding(
                        called(binding),
                        "PodAdministersCluster",
                        f"the account {subject['namespace']}/{subject['name']} may {rule_text(rules[0])}",
                        "Bind a role with only what the application needs.",
                        (f"{part(binding, 'roleRef')['name']} is bound to the account of the {pod}",),
                    )


def _is_everything(rule: JsonObject) -> bool:
    return (
        not rule.get("resourceNames")
        and not {"", "*", "rbac.authorization.k8s.io"}.isdisjoint(rule.get("apiGroups") or ())
        and not _ESCALATING.isdisjoint(rule.get("verbs") or ())
        and not _POWERFUL.isdisjoint(rule.get("resources") or ())
    )
