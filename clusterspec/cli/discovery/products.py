"""Detect which workloads run known products, such as Vault or CoreDNS, under any name or namespace.

Each workload is scored against each product. Matching labels score highest, then images, then the workload's name.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from clusterspec.cli.discovery.workloads import Workload
from clusterspec.probes import products


@dataclass(frozen=True, slots=True)
class ProductSignature:
    """The traits that identify a product.

    Attributes:
        words: Sets of label values. A workload matches if its labels include all values of any one set.
        images: Suffixes of the product's image names.
        named: Typical names of the product's workload.

    """

    words: tuple[frozenset[str], ...]
    images: tuple[str, ...] = ()
    named: tuple[str, ...] = ()

    def likeness(self, workload: Workload) -> int:
        """Score a workload: 8 per matching label value, 4 for the image, and 1 for the name; 0 means no match."""
        label_matches = max((len(labels) for labels in self.words if labels <= workload.words), default=0)
        has_image = any(
            f"/{image}".endswith(f"/{suffix}") for image in workload.images for suffix in self.images
        )
        return 8 * label_matches + 4 * has_image + (workload.name in self.named)


def _make_signature(
    *label_sets: str, images: tuple[str, ...] = (), workload_names: tuple[str, ...] = ()
) -> ProductSignature:
    return ProductSignature(
        tuple(frozenset(labels.split()) for labels in label_sets), images, workload_names or label_sets[:1]
    )


PRODUCTS: Mapping[str, ProductSignature] = {
    **{name: _make_signature(name, images=(name,)) for name in products.NAMES},
    "coredns": _make_signature("coredns", "kube-dns", images=("coredns",)),
    "metallb": _make_signature(
        "metallb speaker", images=("metallb/speaker", "metallb-speaker"), workload_names=("speaker",)
    ),
    "metrics-server": _make_signature("metrics-server", images=("metrics-server",)),
    "storage": _make_signature(
        "local-path-provisioner",
        "proxmox-csi-plugin controller",
        "proxmox-csi-plugin-controller",
        images=("local-path-provisioner", "csi-provisioner", "nfs-subdir-external-provisioner"),
    ),
    "ingress": _make_signature(
        "ingress-nginx", "ingress-nginx controller", images=("ingress-nginx/controller",)
    ),
    "powerdns": _make_signature(
        "powerdns", "pdns", images=("powerdns", "pdns-mysql", "pdns-auth-49", "pdns-auth-50")
    ),
    "external-dns": _make_signature("external-dns", images=("external-dns",)),
    "cert-manager": _make_signature("cert-manager", images=("cert-manager-controller",)),
    "vault": _make_signature(
        "vault", "openbao", images=("hashicorp/vault", "vault", "openbao"), workload_names=("vault",)
    ),
    "external-secrets": _make_signature("external-secrets", images=("external-secrets",)),
    "sealed-secrets": _make_signature("sealed-secrets", images=("sealed-secrets-controller",)),
    "reloader": _make_signature("reloader", "reloader-reloader", images=("stakater/reloader",)),
    "registry": _make_signature(
        "registry", "docker-registry", images=("registry", "distribution"), workload_names=("registry",)
    ),
    "keycloak": _make_signature("keycloak", images=("keycloak",)),
    "authentik": _make_signature(
        "authentik server", images=("goauthentik/server",), workload_names=("authentik-server",)
    ),
    "loki": _make_signature("loki", images=("grafana/loki",), workload_names=("loki",)),
    "harbor": _make_signature(
        "harbor core", images=("goharbor/harbor-core",), workload_names=("harbor-core",)
    ),
    "matrix": _make_signature("synapse", "matrix-synapse", images=("synapse",)),
}
"""Signatures by inventory service name. Identity providers are keyed by product name."""
IDENTITY_PROVIDERS = ("keycloak", "authentik")


def detect_products(workloads: Iterable[Workload]) -> dict[str, Workload]:
    """Return the best-matching workload of each detected product."""
    return {name: matches[0] for name, matches in find_candidate_workloads(workloads).items()}


def find_candidate_workloads(workloads: Iterable[Workload]) -> dict[str, list[Workload]]:
    """Return each product's top-scoring workloads. A workload counts only for its best-matching product."""
    by_score: dict[str, dict[int, list[Workload]]] = {}
    for workload in workloads:
        scores = {name: signature.likeness(workload) for name, signature in PRODUCTS.items()}
        name = max(scores, key=lambda product: scores[product])
        if scores[name] > 1:  # a matching workload name alone is not enough
            by_score.setdefault(name, {}).setdefault(scores[name], []).append(workload)
    return {name: by_score[name][max(by_score[name])] for name in PRODUCTS if name in by_score}
