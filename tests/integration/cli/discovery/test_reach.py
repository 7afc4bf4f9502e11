"""Tests that start programs; the related unit tests are in tests/unit/cli/discovery/test_reach.py."""

import socket

from clusterspec.cli.discovery import reach
from clusterspec.probes.vantage import LocalVantage


def test_workstation_detects_open_ports_and_installed_programs(tmp_path):
    workstation = reach.Workstation(LocalVantage("here"), tmp_path / "kubeconfig")
    with socket.socket() as server:
        server.bind(("127.0.0.1", 0))
        assert not workstation.connects(server.getsockname()[1], "127.0.0.1")
        server.listen()
        assert workstation.connects(server.getsockname()[1], "127.0.0.1")
    assert (workstation.has("no such program", "sh"), workstation.has("no such program")) == (True, False)
