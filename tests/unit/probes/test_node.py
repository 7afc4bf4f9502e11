import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from email.utils import formatdate
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest

from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.nodes import hosts, node, s6, talos
from clusterspec.probes.nodes.supervised import NodeService, ServiceState
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed, LocalVantage
from tests.recorded import answers
from tests.unit.probes.servers import WebServer

NOW = datetime(2025, 11, 24, 14, 0, 0, tzinfo=UTC)


@dataclass
class Recorded:
    """A vantage point whose shell always prints the same."""

    stdout: str
    code: int = 0
    name: str = "a recording"

    def run(self, argv: Sequence[str], *, timeout: float = 30.0, stdin: bytes | None = None) -> Completed:
        assert stdin is None
        assert timeout == 20
        end = f"\n--end-of-probe-- {self.code}\n"
        return Completed(tuple(argv), 0, self.stdout + end, "")

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> Any:
        raise NotImplementedError(host, port, timeout)


@pytest.fixture
def shell(here: LocalVantage) -> Any:
    """This machine, as a testinfra host."""
    return hosts.shell_host(here)


def test_interfaces_are_parsed_with_their_addresses_mtu_and_state(recording: Callable[[str], str]) -> None:
    host = hosts.shell_host(Recorded(recording("busybox_ip.txt")))
    eth0, eth1, lo = node.list_interfaces(host)
    assert eth0 == node.Interface(
        "eth0", ("10.0.1.2/16", "10.0.3.1/32", "fe80::c44f:35ff:feb5:dc2a/64"), mtu=1500
    )
    assert eth0.ipv4 == ("10.0.1.2", "10.0.3.1")
    assert eth1 == node.Interface("eth1", (), mtu=1280, up=False)
    assert str(eth1) == "eth1 (down) no address, MTU 1280"
    assert lo.ipv4 == ("127.0.0.1",)


class Kubelet:
    """An API whose node has a clock that is `ahead`."""

    vantage = LocalVantage("the workstation")

    def __init__(self, ahead: float) -> None:
        self.ahead = ahead

    def request(self, _method: str, _path: str, *, what: str) -> Any:
        assert what == "the clock of worker0"
        time.sleep(0.01)
        shown = formatdate(int(time.time() + self.ahead), usegmt=True)
        return SimpleNamespace(status=200, headers={"Date": shown}, data=b"ok")


@pytest.mark.parametrize("ahead", [0.0, -1.3, 100.25])
def test_measured_clock_offset_is_within_its_uncertainty(ahead: float) -> None:
    offset = node.measure_clock_offset(cast("Any", Kubelet(ahead)), "worker0")
    assert abs(offset.seconds - ahead) <= offset.uncertainty + 0.001
    assert offset.uncertainty < 0.2


@pytest.mark.parametrize("ahead", [0.0, -1.3, 100.25])
def test_estimated_clock_offset_is_accurate_to_one_second(ahead: float) -> None:
    offset = node.estimate_clock_offset(cast("Any", Kubelet(ahead)), "worker0")
    assert abs(offset.seconds - ahead) <= offset.uncertainty + 0.001
    assert 0.5 <= offset.uncertainty < 1.0


def test_allowed_unsafe_sysctls_are_read_from_the_kubelet_configuration(api: Api, web: WebServer) -> None:
    path, allowed = "/api/v1/nodes/worker0/proxy/configz", ["net.ipv4.*", "net.core.somaxconn"]
    web.replies[path] = (200, {"kubeletconfig": {"allowedUnsafeSysctls": allowed}})
    assert node.unsafe_sysctls(api, "worker0") == {*allowed}
    web.replies[path] = (200, {"kubeletconfig": {}})
    assert node.unsafe_sysctls(api, "worker0") == frozenset()
    web.replies[path] = (200, {})
    with pytest.raises(CannotObserve):
        node.unsafe_sysctls(api, "worker0")


def test_service_states_are_parsed_from_s6_output(recording: Callable[[str], str]) -> None:
    found = {one.name: one for one in s6.parse(recording("s6.txt"), NOW)}
    assert found["etcd"] == NodeService("etcd", ServiceState.RUNNING, restarts=0)
    assert found["etcd"].since == NOW - timedelta(seconds=3723)
    assert found["kube-apiserver"] == NodeService(
        "kube-apiserver", ServiceState.FAILED, None, 7, "exit code 1"
    )
    assert found["kubelet"].state is ServiceState.PAUSED
    assert found["keepalived"] == NodeService(
        "keepalived", ServiceState.STOPPED, None, 1, "killed by SIGTERM"
    )
    assert found["containerd"].state is ServiceState.FAILED
    assert found["flannel"].state is ServiceState.FAILED
    assert "s6-supervise not running" in found["flannel"].detail
    assert found["setup"].state is ServiceState.STOPPED
    assert [name for name, one in found.items() if one.well] == ["etcd"]
    assert str(found["kube-apiserver"]) == "kube-apiserver failed since 13:59:59, died 7 times (exit code 1)"


def test_listing_s6_services_fails_on_empty_output_or_a_missing_tool(recording: Callable[[str], str]) -> None:
    assert len(node.list_services(hosts.shell_host(Recorded(recording("s6.txt"))), "s6")) == 7
    with pytest.raises(CannotObserve, match="its init lists none"):
        node.list_services(hosts.shell_host(Recorded("")), "s6")
    with pytest.raises(CannotObserve, match="s6-svstat is not installed"):
        node.list_services(hosts.shell_host(Recorded("s6-svstat is not installed on the node", 1)), "s6")


def test_service_states_are_parsed_from_talosctl_output() -> None:
    found = {one.name: one for one in talos.parse(answers("talos")["services"].text, NOW)}
    assert len(found) == 9
    assert found["apid"] == NodeService("apid", ServiceState.RUNNING, detail="Health check successful")
    assert found["apid"].since == NOW - timedelta(minutes=5, seconds=51)
    assert found["containerd"].since == NOW - timedelta(hours=1, minutes=2, seconds=3)
    assert found["cri"].state is ServiceState.UNHEALTHY
    assert found["dashboard"].state is ServiceState.RUNNING
    assert found["etcd"].state is ServiceState.STARTING
    assert found["kubelet"].state is ServiceState.FAILED
    assert found["kubelet"].detail.endswith("cannot delete running task kubelet: failed precondition")
    assert (found["syslogd"].state, found["syslogd"].since) == (ServiceState.FINISHED, None)
    assert (found["trustd"].state, found["trustd"].well) == (ServiceState.UNKNOWN, False)
    assert found["trustd"].detail == "Dozing: Unknown"


@pytest.mark.parametrize("text", ["", "rpc error: code = Unavailable", "NODE   SERVICE\n10.0.1.1   apid"])
def test_unexpected_talosctl_output_is_unknown(text: str) -> None:
    with pytest.raises(CannotObserve, match=r"the services of 10\.0\.1\.1 from a recording"):
        node.list_services(hosts.shell_host(Recorded(text)), "talos", node="10.0.1.1")


def test_the_talosctl_services_command_targets_one_node() -> None:
    words = talos.build_services_command("10.0.1.1", Path("/my config"))
    assert words == "talosctl --talosconfig '/my config' --nodes 10.0.1.1 services"
