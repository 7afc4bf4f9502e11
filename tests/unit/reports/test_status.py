"""The pages for readers without access to the reports say whether it works, and nothing else."""

import re
from dataclasses import replace
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.pages import status, templating
from clusterspec.reports.record.chapters import TITLES
from clusterspec.reports.record.model import Cause, Run, Verdict
from tests.unit.reports.demonstration import demonstration
from tests.unit.reports.made import at, earlier, run, scenario
from tests.unit.reports.test_page import Page

BEFORE = "20251209T210411Z-0001"
ADDRESS = re.compile(r"\d+\.\d+\.\d+\.\d+|[0-9a-f]*::[0-9a-f]|\w\.(?:com|org|example)\b")


def words(made: Run, *history: Run) -> str:
    judged = evaluate_run(made, [earlier(each) for each in history])
    shown = Page(status.render(made, judged, Path("nowhere"), Redactor()))
    assert all(each.startswith("#i-") for each in shown.sources + shown.links)
    return " ".join(shown.text.split())


def badge(made: Run, *history: Run) -> str:
    judged = evaluate_run(made, [earlier(each) for each in history])
    (title,) = ET.fromstring(status.render_badge(made, judged, Path("nowhere"), Redactor())).iter(
        "{http://www.w3.org/2000/svg}title"
    )
    return title.text or ""


def test_status_page_and_badge_contain_no_evidence_scenario_names_or_addresses(tmp_path: Path) -> None:
    made = demonstration(tmp_path, Redactor())
    judged = evaluate_run(made, [earlier(run(*made.scenarios, id=BEFORE))])
    for document in (status.render, status.render_badge):
        said = document(made, judged, tmp_path, Redactor())
        assert ADDRESS.findall(said.replace("www.w3.org", "")) == []
        assert [each.name for each in made.scenarios if each.name in said] == []
    # Every word comes from the template, the titles of chapters or the name of the cluster.
    shown = Page(status.render(made, judged, tmp_path, Redactor())).text
    templates = Path(templating.__file__).with_name("templates")
    own = " ".join(
        [
            *((templates / f"{each}.html.j2").read_text() for each in ("status", "parts")),
            *TITLES.values(),
            made.cluster,
        ]
    )
    assert set(re.findall(r"[^\W\d]+", shown)) <= set(re.findall(r"[^\W\d]+", own)) | {
        "runs",
        "parts",
        "have",
    }


def test_a_cluster_name_that_is_an_address_or_hostname_is_hidden() -> None:
    assert "10.0.3.1" not in words(run(scenario("a"), cluster="10.0.3.1"))
    assert badge(run(scenario("a"), cluster="k8s.example.org")) == "The cluster: 1 scenario passes"


def test_each_tested_category_shows_its_state_and_pass_rate() -> None:
    now = run(
        scenario("a", Verdict.FAIL),
        scenario("b", chapter="nodes"),
        scenario("c", Verdict.PLANNED, chapter="planned"),
    )
    said = words(now, run(scenario("a"), scenario("b", chapter="nodes"), id=BEFORE))
    assert "1 of 2 parts has a problem" in said
    assert "Nodes works tested 2025-12-10 21:04 UTC 100 % of 2 tests DNS has a problem" in said
    assert "since 2025-12-10 21:04 UTC 50 % of 2 tests" in said
    assert "Planned" not in said


def test_a_green_run_is_shown_as_working() -> None:
    assert "Everything tested works DNS works" in words(run(scenario("a")))
    assert badge(run(scenario("a"), scenario("b"))) == "test-cluster: 2 scenarios pass"


@pytest.mark.parametrize(
    ("other", "page", "label"),
    [
        ({"faults": ("api_down",)}, "Everything tested works", "1 scenario passes"),
        ({"finished": ""}, "1 of 1 part has a problem", "0 of 1 pass"),
        ({"interrupted": "Ctrl-C"}, "1 of 1 part has a problem", "0 of 1 pass"),
        ({"selection": "-k a"}, "1 of 1 part has a problem", "0 of 1 pass"),
    ],
)
def test_only_a_run_with_an_injected_fault_leaves_an_earlier_green_status(other, page, label) -> None:
    now, before = run(scenario("a", Verdict.FAIL), **other), run(scenario("a"), id=BEFORE)
    assert page in words(now, before)
    assert badge(now, before) == f"test-cluster: {label}"


@pytest.mark.parametrize("other", [{"finished": ""}, {"selection": "-k a"}])
def test_an_unfinished_or_partial_run_does_not_clear_a_red_status(other) -> None:
    now, before = run(scenario("a"), **other), run(scenario("b", Verdict.FAIL), id=BEFORE)
    assert "1 of 1 part has a problem" in words(now, before)
    assert badge(now, before) == "test-cluster: 1 of 2 pass"


def test_an_unfinished_run_is_not_green_although_its_scenarios_passed_before() -> None:
    now, before = run(scenario("a", Verdict.NOT_RUN), finished=""), run(scenario("a"), id=BEFORE)
    assert "The newest test has no result DNS works" in words(now, before)
    assert badge(now, before) == "test-cluster: no result"


def test_a_known_failure_is_neither_green_nor_red() -> None:
    accepted = Cause("Pod a/b", "CrashLoopBackOff", accepted="until May")
    made = run(scenario("a"), scenario("b", Verdict.FAIL, diagnosis=(accepted,)))
    assert "No new problem, but 1 known failure DNS 1 known failure" in words(made)
    assert badge(made) == "test-cluster: 1 scenario passes, 1 known failure"


def test_an_old_result_is_stale_and_not_counted() -> None:
    old = run(scenario("b", chapter="nodes"), id=BEFORE, started=at(-30 * 3600))
    now = run(scenario("a"), selection="-k a")
    assert "Nodes worked tested 2025-12-09 15:04 UTC (stale) DNS works" in words(now, old)
    assert badge(now, old) == "test-cluster: 1 scenario passes"
    assert "stale" not in words(now, replace(old, started=at(-25 * 3600)))


def test_the_status_has_no_result_until_the_first_run_finishes() -> None:
    made = run(scenario("a", Verdict.NOT_RUN), finished="")
    assert "The newest test has no result" in words(made)
    assert badge(made) == "test-cluster: no result"


def test_a_run_level_problem_is_shown_as_a_failed_test() -> None:
    assert "The last test did not succeed" in words(run(scenario("a"), problems=("x",)))
