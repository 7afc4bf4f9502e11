"""Create the lab's virtual network: namespaces, bridges, links, addresses, routes and kernel settings.

Every segment's bridge has a namespace of its own, and both ends of every link are created inside namespaces, so
this machine gets no link, address, route or rule.
"""

import ipaddress
import os
import subprocess
from pathlib import Path
lazy from collections.abc import Iterable

lazy from clusterspec.lab.topology import Host, Network, Route, Topology

NETNS = Path("/run/netns")
BRIDGE = "segment0"

# A new namespace inherits these from this machine, where Docker, a VPN or the distribution may have changed them.
_HOST_SETTINGS = (
    "net.ipv4.ip_forward=0",
    *(
        f"net.ipv4.conf.{interface}.{name}=0"
        for interface in ("all", "default", "lo")
        for name in ("rp_filter", "arp_ignore", "arp_announce", "arp_filter", "proxy_arp")
    ),
)
_NODE_SETTINGS = ("net.ipv4.ip_forward=1", "net.bridge.bridge-nf-call-iptables=1")
_MASQUERADE_RULES = """\
*nat
-A POSTROUTING -o {card} -j MASQUERADE
COMMIT
*filter
-A FORWARD -i {card} -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
-A FORWARD -i {card} -j DROP
-A INPUT -i {card} -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
-A INPUT -i {card} -j DROP
COMMIT
"""


def netns_name(lab: str, name: str) -> str:
    """Return the name of the network namespace of a host or segment; it contains the lab's name."""
    return f"{lab}-{name}"


def list_netns(lab: str) -> tuple[str, ...]:
    """Return the existing network namespaces of `lab`."""
    if not NETNS.is_dir():
        return ()
    return tuple(sorted(entry.name for entry in NETNS.iterdir() if entry.name.startswith(f"{lab}-")))


def _run_ip_batch(lines: Iterable[str], within: str | None = None) -> None:
    command = ["ip", *(["-n", within] if within else []), "-batch", "-"]
    process = subprocess.run(
        command, input="\n".join(lines) + "\n", capture_output=True, text=True, check=False
    )
    if process.returncode != 0:
        msg = f"`{' '.join(command)}` failed: {process.stderr.strip()}"
        raise OSError(msg)


def create_segment(lab: str, network: Network) -> None:
    """Create one segment: a namespace with a bridge."""
    netns = netns_name(lab, network.name)
    _run_ip_batch([f"netns add {netns}"])
    _run_ip_batch(
        [
            f"link add {BRIDGE} mtu {network.mtu} type bridge stp_state 0 forward_delay 0",
            f"link set {BRIDGE} up",
            "link set lo up",
        ],
        netns,
    )


def connect_host(lab: str, topology: Topology, host: Host) -> None:
    """Create a host's namespace, interfaces, addresses, routes and kernel settings."""
    netns = netns_name(lab, host.name)
    _run_ip_batch([f"netns add {netns}"])
    # Apply the sysctls first, because an interface copies the defaults when it is created.
    settings = [*_HOST_SETTINGS, *(_NODE_SETTINGS if host.forwards else ())]
    if any(nic.ipv6 for nic in host.nics):
        settings += ["net.ipv6.conf.all.disable_ipv6=0", "net.ipv6.conf.default.disable_ipv6=0"]
    run_in_namespace(netns, ["sysctl", "-q", "-w", *settings])
    for nic in host.nics:
        network = topology.network(nic.network)
        length = ipaddress.ip_network(network.prefix).prefixlen
        # Keep the MAC stable across power cuts, like a real NIC: neighbours cache the old one in their ARP tables.
        mac = f"02:00:{ipaddress.IPv4Address(nic.address).packed.hex(':')}"
        _run_ip_batch(
            [
                f"link add name {host.name} mtu {network.mtu} type veth peer name {nic.device} netns {netns}",
                f"link set dev {host.name} master {BRIDGE} up",
            ],
            netns_name(lab, nic.network),
        )
        _run_ip_batch(
            [
                f"link set dev {nic.device} address {mac} mtu {network.mtu} up",
                f"address add {nic.address}/{length} dev {nic.device}",
                *([f"address add {nic.ipv6}/64 dev {nic.device} nodad"] if nic.ipv6 else []),
            ],
            netns,
        )
    _run_ip_batch(["link set lo up", *map(_route_command, host.routes)], netns)
    # `hides_behind` names the interface on which the host performs NAT.
    if host.hides_behind:
        run_in_namespace(netns, ["iptables-restore"], stdin=_MASQUERADE_RULES.format(card=host.hides_behind))
    for port in host.open_ports:
        run_in_namespace(
            netns, ["iptables", "-I", "INPUT", "-p", "tcp", "--dport", str(port), "-j", "ACCEPT"]
        )


def _route_command(route: Route) -> str:
    limit = f" advmss {route.advmss}" if route.advmss else ""
    return f"route add {route.to} via {route.via}{limit}"


def disconnect_host(lab: str, host: Host) -> None:
    """Remove a host's links and its namespace. Missing ones are ignored."""
    for nic in host.nics:
        # The kernel keeps a namespace, and its links, while anything refers to it, such as a closing socket. Removing
        # the other end removes the link, so that the host can be connected again at once.
        subprocess.run(
            ["ip", "-n", netns_name(lab, nic.network), "link", "delete", "dev", host.name],
            capture_output=True,
            check=False,
        )
    remove(netns_name(lab, host.name))


def remove(netns: str) -> None:
    """Remove one network namespace; the kernel removes its links, routes and rules."""
    if (NETNS / netns).exists():
        # Equivalent to `ip netns delete`. The host may have no `ip` once the cache is removed.
        subprocess.run(["umount", "--lazy", NETNS / netns], capture_output=True, check=False)
        (NETNS / netns).unlink(missing_ok=True)


def run_in_namespace(netns: str, argv: list[str], *, stdin: str = "") -> str:
    """Run a short command in a namespace and return its output; OSError contains its error output."""
    # nsenter, because `ip netns exec` remounts /sys and hides the cgroup mounts.
    process = subprocess.run(
        ["nsenter", f"--net={NETNS / netns}", *argv],
        input=stdin,
        capture_output=True,
        text=True,
        check=False,
        env={**os.environ, "PATH": f"{os.environ['PATH']}:/usr/sbin:/sbin"},
    )
    if process.returncode != 0:
        msg = f"`{' '.join(argv)}` in {netns} failed ({process.returncode}): {process.stderr.strip()}"
        raise OSError(msg)
    return process.stdout
