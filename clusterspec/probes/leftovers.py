"""Find the processes, namespaces, mounts and files that a lab left on this machine. Needs root to see them all."""

import os
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from clusterspec.core.json_limits import load_json
from clusterspec.core.jsonobjects import JsonObject, require_object_list
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage, Vantage

LAB_ENV_VARIABLE = "CLUSTERSPEC_LAB"
"""The environment variable with the lab's name, which every process of a lab has."""
_MAX_FILES = 100
_MAX_SHOWN = 10
_KINDS = ("processes", "namespaces", "mounts", "cgroups", "links", "rules", "files", "unreadable")
_OCTAL = re.compile(r"\\([0-7]{3})")


@dataclass(frozen=True, slots=True)
class Process:
    """A process of the lab. `known_by` says how it was identified: by its "environment" or its "cgroup"."""

    pid: int
    command: str
    known_by: str

    def __str__(self) -> str:
        return f"{self.pid} {self.command} (by its {self.known_by})"


@dataclass(frozen=True, slots=True)
class Leftovers:
    """The resources that a lab left behind.

    Attributes:
        processes: The lab's processes, sorted by PID.
        namespaces: The names of network namespaces under /run/netns.
        mounts: Mount points in the caller's mount namespace.
        links: Network interfaces in the caller's network namespace.
        rules: Lines of the nftables rule set in that namespace, including iptables-nft rules.
        files: The lab's state directory and at most 99 files in it.
        more_files: Whether `files` was truncated.
        unreadable: Read errors. If there are any, the other fields may be incomplete.

    """

    lab: str
    processes: tuple[Process, ...] = ()
    namespaces: tuple[str, ...] = ()
    mounts: tuple[str, ...] = ()
    cgroups: tuple[str, ...] = ()
    links: tuple[str, ...] = ()
    rules: tuple[str, ...] = ()
    files: tuple[str, ...] = ()
    more_files: bool = False
    unreadable: tuple[str, ...] = ()

    @property
    def nothing(self) -> bool:
        """Nothing is left, and everything could be read."""
        return not any(getattr(self, kind) for kind in _KINDS)

    def __str__(self) -> str:
        if self.nothing:
            return f"nothing is left of {self.lab}"
        lines = [f"left of {self.lab}:"]
        for kind in _KINDS:
            entries: tuple[object, ...] = getattr(self, kind)
            if entries:
                more = " and more" if kind == "files" and self.more_files else ""
                rest = f", and {len(entries) - _MAX_SHOWN} more" if len(entries) > _MAX_SHOWN else ""
                lines.append(
                    f"  {kind} ({len(entries)}{more}): {', '.join(map(str, entries[:_MAX_SHOWN]))}{rest}"
                )
        return "\n".join(lines)


def find_leftovers(
    lab: str,
    state: Path,
    *,
    proc: Path = Path("/proc"),
    netns: Path = Path("/run/netns"),
    vantage: Vantage | None = None,
) -> Leftovers:
    """Return everything that belongs to a lab.

    Another lab whose name starts with this `lab` and a hyphen would be included. `state` is the lab's state
    directory, which excludes the persistent data that survives a rebuild. Network interfaces and firewall rules are
    listed at `vantage`, by default this machine.
    """
    scanner = _LeftoverScanner(lab, state, proc, netns, vantage or LocalVantage("this machine"))
    files, more = scanner.files()
    return Leftovers(
        lab=lab,
        processes=tuple(scanner.processes()),
        namespaces=tuple(scanner.namespaces()),
        mounts=tuple(scanner.mounts()),
        cgroups=tuple(scanner.cgroups()),
        links=tuple(scanner.links()),
        rules=tuple(scanner.rules()),
        files=tuple(files),
        more_files=more,
        unreadable=tuple(scanner.unreadable),  # last, because the others add to it
    )


class _LeftoverScanner:
    """Scans for a lab's leftovers and collects read errors in `unreadable`."""

    def __init__(self, lab: str, state: Path, proc: Path, netns: Path, vantage: Vantage) -> None:
        self.lab = lab
        self.state = str(state)
        self.proc = proc
        self.netns = netns
        self.vantage = vantage
        self.unreadable: list[str] = []

    def processes(self) -> Iterator[Process]:
        mark = f"{LAB_ENV_VARIABLE}={self.lab}".encode()
        # Only a process that has exited can be in a deleted group; cgroup v2 lists it there until its parent reaps it.
        group = re.compile(rf"/clusterspec/{re.escape(self.lab)}(/.*)?(?<! \(deleted\))$", re.MULTILINE)
        pids = sorted(int(entry.name) for entry in self.proc.iterdir() if entry.name.isdigit())
        # Skip this process, and PID 1, whose environment may be unreadable in a container.
        for pid in (candidate for candidate in pids if candidate not in {1, os.getpid()}):
            environment = self._read(self.proc / str(pid) / "environ")
            groups = self._read(self.proc / str(pid) / "cgroup").decode(errors="replace")
            if mark in environment.split(b"\0"):
                yield Process(pid, self._read_command(pid), "environment")
            elif group.search(groups):
                yield Process(pid, self._read_command(pid), "cgroup")

    def _read_command(self, pid: int) -> str:
        command_line = self._read(self.proc / str(pid) / "cmdline").replace(b"\0", b" ").strip()
        name = self._read(self.proc / str(pid) / "comm").strip()
        return (command_line or b"[%b]" % name).decode(errors="replace")[:200]

    def namespaces(self) -> list[str]:
        return sorted(entry.name for entry in self._children(self.netns) if self._is_lab_name(entry.name))

    def mounts(self) -> list[str]:
        return [mount.point for mount in self._mountinfo() if self._is_lab_mount(mount)]

    def cgroups(self) -> list[str]:
        paths: list[str] = []
        for mount in self._mountinfo():
            if mount.kind in {"cgroup", "cgroup2"}:
                top = Path(mount.point) / "clusterspec" / self.lab
                if top.is_dir():
                    paths += [
                        str(top),
                        *(str(child) for child in sorted(self._children(top)) if child.is_dir()),
                    ]
        return paths

    def links(self) -> list[str]:
        interfaces: list[JsonObject] = (
            self._run_and_parse(("ip", "-json", "link"), lambda text: require_object_list(load_json(text)))
            or []
        )
        if not interfaces and not self.unreadable:  # every machine has a loopback interface
            self.unreadable.append("`ip link` lists no interface")
        names = [(str(link.get("ifname", "")), str(link.get("ifalias", ""))) for link in interfaces]
        return sorted(name for name, alias in names if self.lab in name or self.lab in alias)

    def rules(self) -> list[str]:
        text = self._run_and_parse(("nft", "list", "ruleset"), str) or ""
        return [line.strip() for line in text.splitlines() if self.lab in line]

    def files(self) -> tuple[list[str], bool]:
        if not os.path.lexists(self.state):
            return [], False
        paths = [self.state]
        for folder, folders, names in os.walk(self.state, onerror=self._record_read_error):
            folders.sort()
            for name in sorted((*folders, *names)):
                if len(paths) >= _MAX_FILES:
                    return paths, True
                paths.append(str(Path(folder) / name))
        return paths, False

    def _is_lab_name(self, name: str) -> bool:
        return name == self.lab or name.startswith(f"{self.lab}-")

    def _is_lab_mount(self, mount: _Mount) -> bool:
        paths = (mount.point, mount.root, mount.source)
        inside = any(f"{self.state}/" in f"{path}/" for path in paths)
        return inside or f"{self.state}/" in mount.options

    def _mountinfo(self) -> list[_Mount]:
        return [_parse_mount(line) for line in self._read(self.proc / "self/mountinfo").decode().splitlines()]

    def _children(self, folder: Path) -> list[Path]:
        try:
            return list(folder.iterdir())
        except FileNotFoundError:
            return []
        except OSError as error:
            self._record_read_error(error)
            return []

    def _read(self, file: Path) -> bytes:
        try:
            return file.read_bytes()
        except FileNotFoundError, ProcessLookupError:
            return b""  # the process has exited
        except OSError as error:
            self._record_read_error(error)
            return b""

    def _run_and_parse(self, argv: tuple[str, ...], parse: Callable[[str], Any]) -> Any:
        try:
            process = self.vantage.run(argv, timeout=10.0)
            if process.returncode == 0:
                return parse(process.stdout) if process.stdout.strip() else None
            self.unreadable.append(str(process))
        except (CannotObserve, ValueError) as error:
            self.unreadable.append(str(error))
        return None

    def _record_read_error(self, error: OSError) -> None:
        self.unreadable.append(f"{error.filename}: {error.strerror}")


@dataclass(frozen=True, slots=True)
class _Mount:
    """A line of mountinfo: the folder `root` of the file system `source` is mounted at `point`."""

    point: str
    root: str
    kind: str
    source: str
    options: str


def _parse_mount(line: str) -> _Mount:
    """Parse a line as in proc_pid_mountinfo(5), where white space in paths is octal."""
    mount_fields, _, filesystem_fields = line.partition(" - ")
    fields, (kind, source, options) = mount_fields.split(" "), filesystem_fields.split(" ", 2)
    point, root, source = (
        _OCTAL.sub(lambda code: chr(int(code[1], 8)), text) for text in (fields[4], fields[3], source)
    )
    return _Mount(point, root, kind, source, options)
