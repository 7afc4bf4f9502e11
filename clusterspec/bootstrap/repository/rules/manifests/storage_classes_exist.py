"""Repository rule: every referenced StorageClass exists."""

import difflib
import re
from collections.abc import Iterator
from itertools import chain

from clusterspec.bootstrap.repository.analysis import claims, known_charts, mentions, parked, unseen
from clusterspec.bootstrap.repository.analysis.words import PLACEHOLDER
from clusterspec.bootstrap.repository.decision import Decision, Undetermined, Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import get
from clusterspec.core.jsonobjects import walk_values

NONE = {"", "-"}
"""The values that request no StorageClass. Helm charts conventionally use "-"."""
_MANY_FILES = 5
_SIMILARITY = 0.85
DEFAULTS = {
    "csi-driver-nfs": "nfs nfs-csi",
    "local-path-provisioner": "local-path",
    "localpv-provisioner": "openebs-hostpath",
    "longhorn": "longhorn longhorn-static",
    "openebs": "openebs-hostpath",
    "rook-ceph-cluster": "ceph-block ceph-bucket ceph-filesystem",
    "nfs-subdir-external-provisioner": "nfs-client",
}
"""The default names of the StorageClasses that each chart creates."""
PREINSTALLED_CLASSES = re.compile(
    r"default|gp2|hostpath|local-path|managed(-.+)?|microk8s-hostpath|(standard|premium)(-rwo)?"
)
"""StorageClasses that distributions and cloud providers preinstall."""
STORAGE_CHART_WORDS = (
    "csi",
    "ceph",
    "provisioner",
    "openebs",
    "longhorn",
    "piraeus",
    "linstor",
    "topolvm",
    "storage",
)
"""Substrings that identify storage charts, which may create StorageClasses with unknown names."""


def check(repo: Repository) -> Iterator[Violation | Undetermined]:
    """Report PVCs that request an undefined StorageClass."""
    defined_classes = set(_list_defined_classes(repo))
    for pvc in claims.list_pvcs(repo):
        name = pvc.class_name
        if name is None or name in NONE or name in defined_classes or pvc.volume:
            continue
        if repo.is_provided(f"StorageClass {name}"):
            continue
        if PLACEHOLDER.search(name):
            reason = f"cannot determine which StorageClass {name} resolves to"
            yield Undetermined(pvc.class_place, pvc.owner, reason, name)
        elif not _is_static(repo, name):
            yield _report_undefined(repo, pvc, name, defined_classes)


def _report_undefined(
    repo: Repository, pvc: claims.Pvc, name: str, defined_classes: set[str]
) -> Violation | Undetermined:
    if not defined_classes and (storage_charts := _list_storage_charts(repo)):
        reason = f"cannot determine whether {', '.join(storage_charts)} creates StorageClass {name}"
        return Undetermined(pvc.class_place, pvc.owner, reason, name)
    is_preinstalled = PREINSTALLED_CLASSES.fullmatch(name)
    if is_preinstalled or _is_widely_used(repo, name):
        reason = f"cannot determine whether the cluster provides StorageClass {name}"
        return Undetermined(pvc.class_place, pvc.owner, reason, name, outside=not is_preinstalled)
    if driver := _find_unread_driver(repo, name, defined_classes):
        reason = f"cannot determine whether {driver} creates StorageClass {name}"
        return Undetermined(pvc.class_place, pvc.owner, reason, name, outside=True)
    available = ", ".join(sorted(defined_classes))
    message = (
        f"PVC {pvc.name} requests StorageClass {name}, which is not defined; defined classes: {available}"
    )
    expected = "the name of a defined StorageClass, or no name to use the default"
    violation = Violation(pvc.class_place, pvc.owner, message, expected, cause=name)
    return unseen.unless_source_unread(repo, violation, "StorageClass", name)


def _list_storage_charts(repo: Repository) -> list[str]:
    charts = {release.chart for release in repo.releases}
    return sorted(chart for chart in charts if any(word in chart for word in STORAGE_CHART_WORDS))


def _list_defined_classes(repo: Repository) -> Iterator[str]:
    """Yield the names of the StorageClasses that manifests, Helm charts and Terraform define."""
    yield from (obj.name for obj in (*repo.written, *repo.manifests) if obj.kind == "StorageClass")
    for chart in (*map(known_charts.name_of, repo.releases), *known_charts.list_preinstalled_charts(repo)):
        yield from DEFAULTS.get(chart, "").split()
    for release in repo.releases:
        yield from known_charts.list_storage_classes(release)
    for block in repo.blocks:
        if block.labels and block.labels[0] in {"kubernetes_storage_class", "kubernetes_storage_class_v1"}:
            yield from (str(get(obj.body, "name")) for obj in block.inner("metadata"))


def _find_unread_driver(repo: Repository, name: str, defined_classes: set[str]) -> str:
    """Describe an unrendered storage driver that may create the StorageClass, or return "" if there is none.

    Also return "" if the name looks like a typo, or if the Git change being checked removed the class.
    """
    if difflib.get_close_matches(name, defined_classes, cutoff=_SIMILARITY) or (
        repo.earlier and name in _list_defined_classes(repo.earlier)
    ):
        return ""
    for release in repo.releases:
        chart = known_charts.name_of(release)
        if release.rendered is None and any(part in chart for part in STORAGE_CHART_WORDS):
            # A chart with several storage engines creates a class for each, prefixed with the chart name.
            has_chart_prefix = name.startswith(f"{chart}-") and chart != "longhorn"
            is_in_values = any(
                value == name and not str(path[-1]).lower().startswith("storageclass")
                for path, value in walk_values(release.values)
            )
            has_no_class = chart not in DEFAULTS and not any(known_charts.list_storage_classes(release))
            if has_chart_prefix or is_in_values or (has_no_class and not _has_class(repo, chart)):
                return str(release)
    drivers = rf"[\w-]*(?:{'|'.join(STORAGE_CHART_WORDS)})[\w-]*"
    files = chain(
        mentions.find_chart_installs(repo, drivers),
        mentions.find_files_creating(repo, "StorageClass", name),
    )
    return next((f"what {file} describes" for file in files), "")


def _has_class(repo: Repository, chart: str) -> bool:
    """Whether a manifest defines a class for the driver of a chart."""
    words = set(chart.split("-")) - {"csi", "driver", "plugin"}
    provisioners = (str(obj.get("provisioner")) for obj in repo.manifests if obj.kind == "StorageClass")
    return not words or any(word in provisioner for provisioner in provisioners for word in words)


def _is_widely_used(repo: Repository, name: str) -> bool:
    """Whether so many files use a StorageClass that it probably exists, unless the checked Git change removed it."""
    files = {pvc.class_place.file for pvc in claims.list_pvcs(repo) if pvc.class_name == name}
    return len(files) >= _MANY_FILES and not (repo.earlier and name in _list_defined_classes(repo.earlier))


def _is_static(repo: Repository, name: str) -> bool:
    """Whether the class has statically provisioned PersistentVolumes."""
    return any(
        obj.kind == "PersistentVolume" and obj.get("spec", "storageClassName") == name
        for obj in (*repo.written, *repo.manifests)
    )


def _skip_reason(repo: Repository) -> str:
    if not any(pvc.class_name not in {None, *NONE} for pvc in claims.list_pvcs(repo)):
        return "no PVC in this repository names a StorageClass"
    if not set(_list_defined_classes(repo)) and not _list_storage_charts(repo):
        return "this repository defines no StorageClass, so the cluster must provide them"
    return ""


DECISION = Decision(
    slug="storage-classes-exist",
    signs="storageClass",
    incident="storageclass-missing",
    applies=_skip_reason,
    check=parked.downgrade_unapplied(check),  # Findings in files that are not deployed count as minor.
)
