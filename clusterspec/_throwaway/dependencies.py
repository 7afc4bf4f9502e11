"""Stop Flux from waiting for objects that the copy does not deploy."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from functools import partial
from typing import Any, NamedTuple

from clusterspec._throwaway import kustomize_patches
from clusterspec._throwaway.changes import REFERENCE_KEYS
from clusterspec._throwaway.deployment import Deployment
from clusterspec._throwaway.editing import Editor
from clusterspec._throwaway.working_tree import Copy
from clusterspec.repository.values import RenderedObject, get, iter_mappings


class Dangling(NamedTuple):
    """An entry of `dependsOn` or `healthChecks` that names an object which is left out."""

    owner: RenderedObject
    key: str
    index_in_list: int
    entry: dict[str, Any]


def list_dangling(deployment: Deployment, gone: Collection[str]) -> Iterator[Dangling]:
    """Yield the references to the objects in `gone`, and to the workloads that their charts would create."""
    gone_releases = {name.rpartition("/")[2] for name in gone if name.startswith("HelmRelease ")}
    present = {*map(str, deployment.objects)} - {*gone}
    for obj in deployment.objects:
        if not obj.group.endswith("toolkit.fluxcd.io") or str(obj) not in present:
            continue
        for key in REFERENCE_KEYS:
            for index, entry in enumerate(iter_mappings(obj.get("spec", key))):
                kind, name = entry.get("kind", obj.kind), str(entry.get("name"))
                names = {f"{kind} {entry.get('namespace', obj.namespace)}/{name}", f"{kind} {name}"}
                is_chart_workload = (
                    key == "healthChecks" and name in gone_releases and present.isdisjoint(names)
                )
                if is_chart_workload or any(name in gone for name in names):
                    yield Dangling(obj, key, index, entry)


def remove_from_manifests(dangling: list[Dangling], editor: Editor) -> list[Dangling]:
    """Remove the references that are written in their owner's manifest. Return the rest, which come from patches."""
    from_patches: list[Dangling] = []
    for reference in dangling:
        owner, key, index, entry = reference
        written = get(owner.source.body if owner.source else owner.body, "spec", key, default=[])
        if entry in written:
            editor.edit(owner, _make_removal(key, entry))
        elif "${" in str(written) and index < len(written):
            # With variables, the written entry differs from the rendered one, so match by position.
            editor.edit(owner, _make_removal(key, written[index]))
        else:
            from_patches.append(reference)
    return from_patches


def remove_from_patches(dangling: list[Dangling], copy: Copy) -> bool:
    """Remove references from all patches. Return whether any patch had one."""

    def edit(_target: object, patch: Any) -> None:
        for reference in dangling:
            _make_removal(reference.key, reference.entry)(patch)

    return bool(dangling) and kustomize_patches.edit_patches(copy, edit)


def _make_removal(key: str, entry: Any) -> Callable[[Any], None]:
    """Return an edit that removes an entry from the list `spec.KEY` of a manifest or patch."""

    def is_kept(other: Any) -> bool:
        return any(get(entry, field) != get(other, field) for field in ("kind", "namespace", "name"))

    return partial(kustomize_patches.filter_list, key=key, is_kept=is_kept)
