"""Finds the warnings that controllers and applications have issued about changed objects, where no rule applies."""

import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

from clusterspec.check.health.fields import PodIndex, get_containers, to_single_line
from clusterspec.check.health.logs import lines
from clusterspec.check.health.logs.sources import LogSource, NotRead, Run
from clusterspec.check.health.snapshot import Snapshot, last_seen
from clusterspec.check.health.snapshots import free_text, tokens
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import filter_mappings, mapping_or_empty
from clusterspec.reports.record.causes import finding_to_cause
from clusterspec.reports.record.model import Cause
from clusterspec.verify.changes import Checkout, Difference, origin, reverts
from clusterspec.verify.changes.checkout import GitFailed
from clusterspec.verify.changes.warning_rules import NEW_VALUE_WARNED, WARNING_EVENT
from clusterspec.verify.settling.watch import ClusterObservation
from clusterspec.verify.verdicts import controller_outputs, data_changes
from clusterspec.verify.verdicts.activation import Activation, changes_behaviour

_WORD = re.compile(r"\w[\w./-]{2,}\w")
_IDENTIFIER = re.compile(r"(?!v?\d).*(?:[a-zA-Z][\d_./-]|[a-z][A-Z])")
"""Matches a word that prose would not contain, unless it is a number or a version."""
_TAIL_LINES = 1000


def find_complaints(
    observation: ClusterObservation, checkout: Checkout, logs: LogSource | None
) -> Iterator[tuple[Difference, Cause]]:
    """Yield the current and the open earlier changes that have drawn a warning, each with that warning."""
    snapshot, comparison = observation.snapshot, observation.comparison
    activation = Activation(snapshot, comparison.now)
    for change in filter(changes_behaviour, comparison.series.include(comparison.differences)):
        finding = _find_event(snapshot, change)
        # Only a commit shows which words are new. A Secret's words must not be quoted.
        if finding is None and logs and change.range and not change.object.kind.endswith("Secret"):
            workloads = activation.find_workloads(change.object)
            words = _list_new_words(change, checkout) if workloads else ()
            findings = (_find_log_line(snapshot, logs, workload, words) for workload in workloads if words)
            finding = next(filter(None, findings), None)
        if finding:
            blame = origin.blame_changes([change], checkout)
            yield (
                change,
                replace(data_changes.describe_change(finding_to_cause(finding), [change], blame), revert=""),
            )


def _find_event(snapshot: Snapshot, change: Difference) -> Finding | None:
    ref = change.object
    item = snapshot.get(ref)
    writes = filter_mappings(mapping_or_empty(item, "metadata").get("managedFields"))
    conditions = filter_mappings(mapping_or_empty(item, "status").get("conditions"))
    updates = [
        *(write.get("time") for write in writes),
        *(entry.get("lastTransitionTime") for entry in conditions),
    ]
    for event in snapshot.events(ref)[:1] if item else ():
        # A controller that has updated the object since has got past the failure, unless it still owes its output.
        is_outdated = any(
            snapshot.age(time) <= snapshot.age(last_seen(event)) for time in filter(None, updates)
        )
        began = event.get("firstTimestamp") or event.get("eventTime") or last_seen(event)
        if controller_outputs.is_since(str(began), change) and (
            controller_outputs.is_issuing(item) or not is_outdated
        ):
            message = f"{event.get('reason')}: {to_single_line(event.get('message'))}"
            return Finding.of(WARNING_EVENT, ref, message, remediation=f"`{ref.kubectl('describe')}`")
    return None


def _list_new_words(change: Difference, checkout: Checkout) -> set[str]:
    """Return the words that the commits behind a change have added to a file that did not contain them."""
    words = set[str]()
    with suppress(GitFailed):
        for commit in origin.blame_changes([change], checkout).candidates:
            for old, added in reverts.read_additions(checkout, commit):
                words |= {*_WORD.findall(free_text.redact_assignments(added))} - {*_WORD.findall(old)}
    return words


def _find_log_line(snapshot: Snapshot, logs: LogSource, workload: Ref, words: set[str]) -> Finding | None:
    for pod, item in [*snapshot.derived(PodIndex).alive(workload)][:1]:
        for container in get_containers(item):
            with suppress(NotRead):
                run = Run(pod, container["name"])
                log = logs.read(run, tailLines=_TAIL_LINES, limitBytes=600_000, timestamps="true")
                for line in lines.parse_timestamped(log):
                    if _quotes_any(line.text, words) and lines.parse_level(line.text) == "warning":
                        message = f"container {run.container} warns about a new value: {_redact(line.text)}"
                        return Finding.of(NEW_VALUE_WARNED, workload, message)
    return None


def _quotes_any(line: str, words: set[str]) -> bool:
    """Whether a line has one of these words. An ordinary word counts only in quotation marks."""
    return any(
        _IDENTIFIER.match(word) or re.search(rf"""['"`]{re.escape(word)}\\?['"`](?!:)""", line)
        for word in words.intersection(_WORD.findall(line))
    )


def _redact(line: str) -> str:
    """Treat every word as a possible secret, because the snapshot's redaction has not seen this line."""
    for token in sorted(tokens.find_leaked_tokens(line, [line], ()), key=len, reverse=True):
        line = line.replace(token, free_text.REDACTED)
    return to_single_line(free_text.redact_git_text(line))
