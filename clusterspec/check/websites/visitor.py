"""The anonymous client that checks websites: its vantage points, trusted CAs and permissions."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from ipaddress import ip_address, ip_network
from pathlib import Path
from urllib.parse import urlsplit

from clusterspec.check.health import Ref
from clusterspec.probes.cluster.forwarding import Forwarded
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.nameservers import lookup
from clusterspec.probes.vantage import Vantage

_CGNAT_NETWORK = ip_network("100.64.0.0/10")
"""The shared address space used by carrier-grade NAT and Tailscale."""
_PRIVATE_NETWORKS = (
    *map(ip_network, ("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "127.0.0.0/8", "169.254.0.0/16")),
    *map(ip_network, ("fc00::/7", "fe80::/10", "::1/128")),
    _CGNAT_NETWORK,
)
"""The private address ranges.

Unlike Python's `is_private`, this list omits the documentation ranges, which simulate the internet in tests.
"""


@dataclass(frozen=True, slots=True)
class WebsiteClient:
    """The settings of a client that visits websites without logging in.

    Attributes:
        workstation: The vantage point for internal hosts. It is used for all hosts if `internet` is None.
        internet: A vantage point outside the private network.
        in_pod: A function that returns a vantage point inside a pod, so that the pod's response can be compared
            with the proxy's.
        at_home: Whether the workstation is known to be in the cluster's private network.
        may_write: Whether the client may send uploads. Otherwise it sends only GET requests.
        public_paths: The paths that are configured to need no login, by hostname.

    """

    workstation: Vantage
    roots: Path | None = None
    internet: Vantage | None = None
    in_pod: Callable[[Ref], Vantage] | None = None
    at_home: bool = True
    may_write: bool = False
    public_paths: Mapping[str, tuple[str, ...]] = field(default_factory=dict[str, tuple[str, ...]])

    @classmethod
    def of(cls, api: Api, roots: Path | None = None) -> WebsiteClient:
        """Create a visitor at the API client's vantage point. It port-forwards to pods if RBAC allows that."""
        servers = lookup.addresses(api.vantage, urlsplit(api.server).hostname or "")
        return cls(
            api.vantage,
            roots,
            in_pod=lambda pod: Forwarded(api, pod.namespace, pod.name, recorded=False),
            at_home=any(map(is_lan_address, servers)),
        )


def is_private(address: str) -> bool:
    """Whether an address is not routed on the internet."""
    return any(ip_address(address) in network for network in _PRIVATE_NETWORKS)


def is_lan_address(address: str) -> bool:
    """Whether an address is reachable only from its LAN. Loopback is excluded, since it may be a tunnel."""
    return (
        is_private(address)
        and not ip_address(address).is_loopback
        and ip_address(address) not in _CGNAT_NETWORK
    )
