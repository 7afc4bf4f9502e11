"""Quotes log excerpts for a failing container and for the other containers ("neighbors") in its pod."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from clusterspec.findings._excerpts import quote_excerpt
from clusterspec.findings.finding import Evidence, Finding
from clusterspec.health.fields import is_ready, to_single_line
from clusterspec.health.logs import _advice, _entries, crashes, lines
from clusterspec.health.logs.causes import ContainerLog, read_final_log
from clusterspec.health.references import messages
from clusterspec.kube._pods import list_container_statuses

_MAX_NEIGHBORS = 2
_NEIGHBOR_LINES = 2


def explain_with_excerpts(
    finding: Finding, log: ContainerLog, *, has_exited: bool, server_fails: bool = False
) -> Iterator[Finding]:
    """Like `ContainerLog.explain`, but also use the pod's other logs, and add the lines to show without ``-v``."""
    symptom, *causes = log.explain(finding, server_fails=server_fails)
    services = (
        service
        for neighbor in (() if log.last_errors() else _list_failing_neighbors(log))
        for service in messages.find_unreachable_services(
            log.snapshot, neighbor.last_errors(), log.pod.namespace, anywhere=False
        )
    )
    symptom = replace(symptom, because=tuple(dict.fromkeys((*symptom.because, *services))))
    yield symptom.with_evidence(*_quote_excerpts(log, has_exited=has_exited))
    yield from causes


def advise_on_log(log: ContainerLog, *, has_exited: bool, previous: bool = False) -> str:
    """Return the advice for an unknown cause. Suggest reading the log only if the finding does not quote it."""
    entries = _entries.split_entries(log.text.splitlines())
    is_fully_quoted = has_exited and 0 < len(entries) <= len(_list_lines(log, has_exited=True))
    if is_fully_quoted or _quote_excerpts(log, has_exited=False):
        return _advice.advise_on_settings(log.pod)
    options = ("-c", log.container, *(["--previous"] if previous else ()))
    lead = "Its last lines show no error. Read the whole log" if log.text else "Read its log"
    return f"{lead}: `{log.pod.kubectl('logs', *options)}`"


def find_fix(log: ContainerLog) -> str:
    """Return the fix for the errors of the last failure; "" if the pod's specification confirms no cause."""
    entries = crashes.select_failure_entries(log.text, has_exited=False)
    errors = (
        text for entry in entries if lines.parse_level(entry[0]) not in {"info", "warning"} for text in entry
    )
    return _advice.find_fix(log.snapshot, log.pod, log.container, "\n".join(errors))


def _list_lines(log: ContainerLog, *, has_exited: bool) -> list[str]:
    entries = crashes.select_failure_entries(log.text, has_exited=has_exited)
    return [to_single_line(" ".join(entry)) for entry in entries]


def _quote_excerpts(log: ContainerLog, *, has_exited: bool) -> list[Evidence]:
    own_lines = _list_lines(log, has_exited=has_exited)
    quotes = quote_excerpt(f"container {log.container}", own_lines)
    for neighbor in _list_failing_neighbors(log):
        texts = [text for text in _list_lines(neighbor, has_exited=False) if text not in own_lines]
        quotes += quote_excerpt(f"container {neighbor.container}", texts[-_NEIGHBOR_LINES:])
    return quotes


def _list_failing_neighbors(log: ContainerLog) -> list[ContainerLog]:
    """Return the logs of an unready pod's other containers that contain errors, unready containers first."""
    snapshot, pod = log.snapshot, log.snapshot.get(log.pod)
    neighbors: list[ContainerLog] = []
    for status in sorted(list_container_statuses(pod), key=lambda status: bool(status.get("ready"))):
        name = status["name"]
        if name == log.container or is_ready(pod):
            continue
        if status.get("restartCount") and not status.get("ready"):
            neighbor = read_final_log(snapshot, log.workload, log.pod, status)
        else:
            neighbor = ContainerLog(snapshot, log.workload, log.pod, name, snapshot.log(log.pod, name))
        if any(map(lines.reports_failure, neighbor.text.splitlines())):
            neighbors.append(neighbor)
    return neighbors[:_MAX_NEIGHBORS]
