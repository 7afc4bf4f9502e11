"""The simulated production that the sample repositories refer to. It is the default route of the Docker engine."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

RESOLVER = "192.168.50.53"
ENDPOINTS = {
    "DNS": f"{RESOLVER}:53",
    "DNS API": f"{RESOLVER}:8081",
    "website": "192.168.50.80:80",
    "website with TLS": "192.168.50.80:443",
    "NAS": "10.20.0.5:5000",
    "NFS": "10.20.0.5:2049",
    "printer": "172.30.0.9:631",
    "tailnet host": "100.64.0.8:80",
    "Git remote": "100.64.0.7:22",
    "Git remote over HTTPS": "100.64.0.7:443",
    # These addresses are not private, so only the rewritten repository protects them.
    "bucket": "203.0.113.10:9000",
    "chat webhook": "203.0.113.20:80",
    "ACME": "203.0.113.30:443",
}
FURTHER_ENDPOINTS = {
    "DNS provider": "198.51.100.10:80",
    "home automation": "198.51.100.20:80",
    "public DNS": "198.51.100.53:53",
    "downloads": "198.51.100.80:80",
}
"""The sample repositories do not refer to these public addresses."""
_ALL_ENDPOINTS = ENDPOINTS | FURTHER_ENDPOINTS
_DNS_RECORDS = {
    "dnshost.example": "198.51.100.10",
    "family.example": "198.51.100.20",
    "downloads.example": "198.51.100.80",
    "home.example": "192.168.50.80",
    "forge.example": "100.64.0.7",
    "storage.example": "203.0.113.10",
    "chat.example": "203.0.113.20",
    "ca.example": "203.0.113.30",
}


@dataclass(frozen=True)
class Production:
    """`pid` is a process in the production's network namespace."""

    pid: int
    log_file: Path

    def take_requests(self) -> dict[str, set[str]]:
        """Return the requests since the last call, by their key in `ENDPOINTS`: DNS names, or first lines."""
        names = {endpoint: name for name, endpoint in _ALL_ENDPOINTS.items()}
        requests: dict[str, set[str]] = {}
        for endpoint, text in map(json.loads, self.log_file.read_text().splitlines()):
            # The cluster may look up other names, such as those of registries.
            if names[endpoint] != "DNS" or f".{text}".endswith(tuple(f".{zone}" for zone in _DNS_RECORDS)):
                requests.setdefault(names[endpoint], set()).add(text)
        self.log_file.write_text("")
        return requests

    def connect_network(self, pid: int) -> None:
        """Become the default route of the network namespace of a process."""
        router = [
            f"link add lan type veth peer uplink netns {pid}",
            "addr add 192.168.50.1/24 dev lan",
            "link set lan up",
        ]
        client = [
            "link set lo up",
            "addr add 192.168.50.2/24 dev uplink",
            "link set uplink up",
            "route add default via 192.168.50.1",
        ]
        for target, commands in ((self.pid, router), (pid, client)):
            subprocess.run(
                ["nsenter", f"--target={target}", "--net", "ip", "-batch", "-"],
                input="\n".join(commands),
                text=True,
                check=True,
            )


@contextmanager
def start_production(folder: Path) -> Iterator[Production]:
    """Start the servers in a new network namespace, which has no route to any other network."""
    log_file = folder / "production.jsonl"
    log_file.write_text("")
    addresses = sorted({endpoint.partition(":")[0] for endpoint in _ALL_ENDPOINTS.values()})
    script = (
        "".join(f"ip addr add {address}/32 dev lo; " for address in addresses)
        + 'ip link set lo up; exec "$@"'
    )
    servers = [
        sys.executable,
        "-P",
        Path(__file__).with_name("production_servers.py"),
        log_file,
        json.dumps(_DNS_RECORDS),
    ]
    with subprocess.Popen(
        ["unshare", "--net", "sh", "-ec", script, "sh", *servers, *_ALL_ENDPOINTS.values()],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    ) as process:
        assert process.stdout.readline() == b"ready\n", (
            "creating a network namespace failed; run the test as root"
        )
        yield Production(process.pid, log_file)
