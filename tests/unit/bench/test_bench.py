"""How the figures are computed."""

from __future__ import annotations

from bench.outage import outage


def test_outage_is_measured_between_successful_responses() -> None:
    answers = [(0.0, 0.1, True), (1.0, 2.0, False), (1.5, 2.5, False), (3.0, 3.2, True), (4.0, 4.1, True)]
    assert outage(answers) == 3.2 - 0.1
    assert outage(answers[:1]) == 0
