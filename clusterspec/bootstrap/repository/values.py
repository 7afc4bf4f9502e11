"""Value types for a parsed GitOps repository: parsed data with line numbers, and records of unreadable files.

Lines count from 1; files are POSIX paths relative to the repository's root.
"""

import re
from dataclasses import dataclass, field
from typing import Any


@dataclass(frozen=True, slots=True, order=True)
class FileLocation:
    """A line of a file."""

    file: str
    line: int = 1

    def __str__(self) -> str:
        return f"{self.file}:{self.line}"


@dataclass(frozen=True, slots=True, order=True)
class UnreadFile:
    """A file that could not be read or rendered.

    Attributes:
        kind: One of ``KINDS``.
        why: The reason. Baselines store a hash of this text; see ``baseline`` before rewording it.
        text: The raw content, or None if unavailable. A rule that needs this kind of file gets the verdict
            "unknown", unless the text shows that the file is irrelevant to the rule.
        elsewhere: The input is outside the repository, and ``text`` is its URL.
        cause: Records with the same cause are listed together.
        renderer: The Flux Kustomization that needs the input.
        broken: The files themselves are invalid, so a controller would fail too.
    """

    place: FileLocation
    kind: str
    why: str
    text: str | None = field(default=None, compare=False, repr=False)
    elsewhere: bool = field(default=False, compare=False)
    cause: str = field(default="", compare=False)
    renderer: str = ""
    broken: bool = field(default=False, compare=False)

    @property
    def object(self) -> str:
        """The file path, which a waiver must name to match this record."""
        return self.place.file


KINDS = ("yaml", "rendered", "hcl", "shell", "markdown")


class Map(dict[str, Any]):
    """A mapping of a document, with the line of each key. It is read-only."""

    __slots__ = ("line", "lines")

    def __init__(self, line: int = 1) -> None:
        super().__init__()
        self.line = line
        self.lines: dict[str, int] = {}


class Seq(list[Any]):
    """A sequence of a document, with the line of each item. It is read-only."""

    __slots__ = ("line", "lines")

    def __init__(self, line: int = 1) -> None:
        super().__init__()
        self.line = line
        self.lines: list[int] = []


class Expression(str):
    """The source text of a Terraform expression whose value is unknown, such as ``var.x``."""

    __slots__ = ()


_MISSING = object()


def _get_child(value: Any, step: str | int) -> Any:
    """Return the value at a key or index, or ``_MISSING``."""
    if isinstance(step, int) and isinstance(value, list):
        return value[step] if -len(value) <= step < len(value) else _MISSING
    if isinstance(step, str) and isinstance(value, dict):
        return value.get(step, _MISSING)
    return _MISSING


def get(value: Any, *path: str | int, default: Any = None) -> Any:
    """The value at a path: ``get(body, "spec", "healthChecks", 0, "name")``; ``default`` if there is none.

    If the default is a mapping or a list, it is also returned for a value of another type.
    """
    for step in path:
        inner = _get_child(value, step)
        if inner is _MISSING:
            return default
        value = inner
    if isinstance(default, dict) and not isinstance(value, dict):
        return default
    if isinstance(default, list) and not isinstance(value, list):
        return default
    return default if value is None else value


def find_line(value: Any, *path: str | int) -> int:
    """The line of the value at a path, or of its nearest existing parent."""
    number = getattr(value, "line", 1)
    for step in path:
        inner = _get_child(value, step)
        if inner is _MISSING or not isinstance(value, Map | Seq):
            break
        lines: Any = value.lines
        number, value = lines.get(step, number) if isinstance(value, Map) else lines[step], inner
    return number


@dataclass(frozen=True, slots=True)
class Document:
    """One YAML document of a file, as it is written."""

    file: str
    line: int
    body: Any = field(compare=False)

    def at(self, *path: str | int) -> FileLocation:
        """Return the file and line of the value at a path."""
        return FileLocation(self.file, find_line(self.body, *path))


@dataclass(frozen=True, slots=True)
class RenderedObject:
    """A Kubernetes object after rendering and variable substitution, with its origin.

    Attributes:
        body: The manifest. Variables with unknown values remain as ``${NAME}``.
        source: The YAML document that defines the object, or None for a generated object.
        generated_in: The file that generates the object, if it has no ``source``.
        renderer: The Flux Kustomization, Helm release or folder whose rendering produced the object.
        template: The template text, for an object from a Helm chart.
    """

    api_version: str
    kind: str
    namespace: str
    name: str
    body: Map = field(compare=False, repr=False)
    source: Document | None = field(default=None, compare=False, repr=False)
    generated_in: str = ""
    renderer: str = ""
    template: str = field(default="", compare=False, repr=False)

    @property
    def group(self) -> str:
        """The API group; empty for the core."""
        return self.api_version.rpartition("/")[0]

    @property
    def file(self) -> str:
        """The file that defines the object."""
        return self.source.file if self.source else self.generated_in

    @property
    def key(self) -> tuple[str, str, str, str]:
        """The object's identity in a cluster: group, kind, namespace and name."""
        return self.group, self.kind, self.namespace, self.name

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}" if self.namespace else f"{self.kind} {self.name}"

    def get(self, *path: str | int, default: Any = None) -> Any:
        """The value at a path."""
        return get(self.body, *path, default=default)

    def at(self, *path: str | int) -> FileLocation:
        """Return the file and line of the value at a path, or of its nearest existing parent."""
        if self.source is None:
            return FileLocation(self.generated_in, self._line_in_template(path))
        return self.source.at(*path)

    def _line_in_template(self, path: tuple[str | int, ...]) -> int:
        """Estimate a field's line in a Helm template by searching for each key in turn. Helm reports no lines."""
        offset = max(self.template.find(f"kind: {self.kind}\n"), 0)
        for key in (step for step in path if isinstance(step, str)):
            match = re.compile(rf"(?<![\w.-]){re.escape(key)}:").search(self.template, offset)
            offset = match.start() if match else offset
        return self.template.count("\n", 0, offset) + 1
