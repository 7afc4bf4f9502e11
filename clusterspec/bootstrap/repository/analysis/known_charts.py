"""Facts about well-known Helm charts: which CRDs they install, and how they name their workloads.

Remote charts are never fetched, so these tables are all that the rules know about them. The data comes from the
charts' READMEs and default values. A chart that is not listed may install anything.
"""

import re
from collections.abc import Iterable, Iterator

from clusterspec.bootstrap.repository.reading.hcl import Block
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import get
from clusterspec.core.jsonobjects import filter_mappings, walk_values

API_GROUPS: dict[str, tuple[str, ...]] = {
    "actions-runner-controller": ("actions.summerwind.dev",),
    "cert-manager": ("cert-manager.io", "acme.cert-manager.io"),
    "cilium": ("cilium.io",),
    "cloudnative-pg": ("postgresql.cnpg.io",),
    "dragonfly-operator": ("dragonflydb.io",),
    "eck-operator": (
        "elasticsearch.k8s.elastic.co",
        "kibana.k8s.elastic.co",
        "beat.k8s.elastic.co",
        "agent.k8s.elastic.co",
    ),
    "envoy-gateway": ("gateway.networking.k8s.io", "gateway.envoyproxy.io"),
    "ext-postgres-operator": ("db.movetokube.com",),
    "external-dns": ("externaldns.k8s.io",),
    "external-secrets": ("external-secrets.io", "generators.external-secrets.io"),
    "gateway-helm": ("gateway.networking.k8s.io", "gateway.envoyproxy.io"),
    "gha-runner-scale-set-controller": ("actions.github.com",),
    "grafana-operator": ("grafana.integreatly.org",),
    "intel-device-plugins-operator": ("deviceplugin.intel.com", "fpga.intel.com"),
    "k8up": ("k8up.io",),
    "kagent-crds": ("kagent.dev",),
    "keda": ("keda.sh", "eventing.keda.sh"),
    "kube-prometheus-stack": ("monitoring.coreos.com",),
    "kyverno": ("kyverno.io", "wgpolicyk8s.io", "policies.kyverno.io"),
    "longhorn": ("longhorn.io",),
    "mariadb-operator": ("k8s.mariadb.com",),
    "mariadb-operator-crds": ("k8s.mariadb.com",),
    "metallb": ("metallb.io",),
    "minio-operator": ("minio.min.io", "sts.min.io"),
    "multus": ("k8s.cni.cncf.io",),
    "node-feature-discovery": ("nfd.k8s-sigs.io",),
    "open-cluster-management": ("operator.open-cluster-management.io",),
    "opentelemetry-operator": ("opentelemetry.io",),
    "plugin-barman-cloud": ("barmancloud.cnpg.io",),
    "powerdns-operator": ("dns.cav.enablers.ob",),
    "prometheus-operator-crds": ("monitoring.coreos.com",),
    "rook-ceph": ("ceph.rook.io", "objectbucket.io"),
    "sealed-secrets": ("bitnami.com",),
    "silence-operator": ("observability.giantswarm.io", "monitoring.giantswarm.io"),
    "snapshot-controller": ("snapshot.storage.k8s.io", "groupsnapshot.storage.k8s.io"),
    "strimzi-kafka-operator": ("kafka.strimzi.io", "core.strimzi.io"),
    "system-upgrade-controller": ("upgrade.cattle.io",),
    "tailscale-operator": ("tailscale.com",),
    "tempo-operator": ("tempo.grafana.com",),
    "tf-controller": ("infra.contrib.fluxcd.io",),
    "tofu-controller": ("infra.contrib.fluxcd.io",),
    "traefik": ("traefik.io", "hub.traefik.io"),
    "traefik-crds": ("traefik.io", "hub.traefik.io", "gateway.networking.k8s.io"),
    "trust-manager": ("trust.cert-manager.io",),
    "tuppr": ("tuppr.home-operations.com",),
    "vault-operator": ("vault.banzaicloud.com",),
    "victoria-metrics-k8s-stack": ("operator.victoriametrics.com",),
    "victoria-metrics-operator": ("operator.victoriametrics.com",),
    "volsync": ("volsync.backube",),
}
"""The API groups whose kinds each chart defines."""

STORAGE_CLASS_KEYS = ("hostpathclass", "storageclass", "storageclassconfigs", "storageclasses")
"""Helm values keys, in lower case, under which storage driver charts define StorageClasses."""

_GENERIC_WORDS = {"cluster", "config", "gateway", "k8s", "monitoring", "networking", "storage"}
"""Generic words in API groups that do not identify a product."""

WORKLOADS: dict[str, tuple[str, ...]] = {
    "authentik": ("Deployment -server", "Deployment -worker"),
    "cert-manager": ("Deployment ", "Deployment -cainjector", "Deployment -webhook"),
    "external-dns": ("Deployment ",),
    "external-secrets": ("Deployment ", "Deployment -cert-controller", "Deployment -webhook"),
    "gitea": ("Deployment ",),
    "ingress-nginx": ("DaemonSet -controller", "Deployment -controller", "Deployment -defaultbackend"),
    "metallb": ("Deployment -controller", "DaemonSet -speaker", "DaemonSet -frr-k8s"),
    "metrics-server": ("Deployment ",),
    "proxmox-csi-plugin": ("Deployment -controller", "DaemonSet -node"),
    "reflector": ("Deployment ",),
    "sealed-secrets": ("Deployment ",),
    "trust-manager": ("Deployment ",),
    "vault-operator": ("Deployment ",),
}
"""The workloads of each chart, as the kind and the suffix that is appended to the release's full name."""


def full_name(release: HelmRelease) -> str:
    """Return the name prefix of a release's objects, as in the "fullname" template of ``helm create``."""
    if override := get(release.values, "fullnameOverride"):
        return str(override)
    chart = str(get(release.values, "nameOverride") or base_name(release.chart))
    return release.release_name if chart in release.release_name else f"{release.release_name}-{chart}"


def base_name(chart: str) -> str:
    """The last part of a chart's address or folder, without a tag."""
    return chart.rstrip("/").rpartition("/")[2].partition(":")[0]


def name_of(release: HelmRelease) -> str:
    """Return the name of a release's chart, without its URL or folder."""
    return release.local.name if release.local else base_name(release.chart)


def list_workloads(release: HelmRelease) -> tuple[tuple[str, str], ...] | None:
    """Kind and name of each workload of a release; None when the chart is not known."""
    if (known := WORKLOADS.get(name_of(release))) is None:
        return None
    stem = full_name(release)
    pairs = (workload.partition(" ") for workload in known)
    return tuple((kind, stem + suffix) for kind, _, suffix in pairs)


def list_api_groups(release: HelmRelease) -> tuple[str, ...]:
    """The API groups that a release is known to define."""
    return API_GROUPS.get(name_of(release), ())


def list_storage_classes(release: HelmRelease) -> Iterator[str]:
    """Yield the StorageClasses that the values of a release define."""
    for path, value in walk_values(release.values):
        if path and str(path[-1]).lower() in STORAGE_CLASS_KEYS:
            yield from (str(entry["name"]) for entry in filter_mappings(value) if "name" in entry)
            if name := get(value, "name"):
                yield str(name)


def infer_api_groups(chart: str, among: Iterable[str]) -> set[str]:
    """Return the API groups that a chart defines.

    For an unlisted chart, return the groups in ``among`` that are named after the chart, as keda.sh is after keda.
    """
    if chart in API_GROUPS:
        return set(API_GROUPS[chart])
    stem = re.sub(r"(-(?:crds?|controller|operator|helm|chart))+$", "", chart)
    names = {chart, stem, stem.replace("-", ""), chart.partition("-")[0]} - _GENERIC_WORDS
    return {group for group in among if names & set(group.split(".")[:-1])}


def is_retired(file: str) -> bool:
    """Whether a file is in a folder of examples or of former setups. Templates and hidden folders may be in use."""
    return bool(
        re.search(r"(?i)(^|/)[._]?(archi[ev]+d?|attic|deprecated|examples?|legacy|old|retired)/", file)
    )


def list_preinstalled_charts(repo: Repository) -> Iterator[str]:
    """Yield the charts that helmfile, Ansible or Terraform installs. These tools run before Flux is installed."""
    for document in repo.documents:
        if get(document.body, "apiVersion") or is_retired(document.file):
            continue  # A Kubernetes manifest, a Chart.yaml, or a former bootstrap.
        for path, value in walk_values(document.body):
            if path and path[-1] in {"chart", "chart_ref"} and isinstance(value, str):
                yield base_name(value)
        # A release is usually named after its chart, whose URL may be templated elsewhere.
        yield from (str(release.get("name")) for release in filter_mappings(get(document.body, "releases")))
    yield from (chart for _, chart in list_terraform_releases(repo.blocks))


def list_terraform_releases(blocks: Iterable[Block]) -> Iterator[tuple[Block, str]]:
    """Yield each Terraform ``helm_release`` block with the name of its chart."""
    return (
        (block, base_name(str(block.body.get("chart", ""))))
        for block in blocks
        if block.labels[:1] == ("helm_release",)
    )
