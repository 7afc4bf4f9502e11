"""Own tests that need root or the lab's Debian system, but no lab. `make proof` runs them."""

import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from clusterspec.lab.artifacts import build
from clusterspec.probes.vantage import NamespaceVantage
from tests.integration.probes.browser.conftest import authority, browser
from tests.unit.probes.conftest import here
from tests.unit.probes.servers import Network

__all__ = ["authority", "browser", "here"]


def pytest_runtest_setup() -> None:
    """Say so rather than skip."""
    if os.geteuid() != 0:
        pytest.fail("the tests in tests/root need root")


@pytest.fixture(scope="session")
def system() -> Path:
    """The lab's Debian system."""
    return build.debian_system()


@pytest.fixture(scope="session")
def network() -> Iterator[Network]:
    """Two hosts on one wire."""
    mark = f"cs-probes-{os.getpid()}"
    a, b = f"{mark}-a", f"{mark}-b"

    def ip(words: str) -> None:
        subprocess.run(["ip", *words.split()], check=True)

    try:
        ip(f"netns add {a}")
        ip(f"netns add {b}")
        ip(f"-n {a} link add eth0 type veth peer name eth0 netns {b}")
        for namespace, address in ((a, "10.99.0.1/24"), (b, "10.99.0.2/24")):
            ip(f"-n {namespace} address add {address} dev eth0")
            ip(f"-n {namespace} link set eth0 up")
            ip(f"-n {namespace} link set lo up")
        ip(f"-n {a} route add 10.99.1.0/24 via 10.99.0.2")
        ip(f"-n {b} route add blackhole 10.99.1.0/24")
        server = NamespaceVantage("the server", b)
        server.run(("sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward"))
        client = NamespaceVantage("the client", a)
        client.run(("sh", "-c", "echo 50 > /proc/sys/net/ipv4/neigh/eth0/retrans_time_ms"))  # 1 s by default
        yield Network(client, server)
    finally:
        for namespace in (a, b):
            subprocess.run(["ip", "netns", "delete", namespace], check=False, stderr=subprocess.DEVNULL)
