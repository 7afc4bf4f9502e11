"""Find clients that cannot reach a Service with `internalTrafficPolicy: Local`.

Such a Service drops connections from nodes that run none of its pods.
"""

from collections.abc import Iterator, Mapping

from clusterspec.check.health.fields import PodIndex, is_ready, to_single_line
from clusterspec.check.health.logs.quotes import quote_log
from clusterspec.check.health.network.services import Service
from clusterspec.check.health.references import messages
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.text import join_with_and

NO_LOCAL_ENDPOINT = Rule(
    "NoLocalEndpoint",
    summary="A Service with `internalTrafficPolicy: Local` has no pod on a client's node. This is a warning "
    "unless a log shows failed connections.",
    remediation="Set its internalTrafficPolicy to Cluster, or run one of its pods on each node that has a client.",
    failing="The Service's only pod is on a different node from the client, whose connections time out.",
    harmless="The Service's pod and the client are on the same node.",
    check="services",
    level="warning",
    needs=("Service", "Pod"),
)


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report node-local Services with a client on another node; as a problem if the client logs failures."""
    for ref, item in snapshot.of("Service").items():
        spec = get_mapping(item, "spec")
        # The clients of a headless Service connect to its pods themselves.
        is_local = spec.get("internalTrafficPolicy") == "Local" and spec.get("clusterIP") != "None"
        if is_local and any(map(is_ready, Service(snapshot, ref).pods().values())):
            yield from _check_service(snapshot, ref)


def _check_service(snapshot: Snapshot, service: Ref) -> Iterator[Finding]:
    pods = snapshot.derived(PodIndex)
    # Count starting, terminating and failing pods too: the workload checks report those.
    selected = pods.labelled(service.namespace, get_mapping(snapshot.get(service), "spec", "selector"))
    backend_nodes = {_get_node_name(snapshot, pod) for pod in selected if pod.kind == "Pod"} - {""}

    def is_cut_off(pod: Ref) -> bool:
        return _get_node_name(snapshot, pod) not in {"", *backend_nodes}

    failures = {
        pod: quote for pod, quote in _find_connection_failures(snapshot, service).items() if is_cut_off(pod)
    }
    configured_clients = (
        pod for user, _ in snapshot.derived(ReferenceIndex).to.get(service, ()) for pod, _ in pods.alive(user)
    )
    callers = [*failures] or [*filter(is_cut_off, configured_clients)]
    if not callers:
        return
    clients = tuple(dict.fromkeys(map(pods.top, callers)))
    # Only one log of each workload is read, but its other pods on nodes without a backend are cut off too.
    replicas = (pod for client in clients for pod, _ in pods.alive(client) if is_cut_off(pod))
    nodes = sorted({_get_node_name(snapshot, pod) for pod in (*callers, *replicas)})
    yield Finding.of(
        NO_LOCAL_ENDPOINT,
        service,
        "its internalTrafficPolicy is Local and its pods are on "
        f"{join_with_and(sorted(backend_nodes))}, but the pods of "
        f"{join_with_and([*map(str, clients)])} on {join_with_and(nodes)} "
        f"{'fail to reach' if failures else 'are configured to use'} it",
        *[*failures.values()][:1],
        level="problem" if failures else "warning",
        related=clients,
        needed_by=clients,
    )


def _get_node_name(snapshot: Snapshot, pod: Ref) -> str:
    return get_mapping(snapshot.get(pod), "spec").get("nodeName", "")


def _find_connection_failures(snapshot: Snapshot, service: Ref) -> Mapping[Ref, Evidence]:
    """Return the pods that resolved a Service's name but could not connect, each with its last error."""
    return {
        log.pod: quote_log(log.pod, log.container, to_single_line(text))
        for log in snapshot.logs
        for text in (log.errors if is_ready(snapshot.get(log.pod)) else log.text).splitlines()
        if not messages.DNS_FAILURE.search(text)
        and service in messages.find_unreachable_services(snapshot, text, log.pod.namespace, anywhere=False)
    }
