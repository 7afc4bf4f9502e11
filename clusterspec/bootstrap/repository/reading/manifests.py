"""Parse the YAML and JSON files of a repository. A file that cannot be parsed becomes an ``UnreadFile``."""

import re
from collections.abc import Iterator
from dataclasses import replace

from clusterspec.bootstrap.repository.reading import charts, limits, yamls
from clusterspec.bootstrap.repository.reading.files import CheckoutFiles
from clusterspec.bootstrap.repository.reading.kustomizations import KUSTOMIZATION_FILE_NAMES
from clusterspec.bootstrap.repository.reading.paths import HIDDEN_FOLDER, file_name_of
from clusterspec.bootstrap.repository.values import Document, FileLocation, UnreadFile, get

_TEMPLATES = re.compile(r"\.ya?ml\.(?:j2|jinja2?|tmpl|tpl|tftpl|gotmpl|erb)$|\.(?:jsonnet|cue)$")
_MANIFEST_MARKER = re.compile(r"^[ \t]{0,40}(?:apiVersion|machine):", re.MULTILINE)
"""Matches text that looks like a Kubernetes manifest or a Talos machine configuration."""
_TEMPLATED_KIND = re.compile(r"^kind[\"']?:[ \t]*[\"']?[{<$*#]", re.MULTILINE)


def read(files: CheckoutFiles) -> tuple[tuple[Document, ...], list[UnreadFile]]:
    """Return all documents except Helm chart templates, and the unreadable files."""
    chart_folders = charts.find_chart_folders(files.names)
    documents: list[Document] = []
    unread: list[UnreadFile] = []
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


def _is_manifest(files: CheckoutFiles, name: str) -> bool:
    if name.lower().endswith(".json"):
        head = files.begin(name)
        return '"apiVersion"' in head and '"kind"' in head and '"$schema"' not in head
    return name.lower().endswith((".yaml", ".yml")) or file_name_of(name) in (
        *KUSTOMIZATION_FILE_NAMES,
        "Chart.lock",
        "requirements.lock",
    )


def _parse_file(files: CheckoutFiles, name: str) -> tuple[tuple[Document, ...], tuple[UnreadFile, ...]]:
    try:
        text = files.text(name)
    except (OSError, UnicodeDecodeError, limits.LimitExceeded) as error:
        return (), (files.failure(name, "yaml", error),)
    documents, errors = yamls.parse_documents(name, text)
    if (
        HIDDEN_FOLDER.search(name)
        and file_name_of(name) not in KUSTOMIZATION_FILE_NAMES
        and not _MANIFEST_MARKER.search(text)
    ):
        return (), ()
    if name.lower().endswith(".json"):
        documents = tuple(document for document in documents if get(document.body, "apiVersion"))
    return documents, errors


def _report_template(files: CheckoutFiles, name: str) -> Iterator[UnreadFile]:
    """Report a non-Helm manifest template as unread, because its output is unknown."""
    text = files.read_lossy(name)
    if text is None or _MANIFEST_MARKER.search(text):
        reason = f"it is a template (.{name.rpartition('.')[2]}) whose output is not in the repository"
        yield UnreadFile(FileLocation(name), "yaml", reason, text=text, cause="template")


def _has_unknown_kinds(unread: UnreadFile) -> bool:
    """Whether an unreadable file could produce objects of any kind."""
    return file_name_of(unread.place.file) in KUSTOMIZATION_FILE_NAMES or bool(
        _TEMPLATED_KIND.search(unread.text or "")
    )
