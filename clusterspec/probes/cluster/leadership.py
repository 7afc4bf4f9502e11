"""Leader election by leases."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from clusterspec.probes.cluster.kubeapi import Api


@dataclass(frozen=True, slots=True)
class Leadership:
    """A lease. holder: the leader's name for itself, "HOST_UUID"; renewed: the time of the latest renewal."""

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
    """Return the lease of a component; None if there is none.

    The lease of a dead leader stays; only a live one renews it.
    Raises CannotObserve as every reader of `probes.kubernetes`.
    """
    path = f"/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/{component}"
    lease = api.get(f"lease {namespace}/{component}", path, optional=True)
    if lease is None:
        return None
    spec = lease.get("spec", {})
    renewed = spec.get("renewTime")
    return Leadership(
        str(spec.get("holderIdentity") or ""), datetime.fromisoformat(renewed) if renewed else None
    )
