from clusterspec.check.health.operators.deletions import STUCK_TERMINATING
from tests.unit.check.health.examples import failing, harmless
from tests.unit.check.health.objects import deleted


@failing(STUCK_TERMINATING)
def waits_for_a_finalizer(site):
    site.add("Widget", "old", metadata=deleted(600, "example.org/cleanup"))


@harmless(STUCK_TERMINATING)
def just_deleted(site):
    site.add("Widget", "old", metadata=deleted(10, "example.org/cleanup"))
