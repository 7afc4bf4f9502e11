"""Index kustomization files: which files each refers to, and which entries are unsafe to render.

Kustomize would fetch URLs, read any file on the machine and run plugins. Such entries are removed before rendering.
Each is recorded as an ``UnreadFile``.
"""

import os
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from itertools import chain
from pathlib import Path
from typing import Any

import yaml

from clusterspec.bootstrap.repository.reading import limits, yamls
from clusterspec.bootstrap.repository.reading.files import CheckoutFiles
from clusterspec.bootstrap.repository.reading.paths import (
    ARTIFACT_STAGING_FOLDER,
    file_name_of,
    folder_of,
    is_outside_root,
    is_within,
    join_path,
    walk_parents,
)
from clusterspec.bootstrap.repository.values import Document, FileLocation, Map, UnreadFile, get
from clusterspec.core.jsonobjects import walk_values

KUSTOMIZATION_FILE_NAMES = ("kustomization.yaml", "kustomization.yml", "Kustomization")
RESOURCE_ENTRY, PATCH_ENTRY, PLUGIN_ENTRY, DATA_ENTRY = "resource", "patch", "plugin", "data"
_GENERATORS = ("configmapgenerator", "secretgenerator")
_FILE_FIELD_ROLES: Mapping[tuple[str, ...], str] = {
    **{(key, "*"): RESOURCE_ENTRY for key in ("resources", "bases", "components")},
    **{(key, "*"): PLUGIN_ENTRY for key in ("generators", "transformers", "validators")},
    **{(key, "*"): PATCH_ENTRY for key in ("configurations", "crds", "patches", "patchesstrategicmerge")},
    **{(key, "*", "path"): PATCH_ENTRY for key in ("patches", "patchesjson6902", "replacements")},
    **{(key, "*", listed, "*"): DATA_ENTRY for key in _GENERATORS for listed in ("files", "envs")},
    **{(key, "*", "env"): DATA_ENTRY for key in _GENERATORS},
    ("openapi", "path"): DATA_ENTRY,
}
"""Kustomization fields that refer to files, in lower case because Kustomize ignores the case of keys."""
_PLUGIN_FILE_FIELDS = {"env", "envs", "files", "path", "paths", "targetfilepath"}
_HELM_FIELDS = ("helmcharts", "helmchartinflationgenerator", "helmglobals")
_REMOTE = re.compile(
    r"^(?:[a-z+]+://|[\w.-]+@[\w.-]+[:/]|[\w-]+(?:\.[\w-]+)*\.[a-z]{2,}[/:][\w.-]+/|git::)|[?&]ref=",
    re.IGNORECASE,
)
_SURELY_REMOTE = re.compile(r"[:@?]|^github\.com/", re.IGNORECASE)
URL_CREDENTIALS = re.compile(r"(?<=://)[^/@]*@|[?&](?!ref=|version=)[^&]*")
"""The parts of a URL that may contain credentials."""

FieldPath = tuple[str | int, ...]
"""The path of a field in a YAML document, as mapping keys and list indexes."""
IgnorePredicate = Callable[[str], bool]
"""A predicate that tests whether a Flux source excludes a file."""


@dataclass(frozen=True, slots=True)
class Entry:
    """A file or folder that a kustomization refers to.

    ``path`` is relative to the repository root, and ``role`` is one of the ``*_ENTRY`` constants.
    """

    path: str
    role: str
    place: FileLocation


@dataclass(slots=True)
class ParsedKustomization:
    """The entries of one kustomization file.

    ``dropped`` has the field paths of the unsafe entries, which are removed before rendering, and ``unread`` the
    reasons.
    """

    entries: list[Entry] = field(default_factory=list[Entry])
    dropped: list[FieldPath] = field(default_factory=list[FieldPath])
    unread: list[UnreadFile] = field(default_factory=list[UnreadFile])


@dataclass(slots=True)
class RenderInputs:
    """Everything that Kustomize reads to render one folder.

    Attributes:
        files: The role of each input file, by path.
        folders: The folders of all included kustomizations.
        unread: The entries that were removed from those kustomizations.
        problem: The location and description of the first problem that prevents rendering.
        withheld: Whether ``problem`` is a file that is missing from the source artifact.
    """

    files: dict[str, str] = field(default_factory=dict[str, str])
    folders: set[str] = field(default_factory=set[str])
    unread: list[UnreadFile] = field(default_factory=list[UnreadFile])
    problem: tuple[FileLocation, str] | None = None
    withheld: bool = False


class KustomizationIndex:
    """The kustomization files of a repository, by folder.

    Attributes:
        by_file: The YAML documents in each file.
        names: The path of each folder's kustomization file.
        documents: The YAML document of each folder's kustomization.
        own: The direct entries of each folder's kustomization, without those of included kustomizations.
    """

    def __init__(
        self, files: CheckoutFiles, documents: Iterable[Document], unread: Iterable[UnreadFile] = ()
    ) -> None:
        """Build the index. ``unread`` lists the unreadable files, which must not be passed to Kustomize."""
        self.files = files
        self._inputs_cache: dict[tuple[str, tuple[str, ...], IgnorePredicate | None], RenderInputs] = {}
        self.by_file: dict[str, list[Document]] = {}
        for document in documents:
            self.by_file.setdefault(document.file, []).append(document)
        self._unread = {
            unreadable.place.file: unreadable for unreadable in (*unread, *files.refused.values())
        }
        self.names = {
            folder_of(name): name for name in files.entries if file_name_of(name) in KUSTOMIZATION_FILE_NAMES
        }
        self.documents: dict[str, Document] = {}
        for folder, name in self.names.items():
            first = next(iter(self.by_file.get(files.real(name), ())), None)
            if first is not None and isinstance(first.body, Map):
                self.documents[folder] = Document(files.copies.get(name, name), first.line, first.body)
        self.own = {
            folder: self._parse_kustomization(folder, document) for folder, document in self.documents.items()
        }

    def index_artifact(self, copies: Mapping[str, str], opened: Iterable[str]) -> KustomizationIndex:
        """Return an index of the files in a source artifact.

        ``copies`` maps each artifact path to its repository file. The ``opened`` folders may also contain unknown
        files from another source.
        """
        files = replace(self.files, copies=copies, open=tuple(opened))
        return KustomizationIndex(files, chain.from_iterable(self.by_file.values()), self._unread.values())

    def in_the_repository(self, reach: RenderInputs) -> RenderInputs:
        """Translate the artifact paths in a render's inputs back to repository paths."""
        if not self.files.copies:
            return reach
        files = {self.files.real(name): role for name, role in reach.files.items()}
        folders = {folder_of(self.files.real(self.names[folder])) for folder in reach.folders}
        return replace(reach, files=files, folders=folders)

    def tops(self) -> tuple[str, ...]:
        """Return the top-level folders: unreferenced ones except components, plus one from each reference cycle."""
        referenced = {self.files.real(entry.path) for parsed in self.own.values() for entry in parsed.entries}
        non_components = [
            folder for folder, document in self.documents.items() if document.body.get("kind") != "Component"
        ]
        tops = [folder for folder in non_components if folder not in referenced]
        reached = {
            folder for top in self.documents if top not in referenced for folder in self.reach(top).folders
        }
        for folder in non_components:
            if folder not in reached:
                tops.append(folder)
                reached |= self.reach(folder).folders
        return tuple(tops)

    def made_up(self, folder: str, ignored: IgnorePredicate | None = None) -> Iterator[str]:
        """Yield the resources of the kustomization that Flux generates for a folder that has none."""
        seen: set[str] = set()
        for name in (*self.files.entries, *self.files.refused):
            if not is_within(name, folder):
                continue
            is_manifest = name.endswith((".yaml", ".yml")) or file_name_of(name) in KUSTOMIZATION_FILE_NAMES
            if not is_manifest or (ignored is not None and ignored(name)):
                continue
            enclosing = [
                parent for parent in walk_parents(name) if len(parent) > len(folder) and parent in self.names
            ]
            if not enclosing:
                yield name
            elif enclosing[-1] not in seen:
                seen.add(enclosing[-1])
                yield enclosing[-1]

    def reach(
        self, folder: str, more: Iterable[str] = (), ignored: IgnorePredicate | None = None
    ) -> RenderInputs:
        """Return the inputs for rendering a folder and ``more`` folders. ``ignored`` tests for excluded files."""
        key = (folder, tuple(more), ignored)
        if key not in self._inputs_cache:
            self._inputs_cache[key] = self._collect_inputs(*key)
        return self._inputs_cache[key]

    def _collect_inputs(
        self, folder: str, extra_folders: tuple[str, ...], ignored: IgnorePredicate | None
    ) -> RenderInputs:
        roots = [folder] if folder in self.names else self.made_up(folder, ignored)
        place = FileLocation(folder or ".")
        stack = [Entry(path, RESOURCE_ENTRY, place) for path in reversed((*roots, *extra_folders))]
        inputs = RenderInputs()
        while stack:
            entry = stack.pop()
            path = self.files.real(entry.path)
            if entry.role == RESOURCE_ENTRY and path in self.names:
                if path in inputs.folders:
                    continue
                inputs.folders.add(path)
                parsed = self.own.get(path, ParsedKustomization())
                stack += reversed(parsed.entries)
                inputs.unread += parsed.unread
                # Continue with the folder's kustomization file, which is an input but, like a patch, not a resource.
                entry = Entry(self.names[path], PATCH_ENTRY, entry.place)
                path = self.files.real(entry.path)
            missing_reason = self._explain_undelivered(entry, path, ignored)
            if inputs.problem is None and (reason := missing_reason or self._find_obstacle(entry, path)):
                # If the kustomization at its own path is missing, Flux generates one.
                inputs.withheld = bool(missing_reason) and entry.path != self.names.get(folder)
                inputs.problem = entry.place, ARTIFACT_STAGING_FOLDER.sub("", reason)
            if path in self.files or path in self._unread:
                inputs.files[entry.path] = inputs.files[path] = entry.role
        return inputs

    def _explain_undelivered(self, entry: Entry, path: str, ignored: IgnorePredicate | None) -> str:
        """Return why Flux cannot find an entry in the source artifact, or "" if it can."""
        if self.files.copies and entry.path not in self.files.copies and entry.path not in self.files.folders:
            path_prefix = "" if ARTIFACT_STAGING_FOLDER.match(entry.path) else "../"
            return f"Flux cannot read {path_prefix}{entry.path}: it is not in the source artifact"
        is_ignored = ignored and path in self.files and ignored(path)
        return f"Flux cannot read {path}: its source ignores it" if is_ignored else ""

    def _find_obstacle(self, entry: Entry, path: str) -> str:
        """Return why an entry prevents rendering, or "" if the entry is usable."""
        if path in self._unread and (entry.role != DATA_ENTRY or path not in self.files):
            return f"it is not rendered, because {path} could not be read"
        if path in self.files:
            if path not in self.by_file and self.files.size(path) > limits.MAX_MANIFEST_BYTES:
                return f"{path} is above the limit of {limits.MAX_MANIFEST_BYTES // limits.MIB} MiB"
            return ""
        if path in self.files.folders:
            return f"{path or '.'} is a folder without a kustomization"
        if unread_parent := next((parent for parent in walk_parents(path) if parent in self._unread), None):
            return f"it is not rendered, because {unread_parent} could not be read"
        return f"{path} does not exist in the repository"

    def text(self, reach: RenderInputs) -> str | None:
        """Return the combined text of a render's input files, or None if any is unreadable."""
        texts = [self.files.read_lossy(name) if name in self.files else None for name in reach.files]
        return None if None in texts else "\n".join(filter(None, texts))

    def _parse_kustomization(self, folder: str, document: Document) -> ParsedKustomization:
        parsed = ParsedKustomization()
        for field_path, value in walk_values(document.body):
            field_pattern = tuple("*" if isinstance(step, int) else step.lower() for step in field_path)
            if len(field_pattern) == 1 and field_pattern[0] in _HELM_FIELDS:
                parsed.dropped.append(field_path)
                parsed.unread += _list_remote_charts(document, str(field_path[0]))
            elif (role := _FILE_FIELD_ROLES.get(field_pattern)) and isinstance(value, str):
                reference = value.split("=", 1)[-1] if field_pattern[-2:] == ("files", "*") else value
                unread = self._record_entry(parsed, folder, reference, role, document.at(*field_path))
                if unread is not None:
                    parsed.unread.append(unread)
                    parsed.dropped.append(
                        field_path[:2] if field_pattern[-1] == "path" and role == PATCH_ENTRY else field_path
                    )
        return parsed

    def _record_entry(
        self, parsed: ParsedKustomization, folder: str, reference: str, role: str, place: FileLocation
    ) -> UnreadFile | None:
        """Record an entry, or return the reason why it must be removed."""
        inline = "\n" in reference or reference.lstrip().startswith("{")
        if inline and role == PLUGIN_ENTRY:
            return self._record_plugin(parsed, folder, _parse_bodies(reference), place)
        if inline and role == PATCH_ENTRY:
            return None
        path = join_path(folder, reference)
        exists = self.files.real(path) in self.files or self.files.real(path) in self.files.folders
        is_of_another_source = not exists and any(is_within(path, external) for external in self.files.open)
        if is_of_another_source or (
            is_remote(reference) and (not exists or _SURELY_REMOTE.search(reference))
        ):
            address = URL_CREDENTIALS.sub("", reference)
            reason = f"{address} is a remote resource, which is not fetched"
            text = "" if role == DATA_ENTRY else address
            return UnreadFile(place, "rendered", reason, text=text, elsewhere=True, cause="address")
        if not self.files.copies and (is_outside_root(path) or is_outside_root(self.files.real(path))):
            return UnreadFile(place, "rendered", f"{reference} lies outside of the repository")
        if role == PLUGIN_ENTRY and exists:
            bodies = [document.body for document in self.by_file.get(self.files.real(path), ())]
            if (unread := self._record_plugin(parsed, folder, bodies, place)) is not None:
                return unread
        parsed.entries.append(Entry(path, role, place))
        return None

    def _record_plugin(
        self, parsed: ParsedKustomization, folder: str, bodies: list[Any], place: FileLocation
    ) -> UnreadFile | None:
        """Record the files of built-in generators and transformers; any other would run a program."""
        if not bodies or any(
            get(body, "apiVersion") != "builtin" or "Helm" in str(get(body, "kind")) for body in bodies
        ):
            reason = "it is not one of Kustomize's own generators and transformers, and no plugin is run"
            return UnreadFile(place, "rendered", reason, text="", elsewhere=True, cause="plugin")
        for steps, value in walk_values(bodies):
            keys = [step.lower() for step in steps if isinstance(step, str)]
            is_file = keys and keys[-1] in _PLUGIN_FILE_FIELDS and keys[:-1] in ([], ["replacements"])
            if is_file and isinstance(value, str) and "\n" not in value:
                reference = value.split("=", 1)[-1] if keys[-1] == "files" else value
                if (unread := self._record_entry(parsed, folder, reference, DATA_ENTRY, place)) is not None:
                    return unread
        return None

    def sanitize_kustomization(self, folder: str) -> dict[str, Any] | None:
        """Return the kustomization without its unsafe entries, or None if it needs no change."""
        if folder not in self.documents:
            return None
        dropped = self.own[folder].dropped
        body = self.documents[folder].body
        has_patches = "patches" in body or "patchesStrategicMerge" in body
        may_lack_patch_targets = has_patches and bool(self.reach(folder).unread)
        if not dropped and not may_lack_patch_targets:
            return None
        sanitized: dict[str, Any] = to_builtin_types(body)
        for *parent_path, last in reversed(dropped):
            del get(sanitized, *parent_path)[last]
        if may_lack_patch_targets:
            self._add_patch_targets(folder, sanitized)
        # Kustomize rejects an empty kustomization.
        return {"buildMetadata": ["originAnnotations"], **sanitized}

    def _add_patch_targets(self, folder: str, sanitized: dict[str, Any]) -> None:
        """Give each patch an explicit target. Without one, a patch fails if its object was removed."""
        legacy_patches = sanitized.pop("patchesStrategicMerge", None)
        targeted: list[Any] = []
        for patch in (
            *(legacy_patches if isinstance(legacy_patches, list) else ()),
            *get(sanitized, "patches", default=[]),
        ):
            text_or_path = patch if isinstance(patch, str) else get(patch, "patch") or get(patch, "path")
            if not isinstance(text_or_path, str) or get(patch, "target"):
                targeted.append(patch)
                continue
            patch_documents = self.by_file.get(self.files.real(join_path(folder, text_or_path)))
            bodies = [document.body for document in patch_documents or ()] or _parse_bodies(text_or_path)
            for body in bodies:
                target = {
                    "kind": str(get(body, "kind")),
                    "name": re.escape(str(get(body, "metadata", "name"))),
                }
                targeted.append({"target": target, "patch": yaml.safe_dump(to_builtin_types(body))})
        sanitized["patches"] = targeted


def index_documents(documents: Iterable[Document]) -> KustomizationIndex:
    """Build an index from parsed documents alone, without access to the repository's files."""
    all_documents = tuple(documents)
    return KustomizationIndex(
        CheckoutFiles(Path(os.devnull), tuple(sorted({document.file for document in all_documents}))),
        all_documents,
    )


def _parse_bodies(text: str) -> list[Any]:
    return [document.body for document in yamls.parse_documents("", text)[0]]


def _list_remote_charts(document: Document, key: str) -> Iterator[UnreadFile]:
    for index, chart in enumerate(get(document.body, key, default=[])):
        name = str(get(chart, "name") or get(chart, "chartName"))
        reason = f"Kustomize renders the remote Helm chart {name}, which is not fetched"
        if get(chart, "repo") or get(chart, "chartRepoUrl"):
            yield UnreadFile(document.at(key, index), "rendered", reason, text=name, cause="chart")


def is_remote(entry: str) -> bool:
    """Whether an entry of a kustomization looks like a URL."""
    return bool(_REMOTE.search(entry[:2048]))


def to_builtin_types(value: Any) -> Any:
    """Convert a value to built-in dicts and lists, which any YAML serializer accepts."""
    if isinstance(value, Mapping):
        return {str(key): to_builtin_types(inner) for key, inner in value.items()}
    if isinstance(value, list):
        return [to_builtin_types(inner) for inner in value]
    return str(value) if isinstance(value, str) else value
