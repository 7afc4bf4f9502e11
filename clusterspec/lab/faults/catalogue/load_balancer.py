"""Faults in MetalLB address pools and announcements."""

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.catalogue.names import PUBLIC_HOST_FEATURES
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import kubernetes
from clusterspec.lab.faults.kinds.patches import Also
from clusterspec.lab.faults.kinds.together import Together

_POOLS = kubernetes.collection_path("metallb", "metallb.io/v1beta1 ipaddresspools")
_SERVICES_POOL = f"{_POOLS}/{{pool of services}}"
_SERVICES_POOL_AUTO_ASSIGNED_SCENARIO = "services-pool-auto-assigned"
_RESERVED_ADDRESS_ON_REQUEST_SCENARIO = "reserved-address-on-request"
_ADDRESS_MOVES_SCENARIO = "address-moves"
_POOL_EXHAUSTED_SCENARIO = "pool-exhausted"


def _set_auto_assign(pool: str, *, enabled: bool) -> kubernetes.ObjectChanged:
    return kubernetes.ObjectChanged(f"{_POOLS}/{{pool of {pool}}}", {"spec": {"autoAssign": enabled}})


POOL_CHANGED = Fault(
    slug="pool_changed",
    kind=kubernetes.ObjectChanged(_SERVICES_POOL, {"spec": {"addresses": ["{half of the services}"]}}),
    says="the shared address pool has lost half of its addresses",
    cause="address-pool-drift",
    object="IPAddressPool {services.metallb.namespace}/{pool of services}",
    must_fail=("pools-as-planned", _POOL_EXHAUSTED_SCENARIO),
)
POOL_OUTGROWN = Fault(
    slug="pool_outgrown",
    kind=kubernetes.ObjectChanged(_SERVICES_POOL, {"spec": {"addresses": Also(("{beyond the route}",))}}),
    says="the shared address pool has addresses outside the advertised route",
    cause="pool-outside-route",
    object="IPAddressPool {services.metallb.namespace}/{pool of services}",
    must_fail=(
        "pools-as-planned",
        "route-covers-vips",
        _POOL_EXHAUSTED_SCENARIO,
    ),
    # The assigned address may be one that the VPS does not reach.
    may_fail=(_SERVICES_POOL_AUTO_ASSIGNED_SCENARIO, _RESERVED_ADDRESS_ON_REQUEST_SCENARIO),
)
RESERVED_POOLS_GIVEN_AWAY = Fault(
    slug="reserved_pools_given_away",
    kind=Together(
        (
            _set_auto_assign("ingress", enabled=True),
            _set_auto_assign("dns", enabled=True),
            _set_auto_assign("services", enabled=False),
        )
    ),
    says="autoAssign is enabled on the reserved MetalLB pools and disabled on the shared pool",
    cause="reserved-pool-open",
    object="IPAddressPool {services.metallb.namespace}/{pool of dns}",
    must_fail=(
        "pool-assignment",
        _SERVICES_POOL_AUTO_ASSIGNED_SCENARIO,
        _RESERVED_ADDRESS_ON_REQUEST_SCENARIO,
        _POOL_EXHAUSTED_SCENARIO,
    ),
    may_fail=(_ADDRESS_MOVES_SCENARIO,),
)
ANNOUNCED_ON_NO_CARD = Fault(
    slug="announced_on_no_card",
    kind=kubernetes.ObjectChanged(
        kubernetes.collection_path("metallb", "metallb.io/v1beta1 l2advertisements/*"),
        {"spec": {"interfaces": ["lxc_health"]}},
    ),
    says="MetalLB announces its addresses on a pod interface instead of the node interface",
    cause="metallb-announces-lxc",
    object="L2Advertisement {services.metallb.namespace}/*",
    must_fail=(_SERVICES_POOL_AUTO_ASSIGNED_SCENARIO, _ADDRESS_MOVES_SCENARIO),
    may_fail=PUBLIC_HOST_FEATURES,
)
SPEAKER_ABSENT = Fault(
    slug="speaker_absent",
    kind=kubernetes.ObjectChanged(
        kubernetes.workload_path("metallb", "daemonsets"),
        {"spec": {"template": {"spec": {"nodeSelector": {"clusterspec/fault": "nowhere"}}}}},
    ),
    says="MetalLB has no speaker, so no node announces load balancer addresses",
    cause="announcement-stopped",
    object="DaemonSet {services.metallb.namespace}/{services.metallb.workload}",
    must_fail=(_SERVICES_POOL_AUTO_ASSIGNED_SCENARIO, _ADDRESS_MOVES_SCENARIO),
    may_fail=PUBLIC_HOST_FEATURES,
    shows=symptoms.detect_no_pods("metallb", "DaemonSet"),
)
