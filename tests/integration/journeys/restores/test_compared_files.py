"""Files and SQLite databases on a real file system: a loss is red, and what has happened since is not."""

import os
import shutil
import sqlite3
import subprocess
from dataclasses import dataclass, field

import pytest

from clusterspec.journeys.restores.comparison import files, rows, sqlite, trees
from clusterspec.journeys.restores.comparison.result import ComparisonScope
from clusterspec.journeys.restores.comparison.selection import BackupExclusions
from tests.unit.journeys.restores import sides

BEFORE = """
mkdir -p photos/2019 notes cache incoming/film
echo wedding >photos/2019/a.jpg; echo party >photos/2019/b.jpg; echo secret-one >notes/one; echo x >cache/x
echo 1 >app.pid; echo film >incoming/film/part; echo odd >"notes/two
lines"; ln -s one notes/link
"""
WHOLE = "cp -a original copy"
FSGROUP = "chmod -R g+w original"
BUSY = "mkdir original/photos/2020; touch original/photos/2020/c original/notes/three original/new"


@dataclass
class Case:
    """backup, since: scripts beside the folder `original`. red, said: words of the losses, and of the whole result."""

    backup: str
    since: str = ""
    red: str = ""
    said: str = ""
    scope: ComparisonScope = field(default_factory=ComparisonScope)


NO_PHOTOS = f"{WHOLE}; rm -r copy/photos; touch -r original copy"
"""A restore keeps the time of a folder, which `rm` would change if a new second has begun."""
TWINS = f"""mkdir -p original/git/a/refs original/git/b/refs; echo 1 >original/git/a/refs/main
echo 2 >original/git/b/refs/main; touch -r original/git/a/refs/main original/git/b/refs/main; {WHOLE}"""
"""Two files of one name, size and time."""
SWAP = "rm -r original/git/a; mv original/git/b original/git/a"
TOLD = BackupExclusions(files=("/photos",))
OF_FILES = {
    "whole": Case(WHOLE, said="8 in the copy, 0 newer"),
    "gained, changed and deleted": Case(
        WHOLE, f"{BUSY}; echo secret-two >original/notes/one; rm original/photos/2019/a.jpg", said="4 newer"
    ),
    "a file is renamed": Case(WHOLE, "mv original/notes/one original/notes/other"),
    "a folder is renamed": Case(WHOLE, "mv original/photos/2019 original/photos/old"),
    "renamed, then filled": Case(WHOLE, "mv original/photos original/pictures; touch original/pictures/new"),
    "a folder takes another's place": Case(
        f"echo other >original/incoming/film/a.jpg; {WHOLE}",
        "rm -r original/photos/2019; mv original/incoming/film original/photos/2019",
    ),
    "a twin takes its place": Case(TWINS, SWAP),
    "a twin takes its place, and each ctime is new": Case(TWINS, f"{SWAP}; {FSGROUP}"),
    "a twin takes its place in a folder that stays": Case(
        TWINS, "rm -r original/git/a/refs; mv original/git/b/refs original/git/a"
    ),
    "lost, and its twin is renamed": Case(
        f"{TWINS}; rm copy/git/a/refs/main", "mv original/git/b original/git/c", red="/git/a/refs/main"
    ),
    "other bytes, and its twin is renamed": Case(
        f"{TWINS}; echo 3 >copy/git/a/refs/main", "mv original/git/b original/git/c", red="/git/a/refs/main"
    ),
    "uploads keep old times": Case(
        WHOLE,
        "cp -a original/photos/2019 original/photos/again; cp -p original/notes/one original/photos/2019/a.jpg",
        said="3 files are missing or different whose age is not known",
    ),
    "moved out of an excluded folder": Case(
        f"{WHOLE}; rm -r copy/incoming",
        "mv original/incoming/film original/film; touch original/film/seen",
        scope=ComparisonScope(selection=BackupExclusions(files=("incoming",))),
    ),
    "restored without times": Case("cp -R original copy", "mv original/photos original/pictures"),
    "caches and locks": Case(
        f"{WHOLE}; rm -r copy/cache copy/app.pid", said="2 files are left out as caches"
    ),
    "excepted": Case(NO_PHOTOS, said="2 files are excepted", scope=ComparisonScope(("photos",))),
    "excluded": Case(NO_PHOTOS, said="configured to exclude", scope=ComparisonScope(selection=TOLD)),
    "too large": Case(
        NO_PHOTOS,
        said="configured to exclude",
        scope=ComparisonScope(selection=BackupExclusions(largest_bytes=3)),
    ),
    "excluded, and wanted": Case(
        NO_PHOTOS, red="/photos/ (2)", scope=ComparisonScope(is_strict=True, selection=TOLD)
    ),
    "a folder is lost": Case(NO_PHOTOS, red="2 files are missing"),
    "lost from a busy original": Case(NO_PHOTOS, BUSY, red="/photos/ (2)"),
    "lost, and each ctime is new": Case(NO_PHOTOS, FSGROUP, red="/photos/ (2)"),
    "lost, and written since": Case(
        f"{WHOLE}; rm copy/notes/one", "echo >>original/notes/one", red="/notes/one"
    ),
    "a link is lost": Case(f"{WHOLE}; rm copy/notes/link", red="/notes/link"),
    "a name with a line break": Case(f"{WHOLE}; rm copy/notes/two*", red="/notes/two\nlines"),
    "cut short": Case(f"{WHOLE}; : >copy/notes/one", red="1 file is different from"),
    "other bytes": Case(
        f"{WHOLE}; echo secret-two >copy/notes/one; touch -r original/notes/one copy/notes/one",
        FSGROUP,
        red="/one",
    ),
}

SCHEMA = """
pragma journal_mode = wal; pragma synchronous = off;
create table notes (id integer primary key autoincrement, text, created_unix);
create table tags (id integer primary key autoincrement, name);
create table settings (name primary key, value);
create table user_sessions (id integer primary key autoincrement);
insert into settings values ('a', 'secret-one'); insert into user_sessions values (1);
insert into notes values (1, 'secret-one', 1000000000);
pragma wal_checkpoint(truncate);
insert into notes values (2, 'secret-two', strftime('%s')); insert into tags values (1, 'secret-tag');
"""
WRITES = (
    "insert into notes (text, created_unix) values ('new', strftime('%s')); update settings set value = 2;"
)
IMPORTS = """
insert into notes (text, created_unix) values ('imported', 1100000000), ('imported', strftime('%s') - 30);
create table issues (id integer primary key autoincrement, created_unix); insert into issues values (1, 1100000000);
"""
OF_SQLITE = {
    "whole": Case("", said="5 in the copy, 0 newer"),
    "files with their log": Case("cp -p original/* copy", WRITES, said="4 in the copy, 2 newer"),
    "written and deleted": Case("", f"{WRITES} delete from tags; insert into settings values ('b', 1)"),
    "imported with old dates": Case(
        "", IMPORTS, said="may be newer than the backup: 2 of 4 rows of notes and"
    ),
    "migrated": Case("", "alter table notes add column x; alter table tags rename to labels"),
    "sessions": Case("delete from user_sessions", said="caches, locks and sessions: user_sessions"),
    "excepted": Case("delete from tags", said="excepted tables tags", scope=ComparisonScope(("tag*",))),
    "no sign of age": Case(
        "delete from settings", WRITES, said="may be newer than the backup: 1 of 1 row of"
    ),
    "without the log": Case("cp -p original/db copy", red="1 of 2 rows of notes and 1 of 1 row of tags"),
    "without the log of a busy one": Case("cp -p original/db copy", WRITES, red="db-wal beside it"),
    "without the log and the time": Case("cp original/db copy", WRITES, red="1 of 3 rows of notes"),
    "an emptied table": Case("delete from tags", WRITES, red="1 of 1 row of tags"),
    "the last row": Case("delete from notes where id = 2", WRITES, red="1 of 3 rows of notes"),
    "a table": Case("drop table notes", WRITES, red="the table notes (3 rows)"),
    "other values": Case(
        "update settings set value = '?'", red="differs from data that predates the backup in"
    ),
    "cut short": Case("cp -p original/db copy; truncate -s 8192 copy/db", WRITES, red="BackupInconsistent"),
    "no file": Case("cp /dev/null copy/other", red="BackupLacksFiles"),
}


def run(folder, script):
    subprocess.run(["sh", "-ec", script], cwd=folder, check=True)


@pytest.fixture(scope="module")
def made(tmp_path_factory):
    """All cases share one start. The databases stay open, as their applications keep them."""
    of_files = {name: tmp_path_factory.mktemp("files") for name in OF_FILES}
    of_sqlite = {name: tmp_path_factory.mktemp("sqlite") for name in OF_SQLITE}
    opened = {}
    for name, folder in of_files.items():
        run(folder, f"mkdir original; (cd original; {BEFORE}); {OF_FILES[name].backup}")
    for name, folder in of_sqlite.items():
        run(folder, "mkdir original copy")
        opened[name] = sqlite3.connect(folder / "original/db", isolation_level=None)
        opened[name].executescript(SCHEMA)
    start = sides.next_second()
    for name, folder in of_files.items():
        run(folder, OF_FILES[name].since)
    for name, folder in of_sqlite.items():
        if (backup := OF_SQLITE[name].backup).startswith("cp "):
            run(folder, backup)
        else:
            copy = sqlite3.connect(folder / "copy/db", isolation_level=None)
            copy.execute("pragma synchronous = off")
            opened[name].backup(copy)
            copy.executescript(backup)
            copy.close()
        opened[name].executescript(OF_SQLITE[name].since)
    yield start, of_files, of_sqlite
    for database in opened.values():
        database.close()


def require(case, result):
    assert case.red in sides.lost(result) if case.red else not result.losses, str(result)
    assert case.said in str(result)
    assert "secret" not in str(result)


def state(folder):
    return {file: (file.lstat().st_ctime_ns, file.lstat().st_size) for file in (folder, *folder.rglob("*"))}


@pytest.mark.parametrize("name", OF_FILES)
def test_file_comparison_gives_the_expected_result(made, name):
    folder, case = made[1][name], OF_FILES[name]
    original = sides.original(folder / "original", made[0])
    require(case, files.compare(original, sides.restored(folder / "copy"), original.shell, case.scope))


@pytest.mark.parametrize("name", OF_SQLITE)
def test_sqlite_row_comparison_gives_the_expected_result_and_leaves_the_original(made, name):
    folder, case = made[2][name], OF_SQLITE[name]
    original, before = sides.original(folder / "original", made[0]), state(folder / "original")
    both = trees.list_trees(original, sides.restored(folder / "copy"), original.shell, case.scope)
    require(case, rows.compare_sqlite_rows(original, both))
    assert state(folder / "original") == before


def test_differing_database_bytes_are_not_reported_as_file_loss(made):
    folder = made[2]["whole"]
    original = sides.original(folder / "original", made[0])
    result = files.compare(original, sides.restored(folder / "copy"), original.shell, ComparisonScope())
    assert not result.losses
    assert "only be compared by rows" in str(result)


def test_write_ahead_log_is_applied_as_sqlite_applies_it(tmp_path):
    """It has been restarted, so that old frames follow the new ones, and ends amid a transaction."""
    database = sqlite3.connect(tmp_path / "db", isolation_level=None)
    database.executescript("pragma journal_mode = wal; pragma synchronous = off; create table t (a)")
    database.executemany("insert into t values (?)", [(os.urandom(3000),) for _ in range(60)])
    database.executescript(
        "pragma wal_checkpoint(restart); delete from t where rowid > 50; pragma cache_size = 1"
    )
    database.execute("begin")
    database.execute("delete from t where rowid < 30")
    (copy := tmp_path / "copy").mkdir()
    for name in ("db", "db-wal"):
        shutil.copy(tmp_path / name, copy)
    ours, theirs = sqlite3.connect(":memory:"), sqlite3.connect(copy / "db")
    ours.deserialize(sqlite.apply_wal((copy / "db").read_bytes(), (copy / "db-wal").read_bytes()))
    assert ours.execute("select count(*) from t").fetchone() == (50,)
    assert [*ours.iterdump()] == [*theirs.iterdump()]
    for each in (database, ours, theirs):
        each.close()
