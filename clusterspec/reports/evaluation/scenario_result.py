"""The result of one scenario, shared by the run evaluation and the comparison with the expected results."""

from dataclasses import dataclass

from clusterspec.reports.record.model import RED, Scenario, Verdict


@dataclass(frozen=True, slots=True)
class ScenarioResult:
    """One evaluated scenario.

    Attributes:
        verdict: The final verdict, which may differ from the recorded one.
        planned_passes: True if the scenario passes although its feature is marked as not built yet.
        expected: The value that the first failed step expected.
        observed: The value that this step observed.
        vantage: The network location from which this step sent its requests.
        known: True if the failure is expected: the expected results (the pins file) name its cause as a known
            issue, or the user has accepted all its causes.
        substitutes: A sentence for each product that the scenario names, but that a substitute replaced.

    """

    scenario: Scenario
    verdict: Verdict
    reason: str
    planned_passes: bool = False
    expected: str = ""
    observed: str = ""
    vantage: str = ""
    known: bool = False
    substitutes: tuple[str, ...] = ()

    @property
    def red(self) -> bool:
        """Whether this result fails the run."""
        return self.verdict in RED and not self.known
