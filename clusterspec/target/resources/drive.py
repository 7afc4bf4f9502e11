"""Tests an rclone backup of Google Drive, using an idle pod with the backup CronJob's settings and volume."""

import re

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.status import is_condition_true
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import eventually
from clusterspec.target.resources.drills import SnapshotRestoreTest, build_idle_pod_spec
from clusterspec.target.resources.run import RunIdentity
from clusterspec.target.target import Target

_SOURCE = re.compile(r"\b(?:sync|copy)\s+(?:-\S+\s+)*[\"']?([\w.-]+:[^\s\"']*)")
_TIMEOUT_SECONDS = 120.0


def find_remote_folder(cron_job: JsonObject) -> str:
    """Return the remote folder that rclone copies to a volume, such as "drive:"; "" if the CronJob does not."""
    pod = get_mapping(cron_job, "spec", "jobTemplate", "spec", "template", "spec")
    for container in get_list(pod, "containers")[:1]:
        command_line = " ".join((*(container.get("command") or ()), *(container.get("args") or ())))
        if (
            "rclone" in f"{container.get('image')} {command_line}"
            and _list_persistent_mounts(pod)
            and (match := _SOURCE.search(command_line))
        ):
            return match[1]
    return ""


def find(api: Api) -> JsonObject | None:
    """Return the rclone CronJob whose name or remote contains "drive". Raises CannotObserve."""
    cron_jobs = api.list("the CronJobs", "/apis/batch/v1/cronjobs")
    candidates = (
        cron_job
        for cron_job in cron_jobs
        if (remote := find_remote_folder(cron_job))
        and "drive" in f"{cron_job['metadata']['name']} {remote}".lower()
    )
    return next(candidates, None)


def _list_persistent_mounts(pod: JsonObject) -> list[str]:
    persistent_volumes = {
        volume["name"]
        for volume in get_list(pod, "volumes")
        if {"persistentVolumeClaim", "nfs"} & volume.keys()
    }
    return [
        mount["mountPath"]
        for mount in get_list(get_list(pod, "containers")[0], "volumeMounts")
        if mount["name"] in persistent_volumes
    ]


class DriveBackup(SnapshotRestoreTest):
    """Uploads a test file to Google Drive, runs the backup, and reads the backed-up file.

    The file is named after the idle pod's Job. Cleanup deletes the file from the Drive and from the backup volume.
    """

    def __init__(self, target: Target, api: Api, cron_job: JsonObject, run: RunIdentity) -> None:
        super().__init__(target, api, cron_job["metadata"]["namespace"], run)
        self.cron_job = cron_job["metadata"]["name"]
        self._spec = get_mapping(cron_job, "spec", "jobTemplate", "spec")
        remote = find_remote_folder(cron_job)
        self._remote = remote if remote.endswith((":", "/")) else f"{remote}/"
        self._folders = _list_persistent_mounts(get_mapping(self._spec, "template", "spec"))
        self._idle_job = ""

    def put(self, text: str) -> None:
        """Start the idle pod, and upload the test file to the Drive. Raises CannotObserve."""
        self._idle_job = self.make(
            {"template": {"spec": build_idle_pod_spec(get_mapping(self._spec, "template", "spec"))}}
        )
        eventually(
            lambda: self._run_in_pod(self._idle_job, "echo"),
            bool,
            expected="a pod with the backup's settings runs",
            timeouts=self._target.inventory.timeouts["volume_mounted"],
        )
        self._run_in_pod(self._idle_job, "rclone", "rcat", self._remote + self._idle_job, stdin=text.encode())

    def delete(self) -> None:
        """Delete the file in the Drive. Raises CannotObserve."""
        self._run_in_pod(self._idle_job, "rclone", "deletefile", self._remote + self._idle_job)

    def take(self) -> str:
        """Start the backup on the node where its volume is currently mounted; return the name of the Job."""
        pod = {
            **get_mapping(self._spec, "template", "spec"),
            "nodeName": get_mapping(self._pod(self._idle_job), "spec").get("nodeName"),
        }
        return self.make({"template": {"spec": pod}})

    def state(self, job: str) -> str:
        """Return "Complete", "Failed" or "running". Raises CannotObserve."""
        job_object = self._api.get(f"the Job {job}", f"{self._jobs}/{job}") or {}
        return next(
            (name for name in ("Complete", "Failed") if is_condition_true(job_object, name)), "running"
        )

    def copies(self) -> tuple[str, ...]:
        """Return the content of each backup of the test file on the backup volume. Raises CannotObserve."""
        return tuple(self._run_on_copies(self._idle_job, "cat").splitlines())

    def _run_on_copies(self, job: str, program: str) -> str:
        """Run a program on each backup of the Job's test file, and return the output."""
        skip_lost_found = ("-name", "lost+found", "-prune", "-o")
        return self._run_in_pod(
            job, "find", *self._folders, *skip_lost_found, "-name", f"{job}*", "-exec", program, "{}", ";"
        )

    def _run_in_pod(self, job: str, *argv: str, stdin: bytes | None = None) -> str:
        if (vantage := self.place(job)) is None:
            raise CannotObserve("the Drive", self._api.vantage.name, f"the pod of {job} is not running")
        if (process := vantage.run(argv, stdin=stdin, timeout=_TIMEOUT_SECONDS)).returncode:
            raise CannotObserve("the Drive", vantage.name, str(process))
        return process.stdout

    def _take_away(self, name: str) -> None:
        """Delete a Job. If its pod is running, first delete its test file from the Drive and the backup volume."""
        if vantage := self.place(name):
            # The exit status is ignored, because the scenario may have deleted the file already.
            vantage.run(
                ["rclone", "deletefile", "--retries=1", self._remote + name], timeout=_TIMEOUT_SECONDS
            )
            self._run_on_copies(name, "rm")
        super()._take_away(name)
