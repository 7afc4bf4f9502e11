"""Group workloads that fail with the same server error. The server is named only if evidence shows it."""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from clusterspec.check.health.fields import PodIndex, is_ready
from clusterspec.check.health.logs import crashes
from clusterspec.check.health.logs.causes import ContainerLog, read_final_log
from clusterspec.check.health.logs.quotes import list_log_evidence
from clusterspec.check.health.logs.rules import CREDENTIALS_REFUSED, RESOURCE_EXHAUSTED
from clusterspec.check.health.network.addresses import extract_addresses
from clusterspec.check.health.network.service_names import resolve_service
from clusterspec.check.health.network.services import Service
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.workloads import server_kinds
from clusterspec.check.health.workloads.server_kinds import ServerKind
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import CONTAINER_LOGS, Rule
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.kube.pods import list_container_statuses

CLIENTS_REFUSED = Rule(
    "ClientsRefused",
    summary="Three or more workloads fail with the same server error. The server is named only if evidence "
    "identifies it.",
    remediation="",
    failing="Three Deployments crash with `Too many connections` from their configured database.",
    harmless="Three healthy Deployments are configured to use the same Service.",
    check="workloads",
    needs=("Pod", "Service", CONTAINER_LOGS),
)

_MIN_CLIENTS = 3
"""Two failing clients are often parts of one application that share a wrong setting."""
# Too many connections; sorry, too many clients already; max number of clients reached
_CONNECTION_LIMIT = re.compile(r"(?i)connection|clients")
_REMEDIATIONS = {
    CREDENTIALS_REFUSED: "Check that the clients' credentials match the user accounts on {}.",
    RESOURCE_EXHAUSTED: "Find out which clients exhaust the connections of {}, or raise its connection limit.",
}
"""Covers only errors that the server itself sends. A connection can fail anywhere along the path."""
# connection to server at "db" (10.43.0.7), port 5432 failed    mysql://db.example.org:3306: …
_ADDRESS = re.compile(
    r"(?<![\w.])\d{1,3}(?:\.\d{1,3}){3}(?![\w.])|(?<=server at \")[\w.-]+|(?<=//)[a-z][\w.-]+(?=:\d+: )"
)
_VARIABLE_TEXT = re.compile(r"'[^']*'|\"[^\"]*\"|\d+")


@dataclass(frozen=True, slots=True)
class _Client:
    """A workload whose log ends with a rejection by a server.

    Attributes:
        refusal: The rule that classifies the rejection: wrong credentials or a connection limit.
        error: The log line with the rejection.
        kind: The type of server, such as PostgreSQL, if the log reveals it.

    """

    log: ContainerLog
    refusal: Rule
    error: str
    kind: ServerKind | None

    @property
    def hosts(self) -> list[str]:
        """The hosts named in the rejection. Other errors in the log may concern other servers."""
        # Access denied for user 'shop'@'10.42.0.7'
        named_hosts = (*self._extract_hosts(self.error), *_ADDRESS.findall(self.error.partition("'@'")[0]))
        pod_ip = get_mapping(self.log.snapshot.get(self.log.pod), "status").get("podIP")
        return [host for host in named_hosts if host != pod_ip]

    def _extract_hosts(self, text: str) -> list[str]:
        service_names = {service.name for service in self.log.snapshot.of("Service", self.log.pod.namespace)}
        return [host for host, _ in extract_addresses(text, service_names)]

    def _resolve_services(self, hosts: Iterable[str]) -> list[Ref]:
        services = (resolve_service(self.log.snapshot, host, self.log.pod.namespace) for host in hosts)
        return [service for service in services if service]

    def _find_servers(self, services: Iterable[Ref], kind: ServerKind | None) -> set[Ref]:
        snapshot = self.log.snapshot
        return {
            snapshot.derived(PodIndex).top(ref)
            for service in services
            if service in snapshot.objects and (not kind or kind.is_behind(snapshot, service))
            for ref, pod in Service(snapshot, service).pods().items()
            if is_ready(pod)
        } - {self.log.workload}

    def identify_server(self) -> Ref | None:
        """Return the workload of the rejecting server; None if it cannot be identified.

        An address in the error decides. Otherwise, look for a single server of the right type that the client's
        errors name, that the client calls, or that logs the same rejection.
        """
        if hosts := self.hosts:
            return _get_single(self._find_servers(self._resolve_services(hosts), None))
        if not self.kind:
            return None
        servers_in_errors = self._find_servers(
            self._resolve_services(self._extract_hosts(self.log.last_errors())), self.kind
        )
        called_servers = self._find_servers(self.log.list_called_services(), self.kind)
        if server := _get_single(servers_in_errors) or _get_single(called_servers):
            return server
        candidates = called_servers or self._find_servers(self.log.snapshot.of("Service"), self.kind)
        return _get_single({server for server in candidates if self._is_logged_by(server)})

    def _is_logged_by(self, server: Ref) -> bool:
        snapshot = self.log.snapshot
        return any(
            _classify_rejection(text) is self.refusal
            for log in snapshot.logs
            if not log.previous and snapshot.derived(PodIndex).top(log.pod) == server
            for text in f"{log.text}\n{log.errors}".splitlines()
        )

    def guess_server(self) -> Ref | None:
        """Guess the server: the only one of the right type in the namespace. The real one may be external."""
        if not self.kind or self.hosts:
            return None
        local_services = self.log.snapshot.of("Service", self.log.pod.namespace)
        return _get_single(self._find_servers(local_services, self.kind))

    @property
    def grouping_key(self) -> tuple[object, ...]:
        """A grouping key that is equal for all clients of the same unidentified server."""
        signature = self.kind or _VARIABLE_TEXT.sub("", self.error)
        return self.log.pod.namespace, self.refusal, signature, *self.hosts[:1]


def _get_single(servers: set[Ref]) -> Ref | None:
    return next(iter(servers)) if len(servers) == 1 else None


def group_by_shared_server(snapshot: Snapshot, findings: Sequence[Finding]) -> Iterator[Finding]:
    """Yield a finding per shared server, then all findings, with rejected clients linked to their server."""
    failing_pods = {
        pod: finding.object
        for finding in findings
        if not finding.young and list_log_evidence(finding)
        for pod in finding.related
        if pod.kind == "Pod"
    }
    clients = {client.log.workload: client for client in _find_rejected_clients(snapshot, failing_pods)}
    causes = _report_shared_servers(clients.values())
    yield from causes
    cause_of = {workload: cause.object for cause in causes for workload in cause.related}
    for finding in findings:
        cause = cause_of.get(finding.object) if any(pod in failing_pods for pod in finding.related) else None
        yield replace(finding, because=(*finding.because, cause)) if cause else finding


def _report_shared_servers(clients: Iterable[_Client]) -> list[Finding]:
    by_server = defaultdict[tuple[Ref, Rule], list[_Client]](list)
    by_unknown_server = defaultdict[object, list[_Client]](list)
    for client in clients:
        if server := client.identify_server():
            by_server[server, client.refusal].append(client)
        else:
            by_unknown_server[client.grouping_key].append(client)
    known = [
        _report_known_server(server, group)
        for (server, _), group in by_server.items()
        if len(group) >= _MIN_CLIENTS
    ]
    # An object has only one finding per reason, so each namespace reports its largest group.
    groups = (group for group in sorted(by_unknown_server.values(), key=len) if len(group) >= _MIN_CLIENTS)
    by_namespace = {finding.object: finding for finding in map(_report_unknown_server, groups)}
    return [*known, *by_namespace.values()]


def _find_rejected_clients(snapshot: Snapshot, failing: dict[Ref, Ref]) -> Iterator[_Client]:
    for pod, workload in failing.items():
        for status in list_container_statuses(snapshot.get(pod)):
            current_log = ContainerLog(
                snapshot, workload, pod, status["name"], snapshot.log(pod, status["name"])
            )
            for log in (current_log, read_final_log(snapshot, workload, pod, status)):
                error = crashes.find_raw_key_line(log.text)
                if refusal := _classify_rejection(error):
                    yield _Client(log, refusal, error, server_kinds.identify_server_kind(log.text, error))


def _classify_rejection(text: str) -> Rule | None:
    rule = crashes.classify_failure_line(text)
    is_client_side_limit = rule is RESOURCE_EXHAUSTED and not _CONNECTION_LIMIT.search(text)
    return rule if rule in _REMEDIATIONS and not is_client_side_limit else None


def _report_known_server(server: Ref, clients: Sequence[_Client]) -> Finding:
    remediation = _REMEDIATIONS[clients[0].refusal].format("this server")
    return _build_finding(
        server, f"it refuses connections from {len(clients)} failing workloads", remediation, clients
    )


def _report_unknown_server(clients: Sequence[_Client]) -> Finding:
    first = clients[0]
    if first.hosts:
        server = first.hosts[0]
    else:
        server = f"an unknown {first.kind.name} server" if first.kind else "an unknown server"
    message = f"{len(clients)} workloads are refused by {server}"
    message += f" (suspect: {suspect})" if (suspect := first.guess_server()) else ""
    if first.hosts:
        remediation = _REMEDIATIONS[first.refusal].format(server)
    else:
        remediation = f"Find out which server they use: `{first.log.workload.kubectl('describe')}`"
    return _build_finding(Ref("Namespace", "", first.log.pod.namespace), message, remediation, clients)


def _build_finding(subject: Ref, message: str, remediation: str, clients: Sequence[_Client]) -> Finding:
    log, workloads = clients[0].log, [client.log.workload for client in clients]
    return Finding.of(
        CLIENTS_REFUSED,
        subject,
        f"{message}: {crashes.find_key_line(log.text)}",
        *log.quote_tail(),
        remediation=remediation,
        related=workloads,
        needed_by=workloads,
    )
