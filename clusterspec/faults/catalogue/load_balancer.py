"""Faults in MetalLB address pools and announcements."""

from __future__ import annotations

from clusterspec.faults import symptoms
from clusterspec.faults.catalogue.names import PUBLIC
from clusterspec.faults.fault import Fault
from clusterspec.faults.kinds import kubernetes
from clusterspec.faults.kinds.patches import Also
from clusterspec.faults.kinds.together import Together

_POOLS = kubernetes.beside("metallb", "metallb.io/v1beta1 ipaddresspools")
_SERVICES = f"{_POOLS}/{{pool of services}}"
_GIVEN = "services-pool-auto-assigned"
_RESERVED = "reserved-address-on-request"
_MOVES = "address-moves"
_FULL = "pool-exhausted"


def _auto_assign(pool: str, *, on: bool) -> kubernetes.ObjectChanged:
    return kubernetes.ObjectChanged(f"{_POOLS}/{{pool of {pool}}}", {"spec": {"autoAssign": on}})


POOL_CHANGED = Fault(
    slug="pool_changed",
    kind=kubernetes.ObjectChanged(_SERVICES, {"spec": {"addresses": ["{half of the services}"]}}),
    says="the shared address pool has lost half of its addresses",
    cause="address-pool-drift",
    object="IPAddressPool {services.metallb.namespace}/{pool of services}",
    must_fail=("pools-as-planned", _FULL),
)
POOL_OUTGROWN = Fault(
    slug="pool_outgrown",
    kind=kubernetes.ObjectChanged(_SERVICES, {"spec": {"addresses": Also(("{beyond the route}",))}}),
    says="the shared address pool has addresses outside the advertised route",
    cause="pool-outside-route",
    object="IPAddressPool {services.metallb.namespace}/{pool of services}",
    must_fail=(
        "pools-as-planned",
        "route-covers-vips",
        _FULL,
    ),
    # The assigned address may be one that the VPS does not reach.
    may_fail=(_GIVEN, _RESERVED),
)
RESERVED_POOLS_GIVEN_AWAY = Fault(
    slug="reserved_pools_given_away",
    kind=Together(
        (
            _auto_assign("ingress", on=True),
            _auto_assign("dns", on=True),
            _auto_assign("services", on=False),
        )
    ),
    says="the reserved pools assign their addresses automatically, and the shared one only on request",
    cause="reserved-pool-open",
    object="IPAddressPool {services.metallb.namespace}/{pool of dns}",
    must_fail=("pool-assignment", _GIVEN, _RESERVED, _FULL),
    may_fail=(_MOVES,),
)
ANNOUNCED_ON_NO_CARD = Fault(
    slug="announced_on_no_card",
    kind=kubernetes.ObjectChanged(
        kubernetes.beside("metallb", "metallb.io/v1beta1 l2advertisements/*"),
        {"spec": {"interfaces": ["lxc_health"]}},
    ),
    says="MetalLB announces its addresses on a pod interface instead of the node interface",
    cause="metallb-announces-lxc",
    object="L2Advertisement {services.metallb.namespace}/*",
    must_fail=(_GIVEN, _MOVES),
    may_fail=PUBLIC,
)
SPEAKER_ABSENT = Fault(
    slug="speaker_absent",
    kind=kubernetes.ObjectChanged(
        kubernetes.workload("metallb", "daemonsets"),
        {"spec": {"template": {"spec": {"nodeSelector": {"clusterspec/fault": "nowhere"}}}}},
    ),
    says="MetalLB has no speaker, so no node announces load balancer addresses",
    cause="announcement-stopped",
    object="DaemonSet {services.metallb.namespace}/{services.metallb.workload}",
    must_fail=(_GIVEN, _MOVES),
    may_fail=PUBLIC,
    shows=symptoms.gone("metallb", "DaemonSet"),
)
