"""Compares signals between two runs. A signal is anything that can be observed to work, such as a URL or a metric.

A source observes one family of signals. It receives its signals from the earlier run, and omits those that were
removed on purpose. A signal that it cannot observe is "unknown": the earlier state is kept for the next run.
"""

import hashlib
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import asdict, dataclass, field, replace
from datetime import datetime, timedelta
from typing import Literal

from clusterspec.core import text
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.probes.waiting import pause
from clusterspec.reports.record.model import Observation, Scenario
from clusterspec.verify.regressions.rules import ENDPOINT_LOST, NEW_ERROR_LOGGED, REDIRECT_BROKEN, SIGNAL_LOST
from clusterspec.verify.regressions.scope import ChangeScope

SignalState = Literal["works", "broken", "suspect", "unknown"]
"""A "suspect" signal has become worse in a way that may be intended. It is only a warning, which is
repeated if an object that provides the signal had changed."""
POLL_SECONDS = 3
_REPORTING_PERIOD = timedelta(days=7)


@dataclass(frozen=True, slots=True)
class Signal:
    """The state of one signal.

    Attributes:
        name: Identifies the signal across runs, and is the subject of messages.
        objects: The objects that provide the signal. A finding is about the first one that a change has affected.
        detail: The observation, without secrets.
        memory: Values that the source needs in the next run.
        lost: The time, in ISO 8601, at which a run first found the signal broken.
        rule: The rule under which a regression is reported. It is not stored, and neither is `advice`.

    """

    name: str
    objects: tuple[Ref, ...]
    state: SignalState
    detail: str = ""
    memory: Mapping[str, str] = field(default_factory=dict[str, str])
    lost: str = ""
    rule: Rule = ENDPOINT_LOST
    advice: str | None = None


Signals = Mapping[str, Signal]
"""The signals of one source, by name."""


def compare_signals(
    before: Signals, current: Iterable[Signal], scope: ChangeScope, now: datetime
) -> tuple[list[Signal], list[Finding]]:
    """Return the signals to store for the next run, and the regressions.

    * A working signal is stored. For an "unknown" signal, the earlier record is kept.
    * A "broken" or "suspect" signal is a regression if it has an earlier record. It is stored as `lost`, so that later
      runs repeat it until it works or `_REPORTING_PERIOD` ends.
    * A newly "suspect" signal is reported only once if none of its objects changed, or if it is a new log error. It is
      then forgotten or, if it has a `memory`, stored as the new baseline.
    """
    stored, findings = list[Signal](), list[Finding]()
    for signal in {signal.name: signal for signal in current}.values():
        previous = before.get(signal.name)
        if signal.state == "works":
            stored.append(signal)
        elif previous is None:
            # A redirect to a dead address is wrong even if it has never worked.
            if signal.state == "broken" and signal.rule is REDIRECT_BROKEN:
                message = f"{signal.name}: {signal.detail}"
                subject = _find_affected(signal, scope) or signal.objects[0]
                findings.append(Finding.of(signal.rule, subject, message, level="warning"))
        elif signal.state == "unknown":
            stored.append(previous)
        elif now - (text.parse_utc_time(previous.lost) or now) < _REPORTING_PERIOD:
            finding = _report_regression(previous, signal, scope)
            findings.append(finding)
            should_repeat = signal.rule is not NEW_ERROR_LOGGED and _find_affected(signal, scope)
            if signal.state == "broken" or previous.lost or should_repeat:
                stored.append(_mark_lost(previous, signal, finding.object, now))
            elif signal.memory:
                stored.append(signal)
    return stored, findings


def _mark_lost(previous: Signal, signal: Signal, subject: Ref, now: datetime) -> Signal:
    return replace(
        previous,
        objects=tuple(dict.fromkeys((subject, *previous.objects))),
        memory={**signal.memory, **previous.memory},
        lost=previous.lost or text.format_timestamp(now),
    )


def _find_affected(signal: Signal, scope: ChangeScope) -> Ref | None:
    """Return one of the signal's objects that has changed or else has a changed dependency, such as a controller."""
    changed = {difference.object for difference in scope.differences}
    providers = sorted(signal.objects, key=lambda ref: ref not in changed)
    return next((ref for ref in providers if scope.find_changes(ref)), None)


def _report_regression(previous: Signal, signal: Signal, scope: ChangeScope) -> Finding:
    affected = _find_affected(signal, scope)
    # Monitoring data also disappears for reasons that have nothing to do with a change.
    is_confirmed = signal.state == "broken" and (affected is not None or signal.rule is not SIGNAL_LOST)
    # The same logged error is weak evidence, and `verify` keeps the problem open by itself.
    is_confirmed &= not (previous.lost and signal.rule is NEW_ERROR_LOGGED)
    has_worked = previous.state == "works" and signal.rule is not NEW_ERROR_LOGGED
    comparison = ", although it worked in an earlier run" if has_worked and previous.detail else ""
    return Finding.of(
        signal.rule,
        previous.objects[0] if previous.lost else affected or signal.objects[0],
        f"{signal.name}: {signal.detail}{comparison}",
        remediation=signal.advice,
        level="problem" if is_confirmed else "warning",
        since=previous.lost,
    )


def poll_until[Result](
    observe: Callable[[], Result], is_final: Callable[[Result], bool], seconds: int
) -> Result:
    """Return the first final result, or the last one. A slow machine makes as many attempts as a fast one."""
    result = observe()
    for _ in range(seconds // POLL_SECONDS):
        if is_final(result):
            break
        pause(POLL_SECONDS)
        result = observe()
    return result


def hash_text(value: str) -> str:
    """Return a short digest of a value that must be compared but not stored."""
    return hashlib.sha256(value.encode(errors="replace")).hexdigest()[:8]


def record_signals(source: str, signals: Iterable[Signal]) -> Iterator[Observation]:
    """Yield the observations that store a source's signals in a run."""
    for signal in signals:
        fact = {key: value for key, value in asdict(signal).items() if key not in {"rule", "advice"}}
        fact |= {"source": source, "objects": [*map(str, signal.objects)]}
        description = f"lost since {signal.lost}" if signal.lost else signal.detail or "no new errors"
        yield Observation(signal.name, description, fact=fact)


def load_signals(source: str, scenario: Scenario | None) -> Signals:
    """Return the signals that an earlier run stored for a source."""
    signals = dict[str, Signal]()
    for step in scenario.steps if scenario else ():
        for fact in (mapping_or_empty(observation.fact) for observation in step.observations):
            with suppress(KeyError, TypeError):
                if fact["source"] == source and fact["objects"]:
                    objects = tuple(Ref.read(str(name)) for name in fact["objects"])
                    signals[fact["name"]] = Signal(
                        fact["name"],
                        objects,
                        fact["state"],
                        fact["detail"],
                        mapping_or_empty(fact, "memory"),
                        fact["lost"],
                    )
    return signals
