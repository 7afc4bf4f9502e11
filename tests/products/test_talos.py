"""talosctl, with an API of ours that answers as a node of Talos does."""

import base64
import json
import os
import re
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from datetime import UTC, datetime
from pathlib import Path

import pytest

from clusterspec.probes.cluster.etcd import EtcdRefused, Status
from clusterspec.probes.network import tcp
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.nodes import talos
from clusterspec.probes.nodes.supervised import ServiceState
from clusterspec.probes.nodes.talos import Alarm
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.waiting import Timeouts, eventually
from tests.products import built
from tests.products.conftest import certificate, running
from tests.recorded import answers
from tests.unit.probes.servers import Authority

HERE, NODE = LocalVantage("here"), "127.0.0.1"
FIRST = "8211f1d0f64f3269"
Node = Callable[[str], Path]


@pytest.fixture
def node(tmp_path: Path, authority: Authority, monkeypatch: pytest.MonkeyPatch) -> Iterator[Node]:
    """``node("well")``: start the API of a node; returns talosctl's configuration."""
    programs = built.programs("talos")
    monkeypatch.setenv("PATH", str(built.programs("talosctl")), prepend=os.pathsep)
    with ExitStack() as stack:

        def start(mood: str) -> Path:
            pem = certificate(authority, NODE)
            api = (programs / "talos-api", f"{NODE}:{talos.API_PORT}", pem, mood)
            stack.enter_context(running(tmp_path, *api, environment={}))
            eventually(
                lambda: tcp.connect(HERE, NODE, talos.API_PORT),
                lambda found: isinstance(found, Connected),
                expected="the API listens",
                timeouts=Timeouts(within=20.0, every=0.1),
            )
            return _configuration(tmp_path / "talosconfig", authority.file.read_text(), pem.read_text())

        yield start


def _configuration(file: Path, roots: str, pem: str) -> Path:
    key, certificates = re.split(r"(?=-----BEGIN CERTIFICATE)", pem, maxsplit=1)
    encoded = {
        name: base64.b64encode(text.encode()).decode()
        for name, text in {"ca": roots, "crt": certificates, "key": key}.items()
    }
    file.write_text(json.dumps({"context": "it", "contexts": {"it": {"endpoints": [NODE], **encoded}}}))
    return file


def test_healthy_etcd_member_reports_its_status_and_members_and_no_alarms(node: Node) -> None:
    configuration = node("well")
    assert talos.etcd_status(HERE, NODE, configuration) == Status(FIRST, FIRST, "3.6.5")
    assert talos.etcd_alarms(HERE, NODE, configuration) == ()
    listed = talos.parse_table(answers("talos")["etcd members"].text.lstrip(), ("ID", "HOSTNAME"))
    members = talos.etcd_members(HERE, NODE, configuration)
    assert isinstance(members, tuple)
    assert sorted(one.name for one in members) == sorted(row["HOSTNAME"] for row in listed)


def test_etcd_member_reports_its_alarm_and_missing_leader(node: Node) -> None:
    configuration = node("full")
    errors = ("memberID:9372538179322589801 alarm:NOSPACE", "etcdserver: no leader")
    assert talos.etcd_status(HERE, NODE, configuration) == Status(FIRST, "", "3.6.5", errors=errors)
    assert talos.etcd_alarms(HERE, NODE, configuration) == (Alarm(FIRST, "NOSPACE"),)


def test_unresponsive_etcd_member_is_reported_as_a_refusal(node: Node) -> None:
    why = "failed to query etcd status: context deadline exceeded"
    assert talos.etcd_status(HERE, NODE, node("silent")) == EtcdRefused(1, why)


def test_service_states_are_parsed_from_talosctl(node: Node) -> None:
    done = HERE.run(("/bin/sh", "-c", talos.build_services_command(NODE, node("well"))))
    found = {one.name: one.state for one in talos.parse(done.stdout, datetime.now(UTC))}
    assert found == {
        "cri": ServiceState.RUNNING,
        "kubelet": ServiceState.FAILED,
        "syslogd": ServiceState.RUNNING,
    }
