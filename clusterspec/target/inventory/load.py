"""Load an inventory from a TOML file, or raise one exception that lists all errors."""

import difflib
import functools
import sys
from collections.abc import Callable
from pathlib import Path

from clusterspec.core import userfiles
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.state.formats import VERSION_KEY, Format
from clusterspec.core.text import join_with_and, sanitize_text
from clusterspec.target.inventory import checks, spellings
from clusterspec.target.inventory.cluster import HEALTH_SETTING_KEYS
from clusterspec.target.inventory.errors import InventoryError, InventoryErrors
from clusterspec.target.inventory.grammar import get_table_keys
from clusterspec.target.inventory.kinds import Origin
from clusterspec.target.inventory.mistake import Mistake
from clusterspec.target.inventory.model import ParsedInventory
from clusterspec.target.inventory.nightly import UNNAMED
from clusterspec.target.inventory.read import MAX_ERRORS, UNKNOWN_KEY, find_key_errors, read

FORMAT = Format("inventory")
_ALLOWED = "an inventory: a TOML file in UTF-8"
_CHECK_KEYS = {
    "accepted": "accepted",
    **{key: f"cluster.{key}" for key in HEALTH_SETTING_KEYS},
}
"""The keys that `clusterspec check` reads, with their full paths."""
_EXPECTED_IS_IGNORED = (
    "[expected] is ignored, because the pins file lists the expected results: delete the table, and run "
    "`clusterspec report pin`"
)


@functools.cache
def _print_note(note: str) -> None:
    """Print a note once, however often the file is read."""
    sys.stderr.write(f"note: {sanitize_text(note)}\n")


def load(
    path: Path, *, destroyed: bool = False, note: Callable[[str], object] = _print_note
) -> ParsedInventory:
    """Read and validate an inventory file.

    Args:
        path: The TOML file. Relative paths in the file are resolved against its directory.
        destroyed: Whether referenced files may be missing, as the kubeconfig is during a cluster rebuild.
        note: Receives warnings about settings that have no effect. The default prints to standard error.

    Raises:
        InventoryErrors: all errors at once, in the order of the sections in ``inventories/README.md``.

    """
    document = _read_toml(path)
    if spellings.EXPECTED in document:
        note(f"{path}: {_EXPECTED_IS_IGNORED}")
    _warn_about_extra(document, path, note)
    return validate_document(document, path, destroyed=destroyed)


def validate_document(document: dict[str, object], path: Path, *, destroyed: bool = False) -> ParsedInventory:
    """Validate a parsed document as if it were stored at `path`. Raises InventoryErrors."""
    _refuse_newer(document, path)
    fields, duplicates = spellings.normalize_section_names(FORMAT.add_version(_add_default_name(document)))
    sections, mistakes = read(fields, Origin(path.absolute().parent, destroyed))
    mistakes += [*duplicates, *checks.run(sections, mistakes)]
    if mistakes:
        raise _build_errors(mistakes, document, path)
    return ParsedInventory(**sections)


def _add_default_name(document: dict[str, object]) -> dict[str, object]:
    """Add a default cluster name, unless the cluster is built or destroyed, or no kubeconfig can supply the name."""
    cluster = document.get("cluster", {})
    needs_name = "rebuild" in document or mapping_or_empty(cluster).get("provider") in ("lab", "none")
    if needs_name or not isinstance(cluster, dict):
        return document
    return {**document, "cluster": {"name": UNNAMED, **cluster}}


def describes_cluster(path: Path) -> bool:
    """Return whether a file has more than settings for checks and nightly runs. Raises InventoryErrors."""
    document = _read_toml(path)
    settings_sections = {VERSION_KEY, "cluster", "accepted", "nightly", "credentials"}
    sections = get_table_keys(ParsedInventory).keys() - settings_sections
    cluster_keys = mapping_or_empty(document, "cluster").keys()
    return bool(sections & document.keys() or cluster_keys - _CHECK_KEYS.keys())


def enables_conventions(path: Path) -> bool:
    """Return whether a file describes the reference platform, whatever its other keys say. Raises InventoryErrors."""
    document = _read_toml(path)
    _refuse_newer(document, path)
    deciding_keys: dict[str, object] = {
        section: {key: table[key]}
        for section, key in (("cluster", "conventions"), ("node", "services"))
        if key in (table := mapping_or_empty(document, section))
    }
    return validate_document(deciding_keys, path).conventions


def _refuse_newer(document: dict[str, object], path: Path) -> None:
    version = document.get(VERSION_KEY)
    if type(version) is int and FORMAT.version < version < sys.maxsize:
        # Report only the version: errors about the newer format's keys would hide the cause.
        allowed = f"{FORMAT.version}; a newer inventory needs a newer clusterspec"
        raise InventoryErrors([InventoryError(str(path), VERSION_KEY, str(version), allowed)])


def _build_errors(mistakes: list[Mistake], document: dict[str, object], path: Path) -> InventoryErrors:
    order = list(get_table_keys(ParsedInventory))
    mistakes = sorted(
        mistakes, key=lambda mistake: order.index(mistake.section) if mistake.section in order else -1
    )
    if len(mistakes) > MAX_ERRORS:
        mistakes[MAX_ERRORS:] = [Mistake("", f"more than these {MAX_ERRORS} errors", "an inventory")]
    return InventoryErrors(
        InventoryError(str(path), *spellings.restore_section_name(mistake, document)) for mistake in mistakes
    )


def load_for_check(path: Path, *, note: Callable[[str], object] = _print_note) -> ParsedInventory:
    """Load only the settings that `clusterspec check` reads. Raises InventoryErrors.

    A misspelt or misplaced key is an error in any section, since it may be meant as one of these settings. Other
    values are not validated, so the files and credentials for a full test run need not exist. `note` receives
    warnings, as in `load`.
    """
    document = _read_toml(path)
    _refuse_newer(document, path)
    cluster_table = mapping_or_empty(document, "cluster")
    fields, _duplicates = spellings.normalize_section_names(document)
    mistakes = find_key_errors(fields, Origin(path.absolute().parent, destroyed=True))
    # The timeout tables accept any key, so a misplaced ca_file would otherwise go unnoticed there.
    mistakes += [
        Mistake(f"{table}.ca_file", f'{UNKNOWN_KEY} (did you mean "cluster.ca_file"?)', "a timeout")
        for table in (spellings.TIMEOUTS, spellings.LEGACY_TIMEOUTS)
        if "ca_file" in mapping_or_empty(document, table)
    ]
    # A partial inventory may be shared with another program, such as Ansible's inventory.toml.
    foreign: list[Mistake] = []
    if "name" not in cluster_table and len(mistakes) <= MAX_ERRORS:
        foreign = [mistake for mistake in mistakes if _is_foreign_section(mistake, document)]
    if fatal_mistakes := [mistake for mistake in mistakes if mistake not in foreign]:
        raise _build_errors(fatal_mistakes, document, path)
    if foreign:
        note(f"{path}: ignoring unknown keys: {join_with_and([mistake.key for mistake in foreign])}")
    _warn_about_extra(document, path, note)
    check_settings = {key: cluster_table[key] for key in HEALTH_SETTING_KEYS if key in cluster_table}
    return validate_document({"cluster": check_settings, "accepted": document.get("accepted", [])}, path)


def _is_foreign_section(mistake: Mistake, document: dict[str, object]) -> bool:
    """Return whether an unknown section resembles no known one and has no key that `check` reads."""
    section_keys = mapping_or_empty(document, mistake.key).keys()
    return mistake.key in document and mistake.found == UNKNOWN_KEY and section_keys.isdisjoint(_CHECK_KEYS)


def _warn_about_extra(document: dict[str, object], path: Path, note: Callable[[str], object]) -> None:
    """Warn about settings that landed in `[extra]`, typically by being appended to the file."""
    for key in mapping_or_empty(document, "extra"):
        if key in _CHECK_KEYS:
            note(f'{path}: only your own scenarios read extra.{key}; did you mean "{_CHECK_KEYS[key]}"?')


def _read_toml(path: Path) -> dict[str, object]:
    allowed = _ALLOWED
    try:
        return userfiles.read_toml(path)
    except userfiles.Unreadable as error:
        description = str(error)
    except IsADirectoryError:
        description = "a folder"
    except FileNotFoundError:
        description, allowed = "no such file", _suggest_files(path)
    except OSError as error:
        description = f"a file that cannot be read ({error.strerror})"
    raise InventoryErrors([InventoryError(str(path), "", description, allowed)])


def _suggest_files(path: Path) -> str:
    """List the TOML files in the directory of a missing inventory, the most similar name first."""
    names = sorted(file.name for file in path.parent.glob("*.toml")) if path.parent.is_dir() else []
    closest = difflib.get_close_matches(path.name, names, n=1)
    ordered_names = [*closest, *(name for name in names if name not in closest)]
    return ", ".join(ordered_names) if ordered_names else "the path of a TOML file that exists"
