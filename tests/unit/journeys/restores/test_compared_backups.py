"""When a backup began, what it is told to leave out, and how a comparison is reported."""

from dataclasses import replace
from datetime import datetime

import pytest

from clusterspec.check.health.backups.model import Copied
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.restores.comparison import questions, rules, selection, starts, trees
from clusterspec.journeys.restores.comparison.result import Comparison, ComparisonScope
from clusterspec.journeys.restores.model import CannotDrill
from clusterspec.probes.outcomes import CannotObserve
from tests.unit.check.health.backups import objects
from tests.unit.journeys.restores.paper import Paper
from tests.unit.journeys.restores.test_drill import PASSWORD, SOURCE, restic, shop

__all__ = ["shop"]


def restored(site, options="", *mounts):
    command = ["sh", "-c", f"restic backup /data --host web {options}"]
    objects.cron_job(site, "backup", SOURCE, *mounts, command=command, env=[PASSWORD], backs_up="data")
    paper = Paper(site, restic())
    paper.drill.restore("shop/data")
    return paper


@pytest.mark.parametrize(
    ("runs", "began"),
    [
        pytest.param([("01:20", "02:10")], "2030-01-01T01:20", id="its dump has taken long"),
        pytest.param([("00:20", "00:30")], "2029-12-31T20:00", id="its Job is gone"),
        pytest.param(
            [("01:59", "02:01"), ("03:00", "03:01")], "2030-01-01T03:00", id="the last has stored nothing"
        ),
    ],
)
def test_backup_start_time_is_derived_from_its_job_run(shop, runs, began):
    copy = restored(shop).drill.copy
    job, data = Ref("Job", "shop", "backup-1"), copy.origin.data.ref
    copied = tuple(Copied(data, job, *(f"2030-01-01T{time}:00Z" for time in run)) for run in runs)
    copy = replace(
        copy, origin=replace(copy.origin, backup=replace(copy.origin.backup, copied=copied, last_success=""))
    )
    assert (
        0
        <= datetime.fromisoformat(f"{began}Z").timestamp() - starts.find_backup_start(copy).seconds
        <= starts.CLOCK_SKEW_SECONDS
    )


@pytest.mark.parametrize(
    ("options", "excluded"),
    [
        ("", []),
        ("--exclude=/data/logs -e '*.bak'", ["/logs/today", "/notes/A.bak"]),
        ("--exclude /logs", []),
        ("--exclude data/notes", ["/notes/A.bak", "/notes/logs"]),
        ("--exclude logs", ["/logs/today", "/notes/logs"]),
        ("--exclude '/data/**/logs'", ["/logs/today", "/notes/logs"]),
        ("--iexclude 'a.*'", ["/notes/A.bak"]),
        ("--exclude-file /etc/backup/excluded", ["/notes/A.bak"]),
        ("--exclude-file /data/.ignore", ["/logs/today", "/notes/A.bak", "/notes/logs"]),
    ],
)
def test_exclude_patterns_are_read_from_backup_options(shop, options, excluded):
    shop.add("ConfigMap", "backup", data={"excluded": "# logs\n\n*.bak\n"})
    settings = (
        {"name": "settings", "configMap": {"name": "backup"}},
        {"name": "settings", "mountPath": "/etc/backup"},
    )
    paper = restored(shop, options, settings)
    patterns = selection.read_exclusions(paper.site, paper.drill.copy).files
    assert [
        path for path in ("/logs/today", "/notes/A.bak", "/notes/logs") if trees.matches_path(path, patterns)
    ] == excluded


def test_size_marker_file_and_table_exclusions_are_read(shop):
    paper = restored(
        shop, "--exclude-larger-than 2M --exclude-if-present .skip; mysqldump --ignore-table=shop.log"
    )
    assert selection.read_exclusions(paper.site, paper.drill.copy) == selection.BackupExclusions(
        (), (".skip",), 2**21, ("shop.log",), dumps=True
    )


def test_data_loss_is_a_backup_problem_and_an_uncertain_difference_is_a_warning(shop):
    drill = restored(shop).drill
    assert [found.level for found in Comparison("files", "", 1, doubts=["a"]).findings(drill)] == ["warning"]
    with pytest.raises(CannotObserve, match="unreadable"):
        Comparison("files", "", doubts=["unreadable"]).findings(drill)
    assert not drill.is_refuted
    (found,) = Comparison("files", "", losses=[(rules.BACKUP_LACKS_FILES, "a is missing")]).findings(drill)
    assert (found.object, found.level, drill.is_refuted) == (
        Ref("CronJob", "shop", "backup"),
        "problem",
        True,
    )


def test_file_comparison_is_refused_if_the_original_has_no_shell(shop):
    with pytest.raises(CannotDrill, match="cannot be compared with its copy: no container"):
        questions.compare_files(restored(shop).drill, ComparisonScope())
