"""Runs a backup CronJob on demand."""

from clusterspec.core.jsonobjects import get_list
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.resources import cron_jobs
from clusterspec.target.resources.drills import SnapshotRestoreTest
from clusterspec.target.resources.run import RunIdentity
from clusterspec.target.target import Target


class BackupRuns(SnapshotRestoreTest):
    """Creates Jobs from one backup CronJob. The backups that they write are not removed."""

    def __init__(self, target: Target, api: Api, namespace: str, cron_job: str, run: RunIdentity) -> None:
        super().__init__(target, api, namespace, run)
        self.cron_job = cron_job

    def start_owned_job(self) -> str:
        """Start a Job that the CronJob owns and keeps, as `kubectl create job --from` does; return its name.

        Restore tests read the backup's start time from that Job. Raises CannotObserve.
        """
        path = f"/apis/batch/v1/namespaces/{self.namespace}/cronjobs/{self.cron_job}"
        cron_job = self._api.get(f"the CronJob {self.namespace}/{self.cron_job}", path) or {}
        return cron_jobs.start_job(self._api, cron_job)

    def variable(self, name: str) -> str:
        """Return the value of an environment variable in the CronJob's containers. Raises CannotObserve."""
        for container in get_list(self._job(), "template", "spec", "containers"):
            for variable in get_list(container, "env"):
                if variable["name"] == name and "value" in variable:
                    return str(variable["value"])
        raise CannotObserve(
            f"{name} of {self.cron_job}",
            self._api.vantage.name,
            "no container sets this environment variable",
        )
