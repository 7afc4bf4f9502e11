from clusterspec.check.health.operators.events import RELOAD_KEEPS_FAILING
from tests.apiserver.objects import READY
from tests.apiserver.site import ago
from tests.unit.check.health.examples import failing, harmless


def add_failed_reloads(site, seconds_ago):
    site.workload("web", READY)
    site.warn("RELOAD", 'Error reloading NGINX: nginx: [emerg] unknown directive "gzipp"')
    site.item("Event").update(firstTimestamp=ago(seconds_ago + 600), lastTimestamp=ago(seconds_ago))


@failing(RELOAD_KEEPS_FAILING)
def reloads_keep_failing(site):
    add_failed_reloads(site, 5)


@harmless(RELOAD_KEEPS_FAILING)
def reloads_failed_an_hour_ago(site):
    add_failed_reloads(site, 3600)
