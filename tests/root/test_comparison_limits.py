"""The load that a comparison puts on real MariaDB and PostgreSQL servers, as a superuser and as an ordinary user."""

import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from typing import NamedTuple

import pytest

from clusterspec.journeys.restores import databases
from clusterspec.journeys.restores.comparison import servers, sessions, tables
from clusterspec.journeys.restores.comparison.result import Comparison, ComparisonScope
from clusterspec.journeys.restores.site import Shell
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import Timeouts, eventually
from tests.root.test_compared_servers import mariadb, postgresql

TABLES = """
create table events (a int); insert into events select seq from {series};
create table links (a int, b int, primary key (b, a)); insert into links select a, -a from events;
create table tags (id int primary key); insert into tags values (1);
"""


class Session(NamedTuple):
    engine: str
    shell: Shell

    def choose(self, for_mariadb, for_postgresql):
        return for_mariadb if self.engine == "mariadb" else for_postgresql

    def query(self, statements, database="shop"):
        result = databases.query(self.shell, self.engine, database, statements)
        assert not result.returncode, result.stderr
        return result.stdout.strip()

    def read_tables(self):
        by_name = servers.READERS_BY_ENGINE[self.engine](self.shell, "a server").tables("shop", 0)
        return {name.removeprefix("public."): table for name, table in by_name.items()}

    def wait_for_sleeping_queries(self, count):
        source = self.choose(
            "information_schema.processlist where state = 'User sleep'",
            "pg_stat_activity where wait_event = 'PgSleep'",
        )
        eventually(
            lambda: self.query(f"select count(*) from {source}") == str(count),
            bool,
            expected=f"{count} queries sleep",
            timeouts=Timeouts(60),
        )


@pytest.fixture(scope="module", params=[mariadb, postgresql])
def admin(request, system):
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder, request.param(folder) as shell:
        session = Session(request.param.__name__, shell)
        if request.param is mariadb:
            session.query("create database mysql", "")
            session.query(next(system.glob("usr/share/*/m*_system_tables.sql")).read_text(), "mysql")
        session.query("create database shop", "")
        session.query(TABLES.format(series=session.choose("seq_1_to_3000", "generate_series(1, 3000) seq")))
        session.query(
            session.choose(
                "flush privileges; create user app; grant select on shop.* to app;"
                "create user root; grant all on *.* to root",
                "create user app; grant select on all tables in schema public to app",
            )
        )
        yield session


@pytest.fixture(params=["superuser", "ordinary user"])
def session(request, admin):
    def run_as_app(script, *arguments, stdin=""):
        return admin.shell(f"MYSQL_USER=app POSTGRES_USER=app\n{script}", *arguments, stdin=stdin)

    return admin if request.param == "superuser" else admin._replace(shell=run_as_app)


@pytest.fixture
def slow_events(admin, monkeypatch):
    """Make reading the table `events` take an hour."""
    server = servers.READERS_BY_ENGINE[admin.engine]
    slow = admin.choose("where not sleep(3600)", "where pg_sleep(3600) is not null")
    select = server._build_select
    monkeypatch.setattr(
        server,
        "_build_select",
        lambda self, number, table, columns: (
            select(self, number, table, columns) + (f" {slow}" if "events" in table else "")
        ),
    )


@pytest.mark.usefixtures("slow_events")
def test_slow_table_times_out_and_later_tables_are_read(session, monkeypatch):
    monkeypatch.setattr(sessions, "STATEMENT_SECONDS", 3)
    assert {name: table.count for name, table in session.read_tables().items()} == {
        "events": None,
        "links": 3000,
        "tags": 1,
    }


@pytest.mark.usefixtures("slow_events")
@pytest.mark.parametrize(
    "error", [KeyboardInterrupt(), CannotObserve("rows", "a pod", "timeout")], ids=["interrupt", "timeout"]
)
def test_abandoned_session_is_terminated(session, monkeypatch, error):
    monkeypatch.setattr(sessions, "STATEMENT_SECONDS", 120)
    clients = []
    with ThreadPoolExecutor() as threads:

        def abandon_client(script, *arguments, stdin=""):
            """Leave the client running, as `kubectl exec` does."""
            if "sleep(" not in stdin:
                return session.shell(script, *arguments, stdin=stdin)
            clients.append(threads.submit(session.shell, script, *arguments, stdin=stdin))
            session.wait_for_sleeping_queries(1)
            raise error

        with pytest.raises(type(error)):
            session._replace(shell=abandon_client).read_tables()
        session.wait_for_sleeping_queries(0)
    assert "end" not in clients[0].result().stdout.split()


def test_expired_batch_reads_no_further_table(session, monkeypatch):
    expected = {name: (table.count, table.rows.keys()) for name, table in session.read_tables().items()}
    monkeypatch.setattr(sessions, "BATCH_SECONDS", 0)
    line_counts = []

    def count_lines(script, *arguments, stdin=""):
        result = session.shell(script, *arguments, stdin=stdin)
        if "union all" in stdin:
            line_counts.append(len(result.stdout.splitlines()))
        return result

    batched = session._replace(shell=count_lines).read_tables()
    assert {name: (table.count, table.rows.keys()) for name, table in batched.items()} == expected
    # The rows of one table, a line for each pending table, and the end marker.
    assert line_counts == [3004, 3003, 3]


def test_comparison_queries_need_no_sort(session):
    server = servers.READERS_BY_ENGINE[session.engine](session.shell, "a server")

    def needs_sort(query):
        return "sort" in str(server._query("shop", f"explain {query}")).lower()

    assert needs_sort(f"select * from {session.choose('shop', 'public')}.links order by a, b")
    queries = [server._build_select(1, name, columns) for name, columns in server.columns("shop").items()]
    assert [needs_sort(query) for query in queries] == [False] * 3


def test_temporary_files_are_limited(admin):
    query = admin.choose(
        "select @@tmp_disk_table_size", "select pg_size_bytes(current_setting('temp_file_limit'))"
    )
    stricter = admin.choose("set tmp_disk_table_size = 4096;", "set temp_file_limit = 4;")
    limits = [
        int(sessions.run_limited(admin.shell, admin.engine, "shop", settings, query, may_fail=False).stdout)
        for settings in ("", stricter)
    ]
    assert limits == [64 * 2**20, 4096]


def test_large_table_without_a_key_is_a_warning_unless_the_backup_is_empty(session, monkeypatch):
    monkeypatch.setattr(servers, "MAX_COMPARED_ROWS", 100)
    monkeypatch.setattr(servers, "MAX_COUNTED_ROWS", 1000)
    original = session.read_tables()
    assert [(table.count, table.is_sample) for table in original.values()] == [
        (1000, True),
        (1000, False),
        (1, False),
    ]
    events = replace(original["events"], is_unchanged=True)

    def compare_with(restored):
        result = Comparison("rows", "then")
        tables.compare(
            tables.DatabasePair("shop", {"events": events}, {"events": restored}, 0),
            ComparisonScope(),
            result,
        )
        return result

    other_sample = compare_with(replace(events, rows={"other": tables.Row("other")}))
    assert not other_sample.losses
    assert "no usable primary key: events" in str(other_sample.doubts)
    assert compare_with(tables.Table(events.columns)).losses
