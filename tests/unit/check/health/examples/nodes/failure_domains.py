from clusterspec.check.health.nodes.failure_domains import DATA_IN_ONE_DOMAIN, STOPS_WITH_DOMAIN
from tests.unit.check.health.backups import objects
from tests.unit.check.health.examples import failing, harmless
from tests.unit.check.health.objects import node, placed

ZONES = {"a": "home", "b": "home", "c": "cloud"}


def zones(site):
    for name, zone in ZONES.items():
        node(site, name)["metadata"]["labels"] |= {"zone": zone, "kubernetes.io/hostname": name}


def local_claim(site, name, home):
    objects.claim(site, name, node=home)
    site.items.remove(site.item("Node"))


def promised(site):
    return objects.taken(site, failure_domains=("zone",))


@failing(STOPS_WITH_DOMAIN, DATA_IN_ONE_DOMAIN)
def volume_and_backup_at_home(site):
    zones(site)
    local_claim(site, "data", "a")
    local_claim(site, "copies", "b")
    placed(site, "a", volumes=[objects.mounting("data")[0]])
    objects.kopiur(site, backend={"filesystem": {"volume": {"pvc": {"name": "copies"}}}})
    return promised(site)


@harmless(STOPS_WITH_DOMAIN)
def without_a_volume(site):
    zones(site)
    placed(site, "a")
    return promised(site)


@harmless(DATA_IN_ONE_DOMAIN)
def backed_up_elsewhere(site):
    zones(site)
    local_claim(site, "data", "a")
    objects.volsync(site)
    return promised(site)
