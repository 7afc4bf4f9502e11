"""Parse the YAML and JSON files of a repository, and list the ones that cannot be parsed."""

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
_MATTERS = re.compile(r"^[ \t]{0,40}(?:apiVersion|machine):", re.MULTILINE)
"""Matches text that looks like a Kubernetes manifest or a Talos machine configuration."""
_OPEN_KIND = re.compile(r"^kind[\"']?:[ \t]*[\"']?[{<$*#]", re.MULTILINE)


def read(found: Files) -> tuple[tuple[Document, ...], list[Unread]]:
    """Return all documents except Helm chart templates, and the unreadable files."""
    inside = charts.folders(found.names)
    documents: list[Document] = []
    unread: list[Unread] = []
    for name in found.names:
        if charts.is_template(name, inside):
            continue
        if _is_manifest(found, name):
            own, wrong = _documents(found, name)
            documents += own
            unread += wrong
        elif _TEMPLATES.search(name.lower()):
            unread += _template(found, name)
    return tuple(documents), [replace(each, text=None) if _is_open(each) else each for each in unread]


def _is_manifest(found: Files, name: str) -> bool:
    if name.lower().endswith(".json"):
        begin = found.begin(name)
        return '"apiVersion"' in begin and '"kind"' in begin and '"$schema"' not in begin
    return name.lower().endswith((".yaml", ".yml")) or base_of(name) in (
        *NAMES,
        "Chart.lock",
        "requirements.lock",
    )


def _documents(found: Files, name: str) -> tuple[tuple[Document, ...], tuple[Unread, ...]]:
    try:
        text = found.text(name)
    except (OSError, UnicodeDecodeError, limits.Beyond) as error:
        return (), (found.failure(name, "yaml", error),)
    documents, wrong = yamls.documents(name, text)
    if HIDDEN.search(name) and base_of(name) not in NAMES and not _MATTERS.search(text):
        return (), ()
    if name.lower().endswith(".json"):
        documents = tuple(each for each in documents if get(each.body, "apiVersion"))
    return documents, wrong


def _template(found: Files, name: str) -> Iterator[Unread]:
    """Report a non-Helm manifest template as unread, because its output is unknown."""
    text = found.glance(name)
    if text is None or _MATTERS.search(text):
        why = f"it is a template (.{name.rpartition('.')[2]}): what it becomes is not in the repository"
        yield Unread(Place(name), "yaml", why, text=text, cause="template")


def _is_open(unread: Unread) -> bool:
    """Whether an unreadable file could produce objects of any kind."""
    return base_of(unread.place.file) in NAMES or bool(_OPEN_KIND.search(unread.text or ""))
