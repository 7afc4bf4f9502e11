"""Index kustomization files: which files each refers to, and which entries are unsafe to render.

Kustomize would fetch URLs, read any file on the machine and run plugins. Such entries are removed and reported as
unread.
"""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from itertools import chain
from pathlib import Path
from typing import Any

import yaml

from clusterspec.repository.reading import limits, yamls
from clusterspec.repository.reading.files import Files
from clusterspec.repository.reading.paths import COPIES, base_of, folder_of, join, leaves, parents, within
from clusterspec.repository.values import Document, Map, Place, Unread, get, walk

NAMES = ("kustomization.yaml", "kustomization.yml", "Kustomization")
RESOURCE, PATCH, PLUGIN, DATA = "resource", "patch", "plugin", "data"
_GENERATORS = ("configmapgenerator", "secretgenerator")
_FIELDS: Mapping[tuple[str, ...], str] = {
    **{(key, "*"): RESOURCE for key in ("resources", "bases", "components")},
    **{(key, "*"): PLUGIN for key in ("generators", "transformers", "validators")},
    **{(key, "*"): PATCH for key in ("configurations", "crds", "patches", "patchesstrategicmerge")},
    **{(key, "*", "path"): PATCH for key in ("patches", "patchesjson6902", "replacements")},
    **{(key, "*", listed, "*"): DATA for key in _GENERATORS for listed in ("files", "envs")},
    **{(key, "*", "env"): DATA for key in _GENERATORS},
    ("openapi", "path"): DATA,
}
"""Kustomization fields that refer to files, in lower case because Kustomize ignores the case of keys."""
_OF_PLUGINS = {"env", "envs", "files", "path", "paths", "targetfilepath"}
_HELM = ("helmcharts", "helmchartinflationgenerator", "helmglobals")
_REMOTE = re.compile(
    r"^(?:[a-z+]+://|[\w.-]+@[\w.-]+[:/]|[\w-]+(?:\.[\w-]+)*\.[a-z]{2,}[/:][\w.-]+/|git::)|[?&]ref=",
    re.IGNORECASE,
)
_SURELY_REMOTE = re.compile(r"[:@?]|^github\.com/", re.IGNORECASE)
LOGIN = re.compile(r"(?<=://)[^/@]*@|[?&](?!ref=|version=)[^&]*")
"""The parts of a URL that may contain credentials."""

Steps = tuple[str | int, ...]
Ignored = Callable[[str], bool]


@dataclass(frozen=True, slots=True)
class Entry:
    """A file or folder that a kustomization names. ``path`` is relative to the repository."""

    path: str
    role: str
    place: Place


@dataclass(slots=True)
class Own:
    """One kustomization's local entries, the field paths of its removed entries, and the reasons for removal."""

    entries: list[Entry] = field(default_factory=list[Entry])
    dropped: list[Steps] = field(default_factory=list[Steps])
    unread: list[Unread] = field(default_factory=list[Unread])


@dataclass(slots=True)
class Reach:
    """The inputs of a render: files by role, kustomization folders, and the first blocking problem.

    ``withheld`` means that the problem is a file missing from the source artifact.
    """

    files: dict[str, str] = field(default_factory=dict[str, str])
    folders: set[str] = field(default_factory=set[str])
    unread: list[Unread] = field(default_factory=list[Unread])
    problem: tuple[Place, str] | None = None
    withheld: bool = False


class Index:
    """The kustomization files of a repository, by folder."""

    def __init__(self, files: Files, documents: Iterable[Document], unread: Iterable[Unread] = ()) -> None:
        """unread: the files that Kustomize must not be given."""
        self.files = files
        self._reached: dict[tuple[str, tuple[str, ...], Ignored | None], Reach] = {}
        self.by_file: dict[str, list[Document]] = {}
        for each in documents:
            self.by_file.setdefault(each.file, []).append(each)
        self._unread = {each.place.file: each for each in (*unread, *files.refused.values())}
        self.names = {folder_of(name): name for name in files.entries if base_of(name) in NAMES}
        self.documents: dict[str, Document] = {}
        for folder, name in self.names.items():
            first = next(iter(self.by_file.get(files.real(name), ())), None)
            if first is not None and isinstance(first.body, Map):
                self.documents[folder] = Document(files.copies.get(name, name), first.line, first.body)
        self.own = {folder: self._own(folder, each) for folder, each in self.documents.items()}

    def of_copies(self, copies: Mapping[str, str], opened: Iterable[str]) -> Index:
        """The index of an artifact: see ``Files``."""
        files = replace(self.files, copies=copies, open=tuple(opened))
        return Index(files, chain.from_iterable(self.by_file.values()), self._unread.values())

    def in_the_repository(self, reach: Reach) -> Reach:
        """Translate the artifact paths in a render's inputs back to repository paths."""
        if not self.files.copies:
            return reach
        files = {self.files.real(name): role for name, role in reach.files.items()}
        folders = {folder_of(self.files.real(self.names[folder])) for folder in reach.folders}
        return replace(reach, files=files, folders=folders)

    def tops(self) -> tuple[str, ...]:
        """Return the top-level folders: unreferenced ones except components, plus one from each reference cycle."""
        inner = {self.files.real(each.path) for own in self.own.values() for each in own.entries}
        whole = [folder for folder, each in self.documents.items() if each.body.get("kind") != "Component"]
        tops = [folder for folder in whole if folder not in inner]
        reached = {folder for top in self.documents if top not in inner for folder in self.reach(top).folders}
        for folder in whole:
            if folder not in reached:
                tops.append(folder)
                reached |= self.reach(folder).folders
        return tuple(tops)

    def made_up(self, folder: str, ignored: Ignored | None = None) -> Iterator[str]:
        """Yield the resources of the kustomization that Flux generates for a folder that has none."""
        whole: set[str] = set()
        for name in (*self.files.entries, *self.files.refused):
            if not within(name, folder) or not (name.endswith((".yaml", ".yml")) or base_of(name) in NAMES):
                continue
            if ignored is not None and ignored(name):
                continue
            inner = [each for each in parents(name) if len(each) > len(folder) and each in self.names]
            if not inner:
                yield name
            elif inner[-1] not in whole:
                whole.add(inner[-1])
                yield inner[-1]

    def reach(self, folder: str, more: Iterable[str] = (), ignored: Ignored | None = None) -> Reach:
        """Return the inputs for rendering a folder and ``more`` folders. ``ignored`` tests for excluded files."""
        key = (folder, tuple(more), ignored)
        if key not in self._reached:
            self._reached[key] = self._reach(*key)
        return self._reached[key]

    def _reach(self, folder: str, more: tuple[str, ...], ignored: Ignored | None) -> Reach:
        first = [folder] if folder in self.names else self.made_up(folder, ignored)
        waiting = [Entry(each, RESOURCE, Place(folder or ".")) for each in (*first, *more)][::-1]
        found = Reach()
        while waiting:
            entry = waiting.pop()
            path = self.files.real(entry.path)
            if entry.role == RESOURCE and path in self.names:
                if path in found.folders:
                    continue
                found.folders.add(path)
                own = self.own.get(path, Own())
                waiting += reversed(own.entries)
                found.unread += own.unread
                entry = Entry(self.names[path], PATCH, entry.place)
                path = self.files.real(entry.path)
            withheld = self._withheld(entry, path, ignored)
            if found.problem is None and (why := withheld or self._obstacle(entry, path)):
                # If the kustomization at its own path is missing, Flux generates one.
                found.withheld = bool(withheld) and entry.path != self.names.get(folder)
                found.problem = entry.place, COPIES.sub("", why)
            if path in self.files or path in self._unread:
                found.files[entry.path] = found.files[path] = entry.role
        return found

    def _withheld(self, entry: Entry, path: str, ignored: Ignored | None) -> str:
        if self.files.copies and entry.path not in self.files.copies and entry.path not in self.files.folders:
            beyond = "" if COPIES.match(entry.path) else "../"
            return f"Flux does not get {beyond}{entry.path}: the artifact of its source lacks it"
        is_ignored = ignored and path in self.files and ignored(path)
        return f"Flux does not get {path}: its source ignores it" if is_ignored else ""

    def _obstacle(self, entry: Entry, path: str) -> str:
        if path in self._unread and (entry.role != DATA or path not in self.files):
            return f"it is not rendered, as {path} is unread"
        if path in self.files:
            if path not in self.by_file and self.files.size(path) > limits.LARGEST_MANIFEST:
                return f"{path} is above the limit of {limits.LARGEST_MANIFEST // limits.MIB} MiB"
            return ""
        if path in self.files.folders:
            return f"{path or '.'} is a folder without a kustomization"
        if above := next((each for each in parents(path) if each in self._unread), None):
            return f"it is not rendered, as {above} is unread"
        return f"{path} does not exist in the repository"

    def text(self, reach: Reach) -> str | None:
        """Return the combined text of a render's input files, or None if any is unreadable."""
        texts = [self.files.glance(name) if name in self.files else None for name in reach.files]
        return None if None in texts else "\n".join(filter(None, texts))

    def _own(self, folder: str, document: Document) -> Own:
        own = Own()
        for steps, value in walk(document.body):
            shape = tuple("*" if isinstance(each, int) else each.lower() for each in steps)
            if len(shape) == 1 and shape[0] in _HELM:
                own.dropped.append(steps)
                own.unread += _charts(document, str(steps[0]))
            elif (role := _FIELDS.get(shape)) and isinstance(value, str):
                said = value.split("=", 1)[-1] if shape[-2:] == ("files", "*") else value
                unread = self._entry(own, folder, said, role, document.at(*steps))
                if unread is not None:
                    own.unread.append(unread)
                    own.dropped.append(steps[:2] if shape[-1] == "path" and role == PATCH else steps)
        return own

    def _entry(self, own: Own, folder: str, said: str, role: str, place: Place) -> Unread | None:
        """Record an entry, or return the reason why it must be removed."""
        inline = "\n" in said or said.lstrip().startswith("{")
        if inline and role == PLUGIN:
            return self._plugin(own, folder, _bodies(said), place)
        if inline and role == PATCH:
            return None
        path = join(folder, said)
        here = self.files.real(path) in self.files or self.files.real(path) in self.files.folders
        is_of_another_source = not here and any(within(path, each) for each in self.files.open)
        if is_of_another_source or (is_remote(said) and (not here or _SURELY_REMOTE.search(said))):
            address = LOGIN.sub("", said)
            why = f"{address} lies elsewhere, and nothing is fetched"
            text = "" if role == DATA else address
            return Unread(place, "rendered", why, text=text, elsewhere=True, cause="address")
        if not self.files.copies and (leaves(path) or leaves(self.files.real(path))):
            return Unread(place, "rendered", f"{said} lies outside of the repository")
        if role == PLUGIN and here:
            bodies = [each.body for each in self.by_file.get(self.files.real(path), ())]
            if (unread := self._plugin(own, folder, bodies, place)) is not None:
                return unread
        own.entries.append(Entry(path, role, place))
        return None

    def _plugin(self, own: Own, folder: str, bodies: list[Any], place: Place) -> Unread | None:
        """Record the files of built-in generators and transformers; any other would run a program."""
        if not bodies or any(
            get(each, "apiVersion") != "builtin" or "Helm" in str(get(each, "kind")) for each in bodies
        ):
            why = "it is not one of Kustomize's own generators and transformers, and no plugin is run"
            return Unread(place, "rendered", why, text="", elsewhere=True, cause="plugin")
        for steps, value in walk(bodies):
            keys = [each.lower() for each in steps if isinstance(each, str)]
            is_file = keys and keys[-1] in _OF_PLUGINS and keys[:-1] in ([], ["replacements"])
            if is_file and isinstance(value, str) and "\n" not in value:
                said = value.split("=", 1)[-1] if keys[-1] == "files" else value
                if (unread := self._entry(own, folder, said, DATA, place)) is not None:
                    return unread
        return None

    def harmless(self, folder: str) -> dict[str, Any] | None:
        """Return the kustomization without its unsafe entries, or None if it needs no change."""
        if folder not in self.documents:
            return None
        dropped = self.own[folder].dropped
        body = self.documents[folder].body
        has_patches = "patches" in body or "patchesStrategicMerge" in body
        partial = has_patches and bool(self.reach(folder).unread)
        if not dropped and not partial:
            return None
        kept: dict[str, Any] = plain(body)
        for *above, last in reversed(dropped):
            del get(kept, *above)[last]
        if partial:
            self._aim_patches(folder, kept)
        # Kustomize rejects an empty kustomization.
        return {"buildMetadata": ["originAnnotations"], **kept}

    def _aim_patches(self, folder: str, kept: dict[str, Any]) -> None:
        """Give each patch an explicit target. Without one, a patch fails if its object was removed."""
        older = kept.pop("patchesStrategicMerge", None)
        aimed: list[Any] = []
        for patch in (*(older if isinstance(older, list) else ()), *get(kept, "patches", default=[])):
            said = patch if isinstance(patch, str) else get(patch, "patch") or get(patch, "path")
            if not isinstance(said, str) or get(patch, "target"):
                aimed.append(patch)
                continue
            written = self.by_file.get(self.files.real(join(folder, said)))
            for body in [each.body for each in written] if written else _bodies(said):
                target = {
                    "kind": str(get(body, "kind")),
                    "name": re.escape(str(get(body, "metadata", "name"))),
                }
                aimed.append({"target": target, "patch": yaml.safe_dump(plain(body))})
        kept["patches"] = aimed


def of_documents(documents: Iterable[Document]) -> Index:
    """The index of a repository of which only these documents are known."""
    every = tuple(documents)
    return Index(Files(Path(os.devnull), tuple(sorted({each.file for each in every}))), every)


def _bodies(text: str) -> list[Any]:
    return [each.body for each in yamls.documents("", text)[0]]


def _charts(document: Document, key: str) -> Iterator[Unread]:
    for at, chart in enumerate(get(document.body, key, default=[])):
        name = str(get(chart, "name") or get(chart, "chartName"))
        why = f"the Helm chart {name} is rendered by Kustomize from elsewhere, and nothing is fetched"
        if get(chart, "repo") or get(chart, "chartRepoUrl"):
            yield Unread(document.at(key, at), "rendered", why, text=name, cause="chart")


def is_remote(entry: str) -> bool:
    """Whether an entry of a kustomization looks like a URL."""
    return bool(_REMOTE.search(entry[:2048]))


def plain(value: Any) -> Any:
    """Convert a value to built-in dicts and lists, which any YAML serializer accepts."""
    if isinstance(value, Mapping):
        return {str(key): plain(inner) for key, inner in value.items()}
    if isinstance(value, list):
        return [plain(inner) for inner in value]
    return str(value) if isinstance(value, str) else value
