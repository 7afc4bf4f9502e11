"""Finds causes in a failing container's log: a Service, RBAC, a full volume, a Secret or DNS."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from clusterspec.check.health.access import rights, subjects
from clusterspec.check.health.fields import get_containers, to_single_line
from clusterspec.check.health.ingress.routes import find_routes_for_host
from clusterspec.check.health.logs import crashes, retries
from clusterspec.check.health.logs.lines import NO_SPACE_PATTERN, match_rule
from clusterspec.check.health.logs.quotes import quote_log
from clusterspec.check.health.network.addresses import extract_addresses
from clusterspec.check.health.network.name_servers import describe_custom_dns
from clusterspec.check.health.network.service_names import resolve_service
from clusterspec.check.health.pods import restarts
from clusterspec.check.health.references import messages
from clusterspec.check.health.references.pods import list_pod_references
from clusterspec.check.health.secrets import values
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.storage import sharing
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import CONTAINER_LOGS, Level, Rule
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping

INIT_CONTAINER_HANGS = Rule(
    "InitContainerHangs",
    summary="An init container does not finish.",
    remediation="Fix the dependency that the init container is waiting for, or correct its address.",
    failing="An init container has waited for a database for five minutes.",
    harmless="The init container started twenty seconds ago.",
    check="workloads",
    grace=45,
    needs=("Pod",),
)
FORBIDDEN = Rule(
    "Forbidden",
    summary="The API server denies a ServiceAccount's request. This is a problem if no role grants the "
    "permission or the container fails.",
    remediation="If the workload needs this permission, bind a role that grants it to the ServiceAccount.",
    failing='A controller keeps logging that its ServiceAccount `cannot list resource "secrets"`.',
    harmless="The error was logged once, before its RoleBinding was applied.",
    check="references",
    level="warning",
    needs=(CONTAINER_LOGS,),
)
VOLUME_FULL = Rule(
    "VolumeFull",
    summary="A container logs that a PVC is full. It is a problem if the container fails.",
    remediation="Expand the PVC, or free up space on it.",
    failing="A pod with a PVC at /data keeps logging `write /data/wal: no space left on device`.",
    harmless="The path that is full is not on the PVC.",
    check="references",
    level="warning",
    needs=(CONTAINER_LOGS,),
)

_QUOTED_LINES = 8
_LAST_ERRORS = 3
_MIN_REPEATS = 3
_LOG_UNAVAILABLE_MESSAGE = "unable to retrieve container logs"
"""The kubelet's response when the container has been removed."""
_DIGITS = re.compile(r"\d+")
# write /tmp/upload: no space left on device
_ABSOLUTE_PATH = re.compile(r"[ '\"]/\w")


@dataclass(frozen=True, slots=True)
class ContainerLog:
    """The tail of a container's log, or its termination message if `is_termination_message` is set."""

    snapshot: Snapshot
    workload: Ref
    pod: Ref
    container: str
    text: str
    is_termination_message: bool = False

    @property
    def _spec(self) -> JsonObject:
        specs = get_containers(self.snapshot.get(self.pod))
        return next((spec for spec in specs if spec["name"] == self.container), {"name": self.container})

    def last_errors(self) -> str:
        """Return the last error lines together with the most informative line."""
        errors = crashes.error_lines(self.text)[-_LAST_ERRORS:]
        return "\n".join(dict.fromkeys((*errors, crashes.find_raw_key_line(self.text)))) if errors else ""

    def complaint(self) -> str:
        """Return the main error, or a repeated last line; "" if there is neither."""
        key_line = crashes.find_raw_key_line(self.text)
        repeated = _DIGITS.sub("", self.text).count(_DIGITS.sub("", key_line)) >= _MIN_REPEATS
        return to_single_line(key_line) if repeated or crashes.error_lines(self.text) else ""

    def classify_retried_error(self) -> Rule | None:
        """Return the rule for the log's main error, if the program kept retrying until the end of the log."""
        key_line = crashes.find_raw_key_line(self.text)
        return match_rule(key_line) if key_line in retries.find_last_attempts(self.text) else None

    def list_called_services(self) -> list[Ref]:
        """Return the Services that the container's settings name."""
        spec = {
            **get_mapping(self.snapshot.get(self.pod), "spec"),
            "containers": [self._spec],
            "initContainers": [],
        }
        references = list_pod_references(self.snapshot, self.pod.namespace, {"spec": spec})
        return [
            *dict.fromkeys(reference.target for reference in references if reference.target.kind == "Service")
        ]

    def quote_tail(self) -> list[Evidence]:
        """Quote the last lines, preceded by the most informative line if that came earlier."""
        lines = [to_single_line(text) for text in self.text.splitlines() if text.strip()][-_QUOTED_LINES:]
        key_line = crashes.find_key_line(self.text)
        chosen = dict.fromkeys(lines if key_line in lines or not key_line else (key_line, *lines))
        quote = quote_log(
            self.pod, self.container, "\n".join(chosen), is_termination_message=self.is_termination_message
        )
        return [quote] if lines else []

    def explain(self, symptom: Finding, *, server_fails: bool = False) -> Iterator[Finding]:
        """Yield `symptom` with this log as evidence, then the findings that the log proves about other objects.

        `symptom` is the finding for the failing container. `server_fails` means that its probe gets a 5xx response,
        which suggests an unavailable backend.
        """
        snapshot, error_log = self.snapshot, replace(self, text=self.last_errors())
        key_line, hangs = crashes.find_key_line(self.text), symptom.rule is INIT_CONTAINER_HANGS
        has_dns_failure = bool(messages.DNS_FAILURE.search(error_log.text))
        suspects = list(messages.find_unreachable_services(snapshot, error_log.text, self.pod.namespace))
        configured = self.list_called_services()
        backend_unavailable = server_fails or messages.NO_CONNECTION.search(key_line)
        # If the log does not say what the container is waiting for, suspect the Services in its settings.
        if hangs:
            suspects += configured
        elif backend_unavailable and not suspects and not self._names_external_host(key_line):
            suspects += (service for service in configured if service in snapshot.objects)

        log_findings = [
            *self._find_config_errors(error_log, key_line, "warning" if symptom.young else symptom.level)
        ]
        if has_dns_failure or hangs:
            log_findings += error_log.find_missing_services([*filter(snapshot.lacks, suspects)], configured)
        # A failed lookup implicates the pod's own DNS settings if it has any, and otherwise the cluster DNS.
        if name_servers := describe_custom_dns(snapshot, snapshot.get(self.pod)):
            symptom = self._add_custom_dns(symptom, name_servers, suspects if has_dns_failure else ())
        elif has_dns_failure:
            suspects += messages.find_dns_services(snapshot)

        because = dict.fromkeys((*(finding.object for finding in log_findings), *suspects, *symptom.because))
        yield replace(symptom, evidence=(*symptom.evidence, *self.quote_tail()), because=tuple(because))
        yield from map(self.of_workload, log_findings)

    def _find_config_errors(self, error_log: ContainerLog, key_line: str, level: Level) -> Iterator[Finding]:
        """Yield the RBAC denials, full PVCs, malformed variables and wrong role bindings that the errors show."""
        yield from error_log.find_rbac_denials(level)
        yield from error_log.find_full_pvcs(level)
        for quote in replace(self, text=error_log.text or key_line).quote_tail():
            yield from values.find_blamed_variables(self.snapshot, self.pod, self.container, quote)
            if not rights.FORBIDDEN_PATTERN.search(quote.text):
                yield from subjects.find_misdirected_bindings(self.snapshot, self.pod, quote, level)

    def _names_external_host(self, error: str) -> bool:
        """Whether a failed connection went to a host outside the cluster, and so to no Service."""
        hosts = [host for host, _ in extract_addresses(error) if "." in host and host[-1].isalpha()]
        inside = (
            resolve_service(self.snapshot, host, self.pod.namespace)
            or find_routes_for_host(self.snapshot, host)
            for host in hosts
        )
        return bool(hosts and messages.NO_CONNECTION.search(error)) and not any(inside)

    def of_workload(self, finding: Finding) -> Finding:
        """Mark a finding about another object, such as a Secret, as affecting only this workload."""
        return replace(finding, related=(self.workload,), needed_by=(self.workload,))

    def _add_custom_dns(self, finding: Finding, name_servers: str, unresolved: Sequence[Ref]) -> Finding:
        """Add the pod's custom DNS servers to a finding if they can explain the failure."""
        spec = get_mapping(self.snapshot.get(self.pod), "spec")
        if existing := [service for service in unresolved if service in self.snapshot.objects]:
            policy = "ClusterFirstWithHostNet" if spec.get("hostNetwork") else "ClusterFirst"
            return replace(
                finding,
                message=f"{finding.message}; {existing[0]} exists, but the pod queries {name_servers}",
                remediation=f"Set its dnsPolicy to {policy}: `{self.workload.kubectl('edit')}`",
            )
        # Node agents normally use the node's resolver, so suspect it only after a failed lookup.
        has_custom_dns = spec.get("dnsPolicy") == "None"
        if messages.DNS_FAILURE.search(self.text) or (has_custom_dns and self._may_be_connection_failure()):
            return replace(
                finding,
                message=f"{finding.message}; possible cause: the pod queries {name_servers}, not the cluster's DNS",
            )
        return finding

    def _may_be_connection_failure(self) -> bool:
        """Whether the log reports a connection failure, or no other known kind of failure."""
        key_line = crashes.find_key_line(self.text)
        return (
            bool(messages.NO_CONNECTION.search(self.text)) or crashes.classify_failure_line(key_line) is None
        )

    def find_rbac_denials(self, level: Level) -> Iterator[Finding]:
        """Report a ServiceAccount whose request was denied, unless a role now grants the permission."""
        for text in reversed(self.text.splitlines()):
            match = rights.FORBIDDEN_PATTERN.search(text)
            if match and (denial := rights.verify_denial(self.snapshot, text)) != "granted":
                quote = quote_log(self.pod, self.container, to_single_line(text))
                level = "problem" if denial == "confirmed" else level
                if bindings := [*subjects.find_misdirected_bindings(self.snapshot, self.pod, quote, level)]:
                    yield from bindings
                    return
                yield Finding.of(
                    FORBIDDEN,
                    Ref("ServiceAccount", match[1], match[2]),
                    f"the API server denies a request from {self.workload}: {to_single_line(match[0])}",
                    *self.quote_tail(),
                    level=level,
                )
                return

    def find_full_pvcs(self, level: Level) -> Iterator[Finding]:
        """Report the full PVC: the one mounted at the error's path, or the only PVC if there is no path."""
        error_line = next(filter(NO_SPACE_PATTERN.search, self.text.splitlines()), "")
        if not error_line:
            return
        pvc_by_volume = sharing.map_volumes_to_pvcs(self.snapshot, self.pod)
        mounts = [mount for mount in get_list(self._spec, "volumeMounts") if mount["name"] in pvc_by_volume]
        if len(mounts) > 1 or _ABSOLUTE_PATH.search(error_line):
            mounts = [mount for mount in mounts if mount["mountPath"] in error_line]
        for mount in mounts:
            pvc = pvc_by_volume[mount["name"]]
            yield Finding.of(VOLUME_FULL, pvc, to_single_line(error_line), *self.quote_tail(), level=level)

    def find_missing_services(self, services: Sequence[Ref], called: Sequence[Ref]) -> Iterator[Finding]:
        """Report missing Services that the configuration names, or that the log clearly uses as hosts."""
        for service in dict.fromkeys(services):
            name = re.escape(service.name)
            as_host = rf"lookup {name}\b|[\"']{name}[\"':]|{name}\.{re.escape(service.namespace)}"
            if service in called or re.search(as_host, self.text):
                message = f"it does not exist, but {self.workload} tries to connect to it"
                yield Finding.of(NOT_FOUND, service, message, *self.quote_tail(), check="other")


def read_final_log(snapshot: Snapshot, workload: Ref, pod: Ref, status: JsonObject) -> ContainerLog:
    """Return a terminated container's log, or its termination message if that is more informative."""
    name, is_running = status["name"], "running" in get_mapping(status, "state")
    text = snapshot.log(pod, name, previous=is_running) or snapshot.log(pod, name, previous=not is_running)
    termination = restarts.get_last_termination(status)
    never_started = termination.get("reason") in restarts.START_ERROR_REASONS
    message = "" if never_started else str(termination.get("message") or "")
    is_lost = not text.strip() or text.startswith(_LOG_UNAVAILABLE_MESSAGE)
    only_message_has_errors = crashes.error_lines(message) and not crashes.error_lines(text)
    if message.strip() and (is_lost or only_message_has_errors):
        return ContainerLog(snapshot, workload, pod, name, message, is_termination_message=True)
    return ContainerLog(snapshot, workload, pod, name, text)
