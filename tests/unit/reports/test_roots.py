"""A run with seven faults at once: the page begins with seven causes, and each red scenario is under one of them."""

from pathlib import Path

import pytest

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.evaluation.roots import RootCause, group_by_root_cause, list_run_reasons
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation, evaluate_run
from clusterspec.reports.pages import html
from clusterspec.reports.record.model import Incident, Observation, Run, Verdict
from clusterspec.runner.evidence.causes import reanalyze_causes
from tests.unit.reports import seven_faults
from tests.unit.reports.made import run, scenario, step

Found = tuple[Run, RunEvaluation, tuple[RootCause, ...], Path]


@pytest.fixture(scope="module")
def seven(tmp_path_factory: pytest.TempPathFactory) -> Found:
    folder = tmp_path_factory.mktemp("run")
    made = reanalyze_causes(seven_faults.made(folder), folder)
    judged = evaluate_run(made)
    return made, judged, group_by_root_cause(made, judged), folder


def test_seven_faults_give_seven_root_causes_with_the_most_widespread_first(seven: Found) -> None:
    _, judged, found, _ = seven
    slugs = [each.incident.slug if each.incident else each.title for each in found]
    assert slugs[0] == seven_faults.CAUSES[0]
    assert sorted(slugs) == sorted(seven_faults.CAUSES)
    assert sum(len(each.results) for each in found) == sum(each.red for each in judged.results)
    assert len(found[0].consequences) > 80


def test_failed_clean_ups_are_counted_under_their_cause(seven: Found) -> None:
    made, judged, found, _ = seven
    assert found[0].clean_ups == len(made.problems) > 80
    assert list_run_reasons(judged, found) == ()


def test_the_page_of_three_hundred_red_scenarios_is_small(tmp_path: Path) -> None:
    many = seven_faults.made(tmp_path, tuple(f"application {number}" for number in range(13)))
    judged = evaluate_run(many)
    assert sum(each.red for each in judged.results) > 300
    page = html.render(many, judged, tmp_path, Redactor())
    assert len(page.encode()) < 5_000_000


def test_failures_without_a_known_cause_are_listed_separately_with_their_commands() -> None:
    one, other = (scenario(name, Verdict.FAIL, node=f"steps/a.py::test_{name}") for name in "ab")
    made = run(one, other)
    assert [(each.incident, each.command) for each in group_by_root_cause(made, evaluate_run(made))] == [
        (None, "clusterspec lab run steps/made.py::a"),
        (None, "clusterspec lab run steps/made.py::b"),
    ]


def test_scenarios_unobservable_from_one_vantage_point_share_a_root_cause() -> None:
    def unseen(what: str) -> dict[str, object]:
        fields = {"what": what, "vantage": "the VPS", "because": "no answer"}
        return {"type": "CannotObserve", "fields": fields}

    hidden = [
        scenario(
            name, Verdict.UNKNOWN, steps=(step("Given a", Verdict.UNKNOWN, error=name, fact=unseen(name)),)
        )
        for name in "ab"
    ]
    made = run(*hidden)
    (found,) = group_by_root_cause(made, evaluate_run(made))
    assert found.title == "No observation was possible from the VPS: no answer."
    assert len(found.results) == 2


def test_a_consequence_is_grouped_under_its_cause() -> None:
    cause = Incident("broken", cause="It is broken", cure="Mend it", reproduce="pytest --fault broken")
    shows, follows = (
        scenario("a", Verdict.FAIL, causes=("broken",)),
        scenario("b", Verdict.UNKNOWN, root="broken"),
    )
    made = run(shows, follows, incidents=(cause,))
    (found,) = group_by_root_cause(made, evaluate_run(made))
    assert (found.title, found.command) == ("It is broken", "pytest --fault broken")
    assert ([len(found.shown), len(found.consequences)]) == [1, 1]


def test_the_page_shows_the_whole_observation_and_no_assertion_source_code(tmp_path: Path) -> None:
    said = "test.example.org: certificate of CN=a default; " * 20
    seen = (Observation("the certificates", said),)
    red = step("Then each website names itself", Verdict.FAIL, error=said, observed=said, observations=seen)
    made = run(scenario("a", Verdict.FAIL, steps=(red,)))
    page = html.render(made, evaluate_run(made), tmp_path, Redactor())
    assert said.strip() in page
    assert "assert " not in page
