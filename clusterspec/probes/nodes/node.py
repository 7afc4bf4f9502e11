"""Read a node's network interfaces, system services, clock offset and allowed sysctls.

Commands run through testinfra, usually in a pod of clusterspec's probe DaemonSet. That BusyBox pod is privileged and
shares its node's network and PID namespaces: PID 1 is the node's init process, and /proc/1/root is the node's file
system. All testinfra modules work on these hosts.
"""

import re
import time
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from email.utils import parsedate_to_datetime
from ipaddress import IPv4Interface, ip_interface
from pathlib import Path
from typing import Any, Literal, NamedTuple

from testinfra.backend.base import BaseBackend, CommandResult  # pyright: ignore[reportMissingTypeStubs]
from testinfra.host import Host  # pyright: ignore[reportMissingTypeStubs]

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.text import take_start
from clusterspec.probes import framing
from clusterspec.probes.cluster import rights
from clusterspec.probes.cluster.kubeapi import Api, format_api_error
from clusterspec.probes.nodes import s6, talos
from clusterspec.probes.nodes.supervised import NodeService
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.vantage import Vantage

_END_MARKER = "--end-of-probe--"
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


class _PodBackend(BaseBackend):
    """A testinfra backend for a pod, with kubectl on a vantage point and a timeout."""

    NAME = "kubectl"

    def __init__(self, vantage: Vantage, prefix: tuple[str, ...], timeout: float, pod: str) -> None:
        super().__init__(pod)
        self._run_settings = vantage, prefix, timeout

    def run(self, command: str, *args: str, **_ignored: Any) -> CommandResult:
        vantage, prefix, timeout = self._run_settings
        command, frame = self.get_command(command, *args), framing.Frame()
        argv = ("/bin/sh", "-c", command)
        process = vantage.run(frame.wrap(prefix, argv, shell_path="/bin/sh"), timeout=timeout)
        process = frame.unwrap(replace(process, argv=(command,)), f"{self.NAME}://{self.hostname}")
        return self.result(process.returncode, command.encode(), process.stdout, process.stderr)


class _ShellBackend(BaseBackend):
    """A testinfra backend for any vantage point."""

    NAME = "vantage"

    def __init__(self, vantage: Vantage, timeout: float) -> None:
        super().__init__(vantage.name)
        self._run_settings = vantage, timeout

    def run(self, command: str, *args: str, **_ignored: Any) -> CommandResult:
        vantage, timeout = self._run_settings
        command = self.get_command(command, *args)
        process = vantage.run(("/bin/sh", "-c", command), timeout=timeout)
        return self.result(process.returncode, command.encode(), process.stdout, process.stderr)


def pod_host(
    vantage: Vantage,
    kubeconfig: Path,
    namespace: str,
    pod: str,
    *,
    container: str | None = None,
    kubectl: str = "kubectl",
    timeout: float = 20.0,
) -> Host:
    """Return a testinfra host for the node of a probe pod. Each command may take `timeout` seconds."""
    container_args = ("-c", container) if container else ()
    prefix = (kubectl, f"--kubeconfig={kubeconfig}", "-n", namespace, *container_args, "exec", pod, "--")
    rights.record_exec_permissions(namespace)
    return _create_host(_PodBackend(vantage, prefix, timeout, pod))


def shell_host(vantage: Vantage, *, timeout: float = 20.0) -> Host:
    """Return a testinfra host for a vantage point with a shell. Each command may take `timeout` seconds."""
    return _create_host(_ShellBackend(vantage, timeout))


def list_interfaces(host: Host) -> tuple[Interface, ...]:
    """Return the node's network interfaces, sorted by name.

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
        raise CannotObserve(what, _describe_host(host), f"`ip` lists none: {take_start(text, 100)!r}")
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
        host: for "s6" the node, by `pod_host`; for "talos" the workstation, by `shell_host`.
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
            raise CannotObserve(what, _describe_host(host), str(error)) from error
    if not node_services:
        raise CannotObserve(what, _describe_host(host), "its init lists none")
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


def _create_host(backend: BaseBackend) -> Host:
    host = Host(backend)
    backend.set_host(host)
    return host


def _describe_host(host: Host) -> str:
    return f"{host.backend.get_connection_type()}://{host.backend.get_hostname()}"


def _run_script(host: Host, what: str, script: str) -> str:
    """Return the output of a script. Raises CannotObserve if it failed.

    The last line proves that the script ran to its end, also on a testinfra host that the caller has created.
    """
    try:
        process = host.run(f"({script}\n); code=$?; echo; echo {_END_MARKER} $code")
    except CannotObserve as error:
        raise CannotObserve(what, error.vantage, error.because) from error
    text, mark, code = process.stdout.rpartition(_END_MARKER)
    if not mark:
        stderr = process.stderr.strip()
        raise CannotObserve(what, _describe_host(host), stderr or f"exit code {process.rc} without output")
    if int(code):
        raise CannotObserve(
            what, _describe_host(host), f"{text}{process.stderr}".strip() or f"exit code {int(code)}"
        )
    return text
