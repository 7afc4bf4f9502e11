"""`clusterspec backups` on a file, the memory of former backups, and the section of the report."""

import json
from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec import cli
from clusterspec.check import health
from clusterspec.check.health.backups import memory
from clusterspec.cli.results import check_result
from clusterspec.core.text import sanitize_text
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.pages import backups, check_page
from clusterspec.reports.record.model import Observation, Run, Scenario, Verdict
from clusterspec.reports.text.console import Style
from tests.apiserver.site import Site
from tests.unit.check.health.backups import objects
from tests.unit.check.health.backups.objects import DAY, taken


@pytest.fixture
def shop(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    site = Site("shop")
    site.add("Namespace", "kube-system", metadata={"uid": "the-cluster"})
    objects.stored(site)
    return site


def command(site, capsys, *options):
    health.save(taken(site), path := Path("snapshot.json"))
    status = cli.main(["backups", "--snapshot", str(path), *options])
    printed = capsys.readouterr()
    return status, printed.out + printed.err


def test_the_command_prints_the_table_as_text_and_as_json(shop, capsys):
    objects.claim(shop, "cache")
    objects.volsync(shop, last=10 * DAY)
    status, text = command(shop, capsys)
    lines = [" ".join(line.split()) for line in text.splitlines()]
    assert status == 1
    assert lines[0] == "snapshot.json: 1 of 2 volumes has no backup; 1 failing; 1 problem"
    assert "shop/data web 5Gi failing VolSync web 0 3 * * * 10 days ago" in lines
    document = json.loads(command(shop, capsys, "--output", "json")[1])
    assert [(row["name"], row["state"]) for row in document["data"]] == [
        ("cache", "no backup"),
        ("data", "failing"),
    ]
    assert [problem["reason"] for problem in document["problems"]] == ["Overdue"]


@pytest.mark.parametrize("name", ["cache", "prometheus-kube-prometheus-stack-db-prometheus-0"])
@pytest.mark.parametrize("width", [64, 80, 120])
def test_terminal_output_is_coloured_and_fits_the_width(shop, capsys, monkeypatch, name, width):
    objects.claim(shop, name)
    objects.volsync(shop, last=10 * DAY)
    monkeypatch.setattr(Style, "for_stream", lambda _stream: Style(colours=True, width=width))
    coloured = command(shop, capsys)[1]
    lines = sanitize_text(coloured).splitlines()
    assert "\x1b[1;31mfailing" in coloured
    assert max(map(len, lines)) <= width
    assert any(line.startswith(f"shop/{name}") for line in lines)
    assert "  Next: kubectl -n shop describe replicationsource/web" in lines
    assert "PROVEN" not in coloured
    assert ("SCHEDULE" in coloured) is (width > 64)


@pytest.mark.parametrize(
    ("promise", "expected", "words"),
    [
        (
            'data = "shop/*"\nmax_age = "26h"',
            1,
            "it has no backup; `cluster.promised_backups` requires one that is at most 26 h old",
        ),
        ('data = "shop/*"\nmax_age = "daily"', 4, "promised_backups"),
        ('data = "photos"\nmax_age = "26h"', 4, "promised_backups"),
    ],
)
def test_an_unmet_or_invalid_requirement_in_a_file_sets_the_exit_status(
    shop, capsys, tmp_path, promise, expected, words
):
    assert command(shop, capsys)[0] == 0
    (tmp_path / "promises.toml").write_text(f"[[cluster.promised_backups]]\n{promise}\n")
    status, text = command(shop, capsys, "--accepted", "promises.toml")
    assert (status, words in text) == (expected, True), text


def reasons(site, out, *forget):
    return [
        finding.reason
        for finding in health.list_confirmed_findings(memory.sync_backup_history(taken(site), out, forget))
    ]


def test_a_removed_backup_is_reported_until_it_is_forgotten(shop, tmp_path):
    source = objects.volsync(shop)
    assert reasons(shop, tmp_path) == []
    shop.items.remove(source)
    assert reasons(shop, tmp_path) == reasons(shop, tmp_path) == ["BackupRemoved"]
    assert reasons(shop, tmp_path, "shop/data") == reasons(shop, tmp_path) == []


def test_backup_history_is_kept_per_cluster(shop, tmp_path):
    source = objects.volsync(shop)
    reasons(shop, tmp_path)
    shop.items.remove(source)
    shop.item("Namespace")["metadata"]["uid"] = "another"
    assert reasons(shop, tmp_path) == []


@pytest.mark.parametrize(("content", "is_kept"), [("{", False), ('{"schema": 2}', True)])
def test_a_corrupt_history_file_is_replaced_and_a_newer_schema_is_kept(shop, tmp_path, content, is_kept):
    objects.volsync(shop)
    reasons(shop, tmp_path)
    (file,) = (tmp_path / memory.FOLDER).iterdir()
    file.write_text(content)
    assert reasons(shop, tmp_path) == []
    assert (file.read_text() == content) is is_kept


def test_the_check_page_includes_the_backup_table(shop):
    objects.volsync(shop, trigger={"schedule": "<b>"})
    run = check_result.evaluate_snapshot(taken(shop), (), Run("id", "home", "", "2030-01-01T00:00:00Z"))
    section = (
        check_page.render(run, evaluate_run(run))
        .partition('<section id="backups"')[2]
        .partition("</section>")[0]
    )
    assert "shop/data" in section
    assert "VolSync: ReplicationSource shop/web, <code>&lt;b&gt;</code>" in section


@pytest.mark.parametrize(("verdict", "is_shown"), [(Verdict.PASS, True), (Verdict.UNKNOWN, False)])
def test_the_report_shows_only_passed_restore_tests_of_its_run(shop, verdict, is_shown):
    objects.volsync(shop)
    run = check_result.evaluate_snapshot(taken(shop), (), Run("id", "home", "", "2030-01-01T00:00:00Z"))
    fact = {"data": ["PersistentVolumeClaim shop/data"], "seconds": 41.6}
    proof = Observation(backups.RESTORE_PASSED_OBSERVATION, "", at="2030-01-01T00:05:00Z", fact=fact)
    drill = Scenario("web-restore", "Restores", "It is restored", verdict, observations=(proof,))
    run = replace(run, scenarios=(*run.scenarios, drill))
    page = check_page.render(run, evaluate_run(run))
    assert ('</time>, in 42 s <span class="soft">web-restore</span>' in page) is is_shown


@pytest.mark.parametrize(
    ("command", "words"),
    [(["backups"], "DATA"), (["without", "kubernetes.io/hostname"], "without kubernetes.io")],
)
def test_backups_and_without_commands_accept_the_example_snapshot(
    monkeypatch, tmp_path, capsys, command, words
):
    monkeypatch.chdir(tmp_path)
    cli.main([*command, "--snapshot", "example"])
    assert words in capsys.readouterr().out
