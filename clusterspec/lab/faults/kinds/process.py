"""Fault kinds that stop, pause or add services on a node, or power off machines.

A lab's services run under the s6 supervisor. `place` is the name of a selected host.
"""

import shutil
import subprocess
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from clusterspec.lab import supervisor
from clusterspec.lab.faults import hosts, target_access
from clusterspec.lab.faults.kinds.base import Change, FaultKind
from clusterspec.lab.faults.placeholders import expand_text
from clusterspec.target.target import PowerControl, ProcessControl, Target


@dataclass(frozen=True, slots=True)
class ProgramInterrupted(FaultKind):
    """Stop, pause or crash a service on a machine.

    `program` is the service name, which may contain placeholders. `by` is the type of interruption:

    * "stop": terminate the service and keep it down.
    * "kill": like "stop", but skip the graceful shutdown, which takes an API server a minute.
    * "pause": freeze the service; its sockets stay open but do not respond.
    * "crash": kill the service once and let the supervisor restart it, which leaves only a crash record.
    """

    program: str
    on: str
    by: Literal["stop", "kill", "pause", "crash"] = "stop"

    def _why_not(self, target: Target) -> str | None:
        if self.by == "crash":
            return super(ProgramInterrupted, self)._why_not(target)
        return (
            None
            if target_access.find_process_controller(target)
            else "this target does not support stopping or pausing services"
        )

    def _where(self, target: Target) -> Iterable[str]:
        return hosts.select(target, self.on)

    def _save(self, target: Target, _place: str) -> str:
        """Return the expanded service name, which the base class passes to the methods below as `saved`."""
        return expand_text(target, self.program)

    def _inject(self, target: Target, place: str, saved: str) -> None:
        if self.by in {"stop", "kill"}:
            _require_process_control(target).stop(place, saved)
        if self.by == "pause":
            _require_process_control(target).pause(place, saved)
        if self.by in {"kill", "crash"} and (lab := target_access.find_lab(target)):
            supervisor.send_command(lab.root(place), saved, "-k")
        if self.by == "crash":
            target_access.await_restart(target, place, saved)

    def _revert(self, target: Target, place: str, saved: str) -> None:
        if self.by == "crash":
            target_access.clear_crash_records(target, place)
        elif self.by == "pause":
            _require_process_control(target).resume(place, saved)
        else:
            _require_process_control(target).start(place, saved)

    def _is_reverted(self, target: Target, place: str, saved: str) -> bool:
        # Outside a lab the service state cannot be read, so a successful start command is enough.
        return target_access.find_lab(target) is None or target_access.is_service_running(
            target, place, saved
        )


@dataclass(frozen=True, slots=True)
class ProgramAdded(FaultKind):
    """Run the /bin/sh `script` as an additional service named `program` on a lab machine."""

    program: str
    on: str
    script: str

    def _where(self, target: Target) -> Iterable[str]:
        return hosts.select(target, self.on)

    def _inject(self, target: Target, place: str, _saved: None) -> None:
        target_access.require_lab(target).declare(place, self.program, "/bin/sh", "-c", self.script)

    def _revert(self, target: Target, place: str, _saved: None) -> None:
        definition, live, hidden = self._get_service_dirs(target, place)
        # Remove the definition first, so that a boot does not start the program again.
        shutil.rmtree(definition, ignore_errors=True)
        if live.exists():
            # A supervisor writes into its folder until it exits, so the folder is hidden first and removed last.
            live.rename(hidden)
            # -n stops the supervisors of removed folders, -a scans for changes.
            subprocess.run(["s6-svscanctl", "-a", "-n", str(live.parent)], check=True, capture_output=True)
        if hidden.exists():
            shutil.rmtree(hidden)

    def _is_reverted(self, target: Target, place: str, _saved: None) -> bool:
        return not any(folder.exists() for folder in self._get_service_dirs(target, place))

    def _get_service_dirs(self, target: Target, host: str) -> tuple[Path, Path, Path]:
        """Return the service's boot-time directory, its active directory, and the name used during removal."""
        root = target_access.require_lab(target).root(host)
        services = root / "run/service"
        return root / "etc/s6" / self.program, services / self.program, services / f".{self.program}"


@dataclass(frozen=True, slots=True)
class PoweredOff(Change):
    """Power off machines. Machines that were already off stay off after the revert."""

    on: str

    def _why_not(self, target: Target) -> str | None:
        return (
            None
            if target_access.find_power_controller(target)
            else "this target does not support powering machines on or off"
        )

    def _where(self, target: Target) -> Iterable[str]:
        """Return the names of the selected machines that are powered on."""
        return [name for name in hosts.select(target, self.on) if self._read(target, name)]

    def _read(self, target: Target, place: str) -> bool:
        return _require_power_control(target).is_on(place)

    def _alter(self, _target: Target, _place: str, _saved: object) -> bool:
        return False

    def _write(self, target: Target, place: str, value: object) -> None:
        (_require_power_control(target).on if value else _require_power_control(target).off)(place)


def _require_process_control(target: Target) -> ProcessControl:
    controller = target_access.find_process_controller(target)
    if controller is None:
        raise OSError(f"{target.name}: {target_access.NOT_A_LAB_MESSAGE}")
    return controller


def _require_power_control(target: Target) -> PowerControl:
    controller = target_access.find_power_controller(target)
    if controller is None:
        raise OSError(f"{target.name}: {target_access.NOT_A_LAB_MESSAGE}")
    return controller
