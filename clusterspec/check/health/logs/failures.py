"""Quotes log excerpts for a failing container and for the other containers ("neighbors") in its pod."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace

from clusterspec.check.health.fields import is_ready, to_single_line
from clusterspec.check.health.logs import advice, crashes, launchers, lines, log_entries
from clusterspec.check.health.logs.causes import ContainerLog, read_final_log
from clusterspec.check.health.references import messages
from clusterspec.core.findings.excerpts import make_note, quote_excerpt
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.kube.pods import list_container_statuses
from clusterspec.core.text import pluralize

_MAX_NEIGHBORS = 2
_NEIGHBOR_LINES = 2
_SHOWN_LINES = 4
_NUMBERS_AND_IDS = re.compile(r"\b[a-fA-F-]*\d[\w.:-]*|\d+")
_WORD = re.compile(r"[^\W\d]{2,}")


def explain_with_excerpts(
    finding: Finding,
    log: ContainerLog,
    *,
    has_exited: bool,
    server_fails: bool = False,
    was_killed: bool = False,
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
    shown = _list_shown_lines(log, has_exited=has_exited, was_killed=was_killed)
    symptom = symptom.with_evidence(*_quote_excerpts(log, shown))
    if omitted := _count_omitted_errors(log, shown):
        command = "" if " logs " in symptom.remediation else f": {_build_command(log)}"
        symptom = symptom.with_evidence(
            make_note(f"Its log has {pluralize(omitted, 'other error')}{command}")
        )
    yield symptom
    yield from causes


def advise_on_log(log: ContainerLog, *, has_exited: bool) -> str:
    """Return the command that shows more about an unknown cause: the log, unless the finding quotes all of it."""
    shown = _list_shown_lines(log, has_exited=has_exited)
    is_fully_quoted = shown and len(_index_distinct(_list_program_lines(log))) <= len(shown)
    return f"`{log.pod.kubectl('describe')}`" if is_fully_quoted else _build_command(log)


def _build_command(log: ContainerLog) -> str:
    """Return the command for this run's log. The log of a waiting container is that of its last run."""
    snapshot, statuses = log.snapshot, list_container_statuses(log.snapshot.get(log.pod))
    has_restarted = any(
        status["name"] == log.container
        and status.get("restartCount")
        and "running" in get_mapping(status, "state")
        for status in statuses
    )
    is_previous = has_restarted and (not log.text or log.text != snapshot.log(log.pod, log.container))
    return f"`{log.pod.kubectl('logs', '-c', log.container, *(['--previous'] if is_previous else ()))}`"


def find_fix(log: ContainerLog) -> str:
    """Return the fix for the errors of the last failure; "" if the pod's specification confirms no cause."""
    entries = crashes.select_failure_entries(log.text, has_exited=False)
    errors = (
        text for entry in entries if lines.parse_level(entry[0]) not in {"info", "warning"} for text in entry
    )
    return advice.find_fix(log.snapshot, log.pod, log.container, "\n".join(errors))


def _list_lines(log: ContainerLog, *, has_exited: bool) -> list[str]:
    entries = crashes.select_failure_entries(log.text, has_exited=has_exited)
    return [to_single_line(" ".join(entry)) for entry in entries]


def _index_distinct(texts: Iterable[str]) -> dict[str, str]:
    """Return the last of each group of lines that differ only in numbers, in the order of their first occurrence."""
    return {_NUMBERS_AND_IDS.sub("", text): text for text in texts if _WORD.search(text)}


def _list_program_lines(log: ContainerLog) -> list[str]:
    entries = [" ".join(entry) for entry in log_entries.split_entries(log.text.splitlines())]
    return [*map(to_single_line, entries[: launchers.find_epilogue(entries)])]


def _list_errors(log: ContainerLog) -> dict[str, str]:
    return _index_distinct(
        text
        for text in _list_program_lines(log)
        if lines.is_error(text) and lines.parse_level(text) != "warning"
    )


def _list_shown_lines(log: ContainerLog, *, has_exited: bool, was_killed: bool = False) -> list[str]:
    """Return the lines of the last failure, after the first error of the run and before a killed run's last lines."""
    selected = _list_lines(log, has_exited=has_exited)
    shown = _index_distinct(selected)
    first_errors = [text for key, text in [*_list_errors(log).items()][:1] if key not in shown and has_exited]
    if not was_killed:
        return [*first_errors, *selected]
    # A program that is killed has not failed by its own account, so no keyword marks the line that matters.
    distinct = _index_distinct(_list_program_lines(log))
    last = [key for key in distinct if key not in shown][min(len(shown) - _SHOWN_LINES, -1) :]
    return [*({key: text for key, text in distinct.items() if key in shown or key in last} | shown).values()]


def _count_omitted_errors(log: ContainerLog, shown: list[str]) -> int:
    return len(_list_errors(log).keys() - _index_distinct(shown).keys())


def _quote_excerpts(log: ContainerLog, own_lines: list[str]) -> list[Evidence]:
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
