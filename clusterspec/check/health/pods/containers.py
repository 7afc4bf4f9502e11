"""Explain why a container is not running or not ready."""

import math
import re
from collections.abc import Iterator
from dataclasses import dataclass, replace

from clusterspec.check.health.access import rights
from clusterspec.check.health.fields import get_creation_time, is_ready, quote_event, to_single_line
from clusterspec.check.health.logs import crashes, failures, listen_ports
from clusterspec.check.health.logs.causes import INIT_CONTAINER_HANGS, ContainerLog
from clusterspec.check.health.logs.lines import NO_SPACE_PATTERN
from clusterspec.check.health.logs.rules import CREDENTIALS_REFUSED
from clusterspec.check.health.network.services import Service
from clusterspec.check.health.pods import image_pulls, restarts
from clusterspec.check.health.pods.container_status import ContainerStatus
from clusterspec.check.health.pods.image_pulls import IMAGE_PULL_BACK_OFF, INVALID_IMAGE_NAME
from clusterspec.check.health.pods.memory_kills import OOM_KILLED
from clusterspec.check.health.pods.probes import (
    LIVENESS_PROBE_FAILED,
    READINESS_FLAPS,
    READINESS_PROBE_FAILED,
    STARTUP_PROBE_FAILED,
    Probe,
)
from clusterspec.check.health.references import messages
from clusterspec.check.health.references.pods import list_pod_references
from clusterspec.check.health.snapshot import last_seen
from clusterspec.check.health.workloads import history
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.findings.rules import NOT_READY
from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.pods import list_container_statuses
from clusterspec.core.text import pluralize

CRASH_LOOP_BACK_OFF = Rule(
    "CrashLoopBackOff",
    summary="A container keeps exiting.",
    remediation="",
    failing="A container has exited five times after a second each, and has just been started again.",
    harmless="Several containers of a node exited together when the node was restarted.",
    check="workloads",
    needs=("Pod",),
    repeats=True,
)
CREATE_CONTAINER_ERROR = Rule(
    "CreateContainerError",
    summary="The kubelet cannot create or start a container.",
    remediation="`kubectl describe`",
    failing="A container sets `runAsNonRoot`, but its image runs as root.",
    harmless="A container is being created.",
    check="workloads",
    needs=("Pod",),
    own_reasons=("CreateContainerConfigError", "RunContainerError", "PostStartHookError"),
)

STARTING_REASONS = frozenset({"", "ContainerCreating", "PodInitializing"})
"""Waiting reasons that occur during a normal start."""
_PULL_ERROR_REASONS = frozenset({"ErrImagePull", "ImagePullBackOff", "RegistryUnavailable"})
_REMEDIATIONS = (
    (re.compile(r"exec format error"), "Use an image for the architecture of the node."),
    (
        re.compile(r"executable file not found"),
        "Correct the container's command, or use an image that contains the executable.",
    ),
    (
        re.compile(r"(?i)address (?:already )?in use"),
        "Configure the container to listen on a port that is not already in use.",
    ),
    (
        re.compile(r"unable to apply caps"),
        "Remove the capabilities that the node does not grant, such as SYS_MODULE on Talos, from the securityContext.",
    ),
)
# The kubelet's own errors for a probe that does not fit the image or the server's protocol.
_PROBE_MISFITS = re.compile(r"executable file not found|HTTP response to HTTPS")
_PROBE_REJECTED = re.compile(r"statuscode: 40[013]")
_CANNOT_RUN_CODES = (126, 127)
"""The exit codes of a shell for a command that it cannot execute or find."""
_RULE_BY_PROBE_KIND = {"startup": STARTUP_PROBE_FAILED, "liveness": LIVENESS_PROBE_FAILED}
_HOUR_SECONDS = 3600
_DAY_SECONDS = 86400
_BACK_OFF_SECONDS = 10
"""The kubelet's first back-off delay. The first restart is immediate; only repeated exits are delayed."""
_QUIET_INIT_SECONDS = 300
"""Grace period for an init container that shows no sign of waiting: it may run a migration or a chown."""


@dataclass(frozen=True)
class Container(ContainerStatus):
    """Analyzes one container and produces its findings."""

    def findings(self) -> Iterator[Finding]:
        """Yield the container's failure, then findings for other objects that its log shows to be at fault."""
        waiting = get_mapping(self.status, "state", "waiting")
        reason = waiting.get("reason") or ""
        if reason in _PULL_ERROR_REASONS:
            yield self._report_pull_failure(waiting)
        elif reason not in {*STARTING_REASONS, "CrashLoopBackOff"}:
            yield self._report_create_failure(waiting)
        elif reason == "CrashLoopBackOff" or self._is_between_crashes():
            crash, *related_findings = self.crash()
            if self._is_undecided():
                yield replace(crash, young=True)
            elif self._is_isolated_crash(crash):
                yield replace(crash, level="warning")
            else:
                yield from (crash, *related_findings)
        elif self._is_running and self.is_init:
            yield from self._report_hanging_init()
        elif self._is_running and not self.status.get("ready"):
            yield from self._report_unready()

    def check_logged_refusals(self) -> Iterator[Finding]:
        """Report a ready container that repeatedly logs RBAC denials or a full volume."""
        log = self._log(previous=False)
        lines = log.text.splitlines()
        if len([*filter(rights.FORBIDDEN_PATTERN.search, lines)]) > 1:
            yield from map(log.of_workload, log.find_rbac_denials("warning"))
        if len([*filter(NO_SPACE_PATTERN.search, lines)]) > 1:
            yield from map(log.of_workload, log.find_full_pvcs("warning"))

    def check_flapping(self) -> Iterator[Finding]:
        """Report a container that is ready now but fails its readiness probe intermittently."""
        probe = self._probe("readiness")
        if self.status.get("ready") and probe.is_flapping(self._started, self.snapshot):
            message = f"is ready, but has failed its readiness probe {probe.count} times since {probe.first_failure}"
            finding = self._build_finding(READINESS_FLAPS, message, quote_event(self.ref, probe.failures[0]))
            yield replace(finding, since=probe.first_failure, aside=True)

    def _build_finding(
        self, rule: Rule, message: str, *evidence: Evidence, remediation: str | None = None, reason: str = ""
    ) -> Finding:
        return Finding.of(
            rule,
            self.workload,
            f"{'init container' if self.is_init else 'container'} {self._name} {message}",
            *evidence,
            reason=reason,
            remediation=remediation,
            related=(self.ref,),
            since=get_condition(self.pod, "Ready").get("lastTransitionTime") or "",
        )

    def _report_pull_failure(self, waiting: JsonObject) -> Finding:
        events = self._events("Failed", "Failed to pull")
        state = Evidence(
            f"state of {self.ref}", f"{waiting['reason']}: {to_single_line(waiting.get('message'))}"
        )
        finding = self._build_finding(
            IMAGE_PULL_BACK_OFF, "cannot pull", quote_event(self.ref, events[0]) if events else state
        )
        # Do not truncate the message: the reason may be in the middle.
        error_text = " ".join(str((events[0] if events else waiting).get("message") or "").split())
        return image_pulls.explain_pull_failure(
            self.snapshot, self.ref, finding, str(self.spec.get("image") or ""), error_text
        )

    def _report_create_failure(self, waiting: JsonObject) -> Finding:
        reason = waiting["reason"]
        error_text = to_single_line(waiting.get("message"))
        namespace = self.ref.namespace
        state = Evidence(f"state of {self.ref}", f"{reason}: {error_text}")
        if restarts.OOM_AT_START_PATTERN.search(error_text):
            return self._report_oom_kill("at its start", state)
        invalid = reason in {INVALID_IMAGE_NAME.reason, *INVALID_IMAGE_NAME.own_reasons}
        rule = INVALID_IMAGE_NAME if invalid else CREATE_CONTAINER_ERROR
        mentioned = [
            reference.target
            for reference in list_pod_references(self.snapshot, namespace, self.pod)
            if reference.need == "start"
            and re.search(rf'["/]{re.escape(reference.target.name)}(?![\w.-])', error_text)
        ]
        advice = (
            f"See what the {mentioned[0].kind} has: `{mentioned[0].kubectl('describe')}`"
            if mentioned
            else None
        )
        finding = self._build_finding(
            rule, f"cannot be created: {error_text}", state, reason=reason, remediation=advice
        )
        possible_causes = (*mentioned, *messages.find_blamed_objects(self.snapshot, error_text, namespace))
        return replace(finding, because=tuple(dict.fromkeys(possible_causes)))

    def _is_isolated_crash(self, crash: Finding) -> bool:
        """Whether the container is ready after one exit, and its other restarts may be spread over a long time."""
        restart_was_delayed = (
            restarts.seconds_between(self.ended.get("finishedAt"), self._started) >= _BACK_OFF_SECONDS
        )
        age = self.snapshot.age(get_creation_time(self.pod))
        restarts_rarely = math.isfinite(age) and age > self._restarts * _DAY_SECONDS
        backed_off = restart_was_delayed or bool(self._events("BackOff", "Back-off restarting"))
        return (
            crash.rule is CRASH_LOOP_BACK_OFF
            and bool(self.status.get("ready"))
            and restarts_rarely
            and not backed_off
        )

    def crash(self) -> Iterator[Finding]:
        """Yield why the container terminated, then findings for other objects that its log blames."""
        termination, code = self.ended, self.ended.get("exitCode")
        exit_summary = f"exit code {'?' if code is None else code}, {pluralize(self._restarts, 'restart')}"
        state = Evidence(
            f"last state of {self.ref}", f"{termination.get('reason') or 'ended'}, {exit_summary}"
        )
        log = self.last_words()
        # If the program never ran, the termination message is the container runtime's error. Otherwise the message
        # only repeats the end of the log.
        never_started = termination.get("reason") in restarts.START_ERROR_REASONS
        runtime_error = to_single_line(termination.get("message")) if never_started else ""
        if termination.get("reason") == "OOMKilled" or restarts.OOM_AT_START_PATTERN.search(runtime_error):
            yield self._report_oom_kill(f"({exit_summary})", state, *log.quote_tail())
        elif killing_probe := self.find_killing_probe():
            killed = f"has been killed {self._restarts} times" if self._restarts > 1 else "was killed"
            finding = self._build_finding(
                _RULE_BY_PROBE_KIND[killing_probe.kind],
                f"{killed} by its {killing_probe.kind} probe {killing_probe.explain(log.complaint())}",
                *(quote_event(self.ref, event) for event in killing_probe.failures[:1]),
                state,
            )
            yield from self._explain_probe_failure(finding, killing_probe, log)
        elif suspected_probe := self.guess_killing_probe():
            message = f"keeps exiting ({exit_summary}) after {restarts.get_run_seconds(termination):.0f} s; suspect: "
            message += f"its {suspected_probe.kind} probe {suspected_probe.explain(log.complaint())}"
            finding = self._build_finding(CRASH_LOOP_BACK_OFF, message, state)
            yield from self._explain_probe_failure(finding, suspected_probe, log)
        else:
            summary = f"keeps exiting ({exit_summary})" if self._restarts else f"exited with code {code}"
            yield from self._report_exit(summary, state, log, runtime_error)

    def _report_exit(
        self, message: str, state: Evidence, log: ContainerLog, runtime_error: str
    ) -> Iterator[Finding]:
        error_text, crash_rule = runtime_error, None
        if not runtime_error:
            error_text = crashes.find_key_line(log.text)
            crash_rule = crashes.classify_failure_line(error_text) or log.classify_retried_error()
        if crash_rule:
            message += f" with {crash_rule.reason}"
        if error_text:
            message += f": {error_text}"
        remediation = failures.find_fix(log) or self._advise_on_exit(error_text, crash_rule, log)
        finding = self._build_finding(CRASH_LOOP_BACK_OFF, message, state, remediation=remediation)
        yield from failures.explain_with_excerpts(finding, log, has_exited=not runtime_error)

    def _explain_probe_failure(self, finding: Finding, probe: Probe, log: ContainerLog) -> Iterator[Finding]:
        """Yield a probe's finding and its causes. If the program is stuck on an error, the probe is not at fault."""
        server_fails = "statuscode: 50" in probe.answer
        error_rule = None if probe.is_hopeless else log.classify_retried_error()
        if error_rule is CREDENTIALS_REFUSED and finding.rule not in {CRASH_LOOP_BACK_OFF, NOT_READY}:
            message = (
                f"container {self._name} fails its {probe.kind} probe, "
                f"and its login is rejected: {log.complaint()}"
            )
            finding = replace(
                finding, rule=CREDENTIALS_REFUSED, reason=CREDENTIALS_REFUSED.reason, message=message
            )
            server_fails = False
        fix = "" if probe.is_hopeless else failures.find_fix(log)
        advice = fix or (error_rule and error_rule.remediation) or self._advise_on_probe(finding, probe, log)
        yield from failures.explain_with_excerpts(
            replace(finding, remediation=advice),
            log,
            has_exited=False,
            server_fails=server_fails,
            was_killed=probe.kind != "readiness",
        )

    def _advise_on_probe(self, finding: Finding, probe: Probe, log: ContainerLog) -> str:
        """Blame a probe only if it has changed or contradicts the spec. Otherwise the program may be at fault."""
        rollout = history.get_last_rollout(self.snapshot, self.workload)
        field = f"[{self._name}].{probe.kind}Probe"
        has_changed = rollout is not None and any(field in path for path in rollout.paths)
        is_refused = "refused" in probe.answer
        contradicts_spec = _PROBE_MISFITS.search(probe.answer) or (is_refused and probe.asks_undeclared_port)
        command = failures.advise_on_log(log, has_exited=False)
        if _PROBE_REJECTED.search(probe.answer) and (has_changed or rollout is None):
            return (
                "The server rejects the probe's request. Give the probe the Host header or scheme that the server "
                "expects, or use a path that needs no login."
            )
        if contradicts_spec or (has_changed and probe.is_hopeless):
            return "Correct the probe, so that it uses a port, path or command that the container has."
        if has_changed and not log.last_errors():
            return f"Correct or revert the change to the probe. For details: {command}"
        if finding.rule is CRASH_LOOP_BACK_OFF:  # only the pod's Events can confirm the suspected probe
            return f"`{self.ref.kubectl('describe')}`"
        if is_refused and not log.last_errors() and not listen_ports.find_announcement(log.text, None):
            return f"If the log shows that it was still starting, give it more time with a startup probe: {command}"
        return command

    def _advise_on_exit(self, error_text: str, crash_rule: Rule | None, log: ContainerLog) -> str:
        code = self.ended.get("exitCode")
        for pattern, remediation in _REMEDIATIONS:
            if pattern.search(error_text):
                return remediation
        if code in _CANNOT_RUN_CODES:
            return "Correct the container's command, or use an image that contains the executable."
        if self.ended.get("reason") in restarts.START_ERROR_REASONS:
            return f"The program never started. Read the container runtime's error: `{self.ref.kubectl('describe')}`"
        if crash_rule and crash_rule.remediation:
            return crash_rule.remediation
        ran_long_enough_for_probe = any(probe.could_kill(self.ended) for probe in self._killing_probes())
        may_be_killed = ran_long_enough_for_probe and not self.snapshot.events(self.ref)
        if code == 0 and not may_be_killed and not crashes.error_lines(error_text):
            return "Run the container's command in the foreground, or use a Job for a one-off task."
        return failures.advise_on_log(log, has_exited=True)

    def _report_oom_kill(self, detail: str, *evidence: Evidence) -> Finding:
        if limit := restarts.describe_memory_limit(self.pod, self.spec):
            # `kubectl edit` cannot change the limits of a pod, or of a Job's template.
            can_be_edited = self.workload.kind not in {"Pod", "Job"}
            how_to = f": `{self.workload.kubectl('edit')}`" if can_be_edited else "."
            remediation = f"Raise the memory limit, or find out why memory usage grew{how_to}"
            return self._build_finding(
                OOM_KILLED, f"ran out of memory at {limit} {detail}", *evidence, remediation=remediation
            )
        remediation = (
            "Set a sufficient memory request on the container, and memory limits on the node's other pods."
        )
        message = f"has no memory limit, and was killed when its node ran out of memory {detail}"
        return self._build_finding(OOM_KILLED, message, *evidence, remediation=remediation)

    def _lacks_ready_pods(self, ref: Ref) -> bool:
        service = Service(self.snapshot, ref)
        selects_pods = bool(service.spec.get("selector")) and self.snapshot.knows("Pod", ref.namespace)
        return self.snapshot.lacks(ref) or (selects_pods and not any(map(is_ready, service.pods().values())))

    def _report_hanging_init(self) -> Iterator[Finding]:
        log = self._log(previous=False)
        error_text = crashes.find_key_line(log.text)
        calls_unavailable_service = any(
            self._lacks_ready_pods(service) for service in log.list_called_services()
        )
        is_waiting = calls_unavailable_service or bool(
            log.last_errors() or messages.NO_CONNECTION.search(error_text)
        )
        # A Job may do its whole work in an init container, such as a dump before the upload.
        quiet_grace = _HOUR_SECONDS if self._is_task else _QUIET_INIT_SECONDS
        finding = self._build_finding(
            INIT_CONTAINER_HANGS,
            f"has run since {self._started} and has not finished{f': {error_text}' if error_text else ''}",
            remediation=None if is_waiting else failures.advise_on_log(log, has_exited=False),
        )
        young = self._seconds_starting() < (self.grace if is_waiting else quiet_grace)
        level = "problem" if is_waiting or not self._is_task else "warning"
        yield from failures.explain_with_excerpts(
            replace(finding, young=young, level=level), log, has_exited=False
        )

    def _report_unready(self) -> Iterator[Finding]:
        startup, readiness = self._probe("startup"), self._probe("readiness")
        probe = startup if startup.spec and self.status.get("started") is False else readiness
        if self._is_task and probe is readiness:
            return  # a run-to-completion pod never needs to be ready
        events = [quote_event(self.ref, event) for event in probe.failures[:1]]
        log = self._log(previous=False)
        if probe.spec or events:
            rule = STARTUP_PROBE_FAILED if probe is startup else READINESS_PROBE_FAILED
            message = f"fails its {probe.kind} probe {probe.explain(log.complaint())}"
        else:
            rule, message = NOT_READY, "is running but not ready"
        finding = self._build_finding(
            rule,
            message,
            *events,
        )
        uptime = self.snapshot.age(self._started)
        was_ready = math.isfinite(uptime) and self.snapshot.age(finding.since) < uptime - 1
        allowed_seconds = self.grace + readiness.delay_seconds + startup.allowed_seconds
        finding = replace(
            finding,
            young=self._seconds_starting() < allowed_seconds and not was_ready and not probe.is_hopeless,
            since=finding.since or (last_seen(probe.failures[0]) if probe.failures else ""),
            because=(self.workload,) if self._has_stopped_neighbor() and not probe.is_hopeless else (),
        )
        yield from self._explain_probe_failure(finding, probe, log)

    def _has_stopped_neighbor(self) -> bool:
        """Whether another container of the pod cannot run, which is then the more specific failure."""
        states = (get_mapping(status, "state", "waiting") for status in list_container_statuses(self.pod))
        return any((state.get("reason") or "") not in STARTING_REASONS for state in states)
