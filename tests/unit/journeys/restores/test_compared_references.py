"""An undated row takes its age from the row that it refers to, as Gitea's link to an SSO account does."""

import contextlib
import sqlite3

import pytest

from clusterspec.journeys.restores.comparison import sqlite, tables
from clusterspec.journeys.restores.comparison.result import Comparison, ComparisonScope

START = 1_700_000_000
SCHEMA = """
create table user (id integer primary key autoincrement, created_unix integer);
create table external_login_user (external_id text primary key, user_id integer, login_source_id integer);
insert into user values (1, 1600000000);
"""


@pytest.mark.parametrize(
    ("user_id", "created", "is_doubted"),
    [
        pytest.param(2, START + 60, False, id="new user"),
        pytest.param(1, START + 60, True, id="user in the backup"),
        pytest.param(2, START - 60, True, id="missing user with an old date"),
        pytest.param(3, START + 60, True, id="no such user"),
    ],
)
def test_a_row_missing_from_the_backup_is_expected_only_if_its_parent_row_is_new(
    user_id: int, created: int, *, is_doubted: bool
) -> None:
    with contextlib.closing(sqlite3.connect(":memory:", isolation_level=None)) as database:
        database.executescript(SCHEMA)
        backup = sqlite._read_tables(database.serialize())
        database.execute("insert into user values (2, ?)", (created,))
        database.execute("insert into external_login_user values ('subject', ?, 2)", (user_id,))
        original = sqlite._read_tables(database.serialize())
    assert original
    assert backup
    result = Comparison("rows", "")
    tables.compare(
        tables.DatabasePair("gitea.db", original, backup, START, has_one_writer=True),
        ComparisonScope(),
        result,
    )
    assert ("external_login_user" in str(result.doubts), result.losses) == (is_doubted, [])
