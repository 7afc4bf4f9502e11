"""The resolvers of a node's own programs: the container runtime, the kubelet, and pods with dnsPolicy Default."""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv4Network

from clusterspec.probes.nameservers import dns
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.vantage import Vantage
lazy from clusterspec.probes.nodes import hosts

_NODE_RESOLV_CONF = "/proc/1/root/etc/resolv.conf"
"""The root of PID 1 is the node's file system."""
_SYSTEMD_UPSTREAM_RESOLV_CONF = "/proc/1/root/run/systemd/resolve/resolv.conf"
_SERVER = re.compile(r"^\s*nameserver\s+(\S+)", re.MULTILINE)


@dataclass(frozen=True, slots=True)
class Resolver:
    """A resolver of a node, and its answer for the A records of a name."""

    address: str
    answer: Answer | NetworkFailure

    @property
    def works(self) -> bool:
        """Whether the resolver returned an address."""
        return isinstance(self.answer, Answer) and bool(self.answer.data("A"))

    @property
    def is_local(self) -> bool:
        """Whether the resolver is a cache on the node itself."""
        return _is_local(self.address)

    def is_in(self, networks: Iterable[IPv4Network]) -> bool:
        """Whether the resolver's address is in one of these IPv4 networks."""
        return ":" not in self.address and any(IPv4Address(self.address) in network for network in networks)

    def __str__(self) -> str:
        return f"{self.address}: {self.answer}"


def _is_local(address: str) -> bool:
    return address.startswith("127.") or address == "::1"


def resolvers(node: Vantage, name: str, upstream: Iterable[str] | None = None) -> tuple[Resolver, ...]:
    """Query each DNS resolver of a node for a hostname.

    `node` must run in the node's network and PID namespaces. `upstream` lists the resolvers behind a DNS cache on
    the node, which are queried too; by default, the upstream servers of systemd-resolved.

    Raises:
        CannotObserve: the node has no readable resolv.conf.

    """
    with hosts.translate_errors("the resolvers of the node", hosts.shell_host(node)) as host:
        servers: list[str] = _SERVER.findall(host.file(_NODE_RESOLV_CONF).content_string)
        if any(map(_is_local, servers)):
            if upstream is None and (file := host.file(_SYSTEMD_UPSTREAM_RESOLV_CONF)).exists:
                upstream = _SERVER.findall(file.content_string)
            servers += upstream or ()
    return tuple(Resolver(server, dns.query(node, server, name, "A", tcp=True)) for server in servers)
