"""What changed, and why, in the terminal."""

from collections.abc import Callable
from pathlib import Path

import pytest

from clusterspec.cli import main
from clusterspec.reports.record.model import Incident, Run, Verdict
from tests.unit.reports.made import at, run, save, scenario

PASS, FAIL = Verdict.PASS, Verdict.FAIL
CAUSE = Incident("worker-dual-ip")


def night(day: int, verdict: Verdict, **more: object) -> Run:
    first = scenario("it resolves", verdict, id="resolves", node="steps/dns.py::test_resolves", seconds=1.0)
    return run(
        first,
        scenario("it answers", id="answers", seconds=float(day)),
        **{"id": f"202512{day:02d}T030000Z-0000", "started": at(86400 * day), **more},
    )


@pytest.fixture
def out(tmp_path: Path) -> Path:
    for day, verdict in enumerate((PASS, PASS, FAIL, FAIL), 1):
        save(tmp_path, night(day, verdict, versions={"etcd": f"3.{day}"}, settings={"vips.api": "10.0.3.1"}))
    return tmp_path


@pytest.fixture
def said(out: Path, capsys: pytest.CaptureFixture[str]) -> Callable[..., str]:
    def ask(*arguments: str, status: int = 0) -> str:
        assert main(["report", arguments[0], "--run-dir", str(out), *arguments[1:]]) == status
        shown = capsys.readouterr()
        return shown.err if status else shown.out

    return ask


def test_the_newest_run_is_compared_with_the_last_green_one(said: Callable[..., str]) -> None:
    assert said("compare").splitlines()[3:] == [
        "Broke",
        "  No known cause (1 scenario)",
        "    it resolves  [resolves]",
        "",
        "Versions",
        "  etcd: 3.2 → 3.4",
    ]


def test_compare_lists_changed_removed_and_new_cluster_objects(out: Path, said: Callable[..., str]) -> None:
    edit = "helm, 2025-12-01T03:00:00Z"
    for day, objects in enumerate(
        (
            {"ConfigMap dns/pdns": edit, "Secret git/admin": edit, "Node a": edit},
            {
                "ConfigMap dns/pdns": "kubectl-edit, 2025-12-05T14:03:00Z",
                "Secret git/key": edit,
                "Node a": edit,
            },
        ),
        5,
    ):
        save(out, night(day, PASS, objects=objects))
    assert said("compare").partition("Cluster\n")[2].splitlines() == [
        "  ConfigMap dns/pdns: changed, kubectl-edit, 2025-12-05T14:03:00Z",
        "  Secret git/admin: gone",
        "  Secret git/key: new, helm, 2025-12-01T03:00:00Z",
    ]
    # A run of an earlier version has no objects: nothing is known of them.
    assert "Cluster" not in said("compare", "20251201")


def test_any_two_runs_are_compared_by_id_or_date(said: Callable[..., str]) -> None:
    shown = said("compare", "2025-12-04", "20251201")
    assert "Recovered\n  it resolves  [resolves]\n" in shown
    assert "etcd: 3.4 → 3.1" in shown
    assert "Nothing differs." in said("compare", "20251204", "20251204")


def test_why_prints_the_history_cause_and_reproduction_command(said: Callable[..., str]) -> None:
    shown = said("why", "RESOLVES")
    for each in (
        "resolves  it resolves\nDNS, test-cluster, lab\n",
        "fail. Red for 2 runs, since 2025-12-13",
        "  2025-12-11  ..xx\n  . pass, x fail\n",
        "Observed:   it did not",
        "Cause:      not known",
        "Reproduce:  clusterspec lab run resolves",
        "  no known cause: 2 runs, the last on 2025-12-14",
    ):
        assert each in shown


def test_why_prints_the_fix_for_a_known_cause(said: Callable[..., str], out: Path) -> None:
    red = scenario("it resolves", FAIL, id="resolves", causes=("worker-dual-ip",))
    save(out, run(red, id="20251205T030000Z-0000", started=at(86400 * 5), incidents=(CAUSE,)))
    shown = said("why", "resolves")
    assert "Cause:      worker-dual-ip (worker-dual-ip)\nFix:        Remove the address" in shown
    assert "has more than one IPv4 address" in said("compare")


def test_why_reports_that_a_scenario_was_never_red(said: Callable[..., str]) -> None:
    shown = said("why", "answers")
    assert "pass. Never red in 4 runs." in shown
    assert "Cause" not in shown


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (("why", "it"), "2 scenarios match “it”. Did you mean answers and resolves?"),
        (("why", "resolvs"), "No scenario matches “resolvs”. Did you mean resolves?"),
        (("why", "zzz"), "No scenario matches “zzz”."),
        (("compare", "2024"), "No run is named 2024. The latest are 20251204T030000Z-0000, "),
        (("compare", "--cluster=x"), "has no run of the cluster x."),
    ],
)
def test_an_unknown_or_ambiguous_argument_gives_a_helpful_error(
    said: Callable[..., str], arguments: tuple[str, ...], message: str
) -> None:
    assert message in said(*arguments, status=4)


def test_compare_uses_a_green_run_with_another_selection(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    save(tmp_path, night(1, PASS, selection="health"))
    save(tmp_path, night(2, FAIL, selection="health"))
    save(tmp_path, night(3, FAIL, selection="smoke"))
    assert main(["report", "compare", "--run-dir", str(tmp_path)]) == 0
    assert "20251201T030000Z-0000" in capsys.readouterr().out.splitlines()[0]


def test_compare_fails_if_there_is_only_one_run(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    save(tmp_path, night(1, FAIL))
    assert main(["report", "compare", "--run-dir", str(tmp_path)]) == 4
    assert "There is no run before 20251201T030000Z-0000" in capsys.readouterr().err
