"""Etcd on Talos, by a talosctl that prints what its source says."""

from collections.abc import Callable
from pathlib import Path

import pytest

from clusterspec.probes.cluster.etcd import EtcdRefused, Status
from clusterspec.probes.nodes import talos
from clusterspec.probes.nodes.talos import Alarm, Member
from clusterspec.probes.outcomes import CannotObserve, Malformed, Refused
from clusterspec.probes.vantage import LocalVantage
from tests.recorded import answers
from tests.unit.probes.servers import Talk

TABLES = answers("talos")
NODE = "127.0.0.1"
FIRST = "8211f1d0f64f3269"
Prints = Callable[[str], Path]


@pytest.fixture
def prints(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, talking: Callable[[Talk], int]
) -> Callable[[str], Path]:
    """``prints("etcd status")``: what talosctl prints; returns the file of its arguments."""
    monkeypatch.setattr(talos, "API_PORT", talking(lambda _connection: None))
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")

    def write(name: str) -> Path:
        answer, called = TABLES[name], tmp_path / "called"
        (tmp_path / "answer").write_text(answer.text)
        end = ">&2; exit 1" if answer.status == 1 else ""
        program = tmp_path / "talosctl"
        program.write_text(f'#!/bin/sh\necho "$@" >"{called}"\ncat "{tmp_path}/answer" {end}\n')
        program.chmod(0o755)
        return called

    return write


def test_a_member_reports_its_status(prints: Prints, here: LocalVantage) -> None:
    called = prints("etcd status")
    found = talos.etcd_status(here, NODE, Path("/config"))
    assert found == Status(FIRST, FIRST, "of an unknown version")
    assert str(found) == f"{FIRST} leads, etcd of an unknown version"
    assert called.read_text() == f"--talosconfig /config --nodes {NODE} --endpoints {NODE} etcd status\n"


def test_etcd_status_without_a_leader_has_an_empty_leader_and_lists_the_errors(
    prints: Prints, here: LocalVantage
) -> None:
    prints("etcd status, without a leader")
    found = talos.etcd_status(here, NODE, None)
    errors = ("memberID:9372538179322589801 alarm:NOSPACE", "etcdserver: no leader")
    assert found == Status("1122334455667788", "", "of an unknown version", errors=errors)


def test_members_and_alarms_are_listed(prints: Prints, here: LocalVantage) -> None:
    prints("etcd members")
    assert talos.etcd_members(here, NODE, None) == (
        Member("2a", "", ("https://10.0.1.3:2380",), (), learner=True),
        Member(FIRST, "controlplane0", ("https://10.0.1.1:2380",), ("https://10.0.1.1:2379",)),
        Member("112210f47de98115", "controlplane1", ("https://10.0.1.2:2380",), ("https://10.0.1.2:2379",)),
    )
    prints("etcd alarm list")
    assert talos.etcd_alarms(here, NODE, None) == (Alarm(FIRST, "NOSPACE"),)


def test_empty_alarm_output_is_parsed_as_no_rows() -> None:
    assert talos.parse_table("", ("MEMBER", "ALARM")) == ()


def test_etcd_timeout_is_reported_as_a_refusal(prints: Prints, here: LocalVantage) -> None:
    prints("etcd status, refused")
    why = "failed to query etcd status: context deadline exceeded"
    assert talos.etcd_status(here, NODE, None) == EtcdRefused(1, why)


def test_unexpected_table_is_reported_as_malformed(prints: Prints, here: LocalVantage) -> None:
    prints("etcd members")
    assert isinstance(talos.etcd_status(here, NODE, None), Malformed)


def test_a_node_that_is_off_is_a_network_failure(here: LocalVantage, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(talos, "API_PORT", 9)
    assert talos.etcd_status(here, NODE, None) == Refused()


@pytest.mark.parametrize(
    "why",
    [
        "error constructing client: failed to determine endpoints",
        "rpc error: code = PermissionDenied desc = not authorized",
        'rpc error: code = Unavailable desc = connection error: desc = "tls: unknown certificate authority"',
    ],
)
def test_talosctl_configuration_or_authorization_error_is_unknown(
    prints: Prints, here: LocalVantage, tmp_path: Path, why: str
) -> None:
    prints("etcd status, refused")
    (tmp_path / "answer").write_text(f"error getting status: {why}")
    with pytest.raises(CannotObserve, match="etcd on"):
        talos.etcd_status(here, NODE, None)
