"""Evaluates each roadmap line from the results of its scenarios. All functions are pure.

The roadmap is a checklist of the platform's capabilities. Each item is called a line and lists the scenarios that
test it.

A line "holds" (is verified) only if it has at least one required scenario and every scenario that counts towards it
passed. A failed scenario counts, unless its cause belongs to another product (`line_causes`). A pass against a canned
response, which is a stub with a fixed reply, proves nothing, and neither does a pass without the product that the line
names. A scenario is "pinned to run" if the file of expected results requires it to run.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from enum import Enum
from itertools import groupby
from typing import Any

from clusterspec.core import text
from clusterspec.reports.evaluation.line_causes import LineCauses
from clusterspec.reports.evaluation.pins import RUN
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation, ScenarioResult
from clusterspec.reports.evaluation.states import ScenarioState, StateTable
from clusterspec.reports.evaluation.substitutes import (
    Environment,
    Provenance,
    count_bases,
    describe_counts,
    trace_line,
)
from clusterspec.reports.record.model import RoadmapLine, Roles, Run, Scenario, Verdict
from clusterspec.reports.record.past import PastProblem


class State(Enum):
    """The state of a roadmap line, worst first. A line has the worst state of the scenarios that count towards it."""

    FAILS = "fails"
    PLANNED = "planned"
    NOT_COVERED = "not covered"
    HOLDS = "holds"

    @property
    def look(self) -> str:
        """The verdict whose icon and colour represent this state."""
        return _VERDICT_STYLES[self].value


_VERDICT_STYLES = {
    State.FAILS: Verdict.FAIL,
    State.PLANNED: Verdict.PLANNED,
    State.NOT_COVERED: Verdict.UNSUPPORTED,
    State.HOLDS: Verdict.PASS,
}
_PROGRESS = {State.FAILS: 0, State.NOT_COVERED: 1, State.PLANNED: 2, State.HOLDS: 3}
"""Ranks a line's alternative scenario groups: the group whose lowest value is highest counts."""
SHOWN_STATES = (State.HOLDS, State.FAILS, State.PLANNED, State.NOT_COVERED)
LEFT_OUT = "in no run"
BLOCKED = "blocked"
NOT_NEEDED = "not needed here"
_OPEN_LINES_SHOWN = 4


@dataclass(frozen=True, slots=True)
class LineScenario:
    """One scenario of a line.

    ``result`` is None if no run includes the scenario. ``word`` is the verdict as it is displayed.
    """

    id: str
    state: State
    word: str
    result: ScenarioResult | None = None
    counts: bool = True
    """False if the line does not need this scenario on this cluster, such as an unused alternative."""
    blocker: PastProblem | None = None
    """The cause of its failure, if that is not the line's own."""

    @property
    def red(self) -> bool:
        """Whether the scenario failed, is unknown or was not run, and is not blocked."""
        return self.result is not None and self.result.verdict.red and not self.blocker

    @property
    def waited(self) -> float:
        """Seconds that the scenario's last step waited, or 0."""
        steps = self.result.scenario.steps[-1:] if self.result else ()
        return max((observation.waited for step in steps for observation in step.observations), default=0.0)


@dataclass(frozen=True, slots=True)
class EvaluatedLine:
    """An evaluated roadmap line.

    ``written`` is the line as the roadmap file defines it. ``parts`` are its scenarios, sorted by state, starting
    with those that count towards the line.
    """

    written: RoadmapLine
    state: State
    parts: tuple[LineScenario, ...]
    provenance: Provenance | None = None
    """The products that the line was tested against; None unless its scenarios passed or failed."""
    outage: PastProblem | None = None
    """The problem that has taken down the line's product since its scenarios ran."""

    @property
    def summary(self) -> str:
        """The number of scenarios with each verdict, such as "1 fail, 4 pass"."""
        counts = Counter(part.word if part.counts else NOT_NEEDED for part in self.parts)
        return ", ".join(f"{number} {word}" for word, number in counts.items()) or "no scenario"

    @property
    def red(self) -> bool:
        """Whether the line's product is down, or any of its scenarios is red."""
        return self.outage is not None or any(part.red for part in self.parts)

    @property
    def compares(self) -> bool:
        """Whether several of the line's alternative scenario groups passed, so the report compares their timings."""
        holding = {part.id for part in self.parts if part.state is State.HOLDS}
        alternatives = self.written.roles.either if self.written.roles else ()
        return sum(holding.issuperset(group) for group in alternatives) > 1


@dataclass(frozen=True, slots=True)
class Section:
    """A section of the roadmap."""

    title: str
    lines: tuple[EvaluatedLine, ...]

    @property
    def counts(self) -> Mapping[State, int]:
        """The number of its lines in each state."""
        return count_by_state(self.lines)

    @property
    def is_done(self) -> bool:
        """Whether all of its lines hold."""
        return all(line.state is State.HOLDS for line in self.lines)

    @property
    def sentence(self) -> str:
        """Whether the section is done, how many lines hold against what, and which do not hold."""
        holding = self.counts[State.HOLDS]
        bases = {label: total for label, total in count_holding(self.lines).items() if total}
        unmet = [line for line in self.lines if line.state is not State.HOLDS]
        # A run of a few scenarios would otherwise list every line.
        tested = [line for line in unmet if any(part.result for part in line.parts if part.counts)]
        shown = sorted(tested, key=lambda line: list(State).index(line.state))[:_OPEN_LINES_SHOWN]
        remainder = [f"“{line.written.text}” ({line.state.value})" for line in shown]
        remainder += [f"{len(tested) - len(shown)} more"] if len(tested) > len(shown) else []
        remainder += [f"{len(unmet) - len(tested)} in no run"] if len(unmet) > len(tested) else []
        return (
            f"{self.title}: {'done' if self.is_done else 'not done'}. "
            f"{holding} of {text.pluralize(len(self.lines), 'line')} {'holds' if holding == 1 else 'hold'}"
            f"{f' ({describe_counts(bases)})' if bases else ''}."
            f"{f' Open: {"; ".join(remainder)}.' if remainder else ''}"
        )


def evaluate_lines(run: Run, judged: RunEvaluation, table: StateTable) -> tuple[EvaluatedLine, ...]:
    """Evaluate all lines of the run's roadmap, if it has one, by the newest result of each scenario."""
    if run.roadmap is None:
        return ()
    own = {result.scenario.id: result for result in judged.results}
    elsewhere = {name: state for name, state in table.states.items() if state.run.id != run.id}
    results_by_id = own | {name: _recall_result(state) for name, state in elsewhere.items()}
    pinned, causes = list_pinned_to_run(run), LineCauses(table, run.roadmap.lines)
    environment = Environment.from_runs(
        [run, *{state.run.id: state.run for state in elsewhere.values()}.values()], run.roadmap.lines
    )
    return tuple(
        add_provenance(
            evaluate_line(written, results_by_id, pinned, causes, conventions=run.roadmap.conventions),
            environment,
        )
        for written in run.roadmap.lines
    )


def _recall_result(state: ScenarioState) -> ScenarioResult:
    """Return what the history keeps of a result."""
    reason = "; ".join(problem.title for problem in state.problems)
    scenario = Scenario(state.id, "", state.name, state.verdict)
    return ScenarioResult(scenario, state.verdict, reason, state.id in state.run.planned_passing)


def list_pinned_to_run(run: Run) -> set[str]:
    """The ids of the scenarios that are pinned to run."""
    return {name for name, pin in run.pins.items() if pin.expected == RUN}


def evaluate_line(
    written: RoadmapLine,
    results_by_id: Mapping[str, ScenarioResult],
    pinned: Collection[str],
    causes: LineCauses,
    *,
    conventions: bool,
) -> EvaluatedLine:
    """Decide which of a line's scenarios count, and give the line the worst of their states.

    ``pinned`` holds the ids of scenarios that are pinned to run. ``conventions`` says whether platform-specific
    checks are enabled.
    """
    roles = written.roles or Roles(written.scenarios)
    parts = {
        name: _make_part(
            name, results_by_id.get(name), causes.find_blocker(written, name), planned=name in written.planned
        )
        for name in roles.scenarios
    }
    requirements = set(_iter_requirements(roles, parts))
    platform_checks = {name for name in roles.conventions if conventions or _was_tried(parts[name])}
    # These scenarios fail the run, so their line must not appear to hold.
    failing = {name for name, part in parts.items() if part.red or (name in pinned and _is_unsupported(part))}
    passed_supporting = {name for name in roles.supporting if parts[name].state is State.HOLDS}
    if requirements:
        counted_ids = requirements | platform_checks | failing | passed_supporting
    else:  # unsupported scenarios count too, so that an untested line cannot hold
        counted_ids = failing | set(replace(roles, supporting=()).scenarios)
    ordered = sorted(
        (replace(part, counts=name in counted_ids) for name, part in parts.items()),
        key=lambda part: (not part.counts, list(State).index(part.state)),
    )
    state = ordered[0].state if counted_ids else State.NOT_COVERED
    applies = state is not State.PLANNED and not any(_is_unsupported(part) for part in ordered if part.counts)
    outage = causes.find_outage(written) if applies and state is not State.FAILS else None
    return EvaluatedLine(written, State.FAILS if outage else state, tuple(ordered), outage=outage)


def add_provenance(evaluated: EvaluatedLine, environment: Environment) -> EvaluatedLine:
    """Add what the line was tested against. It is not covered if its passes are no evidence."""
    if evaluated.state not in {State.HOLDS, State.FAILS}:
        return evaluated
    executed = [part.id for part in evaluated.parts if part.counts and part.result]
    passed = {part.id for part in evaluated.parts if part.state is State.HOLDS}
    provenance = trace_line(evaluated.written, environment, executed, passed)
    is_unproven = evaluated.state is State.HOLDS and not provenance.is_evidence
    return replace(
        evaluated, state=State.NOT_COVERED if is_unproven else evaluated.state, provenance=provenance
    )


def count_holding(evaluated: Iterable[EvaluatedLine]) -> dict[str, int]:
    """Count the lines that hold, by what they were tested against."""
    return count_bases(
        item.provenance.basis for item in evaluated if item.state is State.HOLDS and item.provenance
    )


def group_by_section(judged: Iterable[EvaluatedLine]) -> tuple[Section, ...]:
    """The lines by their sections, in the order of the file."""
    return tuple(
        Section(title, tuple(group))
        for title, group in groupby(judged, lambda evaluated: evaluated.written.section)
    )


def find_next_steps(run: Run, lines: Iterable[EvaluatedLine]) -> Section | None:
    """Return the roadmap's first section, which a run reports beside its verdict if it tested a cluster."""
    return None if run.provider == "none" else next(iter(group_by_section(lines)), None)


def count_by_state(judged: Iterable[EvaluatedLine]) -> dict[State, int]:
    """The number of lines in each state."""
    return dict.fromkeys(SHOWN_STATES, 0) | Counter(evaluated.state for evaluated in judged)


def build_document(run: Run, judged: RunEvaluation, table: StateTable) -> dict[str, Any] | None:
    """Return the ``roadmap`` entry of ``results.json``, or None if the run has no roadmap."""
    if run.roadmap is None:
        return None
    evaluated_lines = evaluate_lines(run, judged, table)
    return {
        "title": run.roadmap.title,
        "counts": {state.value: number for state, number in count_by_state(evaluated_lines).items()},
        "tested_against": count_holding(evaluated_lines),
        "beyond": list(run.roadmap.beyond),
        "lines": [_encode_line(line) for line in evaluated_lines],
    }


def _encode_line(line: EvaluatedLine) -> dict[str, Any]:
    provenance = line.provenance
    return {
        "section": line.written.section,
        "text": line.written.text,
        "note": line.written.note,
        "state": line.state.value,
        "summary": line.summary,
        "scenarios": list(line.written.scenarios),
        "tested_against": provenance.basis.value if provenance else None,
        "stand_ins": [substitute.name for substitute in provenance.substitutes] if provenance else [],
        "did_not_run": list(provenance.absent) if provenance else [],
    }


def _iter_requirements(roles: Roles, parts: Mapping[str, LineScenario]) -> Iterator[str]:
    """Yield the ids of a line's requirements: required, best alternative, and optional but supported."""
    yield from roles.required
    yield from max(
        roles.either, key=lambda names: min(_PROGRESS[parts[name].state] for name in names), default=()
    )
    yield from (name for name in roles.where_supported if not _is_unsupported(parts[name]))


def _is_unsupported(part: LineScenario) -> bool:
    return part.result is not None and part.result.scenario.verdict is Verdict.UNSUPPORTED


def _was_tried(part: LineScenario) -> bool:
    return part.result is not None and not _is_unsupported(part)


def _make_part(
    name: str, result: ScenarioResult | None, blocker: PastProblem | None, *, planned: bool
) -> LineScenario:
    if result is None:
        return LineScenario(name, State.PLANNED if planned else State.NOT_COVERED, LEFT_OUT)
    if result.verdict is Verdict.PASS or result.planned_passes:
        return LineScenario(name, State.HOLDS, Verdict.PASS.value, result)
    if blocker:
        return LineScenario(name, State.NOT_COVERED, BLOCKED, result, blocker=blocker)
    state = {Verdict.FAIL: State.FAILS, Verdict.PLANNED: State.PLANNED}.get(result.verdict, State.NOT_COVERED)
    return LineScenario(name, state, result.verdict.value, result)
