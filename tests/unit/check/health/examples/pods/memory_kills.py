from clusterspec.check.health.pods.memory_kills import OOM_KILLED_WITHIN_A_DAY
from tests.apiserver.objects import READY, container
from tests.apiserver.site import ago
from tests.unit.check.health.examples import failing, harmless


@failing(OOM_KILLED_WITHIN_A_DAY)
def killed_today(site, hours=10):
    last = {"reason": "OOMKilled", "exitCode": 137, "finishedAt": ago(hours * 3600)}
    status = container({"running": {"startedAt": last["finishedAt"]}}, ready=True, restarts=1, last=last)
    site.workload("web", {**READY, "containerStatuses": [status]})


@harmless(OOM_KILLED_WITHIN_A_DAY)
def killed_days_ago(site):
    killed_today(site, 72)
