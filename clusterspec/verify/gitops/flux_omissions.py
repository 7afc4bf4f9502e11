"""Detects changes that a Kustomization did not apply although it reports success for the revision.

``clusterspec verify`` must not report such a change as applied. The Kustomization's stage is therefore set to "held".
"""

import posixpath
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace

from clusterspec.check.health.gitops import appliers
from clusterspec.core import text
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube import flux
from clusterspec.verify.changes.manifests import KUSTOMIZATION_FILE_NAMES
from clusterspec.verify.gitops.change import BuildInputs, Change
from clusterspec.verify.gitops.consumers import Delivery
from clusterspec.verify.gitops.flux_inputs import ChangedInputs

_NAMES_SHOWN = 3
_AFFIXES = ("namePrefix", "nameSuffix")


def hold_if_incomplete(inputs: ChangedInputs, delivery: Delivery, unread: Collection[str]) -> Delivery:
    """Mark a delivery as held if Flux ignored a new file or an edited object, or kept a deleted object.

    ``unread`` holds the changed files that no Kustomization or HelmRelease uses.
    """
    content = inputs.contents.get(delivery.object)
    if delivery.stage != "applied" or content is None or content.reading is None:
        return delivery
    if unlisted := sorted(_find_unlisted_files(inputs.change, content.reading.files, unread)):
        reason = f"no kustomization lists {_format_names(unlisted)}"
        return replace(delivery, stage="held", why=reason, files=frozenset(unlisted))
    if not delivery.files:
        return delivery
    objects = _ChangedObjects(inputs, delivery.object, delivery.files, content.reading)
    if unpruned_objects := sorted(objects.find_unpruned()):
        return replace(
            delivery, stage="held", why=f"it does not prune, so it has left {_format_names(unpruned_objects)}"
        )
    if skipped := sorted(objects.find_skipped()):
        return replace(delivery, stage="held", why=f"it leaves {_format_names(skipped)} alone")
    return delivery


def _format_names(names: Sequence[str]) -> str:
    rest = len(names) - _NAMES_SHOWN
    return text.join_with_and([*names[:_NAMES_SHOWN], *([f"{rest:,} more"] if rest > 0 else ())])


def _find_unlisted_files(
    change: Change, used_files: Collection[str], unused_files: Collection[str]
) -> Iterator[str]:
    """Yield new manifests that nothing includes, although the nearest kustomization above them is in use."""
    if change.history is None or not unused_files:
        return
    old_tree = change.history.tree(change.since)
    # A changed kustomization of another cluster may list these files.
    if any(
        file in old_tree and posixpath.basename(file) in KUSTOMIZATION_FILE_NAMES for file in unused_files
    ):
        return
    old_blobs = set(old_tree.values())
    for file in unused_files:
        blob = change.history.tree(change.commit).get(file)
        if file in old_tree or blob in old_blobs or not change.list_declared_objects(change.commit, file):
            continue
        folders = (file.rsplit("/", depth)[0] for depth in range(1, file.count("/") + 1))
        candidates = (f"{folder}/{name}" for folder in folders for name in KUSTOMIZATION_FILE_NAMES)
        nearest_kustomization = next((path for path in candidates if path in old_tree), None)
        if nearest_kustomization in used_files:
            yield file


class _ChangedObjects:
    """The objects of a Kustomization whose manifests are in the changed files."""

    def __init__(
        self, inputs: ChangedInputs, applier: Ref, files: frozenset[str], reading: BuildInputs
    ) -> None:
        self._snapshot, self._change, self._build_inputs = inputs.snapshot, inputs.change, reading
        self._kustomization, self._files = inputs.snapshot.get(applier), files
        self._live = appliers.list_applied_objects(inputs.snapshot, applier, self._kustomization)
        self._old_manifests = self._index_manifests(self._change.since, files | reading.dropped)
        self._new_manifests = self._index_manifests(self._change.commit, files - reading.dropped)

    def find_unpruned(self) -> Iterator[str]:
        """Yield the objects that were removed from Git but still exist."""
        inventory = appliers.list_status_inventory(self._kustomization)
        prunes = mapping_or_empty(self._kustomization, "spec").get("prune") is not False
        orphans = [ref for ref in self._live if ref not in inventory] if inventory else []
        removed = self._old_manifests.keys() - self._new_manifests.keys()
        for ref in {ref for kind, name in removed for ref in self._match_objects(orphans, kind, name)}:
            if not prunes:
                yield str(ref)
            elif exemption := flux.find_exemption(self._snapshot.get(ref), "prune"):
                yield f"{ref} ({exemption})"

    def find_skipped(self) -> Iterator[str]:
        """Yield added or edited objects that Flux skips because of a label or annotation, in Git or live."""
        for (kind, name), manifests in self._new_manifests.items():
            before = [*map(_strip_flux_metadata, self._old_manifests.get((kind, name), ()))]
            action = "update" if before else "apply"
            for manifest in manifests:
                if _strip_flux_metadata(manifest) in before:
                    continue
                namespace = mapping_or_empty(manifest, "metadata").get("namespace")
                live = self._match_objects(self._live, kind, name, namespace)
                for item in (
                    manifest,
                    *self._list_common_metadata(kind, name),
                    *map(self._snapshot.get, live),
                ):
                    if exemption := flux.find_exemption(item, action):
                        yield f"{kind} {name} ({exemption})"
                        break

    def _list_common_metadata(self, kind: str, name: str) -> Iterator[JsonObject]:
        """Yield the common labels and annotations from the Kustomization and the enclosing kustomizations.

        Flux does not write a skip annotation to an existing object, so it may be visible only in Git.
        """
        yield {"metadata": mapping_or_empty(self._kustomization, "spec", "commonMetadata")}
        commit = self._change.commit
        declaring_files = [
            file for file in self._files if (kind, name) in self._change.list_declared_objects(commit, file)
        ]
        spec_path = mapping_or_empty(self._kustomization, "spec").get("path") or "."
        root = posixpath.normpath(str(spec_path)).strip("./")
        for file in self._build_inputs.files - self._build_inputs.dropped:
            folder, base = posixpath.split(file)
            is_enclosing = folder == root or any(path.startswith(f"{folder}/") for path in declaring_files)
            if base in KUSTOMIZATION_FILE_NAMES and is_enclosing:
                for manifest in self._change.manifests(commit, file):
                    labels = mapping_or_empty(manifest, "commonLabels")
                    annotations = mapping_or_empty(manifest, "commonAnnotations")
                    yield {"metadata": {"labels": labels, "annotations": annotations}}

    def _index_manifests(self, commit: str, files: Iterable[str]) -> dict[tuple[str, str], list[JsonObject]]:
        by_identity: dict[tuple[str, str], list[JsonObject]] = {}
        for manifest in (manifest for file in files for manifest in self._change.manifests(commit, file)):
            kind, name = manifest.get("kind"), mapping_or_empty(manifest, "metadata").get("name")
            if "apiVersion" in manifest and kind and name:
                by_identity.setdefault((str(kind), str(name)), []).append(manifest)
        return by_identity

    def _match_objects(
        self, refs: Sequence[Ref], kind: str, name: str, namespace: object = None
    ) -> list[Ref]:
        """Return the live objects that may match a manifest. Kustomize can change its name and namespace."""
        similar = [ref for ref in refs if ref.kind == kind and name in ref.name]
        matches = [ref for ref in similar if ref.name == name]
        if not matches and similar and self._has_name_affix():
            matches = similar
        return [ref for ref in matches if ref.namespace == namespace] or matches

    def _has_name_affix(self) -> bool:
        settings = [mapping_or_empty(self._kustomization, "spec")]
        for file in self._build_inputs.files:
            if posixpath.basename(file) in KUSTOMIZATION_FILE_NAMES:
                settings += self._change.manifests(self._change.since, file)
                settings += self._change.manifests(self._change.commit, file)
        return any(setting.get(key) for setting in settings for key in _AFFIXES)


def _strip_flux_metadata(manifest: JsonObject) -> JsonObject:
    """Remove Flux's own labels and annotations, since a commit that only sets these needs no apply."""
    metadata = mapping_or_empty(manifest, "metadata")
    filtered = {
        part: {
            key: value
            for key, value in mapping_or_empty(metadata, part).items()
            if flux.FLUX_GROUP not in str(key)
        }
        for part in ("labels", "annotations")
    }
    return {**manifest, "metadata": {**metadata, **filtered}}
