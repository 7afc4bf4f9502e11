"""The latest result of each scenario, from which its metrics and the status of its feature are derived."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from clusterspec.check.diagnosis.scenario import Name
from clusterspec.core import text
from clusterspec.reports.evaluation import pins
from clusterspec.reports.evaluation.scenario_result import ScenarioResult
from clusterspec.reports.record.model import Run, Verdict

_FEATURE_ERROR = re.compile(r"(features/(.+?)\.feature):")


@dataclass(frozen=True, slots=True)
class ScenarioStatus:
    """The result of one scenario.

    Attributes:
        id: The scenario's id, with the example row if it has one; for an invalid feature, its file.
        feature: The path of its feature below ``features/``, without the extension.
        finished: The Unix time at which its run ended.
        watched: Whether any verdict other than a pass should raise an alert.
        reason: One line that explains a verdict other than a pass.

    """

    id: str
    feature: str
    verdict: Verdict
    seconds: float = 0.0
    finished: float = 0.0
    watched: bool = False
    reason: str = ""

    @property
    def name(self) -> Name:
        """The name that selectors are matched against."""
        scenario_id, _, row = self.id.partition("[")
        return Name(self.feature, scenario_id, row.removesuffix("]"))


def build_statuses(
    run: Run, results: Iterable[ScenarioResult], finished: float, *, doubt: str, is_selection: bool
) -> tuple[ScenarioStatus, ...]:
    """Return the status of each scenario. `doubt` is a reason not to trust the run, which makes passes unknown."""
    statuses: list[ScenarioStatus] = []
    for result in results:
        scenario, is_doubted = result.scenario, bool(doubt) and result.verdict is Verdict.PASS
        statuses.append(
            ScenarioStatus(
                id=scenario.id,
                feature=scenario.feature_file.removeprefix("features/").removesuffix(".feature"),
                verdict=Verdict.UNKNOWN if is_doubted else result.verdict,
                seconds=scenario.seconds,
                finished=finished,
                watched=_should_alert(run, result, is_selection=is_selection),
                reason=text.first_line(doubt if is_doubted else result.reason),
            )
        )
    return (*statuses, *_list_broken_features(run, finished)) if statuses else ()


def _list_broken_features(run: Run, finished: float) -> Iterator[ScenarioStatus]:
    """Yield a status for each invalid feature file, whose scenarios the run skipped."""
    errors = {match.groups(): match.string for match in map(_FEATURE_ERROR.match, run.problems) if match}
    for (file, feature), error in errors.items():
        reason = text.first_line(error)
        yield ScenarioStatus(file, feature, Verdict.NOT_RUN, finished=finished, watched=True, reason=reason)


def mark_unknown(
    statuses: Iterable[ScenarioStatus], finished: float, reason: str
) -> tuple[ScenarioStatus, ...]:
    """Mark an earlier run's statuses as unknown, after a run that recorded no scenario."""
    return tuple(
        replace(status, verdict=Verdict.UNKNOWN, seconds=0.0, finished=finished, reason=reason)
        for status in statuses
    )


def _should_alert(run: Run, result: ScenarioResult, *, is_selection: bool) -> bool:
    """Whether a scenario has its own alert. Only the user's scenarios and those of a schedule (`is_selection`) can."""
    scenario = result.scenario
    if result.verdict is Verdict.UNSUPPORTED:
        # Alert if the user's scenario should have run: the pins file says so or, without a pin, a schedule selects it.
        pin = run.pins.get(scenario.id)
        return scenario.is_custom and (pin.expected == pins.RUN if pin else is_selection)
    # One broken node fails dozens of built-in scenarios, for which the nightly run has a single alert.
    # Expected failures, such as those of planned scenarios, are neither red nor a pass, and never alert.
    return (scenario.is_custom or is_selection) and (result.red or result.verdict is Verdict.PASS)
