"""Find Vault roles that anyone can log in to, and excessive permissions in the default policy."""

import re
from collections.abc import Iterator

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject
from clusterspec.probes.secret_stores.vault_reader import VaultReader

BOUND_TO_EVERY_ACCOUNT = Rule(
    "BoundToEveryAccount",
    summary="A Vault role lets anyone log in.",
    remediation="Restrict the Vault role to the ServiceAccounts or users that need it.",
    failing="A Kubernetes auth role is bound to the ServiceAccount name `*`.",
    harmless="An OIDC role admits every user but only grants the `default` policy.",
)
GRANTED_TO_EVERY_TOKEN = Rule(
    "GrantedToEveryToken",
    summary="Vault's `default` policy, which every token has, grants more than token self-management.",
    remediation="Move these paths to a separate policy.",
    failing="The policy allows reading `secret/*`.",
    harmless="The policy has an additional path with `deny`.",
    former_reasons=("GrantedToEveryAccount",),
)


_POLICY_PATH_BLOCK = re.compile(r'^[^#\n]*?\bpath\s+"([^"]+)"\s*\{([^}]*)', re.MULTILINE)
_DEFAULT_POLICY_PATHS = re.compile(
    r"auth/token/\w+-self|cubbyhole/|identity/(entity/\w+/\{\{|oidc/provider/)"
    r"|sys/(capabilities-self|control-group/request|internal/ui/|leases/(renew|lookup)|renew|tools/hash|wrapping/)"
)
"""The paths in Vault's stock "default" policy."""
_JWT_RESTRICTION_FIELDS = ("bound_claims", "bound_subject")


def find_open_access(vault: VaultReader) -> list[Finding]:
    """Return findings for unrestricted roles and for excessive permissions in the default policy.

    Raises CannotObserve.
    """
    findings: list[Finding] = []
    for kind, path, role in vault.roles():
        policies: list[str] = role.get("token_policies") or role.get("policies") or []
        if principals := _describe_open_access(kind, role, policies):
            message = f"{principals} may log in, with the policies {', '.join(policies) or 'default'}"
            bounds = tuple(
                f"{key} = {value}"
                for key, value in sorted(role.items())
                if key.startswith(("bound_", "bind_")) and value
            )
            findings.append(
                Finding.of(BOUND_TO_EVERY_ACCOUNT, Ref("Vault", "", f"role {path}"), message, *bounds)
            )
    if paths := list(_find_extra_paths(str(vault.get("sys/policies/acl/default").get("policy", "")))):
        message = f"every token has permissions on {', '.join(paths)}"
        findings.append(Finding.of(GRANTED_TO_EVERY_TOKEN, Ref("Vault", "", "policy default"), message))
    return findings


def _describe_open_access(kind: str, role: JsonObject, policies: list[str]) -> str:
    """Describe who can log in with an overly broad role, or return "" if the role is restricted."""
    if kind == "kubernetes":
        names = role.get("bound_service_account_names") or ()
        namespaces = role.get("bound_service_account_namespaces") or ()
        scope = "any namespace" if "*" in namespaces else ", ".join(namespaces) or "the selected namespaces"
        if "*" in names:
            return f"every pod of {scope}"
        if "*" in namespaces or "default" in names:
            return f"each pod of {scope} with the ServiceAccount {', '.join(names)}"
    elif kind in {"jwt", "oidc"}:
        if set(policies) - {"default"} and not any(map(role.get, _JWT_RESTRICTION_FIELDS)):
            return "every user of the identity provider"
    elif kind == "approle":
        has_cidrs = role.get("secret_id_bound_cidrs") or role.get("token_bound_cidrs")
        if not role.get("bind_secret_id", True) and not has_cidrs:
            return "whoever knows its role_id"
    return ""


def _find_extra_paths(policy: str) -> Iterator[str]:
    for path, capabilities in _POLICY_PATH_BLOCK.findall(policy):
        if (
            not _DEFAULT_POLICY_PATHS.match(path)
            and '"deny"' not in capabilities
            and "{{identity." not in path
        ):
            yield path
