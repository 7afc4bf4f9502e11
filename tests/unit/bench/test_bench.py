"""How the figures are computed."""

from bench import logins
from bench.outage import outage
from clusterspec.target.events import Outcome, PhaseEvent


def phase(unit: str, started: float, seconds: float, build: str = "b") -> PhaseEvent:
    return PhaseEvent(build, "02-services", unit, started, seconds, Outcome.READY)


def test_the_critical_path_follows_the_dependency_that_was_ready_last() -> None:
    found = [phase("vault", 0, 5), phase("provider", 0, 9), phase("secrets", 5, 1), phase("gitea", 9, 4)]
    needs = {"gitea": ("provider", "secrets", "of another layer"), "secrets": ("vault",)}
    assert list(logins.find_critical_path({each.unit: each for each in found}, needs, "gitea")) == [
        "provider",
        "gitea",
    ]


def test_build_with_the_most_units_is_selected_as_the_full_build() -> None:
    found = logins.select_full_build(
        [phase("a", 0, 1, "one"), phase("b", 1, 1, "one"), phase("a", 9, 1, "two")]
    )
    assert {name: each.started for name, each in found.items()} == {"a": 0, "b": 1}


def test_outage_is_measured_between_successful_responses() -> None:
    answers = [(0.0, 0.1, True), (1.0, 2.0, False), (1.5, 2.5, False), (3.0, 3.2, True), (4.0, 4.1, True)]
    assert outage(answers) == 3.2 - 0.1
    assert outage(answers[:1]) == 0
