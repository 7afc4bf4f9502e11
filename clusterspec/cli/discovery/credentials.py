"""Discover which Secrets hold the credentials that scenarios use. Only names and keys are recorded."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from clusterspec.cli.discovery.fact import Fact
from clusterspec.cli.discovery.known import DiscoveredCluster
from clusterspec.cli.discovery.workloads import Workload
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import namespace_and_name
from clusterspec.probes.products.catalogue import APPLICATIONS

SecretKeyRef = tuple[str, str, str]
"""A Secret's namespace, name and key."""


@dataclass(frozen=True, slots=True)
class CredentialSearch:
    """Search patterns for a credential. Patterns are regular expressions, best match first.

    Attributes:
        product: The product whose namespace is searched.
        variable: Patterns for the names of environment variables whose values come from a Secret.
        secret: Patterns for a Secret's name and key, written as "NAME/KEY".
        used: Whether to consider only Secrets that the product's pods use.

    """

    product: str
    variable: tuple[str, ...] = ()
    secret: tuple[str, ...] = ()
    used: bool = False


CREDENTIAL_SEARCHES = {
    **{
        app.credential: CredentialSearch(name, (f"({name}_)?admin_password",), (f"{name}.*admin.*/password",))
        for name, app in APPLICATIONS.items()
        if app.administrator
    },
    "powerdns-api": CredentialSearch(
        "powerdns", ("(pdns|powerdns).*api_?key",), ("(pdns|powerdns).*api.*/.*key",)
    ),
    "keycloak": CredentialSearch(
        "keycloak",
        ("KC_BOOTSTRAP_ADMIN_PASSWORD", "KEYCLOAK_ADMIN_PASSWORD"),
        ("(keycloak|identity).*/(admin-)?password",),
    ),
    "authentik": CredentialSearch(
        "authentik", ("AUTHENTIK_BOOTSTRAP_TOKEN",), (".*/AUTHENTIK_BOOTSTRAP_TOKEN",)
    ),
    "harbor-admin": CredentialSearch("harbor", ("harbor_admin_password",), (".*/harbor_admin_password",)),
    "grafana-admin": CredentialSearch(
        "grafana", ("gf_security_admin_password",), ("grafana.*/admin-password",)
    ),
    "vault-root": CredentialSearch("vault", (), (".*/vault-root", ".*/root[-_]?token")),
    # Synapse's chart generates its own value, so a Secret with a matching name may be unused.
    "matrix-registration": CredentialSearch("matrix", (), (".*registration.*/.*",), used=True),
}
"""Search patterns by credential name. Identity provider admin credentials are keyed by product."""
CLIENT_SECRET_PATTERNS = (
    (r".*(oauth|oidc|client).*secret(_\d+)?",),
    (".*(oauth|oidc|client|sso).*/.*client_?secret", ".*(oauth|oidc|client|sso).*/secret"),
)
"""The variable and Secret patterns for an application's OIDC client secret."""
_USERNAME_KEYS = frozenset({"username", "admin-user"})


def discover_credentials(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield a Secret reference for each credential that is found, and non-default admin user names."""
    references = {
        name: reference
        for name, search in CREDENTIAL_SEARCHES.items()
        if (reference := _find_credential(known, search))
    }
    for name, reference in (references | _find_tokens(known)).items():
        yield _make_fact("identity-admin" if name == known.provider else name, reference)
    for name, application in APPLICATIONS.items():
        if reference := find_client_secret(known, name):
            yield _make_fact(f"{name}-client", reference)
        if application.administrator and application.credential in references:
            yield from _discover_admin_name(
                known, name, application.administrator, references[application.credential]
            )


def _find_tokens(known: DiscoveredCluster) -> dict[str, SecretKeyRef]:
    """Prefer Gitea's admin token, which stays valid when the password Secret is regenerated."""
    token = _find_credential(known, CredentialSearch("gitea", secret=("gitea.*admin.*/token",)))
    return {"gitea-admin": token} if token else {}


def _discover_admin_name(
    known: DiscoveredCluster, name: str, default_name: str, reference: SecretKeyRef
) -> Iterator[Fact]:
    """Yield the admin user name if the password's ExternalSecret template has it in plain text."""
    namespace, secret_name, _ = reference
    for external_secret in known.snapshot.all("ExternalSecret", namespace):
        for key, text in _get_template_data(external_secret).items():
            is_username = namespace_and_name(external_secret)[1] == secret_name and key in _USERNAME_KEYS
            if is_username and "{{" not in text and text != default_name:
                source = f"the ExternalSecret {namespace}/{secret_name}"
                yield Fact(f"relying_parties.{name}.administrator", str(text), source)


def find_client_secret(known: DiscoveredCluster, name: str) -> SecretKeyRef | None:
    """Return the namespace, name and key of the Secret with an application's OIDC client secret, or None."""
    return _find_credential(known, CredentialSearch(name, *CLIENT_SECRET_PATTERNS))


def _make_fact(name: str, reference: SecretKeyRef) -> Fact:
    table = dict(zip(("namespace", "name", "key"), reference, strict=True))
    return Fact(f"credentials.{name}.kubernetes_secret", table)


def _find_credential(known: DiscoveredCluster, search: CredentialSearch) -> SecretKeyRef | None:
    workload = known.products.get(search.product)
    if workload is None:
        return None
    env_references = {
        str(variable["name"]): (workload.namespace, str(source.get("name")), str(source.get("key")))
        for container in workload.containers
        for variable in get_list(container, "env")
        if (source := _get_secret_key_ref(variable))
    }
    for pattern in search.variable:
        for name, reference in env_references.items():
            if re.fullmatch(pattern, name, re.IGNORECASE):
                return reference
    used_secrets = {name for _, name, _ in env_references.values()} | set(_list_mounted_secrets(workload))
    candidates = sorted(_list_secret_keys(known, workload.namespace))
    for pattern in search.secret:
        for namespace, name, key in candidates:
            is_eligible = name in used_secrets or not search.used
            if is_eligible and re.fullmatch(pattern, f"{name}/{key}", re.IGNORECASE):
                return namespace, name, key
    return None


def _list_mounted_secrets(workload: Workload) -> Iterator[str]:
    """Yield the names of the Secrets that the pods use as volumes or through `envFrom`."""
    for volume in get_list(workload.pod, "volumes"):
        yield str(get_mapping(volume, "secret").get("secretName"))
        for source in get_list(volume, "projected", "sources"):
            yield str(get_mapping(source, "secret").get("name"))
    for container in workload.containers:
        for source in get_list(container, "envFrom"):
            yield str(get_mapping(source, "secretRef").get("name"))


def _list_secret_keys(known: DiscoveredCluster, namespace: str) -> Iterator[SecretKeyRef]:
    """Yield the keys of a namespace's Secrets, including the keys that External Secrets will write."""
    for (secret_namespace, name), keys in known.cluster.secrets.items():
        if secret_namespace == namespace:
            yield from ((namespace, name, key) for key in keys)
    for external_secret in known.snapshot.all("ExternalSecret", namespace):
        name = (
            get_mapping(external_secret, "spec", "target").get("name")
            or namespace_and_name(external_secret)[1]
        )
        keys = (str(entry["secretKey"]) for entry in get_list(external_secret, "spec", "data"))
        yield from ((namespace, name, key) for key in (*keys, *_get_template_data(external_secret)))


def _get_template_data(external_secret: JsonObject) -> JsonObject:
    return get_mapping(external_secret, "spec", "target", "template", "data")


def _get_secret_key_ref(variable: JsonObject) -> JsonObject:
    return get_mapping(variable, "valueFrom", "secretKeyRef")
