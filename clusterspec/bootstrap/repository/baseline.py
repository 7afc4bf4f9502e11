"""The baseline file: findings that existed when checking began. Only new findings fail a run.

Entries have no line numbers, so they survive unrelated edits. They do contain the object name and a hash of the message
(``Violation.found``, ``Undetermined.why`` or ``UnreadFile.why``). Object names must not change, and a reworded message
needs an entry in ``clusterspec/reports/exports/baseline_wording.toml``, or users' baselines stop matching.
"""

import hashlib
import json
import re
from collections import Counter
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from clusterspec.bootstrap.repository import stored
from clusterspec.bootstrap.repository.decision import Undetermined, Violation
from clusterspec.bootstrap.repository.reading import paths
from clusterspec.bootstrap.repository.values import UnreadFile
from clusterspec.core.state import atomic
from clusterspec.core.state.formats import Format
from clusterspec.reports.exports.baseline_wording import restore_released_wording

FILE_NAME = "clusterspec-baseline.toml"
FORMAT = Format("baseline")
_VOLATILE_TEXT = re.compile(
    r"(?<=\.yaml):\d+|(?<=\.yml):\d+| and \d+ more$|, and there is .*|: not rendered here: .*|\b0xc[0-9a-f]{9}\b"
)
"""Message parts that are not hashed: line numbers, hints, and memory addresses in Kustomize errors."""


class Entry(NamedTuple):
    """One accepted finding. ``digest`` is a hash of its message."""

    rule: str
    file: str
    object: str
    digest: str


def build_entry(rule: str, finding: Violation | Undetermined | UnreadFile) -> Entry:
    """Return the baseline entry that matches a finding."""
    message = finding.found if isinstance(finding, Violation) else finding.why
    message = _VOLATILE_TEXT.sub("", restore_released_wording(rule, message))
    digest = hashlib.sha256(paths.to_printable(message).encode()).hexdigest()[:12]
    return Entry(
        rule,
        paths.to_printable(finding.place.file),
        paths.to_printable(_VOLATILE_TEXT.sub("", finding.object)),
        digest,
    )


def make_entry(rule: str, finding: Violation | Undetermined | UnreadFile) -> Entry:
    """Return a key that identifies a finding across commits. The key omits the file, which may have moved.

    Unreadable input gets a new key when its text changes, because the change itself was then not checked.
    """
    baseline_entry = build_entry(rule, finding)
    if isinstance(finding, UnreadFile):
        return baseline_entry._replace(
            file=hashlib.sha256(paths.to_printable(finding.text or "").encode()).hexdigest()
        )
    return baseline_entry._replace(file="")


def load(path: Path, shown: str) -> Counter[Entry]:
    """Read a baseline file. ``shown`` is its name in error messages. Raises ``stored.BadFile`` if it is invalid."""
    document = stored.read_versioned_toml(path, shown, FORMAT, stored.MAX_FILE_BYTES)[0]
    tables = document.pop("findings", None)
    if document or not isinstance(tables, list) or not all(map(_is_entry, tables)):
        raise stored.BadFile(f"{shown}: not a valid baseline; regenerate it with --write-baseline")
    return Counter(Entry(**table) for table in tables)


def _is_entry(table: object) -> bool:
    return (
        isinstance(table, dict)
        and table.keys() == set(Entry._fields)
        and all(isinstance(value, str) for value in table.values())
    )


def write(path: Path, entries: Iterable[Entry]) -> None:
    """Write a baseline atomically, with one sorted line per finding. Raises ``OSError``."""
    rows = (
        ", ".join(
            f"{key} = {json.dumps(value, ensure_ascii=False)}" for key, value in finding._asdict().items()
        )
        for finding in sorted(entries)
    )
    lines = [
        "# Written by: clusterspec decisions --write-baseline",
        f"schema = {FORMAT.version}",
        "findings = [",
    ]
    text = "\n".join([*lines, *(f"  {{ {row} }}," for row in rows), "]\n"])
    atomic.save(path, text.replace("\x7f", "\\u007f").encode())  # TOML rejects an unescaped DEL.
