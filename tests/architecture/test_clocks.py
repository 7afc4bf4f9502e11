"""What judges gets its time from the snapshot or the record, and no verdict depends on the machine's zone."""

import ast
import re
from fnmatch import fnmatchcase

import pytest

from tests.architecture.code import modules

JUDGES = (
    "clusterspec/core/findings/*",
    "clusterspec/check/health/*",
    "clusterspec/core/kube/*",
    "clusterspec/check/tracing/*",
    "clusterspec/check/diagnosis/causes.py",
    "clusterspec/check/diagnosis/*_issues.py",
    "clusterspec/probes/*/rules.py",
    "clusterspec/reports/evaluation/run_evaluation.py",
    "clusterspec/bootstrap/repository/analysis/*",
    "clusterspec/bootstrap/repository/rules/*",
    "clusterspec/bootstrap/repository/simulation/*",
)
DATE_A_SNAPSHOT = {
    "clusterspec/check/health/snapshots/live.py",
    "clusterspec/check/health/snapshots/files.py",
}
"""Where neither the server nor an object tells the time."""
MAKE_A_SNAPSHOT = {"Snapshot", "snapshot_from_objects"}
IN_LOCAL_TIME = {
    "clusterspec/nightly/night.py",  # the fault of the owner's day
    "clusterspec/target/programs/cache.py",  # checks an entry once a day
    "clusterspec/reports/text/console.py",  # "since 14:02"
}
CLOCKS = {"datetime.now", "datetime.utcnow", "datetime.today", "date.today", "time.time", "time.time_ns"}
LOCAL = {"datetime.today", "date.today", "time.localtime", "time.mktime", "time.ctime", "time.strftime"}
SUSPECT = re.compile(r"\.(now|utcnow|today|astimezone)\b|\btime\.|from time ")
"""To parse every module would take ten seconds."""


def _name(node: ast.AST) -> str:
    """`dt.datetime.now` is "datetime.now"."""
    if isinstance(node, ast.Attribute):
        return f"{getattr(node.value, 'id', getattr(node.value, 'attr', ''))}.{node.attr}"
    return getattr(node, "id", "")


def clock_reads(tree: ast.AST) -> list[ast.AST]:
    """But for those that give a new snapshot its time."""
    calls = [node for node in ast.walk(tree) if isinstance(node, ast.Call)]
    allowed = {
        node
        for call in calls
        if _name(call.func).rpartition(".")[2] in MAKE_A_SNAPSHOT
        for node in ast.walk(call)
    }
    return [
        node
        for node in ast.walk(tree)
        if (isinstance(node, ast.ImportFrom) and node.module == "time")
        or (isinstance(node, ast.Attribute) and _name(node) in CLOCKS and node not in allowed)
    ]


def local_times(tree: ast.AST) -> list[ast.AST]:
    """Ruff's rules DTZ refuse the other ways to a time without a zone."""
    return [
        node
        for node in ast.walk(tree)
        if isinstance(node, ast.Call)
        and isinstance(node.func, ast.Attribute)
        and len(node.args) + len(node.keywords) <= (node.func.attr != "astimezone")
        and (node.func.attr == "astimezone" or (_name(node.func) in LOCAL and _is_module(node.func, tree)))
    ]


def _is_module(function: ast.Attribute, tree: ast.AST) -> bool:
    """A variable may be called `time` too."""
    imported = (alias.name for node in ast.walk(tree) if isinstance(node, ast.Import) for alias in node.names)
    return not _name(function).startswith("time.") or "time" in imported


def test_evaluation_code_does_not_read_the_system_clock() -> None:
    every = modules()
    judges = {pattern: [each for each in every if fnmatchcase(each.name, pattern)] for pattern in JUDGES}
    assert all(judges.values())
    wrong = [
        module.place(node)
        for found in judges.values()
        for module in found
        if module.name not in DATE_A_SNAPSHOT and SUSPECT.search(module.text)
        for node in clock_reads(module.tree)
    ]
    assert wrong == [], "use snapshot.taken or snapshot.age"


def test_only_listed_modules_use_local_time() -> None:
    suspects = (each for each in modules() if any(map(each.text.count, (*LOCAL, "astimezone"))))
    assert {module.name for module in suspects if local_times(module.tree)} <= IN_LOCAL_TIME


@pytest.mark.parametrize(
    ("code", "reads", "local"),
    [
        ("dt.datetime.now(UTC) - then", 1, 0),
        ("field(default_factory=time.time)", 1, 0),
        ("from time import time", 1, 0),
        ("date.today()", 1, 1),
        ("then.astimezone()", 0, 1),
        ("import time; time.strftime('%F')", 0, 1),
        ("health.Snapshot(items, datetime.now(UTC), {})", 0, 0),
        ("time.astimezone(UTC), time.strftime('%F')", 0, 0),
    ],
)
def test_clock_reads_and_local_times_are_detected(code: str, reads: int, local: int) -> None:
    assert (len(clock_reads(ast.parse(code))), len(local_times(ast.parse(code)))) == (reads, local)
