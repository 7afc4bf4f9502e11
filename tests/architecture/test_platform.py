"""`provisioning/` has the Kustomizations of the platform that the lab can apply, with their names and dependencies."""

from collections.abc import Collection, Mapping

from clusterspec.core import paths
from clusterspec.lab.units import kustomization
from clusterspec.lab.variants.tailnet import clients
from clusterspec.target.inventory import load

PLATFORM = {
    "authentik": "vault external-secrets-config sso-secrets cert-manager ingress-nginx",
    "authentik-blueprint-gitea-provider": "core authentik vault-token",
    "authentik-blueprint-gitea-secret": "authentik-blueprint-gitea-provider external-secrets-config",
    "authentik-blueprint-grafana-provider": "core authentik vault-token",
    "authentik-blueprint-grafana-secret": "monitoring-namespace external-secrets-config"
    " authentik-blueprint-grafana-provider",
    "authentik-blueprint-harbor-provider": "core authentik vault-token",
    "authentik-blueprint-harbor-secret": "harbor authentik-blueprint-harbor-provider",
    "authentik-blueprint-kagent": "core sso-secrets authentik-blueprint-users",
    "authentik-blueprint-matrix-provider": "core authentik vault-token",
    "authentik-blueprint-matrix-secret": "matrix authentik-blueprint-matrix-provider",
    "authentik-blueprint-users": "core authentik external-secrets-config",
    "authentik-blueprint-vault": "core authentik vault external-secrets-config reflector vault-token",
    "cert-manager": "",
    "cert-manager-environment": "cert-manager cert-manager-trust",
    "cert-manager-trust": "cert-manager",
    "core": "cert-manager",
    "external-dns": "reflector powerdns powerdns-zones",
    "external-secrets-config": "external-secrets-operator vault",
    "external-secrets-operator": "vault",
    "gitea": "ingress-nginx cert-manager vault external-secrets-config authentik-blueprint-gitea-provider"
    " authentik-blueprint-gitea-secret",
    "harbor": "ingress-nginx cert-manager external-secrets-config monitoring-stack",
    "harbor-proxy-cache": "core harbor",
    "ingress-nginx": "metallb-config cert-manager",
    "loki": "storage ingress-nginx",
    "matrix": "ingress-nginx cert-manager authentik-blueprint-matrix-provider external-secrets-config",
    "metallb": "",
    "metallb-config": "metallb",
    "metrics-server": "",
    "monitoring-namespace": "storage",
    "monitoring-stack": "monitoring-namespace ingress-nginx cert-manager-environment external-secrets-config"
    " authentik-blueprint-grafana-secret",
    "nix-cache": "storage core ingress-nginx cert-manager external-dns",
    "powerdns": "metallb-config external-secrets-config reflector",
    "powerdns-operator": "powerdns",
    "powerdns-zones": "powerdns-operator",
    "reflector": "core",
    "sso-secrets": "core vault-token external-secrets-config",
    "storage": "core",
    "test-app": "ingress-nginx",
    "vault": "vault-operator",
    "vault-ingress": "vault ingress-nginx cert-manager-environment",
    "vault-oidc-auth": "core vault external-secrets-config authentik",
    "vault-operator": "storage",
    "vault-token": "vault external-secrets-config",
}
"""The Kustomizations of the platform, with what each depends on."""

OTHERS = {
    "a unit of the lab does it by an API, without tofu-controller": (
        *("authentik-blueprint-gitea-provider", "authentik-blueprint-matrix-provider"),
        *("authentik-blueprint-users", "authentik-blueprint-vault", "vault-oidc-auth", "vault-token"),
    ),
    "a unit of the lab does without this operator": (
        *("powerdns-operator", "powerdns-zones", "reflector", "vault-operator"),
    ),
    "its product is in no registry from which the lab is built": (
        *("authentik-blueprint-grafana-provider", "authentik-blueprint-grafana-secret"),
        *("authentik-blueprint-harbor-provider", "authentik-blueprint-harbor-secret"),
        *("authentik-blueprint-kagent", "harbor-proxy-cache"),
    ),
}
"""Why the lab's repository lacks the others."""

OWN = {
    *("applications", "authentik-admin", "etcd-snapshot", "flux-receiver", "probe"),
    *("gitea-backup", "identity-backup", "powerdns-backup", "vault-certificate", "vault-snapshot"),
}
"""The Kustomizations that only the lab has."""

LEFT_OUT = {
    "authentik": ("vault external-secrets-config sso-secrets", "Keycloak reads nothing from Vault"),
    "authentik-blueprint-matrix-secret": ("matrix", "Synapse must not start before its Secrets exist"),
    "core": ("cert-manager", "nothing in the lab's core has a certificate"),
    "external-secrets-operator": ("vault", "it generates Keycloak's password, which needs no Vault"),
    "harbor": ("external-secrets-config monitoring-stack", "docker-registry has no login and no monitor"),
    "loki": ("ingress-nginx", "the log store has no public address"),
    "monitoring-stack": (
        "ingress-nginx cert-manager-environment external-secrets-config authentik vault",
        "they are for Grafana",
    ),
    "powerdns": ("external-secrets-config", "the unit platform_secrets generates its keys"),
}
"""Dependencies that the lab lacks, and why it can. With them, Vault, PowerDNS and Keycloak would start in turn."""

ADDED = {
    "harbor": "external-dns",
    "loki": "monitoring-namespace",
    "matrix": "authentik-blueprint-matrix-secret",
    "test-app": "cert-manager-environment external-dns",
}
"""Dependencies that only the lab has: its gates wait for public names, its pods for no Secret, and
the log store shares the namespace of the metrics."""


def repository() -> dict[str, set[str]]:
    """The Kustomizations of the lab's repository, with what each depends on."""
    return {
        each["metadata"]["name"]: {need["name"] for need in each["spec"].get("dependsOn", ())}
        for each in kustomization.read_kustomizations()
    }


def test_the_lab_and_the_platform_differ_only_in_listed_kustomizations() -> None:
    others = [name for names in OTHERS.values() for name in names]
    unlisted = sorted(repository().keys() - OWN - PLATFORM.keys())
    assert not unlisted, f"The reference platform lacks these Kustomizations. Add them to OWN in {__file__}."
    assert sorted([*others, *(repository().keys() - OWN)]) == sorted(PLATFORM)


def test_the_lab_and_the_platform_differ_only_in_listed_dependencies() -> None:
    """A dependency that the repository lacks counts for what that one depends on."""
    found = repository()
    platform = {name: _present(name, found.keys()) for name in (found.keys() - OWN) & PLATFORM.keys()}
    lacking = {name: rest for name, needs in platform.items() if (rest := needs - _all(name, found))}
    more = {name: rest for name in platform if (rest := found[name] - OWN - _all(name, platform))}
    assert lacking == {name: set(needs.split()) for name, (needs, _) in LEFT_OUT.items()}
    assert more == {name: set(needs.split()) for name, needs in ADDED.items()}


def _present(name: str, known: Collection[str]) -> set[str]:
    """The nearest dependencies that are known."""
    needs = PLATFORM[name].split()
    return {one for need in needs for one in ({need} if need in known else _present(need, known))}


def _all(name: str, graph: Mapping[str, set[str]]) -> set[str]:
    """The dependencies, and theirs."""
    return graph[name] | {each for one in graph[name] for each in _all(one, graph)}


def test_the_repository_advertises_the_route_of_the_inventory() -> None:
    assert clients.read_advertised_routes() == [str(load(paths.LAB_INVENTORY).routes.advertised)]
