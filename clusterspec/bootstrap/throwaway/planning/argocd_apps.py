"""Write the manifests of the chart argocd-apps, which often holds a repository's root Applications.

Remote charts are never fetched, but this one only copies its values into manifests.
"""

from collections.abc import Iterable, Iterator
from typing import Any

from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.reading.kustomizations import to_builtin_types
from clusterspec.bootstrap.repository.reading.paths import folder_of
from clusterspec.bootstrap.throwaway.rewrite.working_tree import Copy
from clusterspec.core.jsonobjects import filter_mappings

_CHART = "argocd-apps"
_KINDS = {"projects": "AppProject", "applications": "Application", "applicationsets": "ApplicationSet"}
_METADATA = {
    "name": "name",
    "namespace": "namespace",
    "finalizers": "finalizers",
    "additionalLabels": "labels",
    "additionalAnnotations": "annotations",
}


def write_manifests(copy: Copy, releases: Iterable[HelmRelease]) -> bool:
    """Add a file for each release of the chart to the copy. Return whether there is a new file."""
    count = len(copy.names)
    for release in releases:
        if release.chart == _CHART and (manifests := list(_build_manifests(release))):
            # The reader takes any file inside a chart's folder for a part of that chart.
            copy.save(f"{folder_of(release.object.file) or 'root'}-{_CHART}.yaml", manifests)
    return len(copy.names) > count


def _build_manifests(release: HelmRelease) -> Iterator[dict[str, Any]]:
    for key, kind in _KINDS.items():
        entries = to_builtin_types(release.values.get(key))
        if isinstance(entries, dict):  # Version 1 of the chart has lists instead.
            entries = [{"name": name, **entry} for name, entry in entries.items() if isinstance(entry, dict)]
        for entry in filter_mappings(entries):
            metadata = {field: entry.pop(name) for name, field in _METADATA.items() if name in entry}
            yield {"apiVersion": "argoproj.io/v1alpha1", "kind": kind, "metadata": metadata, "spec": entry}
