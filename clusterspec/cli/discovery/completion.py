"""Add discovered settings to an inventory file that the user has only partly filled in.

The user's values always take precedence over the discovered ones.
"""

import codecs
import json
import re
import tomllib
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from clusterspec.core.state import atomic
from clusterspec.core.toml_edits import KeyPath, add_key, add_table, parse_statements, value_at
from clusterspec.target.inventory import InventoryErrors, ParsedInventory
from clusterspec.target.inventory.load import validate_document
from clusterspec.target.inventory.nightly import UNNAMED

_BOM = "\ufeff"
_SUPERSEDED_BY: dict[KeyPath, KeyPath] = {
    ("cluster", "conventions"): ("node", "services"),
    ("cluster", "kubeconfig"): ("credentials", "kubeconfig"),
    ("credentials", "kubeconfig"): ("cluster", "kubeconfig"),
    ("nightly", "deadline"): ("nightly",),  # an installed timer depends on the current deadline
}
"""Maps a drafted key to a related key.

If the user has set the related key, the drafted key is not added, because adding it would change the meaning of the
user's setting.
"""


@dataclass(frozen=True, slots=True)
class _Addition:
    """A table or key to add: `insert` puts the TOML text `source` into the inventory at the key path `path`."""

    insert: Callable[[str, KeyPath, str], str]
    path: KeyPath
    source: str


def is_incomplete(inventory: ParsedInventory) -> bool:
    """Return whether the inventory lacks the basic facts that every draft has."""
    cluster = inventory.cluster
    return cluster.name == UNNAMED or not (inventory.names_cluster and (cluster.identity or inventory.nodes))


def complete_inventory(text: str, draft: str, file: Path) -> tuple[str, list[str]]:
    """Merge the draft into the valid inventory `text`.

    Return the merged text, and the drafted keys that were left out because they would make the inventory invalid.
    """
    text = text.removesuffix("\n") + "\n"
    document = tomllib.loads(text)
    superseded = {
        path
        for path, overriding_path in _SUPERSEDED_BY.items()
        if value_at(document, overriding_path) is not None
    }
    pending = [addition for addition in _find_additions(document, draft) if addition.path not in superseded]
    if completed := _apply_if_valid(text, pending, file):
        return completed, []
    # An addition can depend on a later one, so repeat until none fits.
    while True:
        rejected: list[_Addition] = []
        for addition in pending:
            if completed := _apply_if_valid(text, [addition], file):
                text = completed
            else:
                rejected.append(addition)
        if rejected == pending:
            return text, list(dict.fromkeys(".".join(addition.path) for addition in rejected))
        pending = rejected


def _find_additions(document: dict[str, Any], draft: str) -> Iterator[_Addition]:
    """Yield the tables and keys of the draft that the user's parsed inventory, `document`, lacks.

    The draft is split at blank lines; each resulting paragraph has at most one table.
    """
    for paragraph in re.findall(r"(?:.+\n)+", re.sub(r"(?m)^schema = .*\n", "", f"{draft}\n")):
        statements = list(parse_statements(paragraph))
        table = statements[0].table if statements else ()
        existing = value_at(document, table)
        if not table or existing is None:
            yield _Addition(add_table, table, paragraph)
        # Never extend an existing credential, which allows only one source, or an existing list of tables.
        elif isinstance(existing, dict) and table[:-1] != ("credentials",):
            start = statements[0].end
            for statement in statements[1:]:
                path = (*table, statement.key[0])
                if value_at(document, path) is None:
                    yield _Addition(add_key, path, paragraph[start : statement.end])
                start = statement.end


def _apply_if_valid(text: str, additions: Iterable[_Addition], file: Path) -> str:
    try:
        for addition in additions:
            text = addition.insert(text, addition.path, addition.source)
        validate_document(tomllib.loads(text), file, destroyed=True)
    except tomllib.TOMLDecodeError, InventoryErrors:
        return ""
    return text


def rewrite_file(file: Path, text: str) -> None:
    """Replace a file atomically. Keep its encoding, line endings, mode and owner, and any symlink to it."""
    content = file.read_bytes()
    encoding = json.detect_encoding(content).removesuffix("-sig")
    if encoding in {"utf-16", "utf-32"}:  # these codecs would write the byte order of this machine
        encoding += "-le" if content.startswith(codecs.BOM_LE) else "-be"
    raw = content.decode(encoding)
    newline = match[0] if (match := re.search(r"\r\n?|\n", raw)) else "\n"
    byte_order_mark = _BOM if raw.startswith(_BOM) else ""
    atomic.save(file, (byte_order_mark + text.replace("\n", newline)).encode(encoding))
