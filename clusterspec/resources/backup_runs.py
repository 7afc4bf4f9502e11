"""Runs of a backup's CronJob outside its schedule."""

from __future__ import annotations

from clusterspec.jsonobjects import parts
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.provisioning.target import Target
from clusterspec.resources.drills import Drill
from clusterspec.resources.run import Run


class BackupRuns(Drill):
    """Creates Jobs from one CronJob. What they store is not removed."""

    def __init__(self, target: Target, api: Api, namespace: str, cron_job: str, run: Run) -> None:
        super().__init__(target, api, namespace, run)
        self.cron_job = cron_job

    def variable(self, name: str) -> str:
        """Return the value of an environment variable of its containers. Raises CannotObserve."""
        for container in parts(self._job(), "template", "spec", "containers"):
            for variable in parts(container, "env"):
                if variable["name"] == name and "value" in variable:
                    return str(variable["value"])
        raise CannotObserve(f"{name} of {self.cron_job}", self._api.vantage.name, "no container has it")
