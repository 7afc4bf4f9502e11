"""The substitutes and simulators (`StandIn`) that the lab runs instead of the platform's real products.

Reports list them, so that readers know which products were not really tested.
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import cache
from pathlib import Path

from clusterspec.core import userfiles
from clusterspec.lab import variants
from clusterspec.lab.images.definitions import REGISTRY
from clusterspec.reports.evaluation.substitutes import BUILD, IMITATION, PRODUCT
from clusterspec.reports.record.model import Run, StandIn

SAMPLE_REPOSITORY = StandIn(
    "the lab's own repository", "the platform's repository", "it describes the lab", IMITATION
)
_DEFAULT_SUBSTITUTES = (
    StandIn(
        "Debian in namespaces, with s6", "Talos", "each Talos node needs its own virtual machine", PRODUCT
    ),
    StandIn("a plain link of MTU 1280", "Tailscale", "Tailscale runs only in a lab variant", IMITATION),
    StandIn(
        "flannel and kube-proxy",
        "Cilium",
        "Cilium needs more resources, and runs only in a lab variant",
        PRODUCT,
    ),
    StandIn("keepalived", "Talos' virtual IP", "the lab does not run Talos", PRODUCT),
    StandIn("Pebble", "Let's Encrypt", "a public CA does not issue certificates for a lab", PRODUCT),
    StandIn(
        "a PowerDNS with the zones above the cluster's",
        "the registry and Route 53",
        "the lab uses no public DNS service",
        PRODUCT,
    ),
    StandIn(
        "PowerDNS' recursor", "public resolvers", "public resolvers do not use the lab's root zone", PRODUCT
    ),
    StandIn(
        "PowerDNS of Debian 12",
        "PowerDNS' own images",
        "the lab pulls no image from a public registry",
        BUILD,
    ),
    StandIn(
        "Traefik",
        "ingress-nginx",
        "ingress-nginx is not available as a Go module; Traefik reads the same objects",
        PRODUCT,
    ),
    StandIn(
        "folders of the nodes, by local-path-provisioner",
        "Proxmox CSI",
        "there is no hypervisor with disks",
        PRODUCT,
    ),
    StandIn(
        "a folder that all nodes share",
        "a disk that moves between nodes",
        "there is no hypervisor",
        IMITATION,
    ),
    StandIn(
        "a reconciler of HelmReleases over Helm",
        "Flux' helm-controller",
        "only helm-controller's API types are available as a Go module",
        IMITATION,
    ),
    StandIn(
        "a Terraform provider that calls the lab's units",
        "the providers of Proxmox, Talos, Flux and authentik",
        "the real providers are not available as Go modules",
        IMITATION,
    ),
    StandIn("OpenBao", "Vault", "Vault is not available as a package; OpenBao has the same API", PRODUCT),
    StandIn(
        "Keycloak",
        "authentik",
        "authentik is not available as a package; Keycloak supports OpenID Connect too",
        PRODUCT,
    ),
    StandIn(
        "VictoriaLogs and vlagent",
        "Loki and Promtail",
        "Loki and Promtail are not available as packages or modules",
        PRODUCT,
    ),
    StandIn(
        "Prometheus with its configuration in ConfigMaps",
        "kube-prometheus-stack",
        "Grafana and kube-state-metrics are not available, and the operator runs only in a variant",
        PRODUCT,
    ),
    StandIn(
        "a webhook that keeps its notifications",
        "the receiver of alerts",
        "the real receiver pages a person",
        IMITATION,
    ),
    StandIn(
        "an SFTP server on the machine of the Git server",
        "a NAS or a storage box",
        "the real backup storage is outside the cluster",
        PRODUCT,
    ),
    StandIn("a machine with Git and sshd", "GitHub", "GitHub is a public service", PRODUCT),
    StandIn(
        "docker-registry",
        "Harbor's cache and Docker Hub",
        "Harbor is not available as a package, and Docker Hub is public",
        PRODUCT,
    ),
    StandIn(
        "a program that restarts workloads after a Secret changes",
        "Reloader",
        "Reloader is not available as a Go module",
        IMITATION,
    ),
    StandIn(
        "DNS updates (RFC 2136)",
        "the PowerDNS webhook of cert-manager",
        "the webhook is not available as a Go module",
        PRODUCT,
    ),
    StandIn(
        "external-dns' packages under a main loop of this project",
        "external-dns",
        "the upstream external-dns binary links the clients of all DNS providers",
        IMITATION,
    ),
    StandIn(
        "cert-manager with a shorter wait for DNS caches",
        "cert-manager",
        "unmodified cert-manager would wait a minute for each certificate",
        BUILD,
    ),
    StandIn(
        "OpenBao's static seal",
        "Bank-Vaults",
        "the Bank-Vaults unsealer is not available as a Go module",
        PRODUCT,
    ),
    StandIn("a file in layer 00", "libsecret", "the lab has no desktop keyring", IMITATION),
)


def for_variants(variant_names: Sequence[str]) -> dict[str, tuple[str, str]]:
    """Return the substitutes of a lab with these variants, each with the product it replaces and the reason."""
    defaults = () if variants.find_standalone(variant_names) else _DEFAULT_SUBSTITUTES
    substitutes = {stand_in.name: (stand_in.stands_for, stand_in.why) for stand_in in defaults}
    if subset := variants.find_subset(variant_names):
        substitutes = {name: substitutes[name] for name in subset.stand_ins}
    for variant in variants.load(variant_names):
        substitutes = {
            name: entry for name, entry in substitutes.items() if name not in variant.without_stand_ins
        }
        substitutes |= variant.stand_ins
    return substitutes


def classify_substitutes(run: Run, attached_variants: Sequence[str] | None) -> Run:
    """Return a copy of a test run's record in which each substitute has its kind filled in.

    A run that attached to the lab as an existing cluster does not know the lab's substitutes. For such a run, pass
    the lab's variants as `attached_variants` to add them; otherwise pass None.
    """
    entries = {} if attached_variants is None else for_variants(attached_variants)
    stand_ins = {name: StandIn(name, *entry) for name, entry in sorted(entries.items())}
    stand_ins |= {stand_in.name: stand_in for stand_in in run.stand_ins}
    classified = (
        replace(stand_in, kind=stand_in.kind or _load_kinds().get(name, ""))
        for name, stand_in in stand_ins.items()
    )
    return replace(run, stand_ins=tuple(classified))


def detect_attached_variants(run: Run) -> list[str] | None:
    """Return the variants of the lab that a run attached to as an existing cluster; None for any other run."""
    if run.provider == "lab" or not _is_on_lab(run):
        return None
    candidates = [variant for variant in _load_variants() if not variant.is_item]
    if matching_names := [
        variant.name for variant in candidates if _read_cluster_name(variant) == run.cluster
    ]:
        return matching_names[:1]
    keys = {*run.versions, *run.settings}
    return [variant.name for variant in candidates if keys.intersection(variant.recognized_by)]


def is_sample_repository(root: Path) -> bool:
    """Whether a repository is `provisioning/` or a copy of it: only its bootstrap script calls the lab's API."""
    try:
        return b"LAB_API" in (root / "bootstrap.sh").read_bytes()
    except OSError:
        return False


def _is_on_lab(run: Run) -> bool:
    if any(key.startswith("image ") for key in run.versions):
        return f"image {REGISTRY}/coredns" in run.versions
    # Listing the pods can time out on a busy host, which must not turn the substitutes into real products.
    return run.cluster == "lab" and f"{REGISTRY}/" in run.settings.get("cluster.preloaded_images", "")


def _read_cluster_name(variant: variants.Variant) -> str | None:
    inventory = (
        userfiles.read_toml(variant.folder / "inventory.toml") if variant.standalone else variant.inventory
    )
    return inventory.get("cluster", {}).get("name")


def _load_variants() -> list[variants.Variant]:
    return [variant for name in variants.list_names() for variant in variants.load([name])]


@cache
def _load_kinds() -> dict[str, str]:
    kinds = {stand_in.name: stand_in.kind for stand_in in _DEFAULT_SUBSTITUTES}
    return kinds | {
        name: kind for variant in _load_variants() for name, kind in variant.stand_in_kinds.items()
    }
