"""Tests that start programs; the related unit tests are in tests/unit/probes/products/test_planned_applications.py."""

import os
from pathlib import Path

import pytest

from clusterspec.probes.network.egress import Egress, probe_egress
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage
from clusterspec.target.resources.guests import RemotePrograms
from clusterspec.target.resources.run import RunIdentity

HERE = LocalVantage("here")


@pytest.fixture
def programs(tmp_path, monkeypatch):
    """Puts scripts before the machine's programs."""
    monkeypatch.setenv("PATH", f"{tmp_path}{os.pathsep}{os.environ['PATH']}")

    def put(**scripts):
        for name, script in scripts.items():
            (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
            (tmp_path / name).chmod(0o755)

    return put


def test_egress_probe_counts_a_resolved_name_but_not_the_dns_server_line(programs):
    programs(wget="exit 1", nslookup="echo 'Server: 10.0.0.1'; echo \"Name: $2\"")
    assert probe_egress(HERE, "http://127.0.0.1/", "a.example") == Egress(request=False, lookup=True)
    programs(wget="exit 0", nslookup="echo 'Server: 10.0.0.1'")
    assert probe_egress(HERE, "http://127.0.0.1/", "a.example") == Egress(request=True, lookup=False)


def test_egress_probe_is_unknown_if_the_tunnel_comes_back_up(programs):
    programs(wget="exit 0", nslookup="exit 1", cat="echo 0x1091")
    with pytest.raises(CannotObserve, match="tun0 came back up"):
        probe_egress(HERE, "http://127.0.0.1/", "a.example", without="tun0")


def test_the_next_run_stops_the_remote_program_of_a_killed_run(tmp_path, monkeypatch):
    monkeypatch.setattr("clusterspec.target.resources.guests._PARENT_DIRECTORY", str(tmp_path))
    guest = RemotePrograms(HERE, RunIdentity("a-0000aa")).make("sleep")
    guest.start("600")
    assert guest.shell("ls -l log").startswith("-rw-------")
    guest.must_run()
    assert list(RemotePrograms(HERE, RunIdentity("a-0000bb", is_over=lambda _: False)).sweep()) == []
    process = Path("/proc", guest.read("pid").strip(), "cwd")
    assert list(RemotePrograms(HERE, RunIdentity("a-0000bb", is_over=lambda _: True)).sweep()) == [guest.name]
    assert not process.exists()
    assert list(tmp_path.iterdir()) == []


def test_a_missing_remote_program_is_named(tmp_path, monkeypatch):
    monkeypatch.setattr("clusterspec.target.resources.guests._PARENT_DIRECTORY", str(tmp_path))
    with pytest.raises(CannotObserve, match=r"no-such-program.*not installed"):
        RemotePrograms(HERE, RunIdentity("a-0000aa")).make("no-such-program")
