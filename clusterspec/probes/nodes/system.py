"""Read a node's files, sysctls, mounts, kernel modules and services with testinfra's modules or the Talos API.

An unreachable node never looks like a missing file or service: every method raises CannotObserve instead. Errors
never quote standard output, because a file may contain a key.
"""

import re
from abc import ABC, abstractmethod
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

from testinfra.host import Host  # pyright: ignore[reportMissingTypeStubs]
from testinfra.modules.service import SystemdService  # pyright: ignore[reportMissingTypeStubs]

from clusterspec.probes.nodes import hosts, node, talos_api
from clusterspec.probes.nodes.supervised import NodeService, ServiceState
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed, Vantage

_MAX_FILE_BYTES = 4 << 20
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
        text = self.read_file(_to_sysctl_path(key))
        return None if text is None else " ".join(text.split())

    def read_mount(self, path: str) -> dict[str, str | list[str]] | None:
        """Return the "source", "type" and "options" of the topmost mount at a path, or None."""
        if not (mounts := self._list_mounts()):
            raise self._build_error("the mounts", "the mount table is missing or empty")
        for mount in reversed(mounts):
            source, mount_point, filesystem, options = (
                re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), field) for field in mount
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

    @abstractmethod
    def _list_mounts(self) -> list[Sequence[str]]:
        """Return the source, mount point, type and options of each mount, escaped as in /proc/mounts."""

    def _build_error(self, what: str, reason: str) -> CannotObserve:
        return CannotObserve(what, f"the node {self.name}", reason)


@dataclass(frozen=True, slots=True)
class ShellSystem(NodeSystem):
    """A node with a shell, whose services are supervised by systemd or s6."""

    host: Host
    uses_s6: bool = False

    def has_path(self, path: str) -> bool:
        """See `NodeSystem.has_path`."""
        with hosts.translate_errors(path, self.host) as host:
            return host.file(path).exists

    def read_file(self, path: str) -> str | None:
        """See `NodeSystem.read_file`."""
        with hosts.translate_errors(path, self.host) as host:
            file = host.file(path)
            if not file.is_file:
                if not file.exists:
                    return None
                problem = "it is not a regular file"
            elif file.size < _MAX_FILE_BYTES:
                return file.content_string
            else:
                problem = f"the file is too large: {_MAX_FILE_BYTES >> 20} MiB or more"
        raise self._build_error(path, problem)

    def read_sysctl(self, key: str) -> str | None:
        """See `NodeSystem.read_sysctl`."""
        with hosts.translate_errors(f"the sysctl {key}", self.host) as host:
            # `sysctl` fails alike for a missing and an unreadable key, and BusyBox reads slashes differently.
            is_usable = "/" not in key and host.file(_to_sysctl_path(key)).is_file and host.exists("sysctl")
        # It also prints nothing for a write-only key, whereas reading the file fails.
        value = node.read_sysctl(self.host, key) if is_usable else ""
        return " ".join(value.split()) if value else super().read_sysctl(key)

    def read_service_state(self, service: str) -> ServiceState | None:
        """See `NodeSystem.read_service_state`."""
        if self.uses_s6:
            return _find_state(node.list_services(self.host, "s6"), service)
        with hosts.translate_errors(f"the service {service}", self.host) as host:
            # `is_running` would not tell a starting service from a stopped one.
            unit = host.service(service)
            if isinstance(unit, SystemdService):
                properties = unit.systemd_properties
                state = _SYSTEMD_STATES.get(properties["ActiveState"], ServiceState.UNKNOWN)
                is_missing = state is ServiceState.STOPPED and properties.get("LoadState") == "not-found"
                return None if is_missing else state
        raise self._build_error(f"the service {service}", "it does not run systemd; set node.services")

    def _list_mounts(self) -> list[Sequence[str]]:
        with hosts.translate_errors("the mounts", self.host) as host:
            return [
                (mount.device, mount.path, mount.filesystem, ",".join(mount.options))
                for mount in host.mount_point.get_mountpoints()
            ]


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
        host = hosts.shell_host(self.workstation)
        services = node.list_services(host, "talos", node=self.address, talosconfig=self.talosconfig)
        # Talos adds this prefix to the services of system extensions.
        return _find_state(services, service) or _find_state(services, f"ext-{service}")

    def _list_mounts(self) -> list[Sequence[str]]:
        return [line.split(" ")[:4] for line in (self.read_file("/proc/1/mounts") or "").splitlines()]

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


def _to_sysctl_path(key: str) -> str:
    """As in sysctl.d(5), dots and slashes swap their roles if the first separator is a dot."""
    return "/proc/sys/" + (key if re.match(r"[^.]*/", key) else key.translate(str.maketrans("./", "/.")))


def _find_state(services: tuple[NodeService, ...], name: str) -> ServiceState | None:
    """Accepts systemd's suffix, so that one step can cover nodes with different init systems."""
    states = {service.name: service.state for service in services}
    return states.get(name) or states.get(name.removesuffix(".service"))


def _describe_failure(process: Completed) -> str:
    return process.stderr.strip() or f"exit status {process.returncode}"
