"""Decide which API groups need a CRD, and where those CRDs may come from."""

import re
from collections.abc import Iterator
from typing import Any

from clusterspec.bootstrap.repository.analysis import known_charts, mentions
from clusterspec.bootstrap.repository.reading import limits
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation, get

BUILTIN = (
    "",
    "apps",
    "batch",
    "autoscaling",
    "policy",
    "extensions",
    "events.k8s.io",
    "internal.apiserver.k8s.io",
)
KUBERNETES_GROUPS = (
    "admissionregistration.k8s.io",
    "apiextensions.k8s.io",
    "apiregistration.k8s.io",
    "authentication.k8s.io",
    "authorization.k8s.io",
    "certificates.k8s.io",
    "coordination.k8s.io",
    "discovery.k8s.io",
    "flowcontrol.apiserver.k8s.io",
    "networking.k8s.io",
    "node.k8s.io",
    "rbac.authorization.k8s.io",
    "resource.k8s.io",
    "scheduling.k8s.io",
    "storage.k8s.io",
    "storagemigration.k8s.io",
)
FLUX_GROUPS = (".toolkit.fluxcd.io", "source.extensions.fluxcd.io", "fluxcd.controlplane.io")
"""API groups that are installed with Flux."""
PREINSTALLED_GROUPS = ("cilium.io", "helm.cattle.io", "k3s.cattle.io", "talos.dev")
"""API groups of distributions and CNI plugins, which must exist before Flux can run."""
PROJECTS = {"gateway.networking.k8s.io": "gateway-api", "monitoring.coreos.com": "prometheus-operator"}
"""The project name that appears in the download URLs of each API group's CRDs."""
_GENERIC_WORDS = frozenset(
    {"cluster", "config", "gateway", "k8s", "monitoring", "networking", "operator", "storage", "x-k8s"}
)
_INSTALLER_SUFFIX = re.compile(r"-(?:crds?|controller|operator)$")
_NOT_COMMENT = r"(?![ \t]*(?:#|//))"
_CRD_SWITCHES = (
    ("installCRDs",),
    ("crds", "enabled"),
    ("crds", "install"),
    ("crds", "create"),
    ("crd", "create"),
)


def needs_crd(group: str) -> bool:
    """Whether a new cluster that runs Flux lacks an API group."""
    return group not in (*BUILTIN, *KUBERNETES_GROUPS, *PREINSTALLED_GROUPS) and not group.endswith(
        FLUX_GROUPS
    )


def is_named_after(text: str, group: str) -> bool:
    """Whether a URL or chart name contains the name of the project that defines an API group."""
    words = {*group.split(".")[:-1], PROJECTS.get(group, group)} - _GENERIC_WORDS
    return any(word.replace("-", "") in text.lower().replace("-", "") for word in words)


def installs_group(release: HelmRelease, group: str) -> bool:
    """Whether a remote chart is known to install the CRDs of an API group with these values."""
    switches = [get(release.values, *path) for path in _CRD_SWITCHES]
    is_skipped = release.object.get("spec", "install", "crds") == "Skip"
    if True not in switches and (False in switches or is_skipped):
        return False
    chart = known_charts.name_of(release)
    # A chart such as "postgresql" is named like the group of a well-known operator, but only runs the product.
    if chart in known_charts.API_GROUPS or list_installers(group):
        is_installer = chart in known_charts.API_GROUPS or _INSTALLER_SUFFIX.search(chart)
        return bool(is_installer) and group in known_charts.infer_api_groups(chart, (group,))
    # Users name a release after the product, also if its chart has another name. A generic chart has no CRDs.
    is_product_chart = "controllers" not in release.values and release.object.name in group.split(".")[:-1]
    names = (chart, release.object.name) if is_product_chart else (chart,)
    return any(group in known_charts.infer_api_groups(name, (group,)) for name in names)


def enable_crds(release: HelmRelease) -> Iterator[dict[str, Any]]:
    """Yield the values that undo each setting with which a release switches its CRDs off."""
    for first, *rest in (path for path in _CRD_SWITCHES if get(release.values, *path) is False):
        yield {first: dict.fromkeys(rest, True) or True}


def list_installers(group: str) -> list[str]:
    """Return the well-known charts that define an API group."""
    return [chart for chart, groups in known_charts.API_GROUPS.items() if group in groups]


def find_installation(repo: Repository, group: str) -> FileLocation | None:
    """Return where a script, playbook or guide installs the CRDs of an API group."""
    names = "|".join(map(re.escape, {group, PROJECTS.get(group, group)}))
    texts, charts = mentions.read_instructions(repo), "|".join(list_installers(group))

    def read_bootstrap_files() -> dict[str, str]:
        files = (
            file for file in repo.files.names if "bootstrap" in file.lower() and not file.endswith(".md")
        )
        return {file: repo.files.begin(file, limits.MAX_SOURCE_BYTES) for file in files}

    helm_scripts = {
        file: text for file, text in texts.items() if "helm " in text and "kubectl " in text and "crd" in text
    }
    # Editor schemas have similar URLs, but end in .json.
    return (
        mentions.locate(texts, re.compile(rf"(?m)^{_NOT_COMMENT}.*?https://\S*(?:{names})\S*\.ya?ml\b"))
        or (mentions.locate(texts, mentions.build_helm_pattern(charts)) if charts else None)
        or mentions.locate(
            repo.once("bootstrap files", read_bootstrap_files),
            re.compile(rf"^{_NOT_COMMENT}(?=.*https://)(?=.*\.y).*(?:{names})", re.MULTILINE),
        )
        # A script may keep the charts in a list, apart from its Helm command.
        or (
            mentions.locate(helm_scripts, re.compile(rf"oci://\S*/(?:{charts})(?![\w/-])"))
            if charts
            else None
        )
    )
