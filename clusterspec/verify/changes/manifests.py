"""Decides from a commit's changed files whether it affects an object, without rendering manifests.

This is used to find the commit behind a change in the cluster. In all functions, `changed` describes that change, and
`changed.declared_by` lists the objects whose manifests define the changed object, such as its HelmRelease.
"""

import posixpath
import re
from collections.abc import Sequence
from enum import IntEnum
from typing import cast

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty, walk_strings
from clusterspec.verify.changes.artifacts import Artifact
from clusterspec.verify.changes.checkout import Checkout, Commit
from clusterspec.verify.changes.model import Difference, strip_kustomize_hash

KUSTOMIZATION_FILE_NAMES = ("kustomization.yaml", "kustomization.yml", "Kustomization")
_PATH_LIST_FIELDS = ("resources", "bases", "components", "generators", "transformers")
_MANIFEST_SUFFIXES = (".yaml", ".yml", ".json")
_GENERATORS = ("configMapGenerator", "secretGenerator")
_DOCUMENTATION_SUFFIXES = (".md", ".rst", ".adoc")


class Affected(IntEnum):
    """Whether a commit affects an object."""

    NO = 0
    PERHAPS = 1
    """The commit changes a possible input of the object, such as a template."""
    YES = 2


class KustomizeInputs:
    """The input files of a directory at the given commits, found by following its kustomizations.

    Attributes:
        files: all input files.
        read: `files` without chart documentation and without the non-manifest files of plain directories.
        generated: for each generator input, the names of the generated ConfigMaps and Secrets.
        namespaces: for each file, the namespaces that kustomizations set; "" means no override.

    """

    def __init__(self, checkout: Checkout | Artifact, folder: str, commits: Sequence[str]) -> None:
        self._checkout = checkout
        self.files: set[str] = set()
        self.read: set[str] = set()
        self.generated: dict[str, set[str]] = {}
        self.namespaces: dict[str, set[str]] = {}
        self._seen: set[tuple[str, str, str]] = set()
        for commit in commits:
            self._add(commit, posixpath.normpath(folder.lstrip("/") or "."), "")

    def _add(self, commit: str, path: str, namespace: str) -> None:
        """Add the inputs at a path, which is a kustomization, a Helm chart, a plain directory or a single file."""
        tree = self._checkout.tree(commit)
        if (commit, path, namespace) in self._seen or path.startswith("../"):
            return
        self._seen.add((commit, path, namespace))
        prefix = "" if path == "." else f"{path}/"
        kustomization_files = [prefix + name for name in KUSTOMIZATION_FILE_NAMES if prefix + name in tree]
        if kustomization_files:
            self._add_kustomization(commit, kustomization_files[0], namespace)
        elif f"{prefix}Chart.yaml" in tree:
            self._add_chart(commit, prefix, namespace)
        elif path in tree:
            self._add_files(commit, path, [path], namespace)
        else:
            self._add_files(commit, path, [file for file in tree if file.startswith(prefix)], namespace)

    def _add_files(self, commit: str, path: str, files: list[str], namespace: str) -> None:
        """Without a kustomization, Flux includes all files at a path, and the nested kustomizations."""
        nested_folders = {
            posixpath.dirname(file) for file in files if posixpath.basename(file) in KUSTOMIZATION_FILE_NAMES
        }
        for file in files:
            if not any(file.startswith(f"{folder}/") for folder in nested_folders):
                self.files.add(file)
                if file == path or file.endswith(_MANIFEST_SUFFIXES):
                    self.read.add(file)
                self.namespaces.setdefault(file, set()).add(namespace)
        for folder in nested_folders:
            self._add(commit, folder, namespace)

    def _add_chart(self, commit: str, prefix: str, namespace: str) -> None:
        chart_files = {file for file in self._checkout.tree(commit) if file.startswith(prefix)}
        self.files |= chart_files
        self.read.update(file for file in chart_files if not file.endswith(_DOCUMENTATION_SUFFIXES))
        for file in chart_files:
            self.namespaces.setdefault(file, set()).add(namespace)
        for chart in self._checkout.manifests(commit, f"{prefix}Chart.yaml") or ():
            for dependency in filter_mappings(chart.get("dependencies")):
                address = str(dependency.get("repository"))
                if address.startswith("file://"):
                    self._add(commit, _resolve_path(prefix, address.removeprefix("file://")), namespace)

    def _add_kustomization(self, commit: str, kustomization_file: str, namespace: str) -> None:
        tree, folder = self._checkout.tree(commit), posixpath.dirname(kustomization_file)
        referenced_files = {kustomization_file}
        for kustomization in self._checkout.manifests(commit, kustomization_file) or ():
            for path in _resolve_paths(folder, [kustomization.get(field) for field in _PATH_LIST_FIELDS]):
                self._add(commit, path, namespace or str(kustomization.get("namespace", "")))
            # Any string that names an existing file counts, such as the path of a patch.
            referenced_files.update(path for path in _resolve_paths(folder, kustomization) if path in tree)
            if chart_folders := _list_chart_folders(folder, kustomization):
                referenced_files.update(file for file in tree if file.startswith(chart_folders))
            for field in _GENERATORS:
                for generator in filter_mappings(kustomization.get(field)):
                    for path in _resolve_paths(folder, [generator.get("files"), generator.get("envs")]):
                        self.generated.setdefault(path, set()).add(str(generator.get("name")))
        self.files |= referenced_files
        self.read |= referenced_files


def _list_chart_folders(folder: str, kustomization: JsonObject) -> tuple[str, ...]:
    chart_home = mapping_or_empty(kustomization, "helmGlobals").get("chartHome") or "charts"
    charts = filter_mappings(kustomization.get("helmCharts"))
    return tuple(f"{_resolve_path(folder, str(chart_home))}/{chart.get('name')}/" for chart in charts)


def _resolve_paths(folder: str, value: object) -> list[str]:
    return [_resolve_path(folder, path_entry) for _, path_entry in walk_strings(value)]


def _resolve_path(folder: str, path_entry: str) -> str:
    """Resolve a path relative to a directory. Generator inputs may have the form KEY=FILE."""
    return posixpath.normpath(posixpath.join(folder, path_entry.rpartition("=")[2]))


def assess_commit(
    checkout: Checkout, commit: Commit, inputs: KustomizeInputs, changed: Difference
) -> Affected:
    """Return whether a commit has changed the manifests of an object."""
    files = (
        file for file in commit.files if file in inputs.files and not file.endswith(_DOCUMENTATION_SUFFIXES)
    )
    return max(
        (_classify_file(checkout, commit, file, inputs, changed) for file in files), default=Affected.NO
    )


def _classify_file(
    checkout: Checkout, commit: Commit, file: str, inputs: KustomizeInputs, changed: Difference
) -> Affected:
    if file in inputs.generated:
        return Affected.NO if inputs.generated[file].isdisjoint(_list_base_names(changed)) else Affected.YES
    before, after = (checkout.manifests(version, file) for version in (commit.parents[0], commit.id))
    if before is None or after is None:  # not plain YAML, such as a template
        return Affected.PERHAPS
    if posixpath.basename(file) in KUSTOMIZATION_FILE_NAMES:
        if _changes_inclusion(checkout, commit, file, inputs, changed):
            return Affected.YES
        return _classify_kustomization(next(iter(before), {}), next(iter(after), {}), changed)
    differing = [manifest for manifest in (*before, *after) if (manifest in before) != (manifest in after)]
    namespaces = inputs.namespaces.get(file, {""})
    return max(
        (_classify_manifest(manifest, namespaces, changed) for manifest in differing), default=Affected.NO
    )


def _changes_inclusion(
    checkout: Checkout, commit: Commit, kustomization: str, inputs: KustomizeInputs, changed: Difference
) -> bool:
    """Whether the commit added a new object to a kustomization, or dropped a removed object from it."""

    def includes_object(version: str) -> bool:
        files = KustomizeInputs(checkout, posixpath.dirname(kustomization), [version]).namespaces
        return any(
            _classify_manifest(manifest, inputs.namespaces[file], changed) is Affected.YES
            for file in files.keys() & inputs.namespaces.keys()
            for manifest in checkout.manifests(version, file) or ()
        )

    if changed.action == "changed":
        return False
    if changed.action == "removed":
        return includes_object(commit.parents[0]) and not includes_object(commit.id)
    return includes_object(commit.id) and not includes_object(commit.parents[0])


def _classify_manifest(manifest: JsonObject, namespaces: set[str], changed: Difference) -> Affected:
    kind, name = manifest.get("kind"), mapping_or_empty(manifest, "metadata").get("name")
    if not isinstance(kind, str) or not isinstance(name, str):
        return Affected.PERHAPS
    manifest_namespace = str(mapping_or_empty(manifest, "metadata").get("namespace", ""))
    return max(
        _match_ref(Ref(kind, namespace or manifest_namespace, name), ref)
        for namespace in namespaces
        for ref in changed.declared_by or (changed.object,)
    )


def _match_ref(manifest_ref: Ref, ref: Ref) -> Affected:
    """Rate whether the object named in a manifest is the cluster object `ref`."""
    if manifest_ref.kind != ref.kind.partition(".")[0]:
        return Affected.NO
    if manifest_ref.name == ref.name:
        # A Kustomization's targetNamespace may put the object into a different namespace.
        is_elsewhere = (
            ref.namespace
            and manifest_ref.namespace not in {"", ref.namespace}
            and "${" not in manifest_ref.namespace
        )
        return Affected.PERHAPS if is_elsewhere else Affected.YES
    # The name in the cluster may result from variable substitution, a namePrefix or a nameSuffix.
    has_affix = ref.name.startswith(f"{manifest_ref.name}-") or ref.name.endswith(f"-{manifest_ref.name}")
    return Affected.PERHAPS if "${" in manifest_ref.name or has_affix else Affected.NO


def _classify_kustomization(before: JsonObject, after: JsonObject, changed: Difference) -> Affected:
    strongest = Affected.NO
    for field in {*before, *after} - {"apiVersion", "kind"}:
        old, new = (_as_list(version.get(field)) for version in (before, after))
        for entry in (entry for entry in (*old, *new) if (entry in old) != (entry in new)):
            strongest = max(strongest, _classify_entry(field, entry, changed))
    return strongest


def _as_list(value: object) -> list[object]:
    if isinstance(value, list):
        return cast("list[object]", value)
    return [] if value is None else [value]


def _classify_entry(field: str, entry: object, changed: Difference) -> Affected:
    """Rate one added or removed entry of a kustomization's field, by the image or object that it names."""
    if field in {"resources", "bases"}:  # these can only add or remove objects
        return Affected.NO if changed.action == "changed" else Affected.PERHAPS
    name = mapping_or_empty(entry).get("name") or mapping_or_empty(entry, "target").get("name")
    if field == "images":
        images = [value for change in changed.fields for value in (change.before, change.after) if value]
        names = {str(name), str(mapping_or_empty(entry).get("newName"))}
        is_named = any(re.split(r"@|:(?!.*/)", image)[0] in names for image in images)
        return Affected.YES if is_named else Affected.NO
    if isinstance(name, str) and re.fullmatch(r"[\w.-]+", name):
        kind = mapping_or_empty(entry, "target").get("kind")
        is_of_kind = not kind or any(kind == ref.kind for ref in changed.declared_by)
        return Affected.YES if name in _list_base_names(changed) and is_of_kind else Affected.NO
    return Affected.PERHAPS


def _list_base_names(changed: Difference) -> set[str]:
    """Return the names, without hash suffix, of the changed object and its regenerated ConfigMaps."""
    generated = [field.after for field in changed.fields if strip_kustomize_hash(field.after) != field.after]
    return {strip_kustomize_hash(name) for name in (*(ref.name for ref in changed.declared_by), *generated)}
