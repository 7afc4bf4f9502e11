from clusterspec.check.health.workloads.stalled_rollouts import ROLLOUT_UNFINISHED
from tests.unit.check.health.examples import failing, harmless
from tests.unit.check.health.objects import expecting, node, placed


@failing(ROLLOUT_UNFINISHED)
def half_updated(site):
    placed(site, "ab")["status"]["updatedReplicas"] = 1


@harmless(ROLLOUT_UNFINISHED)
def old_pod_on_a_laptop(site):
    node(site)
    node(site, "laptop", ready="Unknown")
    agent = placed(site, ["a", "laptop"], kind="DaemonSet")
    agent["status"] = {"desiredNumberScheduled": 2, "numberReady": 2, "updatedNumberScheduled": 1}
    agent["spec"]["updateStrategy"] = {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": 2}}
    return expecting(site, optional_nodes=("laptop",))
