"""A copy is compared with its original: real MariaDB and PostgreSQL with their dumps, and a real Gitea after restic."""

import contextlib
import json
import os
import shutil
import subprocess
import tempfile
from base64 import b64encode
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.restores import databases, dumps
from clusterspec.journeys.restores.comparison import files, lists, repositories, rows, trees
from clusterspec.journeys.restores.comparison.result import ComparisonScope
from clusterspec.journeys.restores.comparison.selection import BackupExclusions
from clusterspec.journeys.restores.comparison.servers import READERS_BY_ENGINE
from clusterspec.journeys.restores.model import Dump
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.probes.web import http
from clusterspec.target.programs import conda
from tests.ports import free_port
from tests.unit.journeys.restores import sides
from tests.unit.journeys.restores.paper import local_shell

PLAN = Ref("CronJob", "shop", "backup")
TABLES = """
create table notes (id {serial} primary key, text varchar(50), created_at {time});
create table tags (id {serial} primary key, name varchar(50));
create table {odd} (name varchar(50), price float);
create table sessions (id {serial} primary key);
insert into notes (text, created_at) values ('secret 🫖', '2020-01-01'), ('secret', '2020-01-02'), (null, '2020-01-03');
insert into tags (name) values ('secret'); insert into {odd} values ('secret', 0.1); insert into sessions values (1);
"""
WRITES = """
insert into notes (text, created_at) values ('new', now()), ('imported', '2019-01-01');
insert into tags (name) values ('b');
update notes set text = 'changed' where id = 1; create table later (a int); insert into later values (1)
"""


@contextlib.contextmanager
def running(engine, command, **variables):
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as server:
        try:
            shell = local_shell(PATH=os.environ["PATH"], **variables)
            eventually(
                lambda: databases.ping(shell, engine).returncode == 0,
                bool,
                expected="the server answers",
                timeouts=Timeouts(120),
            )
            yield shell
        finally:
            server.send_signal(3 if engine == "postgresql" else 9)


def mariadb(folder):
    port = str(free_port())
    options = [
        "--no-defaults",
        "--user=root",
        f"--datadir={folder}",
        f"--socket={folder}/s",
        "--skip-grant-tables",
    ]
    options += ["--character-set-server=utf8mb4", "--innodb-log-file-size=8M", "--innodb-flush-method=nosync"]
    return running(
        "mariadb", ["mariadbd", *options, "--bind-address=127.0.0.1", f"--port={port}"], MYSQL_TCP_PORT=port
    )


def postgresql(folder):
    programs = max(Path("/usr/lib/postgresql").glob("*/bin"))
    as_nobody = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
    shutil.chown(folder, "nobody")
    initdb = [*as_nobody, programs / "initdb", "-NU", "postgres", "-E", "UTF8", "--no-locale", folder]
    subprocess.run(initdb, check=True, capture_output=True, cwd="/")
    command = [*as_nobody, programs / "postgres", "-FD", folder, "-k", folder, "-c", "listen_addresses="]
    return running("postgresql", command, PGHOST=folder)


class Pair:
    """The server of an original, and that of its copy."""

    def __init__(self, engine, shells, folder):
        self.engine, self.shells, self.folder = engine, shells, folder

    def ask(self, statements, database="shop"):
        statements = f"set names utf8mb4; {statements}" if self.engine == "mariadb" else statements
        done = databases.query(self.shells[0], self.engine, database, statements)
        assert not done.returncode, done

    def compared(self, dump, since="", scope=None, hours=0):
        self.ask("drop database if exists shop; create database shop", "")
        if self.engine == "mariadb":
            self.ask(TABLES.format(serial="int auto_increment", time="timestamp null", odd="`odd ``é`"))
            dump = f"mariadb-dump --no-defaults -h127.0.0.1 --default-character-set=utf8mb4 shop {dump}"
        else:
            self.ask(TABLES.format(serial="serial", time="timestamptz", odd='"odd ""é"') + "checkpoint")
            dump = f"pg_dump -U postgres shop {dump}"
        start = sides.next_second()
        assert not self.shells[0](f"{dump} >{self.folder}/dump").returncode
        self.ask(since or "select 1")
        whole = dumps.verify_dump(self.shells[1], PLAN, str(self.folder), "dump")
        databases.load_dump(self.shells[1], PLAN, whole, str(self.folder))
        servers = tuple(READERS_BY_ENGINE[self.engine](shell, "a server") for shell in self.shells)
        result = rows.compare_server_rows(
            sides.original("/", start + 3600 * hours), whole, servers, scope or ComparisonScope()
        )
        assert "secret" not in str(result)
        return result


@pytest.fixture(scope="module", params=[mariadb, postgresql])
def pair(request, system, tmp_path_factory):
    del system  # it has the programs
    with contextlib.ExitStack() as stack:
        folders = [
            stack.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)) for _ in range(2)
        ]
        shells = [stack.enter_context(request.param(folder)) for folder in folders]
        yield Pair(request.param.__name__, shells, tmp_path_factory.mktemp("dump"))


def option(pair, of_mariadb, of_postgresql):
    return of_mariadb if pair.engine == "mariadb" else of_postgresql


def test_a_complete_dump_has_no_losses(pair):
    result = pair.compared("")
    assert (result.same, result.later, result.losses, result.doubts) == (6, 0, [], [])


@pytest.mark.parametrize(
    "since",
    [
        WRITES,
        "delete from notes; alter table tags rename to labels; alter table sessions add column x int default 1",
    ],
    ids=["written", "migrated"],
)
def test_changes_after_the_backup_are_not_losses(pair, since):
    result = pair.compared("", since)
    assert result.same
    assert not result.losses, str(result)


@pytest.mark.parametrize("since", ["", WRITES], ids=["idle", "busy"])
def test_a_schema_only_dump_is_reported_as_lost_rows(pair, since):
    lost = sides.lost(pair.compared(option(pair, "--no-data", "--schema-only"), since))
    assert "1 of 1 row of " in lost
    assert "notes" in lost
    assert "sessions" not in lost


def test_a_table_missing_from_the_dump_is_a_loss_unless_it_is_declared_as_excluded(pair):
    dump = option(pair, "--ignore-table=shop.tags", "-T 'tags*'")
    assert "tags (2 rows)" in sides.lost(pair.compared(dump, WRITES))
    declared = pair.compared(dump, WRITES, ComparisonScope(selection=BackupExclusions(tables=("shop.tags",))))
    assert not declared.losses
    assert "configured to exclude" in str(declared.doubts)


def test_characters_corrupted_by_the_dump_are_reported_as_a_loss(pair):
    dump = option(pair, "--default-character-set=utf8mb3", "| sed 's/🫖/?/'")
    lost = sides.lost(
        pair.compared(dump, scope=ComparisonScope(selection=BackupExclusions(dumps=True)), hours=2)
    )
    assert "differs from data that predates the backup in 1 of 3 rows of" in lost


def test_a_transaction_that_was_open_during_the_dump_is_not_a_loss(pair):
    pair.compared("")
    wait = option(pair, "sleep", "pg_sleep")
    with ThreadPoolExecutor() as threads:
        statements = f"begin; insert into notes values (4, 'late', now()); select {wait}(8); commit"
        late = threads.submit(pair.ask, statements)
        for _ in range(3):
            start = sides.next_second()
        late.result()
    servers = tuple(READERS_BY_ENGINE[pair.engine](shell, "a server") for shell in pair.shells)
    dump = Dump("", "", pair.engine)
    result = rows.compare_server_rows(sides.original("/", start), dump, servers, ComparisonScope())
    assert not result.losses
    assert "1 of 4 rows of" in str(result.doubts)


def test_a_table_dropped_during_the_read_does_not_hide_other_tables(pair, monkeypatch):
    pair.compared("")
    server = READERS_BY_ENGINE[pair.engine](pair.shells[0], "a server")
    columns = server.columns("shop")
    pair.ask("drop table notes")
    monkeypatch.setattr(type(server), "columns", lambda *_: columns)
    counts = {name.rpartition(".")[2]: table.count for name, table in server.tables("shop", 0).items()}
    assert (counts["notes"], counts["tags"]) == (None, 1)


class Gitea:
    """It keeps everything in one folder."""

    def __init__(self, folder, program):
        self.folder, self.port = folder, free_port()
        self.variables = {"PATH": os.environ["PATH"], "HOME": f"{folder}/home", "GITEA_WORK_DIR": str(folder)}
        self.variables |= {"GITEA_I_AM_BEING_UNSAFE_RUNNING_AS_ROOT": "true"}
        self.command = [program, "--config", f"{folder}.ini"]
        Path(f"{folder}.ini").write_text(
            f"I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true\n[server]\nHTTP_ADDR = 127.0.0.1\nHTTP_PORT = {self.port}\n"
            f"DISABLE_SSH = true\nOFFLINE_MODE = true\n[database]\nDB_TYPE = sqlite3\nPATH = {folder}/gitea.db\n"
            f"SQLITE_JOURNAL_MODE = WAL\n[security]\nINSTALL_LOCK = true\n[repository]\nROOT = {folder}/git\n"
            "[cron.update_checker]\nENABLED = false\n[indexer]\nISSUE_INDEXER_TYPE = db\n"
        )

    def call(self, *words):
        subprocess.run([*self.command, *words], env=self.variables, check=True, capture_output=True)

    def get(self, path, method="GET", body=None):
        headers = {"Authorization": f"Basic {b64encode(b'ada:correct-horse').decode()}"}
        headers["Content-Type"], url = "application/json", f"http://127.0.0.1:{self.port}{path}"
        data = body and json.dumps(body).encode()
        return http.request(LocalVantage("here"), method, url, headers=headers, body=data, timeout=120)

    def post(self, path, method="POST", **body):
        assert self.get(f"/api/v1{path}", method, body).status in {200, 201}

    @contextlib.contextmanager
    def running(self):
        with subprocess.Popen(
            [*self.command, "web"], env=self.variables, stdout=subprocess.DEVNULL
        ) as server:
            try:
                eventually(
                    lambda: isinstance(self.get("/api/healthz"), http.Response),
                    bool,
                    expected="Gitea answers",
                    timeouts=Timeouts(240),
                )
                yield self
            finally:
                server.kill()


@pytest.fixture(scope="module")
def busybox(system, tmp_path_factory):
    del system
    folder = tmp_path_factory.mktemp("bin")
    subprocess.run([shutil.which("busybox"), "--install", "-s", folder], check=True)
    (folder / "git").symlink_to(shutil.which("git"))
    return local_shell(PATH=str(folder))


@pytest.fixture(scope="module")
def backed_up(tmp_path_factory):
    """A Gitea whose users have gone on working since its backup, that start, and the restored folder."""
    folder = tmp_path_factory.mktemp("gitea")
    (folder / "data").mkdir()
    gitea = Gitea(folder / "data", conda.programs("gitea") / "gitea")
    gitea.call("migrate")
    account = ["--username=ada", "--password=correct-horse", "--email=ada@example.org"]
    gitea.call("admin", "user", "create", "--admin", "--must-change-password=false", *account)
    restic = local_shell(PATH=f"{conda.programs('restic')}:{os.environ['PATH']}", RESTIC_PASSWORD="x")
    with gitea.running():
        for name in ("quiet", "busy", "renamed"):
            gitea.post("/user/repos", name=name, private=True, auto_init=True)
        gitea.post("/repos/ada/quiet/contents/second", content="eA==")
        # With equal mtimes, the branch of `quiet` must not be taken for that of `renamed`, moved there.
        branch = "git/ada/{}.git/refs/heads/main".format
        shutil.copystat(gitea.folder / branch("quiet"), gitea.folder / branch("renamed"))
        # Its queues still write.
        for _ in range(3):
            start = sides.next_second()
        script = f"""set -e; cd {folder}; export RESTIC_REPOSITORY=store RESTIC_CACHE_DIR=cache
            restic init; restic backup data; restic restore latest --target restored"""
        assert not restic(script).returncode
        gitea.post("/user/repos", name="later", private=True, auto_init=True)
        gitea.post("/repos/ada/busy/contents/second", content="eA==")
        gitea.post("/repos/ada/renamed", "PATCH", name="other")
        yield gitea, start, folder / "restored/data"


def drilled(backed_up, shell, folder, damage):
    """Return the losses of files, rows, repositories and listed items."""
    gitea, start, restored = backed_up
    copy = Gitea(folder / "data", gitea.command[0])
    assert not shell(f"cp -a {restored} {folder}; cd {copy.folder}; {damage}").returncode
    original, own = sides.original(gitea.folder, start, shell), sides.restored(copy.folder)
    both, gets = trees.list_trees(original, own, shell, ComparisonScope()), (gitea.get, copy.get)
    results = [
        files.compare(original, own, shell, ComparisonScope()),
        rows.compare_sqlite_rows(original, both),
    ]

    def application(script, *words, stdin=""):
        return shell(
            script, *(word.replace(str(gitea.folder), str(copy.folder)) for word in words), stdin=stdin
        )

    with copy.running():
        results.append(repositories.compare(original, both, application, gets))
        results.append(lists.compare(original, gets, "/api/v1/user/repos?limit=2", "id", "created_at"))
    return results


def test_intact_gitea_backup_has_no_losses(backed_up, busybox, tmp_path):
    results = drilled(backed_up, busybox, tmp_path, "true")
    assert [(result.losses, result.doubts) for result in results[1:]] == [([], [])] * 3
    assert not results[0].losses
    assert [(result.same, result.later) for result in results[2:]] == [(2, 2), (3, 1)]


def test_gitea_backup_with_a_missing_repository_and_git_object_has_losses(backed_up, busybox, tmp_path):
    forget = "delete from repository where name = 'busy'"
    blob = "$(git --git-dir=git/ada/quiet.git rev-parse HEAD:second | sed 's|..|&/|')"
    damage = f'/usr/bin/sqlite3 gitea.db "{forget}"; rm git/ada/quiet.git/objects/{blob}'
    of_files, of_rows, served, listed = map(sides.lost, drilled(backed_up, busybox, tmp_path, damage))
    assert "1 file is missing" in of_files
    assert "1 of 4 rows of repository" in of_rows
    assert served == (
        "BackupInconsistent: Git lacks commits or files of ada/quiet; "
        "BackupLacksItems: the application does not serve ada/busy"
    )
    assert "1 item is missing" in listed


def test_gitea_backup_without_the_last_commit_has_a_loss(backed_up, busybox, tmp_path):
    damage = "git --git-dir=git/ada/quiet.git update-ref refs/heads/main HEAD~"
    assert "lacks the last commit of ada/quiet (main)" in sides.lost(
        drilled(backed_up, busybox, tmp_path, damage)[2]
    )
