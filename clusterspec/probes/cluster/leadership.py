"""Reads the current leader of a component, such as kube-scheduler, from its leader election Lease."""

from dataclasses import dataclass
from datetime import datetime

from clusterspec.core.kube.status import parse_timestamp
lazy from clusterspec.probes.cluster.kubeapi import Api


@dataclass(frozen=True, slots=True)
class Leadership:
    """The state of a leader election Lease.

    `holder` is the leader's `holderIdentity`, "HOST_UUID", or "" without a leader. `renewed` is None if the Lease
    was never renewed.
    """

    holder: str
    renewed: datetime | None

    @property
    def host(self) -> str:
        """The host that the leader runs on."""
        return self.holder.partition("_")[0]

    def __str__(self) -> str:
        when = f"{self.renewed:%H:%M:%S}" if self.renewed else "never"
        return f"{self.holder or 'no leader'}, renewed {when}"


def get_leadership(api: Api, component: str, namespace: str = "kube-system") -> Leadership | None:
    """Return the state of a component's Lease, or None if the Lease does not exist.

    A Lease still names a leader that has died, so only an advancing renewal time shows that the leader is alive.
    Raises CannotObserve if the API request fails.
    """
    path = f"/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/{component}"
    lease = api.get(f"lease {namespace}/{component}", path, optional=True)
    if lease is None:
        return None
    spec = lease.get("spec", {})
    return Leadership(str(spec.get("holderIdentity") or ""), parse_timestamp(spec.get("renewTime")))
