"""Detects changes that a Kustomization did not apply although it reports success for the revision."""

from __future__ import annotations

import posixpath
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace

from clusterspec import text
from clusterspec.changes.manifests import KUSTOMIZATIONS
from clusterspec.findings.ref import Ref
from clusterspec.health.gitops import appliers
from clusterspec.jsonobjects import JsonObject, table
from clusterspec.kube import flux
from clusterspec.verify.change import Change, Reading
from clusterspec.verify.consumers import Delivery
from clusterspec.verify.flux_inputs import Inputs

_NAMES_SHOWN = 3
_AFFIXES = ("namePrefix", "nameSuffix")


def unless_left_undone(inputs: Inputs, found: Delivery, unread: Collection[str]) -> Delivery:
    """Mark a delivery as held if Flux ignored a new file or an edited object, or kept a deleted object.

    ``unread`` holds the changed files that no consumer uses.
    """
    content = inputs.contents.get(found.object)
    if found.stage != "applied" or content is None or content.reading is None:
        return found
    if unlisted := sorted(_unlisted(inputs.change, content.reading.files, unread)):
        why = f"no kustomization lists {_some(unlisted)}"
        return replace(found, stage="held", why=why, files=frozenset(unlisted))
    if not found.files:
        return found
    objects = _Objects(inputs, found.object, found.files, content.reading)
    if kept := sorted(objects.unpruned()):
        return replace(found, stage="held", why=f"it does not prune, so it has left {_some(kept)}")
    if skipped := sorted(objects.skipped()):
        return replace(found, stage="held", why=f"it leaves {_some(skipped)} alone")
    return found


def _some(names: Sequence[str]) -> str:
    rest = len(names) - _NAMES_SHOWN
    return text.listed([*names[:_NAMES_SHOWN], *([f"{rest:,} more"] if rest > 0 else ())])


def _unlisted(change: Change, read: Collection[str], unread: Collection[str]) -> Iterator[str]:
    """Yield new manifests that nothing includes, although the nearest kustomization above them is in use."""
    if change.history is None or not unread:
        return
    before = change.history.tree(change.since)
    # A changed kustomization of another cluster may list these files.
    if any(file in before and posixpath.basename(file) in KUSTOMIZATIONS for file in unread):
        return
    moved = set(before.values())
    for file in unread:
        blob = change.history.tree(change.commit).get(file)
        if file in before or blob in moved or not change.declared(change.commit, file):
            continue
        folders = (file.rsplit("/", depth)[0] for depth in range(1, file.count("/") + 1))
        above = (f"{folder}/{name}" for folder in folders for name in KUSTOMIZATIONS)
        if next((one for one in above if one in before), None) in read:
            yield file


class _Objects:
    """The objects of a Kustomization whose manifests are in the changed files."""

    def __init__(self, inputs: Inputs, applier: Ref, files: frozenset[str], reading: Reading) -> None:
        self._snapshot, self._change, self._reading = inputs.snapshot, inputs.change, reading
        self._item, self._files = inputs.snapshot.get(applier), files
        self._live = appliers.applied(inputs.snapshot, applier, self._item)
        self._before = self._manifests(self._change.since, files | reading.dropped)
        self._now = self._manifests(self._change.commit, files - reading.dropped)

    def unpruned(self) -> Iterator[str]:
        """Yield the objects that were removed from Git but still exist."""
        listed, prunes = appliers.inventory(self._item), table(self._item, "spec").get("prune") is not False
        left = [ref for ref in self._live if ref not in listed] if listed else []
        removed = self._before.keys() - self._now.keys()
        for ref in {ref for kind, name in removed for ref in self._named(left, kind, name)}:
            if not prunes:
                yield str(ref)
            elif mark := flux.exemption(self._snapshot.get(ref), "prune"):
                yield f"{ref} ({mark})"

    def skipped(self) -> Iterator[str]:
        """Yield added or edited objects that Flux skips because of a label or annotation, in Git or live."""
        for (kind, name), manifests in self._now.items():
            before = [*map(_without_marks, self._before.get((kind, name), ()))]
            for manifest in (one for one in manifests if _without_marks(one) not in before):
                live = self._named(self._live, kind, name, table(manifest, "metadata").get("namespace"))
                marked = (manifest, *self._common_metadata(kind, name), *map(self._snapshot.get, live))
                marks = (flux.exemption(one, "update" if before else "apply") for one in marked)
                if mark := next(filter(None, marks), ""):
                    yield f"{kind} {name} ({mark})"

    def _common_metadata(self, kind: str, name: str) -> Iterator[JsonObject]:
        """Yield the common labels and annotations from the Kustomization and the enclosing kustomizations.

        Flux does not write a skip annotation to an existing object, so it may be visible only in Git.
        """
        yield {"metadata": table(self._item, "spec", "commonMetadata")}
        commit = self._change.commit
        own = [file for file in self._files if (kind, name) in self._change.declared(commit, file)]
        root = posixpath.normpath(str(table(self._item, "spec").get("path") or ".")).strip("./")
        for file in self._reading.files - self._reading.dropped:
            folder, base = posixpath.split(file)
            if base in KUSTOMIZATIONS and (
                folder == root or any(one.startswith(f"{folder}/") for one in own)
            ):
                for one in self._change.manifests(commit, file):
                    labels, annotations = table(one, "commonLabels"), table(one, "commonAnnotations")
                    yield {"metadata": {"labels": labels, "annotations": annotations}}

    def _manifests(self, commit: str, files: Iterable[str]) -> dict[tuple[str, str], list[JsonObject]]:
        found: dict[tuple[str, str], list[JsonObject]] = {}
        for one in (one for file in files for one in self._change.manifests(commit, file)):
            kind, name = one.get("kind"), table(one, "metadata").get("name")
            if "apiVersion" in one and kind and name:
                found.setdefault((str(kind), str(name)), []).append(one)
        return found

    def _named(self, refs: Sequence[Ref], kind: str, name: str, namespace: object = None) -> list[Ref]:
        """Return the live objects that may match a manifest. Kustomize can change its name and namespace."""
        similar = [ref for ref in refs if ref.kind == kind and name in ref.name]
        named = [ref for ref in similar if ref.name == name] or (
            similar if similar and self._renames() else []
        )
        return [ref for ref in named if ref.namespace == namespace] or named

    def _renames(self) -> bool:
        files = (file for file in self._reading.files if posixpath.basename(file) in KUSTOMIZATIONS)
        commits = (self._change.since, self._change.commit)
        read = (one for file in files for commit in commits for one in self._change.manifests(commit, file))
        return any(one.get(key) for one in (table(self._item, "spec"), *read) for key in _AFFIXES)


def _without_marks(manifest: JsonObject) -> JsonObject:
    """Remove Flux's own labels and annotations, since a commit that only sets these needs no apply."""
    metadata = table(manifest, "metadata")
    own = {
        part: {key: value for key, value in table(metadata, part).items() if flux.GROUP not in str(key)}
        for part in ("labels", "annotations")
    }
    return {**manifest, "metadata": {**metadata, **own}}
