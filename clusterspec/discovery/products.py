"""Detect the platform's products under any name and in any namespace.

Labels weigh most, then images, then the workload's name.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from clusterspec import applications
from clusterspec.discovery.workloads import Workload


@dataclass(frozen=True, slots=True)
class Looks:
    """The traits that identify a product.

    words: alternative sets of label values. images: image name suffixes. named: typical workload names.
    """

    words: tuple[frozenset[str], ...]
    images: tuple[str, ...] = ()
    named: tuple[str, ...] = ()

    def likeness(self, workload: Workload) -> int:
        """Score how well a workload matches the product; 0 means no match."""
        said = max((len(each) for each in self.words if each <= workload.words), default=0)
        runs = any(f"/{image}".endswith(f"/{end}") for image in workload.images for end in self.images)
        return 8 * said + 4 * runs + (workload.name in self.named)


def _looks(*words: str, images: tuple[str, ...] = (), named: tuple[str, ...] = ()) -> Looks:
    return Looks(tuple(frozenset(each.split()) for each in words), images, named or words[:1])


PRODUCTS: Mapping[str, Looks] = {
    **{name: _looks(name, images=(name,)) for name in applications.NAMES},
    "coredns": _looks("coredns", "kube-dns", images=("coredns",)),
    "metallb": _looks("metallb speaker", images=("metallb/speaker", "metallb-speaker"), named=("speaker",)),
    "metrics-server": _looks("metrics-server", images=("metrics-server",)),
    "storage": _looks(
        "local-path-provisioner",
        "proxmox-csi-plugin controller",
        "proxmox-csi-plugin-controller",
        images=("local-path-provisioner", "csi-provisioner", "nfs-subdir-external-provisioner"),
    ),
    "ingress": _looks("ingress-nginx", "ingress-nginx controller", images=("ingress-nginx/controller",)),
    "powerdns": _looks("powerdns", "pdns", images=("powerdns", "pdns-mysql", "pdns-auth-49", "pdns-auth-50")),
    "external-dns": _looks("external-dns", images=("external-dns",)),
    "cert-manager": _looks("cert-manager", images=("cert-manager-controller",)),
    "vault": _looks("vault", "openbao", images=("hashicorp/vault", "vault", "openbao"), named=("vault",)),
    "external-secrets": _looks("external-secrets", images=("external-secrets",)),
    "sealed-secrets": _looks("sealed-secrets", images=("sealed-secrets-controller",)),
    "reloader": _looks("reloader", "reloader-reloader", images=("stakater/reloader",)),
    "registry": _looks(
        "registry", "docker-registry", images=("registry", "distribution"), named=("registry",)
    ),
    "keycloak": _looks("keycloak", images=("keycloak",)),
    "authentik": _looks("authentik server", images=("goauthentik/server",), named=("authentik-server",)),
    "loki": _looks("loki", images=("grafana/loki",), named=("loki",)),
    "harbor": _looks("harbor core", images=("goharbor/harbor-core",), named=("harbor-core",)),
    "matrix": _looks("synapse", "matrix-synapse", images=("synapse",)),
}
"""Signatures by inventory service name. Identity providers are keyed by product name."""
PROVIDERS = ("keycloak", "authentik")


def recognised(workloads: Iterable[Workload]) -> dict[str, Workload]:
    """Return the best-matching workload of each detected product."""
    return {name: found[0] for name, found in candidates(workloads).items()}


def candidates(workloads: Iterable[Workload]) -> dict[str, list[Workload]]:
    """Return each product's top-scoring workloads. A workload counts only for its best-matching product."""
    alike: dict[str, dict[int, list[Workload]]] = {}
    for workload in workloads:
        likeness = {name: looks.likeness(workload) for name, looks in PRODUCTS.items()}
        name = max(likeness, key=lambda each: likeness[each])
        if likeness[name] > 1:
            alike.setdefault(name, {}).setdefault(likeness[name], []).append(workload)
    return {name: alike[name][max(alike[name])] for name in PRODUCTS if name in alike}
