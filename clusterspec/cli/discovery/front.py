"""Discover the VPS in front of the cluster with one read-only SSH command."""

import re
from collections.abc import Iterator, Mapping
from ipaddress import IPv4Address, IPv4Network

from clusterspec.cli.discovery.fact import Fact
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage

_SECTION_MARKER = "--clusterspec-"
SCRIPT = f"""
PATH=$PATH:/usr/sbin:/sbin
echo {_SECTION_MARKER}init; cat /proc/1/comm
echo {_SECTION_MARKER}addresses; ip -4 -o address
echo {_SECTION_MARKER}listeners; ss -Hlntp
echo {_SECTION_MARKER}units
for pid in $(ss -Hlntp | sed -n 's/.*pid=\\([0-9]*\\),.*/\\1/p' | sort -u); do
  echo "$pid" $(cat "/proc/$pid/cgroup")
done
echo {_SECTION_MARKER}sites; nginx -T 2>/dev/null | sed -n 's/^ *server_name *//p'
echo {_SECTION_MARKER}metrics
sed -n 's/^ *webserver-port *= *//p' /etc/powerdns/pdns.conf /etc/pdns/pdns.conf 2>/dev/null
true
"""
_TAILSCALE_NETWORK = IPv4Network("100.64.0.0/10")
_HOSTNAME_PATTERN = re.compile(r"^[a-z0-9-]+(\.[a-z0-9-]+)+$")
_PORTS = {"name_server": 53, "proxy": 443}
_TIMEOUT_SECONDS = 20.0


def discover_vps(vps: Vantage, domain: str) -> Iterator[Fact]:
    """Yield the addresses and services of the VPS. Raises CannotObserve if the SSH command fails.

    `domain` is the cluster's DNS zone. Websites outside this zone count as hosted by the VPS itself.
    """
    process = vps.run(["/bin/sh", "-c", SCRIPT], timeout=_TIMEOUT_SECONDS)
    if process.returncode:
        raise CannotObserve("the VPS", vps.name, str(process))
    yield from parse_vps_facts(process.stdout, domain)


def parse_vps_facts(text: str, domain: str) -> Iterator[Fact]:
    """Parse the output of `SCRIPT` into facts. `domain` is the cluster's DNS zone."""
    sections = _split_sections(text)
    yield Fact("vps.services", "systemd" if sections["init"] == ["systemd"] else "s6", "PID 1 on the VPS")
    addresses = [
        IPv4Address(match) for line in sections["addresses"] for match in re.findall(r"inet ([\d.]+)", line)
    ]
    for address in addresses:
        if address in _TAILSCALE_NETWORK:
            yield Fact("vantages.vps.tailnet_address", str(address), "the VPS network interfaces")
        elif address.is_global:
            yield Fact("vantages.vps.address", str(address), "the VPS network interfaces")
    cgroup_by_pid = dict(line.split(" ", 1) for line in sections["units"] if " " in line)
    for key, port in _PORTS.items():
        for line in sections["listeners"]:
            pid_match = re.search(rf":{port}\s.*pid=(\d+)", line)
            systemd_unit = (
                re.search(r"/([^/\s]+)\.service", cgroup_by_pid.get(pid_match[1], "")) if pid_match else None
            )
            if systemd_unit:
                yield Fact(f"vps.{key}", systemd_unit[1], f"the service that listens on port {port}")
    names = {
        name
        for line in sections["sites"]
        for name in line.rstrip(";").split()
        if _HOSTNAME_PATTERN.match(name)
    }
    if own_sites := sorted(name for name in names if not f".{name}".endswith(f".{domain}")):
        yield Fact("vps.own_sites", own_sites, "nginx' server names")
    for port in sections["metrics"][:1]:
        yield Fact("vps.metrics_port", int(port), "pdns.conf on the VPS")


def _split_sections(text: str) -> Mapping[str, list[str]]:
    sections = dict[str, list[str]]()
    for section in text.split(_SECTION_MARKER)[1:]:
        name, *lines = section.splitlines()
        sections[name] = [line.strip() for line in lines if line.strip()]
    return sections
