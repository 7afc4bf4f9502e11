from clusterspec.check.health.nodes.pod_network import POD_NETWORK_UNAVAILABLE
from tests.apiserver.site import ago, said
from tests.unit.check.health.examples import failing, harmless


def add_rebooted_node(site, seconds):
    site.add("Node", "a", said("Ready", "True", since=seconds))
    conditions = [
        {"type": name, "status": "False", "lastTransitionTime": ago(seconds)}
        for name in ("Ready", "PodReadyToStartContainers")
    ]
    for name in ("web", "wiki"):
        site.workload(name, {"phase": "Running", "conditions": conditions}, nodeName="a")


@failing(POD_NETWORK_UNAVAILABLE)
def no_sandbox_since_reboot(site):
    add_rebooted_node(site, 1200)


@harmless(POD_NETWORK_UNAVAILABLE)
def just_rebooted(site):
    add_rebooted_node(site, 0)
