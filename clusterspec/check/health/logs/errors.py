"""Reports containers that Kubernetes considers healthy but whose logs show failures."""

import re
from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace

from clusterspec.check.health.fields import SCRATCH_NAME_PATTERN, PodIndex, is_ready, to_single_line
from clusterspec.check.health.logs import (
    advice,
    confirmations,
    controllers,
    final_errors,
    harmless_errors,
    reported,
)
from clusterspec.check.health.logs import lines as loglines
from clusterspec.check.health.logs.lines import Line
from clusterspec.check.health.logs.quotes import list_log_evidence, quote_log
from clusterspec.check.health.logs.rules import ERROR_LOGGED, JOB_HANGS
from clusterspec.check.health.references import messages
from clusterspec.check.health.snapshot import Log, Snapshot
from clusterspec.core.findings.excerpts import quote_excerpt
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import CONTAINER_LOGS, Rule
from clusterspec.core.jsonobjects import mapping_or_empty

JOB_HIDES_ERROR = Rule(
    "JobHidesError",
    summary="The last Job of a CronJob ended with exit code 0, and its log ends with an error.",
    remediation="If this error matters, make the script exit on errors: `set -eo pipefail`.",
    failing="`pg_dump | gzip` succeeds after `pg_dump: error: server version mismatch`.",
    harmless="A script waits for its database, and logs a refused connection before it succeeds.",
    check="jobs",
    level="warning",
    needs=(CONTAINER_LOGS,),
)

Occurrences = Sequence[Line]
"""The occurrences of one error, oldest first. An excerpt keeps more than one only if the error is ongoing."""

# psql: error: connection refused, retrying    Fatal: repository master key and config already initialized
_EXPECTED_BY_SCRIPT = re.compile(
    r"(?i)retry|ignor|already (?:exists|initiali)|waiting|attempt \d|\(NotFound\)"
)
# controller-runtime: {"controllerKind": "Widget", "Widget": {"name": "chat", "namespace": "shop"}}
_RECONCILED_OBJECT = re.compile(r'"controllerKind": ?"(\w+)".*?"name": ?"([^"]+)"')
_LOGGED_KIND = re.compile(r'"([A-Z]\w+)": ?\{"name"')
_FAILURE_CHECKS = frozenset({"workloads", "services", "references", "jobs", "terminating", "conditions"})
_RECENT_ERROR_SECONDS = 120
_SHOWN_ERRORS = 3


def analyze_further(snapshot: Snapshot, known: Collection[Finding]) -> Iterator[Finding]:
    """Report errors that recur in a ready pod, end a ready pod's log, or precede a Job's success.

    A controller's error about an object that has a finding becomes evidence for that finding instead. For a workload
    that is known to fail, only recurring errors that are unrelated to the failure are reported.
    """
    failures = _index_failures(known)
    for log in (log for log in snapshot.logs if log.errors):
        workload, pod = snapshot.derived(PodIndex).top(log.pod), snapshot.get(log.pod)
        errors: list[list[Line]] = []
        for occurrences in _list_errors(snapshot, log):
            text = occurrences[-1].text
            if reports := reported.find_reports(snapshot, log.pod, text, known):
                yield from _add_controller_error(reports, workload, text)
            elif _is_relevant(snapshot, log.pod, text):
                errors.append(occurrences)
        severe_errors = [error for error in errors if _is_severe(error[-1].text)]
        recurring_errors = [error for error in errors if len(error) > 1]
        if workload in failures:
            yield from _check_other_errors(snapshot, log, recurring_errors, failures[workload])
        elif is_ready(pod) and recurring_errors:
            finding = _report_recurring_errors(snapshot, log, recurring_errors)
            finding = confirmations.escalate_if_confirmed(snapshot, log, finding)
            yield from confirmations.add_implicated_findings(snapshot, log, finding)
        elif is_ready(pod) and log.ends_in_error:
            yield from _check_final_error(snapshot, log, severe_errors)
        elif mapping_or_empty(pod, "status").get("phase") == "Succeeded" and severe_errors:
            finding = _build_finding(
                snapshot, log, severe_errors, "ended with exit code 0 after an error", JOB_HIDES_ERROR
            )
            yield replace(finding, because=())


def find_last_logged_errors(snapshot: Snapshot, pod: Ref) -> Finding | None:
    """Return the errors logged by a ready pod or a sibling replica after a request to it failed.

    The failed request confirms a recent error, which is therefore a problem. An older error is only a possible cause.
    """
    find_workload = snapshot.derived(PodIndex).top
    logs = [
        (log, _list_errors(snapshot, log))
        for log in snapshot.logs
        if find_workload(log.pod) == find_workload(pod)
    ]
    logs = [(log, errors) for log, errors in logs if errors]
    if not logs:
        return None
    log, errors = max(logs, key=lambda pair: pair[1][0][-1].at)  # the log with the latest error
    recent = [
        occurrences for occurrences in errors if snapshot.age(occurrences[-1].at) < _RECENT_ERROR_SECONDS
    ]
    finding = _build_finding(snapshot, log, recent or errors, "logs")
    return replace(finding, suspect=not recent, level="problem" if recent else "warning")


def _index_failures(known: Collection[Finding]) -> dict[Ref, list[Finding]]:
    """Return the findings of each object that is known to fail, or whose log another finding quotes."""
    failures = defaultdict[Ref, list[Finding]](list)
    for finding in (finding for finding in known if finding.check in _FAILURE_CHECKS and not finding.suspect):
        if list_log_evidence(finding):
            for ref in (*finding.needed_by, finding.object):
                failures[ref].append(finding)
        elif finding.level == "problem":
            failures[finding.object].append(finding)
    return dict(failures)


def _report_recurring_errors(snapshot: Snapshot, log: Log, errors: Sequence[Occurrences]) -> Finding:
    since = min(occurrences[0].at for occurrences in errors)
    return _build_finding(
        snapshot, log, errors, f"is ready, but has been logging errors since {since:%H:%M} UTC"
    )


def _check_other_errors(
    snapshot: Snapshot, log: Log, errors: Sequence[Occurrences], failures: Collection[Finding]
) -> Iterator[Finding]:
    """Warn about the recurring errors of a ready pod that its workload's other findings do not account for."""
    workload = snapshot.derived(PodIndex).top(log.pod)
    other_errors = [
        error
        for error in errors
        if not reported.is_part_of_failure(snapshot, workload, error[-1].text, failures)
    ]
    if other_errors and is_ready(snapshot.get(log.pod)):
        yield _report_recurring_errors(snapshot, log, other_errors)


def _list_errors(snapshot: Snapshot, log: Log) -> list[list[Line]]:
    """Return the occurrences of each error that is not harmless, the latest error first."""
    pod = snapshot.get(log.pod)
    errors = loglines.group_errors(log.errors)
    return [error for error in errors if not harmless_errors.is_harmless(pod, log.container, error)]


def _check_final_error(snapshot: Snapshot, log: Log, errors: Sequence[Occurrences]) -> Iterator[Finding]:
    """Report an error at the very end of a ready container's log, if other evidence shows that it matters."""
    workload, lines = snapshot.derived(PodIndex).top(log.pod), loglines.parse_timestamped(log.errors)
    final = [error for error in errors if (lines[-1].at - error[-1].at).total_seconds() <= 1]
    if workload.kind in {"CronJob", "Job"}:
        if final and final_errors.is_job_stuck(snapshot, workload, final[0][-1]):
            state = "is still running and blocks the next Job; its last error is"
            yield _build_finding(snapshot, log, final, state, JOB_HANGS)
    # Skip controllers: they do not log successful retries, so their last error may be resolved.
    elif not controllers.is_cluster_controller(snapshot, log.pod):
        for error in final:
            if significance := final_errors.explain_significance(snapshot, log.pod, error[-1]):
                finding = _build_finding(snapshot, log, final, significance)
                yield from confirmations.add_implicated_findings(snapshot, log, finding)
                return


def _is_severe(text: str) -> bool:
    is_error = loglines.is_error(text) and loglines.parse_level(text) != "warning"
    return is_error and not _EXPECTED_BY_SCRIPT.search(text)


def _add_controller_error(reports: Sequence[Finding], controller: Ref, text: str) -> Iterator[Finding]:
    """Yield copies of the findings with the controller's error as evidence. `health.analysis` merges the copies."""
    kinds = _LOGGED_KIND.findall(text)
    for finding in reports:
        has_own_log = finding.check in {"workloads", "jobs"}
        is_same_kind = not kinds or finding.object.kind.partition(".")[0] in kinds
        if is_same_kind and not has_own_log and not controllers.repeats_message(text, finding.message):
            yield replace(finding, evidence=tuple(quote_excerpt(controller, [to_single_line(text)])))


def _is_relevant(snapshot: Snapshot, pod: Ref, text: str) -> bool:
    """Return False for errors about a temporary or deleted object, or about a backend that the pod proxies."""
    if SCRATCH_NAME_PATTERN.search(text):
        return False
    reconciled = _RECONCILED_OBJECT.search(text)
    if (
        reconciled
        and snapshot.knows(reconciled[1], pod.namespace)
        and not any(ref.name == reconciled[2] for ref in snapshot.of(reconciled[1]))
    ):
        return False  # the object has been deleted since the last retry
    return not (loglines.is_failed_request(text) and controllers.is_proxy(snapshot, pod))


def _rank_error(error: Occurrences) -> tuple[bool, bool]:
    return loglines.is_failed_request(error[-1].text), not loglines.match_rule(error[-1].text)


def _build_finding(
    snapshot: Snapshot, log: Log, errors: Sequence[Occurrences], state: str, rule: Rule | None = None
) -> Finding:
    """Build a finding that quotes all errors. A recognized error comes first and sets the default rule."""
    main_error = min(errors, key=_rank_error)
    main_text = main_error[-1].text
    quoted = "\n".join(to_single_line(error[-1].text) for error in reversed(errors))
    shown = [main_error, *(error for error in errors if error is not main_error)][:_SHOWN_ERRORS]
    excerpt = (to_single_line(error[-1].text) for error in reversed(errors) if error in shown)
    rule = rule or loglines.match_rule(main_text) or ERROR_LOGGED
    return Finding.of(
        rule,
        snapshot.derived(PodIndex).top(log.pod),
        f"container {log.container} {state}: {to_single_line(main_text)}",
        quote_log(log.pod, log.container, quoted),
        *quote_excerpt(f"container {log.container}", excerpt),
        remediation=advice.advise_on_logged_error(snapshot, log.pod, log.container, rule, quoted),
        because=dict.fromkeys(messages.find_unreachable_services(snapshot, quoted, log.pod.namespace)),
        since=f"{main_error[0].at:%Y-%m-%dT%H:%M:%SZ}",
        aside=True,
    )
