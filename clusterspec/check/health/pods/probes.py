"""Interpret a container's probe together with the kubelet's Events about it."""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal

from clusterspec.check.health.fields import to_single_line
from clusterspec.check.health.pods import probe_commands
from clusterspec.check.health.pods.restarts import SIGNAL_EXIT_CODES, get_run_seconds, seconds_between
from clusterspec.check.health.snapshot import Snapshot, last_seen
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.status import count_occurrences

READINESS_FLAPS = Rule(
    "ReadinessFlaps",
    summary="A container is ready now, but its readiness probe fails intermittently.",
    remediation="",
    failing="A probe has failed 80 times in ten hours, last a few minutes ago.",
    harmless="The probe failed 80 times in a row while the container was starting.",
    check="workloads",
    level="warning",
    needs=("Pod", "Event"),
)
LIVENESS_PROBE_FAILED = Rule(
    "LivenessProbeFailed",
    summary="The kubelet keeps killing a container because its liveness probe fails.",
    remediation="Correct the probe if it has changed or contradicts the container's ports; otherwise fix the program.",
    failing="A probe on a wrong port has killed a container, and still fails.",
    harmless="The liveness probe caused one restart and has not failed since.",
    check="workloads",
    needs=("Pod",),
    repeats=True,
)
STARTUP_PROBE_FAILED = Rule(
    "StartupProbeFailed",
    summary="A container does not pass its startup probe in the time that the probe allows.",
    remediation="Correct the probe if it has changed or contradicts the container's ports; otherwise fix the program.",
    failing="The kubelet has killed a container five times because its startup probe failed.",
    harmless="The probe allows ten minutes, and has been failing for only three minutes.",
    check="workloads",
    needs=("Pod",),
)
READINESS_PROBE_FAILED = Rule(
    "ReadinessProbeFailed",
    summary="A container runs, and fails its readiness probe.",
    remediation="Correct the probe if it has changed or contradicts the container's ports; otherwise fix the program.",
    failing="The probe has failed since the container started five minutes ago.",
    harmless="The container started twenty seconds ago.",
    check="workloads",
    grace=45,
    needs=("Pod",),
    symptom=True,
)

ProbeKind = Literal["startup", "liveness", "readiness"]
# Readiness probe failed: HTTP probe failed with statuscode: 404
_PERMANENT_ERROR = re.compile(r"statuscode: 40[0-5]|executable file not found|HTTP response to HTTPS")
"""Probe errors that a slow start cannot explain."""
_VAULT_STATES = {"429": "a standby", "501": "not initialized", "503": "sealed"}
_KILL_SLACK_SECONDS = 3
_FLAPPING_FAILURES = 30
_FLAPPING_QUIET_SECONDS = 3600


@dataclass(frozen=True, slots=True)
class Probe:
    """A startup, liveness or readiness probe of the spec `container`, and its failure Events, latest first.

    In the methods, `end` is the container's `terminated` state, and `termination_seconds` is the pod's termination
    grace period.
    """

    kind: ProbeKind
    container: JsonObject
    failures: Sequence[JsonObject]

    @property
    def spec(self) -> JsonObject:
        """The probe's spec; empty if the container has no such probe."""
        return get_mapping(self.container, f"{self.kind}Probe")

    @property
    def delay_seconds(self) -> int:
        """The delay from container start to the first attempt."""
        return self.spec.get("initialDelaySeconds", 0)

    @property
    def period_seconds(self) -> int:
        """The interval between attempts."""
        return self.spec.get("periodSeconds", 10)

    @property
    def threshold(self) -> int:
        """The number of consecutive failures after which the kubelet acts."""
        return self.spec.get("failureThreshold", 3)

    @property
    def allowed_seconds(self) -> int:
        """The time a container has to pass the probe; 0 if there is no such probe."""
        return self.delay_seconds + self.period_seconds * self.threshold if self.spec else 0

    @property
    def answer(self) -> str:
        """The message of the latest failure Event; "" if there is none."""
        return to_single_line(self.failures[0].get("message")) if self.failures else ""

    @property
    def count(self) -> int:
        """The number of recorded failures."""
        return sum(map(count_occurrences, self.failures))

    @property
    def first_failure(self) -> str:
        """The time of the first failure; "" if there is none."""
        return min((event.get("firstTimestamp") or last_seen(event) for event in self.failures), default="")

    @property
    def _request(self) -> JsonObject:
        return (
            get_mapping(self.spec, "httpGet")
            or get_mapping(self.spec, "tcpSocket")
            or get_mapping(self.spec, "grpc")
        )

    @property
    def asks_undeclared_port(self) -> bool:
        """Whether the container declares ports but not the probed one. Many healthy containers do this."""
        ports = get_list(self.container, "ports")
        declared_ports = {port.get(field) for port in ports for field in ("containerPort", "name")}
        return bool(self._request and ports) and self._request.get("port") not in declared_ports

    @property
    def is_hopeless(self) -> bool:
        """Whether the probe fails in a way that waiting will not fix."""
        refused_throughout = "refused" in self.answer and count_occurrences(self.failures[0]) > self.threshold
        return bool(_PERMANENT_ERROR.search(self.answer)) or (
            self.asks_undeclared_port and refused_throughout
        )

    @property
    def _command(self) -> str:
        """A description of an exec probe, such as "the command pg_isready"."""
        action = get_mapping(self.spec, "exec")
        program = action.get(probe_commands.PROGRAM_FIELD) or next(iter(action.get("command") or ()), "")
        return f"the command {program}" if program and not program.startswith("[") else "a command"

    def describe(self) -> str:
        """Describe the probe's target, such as "port 8080/healthz; within 30 s"."""
        request = self._request
        target = f"port {request.get('port')}{request.get('path', '')}" if request else self._command
        if self.asks_undeclared_port:
            declared = ", ".join(str(port.get("containerPort")) for port in get_list(self.container, "ports"))
            target += f", but the container declares {declared}"
        return target if self.kind == "readiness" else f"{target}; within {self.allowed_seconds} s"

    def explain(self, complaint: str = "") -> str:
        """Describe the probe's target and result for a message. `complaint` is an error from the container log."""
        text = f"({self.describe()}): {self.answer}" if self.answer else f"({self.describe()})"
        if "/v1/sys/health" in self._request.get("path", "") and (
            state := _VAULT_STATES.get(self.answer[-3:])
        ):
            text += f", which means that Vault is {state}"
        # A misconfigured probe fails regardless of the errors in the log.
        if complaint and complaint not in text and not (self.is_hopeless and self._request):
            text = f"{text.rstrip(': ')}; its log says: {complaint}"
        return text

    def could_kill(self, end: JsonObject) -> bool:
        """Whether the container ran long enough for this probe to kill it."""
        return bool(self.spec) and get_run_seconds(end) >= max(1, self.allowed_seconds - self.period_seconds)

    def fits(self, end: JsonObject, termination_seconds: float) -> bool:
        """Whether the container's run time matches a kill by this probe after it failed from the start."""
        # An attempt that gets no response delays the next.
        attempt_seconds = max(self.period_seconds, self.spec.get("timeoutSeconds", 1))
        max_run_seconds = self.delay_seconds + attempt_seconds * (self.threshold + 1) + _KILL_SLACK_SECONDS
        max_run_seconds += self.spec.get("terminationGracePeriodSeconds", termination_seconds)
        return self.could_kill(end) and get_run_seconds(end) <= max_run_seconds

    def has_killed(self, end: JsonObject, termination_seconds: float) -> bool:
        """Whether the kubelet killed the container because this probe failed."""
        code = end.get("exitCode")
        # A program may exit with any code on SIGTERM, so the run time is the only indicator.
        timing_matches = self.fits(end, termination_seconds)
        reached_threshold = self.count >= self.threshold
        if code in SIGNAL_EXIT_CODES:
            return timing_matches or bool(self.failures)
        return reached_threshold and (timing_matches or code == 0)

    def is_flapping(self, started: str, snapshot: Snapshot) -> bool:
        """Whether the probe failed often and recently, and not in one streak as during startup or an outage."""
        if self.count < _FLAPPING_FAILURES:
            return False
        latest, streak_seconds = last_seen(self.failures[0]), self.count * self.period_seconds
        return (
            seconds_between(self.first_failure, latest) > 2 * streak_seconds
            and seconds_between(started, latest) > streak_seconds
            and snapshot.age(latest) < _FLAPPING_QUIET_SECONDS
        )

    def has_failed_since(self, time: object) -> bool:
        """Whether the probe's latest failure came after `time`."""
        return bool(self.failures) and seconds_between(time, last_seen(self.failures[0])) > 0
