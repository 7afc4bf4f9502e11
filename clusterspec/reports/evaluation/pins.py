"""Compares a run with its expected results (the pins file).

Pins make a run fail when a scenario silently stops running.
"""

from collections import Counter
from collections.abc import Iterable, Sequence

from clusterspec.core import text
from clusterspec.reports.evaluation.scenario_result import ScenarioResult
from clusterspec.reports.record.model import Pin, Run, Verdict

RUN, PLANNED, UNSUPPORTED, KNOWN_FAILURE = "run", "planned", "unsupported", "known-failure"
"""The verdicts that a pin can expect."""
NOT_RUN_YET = "not run yet"
"""The reason of an `unsupported` pin whose scenario has no saved result. The scenario runs, but is not required."""
_SMOKE = "-m smoke"
_WEBSITES = "networking/websites.feature"


def count_pinned(run: Run) -> dict[str, int]:
    """The number of pinned scenarios that the run must contain, by profile."""
    return dict(run.expected) or dict(
        Counter(pin.profile for pin in run.pins.values() if _is_required(run, pin))
    )


def _is_required(run: Run, pin: Pin) -> bool:
    """Return whether the run must contain the scenario: it is a full run, or selects the pin's profile or tier."""
    return run.selection in {"", *(f"-m {marker}" for marker in (pin.profile, *pin.tiers))}


def compare(run: Run, results: Sequence[ScenarioResult]) -> tuple[list[str], list[str]]:
    """Compare the results with the pins. Return the messages that fail the run, and the informational notes."""
    if run.expected:
        return _check_legacy_counts(run, results), []
    if not run.pins:
        note = "No scenario is pinned for this target, so a missing one goes unnoticed: run `clusterspec report pin`."
        return [], [note] if results and run.provider not in {"throwaway", "none"} else []
    recorded = {result.scenario.id for result in results}
    missing = sorted(
        name for name, pin in run.pins.items() if _is_required(run, pin) and name not in recorded
    )
    reasons: list[str] = []
    if missing:
        reasons.append(f"{_format_count(missing, 'pinned scenario')} not recorded: {_format_names(missing)}.")
    # Earlier releases did not record `unpinned` and failed such runs. Their saved runs keep that verdict.
    if unpinned := sorted(recorded - {*run.pins, *run.unpinned}):
        reasons.append(
            f"{_format_count(unpinned, 'scenario')} not pinned: {_format_names(unpinned)}. Run "
            "`clusterspec report pin`."
        )
    notes = [*describe_outdated(run, results)]
    for result in results:
        if (pin := run.pins.get(result.scenario.id)) is not None:
            if not is_excused(run, result):
                reasons += [text.ensure_full_stop(line) for line in _find_regressions(result, pin)]
            notes += [text.ensure_full_stop(line) for line in _list_notes(result, pin)]
    return reasons, [*notes, *_advise_pinning(run, results)]


def _advise_pinning(run: Run, results: Sequence[ScenarioResult]) -> Iterable[str]:
    """Yield each piece of advice once, however many scenarios it applies to."""
    pairs = [(result, run.pins[result.scenario.id]) for result in results if result.scenario.id in run.pins]
    ran = {Verdict.PASS, Verdict.FAIL}
    if count := sum(pin.why == NOT_RUN_YET and result.verdict in ran for result, pin in pairs):
        yield f"To also require {text.pluralize(count, 'more scenario')} of this run, run `clusterspec report pin`."
    if any(
        pin.expected == RUN and result.verdict is Verdict.UNSUPPORTED and not is_excused(run, result)
        for result, pin in pairs
    ):
        yield "If the unsupported scenarios do not apply to this cluster, run `clusterspec report pin --from-run`."


def summarize_outdated(run: Run) -> str:
    """Return one line of advice if scenarios were added or removed since the pins were written, or else ""."""
    parts = [f"{text.pluralize(len(run.unpinned), 'new scenario')} to pin"] if run.unpinned else []
    parts += [f"{text.pluralize(len(run.vanished), 'pin')} without a scenario"] if run.vanished else []
    return f"{' and '.join(parts)}: run `clusterspec report pin`" if parts else ""


def describe_outdated(run: Run, results: Sequence[ScenarioResult]) -> Iterable[str]:
    """Yield notes that name the scenarios without a pin and the pins without a scenario."""
    recorded = {result.scenario.id for result in results}
    if not_run := [name for name in run.unpinned if name not in recorded]:
        yield f"Not pinned, and not run: {_format_names(not_run)}."
    if unpinned := [name for name in run.unpinned if name in recorded]:
        yield f"Run, but not pinned: {_format_names(unpinned)}."
    if run.vanished:
        yield f"Pinned, but there is no such scenario: {_format_names(run.vanished)}."


def is_excused(run: Run, result: ScenarioResult) -> bool:
    """Return whether a scenario that is pinned to run may be unsupported without failing the run.

    The `smoke` profile includes the scenarios of `clusterspec check`. Like that command, it only reports what the
    cluster lacks or RBAC forbids.
    """
    scenario, pin = result.scenario, run.pins.get(result.scenario.id)
    if result.verdict is not Verdict.UNSUPPORTED or pin is None:
        return False
    is_meant_to_run = pin.expected == RUN or pin.why == NOT_RUN_YET
    is_smoke_run = f"{run.selection} ".startswith(f"{_SMOKE} ")
    belongs_to_check = "health" in scenario.tags or scenario.feature_file.endswith(_WEBSITES)
    return is_meant_to_run and is_smoke_run and belongs_to_check


def _check_legacy_counts(run: Run, results: Sequence[ScenarioResult]) -> list[str]:
    """Check a legacy run that expects only a count per profile. Planned scenarios count only as planned."""
    counts = Counter[str]()
    for result in results:
        counts.update([PLANNED] if PLANNED in result.scenario.tags else result.scenario.tags)
    return [
        f"Only {counts[profile]} of the {number} pinned {profile} scenarios were recorded."
        for profile, number in run.expected.items()
        if counts[profile] < number and run.selection in {"", f"-m {profile}"}
    ]


def _find_regressions(result: ScenarioResult, pin: Pin) -> Iterable[str]:
    """Yield mismatches that fail the run: a required scenario did not run, or a known failure passes."""
    name = result.scenario.id
    if pin.expected in {RUN, KNOWN_FAILURE}:
        if result.verdict is Verdict.UNSUPPORTED:
            yield f"{name} is unsupported, but pinned as {pin.expected}: {result.reason}"
        if result.verdict is Verdict.PLANNED:
            yield f"{name} is planned, but pinned as {pin.expected}"
    if pin.expected == KNOWN_FAILURE and result.verdict is Verdict.PASS:
        yield f"{name} passes, but is pinned as known-failure {pin.why}: delete its line and pin again"


def _list_notes(result: ScenarioResult, pin: Pin) -> Iterable[str]:
    """Yield mismatches that do not fail the run, and notes about known failures."""
    name = result.scenario.id
    is_ruled_out = pin.expected == UNSUPPORTED and pin.why != NOT_RUN_YET
    if is_ruled_out and result.verdict not in {Verdict.UNSUPPORTED, Verdict.NOT_RUN}:
        yield f"{name} runs, but is pinned as unsupported: run `clusterspec report pin --from-run`"
    if pin.expected == PLANNED and result.verdict is not Verdict.PLANNED and not result.scenario.broken:
        yield f"{name} is no longer planned, but pinned as planned: run `clusterspec report pin`"
    if pin.expected == KNOWN_FAILURE and result.red:
        yield f"{name} is red, but its cause is not the known failure {pin.why}"
    if result.known and pin.expected == KNOWN_FAILURE:
        yield f"{name} fails because of the known issue {pin.why}: it is neither green nor red"


def _format_count(names: Sequence[str], noun: str) -> str:
    return f"{text.pluralize(len(names), noun)} {'was' if len(names) == 1 else 'were'}"


def _format_names(names: Sequence[str]) -> str:
    return text.join_with_and(names, limit=20)
