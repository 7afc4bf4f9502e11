"""Pairs restored databases with their originals and compares their rows, allowing for dump exclusions."""

from collections.abc import Mapping
from dataclasses import replace
from pathlib import PurePosixPath

from clusterspec.core.text import join_with_and
from clusterspec.journeys.restores.comparison import sqlite, starts, tables
from clusterspec.journeys.restores.comparison.originals import ProductionContainer
from clusterspec.journeys.restores.comparison.result import Comparison, ComparisonScope
from clusterspec.journeys.restores.comparison.servers import DatabaseReader
from clusterspec.journeys.restores.comparison.tables import DatabasePair
from clusterspec.journeys.restores.comparison.trees import FileTreePair
from clusterspec.journeys.restores.model import Dump


def compare_sqlite_rows(original: ProductionContainer, tree_pair: FileTreePair, file: str = "") -> Comparison:
    """Compare all SQLite files, or one file given by its container path or relative to the PVC root."""
    result, tree = Comparison("rows", original.start.words), tree_pair.original
    if file:
        paths = [tree.in_claim(file) if file.startswith("/") else str(PurePosixPath("/", file))]
        if paths[0] not in tree.entries:
            raise ValueError(f"{original} has no file {file} in this PVC")
    else:
        files = [path for path, entry in tree.entries.items() if entry.is_file]
        candidates = [
            path for path in files if not (tree_pair.is_ephemeral(path) or tree_pair.is_excepted(path))
        ]
        paths = sorted(sqlite.find_databases(tree, candidates))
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
    original_server, restored_server = servers
    start, stale_since, hint = original.start, 0, ""
    if dump and 0 < dump.written < start.seconds:  # the dump predates the backup run
        if scope.selection.dumps:
            stale_since = dump.written
            hint = "the backup run stored an outdated dump, created before the run started"
        else:  # the run only uploads the dump, so expect just the data from before the dump
            start = starts.estimate_start(dump.written)
    result = Comparison("rows", start.words)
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
        original_tables: dict[str, tables.Table] = {}
        for key, table in original_server.tables(name, start.seconds, scope.excepted).items():
            is_excluded_by_engine = table.is_excluded and not dump  # a dump includes unlogged tables
            is_excluded = is_excluded_by_engine or tables.matches_table(key, scope.selection.tables)
            original_tables[key] = replace(table, is_excluded=is_excluded)
        database_pair = DatabasePair(
            f"the database {name}", original_tables, restored_tables, start.seconds, stale_since, hint=hint
        )
        tables.compare(database_pair, scope, result)
    if not database:
        unpaired = [name for name in database_names if name not in pairs]
        unexpected = [name for name in unpaired if not tables.matches_table(name, scope.excepted)]
        if nonempty := [name for name in unexpected if original_server.columns(name)]:
            result.doubts.append(f"these production databases are not compared: {join_with_and(nonempty)}")
    return result


def _pair_databases(
    original_server: DatabaseReader,
    restored_server: DatabaseReader,
    database_names: list[str],
    dump: Dump | None,
    requested_name: str,
) -> Mapping[str, str]:
    """Map each compared database to its name in the copy, or to "" if it is missing.

    A dump that names no database is paired with `requested_name`, or else by its table names. Otherwise, databases
    are paired by name: only the requested or dumped database, or else every database that has tables in the copy.
    """
    restored_tables = {
        name: set(columns)
        for name in restored_server.databases()
        if (columns := restored_server.columns(name))
    }
    if dump and not dump.database and len(restored_tables) <= 1:
        # A nameless dump was loaded into the default database.
        loaded_name = next(iter(restored_tables), "")
        if requested_name:
            return {requested_name: loaded_name}
        if not loaded_name:
            return dict.fromkeys(database_names, "")
        source_name = _find_dump_source(original_server, database_names, restored_tables[loaded_name])
        return {source_name: loaded_name} if source_name else {}

    only_name = requested_name or (dump.database if dump else "")
    if not only_name:
        return {name: name for name in database_names if name in restored_tables}
    if only_name not in database_names:
        return {}
    return {only_name: only_name if only_name in restored_tables else ""}


def _find_dump_source(server: DatabaseReader, database_names: list[str], dumped_tables: set[str]) -> str:
    """Return the database that shares the most tables with a dump, or "" if none shares any."""
    shared = {name: len(dumped_tables.intersection(server.columns(name))) for name in database_names}
    best = [name for name in database_names if shared[name] and shared[name] == max(shared.values())]
    if len(best) > 1:
        raise ValueError(
            f'the dump matches the databases {join_with_and(best)}: choose one with `in the database "NAME"`'
        )
    return best[0] if best else ""
