"""Compares a restored SQLite file with the production file.

Both files are loaded into this process's memory, because few images include `sqlite3`, and opening the original with a
client would create files next to it.
"""

import base64
import contextlib
import hashlib
import sqlite3
import struct
import zlib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace

from clusterspec.core.text import format_size
from clusterspec.journeys.restores.comparison import rules, tables
from clusterspec.journeys.restores.comparison.result import Comparison
from clusterspec.journeys.restores.comparison.tables import DatabasePair, Row, Table
from clusterspec.journeys.restores.comparison.trees import FileTree, FileTreePair
from clusterspec.journeys.restores.site import EXIT_PROGRAM_MISSING

_MAX_BYTES = 256 * 2**20
_SMALLEST_PAGE = 512
_ATTEMPTS = 5
_FIND_SQLITE_SCRIPT = """
for file; do [ "$(head -c 15 "$file" 2>/dev/null | tr -d '\\0')" != "SQLite format 3" ] || printf '%s\\0' "$file"; done
"""
_FETCH_SCRIPT = """
for program in gzip base64 md5sum; do command -v $program >/dev/null || exit 127; done
marks() { md5sum <"$1"; head -c 32 "$1-wal" 2>/dev/null | md5sum; }
pack() { [ ! -e "$1" ] || gzip -1 <"$1" | base64; echo :; }
before=$(marks "$1")
pack "$1"; pack "$1-wal"
head -c 1 "$1-journal" 2>/dev/null | tr -d '\\0' | wc -c; echo :
[ "$before" = "$(marks "$1")" ] || exit 3
stat -c %Y "$1" "$1-wal" 2>/dev/null; true
"""
"""Prints, separated by ":", the database, its WAL, 1 or 0 for an active rollback journal, and the files' mtimes.

Exits with 3 if the files are inconsistent because a checkpoint changed the database or restarted the WAL meanwhile.
"""
_FORMAT_VERSION_BYTES, _WAL_MODE, _ROLLBACK_MODE = slice(18, 20), b"\2\2", b"\1\1"
_LOG_HEADER, _FRAME_HEADER = struct.Struct(">4I8s2I"), struct.Struct(">2I8s2I")
_LOG_MAGIC = 0x377F0682


class _NotComparable(Exception):
    """A file cannot be compared; the text says why."""


@dataclass(frozen=True, slots=True)
class _FetchedDatabase:
    """The content of a database file, and of its write-ahead log (WAL) if it has one."""

    file: bytes = field(repr=False)
    wal: bytes | None = field(repr=False)
    file_mtime: int
    latest_mtime: int  # of the file and a non-empty WAL
    has_active_journal: bool


def find_databases(tree: FileTree, paths: Iterable[str]) -> set[str]:
    """Return the paths that are SQLite databases."""
    page_aligned_paths = (
        path for path in paths if tree.entries[path].size and not tree.entries[path].size % _SMALLEST_PAGE
    )
    names = tree.run_on_files(_FIND_SQLITE_SCRIPT, page_aligned_paths).split("\0")
    return {path for name in names if (path := tree.in_claim(name))}


def compare(tree_pair: FileTreePair, path: str, result: Comparison) -> None:
    """Compare the rows of the SQLite file at `path` in both file trees, and add the outcome to `result`."""
    name = tree_pair.shown(path)
    if path in tree_pair.copy.entries:
        try:
            _compare_contents(tree_pair, path, result)
        except _NotComparable as error:
            result.doubts.append(f"{name} is not compared: {error}")
    elif tree_pair.is_excluded(path):
        result.doubts.append(f"{name} is missing because the backup is configured to exclude it")
    elif tree_pair.predates(path):
        message = f"{name} is missing, although it existed when the backup started"
        result.losses.append((rules.BACKUP_LACKS_FILES, message))
    else:
        result.doubts.append(f"{name} is missing, and may be newer than the backup")


def _compare_contents(tree_pair: FileTreePair, path: str, result: Comparison) -> None:
    name = tree_pair.shown(path)
    restored, original = _fetch(tree_pair.copy, path), _fetch(tree_pair.original, path)
    original_tables = _read_tables(apply_wal(original.file, original.wal or b""))
    if original_tables is None:
        raise _NotComparable("the production database itself does not pass `pragma quick_check`")
    if restored.has_active_journal:
        raise _NotComparable("the file was copied mid-transaction; only its application can roll back")
    restored_tables = _read_tables(apply_wal(restored.file, restored.wal or b""))
    if restored_tables is None:
        message = f"{name} does not pass `pragma quick_check` after the restore, but passes in production"
        result.losses.append((rules.BACKUP_INCONSISTENT, message))
        return

    if original.latest_mtime < tree_pair.start and tree_pair.predates(path):
        for key, table in original_tables.items():
            original_tables[key] = replace(table, existed=True, is_unchanged=True)
    # A backup made with `cp` has a new mtime, so use the original's mtime if the contents are equal.
    last_write_time = original.file_mtime if restored.file == original.file else restored.file_mtime
    # A WAL-mode database that was backed up without its WAL lacks the transactions since the last checkpoint.
    lacks_wal = restored.file[_FORMAT_VERSION_BYTES] == _WAL_MODE and restored.wal is None
    stale_since, hint = 0, ""
    if lacks_wal and last_write_time < tree_pair.start:
        stale_since = last_write_time
        hint = f"the file was last written before the backup, and has no write-ahead log {name}-wal beside it"
    databases = DatabasePair(
        name, original_tables, restored_tables, tree_pair.start, stale_since, has_one_writer=True, hint=hint
    )
    tables.compare(databases, tree_pair.scope, result)
    if (rules.BACKUP_LACKS_ROWS, hint) in result.losses:
        result.advice[rules.BACKUP_LACKS_ROWS] = (
            "Copy the database with SQLite's `.backup` command, which includes the write-ahead log."
        )


def _decompress(text: str) -> bytes:
    return zlib.decompress(base64.b64decode(text), wbits=31)


def _fetch(tree: FileTree, path: str) -> _FetchedDatabase:
    if sum(tree.entries[name].size for name in (path, f"{path}-wal") if name in tree.entries) > _MAX_BYTES:
        raise _NotComparable(f"the file is larger than {format_size(_MAX_BYTES)}")
    for _ in range(_ATTEMPTS):
        process = tree.shell(_FETCH_SCRIPT, tree.to_container_path(path))
        if process.returncode == EXIT_PROGRAM_MISSING:
            raise _NotComparable("the container image lacks `gzip`, `base64` or `md5sum`")
        if process.returncode:
            continue
        try:
            packed_file, packed_wal, journal, times = process.stdout.split(":\n")
            file = _decompress(packed_file)
            wal = _decompress(packed_wal) if packed_wal else None
        except ValueError, zlib.error:
            continue
        # Readers also create empty WALs. A WAL that disappeared meanwhile was checkpointed into the file.
        file_count = 2 if wal else 1
        if len(times.split()) >= file_count:
            mtimes = [int(mtime) for mtime in times.split()[:file_count]]
            return _FetchedDatabase(file, wal, mtimes[0], max(mtimes), journal.strip() != "0")
    raise _NotComparable("the file cannot be read, or is written continuously")


def apply_wal(content: bytes, log: bytes) -> bytes:
    """Return a database with the transactions of its write-ahead log: sqlite.org/fileformat2.html, section 4."""
    merged = bytearray(content)
    for pages, frames in _parse_transactions(log):
        page_size = len(frames[0][1])
        merged.extend(bytes(max(pages * page_size - len(merged), 0)))
        for number, page in frames:
            if number <= pages:
                merged[(number - 1) * page_size : number * page_size] = page
        del merged[pages * page_size :]
    if merged[_FORMAT_VERSION_BYTES] == _WAL_MODE:
        merged[_FORMAT_VERSION_BYTES] = _ROLLBACK_MODE
    return bytes(merged)


def _parse_transactions(log: bytes) -> Iterator[tuple[int, list[tuple[int, bytes]]]]:
    """Yield the database size in pages and the written pages for each committed transaction."""
    if len(log) < _LOG_HEADER.size:
        return
    magic, _, page_size, _, salt, *stored_checksum = _LOG_HEADER.unpack_from(log)
    order = ">2I" if magic & 1 else "<2I"

    def update_checksum(first: int, second: int, data: bytes) -> list[int]:
        for even_word, odd_word in struct.iter_unpack(order, data):
            first = (first + even_word + second) & 0xFFFFFFFF
            second = (second + odd_word + first) & 0xFFFFFFFF
        return [first, second]

    if magic & ~1 != _LOG_MAGIC or (checksum := update_checksum(0, 0, log[:24])) != stored_checksum:
        return
    frames: list[tuple[int, bytes]] = []
    length = _FRAME_HEADER.size + page_size
    for offset in range(_LOG_HEADER.size, len(log) - length + 1, length):
        number, pages, frame_salt, *stored_checksum = _FRAME_HEADER.unpack_from(log, offset)
        page = log[offset + _FRAME_HEADER.size : offset + length]
        checksum = update_checksum(checksum[0], checksum[1], log[offset : offset + 8] + page)
        if frame_salt != salt or checksum != stored_checksum:
            return
        frames.append((number, page))
        if pages:  # only the last frame of a transaction has the database size
            yield pages, frames
            frames = []


def _read_tables(content: bytes) -> dict[str, Table] | None:
    """Read all tables; return None if the database is corrupt."""
    with contextlib.closing(sqlite3.connect(":memory:")) as database:
        database.text_factory = lambda text: text.decode(errors="backslashreplace")
        try:
            if content:
                database.deserialize(content)
            database.execute("pragma trusted_schema = off")
            # The check cannot run if the schema uses collations or functions that the application defines.
            with contextlib.suppress(sqlite3.OperationalError):
                if database.execute("pragma quick_check(1)").fetchone() != ("ok",):
                    return None
            table_definitions = database.execute(
                "select name, sql, rowid from sqlite_master where type = 'table' and rootpage"
            ).fetchall()
        except sqlite3.OperationalError as error:
            raise _NotComparable(
                f"SQLite {sqlite3.sqlite_version} cannot open the file ({error.sqlite_errorname})"
            ) from None
        except sqlite3.DatabaseError:
            return None
        has_counters = any(name == "sqlite_sequence" for name, *_ in table_definitions)
        counters = dict(database.execute("select name, seq from sqlite_sequence")) if has_counters else {}
        return {
            name: replace(
                _read_table(database, name, definition), counter=counters.get(name, 0), position=position
            )
            for name, definition, position in table_definitions
            if not name.startswith("sqlite_")
        }


def _read_table(database: sqlite3.Connection, name: str, definition: str) -> Table:
    table_info = database.execute("select name, type, pk from pragma_table_info(?)", (name,)).fetchall()
    names = [column for column, *_ in table_info]
    # Include the table definition, because a migration may rebuild a table just to change a constraint.
    columns = (_checksum(definition.partition("(")[2]), *names)
    key_types = [kind.lower() for _, kind, key_position in table_info if key_position]
    key_positions = {index: position for index, (_, _, position) in enumerate(table_info) if position}
    key = sorted(key_positions, key=lambda index: key_positions[index])
    # Without AUTOINCREMENT, IDs are reused and are often assigned by the application.
    is_auto_increment = key_types == ["integer"] and "autoincrement" in definition.lower()
    date_column = tables.find_date_column(names) if key else ""
    # Infer references from column names such as `user_id`: many applications, such as Gitea, declare no foreign keys.
    references = {
        index: column.removesuffix("_id") for index, column in enumerate(names) if column.endswith("_id")
    }
    order = ", ".join(str(index + 1) for index in key or range(len(names)))
    select_sql = f"select {', '.join(map(_quote_identifier, names))} from {_quote_identifier(name)}"  # noqa: S608 - names are quoted
    rows: dict[str, Row] = {}
    try:
        for values in database.execute(f"{select_sql} order by {order} limit {tables.MAX_COMPARED_ROWS}"):
            parents = [(parent, values[index]) for index, parent in references.items()]
            rows[_checksum([values[index] for index in key] or values)] = Row(
                content=_checksum(values),
                number=values[key[0]] if is_auto_increment else None,
                date=tables.parse_date(values[names.index(date_column)]) if date_column else None,
                parents=tuple((parent, row_id) for parent, row_id in parents if isinstance(row_id, int)),
            )
        (count,) = database.execute(f"select count(*) from {_quote_identifier(name)}").fetchone()  # noqa: S608
    except sqlite3.Error:
        return Table(columns, count=None)
    return Table(columns, tuple(names[index] for index in key), rows, count)


def _quote_identifier(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'


def _checksum(values: object) -> str:
    return hashlib.blake2b(repr(values).encode(), digest_size=8).hexdigest()
