"""Stop Flux from waiting for objects that the copy does not deploy."""

from collections import defaultdict
from collections.abc import Collection, Iterator
from functools import partial
from typing import Any, NamedTuple

from clusterspec.bootstrap.repository.values import RenderedObject, get
from clusterspec.bootstrap.throwaway.planning.deployment import Deployment
from clusterspec.bootstrap.throwaway.rewrite.changes import REFERENCE_KEYS
from clusterspec.bootstrap.throwaway.rewrite.editing import Editor
from clusterspec.core.jsonobjects import filter_mappings


class Dangling(NamedTuple):
    """An entry of `dependsOn` or `healthChecks` that names an object which is left out."""

    owner: RenderedObject
    key: str
    entry: dict[str, Any]


def list_dangling(deployment: Deployment, original: Deployment, gone: Collection[str]) -> Iterator[Dangling]:
    """Yield the references to the objects in `gone`, and to the objects that their charts would create."""
    gone_releases = {name.rpartition("/")[2] for name in gone if name.startswith("HelmRelease ")}
    present = {*map(str, deployment.objects)} - {*gone}
    without_charts = {release.object.renderer for release in original.releases} - {
        release.object.renderer for release in deployment.releases if str(release.object) in present
    }
    for obj in deployment.objects:
        if not obj.group.endswith("toolkit.fluxcd.io") or str(obj) not in present:
            continue
        for key in REFERENCE_KEYS:
            for entry in filter_mappings(obj.get("spec", key)):
                kind, name = entry.get("kind", obj.kind), str(entry.get("name"))
                names = {f"{kind} {entry.get('namespace', obj.namespace)}/{name}", f"{kind} {name}"}
                has_lost_chart = name in gone_releases or f"{obj.namespace}/{obj.name}" in without_charts
                is_from_chart = key == "healthChecks" and has_lost_chart and present.isdisjoint(names)
                if is_from_chart or any(name in gone for name in names):
                    yield Dangling(obj, key, entry)


def remove_dangling(
    deployment: Deployment, original: Deployment, gone: Collection[str], editor: Editor
) -> None:
    """Remove each reference from its owner's manifest or, if a patch adds it, from the rendered owner."""
    by_owner = defaultdict[RenderedObject, list[Dangling]](list)
    for reference in list_dangling(deployment, original, gone):
        by_owner[reference.owner].append(reference)
    for owner, references in by_owner.items():
        written = get(owner.source.body if owner.source else owner.body, "spec", default={})
        is_written = all(
            reference.entry in get(written, reference.key, default=[]) for reference in references
        )
        (editor.edit if is_written else editor.edit_rendered)(owner, partial(_remove, references=references))


def _remove(manifest: dict[str, Any], references: list[Dangling]) -> None:
    spec = get(manifest, "spec", default={})
    for _, key, entry in references:
        spec[key] = [
            other
            for other in get(spec, key, default=[])
            if any(get(entry, field) != get(other, field) for field in ("kind", "namespace", "name"))
        ]
