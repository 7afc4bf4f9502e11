"""Read a node's network interfaces, system services, clock offset and allowed sysctls.

Commands run through testinfra, usually in a pod of clusterspec's probe DaemonSet. That BusyBox pod is privileged and
shares its node's network and PID namespaces: PID 1 is the node's init process, and /proc/1/root is the node's file
system. Unlike a Talos node itself, the pod has the tools for testinfra's modules.
"""

import re
import time
from dataclasses import dataclass, field
from datetime import UTC, datetime
from email.utils import parsedate_to_datetime
from ipaddress import IPv4Address, IPv4Interface, ip_interface
from pathlib import Path
from typing import Any, Literal, NamedTuple

from testinfra.host import Host  # pyright: ignore[reportMissingTypeStubs]

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.text import take_start
from clusterspec.probes.cluster.kubeapi import Api, format_api_error
from clusterspec.probes.nodes import hosts, s6, talos
from clusterspec.probes.nodes.supervised import NodeService
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure

_LINK = re.compile(r"^\d+: ([^:@]+)(?:@[^:]*)?: <([^>]*)> mtu (\d+)", re.MULTILINE)
_ADDRESS = re.compile(r"^\d+: (\S+?)(?:@\S*)? +inet6? (\S+)", re.MULTILINE)
_OK = 200
_DATE_CHANGE_SECONDS = 3.0
"""Seconds within which a `Date` header must change."""


@dataclass(frozen=True, slots=True)
class Interface:
    """A network interface. `addresses` are sorted CIDRs such as "10.0.1.1/16", IPv4 first. `mtu` is in bytes."""

    name: str
    addresses: tuple[str, ...] = ()
    mtu: int = 0
    up: bool = True

    @property
    def ipv4(self) -> tuple[str, ...]:
        """The IPv4 addresses without prefix length."""
        parsed_addresses = (ip_interface(address) for address in self.addresses)
        return tuple(str(parsed.ip) for parsed in parsed_addresses if isinstance(parsed, IPv4Interface))

    def __str__(self) -> str:
        addresses = ", ".join(self.addresses) or "no address"
        return f"{self.name}{'' if self.up else ' (down)'} {addresses}, MTU {self.mtu}"


@dataclass(frozen=True, slots=True)
class ClockOffset:
    """The seconds by which a node's clock is ahead of this machine's, plus or minus `uncertainty`."""

    seconds: float
    uncertainty: float = field(compare=False)

    def __str__(self) -> str:
        return f"{self.seconds:+.3f} s (± {self.uncertainty:.3f} s)"


def read_ipv4_addresses(host: Host, interface: str) -> tuple[str, ...]:
    """Return an interface's sorted IPv4 addresses, or () if it does not exist. Raises CannotObserve."""
    with hosts.translate_errors(f"the addresses of {interface}", host) as node:
        if "lo" not in (names := node.interface.names()):
            raise CannotObserve("the network interfaces", node.backend.hostname, "`ip` lists no loopback")
        addresses = node.interface(interface, family="inet").addresses if interface in names else ()
        return tuple(map(str, sorted(map(IPv4Address, addresses))))


def read_sysctl(host: Host, key: str) -> str:
    """Return a kernel parameter as `sysctl` prints it. Raises CannotObserve, also if it does not exist."""
    with hosts.translate_errors(f"the sysctl {key}", host) as machine:
        return str(machine.sysctl(key))


def list_interfaces(host: Host) -> tuple[Interface, ...]:
    """Return the node's network interfaces, sorted by name.

    testinfra's `Interface` has no prefix lengths, and reads the MTU with `ip --json`, which BusyBox lacks.

    Raises:
        CannotObserve: the command failed or listed no interface, not even loopback.

    """
    what = "the network interfaces"
    text = _run_script(host, what, "ip -o link show && ip -o addr show")
    addresses = _ADDRESS.findall(text)
    node_interfaces = [
        Interface(
            name=name,
            addresses=tuple(
                sorted((address for owner, address in addresses if owner == name), key=_v4_first)
            ),
            mtu=int(mtu),
            up="UP" in flags.split(","),
        )
        for name, flags, mtu in _LINK.findall(text)
    ]
    if not node_interfaces:
        raise CannotObserve(what, host.backend.hostname, f"`ip` lists none: {take_start(text, 100)!r}")
    return tuple(sorted(node_interfaces, key=lambda interface: interface.name))


def measure_clock_offset(api: Api, name: str) -> ClockOffset:
    """Measure a node's clock offset from the moment at which its kubelet's `Date` header changes.

    It takes up to a second.

    Raises:
        CannotObserve: the kubelet did not answer through the API, or its `Date` header did not change.

    """
    deadline = time.time() + _DATE_CHANGE_SECONDS
    previous, max_offset = _sample_clock(api, name), float("inf")
    while previous.received_at < deadline:
        sample = _sample_clock(api, name)
        # The header is rounded down to whole seconds, which gives an upper and a lower bound for the offset.
        max_offset = min(max_offset, previous.node_time + 1 - previous.sent_at)
        if sample.node_time > previous.node_time:
            min_offset = sample.node_time - sample.received_at
            return ClockOffset((min_offset + max_offset) / 2, abs(max_offset - min_offset) / 2)
        previous = sample
    raise CannotObserve(f"the clock of {name}", api.vantage.name, "the kubelet's Date header does not change")


def estimate_clock_offset(api: Api, name: str) -> ClockOffset:
    """Estimate a node's clock offset from one request, with over 0.5 s of uncertainty.

    Raises as `measure_clock_offset`.
    """
    sample = _sample_clock(api, name)
    min_offset, max_offset = sample.node_time - sample.received_at, sample.node_time + 1 - sample.sent_at
    return ClockOffset((min_offset + max_offset) / 2, (max_offset - min_offset) / 2)


def unsafe_sysctls(api: Api, name: str) -> frozenset[str]:
    """Return the unsafe sysctls that a node's kubelet allows; one may be a pattern, "net.ipv4.*".

    Raises:
        CannotObserve: the kubelet did not answer through the API with its configuration.

    """
    what = f"the configuration of the kubelet on {name}"
    config = api.get(what, f"/api/v1/nodes/{name}/proxy/configz") or {}
    if "kubeletconfig" not in config:
        raise CannotObserve(
            what,
            api.vantage.name,
            f"expected the key kubeletconfig, but the response has {', '.join(config) or 'nothing'}",
        )
    return frozenset(get_mapping(config, "kubeletconfig").get("allowedUnsafeSysctls") or ())


def list_services(
    host: Host, dialect: Literal["s6", "talos"], *, node: str = "", talosconfig: Path | None = None
) -> tuple[NodeService, ...]:
    """Return the services that the node's init supervises, sorted by name.

    Args:
        host: for "s6" the probe pod; for "talos" the workstation.
        dialect: the node's init system.
        node: for "talos": the address of the node.
        talosconfig: for "talos": the configuration of talosctl on the workstation.

    Raises:
        CannotObserve: the command failed or listed no services.

    """
    what = f"the services of {node or 'the node'}"
    now = datetime.now(UTC)
    if dialect == "s6":
        node_services = s6.parse(_run_script(host, what, s6.SCRIPT), now)
    else:
        try:
            node_services = talos.parse(
                _run_script(host, what, talos.build_services_command(node, talosconfig)), now
            )
        except ValueError as error:
            raise CannotObserve(what, host.backend.hostname, str(error)) from error
    if not node_services:
        raise CannotObserve(what, host.backend.hostname, "its init lists none")
    return node_services


class _ClockSample(NamedTuple):
    """One sample of a node's clock, in Unix times: the kubelet's `Date` header, and two local timestamps."""

    node_time: float
    sent_at: float
    received_at: float


def _sample_clock(api: Api, name: str) -> _ClockSample:
    what, sent_at = f"the clock of {name}", time.time()
    reply = api.request("GET", f"/api/v1/nodes/{name}/proxy/healthz", what=what)
    received_at = time.time()
    if isinstance(reply, NetworkFailure) or reply.status != _OK or reply.data != b"ok":
        reason = str(reply) if isinstance(reply, NetworkFailure) else format_api_error(reply)
        raise CannotObserve(what, api.vantage.name, reason)
    try:
        return _ClockSample(
            parsedate_to_datetime(reply.headers.get("Date", "")).timestamp(), sent_at, received_at
        )
    except ValueError:
        raise CannotObserve(what, api.vantage.name, "the response has no Date header") from None


def _v4_first(address: str) -> tuple[int, Any]:
    parsed = ip_interface(address)
    return parsed.version, parsed


def _run_script(host: Host, what: str, script: str) -> str:
    """Return the output of a script for which testinfra has no module. Raises CannotObserve if it failed."""
    with hosts.translate_errors(what, host) as machine:
        process = machine.run(script)
    if process.rc:
        reason = f"{process.stdout}{process.stderr}".strip() or f"exit code {process.rc}"
        raise CannotObserve(what, host.backend.hostname, reason)
    return process.stdout
