"""Keep Kustomize patches in step with the manifests that the copy changes."""

import re
from collections.abc import Callable, Collection, Mapping
from copy import deepcopy
from typing import Any, NamedTuple

from clusterspec.bootstrap.repository.reading.kustomizations import KUSTOMIZATION_FILE_NAMES
from clusterspec.bootstrap.repository.reading.paths import folder_of, join_path
from clusterspec.bootstrap.repository.values import RenderedObject, get
from clusterspec.bootstrap.throwaway.rewrite import yaml_files
from clusterspec.bootstrap.throwaway.rewrite.working_tree import Copy
from clusterspec.core.jsonobjects import filter_mappings

PatchEdit = Callable[[Mapping[str, Any], Any], object]
"""Gets the `target` of a patch and one of its documents, and changes the document in place."""
_PATCH_LISTS = ("patches", "patchesJson6902", "patchesStrategicMerge")
NAME_HASH = re.compile(r"-[bcdfghkmt2456789]{10}\b")
"""The suffix that Kustomize derives from the content of a generated object."""
_REMOTE = re.compile(r"://|^git@|^[\w-]+(\.[\w-]+)+/")
_NO_OPERATION = {"op": "copy", "from": "/kind", "path": "/kind"}


class Field(NamedTuple):
    """A field of a manifest."""

    kind: str
    name: str
    path: tuple[str, ...]


def edit_patches(copy: Copy, edit: PatchEdit) -> bool:
    """Edit the patches of Kustomize, Flux and Argo CD, inline and in files. Return whether any changed."""
    is_changed = False
    for name, text in list(copy.iter_texts()):
        is_candidate = name.endswith((".yaml", ".yml", "Kustomization")) and "patches" in text
        documents = copy.load(name) if is_candidate else []
        unedited = deepcopy(documents)
        for mapping in yaml_files.iter_nested_mappings(documents):
            for entry in (entry for key in _PATCH_LISTS for entry in get(mapping, key, default=[])):
                target, inline = get(entry, "target", default={}), get(entry, "patch")
                if isinstance(inline, str):
                    if _edit_documents(patch := yaml_files.parse_if_valid(inline), target, edit):
                        entry["patch"] = yaml_files.format_documents(patch)
                    continue
                file = join_path(folder_of(name), str(get(entry, "path") or entry))
                if _edit_documents(patch := copy.load(file), target, edit):
                    copy.save(file, patch)
                    is_changed = True
        if documents != unedited:
            copy.save(name, documents)
            is_changed = True
    return is_changed


def _edit_documents(documents: list[Any], target: Mapping[str, Any], edit: PatchEdit) -> bool:
    unedited = deepcopy(documents)
    for document in documents:
        edit(target, document)
    return documents != unedited


def drop_operations(copy: Copy, removed: Collection[Field]) -> None:
    """Drop the JSON patch operations on fields that are gone, because Kustomize would fail on them."""

    def edit(target: Mapping[str, Any], patch: Any) -> None:
        if not isinstance(patch, list):
            return
        paths = [field.path for field in removed if _is_selected(target, field)]
        kept = [entry for entry in patch if not any(_is_below(entry, path) for path in paths)]
        if kept != patch:
            # Kustomize rejects an empty patch.
            patch[:] = kept or [dict(_NO_OPERATION)]

    if removed:
        edit_patches(copy, edit)


def remove_spec_field(copy: Copy, key: str) -> None:
    """Stop all patches from setting `spec.KEY`."""

    def edit(_target: object, patch: Any) -> None:
        get(patch, "spec", default={}).pop(key, None)
        for operation in filter_mappings(patch):
            if _is_below(operation, ("spec", key)):
                operation.clear()
                operation.update(_NO_OPERATION)

    edit_patches(copy, edit)


def add_targets(copy: Copy, file: str, kustomization: dict[str, Any]) -> None:
    """Give each patch a `target`, so that Kustomize lets it match nothing, as an omitted chart's patch does."""
    strategic_merge_patches = kustomization.pop("patchesStrategicMerge", None) or ()
    entries = [{"patch" if "\n" in str(entry) else "path": entry} for entry in strategic_merge_patches]
    entries += get(kustomization, "patches", default=[])
    patches: list[Any] = []
    for entry in filter_mappings(entries):
        text = entry.get("patch") or copy.read(join_path(folder_of(file), str(entry.get("path"))))
        documents = [] if "target" in entry else filter_mappings(yaml_files.parse_if_valid(str(text)))
        for document in documents:
            target = {"kind": document.get("kind"), "name": get(document, "metadata", "name")}
            if namespace := get(document, "metadata", "namespace"):
                target["namespace"] = namespace
            content = entry if len(documents) == 1 else {"patch": yaml_files.format_documents([document])}
            patches.append({**content, "target": target})
        patches += [] if documents else [entry]
    if patches:
        kustomization["patches"] = patches


def drop_missing_files(copy: Copy, folder: str) -> list[str]:
    """Take the missing files, usually secrets, out of a folder's kustomization. Return their names."""
    missing: list[str] = []

    def is_complete(entry: Any) -> bool:
        sources = (
            [entry]
            if isinstance(entry, str)
            else [*get(entry, "files", default=[]), *get(entry, "envs", default=[])]
        )
        names = (
            join_path(folder, str(name).rpartition("=")[2])
            for name in sources
            if not _REMOTE.search(str(name))
        )
        absent = [name for name in names if not (copy.root / name).exists()]
        missing.extend(absent)
        return not absent

    for file in (join_path(folder, name) for name in KUSTOMIZATION_FILE_NAMES):
        for kustomization in filter_mappings(copy.load(file)):
            for key in {"resources", "secretGenerator"} & kustomization.keys():
                kustomization[key] = [*filter(is_complete, get(kustomization, key, default=[]))]
            if missing:
                copy.save(file, [kustomization])
    return missing


def build_patch(obj: RenderedObject, before: Any, after: Any, *, by_namespace: bool) -> dict[str, Any]:
    """Return the entry of `patches` that turns one version of a rendered object into another."""
    operations: list[dict[str, Any]] = []
    for path, old, new in yaml_files.iter_differences(before, after):
        pointer = "".join(f"/{step.replace('~', '~0').replace('/', '~1')}" for step in path)
        if new is yaml_files.MISSING:
            operations.append({"op": "remove", "path": pointer})
        else:
            operations.append(
                {"op": "add" if old is yaml_files.MISSING else "replace", "path": pointer, "value": new}
            )
    # Variables are substituted, and the hash of a generated name is added, after all patches.
    names = {
        NAME_HASH.sub("", obj.name),
        str(get(obj.source and obj.source.body, "metadata", "name", default=obj.name)),
    }
    target = {"kind": obj.kind, "name": "|".join(map(re.escape, sorted(names)))}
    if by_namespace:
        target["namespace"] = obj.namespace
    return {"target": target, "patch": yaml_files.format_documents([operations])}


def add_last_patches(copy: Copy, file: str, patches: list[dict[str, Any]]) -> None:
    """Add patches as transformers, which Kustomize runs after `patches`, `replicas` and `images`."""
    for kustomization in filter_mappings(copy.load(file)):
        transformers = list(get(kustomization, "transformers", default=[]))
        for patch in patches:
            metadata = {"name": f"clusterspec-{len(transformers)}"}
            transformer = {"apiVersion": "builtin", "kind": "PatchTransformer", "metadata": metadata, **patch}
            transformers.append(yaml_files.format_documents([transformer]))
        copy.save(file, [{**kustomization, "transformers": transformers}])


def _is_selected(target: Mapping[str, Any], field: Field) -> bool:
    try:
        return bool(target.get("kind") or target.get("name")) and all(
            re.fullmatch(str(target.get(key) or ".*"), value)
            for key, value in (("kind", field.kind), ("name", field.name))
        )
    except re.error:
        return False


def _is_below(operation: Any, path: tuple[str, ...]) -> bool:
    return split_pointer(str(get(operation, "path")))[: len(path)] == path


def split_pointer(pointer: str) -> tuple[str, ...]:
    """Return the steps of a JSON pointer (RFC 6901)."""
    return tuple(step.replace("~1", "/").replace("~0", "~") for step in pointer.split("/")[1:])
