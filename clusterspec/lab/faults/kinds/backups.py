"""Fault kinds that cause bad backup runs, stopped backup schedules and damaged backup repositories.

`place` is the API path of the backup CronJob. The backup store is the lab machine that holds the restic repositories.
"""

import shutil
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from clusterspec.core.jsonobjects import get_list, get_mapping
from clusterspec.core.kube.status import CLOCK_SKEW_SECONDS
from clusterspec.lab import machine
from clusterspec.lab.faults import target_access
from clusterspec.lab.faults.kinds.base import FaultKind
from clusterspec.lab.faults.kinds.kubernetes import CONFLICT, NOT_FOUND, get_object, send_write_request
from clusterspec.lab.faults.kinds.patches import apply_patch, resolve_patch
from clusterspec.lab.faults.placeholders import expand_text
from clusterspec.lab.units.layer_01_infrastructure import backup_store
from clusterspec.probes.cluster import backups
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.target import Target

_JOB_TIMEOUTS = Timeouts(within=180.0, every=1.0)
_IS_MOUNTED_COMMAND = 'grep -q " $1 " /proc/mounts'
_FILL_DISK_SCRIPT = f"""
{_IS_MOUNTED_COMMAND} && exit 0
# The working directory remains the folder below the new file system.
cd "$1"
mount -t tmpfs -o size=$(($(du -sk . | cut -f1) + 1024))k store "$1"
cp -a . "$1"
cat /dev/zero >"$1/filler" || true
"""


@dataclass(frozen=True, slots=True)
class OfBackup(FaultKind):
    """Base class for faults that affect the backup CronJob at the API `path`, which may contain placeholders."""

    path: str

    @property
    def places(self) -> frozenset[str]:
        """The resources that no other active fault may change: the CronJob and, with it, its repository."""
        return frozenset({f": {self.path}"})

    def _why_not(self, target: Target) -> str | None:
        (path,) = self._where(target)
        return (
            super(OfBackup, self)._why_not(target) if get_object(target, path) else f"{path} does not exist"
        )

    def _where(self, target: Target) -> tuple[str]:
        return (expand_text(target, self.path),)


@dataclass(frozen=True, slots=True)
class LastStartBackdated(OfBackup):
    """Backdate the CronJob's last start by ``days``. Its starting deadline must prevent a catch-up run."""

    days: int

    def _save(self, target: Target, place: str) -> str | None:
        return _get_last_start(target, place)

    def _inject(self, target: Target, place: str, _saved: str | None) -> None:
        backdated_time = (datetime.now(UTC) - timedelta(days=self.days)).strftime("%Y-%m-%dT%H:%M:%SZ")
        send_write_request(
            target, "PATCH", f"{place}/status", {"status": {"lastScheduleTime": backdated_time}}
        )

    def _revert(self, target: Target, place: str, saved: str | None) -> None:
        if not self._is_reverted(target, place, saved):
            send_write_request(target, "PATCH", f"{place}/status", {"status": {"lastScheduleTime": saved}})

    def _is_reverted(self, target: Target, place: str, saved: str | None) -> bool:
        """Accept the saved start time or a recent one, since a scheduled Job may have started meanwhile."""
        last_start = _get_last_start(target, place)
        return last_start == saved or (last_start or "") > (datetime.now(UTC) - timedelta(days=1)).isoformat()


@dataclass(frozen=True, slots=True)
class BackupRun(OfBackup):
    """Run an extra Job from the CronJob.

    `pod` is a patch for the Job's pod spec (see `faults.kinds.patches`). Set `fails` if the Job is expected to fail.
    """

    pod: Mapping[str, Any] = field(default_factory=dict[str, Any])
    fails: bool = False

    def _inject(self, target: Target, place: str, _saved: None) -> None:
        cron_job = get_object(target, place) or {}
        metadata, template = (
            cron_job["metadata"],
            get_mapping(cron_job, "spec", "jobTemplate", "spec", "template"),
        )
        owner = {"apiVersion": "batch/v1", "kind": "CronJob", "controller": True}
        owner |= {"name": metadata["name"], "uid": metadata["uid"]}
        jobs, _, name = _get_job_path(place).rpartition("/")
        patched_template = apply_patch(template, resolve_patch(target, template, {"spec": self.pod}))
        job = {
            "metadata": {"name": name, "ownerReferences": [owner]},
            "spec": {"backoffLimit": 0, "template": patched_template},
        }
        send_write_request(target, "POST", jobs, job, fine=(CONFLICT,))
        finished_job = eventually(
            lambda: backups.get_job(target_access.connect_api(target), metadata["namespace"], name),
            lambda job_status: bool(job_status.succeeded or job_status.over),
            expected=f"the Job {name} has finished",
            timeouts=_JOB_TIMEOUTS,
        )
        # `over` is set if the Job has failed.
        if bool(finished_job.over) != self.fails:
            raise LookupError(
                f"the backup Job was expected to {'fail' if self.fails else 'succeed'}: {finished_job}"
            )

    def _revert(self, target: Target, place: str, _saved: None) -> None:
        send_write_request(
            target, "DELETE", _get_job_path(place), {"propagationPolicy": "Foreground"}, fine=(NOT_FOUND,)
        )

    def _is_reverted(self, target: Target, place: str, _saved: None) -> bool:
        return get_object(target, _get_job_path(place)) is None


@dataclass(frozen=True, slots=True)
class TimePassed(FaultKind):
    """Wait between two steps of a composite fault, without changing anything.

    The wait makes data from the earlier steps old enough for a restore test to expect that data in the next
    backup.
    """

    def _inject(self, _target: Target, _place: str, _saved: None) -> None:
        # File and Job timestamps have a resolution of one second.
        eventually(
            lambda: True, bool, expected="time passes", timeouts=Timeouts(60.0, hold=CLOCK_SKEW_SECONDS + 3)
        )

    def _revert(self, _target: Target, _place: str, _saved: None) -> None:
        return

    def _is_reverted(self, _target: Target, _place: str, _saved: None) -> bool:
        return True


@dataclass(frozen=True, slots=True)
class RepositoryKept(OfBackup):
    """Save a copy of the repository before a later step of the fault changes it. The revert restores the copy."""

    def _save(self, target: Target, place: str) -> str:
        return _find_repository(target, place)

    def _inject(self, target: Target, _place: str, saved: str) -> None:
        folder, saved_copy = _get_repository_dirs(target, saved)
        if not saved_copy.exists():
            partial = folder.with_suffix(".partial")
            shutil.rmtree(partial, ignore_errors=True)
            target_access.require_lab(target).run(["cp", "--archive", folder, partial])
            partial.rename(saved_copy)

    def _revert(self, target: Target, _place: str, saved: str) -> None:
        folder, saved_copy = _get_repository_dirs(target, saved)
        shutil.rmtree(folder.with_suffix(".partial"), ignore_errors=True)
        if saved_copy.exists():
            shutil.rmtree(folder, ignore_errors=True)
            saved_copy.rename(folder)

    def _is_reverted(self, target: Target, _place: str, saved: str) -> bool:
        return not _get_repository_dirs(target, saved)[1].exists()


@dataclass(frozen=True, slots=True)
class PacksDamaged(RepositoryKept):
    """Corrupt the first byte of every restic pack, so the latest backup is damaged whichever packs it uses."""

    def _inject(self, target: Target, place: str, saved: str) -> None:
        super(PacksDamaged, self)._inject(target, place, saved)
        folder, saved_copy = _get_repository_dirs(target, saved)
        for pack in saved_copy.glob("data/*/*"):
            content = pack.read_bytes()
            (folder / pack.relative_to(saved_copy)).write_bytes(bytes([content[0] ^ 1]) + content[1:])


@dataclass(frozen=True, slots=True)
class StoreFilled(OfBackup):
    """Put the repository on a file system that has no free space."""

    def _save(self, target: Target, place: str) -> str:
        return f"{backup_store.DISK}/{_find_repository(target, place)}"

    def _inject(self, target: Target, _place: str, saved: str) -> None:
        _run_on_store(target, _FILL_DISK_SCRIPT, saved)

    def _revert(self, target: Target, _place: str, saved: str) -> None:
        _run_on_store(target, f'if {_IS_MOUNTED_COMMAND}; then umount --lazy "$1"; fi', saved)

    def _is_reverted(self, target: Target, _place: str, saved: str) -> bool:
        return not _run_on_store(target, f"if {_IS_MOUNTED_COMMAND}; then echo mounted; fi", saved)


def _get_last_start(target: Target, cron_job: str) -> str | None:
    return get_mapping(get_object(target, cron_job) or {}, "status").get("lastScheduleTime")


def _get_job_path(cron_job: str) -> str:
    return f"{cron_job.replace('/cronjobs/', '/jobs/')}-fault"


def _find_repository(target: Target, cron_job: str) -> str:
    """Return the path of a CronJob's repository on the store's disk. Raises LookupError."""
    pod = get_mapping(get_object(target, cron_job) or {}, "spec", "jobTemplate", "spec", "template", "spec")
    for variable in (
        variable for container in get_list(pod, "containers") for variable in get_list(container, "env")
    ):
        url = urlsplit(str(variable.get("value")))
        if variable["name"] == "RESTIC_REPOSITORY" and url.hostname == backup_store.NAME:
            return url.path.lstrip("/")
    raise LookupError(f"{cron_job} has no repository at {backup_store.NAME}")


def _get_repository_dirs(target: Target, repository: str) -> tuple[Path, Path]:
    """Return the local directories of the repository and of its saved copy."""
    folder = target_access.require_lab(target).backup_storage / repository
    return folder, folder.with_suffix(".before-fault")


def _run_on_store(target: Target, script: str, folder: str) -> str:
    """Run a script in the mount namespace of the backup store's machine. Raises OSError."""
    lab = target_access.require_lab(target)
    for running in machine.list_running(lab.name):
        if running.host == backup_store.HOST:
            nsenter_command = ("nsenter", f"--target={running.pid}", "--mount", "--pid")
            return lab.run([*nsenter_command, "/bin/sh", "-euc", script, "store", folder])
    raise OSError(f"the machine {backup_store.HOST} is off")
