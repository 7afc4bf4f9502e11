"""Render folders with the real Kustomize binary, without network access.

The inputs are staged as symlinks in a temporary folder, with sanitized kustomization files. Each folder is rendered
through a wrapper kustomization that enables origin annotations. Like Flux, the renderer merges a Flux Kustomization's
overrides into the folder's own kustomization; it does so in a sibling copy of the folder (the "twin")::

    around-0/kustomization.yaml     the wrapper, with the resource ../repository/apps.flux-HASH
    repository/apps/                the staged folder
    repository/apps.flux-HASH/      its twin: links to the same files, and the kustomization with the overrides

In this module, ``known`` is the index of the repository's kustomization files, and ``spec`` is the spec of a Flux
Kustomization.
"""

import copy
import hashlib
import json
import os
import re
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from concurrent.futures import Future
from dataclasses import dataclass, field
from pathlib import Path
from types import TracebackType
from typing import Any, Self

from clusterspec.bootstrap.repository.reading import manifests, sourceignore
from clusterspec.bootstrap.repository.reading.files import CheckoutFiles
from clusterspec.bootstrap.repository.reading.kustomizations import (
    KUSTOMIZATION_FILE_NAMES,
    IgnorePredicate,
    KustomizationIndex,
    RenderInputs,
    index_documents,
    to_builtin_types,
)
from clusterspec.bootstrap.repository.reading.paths import (
    ARTIFACT_STAGING_FOLDER,
    file_name_of,
    folder_of,
    is_outside_root,
    join_path,
)
from clusterspec.bootstrap.repository.reading.programs import ProgramRunner, RenderOutput
from clusterspec.bootstrap.repository.values import (
    Document,
    FileLocation,
    Map,
    RenderedObject,
    UnreadFile,
    get,
)
from clusterspec.core.jsonobjects import filter_mappings

ORIGIN_ANNOTATION = "config.kubernetes.io/origin"
STAGED_FOLDER = "repository"
"""The name of the folder that holds the staged repository. The wrapper kustomizations are its siblings."""
_TWIN_SUFFIX = re.compile(r"\.flux-[0-9a-f]{12}\b")
_QUOTED_VALUE = re.compile(r"(?:map\[|\[?patch: \"|literal sources? ?\[?|\{\"|`).*", re.DOTALL)
"""Matches the part of an error message that quotes file content, which may be secret."""
_MAX_MESSAGE_LENGTH = 300


@dataclass(frozen=True, slots=True)
class Render:
    """The objects that Kustomize renders from a folder."""

    path: str
    objects: tuple[RenderedObject, ...] = field(repr=False)


@dataclass(frozen=True, slots=True)
class Kustomizations:
    """The kustomization files of a repository.

    ``documents`` has each folder's kustomization, and ``refers`` the kustomization folders that it includes.
    ``unread`` lists the entries that cannot be rendered safely, such as remote resources.
    """

    documents: Mapping[str, Document]
    refers: Mapping[str, frozenset[str]]
    unread: tuple[UnreadFile, ...]

    def tops(self) -> tuple[str, ...]:
        """Return the top-level folders, which no other kustomization includes. Components are excluded."""
        return index_documents(self.documents.values()).tops()


def find(documents: Iterable[Document]) -> Kustomizations:
    """Find the kustomizations among parsed YAML documents."""
    known = index_documents(documents)
    refers = {
        folder: frozenset(entry.path for entry in parsed.entries if entry.path in known.documents)
        for folder, parsed in known.own.items()
    }
    return Kustomizations(
        known.documents, refers, tuple(entry for parsed in known.own.values() for entry in parsed.unread)
    )


class Renderer:
    """Renders folders in parallel and caches the results. Use as a context manager, which owns the staged copy."""

    def __init__(
        self,
        files: CheckoutFiles,
        known: KustomizationIndex | Kustomizations,
        within: Path | None = None,
        outputs: dict[bytes, RenderOutput] | None = None,
    ) -> None:
        """Create the staging folder inside ``within``, or by default in the system's temporary folder.

        ``outputs`` keeps the results for later renderers, which then skip the folders whose inputs are unchanged.
        """
        self._files, self._outputs = files, outputs
        self.known = (
            known
            if isinstance(known, KustomizationIndex)
            else KustomizationIndex(files, *manifests.read(files))
        )
        self._folder = tempfile.TemporaryDirectory(prefix="clusterspec-staged-", dir=within)
        self.scratch = Path(self._folder.name).resolve()
        self._root = self.scratch / STAGED_FOLDER
        self.runner = ProgramRunner(self.scratch)
        self._renders: dict[str, Future[RenderOutput]] = {}
        self._staged: set[str] = set()

    def __enter__(self) -> Self:
        """Stage the links to folders; files follow when a render needs them."""
        self._root.mkdir()
        for name in self._files.links:
            if (real := self._files.real(name)) in self._files.folders:
                (self._root / name).parent.mkdir(parents=True, exist_ok=True)
                (self._root / name).symlink_to(self._root / real)
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        """Stop the child processes and remove the staged copy."""
        self.runner.close()
        self._folder.cleanup()

    def of_artifact(self, known: KustomizationIndex) -> Self:
        """Return a renderer for a source artifact that shares this renderer's staging folder."""
        other = copy.copy(self)
        other.known, other._files = known, known.files  # noqa: SLF001 - another instance of this class
        return other

    def made_up(self, folder: str) -> Iterator[str]:
        """Yield the resources of the kustomization that Flux generates for a folder that has none."""
        return self.known.made_up(folder, sourceignore.build_ignore_filter(self._files))

    def reach(
        self, folder: str, spec: Mapping[str, Any], ignored: IgnorePredicate | None = None
    ) -> RenderInputs:
        """Return the inputs needed to render a folder."""
        return self.known.reach(folder, self._components(folder, spec), ignored)

    def start_render(
        self, folder: str, spec: Mapping[str, Any] | None = None, ignored: IgnorePredicate | None = None
    ) -> Future[RenderOutput]:
        """Start rendering a folder in the background, with the overrides from a Flux Kustomization's ``spec``."""
        inputs = self.reach(folder, spec or {}, ignored)
        if inputs.problem is not None:
            refused: Future[RenderOutput] = Future()
            refused.set_result(RenderOutput(error=inputs.problem[1], place=inputs.problem[0]))
            return refused
        for name in inputs.files:
            if name in self._files.copies or not self._files.copies:
                self._stage(name)
        wrapper_json = json.dumps(self._build_wrapper(folder, spec or {}, ignored), ensure_ascii=False)
        if wrapper_json not in self._renders:
            # The wrapper must be outside the copy; otherwise a root kustomization would contain its own wrapper.
            wrapper_dir = self.scratch / f"around-{len(self._renders)}"
            wrapper_dir.mkdir()
            (wrapper_dir / KUSTOMIZATION_FILE_NAMES[0]).write_text(
                wrapper_json, encoding="utf-8", errors="surrogateescape"
            )
            self._renders[wrapper_json] = self.runner.submit(
                lambda: self._reuse_or_run(wrapper_dir, inputs.files)
            )
        return self._renders[wrapper_json]

    def _reuse_or_run(self, wrapper_dir: Path, names: Iterable[str]) -> RenderOutput:
        if self._outputs is None or self._files.copies:
            return self._run(wrapper_dir)
        # The wrapper's text includes a hash of the overrides.
        digest = hashlib.sha256((wrapper_dir / KUSTOMIZATION_FILE_NAMES[0]).read_bytes())
        for name in sorted(names):
            with (self._root / name).open("rb") as file:
                digest.update(os.fsencode(name) + hashlib.file_digest(file, "sha256").digest())
        output = self._outputs.get(digest.digest()) or self._run(wrapper_dir)
        if not output.error:
            self._outputs[digest.digest()] = output
        return output

    def _stage(self, name: str) -> None:
        """Symlink a file into the staged repository, or write a sanitized version if it is an unsafe kustomization."""
        folder = self._files.real(folder_of(name))
        name = join_path(folder, file_name_of(name))
        if name in self._staged:
            return
        self._staged.add(name)
        staged_path = self._root / name
        if f"{folder}/" not in self._staged:
            self._staged.add(f"{folder}/")
            staged_path.parent.mkdir(parents=True, exist_ok=True)
        sanitized = (
            self.known.sanitize_kustomization(folder) if self.known.names.get(folder) == name else None
        )
        if sanitized is None:
            staged_path.symlink_to(self._files.root.absolute() / self._files.copies.get(name, name))
        else:
            _write_kustomization(staged_path, sanitized)

    def _components(self, folder: str, spec: Mapping[str, Any]) -> list[str]:
        components = [join_path(folder, str(component)) for component in get(spec, "components", default=[])]
        lenient = spec.get("ignoreMissingComponents") is True
        return [
            component
            for component in components
            if not lenient or is_outside_root(component) or self._files.real(component) in self._files.folders
        ]

    def _build_wrapper(
        self, folder: str, spec: Mapping[str, Any], ignored: IgnorePredicate | None
    ) -> dict[str, Any]:
        """Build the wrapper kustomization for a folder."""
        wrapper: dict[str, Any] = {"buildMetadata": ["originAnnotations"]}
        if folder not in self.known.names:
            wrapper["resources"] = [
                f"../{STAGED_FOLDER}/{entry}" for entry in self.known.made_up(folder, ignored)
            ]
            wrapper = _apply_overrides(
                wrapper, spec, [f"../{STAGED_FOLDER}/{entry}" for entry in self._components(folder, spec)]
            )
        else:
            # Kustomize builds a Component by itself, but does not take one as a resource.
            document = self.known.documents.get(folder)
            is_component = document is not None and get(document.body, "kind") == "Component"
            wrapper["components" if is_component else "resources"] = [
                f"../{self._stage_with_overrides(folder, spec)}"
            ]
        if labels := get(spec, "commonMetadata", "labels", default={}):
            wrapper["labels"] = [{"pairs": to_builtin_types(labels)}]
        if annotations := get(spec, "commonMetadata", "annotations", default={}):
            wrapper["commonAnnotations"] = to_builtin_types(annotations)
        return wrapper

    def _stage_with_overrides(self, folder: str, spec: Mapping[str, Any]) -> str:
        """Stage a folder with the Flux overrides applied, and return its path relative to the scratch folder."""
        staged = f"{STAGED_FOLDER}/{folder}".rstrip("/")
        # Make the components relative to the twin. The twin of the repository's root is beside the staged repository.
        up = "../" * staged.count("/")
        components = [f"{up or f'../{STAGED_FOLDER}/'}{entry}" for entry in self._components(folder, spec)]
        if folder not in self.known.documents or not _apply_overrides({}, spec, components):
            return staged
        original = self.known.sanitize_kustomization(folder) or to_builtin_types(
            self.known.documents[folder].body
        )
        changed = _apply_overrides(original, spec, components)
        name = f"{staged}.flux-{hashlib.sha256(json.dumps(changed).encode()).hexdigest()[:12]}"
        twin = self.scratch / name
        if not twin.exists():
            twin.mkdir()
            for entry in (self.scratch / staged).iterdir():
                if entry.name not in KUSTOMIZATION_FILE_NAMES:
                    (twin / entry.name).symlink_to(entry)
            _write_kustomization(twin / KUSTOMIZATION_FILE_NAMES[0], changed)
        return name

    def _run(self, wrapper_dir: Path) -> RenderOutput:
        output = self.runner.run("kustomize", ["--load-restrictor=LoadRestrictionsNone", str(wrapper_dir)])
        return RenderOutput(error=self._extract_cause(output.error, wrapper_dir)) if output.error else output

    def _extract_cause(self, message: str, wrapper_dir: Path) -> str:
        """Extract the root cause from a Kustomize error, with paths relative to the repository."""
        lines = [line for line in message.splitlines() if line.strip() and not line.startswith("#")]
        message = ARTIFACT_STAGING_FOLDER.sub("", _TWIN_SUFFIX.sub("", lines[0] if lines else ""))
        message = re.sub(r"^[Ee]rror: ", "", message)
        message = message.replace(f"{self._root}/", "").replace(str(self._root), ".")
        message = message.replace(str(wrapper_dir), "the render")
        message = message.replace(f"{self._files.root.resolve()}/", "")
        message = message.replace(f"../{STAGED_FOLDER}/", "").replace(f"../{STAGED_FOLDER}", ".")
        # "accumulating resources: accumulation err='… must build at directory …'" and so on: the last one is the cause.
        causes = re.split(
            r"accumulating resources from '[^']*': |accumulating resources: |accumulation err='", message
        )
        last = next((cause.strip(" ':") for cause in reversed(causes) if cause.strip(" ':")), message)
        last = re.sub(r"^(?:read|couldn't make target for path) .*?is a directory': ", "", last)
        return strip_quoted_content(last.replace("../", "")) or "kustomize failed without a message"


def strip_quoted_content(message: str) -> str:
    """Truncate an error message before any quoted file content."""
    return _QUOTED_VALUE.sub("…", message)[:_MAX_MESSAGE_LENGTH]


def _write_kustomization(path: Path, kustomization: Mapping[str, Any]) -> None:
    path.write_text(json.dumps(kustomization, ensure_ascii=False), encoding="utf-8", errors="surrogateescape")


def _apply_overrides(
    original: dict[str, Any], spec: Mapping[str, Any], components: list[str]
) -> dict[str, Any]:
    """Return a kustomization with the overrides from a Flux Kustomization's spec applied."""
    changed = dict(original)
    flux_keys = {"namespace": "targetNamespace", "namePrefix": "namePrefix", "nameSuffix": "nameSuffix"}
    for kustomize_key, flux_key in flux_keys.items():
        if isinstance(spec.get(flux_key), str) and spec[flux_key]:
            changed[kustomize_key] = spec[flux_key]
    # Flux patches are always inline. Drop `path`, which Kustomize would open or fetch.
    patches = [
        {key: to_builtin_types(entry[key]) for key in ("patch", "target") if key in entry}
        for entry in filter_mappings(spec.get("patches"))
    ]
    for key, more in (("patches", patches), ("components", components)):
        if more:
            changed[key] = [*get(original, key, default=[]), *more]
    if overrides := to_builtin_types(filter_mappings(spec.get("images"))):
        images = {str(entry.get("name")): dict(entry) for entry in filter_mappings(original.get("images"))}
        for entry in overrides:
            image = images.setdefault(str(entry.get("name")), {})
            if entry.get("newTag") or entry.get("digest"):
                image.pop("newTag", None)
                image.pop("digest", None)
            image.update(entry)
        changed["images"] = list(images.values())
    return changed


def read_rendered_objects(
    parsed: Iterable[Any],
    sources: Mapping[str, list[Document]],
    renderer: str,
    files: CheckoutFiles | None = None,
) -> Iterator[RenderedObject]:
    """Yield the objects in Kustomize's output, each linked to the YAML document that defines it.

    ``sources`` has the repository's YAML documents by file. ``renderer`` names the Flux Kustomization or folder that
    was rendered. ``files`` maps symlinks and artifact paths back to repository files.
    """
    for body in parsed:
        if not isinstance(body, Map) or not isinstance(body.get("kind"), str):
            continue
        origin = _pop_origin(body)
        file = _to_repository_path(origin.get("path", ""))
        generated_in = _to_repository_path(origin.get("configuredIn", ""))
        if files:
            file, generated_in = files.real(file), files.copies.get(generated_in, generated_in)
        source = _find_source_document(body, file, sources) if file else None
        yield RenderedObject(
            api_version=str(body.get("apiVersion", "")),
            kind=body["kind"],
            namespace=str(get(body, "metadata", "namespace", default="")),
            name=str(get(body, "metadata", "name", default="")),
            body=body,
            source=source,
            generated_in=generated_in or (file if source is None else ""),
            renderer=renderer,
        )


def _to_repository_path(path: str) -> str:
    """Convert a path from an origin annotation to a path relative to the repository root."""
    return join_path("", _TWIN_SUFFIX.sub("", path).removeprefix(f"../{STAGED_FOLDER}/")) if path else ""


def _pop_origin(body: Map) -> dict[str, str]:
    """Remove the origin annotation from an object and parse it."""
    annotations = get(body, "metadata", "annotations")
    if not isinstance(annotations, Map) or ORIGIN_ANNOTATION not in annotations:
        return {}
    # Kustomize wraps a long path that contains spaces across several lines.
    origin = re.sub(r"\n +(?=[^:\n]*$)", " ", str(annotations.pop(ORIGIN_ANNOTATION)), flags=re.MULTILINE)
    if not annotations:
        del body["metadata"]["annotations"]
    return {
        key.strip(): value.strip().strip("'\"")
        for key, colon, value in (line.partition(":") for line in origin.splitlines())
        if colon and not key.startswith(" ")
    }


def _find_source_document(body: Map, file: str, sources: Mapping[str, list[Document]]) -> Document | None:
    """Find the document in ``file`` that defines a rendered object: same kind, and the closest name."""
    candidates = [document for document in sources.get(file, ()) if document.body.get("kind") == body["kind"]]
    name = str(get(body, "metadata", "name", default=""))
    namespace = get(body, "metadata", "namespace")
    candidates.sort(key=lambda document: get(document.body, "metadata", "namespace") != namespace)
    for matches in (
        lambda written_name: written_name == name,
        lambda written_name: written_name and (name.startswith(written_name) or name.endswith(written_name)),
        lambda written_name: bool(written_name) and written_name in name,
        lambda _: True,
    ):
        for document in candidates:
            if matches(str(get(document.body, "metadata", "name", default=""))):
                return document
    return None


def locate_error(folder: str, error: str, known: KustomizationIndex | Kustomizations) -> FileLocation:
    """Locate a Kustomize error: in the file that the message mentions, or else in the folder's kustomization."""
    known = known if isinstance(known, KustomizationIndex) else index_documents(known.documents.values())
    for file in re.findall(r"[\w./-]+\.ya?ml", error):
        for name in (file, join_path(folder, file)):
            if name in known.files:
                return FileLocation(name)
    document = known.documents.get(folder)
    return FileLocation(folder or ".") if document is None else document.at()
