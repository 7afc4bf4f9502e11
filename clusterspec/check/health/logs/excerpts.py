"""Reads the selected logs from a cluster or a file, and keeps the few lines that the rules need.

The lines kept depend on the container's state. Several states can apply, as for a ready container that restarts often:

* Failing: `Log.text` gets the tail and important earlier errors. This takes precedence over the other states.
* Healthy: `Log.errors` gets the errors, and `Log.text` the lines that other checks need, such as RBAC denials.
* Changed (its mounted configuration changed after it started): `Log.text` gets the lines about a failed reload.
* Neighbor (another container in the pod of a failing one): `Log.text` gets the errors at the end of the log.
"""

from collections.abc import Callable, Collection
from datetime import datetime
from functools import partial

from clusterspec.check.health.access.rights import FORBIDDEN_PATTERN
from clusterspec.check.health.fields import PodIndex, is_ready
from clusterspec.check.health.logs import (
    controllers,
    crashes,
    k8up,
    listen_ports,
    log_entries,
    reloads,
    retries,
    selection,
)
from clusterspec.check.health.logs import lines as loglines
from clusterspec.check.health.logs.sources import LogSource, NotRead, Run, Why
from clusterspec.check.health.network import clients, service_ports
from clusterspec.check.health.network.name_servers import list_dns_pods
from clusterspec.check.health.references.messages import NO_CONNECTION
from clusterspec.check.health.snapshot import Log, Snapshot, UnreadLog
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.text import sanitize_text
from clusterspec.probes.cluster.objects import MAX_CONCURRENT_REQUESTS
from clusterspec.probes.together import map_concurrently

TAIL_LINES = 40
"""Number of log lines kept for a failing container."""
_MAX_EXCERPT_LENGTH = 32_000
_FAILING_LOG_OPTIONS = {"tailLines": 400, "limitBytes": 400_000}
"""The cause of a crash may be followed by hundreds of stack frames."""
_JOB_LOG_OPTIONS = {"tailLines": 8, "limitBytes": 32_000}
_RECONFIGURED_LOG_OPTIONS = {"tailLines": 5000, "limitBytes": 2_000_000}
"""Options for reading a log after a configuration change. Read to the end: a later reload may succeed."""
_UNTIMED_LOG_OPTIONS = {"tailLines": 100, "limitBytes": 200_000}
_STARTUP_LOG_OPTIONS = {"tailLines": 5000, "limitBytes": 64_000}
"""Options for reading the startup messages. `limitBytes` keeps the beginning of the selected lines."""
_RECENT_SECONDS = 60
_RECENT_LINES = 20
"""Replaces `_RECENT_SECONDS` for logs without timestamps."""
_LAST_ERRORS = 3
_FINAL_ENTRIES = 10


def collect_excerpts(
    snapshot: Snapshot, source: LogSource, present: Collection[Run] | None = None
) -> tuple[list[Log], list[UnreadLog]]:
    """Return the unredacted log excerpts, and the containers whose logs could not be checked.

    `present` lists the available logs when the source is a file.
    """
    pods_with_logs = {run.pod for run in present or ()}
    failing = selection.select_failing(snapshot.objects.values(), pods_with_logs)
    healthy = selection.select_healthy(snapshot, pods_with_logs or _list_agents_of_stuck_pods(snapshot))
    changed = selection.select_reconfigured(snapshot)
    reader = _ExcerptReader(
        snapshot,
        source,
        failing=[run for runs in failing[: selection.MAX_FAILING_CONTAINERS] for run in runs],
        healthy=healthy[: selection.MAX_HEALTHY_CONTAINERS],
        changed=dict([*changed.items()][: selection.MAX_FAILING_CONTAINERS]),
    )
    excerpts = map_concurrently(reader.read_excerpt, reader.runs, most=MAX_CONCURRENT_REQUESTS)
    unread: dict[tuple[Ref, str], NotRead] = {}
    for run in (*(runs[0] for runs in failing), *healthy, *changed):
        if run not in excerpts:  # selected, but over the limit on the number of containers
            is_available = present is None or run in present
            unread[run.pod, run.container] = NotRead(Why.BEYOND_LIMIT if is_available else Why.NOT_IN_FILE)
    with_text = {run for run, (log, _) in excerpts.items() if log.text.strip()}
    logs: list[Log] = []
    for run, (log, failure) in excerpts.items():
        if run in with_text or log.errors:
            logs.append(log)
        # In a crash loop, either the current or the previous log is enough.
        if failure and run._replace(previous=not run.previous) not in with_text:
            unread.setdefault((run.pod, run.container), failure)
    return logs, [
        UnreadLog(pod, container, failure.why.value, failure.detail)
        for (pod, container), failure in unread.items()
    ]


def _list_agents_of_stuck_pods(snapshot: Snapshot) -> set[Ref]:
    """Return the DaemonSet pods on nodes that cannot set up a pod. Only one pod of each workload is read."""
    nodes = {ref: get_mapping(pod, "spec").get("nodeName") for ref, pod in snapshot.of("Pod").items()}
    stuck = {
        node
        for ref, node in nodes.items()
        if snapshot.events(ref, "FailedCreatePodSandBox", "FailedMount") and not is_ready(snapshot.get(ref))
    }
    find_workload = snapshot.derived(PodIndex).top
    return {ref for ref, node in nodes.items() if node in stuck and find_workload(ref).kind == "DaemonSet"}


class _ExcerptReader:
    """Reads each log according to the container's state.

    `changed` maps the logs of reconfigured containers to the time of the change.
    """

    def __init__(
        self,
        snapshot: Snapshot,
        source: LogSource,
        failing: list[Run],
        healthy: list[Run],
        changed: dict[Run, str],
    ) -> None:
        self._snapshot, self._source = snapshot, source
        self._failing, self._healthy, self._changed = set(failing), set(healthy), changed
        self._undeclared_ports = service_ports.index_undeclared_target_ports(snapshot)
        self._neighbors = selection.select_neighbors(snapshot, failing)[: selection.MAX_FAILING_CONTAINERS]
        self.runs = [*dict.fromkeys((*failing, *healthy, *changed, *self._neighbors))]

    def read_excerpt(self, run: Run) -> tuple[Log, NotRead | None]:
        """Return the excerpt of a log, and the error if it could not be read completely."""
        read = partial(self._source.read, run)
        is_failing, is_healthy, is_changed = run in self._failing, run in self._healthy, run in self._changed
        tail = other_lines = errors = ""
        ends_in_error, read_error = False, None
        try:
            if run.pod in k8up.find_latest_backup_pods(self._snapshot):
                backup_log = sanitize_text(read(**k8up.LOG_TAIL_PARAMS))
                return Log(run.pod, run.container, k8up.excerpt_log(backup_log)), None
            if run in self._neighbors and not is_healthy:
                return Log(run.pod, run.container, _read_final_errors(read)), None
            if is_failing:
                tail = _excerpt_failure(read(**_FAILING_LOG_OPTIONS))
            now = self._source.read_at(run) if is_healthy or is_changed else None
            if is_healthy:
                if now:
                    other_lines, errors, ends_in_error = self._read_healthy(run.pod, read, now)
                else:
                    other_lines, read_error = self._read_without_timestamps(run.pod, read)
                announcements = self._read_port_announcements(run.pod, read)
                other_lines = "\n".join((other_lines, *announcements))
                tail = "\n".join((*(text for text in announcements if text not in tail), tail))
            if is_changed and not is_failing:
                since_change = read(sinceTime=self._changed[run], **_RECONFIGURED_LOG_OPTIONS)
                other_lines = "\n".join((other_lines, *reloads.find_rejection_lines(since_change)))
        except NotRead as error:
            read_error = error
        text = tail if is_failing else other_lines.strip()
        return Log(run.pod, run.container, text, run.previous, errors, ends_in_error), read_error

    def _read_port_announcements(self, pod: Ref, read: Callable[..., str]) -> list[str]:
        """Return the startup messages that show a server listening on a targetPort that the pod does not declare."""
        ports = sorted(self._undeclared_ports.get(pod, ()))
        startup_log = sanitize_text(read(**_STARTUP_LOG_OPTIONS)) if ports else ""
        return [text for port in ports if (text := listen_ports.find_announcement(startup_log, port))]

    def _read_healthy(self, pod: Ref, read: Callable[..., str], now: datetime) -> tuple[str, str, bool]:
        """Return the lines that other checks need, the error excerpt, and whether the log ends with an error."""
        if not is_ready(self._snapshot.get(pod)):  # a Job's pod that has succeeded
            log_tail = read(timestamps="true", **_JOB_LOG_OPTIONS)
            omitted_data = loglines.find_omitted_data_line(loglines.parse_timestamped(log_tail))
            return omitted_data, extract_last_errors(log_tail, now), False
        lines = loglines.read_tail(partial(read, timestamps="true"), now)
        recent = "\n".join(line.text for line in lines if (now - line.at).total_seconds() < _RECENT_SECONDS)
        is_controller = controllers.is_cluster_controller(self._snapshot, pod)
        errors = loglines.excerpt_errors(lines, now, operator=is_controller)
        ends_in_error = bool(errors) and loglines.ends_in_error(lines)
        return extract_dependency_errors(self._snapshot, pod, recent), errors, ends_in_error

    def _read_without_timestamps(self, pod: Ref, read: Callable[..., str]) -> tuple[str, NotRead | None]:
        """Excerpt a log without timestamps. Recurrence is unknown, so keep only errors about other objects."""
        ready = is_ready(self._snapshot.get(pod))
        texts = sanitize_text(read(**(_UNTIMED_LOG_OPTIONS if ready else _JOB_LOG_OPTIONS))).splitlines()
        if ready:
            excerpt = extract_dependency_errors(self._snapshot, pod, "\n".join(texts[-_RECENT_LINES:]))
            if not excerpt and pod in list_dns_pods(self._snapshot) and (errors := _list_final_errors(texts)):
                # Only a failed lookup elsewhere can show that these errors are current.
                return errors, NotRead(Why.NO_TIMES)
        else:
            excerpt = next(filter(loglines.OMITTED_DATA_PATTERN.search, reversed(texts)), "")
        return excerpt, NotRead(Why.NO_TIMES) if not excerpt and any(map(loglines.is_error, texts)) else None


def _read_final_errors(read: Callable[..., str]) -> str:
    """Return the errors at the end of a working container's log; "" if this optional log cannot be read."""
    try:
        return _list_final_errors(sanitize_text(read(**_UNTIMED_LOG_OPTIONS)).splitlines())
    except NotRead:
        return ""


def _list_final_errors(texts: list[str]) -> str:
    entries = log_entries.split_entries(texts)[-_FINAL_ENTRIES:]
    return "\n".join(text for entry in entries if loglines.reports_failure(entry[0]) for text in entry)


def _excerpt_failure(log: str) -> str:
    """Return the tail of a log, preceded by important earlier errors."""
    texts = sanitize_text(log).splitlines()
    tail = texts[-TAIL_LINES:]
    while len(tail) > 1 and sum(map(len, tail)) > _MAX_EXCERPT_LENGTH:
        del tail[0]
    wanted = {
        *retries.find_last_attempts(log),
        crashes.find_raw_key_line(log),
        *crashes.error_lines(log)[-_LAST_ERRORS:],
        *(text for entry in crashes.select_failure_entries(log, has_exited=False) for text in entry),
    } - {*tail}
    earlier_errors = dict.fromkeys(text for text in texts[: -len(tail)] if text in wanted)
    excerpt = "\n".join((*earlier_errors, *tail))
    severe_errors = (text for text in crashes.error_lines(log) if loglines.parse_level(text) != "warning")
    first_error = next(severe_errors, "")
    extended = excerpt if first_error in excerpt else f"{first_error}\n{excerpt}"
    # Next to the later errors, the run's first error could be mistaken for the main one.
    return extended if crashes.find_raw_key_line(extended) == crashes.find_raw_key_line(excerpt) else excerpt


def extract_last_errors(log: str, now: datetime) -> str:
    """Return the errors at the end of a Job's log, except connection failures that it recovered from."""
    lines = loglines.parse_timestamped(log)
    unresolved = [
        line
        for line in lines
        if (lines[-1].at - line.at).total_seconds() < 1 or not NO_CONNECTION.search(line.text)
    ]
    return loglines.excerpt_errors(unresolved, now)


def extract_dependency_errors(snapshot: Snapshot, pod: Ref, log: str) -> str:
    """Return the log lines of a ready container that can prove a finding about another object."""
    calls = {text for _, texts in clients.find_failed_calls(snapshot, pod, log) for text in texts}
    return "\n".join(
        text
        for text in log.splitlines()
        if text in calls
        or (
            (FORBIDDEN_PATTERN.search(text) or loglines.NO_SPACE_PATTERN.search(text))
            and loglines.parse_level(text) != "info"
        )
    )
