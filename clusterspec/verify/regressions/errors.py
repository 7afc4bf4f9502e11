"""Find the errors that containers began to log after a change.

Each container's errors are compared with those of earlier runs, which store only digests of the wording:

* An error is new if it is unknown, began after the change, and is linked to a changed object (its "subject").
* If a new error was still occurring at the snapshot, the log is watched for `_WATCH_SECONDS`. The signal is "broken" if
  the error recurs after `_RECOVERY_PERIOD`, and stays so in later runs while the error recurs.
* It is only "suspect" if the error may be an old one (reworded, or from another replica), or is notable but stops.

Logs are read after the website requests, so that errors which those requests provoke are part of the baseline.
Quotations come from the snapshot, whose logs are redacted.
"""

import re
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta

from clusterspec.check.health.fields import (
    SCRATCH_NAME_PATTERN,
    PodIndex,
    is_ready,
    is_scratch,
    to_single_line,
)
from clusterspec.check.health.logs import controllers, harmless_errors, lines, origins, selection
from clusterspec.check.health.logs.lines import Line
from clusterspec.check.health.logs.sources import NotRead, Run
from clusterspec.check.health.references.messages import find_unreachable_services
from clusterspec.core import text
from clusterspec.core.findings.ref import Ref
from clusterspec.probes.together import map_concurrently
from clusterspec.verify.regressions.context import SignalContext
from clusterspec.verify.regressions.rules import NEW_ERROR_LOGGED
from clusterspec.verify.regressions.signals import Signal, Signals, hash_text, poll_until

_TAIL_LINES = 300
_MAX_SIBLINGS = 10
_MAX_KNOWN_ERRORS = 100
_WATCH_SECONDS = 21
_QUIET_PERIOD = timedelta(seconds=5)
"""``verify`` takes its snapshot at least this long after the last rollout has finished."""
_RECOVERY_PERIOD = timedelta(seconds=10)
"""How long after the snapshot a client may still need to reconnect."""
_RECENT_PERIOD = timedelta(minutes=2)
_MIN_OCCURRENCES = 3
_VARIABLE_WORD = re.compile(
    r"\d|^(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)$|-[b-df-hj-np-tv-xz]{5}$"
)
_TRANSIENT = re.compile(
    r"(?i)object has been modified|leader.?elect|\blease\b|(?:no|any) (?:active )?endpoint|"
    r"(?:endpoints|subset) not found|not (?:yet )?ready|propagation check|being (?:deleted|terminated)|deprecat"
)

Errors = dict[str, list[Line]]
"""The occurrences of each error, by the digest of its wording."""


def observe_errors(context: SignalContext, before: Signals) -> Iterator[Signal]:
    """Yield one signal for each container of each long-running workload."""
    snapshot = context.snapshot
    runs = [
        run
        for run in selection.select_healthy(snapshot)[: selection.MAX_HEALTHY_CONTAINERS]
        if snapshot.derived(PodIndex).top(run.pod).kind not in {"Job", "CronJob"}
        if is_ready(snapshot.get(run.pod)) and not is_scratch(snapshot, run.pod)
    ]
    yield from map_concurrently(
        lambda run: _ContainerErrors(context, run, before).observe(), runs, most=8
    ).values()


def _hash_wording(line: str) -> str:
    words = re.findall(r"[\w-]+", line[:2000])
    return hash_text(" ".join(word for word in words if not _VARIABLE_WORD.search(word)))


class _ContainerErrors:
    """Compares the errors of one container with those of the earlier runs.

    The signal's memory has lists of digests: "known" (seen so far), "recent" (still repeating at the last run) and
    "reported" (an unresolved regression). "pod" and "read" say which pod's log was last read, and when.
    """

    def __init__(self, context: SignalContext, run: Run, before: Signals) -> None:
        self._context, self._run, self._snapshot_time = context, run, context.snapshot.taken
        self._workload = context.snapshot.derived(PodIndex).top(run.pod)
        self._name = f"container {run.container} of {self._workload}"
        self._memory = before[self._name].memory if self._name in before else {}
        self._known = self._memory.get("known", "").split()

    def observe(self) -> Signal:
        try:
            return self._compare(self._read_errors())
        except NotRead as error:
            return Signal(self._name, (self._workload,), "unknown", error.why.value)

    def _read_errors(self, pod: Ref | None = None) -> Errors:
        last_read = text.parse_utc_time(self._memory.get("read", ""))
        since = {"sinceTime": text.format_timestamp(last_read - _RECENT_PERIOD)} if last_read else {}
        log = self._context.logs.read(
            Run(pod or self._run.pod, self._run.container),
            tailLines=_TAIL_LINES,
            limitBytes=600_000,
            timestamps="true",
            **since,
        )
        errors = defaultdict[str, list[Line]](list)
        for line in lines.list_own_errors(lines.parse_timestamped(log)):
            errors[_hash_wording(line.text)].append(line)
        return dict(errors)

    def _compare(self, errors: Errors) -> Signal:
        """Return "broken" for a recurring error that is certainly new, and "suspect" for another notable new error."""
        new = {digest: ref for digest in errors if (ref := self._find_subject(digest, errors[digest]))}
        memory = self._build_memory(errors)
        is_reported = "reported" in self._memory
        if recurring := self._wait_for_recurrence({digest: errors[digest] for digest in new}):
            digest, occurrences = next(iter(recurring.items()))
            signal = self._report(new[digest], occurrences, "keeps logging")
            if is_reported or (not self._may_be_reworded(errors) and self._has_comparable_baseline(digest)):
                return replace(signal, state="broken", memory={"reported": " ".join(recurring)})
            return replace(signal, memory=memory)
        if is_reported and any(self._may_recur(errors[digest]) for digest in new):
            return Signal(
                self._name, (self._workload,), "unknown", "its error recurs too slowly to tell if it stopped"
            )
        for digest, subject in new.items():
            if not is_reported and self._is_notable(errors[digest][-1]):
                return replace(self._report(subject, errors[digest], "has logged"), memory=memory)
        return Signal(self._name, (self._workload,), "works", memory=memory)

    def _build_memory(self, errors: Errors) -> dict[str, str]:
        cutoff = self._snapshot_time - _RECENT_PERIOD
        recent = [digest for digest in errors if errors[digest][-1].at > cutoff and len(errors[digest]) > 1]
        return {
            "known": " ".join([*dict.fromkeys((*errors, *self._known))][:_MAX_KNOWN_ERRORS]),
            "recent": " ".join(recent),
            "pod": self._run.pod.name,
            "read": text.format_timestamp(self._snapshot_time),
        }

    def _may_be_reworded(self, errors: Errors) -> bool:
        """Whether all errors that used to repeat are gone, as when a new version or log format rewords them."""
        recent = self._memory.get("recent", "").split()
        return bool(recent) and errors.keys().isdisjoint(recent)

    def _has_comparable_baseline(self, digest: str) -> bool:
        """Rule out an old error of only some replicas, such as the leader, whose logs were never read."""
        pods = self._context.snapshot.derived(PodIndex).alive(self._workload)
        siblings = [ref for ref, pod in pods if ref != self._run.pod and is_ready(pod)]
        return self._memory.get("pod") == self._run.pod.name or all(
            digest in self._read_errors(sibling) for sibling in siblings[:_MAX_SIBLINGS]
        )

    def _find_subject(self, digest: str, occurrences: list[Line]) -> Ref | None:
        """Return the object that links a new error to the change; None if the error is old or unrelated."""
        scope, snapshot, line = self._context.scope, self._context.snapshot, occurrences[-1].text
        if digest in self._memory.get("reported", "").split():
            return self._workload
        if not self._memory or not scope.started:  # there is no earlier run to compare with
            return None
        is_old = digest in self._known or occurrences[0].at < scope.started
        if is_old or SCRATCH_NAME_PATTERN.search(line) or _TRANSIENT.search(line):
            return None
        if harmless_errors.is_harmless(snapshot.get(self._run.pod), self._run.container, occurrences):
            return None
        services = find_unreachable_services(snapshot, line, self._run.pod.namespace)
        affected = (ref for ref in (self._workload, *services) if scope.find_changes(ref))
        return self._find_named_object(line) or next(affected, None)

    def _find_named_object(self, line: str) -> Ref | None:
        """Return the changed object whose kind, namespace and name a controller's error mentions."""
        if not controllers.is_cluster_controller(self._context.snapshot, self._run.pod):
            return None
        words = {"", *re.findall(r"[\w.-]+", line)}
        for change in self._context.scope.differences:
            ref = change.object
            is_named = {ref.namespace, ref.name} <= words and ref.kind.lower() in line.lower()
            if is_named and change.action != "removed":
                return ref
        return None

    def _is_notable(self, line: Line) -> bool:
        """Whether an error that does not recur deserves a warning. Connections fail during every rollout."""
        if origins.is_connection_failure(line.text):
            return line.at > self._snapshot_time
        return bool(
            lines.match_rule(line.text)
            or self._find_named_object(line.text)
            or lines.parse_level(line.text) == "error"
        )

    def _wait_for_recurrence(self, errors: Errors) -> Errors:
        """Return the errors that recur after the recovery period."""
        thresholds = {
            digest: max(occurrences[-1].at, self._snapshot_time + _RECOVERY_PERIOD)
            for digest, occurrences in errors.items()
            if self._is_still_active(occurrences)
        }

        def find_recurring() -> Errors:
            recurring: Errors = {}
            for digest, occurrences in self._read_errors().items():
                if digest in thresholds and occurrences[-1].at > thresholds[digest]:
                    seconds = {int(line.at.timestamp()) for line in (*errors[digest], *occurrences)}
                    if len(seconds) >= _MIN_OCCURRENCES:
                        recurring[digest] = occurrences
            return recurring

        return poll_until(find_recurring, bool, _WATCH_SECONDS) if thresholds else {}

    def _may_recur(self, occurrences: list[Line]) -> bool:
        """Whether an error has paused for no longer than its next retry may take, given a back-off that doubles."""
        times = sorted({line.at.replace(microsecond=0) for line in occurrences})
        watched = timedelta(seconds=_WATCH_SECONDS if self._is_still_active(occurrences) else 0)
        return len(times) > 1 and times[-1] + 2 * (times[-1] - times[-2]) > self._snapshot_time + watched

    def _is_still_active(self, occurrences: list[Line]) -> bool:
        """Whether the error was still occurring at the snapshot, allowing for its latest interval between lines."""
        last = occurrences[-1]
        interval = last.at - occurrences[-2].at if occurrences[1:] else timedelta()
        allowed_pause = max(_QUIET_PERIOD, min(interval, timedelta(seconds=_WATCH_SECONDS)))
        return last.at > self._snapshot_time - allowed_pause

    def _report(self, subject: Ref, occurrences: list[Line], verb: str) -> Signal:
        run, last = self._run, occurrences[-1]
        times = {line.at.replace(microsecond=0) for line in occurrences}
        quotes = [
            line.text
            for log in self._context.snapshot.logs
            if (log.pod, log.container) == (run.pod, run.container)
            for line in lines.parse_timestamped(log.errors)
            if line.at in times
        ]
        quote = max(quotes, key=lambda line: _hash_wording(line) == _hash_wording(last.text), default="")
        rule = lines.match_rule(last.text)
        detail = f"it {verb} a new error since {occurrences[0].at:%H:%M:%S} UTC"
        advice = f"Read the error with `{run.pod.kubectl('logs', '-c', run.container, '--timestamps')}`."
        if quote:
            detail += f": {to_single_line(quote)}"
            if rule and rule.remediation:
                advice = rule.remediation
        return Signal(self._name, (subject,), "suspect", detail, rule=NEW_ERROR_LOGGED, advice=advice)
