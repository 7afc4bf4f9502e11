"""Collects evidence after a scenario has failed: events, logs, crashed programs and DNS zone differences.

Each collector takes the target and returns text; `fixtures.evidence` runs them with a time limit.
"""

import re
from collections.abc import Callable, Iterable, Mapping
from functools import partial

from clusterspec.check.health.snapshots.secret_requests import LogRedactor
from clusterspec.core.findings.ref import Ref
from clusterspec.lab import supervisor
from clusterspec.lab.faults import target_access
from clusterspec.probes import kubernetes, products
from clusterspec.probes.kubernetes import Api, Pod
from clusterspec.probes.nameservers import dns, transfer, zone
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.nameservers.transfer import Record, Transferred
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.waiting import SYSTEM_CLOCK
from clusterspec.target.target import Target

Collector = Callable[[Target], str]
_MAX_EVENTS = 100
_LOG_LINES = 25
_MAX_CONCURRENT_LOG_REQUESTS = 8
_PROGRAM_LINES = 40
_PANIC = re.compile(r"(?:^|  )(?:panic|fatal error): ")
"""The first line of a Go crash. s6 prefixes each log line with a timestamp."""
_REQUEST_SECONDS = 3.0
_LIST_SECONDS = 12.0
_ZONE_COMPARISON_SECONDS = 5.0
"""Time limit for querying the VPS record by record. The remaining records are not compared."""
_OK = 200
_LOGGED_SERVICES = (
    *("ingress", "cert-manager", "external-dns", "powerdns"),
    *("identity", *products.NAMES, "external-secrets"),
)
"""Services of the inventory whose pods' logs are collected."""


def _create_api(target: Target, timeout: float = _REQUEST_SECONDS) -> Api:
    return Api(target.kubeconfig, target.vantages["workstation"], timeout=timeout)


def _collect_events(target: Target) -> str:
    return _join_lines(kubernetes.events(_create_api(target, _LIST_SECONDS))[-_MAX_EVENTS:])


def _collect_failed_programs(target: Target) -> str:
    """List crashed or stopped programs on lab machines with their log tails. Works without the API server."""
    lab = target_access.find_lab(target)
    if lab is None:
        return f"not collected: {target_access.NOT_A_LAB_MESSAGE}"
    lines: list[str] = []
    for host in lab.machines:
        root = lab.root(host.name)
        for state in supervisor.list_program_states(root):
            if not state.up or state.deaths:
                log = supervisor.log_path(root, state.name)
                text = log.read_text(errors="replace") if log.exists() else "no log"
                lines += [f"{host.name}: {state}", *(f"  {line}" for line in excerpt_log(text))]
    return _join_lines(lines) or "all processes are running, and none has crashed"


def excerpt_log(log: str) -> list[str]:
    """Return the tail of a log, preceded by the start of the last panic if that lies before the tail."""
    lines = log.splitlines()
    tail_start = max(len(lines) - _PROGRAM_LINES, 0)
    panics = [number for number, line in enumerate(lines[:tail_start]) if _PANIC.search(line)]
    if not panics:
        return lines[tail_start:]
    return [*lines[panics[-1] : tail_start][:_PROGRAM_LINES], "…", *lines[tail_start:]]


def _collect_logs(target: Target) -> str:
    """Return the log tails of all services on the request path from a user to a website."""
    api, services = _create_api(target), target.inventory.services
    namespaces = {services[name].namespace for name in _LOGGED_SERVICES if name in services}
    pods = [pod for pod in kubernetes.pods(_create_api(target, _LIST_SECONDS)) if pod.namespace in namespaces]
    # Each pod of a dead node costs a timeout.
    logs = map_concurrently(partial(_read_log_tail, api), pods, most=_MAX_CONCURRENT_LOG_REQUESTS)
    return _join_lines(line for pod, log_tail in logs.items() for line in (f"== {pod}", *log_tail))


def _read_log_tail(api: Api, pod: Pod) -> Iterable[str]:
    path = f"/api/v1/namespaces/{pod.namespace}/pods/{pod.name}/log?tailLines={_LOG_LINES}"
    reply = api.request("GET", path, what=f"the log of {pod.namespace}/{pod.name}")
    if isinstance(reply, NetworkFailure) or reply.status != _OK:
        return [f"no log: {reply if isinstance(reply, NetworkFailure) else reply.status}"]
    log = reply.data.decode(errors="replace")
    return LogRedactor(api).redact(Ref("Pod", pod.namespace, pod.name), log).splitlines()


def _collect_zone_diff(target: Target) -> str:
    """Compare the records that the VPS serves with the primary DNS server's zone. Raises CannotObserve."""
    if target.inventory.dns is None or not {"vps", "internet"} <= target.vantages.keys():
        return "not collected: the inventory has no [dns] section, or lacks the vantage points `vps` and `internet`"
    domain, primary = target.inventory.cluster.domain, str(target.inventory.vips.dns)
    workstation, time_limit = target.vantages["workstation"], _ZONE_COMPARISON_SECONDS
    primary_zone = transfer.fetch(
        workstation, primary, domain, timeout=_REQUEST_SECONDS, idle=_REQUEST_SECONDS, within=time_limit
    )
    if not isinstance(primary_zone, Transferred):
        return f"zone transfer from the primary: {primary_zone}"
    vps = str(target.inventory.vantages["vps"].address)
    query = partial(dns.query, target.vantages["internet"], vps, timeout=_REQUEST_SECONDS, recurse=False)
    return (
        f"DNS responses of the VPS for {len(primary_zone.records)} records: "
        f"{_compare_records(primary_zone.records, query)}"
    )


def _compare_records(records: frozenset[Record], query: Callable[[str, str], Answer | NetworkFailure]) -> str:
    """Describe how the expected records differ from a server's responses, querying one record set at a time."""
    record_sets: dict[tuple[str, str], set[Record]] = {}
    for record in records:
        record_sets.setdefault((record.name, record.rdtype), set()).add(record)
    deadline = SYSTEM_CLOCK.now() + _ZONE_COMPARISON_SECONDS
    expected_records = set[Record]()
    served_records = set[Record]()
    for (name, rdtype), record_set in sorted(record_sets.items()):
        if SYSTEM_CLOCK.now() > deadline:
            return f"of the first {len(expected_records)}: {zone.compare(expected_records, served_records)}"
        answer = query(name, rdtype)
        expected_records |= record_set
        if isinstance(answer, Answer):
            served_records |= {Record(name, rdtype, answer.ttl or 0, data) for data in answer.data(rdtype)}
    return str(zone.compare(expected_records, served_records))


def _join_lines(entries: Iterable[object]) -> str:
    return "\n".join(map(str, entries))


COLLECTORS_BY_NAME: Mapping[str, Collector] = {
    "events": _collect_events,
    "programs of the machines": _collect_failed_programs,
    "the zone at the VPS": _collect_zone_diff,
    "logs of services": _collect_logs,
}
"""Collectors by evidence name."""
