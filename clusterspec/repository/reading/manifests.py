"""Parse the YAML and JSON files of a repository, and list the ones that cannot be parsed.

A file that cannot be parsed becomes an ``Unread`` record. Rules search the record's ``text`` to decide whether the
file may affect their result; a ``text`` of None means that the file could define anything.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace

from clusterspec.repository.reading import charts, limits, yamls
from clusterspec.repository.reading.files import Files
from clusterspec.repository.reading.kustomizations import NAMES
from clusterspec.repository.reading.paths import HIDDEN, base_of
from clusterspec.repository.values import Document, Place, Unread, get

_TEMPLATES = re.compile(r"\.ya?ml\.(?:j2|jinja2?|tmpl|tpl|tftpl|gotmpl|erb)$|\.(?:jsonnet|cue)$")
_MANIFEST_MARKER = re.compile(r"^[ \t]{0,40}(?:apiVersion|machine):", re.MULTILINE)
"""Matches text that looks like a Kubernetes manifest or a Talos machine configuration."""
_TEMPLATED_KIND = re.compile(r"^kind[\"']?:[ \t]*[\"']?[{<$*#]", re.MULTILINE)


def read(files: Files) -> tuple[tuple[Document, ...], list[Unread]]:
    """Return all documents except Helm chart templates, and the unreadable files."""
    chart_folders = charts.folders(files.names)
    documents: list[Document] = []
    unread: list[Unread] = []
    for name in files.names:
        if charts.is_template(name, chart_folders):
            continue
        if _is_manifest(files, name):
            parsed, errors = _parse_file(files, name)
            documents += parsed
            unread += errors
        elif _TEMPLATES.search(name.lower()):
            unread += _report_template(files, name)
    return tuple(documents), [
        replace(unreadable, text=None) if _has_unknown_kinds(unreadable) else unreadable
        for unreadable in unread
    ]


def _is_manifest(files: Files, name: str) -> bool:
    if name.lower().endswith(".json"):
        head = files.begin(name)
        return '"apiVersion"' in head and '"kind"' in head and '"$schema"' not in head
    return name.lower().endswith((".yaml", ".yml")) or base_of(name) in (
        *NAMES,
        "Chart.lock",
        "requirements.lock",
    )


def _parse_file(files: Files, name: str) -> tuple[tuple[Document, ...], tuple[Unread, ...]]:
    try:
        text = files.text(name)
    except (OSError, UnicodeDecodeError, limits.LimitExceeded) as error:
        return (), (files.failure(name, "yaml", error),)
    documents, errors = yamls.documents(name, text)
    if HIDDEN.search(name) and base_of(name) not in NAMES and not _MANIFEST_MARKER.search(text):
        return (), ()
    if name.lower().endswith(".json"):
        documents = tuple(document for document in documents if get(document.body, "apiVersion"))
    return documents, errors


def _report_template(files: Files, name: str) -> Iterator[Unread]:
    """Report a non-Helm manifest template as unread, because its output is unknown."""
    text = files.read_lossy(name)
    if text is None or _MANIFEST_MARKER.search(text):
        reason = f"it is a template (.{name.rpartition('.')[2]}) whose output is not in the repository"
        yield Unread(Place(name), "yaml", reason, text=text, cause="template")


def _has_unknown_kinds(unread: Unread) -> bool:
    """Whether an unreadable file could produce objects of any kind."""
    return base_of(unread.place.file) in NAMES or bool(_TEMPLATED_KIND.search(unread.text or ""))
