"""Tests an rclone backup of Google Drive, using an idle pod with the backup CronJob's settings and volume."""

from __future__ import annotations

import re

from clusterspec.jsonobjects import JsonObject, part, parts
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import eventually
from clusterspec.provisioning.target import Target
from clusterspec.resources.drills import Drill, idle
from clusterspec.resources.run import Run

_SOURCE = re.compile(r"\b(?:sync|copy)\s+(?:-\S+\s+)*[\"']?([\w.-]+:[^\s\"']*)")
_SECONDS = 120.0


def source(cron_job: JsonObject) -> str:
    """Return the remote folder that rclone copies to a volume, such as "drive:"; "" if the CronJob does not."""
    pod = part(cron_job, "spec", "jobTemplate", "spec", "template", "spec")
    for container in parts(pod, "containers")[:1]:
        words = " ".join((*(container.get("command") or ()), *(container.get("args") or ())))
        if (
            "rclone" in f"{container.get('image')} {words}"
            and _folders(pod)
            and (found := _SOURCE.search(words))
        ):
            return found[1]
    return ""


def find(api: Api) -> JsonObject | None:
    """Return the rclone CronJob whose name or remote contains "drive". Raises CannotObserve."""
    every = api.list("the CronJobs", "/apis/batch/v1/cronjobs")
    named = (
        one
        for one in every
        if (remote := source(one)) and "drive" in f"{one['metadata']['name']} {remote}".lower()
    )
    return next(named, None)


def _folders(pod: JsonObject) -> list[str]:
    kept = {each["name"] for each in parts(pod, "volumes") if {"persistentVolumeClaim", "nfs"} & each.keys()}
    return [
        each["mountPath"]
        for each in parts(parts(pod, "containers")[0], "volumeMounts")
        if each["name"] in kept
    ]


class DriveBackup(Drill):
    """Manages a test file, named after the idle pod's Job. Cleanup deletes it from the Drive and from the backup."""

    def __init__(self, target: Target, api: Api, cron_job: JsonObject, run: Run) -> None:
        super().__init__(target, api, cron_job["metadata"]["namespace"], run)
        self.cron_job = cron_job["metadata"]["name"]
        self._spec = part(cron_job, "spec", "jobTemplate", "spec")
        remote = source(cron_job)
        self._remote = remote if remote.endswith((":", "/")) else f"{remote}/"
        self._folders = _folders(part(self._spec, "template", "spec"))
        self._idle = ""

    def put(self, text: str) -> None:
        """Start the idle pod, and upload the test file to the Drive. Raises CannotObserve."""
        self._idle = self.make({"template": {"spec": idle(part(self._spec, "template", "spec"))}})
        eventually(
            lambda: self._in(self._idle, "echo"),
            bool,
            expected="a pod with the backup's settings runs",
            timeouts=self._target.inventory.patience["volume_mounted"],
        )
        self._in(self._idle, "rclone", "rcat", self._remote + self._idle, stdin=text.encode())

    def delete(self) -> None:
        """Delete the file in the Drive. Raises CannotObserve."""
        self._in(self._idle, "rclone", "deletefile", self._remote + self._idle)

    def take(self) -> str:
        """Start the backup on the node where its volume is currently mounted; return the name of the Job."""
        pod = {
            **part(self._spec, "template", "spec"),
            "nodeName": part(self._pod(self._idle), "spec").get("nodeName"),
        }
        return self.make({"template": {"spec": pod}})

    def state(self, job: str) -> str:
        """Return "Complete", "Failed" or "running". Raises CannotObserve."""
        found = self._api.get(f"the Job {job}", f"{self._jobs}/{job}") or {}
        true = {each["type"] for each in parts(found, "status", "conditions") if each["status"] == "True"}
        return next(iter(true & {"Complete", "Failed"}), "running")

    def copies(self) -> tuple[str, ...]:
        """Return the text of each copy of the file on the volume. Raises CannotObserve."""
        return tuple(self._on_copies(self._idle, "cat").splitlines())

    def _on_copies(self, job: str, program: str) -> str:
        unreadable = ("-name", "lost+found", "-prune", "-o")
        return self._in(
            job, "find", *self._folders, *unreadable, "-name", f"{job}*", "-exec", program, "{}", ";"
        )

    def _in(self, job: str, *argv: str, stdin: bytes | None = None) -> str:
        if (place := self.place(job)) is None:
            raise CannotObserve("the Drive", self._api.vantage.name, f"the pod of {job} is not running")
        if (done := place.run(argv, stdin=stdin, timeout=_SECONDS)).returncode:
            raise CannotObserve("the Drive", place.name, str(done))
        return done.stdout

    def _take_away(self, name: str) -> None:
        if place := self.place(name):
            # The exit status is ignored, because the scenario may have deleted the file already.
            place.run(["rclone", "deletefile", "--retries=1", self._remote + name], timeout=_SECONDS)
            self._on_copies(name, "rm")
        super()._take_away(name)
