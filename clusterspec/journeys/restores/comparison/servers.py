"""Reads the tables of MariaDB, MySQL and PostgreSQL in a read-only session.

A restore test reads both the production server and the restored server this way, and compares the results. Only each
row's checksums, auto-increment ID and date leave the server. Table and column names are transferred hex-encoded.

`DatabaseReader.tables` reads the columns, then the rows in time-limited batches, and last the server's metadata on
when each table or row was written. The subclasses supply the SQL dialect and interpret that metadata.
"""

import itertools
import time
from abc import ABC, abstractmethod
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import ClassVar, NamedTuple

from clusterspec.core.text import first_line
from clusterspec.journeys.restores.comparison import sessions, tables
from clusterspec.journeys.restores.comparison.tables import (
    LONG_TRANSACTION_SECONDS,
    MAX_COMPARED_ROWS,
    MAX_COUNTED_ROWS,
    Row,
    Table,
)
from clusterspec.journeys.restores.model import CannotDrill, DatabaseEngine
from clusterspec.journeys.restores.site import EXIT_PROGRAM_MISSING, Shell
from clusterspec.probes.outcomes import CannotObserve

# ruff: noqa: S608 - the interpolated identifiers come from the server's catalog and are quoted

_READ_TIMEOUT_SECONDS = 600
"""Tables that have not been read after this time are not compared."""
_DEFERRED = "deferred"
"""Replaces the row count of a table for which a batch had no time left."""


class Column(NamedTuple):
    """A table column.

    Attributes:
        is_key: Whether the column is part of the primary key.
        is_counted: Whether the column auto-increments.
        key_position: The column's 1-based position in the primary index; 0 if the index cannot order by it.

    """

    name: str
    type: str
    is_key: bool
    is_counted: bool
    key_position: int = 0


class _SelectedRows(NamedTuple):
    """A table's rows and the IDs of the transactions that wrote them (`writers`), both by the checksum of the key.

    `count` is the table's row count, or None if the table is unreadable.
    """

    rows: dict[str, Row]
    count: int | None
    writers: dict[str, int]


def _decode_hex(hexadecimal: str) -> str:
    return bytes.fromhex(hexadecimal).decode(errors="replace")


def _parse_int(word: str) -> int | None:
    return int(word) if word.removeprefix("-").isdigit() else None


@dataclass(frozen=True)
class DatabaseReader(ABC):
    """A database server, reached through a shell in its container. `whose` is its name in error messages."""

    shell: Shell = field(repr=False)
    whose: str
    engine: ClassVar[DatabaseEngine]
    _SESSION: ClassVar[str]
    _DATABASES: ClassVar[str]
    _COLUMNS: ClassVar[str]
    _INDEX_HINT: ClassVar[str] = ""

    def _query(self, database: str, statements: str, *, may_fail: bool = False) -> list[list[str]]:
        process = sessions.run_limited(
            self.shell,
            self.engine,
            database,
            self._SESSION,
            f"{statements};\nselect 'end';\n",
            may_fail=may_fail,
        )
        if process.returncode == EXIT_PROGRAM_MISSING:
            raise CannotDrill(f"the image of {self.whose} has no client for its database")
        lines = process.stdout.splitlines()
        if lines[-1:] != ["end"]:
            raise CannotObserve(
                "the tables", self.whose, first_line(process.stderr) or "the response is truncated"
            )
        return [line.split("\t") for line in lines[:-1]]

    def databases(self) -> list[str]:
        """List the user databases. Like all queries, raises CannotObserve, or CannotDrill if there is no client."""
        return sorted(_decode_hex(name) for (name,) in self._query("", self._DATABASES))

    def columns(self, database: str) -> dict[str, list[Column]]:
        """Return the columns of each table."""
        by_table = defaultdict[str, list[Column]](list)
        for table, name, kind, is_key, is_counted, position in self._query(database, self._COLUMNS):
            by_table[_decode_hex(table)].append(
                Column(
                    _decode_hex(name),
                    _decode_hex(kind),
                    is_key == "1",
                    is_counted == "1",
                    _parse_int(position) or 0,
                )
            )
        return by_table

    def tables(self, database: str, start: float, excepted: Sequence[str] = ()) -> dict[str, Table]:
        """Read all tables of a database.

        `start` is the backup's start as a Unix timestamp. Rows are not read for tables that match a pattern in
        `excepted`.
        """
        columns = self.columns(database)
        lines = self._read_rows(
            database, {name: columns[name] for name in columns if not tables.matches_table(name, excepted)}
        )
        selected = {name: _parse_rows(lines.get(name, ())) for name in columns}
        by_table = {
            name: Table(
                tuple(f"{column.name} {column.type}" for column in table_columns),
                tuple(column.name for column in table_columns if column.is_key),
                selected[name].rows,
                selected[name].count,
                is_sample=(selected[name].count or 0) > MAX_COMPARED_ROWS
                and not _list_index_columns(table_columns),
            )
            for name, table_columns in columns.items()
        }
        # Read modification times last, so that they include changes made while the rows were read.
        return self._add_backup_evidence(
            database, by_table, {name: selection.writers for name, selection in selected.items()}, start
        )

    def _read_rows(
        self, database: str, columns: Mapping[str, Sequence[Column]]
    ) -> dict[str, list[list[str]]]:
        """Return the output lines of each table, read in batches of limited duration."""
        lines = defaultdict[str, list[list[str]]](list)
        pending, deadline = [*columns], time.monotonic() + _READ_TIMEOUT_SECONDS
        while pending and time.monotonic() < deadline:
            selects = ";\n".join(
                self._build_select(number, name, columns[name]) for number, name in enumerate(pending)
            )
            deferred_tables: list[str] = []
            for number, *fields in self._query(database, selects, may_fail=True):
                if fields[1] == _DEFERRED:
                    deferred_tables.append(pending[int(number)])
                else:
                    lines[pending[int(number)]].append(fields)
            pending = deferred_tables
        return lines

    def _build_select(self, number: int, table: str, columns: Sequence[Column]) -> str:
        """Return a query that needs no sort, because not every user or engine can limit temporary files.

        Each output line has: table number, key checksum, row checksum, auto-increment ID, date, transaction ID. One
        more line has an empty key, and the row count in place of the row checksum.
        """
        key = [column for column in columns if column.is_key]
        date_column_name = tables.find_date_column(column.name for column in columns) if key else ""
        values = (
            self._checksum_sql(key or columns),
            self._checksum_sql(columns),
            self._text_sql(key[0]) if len(key) == 1 and key[0].is_counted else "''",
            next((self._text_sql(column) for column in columns if column.name == date_column_name), "''"),
            self._transaction_id_sql(),
        )
        index_columns = ", ".join(f"t.{self._quote_name(name)}" for name in _list_index_columns(columns))
        hint, order = (self._INDEX_HINT, f"order by {index_columns}") if index_columns else ("", "")
        source = self._table_sql(table)
        # Every batch reads at least its first table.
        has_time = sessions.BEFORE_DEADLINE_SQL[self.engine] if number else "true"
        count = f"case when {has_time} then concat(count(*)) else '{_DEFERRED}' end"
        return (
            f"(select {number}, {', '.join(values)} from {source} t {hint} where {has_time} {order} "
            f"limit {MAX_COMPARED_ROWS}) "
            f"union all select {number}, '', {count}, '', '', '' "
            f"from (select 1 from {source} where {has_time} limit {MAX_COUNTED_ROWS}) counted"
        )

    def _transaction_id_sql(self) -> str:
        """Return the SQL expression for the ID of the transaction that wrote a row; empty if the engine has none."""
        return "''"

    @abstractmethod
    def _quote_name(self, name: str) -> str: ...
    @abstractmethod
    def _table_sql(self, table: str) -> str: ...
    @abstractmethod
    def _checksum_sql(self, columns: Sequence[Column]) -> str: ...
    @abstractmethod
    def _text_sql(self, column: Column) -> str: ...
    @abstractmethod
    def _add_backup_evidence(
        self,
        database: str,
        by_table: dict[str, Table],
        writers: Mapping[str, Mapping[str, int]],
        start: float,
    ) -> dict[str, Table]:
        """Add auto-increment counters, and mark the data that the engine knows to predate the backup."""


def _list_index_columns(columns: Sequence[Column]) -> list[str]:
    """Return the leading columns of the primary index, in its order."""
    names = {column.key_position: column.name for column in columns}
    return [names[position] for position in itertools.takewhile(names.__contains__, itertools.count(1))]


def _parse_rows(lines: Sequence[Sequence[str]]) -> _SelectedRows:
    rows = {
        key: Row(content, _parse_int(number), tables.parse_date(date))
        for key, content, number, date, _ in lines
        if key
    }
    count = next((int(content) for key, content, *_ in lines if not key), None)
    return _SelectedRows(rows, count, {key: int(writer) for key, *_, writer in lines if writer})


class MariaDB(DatabaseReader):
    """Reads MariaDB and MySQL. The session disables MySQL's one-day cache of table timestamps."""

    engine = "mariadb"
    _INDEX_HINT = "force index (primary)"
    _SESSION = """
set names utf8mb4; set time_zone = '+00:00', lock_wait_timeout = 30;
set sql_mode = '' /*!80003 , information_schema_stats_expiry = 0 */; set session transaction read only;"""
    _DATABASES = """
select hex(schema_name) from information_schema.schemata
where schema_name not in ('mysql', 'sys', 'information_schema', 'performance_schema') and schema_name not like '#%'"""
    _COLUMNS = """
select hex(table_name), hex(column_name), hex(data_type), column_key = 'PRI', extra like '%auto_increment%',
  case when column_key = 'PRI' then (select max(s.seq_in_index) from information_schema.statistics s
    where s.table_schema = database() and hex(s.table_name) = hex(c.table_name) and s.column_name = c.column_name
      and s.index_name = 'PRIMARY' and s.sub_part is null and s.collation = 'A') end
from information_schema.columns c
where table_schema = database() and ifnull(generation_expression, '') = '' and table_name in (
  select table_name from information_schema.tables
  where table_schema = database() and table_type in ('BASE TABLE', 'SYSTEM VERSIONED'))
order by table_name, ordinal_position"""
    # Prints the uptime; the time and whether all tables fit in the cache; then one line per table.
    # InnoDB has the time of the last change only in memory, and only for as many tables as it keeps open.
    _WRITE_TIMES_SQL = """
show global status like 'Uptime';
select unix_timestamp(), count(*) < @@table_definition_cache from information_schema.tables where engine = 'InnoDB';
select hex(table_name), auto_increment - 1, unix_timestamp(create_time), unix_timestamp(update_time),
  engine = 'InnoDB' and create_options not like '%partitioned%'
from information_schema.tables where table_schema = database()"""

    def _quote_name(self, name: str) -> str:
        return "`" + name.replace("`", "``") + "`"

    def _table_sql(self, table: str) -> str:
        return self._quote_name(table)

    def _checksum_sql(self, columns: Sequence[Column]) -> str:
        expressions = (
            f"ifnull(sha1(cast(t.{self._quote_name(column.name)} as binary)), '')" for column in columns
        )
        return f"left(sha1(concat_ws(',', {', '.join(expressions)})), 16)"

    def _text_sql(self, column: Column) -> str:
        name = f"t.{self._quote_name(column.name)}"
        value = f"unix_timestamp({name})" if column.type == "timestamp" else name
        return f"left(cast({value} as char), 40)"

    def _add_backup_evidence(
        self,
        database: str,
        by_table: dict[str, Table],
        writers: Mapping[str, Mapping[str, int]],
        start: float,
    ) -> dict[str, Table]:
        del writers
        (_, uptime), (now, all_tables_cached), *ages = self._query(database, self._WRITE_TIMES_SQL)
        # If the server started before the backup and evicted no table, no update time means no change since then.
        has_complete_update_times = all_tables_cached == "1" and int(now) - int(uptime) < start
        for name, counter, created, updated, is_innodb in ages:
            if table := by_table.get(_decode_hex(name)):
                existed, changed = (_parse_int(created) or start) < start, _parse_int(updated)
                is_known = existed and is_innodb == "1" and (changed is not None or has_complete_update_times)
                by_table[_decode_hex(name)] = replace(
                    table,
                    counter=_parse_int(counter) or 0,
                    existed=existed,
                    # MariaDB's update_time is the start of the transaction, not its commit (trx_t::commit_tables).
                    is_unchanged=is_known and (changed or 0) < start - LONG_TRANSACTION_SECONDS,
                    seems_unchanged=is_known and (changed or 0) < start,
                )
        return by_table


_HEX_TABLE_NAME = "encode(convert_to(n.nspname || '.' || c.relname, 'UTF8'), 'hex')"
_USER_TABLES = """
from pg_class c join pg_namespace n on n.oid = c.relnamespace {}
where c.relkind = 'r' and c.relpersistence <> 't' and n.nspname not in ('pg_catalog', 'information_schema')
  and not exists (select from pg_depend where classid = c.tableoid and objid = c.oid and deptype = 'e')"""
"""Selects user tables. Extension tables are skipped because the extension populates them."""


class PostgreSQL(DatabaseReader):
    """Reads PostgreSQL, and dates rows by their transaction IDs (`xmin`), which increase over time.

    Rows with an ID below the "horizon" are known to predate the backup. A table's horizon is the highest of:

    * the first unfinished transaction at the last checkpoint, if that checkpoint was before the backup;
    * the ID after the table's newest flushed row, if the table's file was last modified before the backup;
    * the same ID of any other table, if its file is older than the backup by `LONG_TRANSACTION_SECONDS`.
    """

    engine = "postgresql"
    _SESSION = """
set default_transaction_read_only = on; set client_encoding = 'UTF8'; set timezone = 'UTC'; set datestyle = 'ISO';
set intervalstyle = 'postgres'; set extra_float_digits = 3; set bytea_output = 'hex'; set lc_monetary = 'C';
set search_path = pg_catalog; set row_security = off; set lock_timeout = '30s';"""
    _DATABASES = """
select encode(convert_to(datname, 'UTF8'), 'hex') from pg_database where datallowconn and not datistemplate"""
    _COLUMNS = f"""
select {_HEX_TABLE_NAME}, encode(convert_to(a.attname, 'UTF8'), 'hex'),
  encode(convert_to(format_type(a.atttypid, a.atttypmod), 'UTF8'), 'hex'),
  exists (select from pg_index where indrelid = c.oid and indisprimary and a.attnum = any (indkey))::int,
  exists (select from pg_depend d join pg_sequence s on s.seqrelid = d.objid
    where d.refobjid = c.oid and d.refobjsubid = a.attnum and s.seqincrement > 0 and s.seqcache = 1)::int,
  (select k + 1 from pg_index, generate_subscripts(indclass, 1) k
    where indrelid = c.oid and indisprimary and indkey[k] = a.attnum)
{_USER_TABLES.format("join pg_attribute a on a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped")}
order by c.oid, a.attnum"""
    # Each output line has a record type ("table", "counter", "checkpoint" or "file"), a key, and further fields.
    # Every statement but the first may fail for lack of privileges. The checkpoint must be read before the
    # modification times of the files that the checkpoint wrote.
    _WRITE_TIMES_SQL = f"""
select 'table', {_HEX_TABLE_NAME}, c.oid, c.xmin, c.relpersistence {_USER_TABLES.format("")};
select 'counter', {_HEX_TABLE_NAME}, pg_sequence_last_value(s.seqrelid)
{
        _USER_TABLES.format('''join pg_index i on i.indrelid = c.oid and i.indisprimary
join pg_depend d on d.refobjid = c.oid and d.refobjsubid = i.indkey[0] join pg_sequence s on s.seqrelid = d.objid''')
    };
select 'checkpoint', next_xid, oldest_active_xid, extract(epoch from checkpoint_time)::bigint
from pg_control_checkpoint();
select 'file', {
        _HEX_TABLE_NAME
    }, extract(epoch from (pg_stat_file(pg_relation_filepath(c.oid), true)).modification)::bigint
{_USER_TABLES.format("")} and c.relpersistence = 'p' and pg_relation_size(c.oid) < 2^30"""

    def _quote_name(self, name: str) -> str:
        return '"' + name.replace('"', '""') + '"'

    def _table_sql(self, table: str) -> str:
        return "only " + ".".join(map(self._quote_name, table.split(".", 1)))

    def _checksum_sql(self, columns: Sequence[Column]) -> str:
        return f"left(md5(row({', '.join(f't.{self._quote_name(column.name)}' for column in columns)})::text), 16)"

    def _text_sql(self, column: Column) -> str:
        return f"left(regexp_replace(t.{self._quote_name(column.name)}::text, '[^ -~]', '', 'g'), 40)"

    def _transaction_id_sql(self) -> str:
        return "t.xmin::text"

    def _add_backup_evidence(
        self,
        database: str,
        by_table: dict[str, Table],
        writers: Mapping[str, Mapping[str, int]],
        start: float,
    ) -> dict[str, Table]:
        records = defaultdict[str, dict[str, list[str]]](dict)
        for kind, record_key, *fields in self._query(database, self._WRITE_TIMES_SQL, may_fail=True):
            records[kind][record_key if kind == "checkpoint" else _decode_hex(record_key)] = fields
        file_mtimes = {name: int(seconds) for name, (seconds,) in records["file"].items() if seconds}
        flushed_xid, horizon = _parse_checkpoint(records["checkpoint"], start)

        def find_file_horizon(name: str, before: float) -> int:
            """Return one more than the table's highest flushed transaction ID.

            The result is 0 unless the table's file was last modified before the Unix timestamp `before`.
            """
            if name not in file_mtimes or file_mtimes[name] >= before:
                return 0
            return max((xid + 1 for xid in writers[name].values() if xid < flushed_xid), default=0)

        # A lower ID may have committed later, so one table's file dates the other tables only if it is much older.
        for name in by_table:
            horizon = max(horizon, find_file_horizon(name, start - LONG_TRANSACTION_SECONDS))
        for name, table in by_table.items():
            if name not in records["table"]:
                continue
            position, creator_xid, persistence = records["table"][name]
            table_horizon = max(horizon, find_file_horizon(name, start))
            by_table[name] = replace(
                table,
                rows={
                    key: row._replace(is_old=writers[name][key] < table_horizon)
                    for key, row in table.rows.items()
                },
                counter=_parse_int(records["counter"].get(name, [""])[0]) or 0,
                position=int(position),
                existed=int(creator_xid) < table_horizon,
                # A physical backup never contains the rows of an unlogged table.
                is_excluded=persistence == "u",
            )
        return by_table


def _parse_checkpoint(records: Mapping[str, Sequence[str]], start: float) -> tuple[int, int]:
    """Return the ID below which all transactions are finished and flushed to disk, and the horizon; 0 if unknown."""
    for next_xid, (oldest_active_xid, seconds) in records.items():
        epoch, _, number = next_xid.partition(":")
        # In later epochs, transaction IDs have wrapped around.
        if epoch == "0":
            flushed_xid = int(oldest_active_xid) or int(number)
            return flushed_xid, flushed_xid if int(seconds) < start else 0
    return 0, 0


READERS_BY_ENGINE: Mapping[DatabaseEngine, type[MariaDB | PostgreSQL]] = {
    "mariadb": MariaDB,
    "postgresql": PostgreSQL,
}
