from clusterspec.health.nodes.conditions import NODE_CONDITION_RAISED
from tests.apiserver.objects import condition
from tests.unit.health.examples import failing, harmless
from tests.unit.health.objects import node


@failing(NODE_CONDITION_RAISED)
def clock_drift(site):
    node(site, "a", condition("ClockDrift", "True", "NtpUnreachable"))


@harmless(NODE_CONDITION_RAISED)
def voter(site):
    node(site, "a", condition("EtcdIsVoter", "True"), condition("ClockDrift", "False"))
