"""Tests that start programs; the related unit tests are in tests/unit/probes/test_node.py."""

import os
import shutil
import socket
import stat
from pathlib import Path

import pytest

from clusterspec.probes.network import listening
from clusterspec.probes.nodes import hosts, mirrors, node
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import ExecVantage, LocalVantage
from clusterspec.runner.local_errors import is_local_error


@pytest.fixture
def busybox(tmp_path_factory, monkeypatch):
    """The programs of a probe pod, which lack some options that testinfra uses."""
    folder = tmp_path_factory.mktemp("busybox")
    for applet in ("cat", "ip", "ls", "sysctl"):
        (folder / applet).symlink_to(shutil.which("busybox"))
    monkeypatch.setenv("PATH", str(folder))


def create_pod_host(kubectl: Path, timeout: float = 20.0):
    return hosts.shell_host(ExecVantage("the pod", (str(kubectl), "exec", "probe-x", "--")), timeout=timeout)


@pytest.mark.usefixtures("busybox")
def test_only_the_ipv4_addresses_of_one_interface_are_read(here: LocalVantage) -> None:
    host = hosts.shell_host(here)
    assert node.read_ipv4_addresses(host, "lo") == next(
        interface.ipv4 for interface in node.list_interfaces(host) if interface.name == "lo"
    )
    assert "127.0.0.1" in node.read_ipv4_addresses(host, "lo")
    assert node.read_ipv4_addresses(host, "absent0") == ()


@pytest.mark.usefixtures("busybox")
def test_a_missing_sysctl_is_unknown_and_not_an_empty_value(here: LocalVantage) -> None:
    assert node.read_sysctl(hosts.shell_host(here), "kernel.ostype") == "Linux"
    with pytest.raises(CannotObserve, match=r"kernel\Wabsent"):
        node.read_sysctl(hosts.shell_host(here), "kernel.absent")


def test_listening_ports_and_running_programs_are_listed(here: LocalVantage) -> None:
    with socket.create_server(("127.0.0.1", 0)) as server, socket.socket() as idle:
        idle.bind(("127.0.0.1", 0))
        ports = listening.ports(here)
        assert (server.getsockname()[1] in ports, idle.getsockname()[1] in ports) == (True, False)
    assert Path("/proc/self/comm").read_text().split()[0] in listening.list_running_programs(here)


@pytest.mark.parametrize(
    ("program", "observe"),
    [
        ("ss", listening.ports),
        ("ps", listening.list_running_programs),
        ("ip", lambda here: node.read_ipv4_addresses(hosts.shell_host(here), "lo")),
    ],
)
def test_a_failing_program_is_unknown_and_not_an_empty_list(here, tmp_path, monkeypatch, program, observe):
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    (tmp_path / program).write_text("#!/bin/sh\necho >&2 Permission denied; exit 1\n")
    (tmp_path / program).chmod(0o755)
    with pytest.raises(CannotObserve):
        observe(here)


@pytest.mark.usefixtures("busybox")
def test_mirrors_are_read_from_each_registrys_folder(here, tmp_path, monkeypatch):
    monkeypatch.setattr(mirrors, "_NODE_ETC", str(tmp_path / "etc"))
    monkeypatch.setattr(mirrors, "_FOLDERS", (str(tmp_path / "etc/hosts"),))
    with pytest.raises(CannotObserve, match="cannot read"):
        mirrors.read_registry_mirrors(here)
    (tmp_path / "etc").mkdir()
    assert mirrors.read_registry_mirrors(here) == ()
    for registry in ("quay.io", "without-file"):
        (tmp_path / "etc/hosts" / registry).mkdir(parents=True)
    (tmp_path / "etc/hosts/quay.io/hosts.toml").write_text('[host."https://cache.example"]')
    assert mirrors.read_registry_mirrors(here) == (
        mirrors.Mirror("quay.io", ("https://cache.example", "https://quay.io")),
    )


@pytest.mark.parametrize(
    ("script", "because", "timeout"),
    [
        ("echo 'Error from server (NotFound): pods \"probe-x\" not found' >&2; exit 1", "NotFound", 10),
        ("echo Linux; exit 0", "its output was lost", 10),
        ("exec sleep 30", r"it timed out after 0\.3 s", 0.3),
    ],
    ids=["no pod", "cut off", "hangs"],
)
def test_failed_kubectl_exec_is_unknown(tmp_path: Path, script: str, because: str, timeout: float) -> None:
    file = tmp_path / "kubectl"
    file.write_text(f"#!/bin/sh\n{script}\n")
    file.chmod(stat.S_IRWXU)
    host = create_pod_host(file, timeout)
    with pytest.raises(CannotObserve, match=because):
        node.list_interfaces(host)


def test_unreachable_kubelet_error_omits_the_encoded_script(tmp_path):
    program, url = tmp_path / "kubectl", f"https://node:10250/exec/a/b/c?command={'x%2F' * 200}&error=1"
    program.write_text(f"#!/bin/sh\necho 'Post \"{url}\": connection refused' >&2; exit 1")
    program.chmod(0o755)
    with pytest.raises(CannotObserve) as raised:
        node.list_interfaces(create_pod_host(program))
    assert raised.value.because == 'Post "https://node:10250/exec/a/b/c": connection refused'


def test_a_missing_kubectl_is_an_error_of_this_machine(tmp_path):
    with pytest.raises(CannotObserve) as raised:
        node.read_sysctl(create_pod_host(tmp_path / "kubectl"), "kernel.ostype")
    assert is_local_error(raised.value, is_unexpected=False)
