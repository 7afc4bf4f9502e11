"""Readers of a node's operating system, with a real shell and with the errors of Talos' Read API."""

import os
import re
import traceback
from dataclasses import dataclass
from unittest import mock

import pytest

from clusterspec.probes.nodes.hosts import node_host, shell_host
from clusterspec.probes.nodes.system import ShellSystem, TalosSystem
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed, LocalVantage


def create_shell():
    return ShellSystem("worker", shell_host(LocalVantage("here")))


def write_program(file, script):
    file.write_text(f"#!/bin/sh\n{script}\n")
    file.chmod(0o755)


@dataclass
class Talosctl:
    files: dict

    def run(self, argv):
        if (path := argv[-1]) in self.files:
            return Completed((), 0, self.files[path], "")
        error = f"NotFound desc = stat {path}: no such file or directory"
        if any(file.startswith(f"{path}/") for file in self.files):
            error = "Unknown desc = path must be a regular file"
        return Completed((), 1, "", f"error reading: rpc error: code = {error}\n")


def create_talos(files):
    return TalosSystem("worker", Talosctl(files), "192.0.2.1", None)


def test_shell_metacharacters_in_a_path_are_not_interpreted(tmp_path):
    file = tmp_path / "a b'; echo $(id) %s"
    assert (create_shell().has_path(str(file)), create_shell().read_file(str(file))) == (False, None)
    file.write_text("text\n")
    assert (create_shell().has_path(str(file)), create_shell().read_file(str(file))) == (True, "text\n")


def test_a_directory_and_a_truncated_file_are_not_compared(tmp_path):
    (tmp_path / "large").write_bytes(b"x" * (5 << 20))
    for path, reason in ((tmp_path, "not a regular file"), (tmp_path / "large", "4 MiB or more")):
        with pytest.raises(CannotObserve, match=reason):
            create_shell().read_file(str(path))


def test_a_failed_read_is_unknown_and_does_not_quote_the_file(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    write_program(tmp_path / "cat", "echo canary; echo >&2 Input/output error; exit 2")
    with pytest.raises(CannotObserve) as raised:
        create_shell().read_file(str(tmp_path / "cat"))
    assert raised.value.because == "Input/output error"
    assert "canary" not in "".join(traceback.format_exception(raised.value.with_traceback(None)))


@pytest.mark.parametrize("has_sysctl", [True, False])
def test_a_sysctl_is_read_with_and_without_the_program(monkeypatch, has_sysctl):
    shell = create_shell()
    if not has_sysctl:
        monkeypatch.setattr(shell.host, "exists", lambda _program: False)
    assert [shell.read_sysctl(key) for key in ("kernel.ostype", "kernel.absent")] == ["Linux", None]
    assert re.fullmatch(r"\d+ \d+", shell.read_sysctl("net.ipv4.ip_local_port_range"))
    with pytest.raises(CannotObserve, match="not a regular file"):
        shell.read_sysctl("net.ipv4")


def test_a_mount_is_read_through_a_shell(tmp_path):
    assert create_shell().read_mount("/proc/")["type"] == "proc"
    assert create_shell().read_mount(str(tmp_path)) is None


def test_service_state_is_read_from_systemd_and_a_bus_error_is_unknown(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    (tmp_path / "systemctl").touch(0o755)
    write_program(tmp_path / "realpath", "echo /lib/systemd/systemd")  # testinfra asks what /sbin/init is

    def read_state(script):
        (tmp_path / "systemctl").write_text(f"#!/bin/sh\n{script}\n")
        return create_shell().read_service_state("iscsid")

    assert read_state("echo LoadState=loaded; echo ActiveState=active") == "running"
    assert read_state("echo LoadState=loaded; echo ActiveState=activating") == "starting"
    assert read_state("echo LoadState=not-found; echo ActiveState=inactive") is None
    with pytest.raises(CannotObserve, match="bus"):
        read_state("echo >&2 Failed to connect to bus; exit 1")


@pytest.mark.parametrize(
    "error",
    [
        "nsenter: setns(): Operation not permitted",
        "open /home/a/.talos/config: no such file or directory",
        "rpc error: code = PermissionDenied desc = not authorized",
    ],
)
def test_a_failed_connection_is_not_a_missing_file(error):
    vantage = mock.Mock(run=lambda _argv, **_: Completed((), 1, "a key", error))
    for system in (
        ShellSystem("worker", node_host(vantage)),
        TalosSystem("worker", vantage, "192.0.2.1", None),
    ):
        with pytest.raises(CannotObserve) as raised:
            system.has_path("/etc/key")
        assert raised.value.because == error


@pytest.mark.parametrize(
    ("service", "state"),
    [
        ("iscsid", "running"),
        ("ext-iscsid", "running"),
        ("iscsid.service", "running"),
        ("kubelet", "failed"),
        ("iscsi", None),
    ],
)
def test_a_talos_extension_service_is_found_without_its_prefix(tmp_path, monkeypatch, service, state):
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    (tmp_path / "talosctl").write_text("""#!/bin/sh
echo 'NODE   SERVICE   STATE   HEALTH   LAST CHANGE   LAST EVENT'
printf '192.0.2.1   %s   %s   ?   1s ago   event\\n' ext-iscsid Running ext-kubelet Running kubelet Failed
""")
    (tmp_path / "talosctl").chmod(0o755)
    assert TalosSystem("worker", LocalVantage("here"), "192.0.2.1", None).read_service_state(service) == state


def test_a_sysctl_may_name_an_interface_with_a_dot():
    system = create_talos({"/proc/sys/net/eth0.5/range": "1\t2\n"})
    keys = ("net.eth0/5.range", "net/eth0.5/range", "net.eth0.range")
    assert list(map(system.read_sysctl, keys)) == ["1 2", "1 2", None]


def test_only_the_topmost_mount_at_the_exact_path_counts():
    table = "/dev/a /my\\040data xfs rw 0 0\n/dev/b /my\\040data ext4 ro,noatime 0 0\n"
    system = create_talos({"/proc/1/mounts": table})
    assert system.read_mount("/my data/") == {
        "source": "/dev/b",
        "type": "ext4",
        "options": ["ro", "noatime"],
    }
    assert system.read_mount("/my data/photos") is None
    with pytest.raises(CannotObserve):
        create_talos({}).read_mount("/data")


def test_a_loaded_or_built_in_kernel_module_is_found():
    system = create_talos(
        {
            "/sys/module/iscsi_tcp/refcnt": "0",
            "/proc/sys/kernel/osrelease": "6.12\n",
            "/lib/modules/6.12/modules.builtin": "kernel/drivers/md/dm-crypt.ko\n",
        }
    )
    assert list(map(system.has_module, ("iscsi-tcp", "dm_crypt", "iscsi", "crypt"))) == [
        True,
        True,
        False,
        False,
    ]
    with pytest.raises(CannotObserve):
        create_talos({}).has_module("nouveau")
