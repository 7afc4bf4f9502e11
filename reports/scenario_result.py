"""The result of one scenario, shared by the run evaluation and the comparison with the pins file."""

from __future__ import annotations

from dataclasses import dataclass

from clusterspec.reports.model import RED, Scenario, Verdict


@dataclass(frozen=True, slots=True)
class Result:
    """One evaluated scenario. ``expected``, ``observed`` and ``vantage`` come from its first failed step.

    ``known`` is true if its cause is the pinned known issue, or if all its causes are accepted.
    """

    scenario: Scenario
    verdict: Verdict
    reason: str
    planned_passes: bool = False
    expected: str = ""
    observed: str = ""
    vantage: str = ""
    known: bool = False

    @property
    def red(self) -> bool:
        """Whether this result fails the run."""
        return self.verdict in RED and not self.known
