"""Fault kinds that change files in the lab.

A backup of each changed file stays next to the file until everything is restored. The on-disk record of active
faults therefore holds no file content, and a revert can safely be interrupted at any point.
"""

import re
import shutil
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

from clusterspec.lab import supervisor
from clusterspec.lab.faults import hosts, target_access
from clusterspec.lab.faults.kinds.base import FaultKind
from clusterspec.lab.faults.placeholders import expand_text
from clusterspec.probes.cluster import leadership
from clusterspec.probes.kubernetes import api_health
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.target import Target

# The file locations other than a lab machine. Layer 00 holds the state that survives a rebuild.
LAYER_00, OPERATOR, HYPERVISOR = "layer 00", "the operator's files", "the hypervisor's disks"
_BACKUP_SUFFIX = ".before-fault"
_LEADER_ELECTED_COMPONENTS = ("kube-controller-manager", "kube-scheduler")
_API_RESTART_TIMEOUTS = Timeouts(within=60.0, every=0.25)
Replacements = tuple[tuple[str, str], ...]


@dataclass(frozen=True, slots=True)
class FileChanged(FaultKind):
    """Edit files on a machine and optionally restart the service that reads them.

    Paths and changes may contain placeholders.

    Attributes:
        paths: Absolute paths on the machine. Paths after the first are ignored if their directory is missing.
        changes: Pairs of a regular expression and its replacement.
        restarts: The name of the service to restart; "" for none.
        api: Whether the service is a Kubernetes API server. API servers are killed rather than terminated, one
            at a time. If all were down together, the kubelets would back off and start no pods for up to a
            minute.

    """

    on: str
    paths: tuple[str, ...]
    changes: Replacements
    restarts: str = ""
    api: bool = False

    @property
    def places(self) -> frozenset[str]:
        """The resources that no other active fault may change: the edited files."""
        return frozenset(f"{self.on}: {path}" for path in self.paths)

    def _where(self, target: Target) -> Iterable[str]:
        return hosts.select(target, self.on)

    def _save(self, target: Target, host: str) -> str:
        """Check that every pattern matches, and return the service name that the other methods get as `program`."""
        file = self._resolve_files(target, host)[0]
        text = file.read_text()
        for pattern, _ in self._expand_changes(target, host):
            if not re.search(pattern, text):
                raise LookupError(f"{file} of {host} contains no match of {pattern!r}")
        return expand_text(target, self.restarts)

    def _inject(self, target: Target, host: str, program: str) -> None:
        for file in self._resolve_files(target, host):
            edit_file(file, partial(_apply_replacements, self._expand_changes(target, host)))
        _restart(target, host, program, api=self.api)

    def _revert(self, target: Target, host: str, program: str) -> None:
        restore_and_restart(target, host, program, self._resolve_files(target, host), api=self.api)

    def _is_reverted(self, target: Target, host: str, program: str) -> bool:
        is_restored = not any(map(has_backup, self._resolve_files(target, host)))
        return is_restored and (not program or target_access.is_service_running(target, host, program))

    def _resolve_files(self, target: Target, host: str) -> list[Path]:
        root = target_access.require_lab(target).root(host)
        first, *others = (root / expand_text(target, path).lstrip("/") for path in self.paths)
        return [first, *(file for file in others if file.parent.exists())]

    def _expand_changes(self, target: Target, host: str) -> Replacements:
        return tuple(
            (expand_text(target, old, on=host, escaped=True), expand_text(target, new, on=host))
            for old, new in self.changes
        )


def change_command_line(on: str, program: str, *changes: tuple[str, str], api: bool = False) -> FileChanged:
    """Return a fault kind that edits a service's arguments in its boot-time and its active s6 run script."""
    paths = tuple(f"/{service_dir}/{program}/run" for service_dir in ("etc/s6", "run/service"))
    return FileChanged(on, paths, changes, restarts=program, api=api)


@dataclass(frozen=True, slots=True)
class FileMade(FaultKind):
    """Replace a file, or create a file that should not exist.

    Attributes:
        on: The location of the file: a host selector, `LAYER_00`, `OPERATOR` or `HYPERVISOR`.
        path: The file's path, relative to the root directory of that location.
        make: A function that writes the file. The content may differ on each call.
        restarts: The name of the service to restart on the host; "" for none.

    """

    on: str
    path: str
    make: Callable[[Target, Path], None]
    restarts: str = ""

    @property
    def outlives_rebuild(self) -> bool:
        """Whether the file is in layer 00, which a rebuild keeps."""
        return self.on == LAYER_00

    def _why_not(self, target: Target) -> str | None:
        if (lab := target_access.find_lab(target)) is None:
            return target_access.NOT_A_LAB_MESSAGE
        is_missing = self.on == LAYER_00 and not (lab.persistent / self.path).exists()
        return f"{LAYER_00} has no {self.path}" if is_missing else None

    def _where(self, target: Target) -> Iterable[str]:
        """Return the path of the file on the local machine."""
        lab = target_access.require_lab(target)
        roots = {LAYER_00: lab.persistent, OPERATOR: lab.state, HYPERVISOR: lab.workspace / "disks"}
        root = roots.get(self.on) or lab.root(hosts.select_one(target, self.on))
        return (str(root / self.path),)

    def _save(self, _target: Target, file: str) -> bool:
        """Return whether the file exists before the fault. The other methods get the result as `existed`."""
        return Path(file).exists()

    def _inject(self, target: Target, file: str, existed: object) -> None:
        if existed:
            back_up_file(Path(file))
        self.make(target, Path(file))
        self._restart(target)

    def _revert(self, target: Target, file: str, existed: object) -> None:
        if existed:
            restore(Path(file))
            self._restart(target)
            delete_backup(Path(file))
        else:
            Path(file).unlink(missing_ok=True)

    def _restart(self, target: Target) -> None:
        if self.restarts:
            _restart(target, hosts.select_one(target, self.on), expand_text(target, self.restarts))

    def _is_reverted(self, _target: Target, file: str, existed: object) -> bool:
        return not has_backup(Path(file)) if existed else not Path(file).exists()


def restore_and_restart(
    target: Target, host: str, program: str, files: Iterable[Path], *, api: bool = False
) -> None:
    """Restore the changed files of a host, and restart the program that reads them."""
    changed = [file for file in files if has_backup(file)]
    for file in changed:
        restore(file)
    if changed:
        _restart(target, host, program, api=api)
    # Delete the backups only after the restart: an interrupted revert is retried as long as a backup exists.
    for file in changed:
        delete_backup(file)


def back_up_file(file: Path) -> None:
    """Back up a file unless a backup already exists."""
    if not has_backup(file):
        # Renamed only when complete: a partial copy must not count as the original.
        temporary_file = _get_backup_path(file).with_suffix(".part")
        shutil.copy2(file, temporary_file)
        temporary_file.replace(_get_backup_path(file))


def edit_file(file: Path, how: Callable[[str], str]) -> None:
    """Back up a file, and replace its text with the result of calling `how` on the original text; idempotent."""
    back_up_file(file)
    temporary_file = file.with_name(f"{file.name}.changed")
    shutil.copy2(_get_backup_path(file), temporary_file)
    temporary_file.write_text(how(_get_backup_path(file).read_text()))
    temporary_file.replace(file)


def restore(file: Path) -> None:
    """Restore a file from its backup, and keep the backup."""
    if has_backup(file):
        temporary_file = file.with_name(f"{file.name}.restored")
        shutil.copy2(_get_backup_path(file), temporary_file)
        temporary_file.replace(file)


def delete_backup(file: Path) -> None:
    """Delete a file's backup."""
    _get_backup_path(file).unlink(missing_ok=True)


def has_backup(file: Path) -> bool:
    """Return whether a file has a backup, which means that it has not been fully restored yet."""
    return _get_backup_path(file).exists()


def _get_backup_path(file: Path) -> Path:
    return file.with_name(file.name + _BACKUP_SUFFIX)


def _restart(target: Target, host: str, program: str, *, api: bool = False) -> None:
    """Restart a service and wait for it. An API server is killed, because a graceful shutdown takes a minute."""
    root = target_access.require_lab(target).root(host)
    # A machine that is off reads the files at its next boot.
    if program and (root / "run/service" / program).exists() and target_access.is_on(target, host):
        supervisor.send_command(root, program, "-k" if api else "-r")
        target_access.await_restart(target, host, program)
        if (host, program) == ("parent", "pdns"):
            # The parent DNS zone changed. Clear the public resolver's cache, which holds the old delegation for some
            # seconds.
            _restart(target, "internet", "pdns-recursor")
        if api:
            _await_api(target, host)
            # If the VIP has left this node meanwhile, its kubelet would use a dead connection from the VIP for 45 s.
            _restart(target, host, "kubelet")
            # The watches of these components back off for up to a minute, during which the controller manager
            # considers every node lost.
            for component in _LEADER_ELECTED_COMPONENTS:
                _restart(target, host, component)
            _await_leaders(target)


def _await_leaders(target: Target) -> None:
    api, since = target_access.connect_api(target), datetime.now(UTC)
    eventually(
        lambda: [leadership.get_leadership(api, component) for component in _LEADER_ELECTED_COMPONENTS],
        lambda leases: all(
            lease and lease.holder and lease.renewed and lease.renewed > since for lease in leases
        ),
        expected="the controller manager and the scheduler have leaders again",
        timeouts=_API_RESTART_TIMEOUTS,
    )


def _await_api(target: Target, host: str) -> None:
    workstation, address = target.vantages["workstation"], hosts.get_node_address(target, host)
    eventually(
        lambda: api_health(workstation, target.kubeconfig, address, timeout=2.0),
        lambda health: health.answering,
        expected=f"the API server on {host} responds again",
        timeouts=_API_RESTART_TIMEOUTS,
    )


def _apply_replacements(pairs: Replacements, text: str) -> str:
    for pattern, replacement in pairs:
        text = re.sub(pattern, replacement, text)
    return text
