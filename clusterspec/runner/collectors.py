"""Evidence collected after a failure: events, logs, and differences between the zones of VPS and primary.

Each collector takes a target and returns text; `fixtures.evidence` runs them with a time limit.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping
from functools import partial

from clusterspec import applications
from clusterspec.faults import reach
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api, Pod
from clusterspec.probes.nameservers import dns, transfer, zone
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.nameservers.transfer import Record, Transferred
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.together import at_once
from clusterspec.probes.waiting import SYSTEM
from clusterspec.provisioning.lab import supervisor
from clusterspec.provisioning.target import Target

Collector = Callable[[Target], str]
_EVENTS = 100
_LOG_LINES = 25
_LOGS_AT_ONCE = 8
_PROGRAM_LINES = 40
_PANIC = re.compile(r"(?:^|  )(?:panic|fatal error): ")
"""The first line of a Go crash. s6 prefixes each log line with a timestamp."""
_QUICK = 3.0
_LIST_SECONDS = 12.0
_COMPARED = 5.0
"""Time limit for querying the VPS record by record. The remaining records are not compared."""
_OK = 200
_LOGS = (
    *("ingress", "cert-manager", "external-dns", "powerdns"),
    *("identity", *applications.NAMES, "external-secrets"),
)
"""Services of the inventory whose pods' logs are collected."""


def _api(target: Target, timeout: float = _QUICK) -> Api:
    return Api(target.kubeconfig, target.vantages["workstation"], timeout=timeout)


def _events(target: Target) -> str:
    """The latest events, in order."""
    return _lines(kubernetes.events(_api(target, _LIST_SECONDS))[-_EVENTS:])


def _programs(target: Target) -> str:
    """List crashed or stopped programs on lab machines with their log tails. Works without the API server."""
    lab = reach.lab_of(target)
    if lab is None:
        return f"not collected: {reach.NO_MACHINES}"
    found: list[str] = []
    for host in lab.machines:
        root = lab.root(host.name)
        for state in supervisor.states(root):
            if not state.up or state.deaths:
                log = supervisor.log_of(root, state.name)
                text = log.read_text(errors="replace") if log.exists() else "no log"
                found += [f"{host.name}: {state}", *(f"  {line}" for line in telling_lines(text))]
    return _lines(found) or "all programs run and none has died"


def telling_lines(log: str) -> list[str]:
    """Return the tail of a log, preceded by the start of the last panic if that lies before the tail."""
    lines = log.splitlines()
    end = max(len(lines) - _PROGRAM_LINES, 0)
    panic = max((number for number, one in enumerate(lines[:end]) if _PANIC.search(one)), default=None)
    return lines[end:] if panic is None else [*lines[panic:end][:_PROGRAM_LINES], "…", *lines[end:]]


def _logs(target: Target) -> str:
    """Return the log tails of all services on the request path from a user to a website."""
    asked, services = _api(target), target.inventory.services
    spaces = {services[name].namespace for name in _LOGS if name in services}
    pods = [pod for pod in kubernetes.pods(_api(target, _LIST_SECONDS)) if pod.namespace in spaces]
    # Each pod of a dead node costs a timeout.
    logs = at_once(partial(_end_of_log, asked), pods, most=_LOGS_AT_ONCE)
    return _lines(line for pod, end in logs.items() for line in (f"== {pod}", *end))


def _end_of_log(asked: Api, pod: Pod) -> Iterable[str]:
    path = f"/api/v1/namespaces/{pod.namespace}/pods/{pod.name}/log?tailLines={_LOG_LINES}"
    reply = asked.request("GET", path, what=f"the log of {pod.namespace}/{pod.name}")
    if isinstance(reply, NetworkFailure) or reply.status != _OK:
        return [f"no log: {reply if isinstance(reply, NetworkFailure) else reply.status}"]
    return reply.data.decode(errors="replace").splitlines()


def _zone(target: Target) -> str:
    """The difference between the VPS' zone and the primary's. Raises CannotObserve."""
    if target.inventory.dns is None or not {"vps", "internet"} <= target.vantages.keys():
        return "not collected: the inventory has no [dns], or no vantage points vps and internet"
    domain, primary = target.inventory.cluster.domain, str(target.inventory.vips.dns)
    home, within = target.vantages["workstation"], _COMPARED
    copy = transfer.fetch(home, primary, domain, timeout=_QUICK, idle=_QUICK, within=within)
    if not isinstance(copy, Transferred):
        return f"zone transfer from the primary: {copy}"
    vps = str(target.inventory.vantages["vps"].address)
    ask = partial(dns.query, target.vantages["internet"], vps, timeout=_QUICK, recurse=False)
    return f"the VPS' answers for {len(copy.records)} records: {_difference(copy.records, ask)}"


def _difference(records: frozenset[Record], ask: Callable[[str, str], Answer | NetworkFailure]) -> str:
    """The difference between the records of one server and the answers of another, name by name."""
    by_set: dict[tuple[str, str], set[Record]] = {}
    for one in records:
        by_set.setdefault((one.name, one.rdtype), set()).add(one)
    deadline, kept, found = SYSTEM.now() + _COMPARED, set[Record](), set[Record]()
    for (name, rdtype), wanted in sorted(by_set.items()):
        if SYSTEM.now() > deadline:
            return f"of the first {len(kept)}: {zone.compare(kept, found)}"
        answer = ask(name, rdtype)
        kept |= wanted
        if isinstance(answer, Answer):
            found |= {Record(name, rdtype, answer.ttl or 0, data) for data in answer.data(rdtype)}
    return str(zone.compare(kept, found))


def _lines(things: Iterable[object]) -> str:
    return "\n".join(map(str, things))


COLLECT: Mapping[str, Collector] = {
    "events": _events,
    "programs of the machines": _programs,
    "the zone at the VPS": _zone,
    "logs of services": _logs,
}
"""Collectors by evidence name."""
