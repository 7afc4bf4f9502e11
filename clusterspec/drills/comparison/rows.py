"""Pairs restored databases with their originals and compares their rows, allowing for dump exclusions."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from pathlib import PurePosixPath

from clusterspec.drills.comparison import sqlite, starts, tables
from clusterspec.drills.comparison.originals import ProductionContainer
from clusterspec.drills.comparison.result import Comparison, ComparisonScope
from clusterspec.drills.comparison.servers import DatabaseReader
from clusterspec.drills.comparison.tables import DatabasePair
from clusterspec.drills.comparison.trees import FileTreePair
from clusterspec.drills.model import Dump
from clusterspec.text import join_with_and


def compare_sqlite_rows(original: ProductionContainer, tree_pair: FileTreePair, file: str = "") -> Comparison:
    """Compare all SQLite files, or one file given by its container path or relative to the PVC root."""
    result, entries = Comparison("rows", original.start.words), tree_pair.original.entries
    if file:
        paths = [tree_pair.original.in_claim(file) if file.startswith("/") else str(PurePosixPath("/", file))]
        if paths[0] not in entries:
            raise ValueError(f"{original} has no file {file} in this PVC")
    else:
        files = (
            path for path, entry in entries.items() if entry.is_file and not tree_pair.is_ephemeral(path)
        )
        paths = sorted(
            sqlite.find_databases(
                tree_pair.original, (path for path in files if not tree_pair.is_excepted(path))
            )
        )
        if not paths:
            raise ValueError(
                f"{original} has no SQLite file in this PVC: if the PVC belongs to a database server, "
                "start its application first"
            )
    for path in paths:
        sqlite.compare(tree_pair, path, result)
    return result


def compare_server_rows(
    original: ProductionContainer,
    dump: Dump | None,
    servers: tuple[DatabaseReader, DatabaseReader],
    scope: ComparisonScope,
    database: str = "",
) -> Comparison:
    """Compare the rows of `servers`: the production database server and the restored server, in that order.

    `dump` is None for a physical backup. An empty `database` selects all databases in the backup.
    """
    (original_server, restored_server), start = servers, original.start
    dump_mtime = dump.written if dump else 0
    stale_since = dump_mtime if 0 < dump_mtime < start.seconds else 0  # set if the dump predates the run
    if stale_since and not scope.selection.dumps:
        # The dump predates the backup run, which only uploads it. Expect just the data from before the dump.
        start, stale_since = starts.estimate_start(dump_mtime), 0
    result, excluded = Comparison("rows", start.words), scope.selection.tables
    database_names = original_server.databases()
    if database and database not in database_names:
        raise ValueError(f"{original} has no database {database}, only {join_with_and(database_names)}")
    pairs = _pair_databases(original_server, restored_server, database_names, dump, database)
    for name, name_in_copy in pairs.items():
        restored_tables = (
            restored_server.tables(name_in_copy, start.seconds, scope.excepted) if name_in_copy else {}
        )
        if not dump and original_server.engine == "postgresql":
            # Ignore the counters of a physical backup, because the WAL records sequences ahead of their actual values.
            restored_tables = {key: replace(table, counter=0) for key, table in restored_tables.items()}
        original_tables = {
            key: replace(
                table, is_excluded=(table.is_excluded and not dump) or tables.matches_table(key, excluded)
            )
            for key, table in original_server.tables(name, start.seconds, scope.excepted).items()
        }
        hint = "the backup run stored an outdated dump, created before the run started" if stale_since else ""
        database_pair = DatabasePair(
            f"the database {name}", original_tables, restored_tables, start.seconds, stale_since, hint=hint
        )
        tables.compare(database_pair, scope, result)
    uncompared_names = [
        name
        for name in database_names
        if name not in pairs and not (database or tables.matches_table(name, scope.excepted))
    ]
    if uncompared_names := [name for name in uncompared_names if original_server.columns(name)]:
        result.doubts.append(
            f"these production databases are not compared: {join_with_and(uncompared_names)}"
        )
    return result


def _pair_databases(
    original_server: DatabaseReader,
    restored_server: DatabaseReader,
    database_names: list[str],
    dump: Dump | None,
    requested_name: str,
) -> Mapping[str, str]:
    """Map each compared database to its name in the copy, or to "" if it is missing."""
    tables_by_database = {
        name: columns.keys()
        for name in restored_server.databases()
        if (columns := restored_server.columns(name))
    }
    if dump and not dump.database and len(tables_by_database) <= 1:
        # A nameless dump was loaded into the default database. Pair that with the original that shares most tables.
        loaded_database = next(iter(tables_by_database), "")
        if requested_name or not loaded_database:
            return dict.fromkeys([requested_name] if requested_name else database_names, loaded_database)
        shared_table_counts = {
            name: len(tables_by_database[loaded_database] & original_server.columns(name).keys())
            for name in database_names
        }
        best = [
            name
            for name in database_names
            if shared_table_counts[name] == max(shared_table_counts.values()) > 0
        ]
        if best[1:]:
            raise ValueError(
                f'the dump matches the databases {join_with_and(best)}: choose one with `in the database "NAME"`'
            )
        return dict.fromkeys(best, loaded_database)
    database_name = requested_name or (dump.database if dump else "")
    return {
        name: name if name in tables_by_database else ""
        for name in database_names
        if name == database_name or (not database_name and name in tables_by_database)
    }
