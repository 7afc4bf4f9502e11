"""Decides from a commit's changed files whether it affects an object, without rendering manifests."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Sequence
from enum import IntEnum
from typing import Any, cast

from clusterspec.changes.artifacts import Artifact
from clusterspec.changes.checkout import Checkout, Commit
from clusterspec.changes.model import Difference, generated_name
from clusterspec.findings.ref import Ref
from clusterspec.jsonobjects import JsonObject, table, tables

KUSTOMIZATIONS = ("kustomization.yaml", "kustomization.yml", "Kustomization")
_LISTS_OF_FILES = ("resources", "bases", "components", "generators", "transformers")
_MANIFESTS = (".yaml", ".yml", ".json")
_GENERATORS = ("configMapGenerator", "secretGenerator")
_ONLY_FOR_READERS = (".md", ".rst", ".adoc")


class Touch(IntEnum):
    """Whether a commit affects an object."""

    NO = 0
    PERHAPS = 1
    """The commit changes a possible input of the object, such as a template."""
    YES = 2


class Inputs:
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

    def _add(self, commit: str, place: str, namespace: str) -> None:
        tree = self._checkout.tree(commit)
        if (commit, place, namespace) in self._seen or place.startswith("../"):
            return
        self._seen.add((commit, place, namespace))
        prefix = "" if place == "." else f"{place}/"
        own = next((prefix + name for name in KUSTOMIZATIONS if prefix + name in tree), None)
        if own is None and f"{prefix}Chart.yaml" in tree:
            self._add_chart(commit, prefix, namespace)
            return
        if own is None:
            within = [place] if place in tree else [file for file in tree if file.startswith(prefix)]
            # Without a kustomization, Flux includes all files and nested kustomizations.
            below = {posixpath.dirname(file) for file in within if posixpath.basename(file) in KUSTOMIZATIONS}
            for file in within:
                if not any(file.startswith(f"{folder}/") for folder in below):
                    self.files.add(file)
                    if file == place or file.endswith(_MANIFESTS):
                        self.read.add(file)
                    self.namespaces.setdefault(file, set()).add(namespace)
            for folder in below:
                self._add(commit, folder, namespace)
            return
        self._add_kustomization(commit, own, namespace)

    def _add_chart(self, commit: str, prefix: str, namespace: str) -> None:
        own = {file for file in self._checkout.tree(commit) if file.startswith(prefix)}
        self.files |= own
        self.read.update(file for file in own if not file.endswith(_ONLY_FOR_READERS))
        for file in own:
            self.namespaces.setdefault(file, set()).add(namespace)
        for chart in self._checkout.manifests(commit, f"{prefix}Chart.yaml") or ():
            for address in (str(needed.get("repository")) for needed in tables(chart.get("dependencies"))):
                if address.startswith("file://"):
                    self._add(commit, _joined(prefix, address.removeprefix("file://")), namespace)

    def _add_kustomization(self, commit: str, own: str, namespace: str) -> None:
        tree, place, named = self._checkout.tree(commit), posixpath.dirname(own), {own}
        for kustomization in self._checkout.manifests(commit, own) or ():
            for word in _words([kustomization.get(field) for field in _LISTS_OF_FILES]):
                self._add(commit, _joined(place, word), namespace or str(kustomization.get("namespace", "")))
            named.update(tree.keys() & {_joined(place, word) for word in _words(kustomization)})
            if kustomization.get("helmCharts"):
                home = _joined(place, str(table(kustomization, "helmGlobals").get("chartHome") or "charts"))
                charts = tuple(
                    f"{home}/{chart.get('name')}/" for chart in tables(kustomization["helmCharts"])
                )
                named.update(file for file in tree if file.startswith(charts))
            for generator in (entry for field in _GENERATORS for entry in tables(kustomization.get(field))):
                for word in _words([generator.get("files"), generator.get("envs")]):
                    self.generated.setdefault(_joined(place, word), set()).add(str(generator.get("name")))
        self.files |= named
        self.read |= named


def _joined(folder: str, word: str) -> str:
    """Resolve a path relative to a directory. Generator inputs may have the form KEY=FILE."""
    return posixpath.normpath(posixpath.join(folder, word.rpartition("=")[2]))


def _words(value: object) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict | list):
        inner = cast("JsonObject", value).values() if isinstance(value, dict) else cast("list[Any]", value)
        for element in inner:
            yield from _words(element)


def touch(checkout: Checkout, commit: Commit, inputs: Inputs, changed: Difference) -> Touch:
    """Return whether a commit has changed the manifests of an object."""
    files = (file for file in commit.files if file in inputs.files and not file.endswith(_ONLY_FOR_READERS))
    return max((_of_file(checkout, commit, file, inputs, changed) for file in files), default=Touch.NO)


def _of_file(checkout: Checkout, commit: Commit, file: str, inputs: Inputs, changed: Difference) -> Touch:
    if file in inputs.generated:
        return Touch.NO if inputs.generated[file].isdisjoint(_names(changed)) else Touch.YES
    before, after = (checkout.manifests(side, file) for side in (commit.parents[0], commit.id))
    if before is None or after is None:
        return Touch.PERHAPS
    if posixpath.basename(file) in KUSTOMIZATIONS:
        if _lists_anew_or_no_more(checkout, commit, file, inputs, changed):
            return Touch.YES
        return _of_kustomization(next(iter(before), {}), next(iter(after), {}), changed)
    differing = [manifest for manifest in (*before, *after) if (manifest in before) != (manifest in after)]
    namespaces = inputs.namespaces.get(file, {""})
    return max((_of_manifest(manifest, namespaces, changed) for manifest in differing), default=Touch.NO)


def _lists_anew_or_no_more(
    checkout: Checkout, commit: Commit, kustomization: str, inputs: Inputs, changed: Difference
) -> bool:
    """Whether the commit added a new object to a kustomization, or dropped a removed object from it."""

    def leads_to_it(side: str) -> bool:
        files = Inputs(checkout, posixpath.dirname(kustomization), [side]).namespaces
        return any(
            _of_manifest(manifest, inputs.namespaces[file], changed) is Touch.YES
            for file in files.keys() & inputs.namespaces.keys()
            for manifest in checkout.manifests(side, file) or ()
        )

    if changed.action == "changed":
        return False
    sides = (commit.parents[0], commit.id)
    having, lacking = sides if changed.action == "removed" else sides[::-1]
    return leads_to_it(having) and not leads_to_it(lacking)


def _of_manifest(manifest: JsonObject, namespaces: set[str], changed: Difference) -> Touch:
    kind, name = manifest.get("kind"), table(manifest, "metadata").get("name")
    if not isinstance(kind, str) or not isinstance(name, str):
        return Touch.PERHAPS
    own = str(table(manifest, "metadata").get("namespace", ""))
    return max(
        _is_of(Ref(kind, namespace or own, name), ref)
        for namespace in namespaces
        for ref in changed.declared_by or (changed.object,)
    )


def _is_of(written: Ref, ref: Ref) -> Touch:
    if written.kind != ref.kind.partition(".")[0]:
        return Touch.NO
    if written.name == ref.name:
        # The targetNamespace of a Kustomization may move it.
        is_elsewhere = (
            ref.namespace and written.namespace not in {"", ref.namespace} and "${" not in written.namespace
        )
        return Touch.PERHAPS if is_elsewhere else Touch.YES
    # A variable, a prefix or a suffix may make the name.
    has_affix = ref.name.startswith(f"{written.name}-") or ref.name.endswith(f"-{written.name}")
    return Touch.PERHAPS if "${" in written.name or has_affix else Touch.NO


def _of_kustomization(before: JsonObject, after: JsonObject, changed: Difference) -> Touch:
    found = Touch.NO
    for field in {*before, *after} - {"apiVersion", "kind"}:
        old, new = (_entries(side.get(field)) for side in (before, after))
        for entry in (entry for entry in (*old, *new) if (entry in old) != (entry in new)):
            found = max(found, _of_entry(field, entry, changed))
    return found


def _entries(value: object) -> list[object]:
    return cast("list[object]", value) if isinstance(value, list) else [] if value is None else [value]


def _of_entry(field: str, entry: object, changed: Difference) -> Touch:
    if field in {"resources", "bases"}:
        return Touch.NO if changed.action == "changed" else Touch.PERHAPS
    name = table(entry).get("name") or table(entry, "target").get("name")
    if field == "images":
        images = [value for found in changed.fields for value in (found.before, found.after) if value]
        names = {str(name), str(table(entry).get("newName"))}
        is_named = any(re.split(r"@|:(?!.*/)", image)[0] in names for image in images)
        return Touch.YES if is_named else Touch.NO
    if isinstance(name, str) and re.fullmatch(r"[\w.-]+", name):
        kind = table(entry, "target").get("kind")
        is_of_kind = not kind or any(kind == ref.kind for ref in changed.declared_by)
        return Touch.YES if name in _names(changed) and is_of_kind else Touch.NO
    return Touch.PERHAPS


def _names(changed: Difference) -> set[str]:
    """Return the names, without hash suffix, of the changed object and its regenerated ConfigMaps."""
    generated = (found.after for found in changed.fields if generated_name(found.after) != found.after)
    return {generated_name(name) for name in (*(ref.name for ref in changed.declared_by), *generated)}
