"""Adverse network conditions that a scenario sets up, and that a healthy platform tolerates.

Both conditions break path MTU discovery between the cluster's DNS server and the VPS by dropping ICMP
"fragmentation needed" messages.

The conditions are `Fault` objects, so they are recorded on disk before injection, and the next run reverts them if
this run is killed. They are not in the fault catalogue, because no scenario fails under them.
"""

from collections.abc import Mapping

from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds.network import NetworkChanged
from clusterspec.lab.faults.kinds.tailnet import FullSegmentsInvited
from clusterspec.lab.faults.kinds.together import Together
from clusterspec.lab.topology import ETHERNET_MSS

_DROP_ICMP = "iptables filter OUTPUT -p icmp --icmp-type fragmentation-needed -j DROP"

# In both conditions, the VPS advertises the Ethernet MSS. If the MSS were clamped to the link, no segment would
# exceed the MTU.
ICMP_DROPPED_AT_GATEWAY = Fault(
    slug="icmp_dropped_at_gateway",
    kind=Together(
        (
            NetworkChanged(
                "vps", "route {vips.dns}/32", f"via {{tailnet gateway}} dev tailnet0 advmss {ETHERNET_MSS}"
            ),
            NetworkChanged("gateway", f"{_DROP_ICMP} -d {{vips.dns}}"),
        )
    ),
    says="the gateway sends no ICMP fragmentation-needed to the DNS VIP",
    cause="",
    must_fail=(),
)
ICMP_DROPPED_AT_SUBNET_ROUTERS = Fault(
    slug="icmp_dropped_at_subnet_routers",
    kind=Together((FullSegmentsInvited("vps"), NetworkChanged("every control-plane node", _DROP_ICMP))),
    says="the Tailscale subnet routers send no ICMP fragmentation-needed",
    cause="",
    must_fail=(),
    variant="tailnet",
)
CONDITIONS: Mapping[str, Fault] = {
    condition.slug: condition for condition in (ICMP_DROPPED_AT_GATEWAY, ICMP_DROPPED_AT_SUBNET_ROUTERS)
}
