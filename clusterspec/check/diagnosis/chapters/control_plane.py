"""Snapshot of the control plane: the API at its VIP and on each node, etcd, leader leases and anonymous access."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass

from clusterspec.check.diagnosis.snapshot import REQUEST_TIMEOUT_SECONDS, Collector, Context, Unavailable
from clusterspec.core.kube.ports import API_PORT
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import leadership
from clusterspec.probes.cluster.apiserver import ApiHealth
from clusterspec.probes.cluster.etcd import ETCD_PORT
from clusterspec.probes.cluster.kubeobjects import Workload
from clusterspec.probes.cluster.leadership import Leadership
from clusterspec.probes.network import tcp
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.web import anonymous
from clusterspec.probes.web.http import Response

LEADER_ELECTED_COMPONENTS = ("kube-scheduler", "kube-controller-manager")


@dataclass(frozen=True, slots=True)
class Observations:
    """A snapshot of the control plane.

    Attributes:
        vip: The health of the API at its VIP.
        servers: The health of each API server, keyed by node name.
        anonymous: Each API server's response to an unauthenticated health request, keyed by node name.
        members: The result of a TCP connection to each etcd member, keyed by node name.
        leaders: The leader election leases, keyed by component name.
        workloads: The workloads in all namespaces.

    """

    vip: ApiHealth | Unavailable
    servers: Mapping[str, ApiHealth] | Unavailable
    anonymous: Mapping[str, Response | NetworkFailure] | Unavailable
    members: Mapping[str, Connected | NetworkFailure] | Unavailable
    leaders: Mapping[str, Leadership | None] | Unavailable
    workloads: tuple[Workload, ...] | Unavailable

    @property
    def answers(self) -> bool:
        """Whether the API was probed at its VIP and is ready."""
        return isinstance(self.vip, ApiHealth) and self.vip.answering

    @property
    def silent(self) -> bool:
        """Whether the API was probed at its VIP and is not ready."""
        return isinstance(self.vip, ApiHealth) and not self.vip.answering


def _probe_api_health(context: Context, address: str) -> ApiHealth:
    return kubernetes.api_health(
        context.vantages["workstation"], context.kubeconfig, address, timeout=REQUEST_TIMEOUT_SECONDS
    )  # fmt: skip


def _probe_control_planes[T](context: Context, probe: Callable[[str], T]) -> Mapping[str, T]:
    """Call a probe concurrently with the address of each control-plane node."""
    addresses = {node.name: str(node.address) for node in context.inventory.controlplanes}
    return map_concurrently(lambda name: probe(addresses[name]), addresses)


def _probe_anonymous_access(context: Context) -> Mapping[str, Response | NetworkFailure]:
    workstation = context.vantages["workstation"]
    return _probe_control_planes(
        context,
        lambda address: anonymous.get(
            workstation, f"https://{address}:{API_PORT}/readyz", timeout=REQUEST_TIMEOUT_SECONDS
        ),
    )


def _probe_etcd_members(context: Context) -> Mapping[str, Connected | NetworkFailure]:
    workstation = context.vantages["workstation"]
    return _probe_control_planes(
        context, lambda address: tcp.connect(workstation, address, ETCD_PORT, REQUEST_TIMEOUT_SECONDS)
    )


def _read_leaders(context: Context) -> Mapping[str, Leadership | None]:
    return {name: leadership.get_leadership(context.api(), name) for name in LEADER_ELECTED_COMPONENTS}


COLLECTORS: Mapping[str, Collector] = {
    "vip": lambda context: _probe_api_health(context, str(context.inventory.vips.api)),
    "servers": lambda context: _probe_control_planes(
        context, lambda address: _probe_api_health(context, address)
    ),
    "anonymous": _probe_anonymous_access,
    "members": _probe_etcd_members,
    "leaders": _read_leaders,
    "workloads": lambda context: context.ask(kubernetes.workloads),
}
