"""Read a node's files, sysctls, mounts, kernel modules and services, through testinfra or the Talos API.

An unreachable node never looks like a missing file or service: every method raises CannotObserve instead. Errors
never quote standard output, because a file may contain a key.
"""

import re
from abc import ABC, abstractmethod
from dataclasses import dataclass
from pathlib import Path, PurePosixPath
from typing import Any

from testinfra.backend.base import BaseBackend, CommandResult  # pyright: ignore[reportMissingTypeStubs]
from testinfra.host import Host  # pyright: ignore[reportMissingTypeStubs]

from clusterspec.probes.nodes import node, talos_api
from clusterspec.probes.nodes.supervised import NodeService, ServiceState
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed, Vantage

# Sysctls are read from the reader's UTS, IPC and network namespaces. A privileged pod with hostPID already has the
# node's PID, cgroup, user and time namespaces. Without hostPID, PID 1 belongs to the pod and shares all of them.
_ENTER_SCRIPT = """\
for kind in mnt uts ipc net; do
  [ /proc/1/ns/$kind -ef /proc/self/ns/$kind ] || exec nsenter -t 1 -m -u -i -n -- "$@"
done
echo >&2 "PID 1 is the probe pod's own process; set hostPID in the probe DaemonSet"; exit 1
"""
_ENTER_NODE = ("sh", "-c", _ENTER_SCRIPT, "sh")
# NixOS has its programs only in /run/current-system.
_SEARCH_PATH = "$PATH:/usr/sbin:/sbin:/usr/bin:/bin:/run/current-system/sw/bin"
_RUN_SCRIPT = f'PATH={_SEARCH_PATH} /bin/sh -c "$1"; echo >&2 "--status-- $?"'
_STATUS = re.compile(r"--status-- (\d+)\s*\Z")
_MAX_FILE_BYTES = 4 << 20
_READ_SCRIPT = f'f=%s; [ -e "$f" ] || exit 44; [ -f "$f" ] || exit 45; head -c {_MAX_FILE_BYTES} "$f"'
_MISSING, _NOT_REGULAR = 44, 45
_TALOS_MISSING = re.compile(r"desc = stat /.*: (?:no such file or directory|not a directory)")
_TALOS_NOT_REGULAR = "desc = path must be a regular file"
_SYSTEMD_STATES = {
    "active": ServiceState.RUNNING,
    "reloading": ServiceState.RUNNING,
    "activating": ServiceState.STARTING,
    "deactivating": ServiceState.STOPPING,
    "inactive": ServiceState.STOPPED,
    "failed": ServiceState.FAILED,
}


class _NodeBackend(BaseBackend):
    """Runs commands in the namespaces of the node's PID 1, where paths and sysctls are the node's own."""

    NAME = "node"

    def __init__(self, probe_pod: Vantage) -> None:
        super().__init__(probe_pod.name)
        self._probe_pod = probe_pod

    def run(self, command: str, *args: str, **_ignored: Any) -> CommandResult:
        command = self.get_command(command, *args)
        process = self._probe_pod.run((*_ENTER_NODE, "/bin/sh", "-c", _RUN_SCRIPT, "sh", command))
        # Testinfra would take the exit status 1 of a failed nsenter for "the file does not exist".
        if (status := _STATUS.search(process.stderr)) is None:
            raise CannotObserve(f"`{command}`", self._probe_pod.name, _describe_failure(process))
        return self.result(int(status[1]), command.encode(), process.stdout, process.stderr[: status.start()])


class NodeHost(Host):
    """The testinfra host of a node, reached through a privileged pod that shares the node's PID namespace."""

    def __init__(self, probe_pod: Vantage) -> None:
        super().__init__(_NodeBackend(probe_pod))
        self.backend.set_host(self)


@dataclass(frozen=True, slots=True)
class NodeSystem(ABC):
    """The operating system of the node `name`."""

    name: str

    @abstractmethod
    def has_path(self, path: str) -> bool:
        """Return whether a file of any type exists, following symbolic links."""

    @abstractmethod
    def read_file(self, path: str) -> str | None:
        """Return the content of a regular file, or None if the path does not exist."""

    @abstractmethod
    def read_service_state(self, service: str) -> ServiceState | None:
        """Return the state of a system service, or None if it is not installed."""

    def read_sysctl(self, key: str) -> str | None:
        """Return a kernel parameter with single spaces between its fields, or None if it does not exist."""
        # As in sysctl.d(5), dots and slashes swap their roles if the first separator is a dot.
        path = key if re.match(r"[^.]*/", key) else key.translate(str.maketrans("./", "/."))
        text = self.read_file(f"/proc/sys/{path}")
        return None if text is None else " ".join(text.split())

    def read_mount(self, path: str) -> dict[str, str | list[str]] | None:
        """Return the "source", "type" and "options" of the topmost mount at a path, or None."""
        if not (table := self.read_file("/proc/1/mounts")):
            raise self._build_error("the mounts", "/proc/1/mounts is missing or empty")
        for line in reversed(table.splitlines()):
            source, mount_point, filesystem, options = (
                re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), field)
                for field in line.split(" ")[:4]
            )
            if PurePosixPath(mount_point) == PurePosixPath(path):
                return {"source": source, "type": filesystem, "options": options.split(",")}
        return None

    def has_module(self, module: str) -> bool:
        """Return whether a kernel module is loaded or built in."""
        module = module.replace("-", "_")
        if self.has_path(f"/sys/module/{module}"):
            return True
        if not self.has_path("/sys/module"):
            raise self._build_error("the kernel modules", "/sys/module does not exist")
        # A built-in module appears in /sys/module only if it has a parameter or a version.
        built_in = self.read_file(f"/lib/modules/{self.read_sysctl('kernel.osrelease')}/modules.builtin")
        return module in {PurePosixPath(file).stem.replace("-", "_") for file in (built_in or "").split()}

    def _build_error(self, what: str, reason: str) -> CannotObserve:
        return CannotObserve(what, f"the node {self.name}", reason)


@dataclass(frozen=True, slots=True)
class ShellSystem(NodeSystem):
    """A node with a shell, whose services are supervised by systemd or s6."""

    host: Host
    uses_s6: bool = False

    def has_path(self, path: str) -> bool:
        """See `NodeSystem.has_path`."""
        return self.host.run("test -e %s", path).rc == 0

    def read_file(self, path: str) -> str | None:
        """See `NodeSystem.read_file`."""
        process = self.host.run(_READ_SCRIPT, path)
        if process.rc == _MISSING:
            return None
        if process.rc:
            reason = "it is not a regular file" if process.rc == _NOT_REGULAR else process.stderr.strip()
            raise self._build_error(path, reason)
        if len(process.stdout.encode()) >= _MAX_FILE_BYTES:
            raise self._build_error(path, f"the file is too large: {_MAX_FILE_BYTES >> 20} MiB or more")
        return process.stdout

    def read_service_state(self, service: str) -> ServiceState | None:
        """See `NodeSystem.read_service_state`."""
        if self.uses_s6:
            return _find_state(node.list_services(self.host, "s6"), service)
        process = self.host.run("systemctl show --property=LoadState,ActiveState -- %s", service)
        assignments = (line.partition("=") for line in process.stdout.splitlines())
        properties = {key: value for key, _, value in assignments}
        if process.rc or "ActiveState" not in properties:
            reason = process.stderr.strip() or "systemctl printed no state"
            raise self._build_error(f"the service {service}", reason)
        state = _SYSTEMD_STATES.get(properties["ActiveState"], ServiceState.UNKNOWN)
        return None if state is ServiceState.STOPPED and properties.get("LoadState") == "not-found" else state


@dataclass(frozen=True, slots=True)
class TalosSystem(NodeSystem):
    """A Talos node, read with talosctl on the workstation."""

    workstation: Vantage
    address: str
    talosconfig: Path | None

    def has_path(self, path: str) -> bool:
        """See `NodeSystem.has_path`."""
        return self._read(path) is not None

    def read_file(self, path: str) -> str | None:
        """See `NodeSystem.read_file`."""
        if (process := self._read(path)) is None:
            return None
        if process.returncode:
            raise self._build_error(path, "it is not a regular file")
        return process.stdout

    def read_service_state(self, service: str) -> ServiceState | None:
        """See `NodeSystem.read_service_state`."""
        host = node.shell_host(self.workstation)
        services = node.list_services(host, "talos", node=self.address, talosconfig=self.talosconfig)
        # Talos adds this prefix to the services of system extensions.
        return _find_state(services, service) or _find_state(services, f"ext-{service}")

    def _read(self, path: str) -> Completed | None:
        """Run `talosctl read`. Return None for a missing path, and a failed process for a directory or device."""
        process = self.workstation.run(
            talos_api.build_talosctl_command(self.talosconfig, "--nodes", self.address, "read", path)
        )
        if not process.returncode or _TALOS_NOT_REGULAR in process.stderr:
            return process
        if _TALOS_MISSING.search(process.stderr):
            return None
        raise self._build_error(path, _describe_failure(process))


def _find_state(services: tuple[NodeService, ...], name: str) -> ServiceState | None:
    """Accepts systemd's suffix, so that one step can cover nodes with different init systems."""
    states = {service.name: service.state for service in services}
    return states.get(name) or states.get(name.removesuffix(".service"))


def _describe_failure(process: Completed) -> str:
    return process.stderr.strip() or f"exit status {process.returncode}"
