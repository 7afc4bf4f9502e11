from clusterspec.check.health.nodes.conditions import NODE_CONDITION_RAISED
from tests.apiserver.objects import condition
from tests.unit.check.health.examples import failing, harmless
from tests.unit.check.health.objects import node


@failing(NODE_CONDITION_RAISED)
def clock_drift(site):
    node(site, "a", condition("ClockDrift", "True", "NtpUnreachable"))


@harmless(NODE_CONDITION_RAISED)
def voter(site):
    node(site, "a", condition("EtcdIsVoter", "True"), condition("ClockDrift", "False"))
