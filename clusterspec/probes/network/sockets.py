"""Read the listening sockets of Service backends from their nodes' kernels, unaffected by network policies."""

import struct
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from ipaddress import IPv4Address, IPv6Address, ip_address

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.order import sort_findings
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.fields import labels_of, namespace_of
from clusterspec.core.kube.objects import ref_of, running_pods
from clusterspec.probes.cluster import snapshots
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage

LISTENS_ON_LOOPBACK = Rule(
    "ListensOnLoopback",
    summary="A Service's pods listen on its targetPort only on a loopback address.",
    remediation="Configure the application to listen on all addresses.",
    failing="The program binds to 127.0.0.1.",
    harmless="The program binds to 127.0.0.1 on a port that the Service does not use.",
)
NOTHING_LISTENS = Rule(
    "NothingListens",
    summary="None of a Service's pods listens on any of its targetPorts.",
    remediation="Make the Service's targetPort match the port that the application listens on.",
    failing="The Service targets port 8080, but the program listens on port 80.",
    harmless="The Service has a second port for a disabled feature.",
)


_SCRIPT = r"""
for id; do
  pid=$(grep -l "$id" /proc/[0-9]*/cgroup | cut -d/ -f3 | sort -n | head -n 1)
  [ -n "$pid" ] && [ -r "/proc/$pid/net/tcp" ] || continue
  echo "$id" $(cat "/proc/$pid/net/tcp" "/proc/$pid/net/tcp6" | awk '$4 == "0A" {print $2}')
done 2>/dev/null
"""
_STARTUP_GRACE = timedelta(minutes=1)
"""The time that a pod gets to open its port, because a pod without a readiness probe is Ready before it listens."""
Socket = tuple[IPv4Address | IPv6Address, int]


@dataclass(frozen=True, slots=True)
class Backend:
    """A ready pod behind a Service.

    `ports` are the Service's TCP target ports. `new` means that the pod became ready less than `_STARTUP_GRACE` ago.
    """

    service: Ref
    pod: Ref
    node: str
    container_id: str
    ports: frozenset[int]
    new: bool


def list_service_backends(api: Api) -> list[Backend]:
    """Return all Service backends, except sandboxed pods and headless Services, whose ports may be unused."""
    objects = snapshots.take_snapshot(api, "Pod", "Service")
    pods_by_namespace = defaultdict[str, list[JsonObject]](list)
    for pod in running_pods(objects):
        if not pod["spec"].get("runtimeClassName"):
            pods_by_namespace[namespace_of(pod)].append(pod)
    backends: list[Backend] = []
    for service in objects.all("Service"):
        selector = get_mapping(service, "spec", "selector")
        if not selector or service["spec"].get("clusterIP") == "None":
            continue
        for pod in pods_by_namespace[namespace_of(service)]:
            if selector.items() <= labels_of(pod).items():
                backends += _build_backend(service, pod)
    return backends


def _build_backend(service: JsonObject, pod: JsonObject) -> Iterator[Backend]:
    """Yield nothing unless the pod is ready and has a TCP target port."""
    ports = _resolve_tcp_target_ports(service, pod)
    statuses = get_list(pod, "status", "containerStatuses")
    ids = [status["containerID"] for status in statuses if status.get("containerID")]
    ready = get_condition(pod, "Ready")
    if ports and ids and ready.get("status") == "True":
        is_new = datetime.now(UTC) - datetime.fromisoformat(ready["lastTransitionTime"]) < _STARTUP_GRACE
        container_id = ids[0].rpartition("/")[2]
        yield Backend(ref_of(service), ref_of(pod), pod["spec"]["nodeName"], container_id, ports, is_new)


def _resolve_tcp_target_ports(service: JsonObject, pod: JsonObject) -> frozenset[int]:
    numbers_by_name = {
        port.get("name"): port["containerPort"]
        for container in get_list(pod, "spec", "containers")
        for port in get_list(container, "ports")
    }
    tcp_ports = [port for port in get_list(service, "spec", "ports") if port.get("protocol", "TCP") == "TCP"]
    targets = [port.get("targetPort") or port["port"] for port in tcp_ports]
    numbers = [numbers_by_name.get(target, target) for target in targets]
    return frozenset(number for number in numbers if isinstance(number, int))


def read_listening_sockets(
    service_backends: Sequence[Backend], get_node_shell: Callable[[str], Vantage]
) -> dict[Backend, list[Socket]]:
    """Return the listening sockets of each running backend. Raises CannotObserve, also if there are none at all."""
    sockets: dict[str, list[Socket]] = {}
    for node in sorted({backend.node for backend in service_backends}):
        ids = sorted({backend.container_id for backend in service_backends if backend.node == node})
        process = get_node_shell(node).run(("/bin/sh", "-c", _SCRIPT, "sh", *ids))
        if process.returncode:
            raise CannotObserve("the sockets of pods", node, f"status {process.returncode}")
        sockets |= {
            name: [*map(_parse_socket, rest)] for name, *rest in map(str.split, process.stdout.splitlines())
        }
    if service_backends and not any(sockets.values()):
        raise CannotObserve(
            "the sockets of pods", service_backends[0].node, "the probe sees none on any node"
        )
    return {
        backend: sockets[backend.container_id]
        for backend in service_backends
        if backend.container_id in sockets
    }


def _parse_socket(text: str) -> Socket:
    """Parse a /proc/net/tcp address, whose four-byte words are reversed on amd64 and arm64."""
    host, _, port = text.partition(":")
    address = ip_address(b"".join(word[::-1] for (word,) in struct.iter_unpack("4s", bytes.fromhex(host))))
    return (isinstance(address, IPv6Address) and address.ipv4_mapped) or address, int(port, 16)


def find_unreachable_services(sockets: Mapping[Backend, Sequence[Socket]]) -> list[Finding]:
    """Return findings for Services with no listening pod. One pod suffices, as some apps listen only on the leader."""
    by_service = defaultdict[Ref, list[Finding | None]](list)
    for backend, pod_sockets in sockets.items():
        by_service[backend.service].append(_check_backend(backend, pod_sockets))
    return sort_findings(first for first, *others in by_service.values() if first and all(others))


def _check_backend(backend: Backend, pod_sockets: Sequence[Socket]) -> Finding | None:
    """Check one backend. A single unused port is fine, because charts expose the ports of disabled features."""
    public = {port for address, port in pod_sockets if not address.is_loopback}
    socket_list = ", ".join(sorted({f"{address} port {port}" for address, port in pod_sockets})) or "none"
    evidence = (f"the listening sockets of {backend.pod}: {socket_list}",)
    for address, port in pod_sockets:
        if port in backend.ports - public:
            message = f"the Service forwards to port {port}, on which {backend.pod} listens only at {address}"
            return Finding.of(LISTENS_ON_LOOPBACK, backend.service, message, *evidence)
    if backend.new or backend.ports & public:
        return None
    ports = ", ".join(map(str, sorted(backend.ports)))
    message = f"the Service forwards to targetPort {ports}, on which {backend.pod} does not listen"
    return Finding.of(NOTHING_LISTENS, backend.service, message, *evidence)
