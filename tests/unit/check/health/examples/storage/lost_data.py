from clusterspec.check.health.storage.lost_data import CLAIM_MADE_ANEW, VOLUME_DATA_GONE
from tests.apiserver.site import ago
from tests.unit.check.health.backups import objects
from tests.unit.check.health.backups.objects import DAY, HOUR, taken
from tests.unit.check.health.examples import failing, harmless


def of_longhorn(site):
    source = {"csi": {"driver": "driver.longhorn.io", "volumeHandle": "pv-data"}}
    objects.stored(site, volume={**source, "claimRef": {"namespace": site.name, "name": "data"}})


@failing(VOLUME_DATA_GONE)
def not_among_the_volumes(site):
    of_longhorn(site)
    objects.of_tool(site, "longhorn", "Volume", "another", {}, namespace="longhorn-system")
    return taken(site)


@harmless(VOLUME_DATA_GONE)
def volumes_not_read(site):
    of_longhorn(site)
    return taken(site)


def volume(site, name):
    return next(item for item in site.items if item["metadata"]["name"] == name)


def made_anew(site):
    objects.stored(site, age=HOUR)
    site.item("Pod")["metadata"]["creationTimestamp"] = ago(HOUR)
    site.item("PersistentVolume")["metadata"]["creationTimestamp"] = ago(HOUR - 5)
    former = {"namespace": site.name, "name": "data", "uid": "uid-former"}
    spec = {"claimRef": former, "persistentVolumeReclaimPolicy": "Retain"}
    site.add(
        "PersistentVolume", "former", {"phase": "Released"}, {"creationTimestamp": ago(90 * DAY)}, spec=spec
    )


@failing(CLAIM_MADE_ANEW)
def pruned_and_applied_again(site):
    made_anew(site)
    volume(site, "pv-data")["metadata"]["annotations"] = {"pv.kubernetes.io/provisioned-by": "example.org"}


@harmless(CLAIM_MADE_ANEW)
def filled_from_a_snapshot(site):
    pruned_and_applied_again(site)
    site.item("PersistentVolumeClaim")["spec"]["dataSource"] = {"kind": "VolumeSnapshot", "name": "last"}
