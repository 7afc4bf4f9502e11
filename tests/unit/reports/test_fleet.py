"""Many clusters on one page: red and silent ones first, each with its history and its cause."""

from pathlib import Path

import pytest

from clusterspec.cli import main
from clusterspec.reports.record.model import Run, Verdict
from tests.unit.reports.made import at, run, save, scenario
from tests.unit.reports.test_page import Page

PASS, FAIL = Verdict.PASS, Verdict.FAIL


def night(cluster: str, day: int, verdict: Verdict = PASS, **more: object) -> Run:
    causes = ("worker-dual-ip",) if verdict is FAIL else ()
    return run(
        scenario("a", verdict, causes=causes),
        scenario("b", chapter="nodes"),
        **{
            "id": f"202512{day:02d}T030000Z-{sum(cluster.encode()):06x}",
            "cluster": cluster,
            "started": at(86400 * day),
            **more,
        },
    )


def shown(out: Path) -> str:
    assert main(["report", "fleet", "--run-dir", str(out)]) == 0
    page = Page((out / "fleet.html").read_text())
    return " ".join(page.text.split())


def test_red_and_stale_clusters_are_listed_first_with_their_cause(tmp_path: Path) -> None:
    for day in (3, 4):
        for cluster in ("berlin", "oslo"):
            save(tmp_path, night(cluster, day, FAIL if (cluster, day) == ("oslo", 4) else PASS))
    save(tmp_path, night("quito", 2))
    said = shown(tmp_path)
    assert "1 of 3 clusters is red" in said
    assert "1 cluster had no run in the last 26 hours before 2025-12-14 21:04 UTC." in said
    assert "Causes by number of clusters 1A network interface of the node" in said
    rows = said[said.index("Last run") :]
    assert (
        rows.index("oslo lab 1 of 2red in 1 of 2 runsDNSA network")
        < rows.index("quito lab 2")
        < rows.index("berlin")
    )


def test_unreached_scenarios_and_runs_with_faults_are_ignored(tmp_path: Path) -> None:
    save(tmp_path, night("berlin", 3))
    save(tmp_path, night("berlin", 4, Verdict.NOT_RUN, finished=""))
    save(tmp_path, night("berlin", 5, FAIL, faults=("api_down",)))
    assert "No cluster is red 1 green cluster" in shown(tmp_path)


def test_a_cluster_links_to_its_report(tmp_path: Path) -> None:
    saved = save(tmp_path, night("berlin", 3))
    assert main(["report", str(tmp_path)]) == 0
    shown(tmp_path)
    assert f'<a href="runs/{saved.name}/index.html">berlin</a>' in (tmp_path / "fleet.html").read_text()


def test_the_fleet_page_shows_a_notice_if_no_run_has_a_result(tmp_path: Path) -> None:
    save(tmp_path, run(scenario("a", Verdict.NOT_RUN), finished=""))
    assert "No run has a result yet" in shown(tmp_path)


def test_an_unwritable_fleet_page_gives_a_one_line_error(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "fleet.html").mkdir()
    assert main(["report", "fleet", "--run-dir", str(tmp_path)]) == 4
    assert len(capsys.readouterr().err.splitlines()) == 1
