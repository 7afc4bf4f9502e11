"""Regressed or flapping: Fisher's exact test, with the values that textbooks and R give."""

import pytest

from clusterspec.reports.evaluation.trends import (
    FLAPPING,
    REGRESSED,
    classify_scenario_trend,
    classify_trend,
    compute_fisher_p_value,
)
from clusterspec.reports.record.model import UNFINISHED, Verdict
from tests.unit.reports.made import earlier, run, scenario

R, G = True, False


@pytest.mark.parametrize(
    ("table", "expected"),
    [
        ((3, 1, 1, 3), 0.4857),  # the lady tasting tea
        ((8, 2, 1, 5), 0.03497),
        ((1, 9, 11, 3), 0.002759),
        ((2, 10, 15, 3), 0.0005367),
        ((0, 14, 0, 30), 1.0),
        ((14, 0, 0, 0), 1.0),
    ],
)
def test_fisher_p_values_match_reference_values(table: tuple[int, int, int, int], expected: float) -> None:
    assert compute_fisher_p_value(*table) == pytest.approx(expected, rel=1e-3)


@pytest.mark.parametrize(
    ("reds", "kind"),
    [
        ([R] * 13, ""),  # too few runs for a statement
        ([G] * 44, ""),
        ([G] * 43 + [R], ""),
        ([G] * 41 + [R] * 3, ""),  # p = 0.027
        ([G] * 40 + [R] * 4, REGRESSED),  # p = 0.0074
        ([G, R] * 22, FLAPPING),
        ([R] * 44, ""),
        ([G] * 10 + [R] + [G] * 30 + [R] * 2 + [G], FLAPPING),
        ([R] * 30 + [G] * 14, ""),
        ([G] * 30 + [R, G] * 7, REGRESSED),
        ([R] * 4 + [G] * 10, ""),
        ([G] * 10 + [R, G, R, G], FLAPPING),
    ],
)
def test_a_verdict_history_is_classified_as_regressed_flapping_or_neither(
    reds: list[bool], kind: str
) -> None:
    assert classify_trend(reds).kind == kind


def test_a_trend_is_described_in_a_sentence_with_its_counts() -> None:
    assert str(classify_trend([G] * 40 + [R] * 4)) == (
        "Regressed: red in 4 of the last 14 runs and in 0 of the 30 before (p = 0.0074)."
    )
    assert str(classify_trend([G] * 10 + [R, G, R, G])) == "Flapping: red in 2 of the last 14 runs."
    assert str(classify_trend([])) == ""


def test_runs_that_did_not_evaluate_the_scenario_are_excluded_from_its_trend() -> None:
    name = scenario("a").id
    held = [earlier(run(scenario("a")))] * 13
    assert classify_scenario_trend(name, held).runs == 0
    assert classify_scenario_trend(name, held, Verdict.FAIL).runs == 14
    assert classify_scenario_trend(name, held, Verdict.NOT_RUN).runs == 0
    stopped = earlier(run(scenario("a", Verdict.UNKNOWN, reason=UNFINISHED), interrupted="Ctrl-C"))
    assert classify_scenario_trend(name, [*held, stopped]).runs == 0
