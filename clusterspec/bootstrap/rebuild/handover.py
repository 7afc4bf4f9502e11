"""Writes the identity of a rebuilt cluster into the inventory, so that later runs accept that cluster and no other.

The journal also has the identity, but a nightly run has its own state folder and cannot read it.
"""

import json
import tomllib
from collections.abc import Collection
from pathlib import Path

from clusterspec.core import toml_edits, userfiles
from clusterspec.core.state import atomic

CRON_JOB_NOTE = (
    "If your nightly run is a CronJob, install it again: its Secret was destroyed, and its copy of the inventory pins "
    "the old cluster. A nightly run on this machine needs no change."
)
_KEY = ("cluster", "identity")


def pin_new_identity(file: Path | None, predecessors: Collection[str | None], new: str) -> str:
    """Replace `cluster.identity`, if it is one of `predecessors`, and keep all other text. Return a warning or ""."""
    advice = f'set identity = "{new}" in [cluster]'
    if file is None:
        return advice
    try:
        content = file.read_bytes()
        text = userfiles.decode_text(content).removesuffix("\n") + "\n"
        pinned = toml_edits.value_at(tomllib.loads(text), _KEY)
        if pinned not in {*predecessors, new}:
            return f"{file} now pins another cluster and was not changed; if that is a mistake, {advice}"
        if pinned != new:
            encoding = json.detect_encoding(content)
            newline = "\r\n" if "\r\n" in content.decode(encoding) else "\n"
            atomic.save(file, _edit(text, pinned, new).replace("\n", newline).encode(encoding))
    except (OSError, ValueError) as error:
        return f"{file} could not be updated ({getattr(error, 'strerror', error)}); {advice}"
    return ""


def _edit(text: str, old: str | None, new: str) -> str:
    if old is None:
        return toml_edits.add_key(text, _KEY, f'identity = "{new}"\n')
    for statement in toml_edits.parse_statements(text):
        source = text[statement.start : statement.end]
        if statement.key and statement.path == _KEY[: len(statement.path)] and old in source:
            return text[: statement.start] + source.replace(old, new) + text[statement.end :]
    raise ValueError("cluster.identity is written with escape sequences")
