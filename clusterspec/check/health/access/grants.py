"""Find excessive RBAC permissions of anonymous users, ServiceAccount groups and pods."""

from collections.abc import Collection, Iterator, Sequence

from clusterspec.check.health.scenarios.definitions import SCENARIOS
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.probes.cluster.roles import format_rbac_rule

ANONYMOUS_ACCESS = Rule(
    "AnonymousAccess",
    summary="A binding lets anonymous users change objects or read Secrets. Other read access is a warning.",
    remediation="Bind the role only to the users or ServiceAccounts that need it.",
    failing="`cluster-admin` is bound to `system:anonymous`.",
    harmless="Anonymous clients may get the ConfigMap `cluster-info`, as with kubeadm.",
    check="grants",
    needs=("RoleBinding", "ClusterRoleBinding"),
    permanent=True,
)
GRANTED_TO_EVERY_ACCOUNT = Rule(
    "GrantedToEveryAccount",
    summary="A binding lets every pod, or a namespace's default ServiceAccount, change objects or read Secrets.",
    remediation="Bind the role only to the users or ServiceAccounts that need it.",
    failing="`edit` is bound to `system:serviceaccounts`.",
    harmless="`view` is bound to `system:authenticated`.",
    check="grants",
    needs=("RoleBinding", "ClusterRoleBinding"),
    permanent=True,
)
POD_ADMINISTERS_CLUSTER = Rule(
    "PodAdministersCluster",
    summary="A pod outside kube-system and the Flux namespace has cluster-admin permissions.",
    remediation="Bind a role with only the permissions that the application needs.",
    failing="`cluster-admin` is bound to the ServiceAccount of an application.",
    harmless="`cluster-admin` is bound to the ServiceAccount of kustomize-controller.",
    check="administrators",
    needs=("ClusterRoleBinding", "Pod"),
    permanent=True,
)

_ANONYMOUS = frozenset({"system:anonymous", "system:unauthenticated"})
_READ_VERBS = frozenset({"get", "list", "watch"})
_WRITE_VERBS = frozenset(
    {
        "*",
        "create",
        "update",
        "patch",
        "delete",
        "deletecollection",
        "bind",
        "escalate",
        "impersonate",
        "approve",
    }
)
_PRODUCT_INFO_RESOURCES = frozenset({"version", "versions", "healthz", "guestfs"})
_DISTRIBUTION_MARKERS = frozenset(
    {
        "kubernetes.io/bootstrapping",
        "rbac.authorization.kubernetes.io/autoupdate",
        "addonmanager.kubernetes.io/mode",
        "eks.amazonaws.com/component",
        "include.release.openshift.io/self-managed-high-availability",
    }
)
_UNMARKED_DISTRIBUTION_BINDINGS = frozenset(
    {
        ("minikube-rbac", "default"),
        ("docker-for-desktop-binding", "system:serviceaccounts"),
        ("docker-for-desktop-binding", "system:serviceaccounts:kube-system"),
    }
)
"""Binding name and subject name of distribution defaults that have no identifying label or annotation."""
_SELF_REVIEW_RESOURCES = frozenset(
    {"selfsubjectaccessreviews", "selfsubjectrulesreviews", "selfsubjectreviews"}
)
_SENSITIVE_RESOURCES = frozenset(
    {"*", "secrets", "pods/log", "pods/exec", "pods/attach", "pods/portforward", "pods/proxy", "nodes/proxy"}
)
"""Resources where read access alone reveals secrets or allows running commands."""
_PUBLIC_URLS = ("/healthz", "/livez", "/readyz", "/version", "/api", "/openapi", "/openid", "/.well-known")
_ESCALATION_VERBS = frozenset({"*", "bind", "escalate", "impersonate"})
_ESCALATION_RESOURCES = frozenset({"*", "clusterroles", "users", "groups"})
_EDIT_ROLE_RULE: JsonObject = {
    "apiGroups": [""],
    "resources": ["pods", "secrets"],
    "verbs": ["create", "delete", "get"],
}
_DEFAULT_ROLES: dict[str, JsonObject] = {
    "cluster-admin": {"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]},
    "admin": _EDIT_ROLE_RULE,
    "edit": _EDIT_ROLE_RULE,
    "view": {"apiGroups": [""], "resources": ["configmaps", "pods"], "verbs": ["get", "list"]},
}
"""A subset of the built-in ClusterRoles' rules, for dumps that contain only the bindings."""
_MAX_RULES_SHOWN = 10


def analyze_further(snapshot: Snapshot, _known: Sequence[Finding]) -> Iterator[Finding]:
    """Yield the RBAC findings that are part of every analysis. `health.analysis` calls this hook by name.

    `find_cluster_admin_pods` is not included, because it runs only when a scenario requests it.
    """
    yield from find_broad_grants(snapshot)


def find_broad_grants(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield findings for bindings that allow anonymous access or give all ServiceAccounts harmful access."""
    # Only the first finding per binding is kept, so the level "problem" must come before "warning".
    return iter(sorted(_check_bindings(snapshot), key=lambda finding: finding.level != "problem"))


def _check_bindings(snapshot: Snapshot) -> Iterator[Finding]:
    for ref, binding in (*snapshot.of("RoleBinding").items(), *snapshot.of("ClusterRoleBinding").items()):
        role = _get_role_ref(ref, binding)
        for subject in get_list(binding, "subjects"):
            if not (audience := _describe_broad_subject(subject, ref.namespace)):
                continue
            anonymous = subject["name"] in _ANONYMOUS
            role_rules = _get_role_rules(snapshot, role)
            harmful_rules = [rule for rule in role_rules if _is_harmful(rule, anonymous=anonymous)]
            excessive_rules = harmful_rules or [
                rule for rule in role_rules if _deserves_warning(rule, anonymous=anonymous)
            ]
            if not excessive_rules:
                continue
            is_distribution_default = _is_distribution_default(binding, subject, harmful_rules)
            first_rule, *other_rules = excessive_rules[:_MAX_RULES_SHOWN]
            message = f"{role.kind} {role.name} allows {audience} to {_describe_permissions(first_rule)}"
            if is_distribution_default:
                message += "; the binding is part of the Kubernetes distribution"
            yield Finding.of(
                ANONYMOUS_ACCESS if anonymous else GRANTED_TO_EVERY_ACCOUNT,
                ref,
                message,
                *(Evidence(f"rule of {role}", format_rbac_rule(rule)) for rule in other_rules),
                remediation="" if is_distribution_default else None,
                level="problem" if harmful_rules and not is_distribution_default else "warning",
                latent=True,
                aside=True,
            )


def _get_role_ref(ref: Ref, binding: JsonObject) -> Ref:
    role_ref = get_mapping(binding, "roleRef")
    return Ref(role_ref["kind"], ref.namespace if role_ref["kind"] == "Role" else "", role_ref["name"])


def _get_role_rules(snapshot: Snapshot, role: Ref) -> list[JsonObject]:
    if role not in snapshot.objects and role.kind == "ClusterRole" and role.name in _DEFAULT_ROLES:
        return [_DEFAULT_ROLES[role.name]]
    return get_list(snapshot.get(role), "rules")


def _describe_broad_subject(subject: JsonObject, namespace: str) -> str:
    """Describe a subject that covers many clients; return "" for a specific user or ServiceAccount."""
    name = subject["name"]
    if subject.get("kind") == "ServiceAccount":
        if name != "default":
            return ""
        return f"every pod in {subject.get('namespace', namespace)} that uses the default ServiceAccount"
    if name in _ANONYMOUS:
        return "anonymous users"
    if name in {"system:authenticated", "system:serviceaccounts"}:
        return "every pod"
    return f"every pod in {name.rpartition(':')[2]}" if name.startswith("system:serviceaccounts:") else ""


def _is_harmful(rule: JsonObject, *, anonymous: bool) -> bool:
    """Whether an RBAC rule allows changing objects or reading secrets."""
    verbs, resources = set(rule.get("verbs") or ()), set(rule.get("resources") or ())
    # Some products publish a single object this way, as sealed-secrets does with its certificate.
    if rule.get("resourceNames") and resources == {"services/proxy"} and not anonymous:
        return False
    writes = not verbs.isdisjoint(_WRITE_VERBS) and not all(map(_is_review, resources))
    return writes or _can_read_secrets(rule)


def _can_read_secrets(rule: JsonObject) -> bool:
    covers_core_group = not {"", "*"}.isdisjoint(rule.get("apiGroups") or ())
    reads = not {"*", *_READ_VERBS}.isdisjoint(rule.get("verbs") or ())
    return covers_core_group and reads and not _SENSITIVE_RESOURCES.isdisjoint(rule.get("resources") or ())


def _is_review(resource: str) -> bool:
    """Whether a resource is an access or token review. Creating a review stores nothing."""
    return resource.endswith(("accessreviews", "rulesreviews", "subjectreviews", "tokenreviews"))


def _deserves_warning(rule: JsonObject, *, anonymous: bool) -> bool:
    """Whether an otherwise harmless rule exposes data to anonymous users or allows privileged pods."""
    resources, names = set(rule.get("resources") or ()), rule.get("resourceNames") or ()
    if "use" in (rule.get("verbs") or ()):
        return not names or any("privileged" in name and "unprivileged" not in name for name in names)
    if not resources:
        return anonymous and not all(
            url.startswith(_PUBLIC_URLS) for url in rule.get("nonResourceURLs") or ()
        )
    # kubeadm publishes its cluster-info by name, and KubeVirt its version as a resource.
    return anonymous and not names and not resources <= _SELF_REVIEW_RESOURCES | _PRODUCT_INFO_RESOURCES


def _is_distribution_default(
    binding: JsonObject, subject: JsonObject, harmful_rules: list[JsonObject]
) -> bool:
    """Whether the Kubernetes distribution ships this binding with this subject.

    A shipped binding keeps its labels when someone adds a subject, so labels alone do not excuse the most dangerous
    permissions.
    """
    metadata = binding["metadata"]
    if (metadata["name"], subject["name"]) in _UNMARKED_DISTRIBUTION_BINDINGS:
        return True
    metadata_keys = {*get_mapping(metadata, "labels"), *get_mapping(metadata, "annotations")}
    in_kube_system = subject.get("kind") == "ServiceAccount" and subject.get("namespace") == "kube-system"
    is_dangerous = any(_can_read_secrets(rule) or _is_admin_rule(rule) for rule in harmful_rules)
    return not metadata_keys.isdisjoint(_DISTRIBUTION_MARKERS) and (in_kube_system or not is_dangerous)


def find_cluster_admin_pods(snapshot: Snapshot, trusted: Collection[str] | None = None) -> Iterator[Finding]:
    """Yield findings for bindings that give a pod cluster-admin permissions.

    `trusted` lists the exempt namespaces; by default kube-system and the Flux namespace.
    """
    if trusted is None:
        flux_controllers = (
            ref for ref in snapshot.of("Deployment") if SCENARIOS["flux"].applies_to(snapshot, ref)
        )
        trusted = {"kube-system", *(ref.namespace for ref in flux_controllers)}
    pod_by_service_account = {
        (ref.namespace, get_mapping(pod, "spec").get("serviceAccountName", "default")): ref
        for ref, pod in snapshot.of("Pod").items()
        if ref.namespace not in trusted
    }
    for ref, binding in snapshot.of("ClusterRoleBinding").items():
        role = _get_role_ref(ref, binding)
        admin_rules = list(filter(_is_admin_rule, _get_role_rules(snapshot, role)))
        for subject in get_list(binding, "subjects") if admin_rules else ():
            if pod := pod_by_service_account.get((subject.get("namespace", ""), subject["name"])):
                yield Finding.of(
                    POD_ADMINISTERS_CLUSTER,
                    ref,
                    f"ServiceAccount {pod.namespace}/{subject['name']} may {_describe_permissions(admin_rules[0])}",
                    Evidence(str(pod), f"uses this ServiceAccount, to which {role.name} is bound"),
                )


def _describe_permissions(rule: JsonObject) -> str:
    """Describe the permissions of an RBAC rule as a verb phrase, such as "do anything"."""
    unlimited = all("*" in (rule.get(field) or ()) for field in ("verbs", "resources", "apiGroups"))
    return "do anything" if unlimited and not rule.get("resourceNames") else format_rbac_rule(rule)


def _is_admin_rule(rule: JsonObject) -> bool:
    return (
        not rule.get("resourceNames")
        and not {"", "*", "rbac.authorization.k8s.io"}.isdisjoint(rule.get("apiGroups") or ())
        and not _ESCALATION_VERBS.isdisjoint(rule.get("verbs") or ())
        and not _ESCALATION_RESOURCES.isdisjoint(rule.get("resources") or ())
    )
