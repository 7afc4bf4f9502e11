"""The control plane: the API at its VIP and on each control-plane node, etcd, leaders, anonymous access."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import TypeVar

from clusterspec.diagnosis.look import QUICK, Sight, Subject, Unseen
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import leadership
from clusterspec.probes.cluster.apiserver import ApiHealth
from clusterspec.probes.cluster.etcd import ETCD_PORT
from clusterspec.probes.cluster.kubeobjects import Workload
from clusterspec.probes.cluster.leadership import Leadership
from clusterspec.probes.network import tcp
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.together import at_once
from clusterspec.probes.web import anonymous
from clusterspec.probes.web.http import Response

COMPONENTS = ("kube-scheduler", "kube-controller-manager")
_API = 6443
T = TypeVar("T")


@dataclass(frozen=True, slots=True)
class Look:
    """The control plane at one moment. Tables are by the name of the control-plane node.

    vip, servers: the health of the API at its VIP and on each node. anonymous: the answer of each API server to an
    anonymous request for its health. members: connections to etcd. leaders: by component. workloads: of all namespaces.
    """

    vip: ApiHealth | Unseen
    servers: Mapping[str, ApiHealth] | Unseen
    anonymous: Mapping[str, Response | NetworkFailure] | Unseen
    members: Mapping[str, Connected | NetworkFailure] | Unseen
    leaders: Mapping[str, Leadership | None] | Unseen
    workloads: tuple[Workload, ...] | Unseen

    @property
    def answers(self) -> bool:
        """The API is ready at its VIP."""
        return isinstance(self.vip, ApiHealth) and self.vip.answering

    @property
    def silent(self) -> bool:
        """The API is not ready at its VIP."""
        return isinstance(self.vip, ApiHealth) and not self.vip.answering


def _health(subject: Subject, place: str) -> ApiHealth:
    return kubernetes.api_health(
        subject.vantages["workstation"], subject.kubeconfig, place, timeout=QUICK
    )  # fmt: skip


def _each(subject: Subject, ask: Callable[[str], T]) -> Mapping[str, T]:
    """Ask all control-plane nodes by their addresses, at the same time."""
    addresses = {each.name: str(each.address) for each in subject.inventory.controlplanes}
    return at_once(lambda name: ask(addresses[name]), addresses)


def _anonymous(subject: Subject) -> Mapping[str, Response | NetworkFailure]:
    workstation = subject.vantages["workstation"]
    return _each(
        subject,
        lambda place: anonymous.get(workstation, f"https://{place}:{_API}/readyz", timeout=QUICK),
    )


def _members(subject: Subject) -> Mapping[str, Connected | NetworkFailure]:
    workstation = subject.vantages["workstation"]
    return _each(subject, lambda place: tcp.connect(workstation, place, ETCD_PORT, QUICK))


def _leaders(subject: Subject) -> Mapping[str, Leadership | None]:
    return {name: leadership.of(subject.api(), name) for name in COMPONENTS}


SIGHTS: Mapping[str, Sight] = {
    "vip": lambda subject: _health(subject, str(subject.inventory.vips.api)),
    "servers": lambda subject: _each(subject, lambda place: _health(subject, place)),
    "anonymous": _anonymous,
    "members": _members,
    "leaders": _leaders,
    "workloads": lambda subject: subject.ask(kubernetes.workloads),
}
