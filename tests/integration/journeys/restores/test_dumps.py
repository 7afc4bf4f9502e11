"""Which file is the dump, and whether it is whole."""

import gzip
import os

import pytest

from clusterspec.core.findings.finding import Found
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.restores import dumps
from clusterspec.journeys.restores.model import CannotDrill
from tests.unit.journeys.restores.paper import local_shell

PLAN = Ref("CronJob", "shop", "dump")
SHELL = local_shell(PATH=os.environ["PATH"])
ROWS = b"INSERT INTO t VALUES (1);\n" * 200
MARIADB = b"-- MariaDB dump 10.19\n--\n-- Host: db    Database: shop\n" + ROWS
ONE = b"--\n-- PostgreSQL database dump\n--\n" + ROWS + b"-- PostgreSQL database dump complete\n"
ALL = b"--\n-- PostgreSQL database cluster dump\n--\n" + ONE


def whole(folder, content):
    (folder / "dump").write_bytes(content)
    return dumps.verify_dump(SHELL, PLAN, str(folder), "dump")


@pytest.mark.parametrize(
    ("content", "expected"),
    [
        (MARIADB + b"-- Dump completed on 2030-01-01\n", ("mariadb", "shop", "cat")),
        (gzip.compress(ONE), ("postgresql", "", "gzip -dc")),
        (ALL + b"-- PostgreSQL database cluster dump complete\n", ("postgresql", "", "cat")),
    ],
    ids=["mariadb", "gzip", "dumpall"],
)
def test_complete_dump_is_recognized_with_its_engine_and_compression(tmp_path, content, expected):
    dump = whole(tmp_path, content)
    assert (dump.engine, dump.database, dump.unpack) == expected


@pytest.mark.parametrize(
    ("content", "reason"),
    [
        pytest.param(MARIADB, "DumpTruncated", id="between two statements"),
        pytest.param(gzip.compress(MARIADB), "DumpTruncated", id="before it was packed"),
        pytest.param(gzip.compress(ONE)[:-6], "DumpTruncated", id="after it was packed"),
        pytest.param(ALL, "DumpTruncated", id="between two databases"),
        pytest.param(gzip.compress(b""), "BackupEmpty", id="nothing was packed"),
    ],
)
def test_truncated_dump_is_a_finding(tmp_path, content, reason):
    with pytest.raises(Found, match=f"CronJob shop/dump: {reason}"):
        whole(tmp_path, content)


def test_a_dump_without_completion_markers_cannot_be_tested(tmp_path):
    with pytest.raises(CannotDrill):
        whole(tmp_path, ROWS)


def test_the_newest_dump_in_a_folder_is_selected(tmp_path):
    for seconds, name in enumerate(("wiki 1.sql.gz", "wiki 2.sql.gz", "shop.sql", "log.txt"), 1):
        (tmp_path / name).write_text("x")
        os.utime(tmp_path / name, (seconds, seconds))
    assert dumps.find_newest_dump(SHELL, PLAN, str(tmp_path)) == ("shop.sql", 3, 1)
    assert dumps.find_newest_dump(SHELL, PLAN, str(tmp_path), "wiki*")[0] == "wiki 2.sql.gz"
