from clusterspec.check.health.storage.persistence import (
    CLAIM_NOT_MOUNTED,
    CLAIM_REPLACED,
    DATA_NOT_PERSISTENT,
)
from tests.apiserver.objects import READY
from tests.apiserver.site import ago
from tests.unit.check.health.examples import failing, harmless


def on_empty_dir(site, folder, pods):
    mounts = {"volumeMounts": [{"name": "data", "mountPath": folder}]}
    site.workload("db", *[READY] * pods, volumes=[{"name": "data", "emptyDir": {}}], app=mounts)
    site.item("Deployment")["kind"] = "StatefulSet"
    for pod in site.items[-pods:]:
        pod["metadata"] |= site.owned("StatefulSet", "db")


@failing(DATA_NOT_PERSISTENT)
def only_copy(site):
    on_empty_dir(site, "/var/lib/postgresql/data", pods=1)


@harmless(DATA_NOT_PERSISTENT)
def three_members(site):
    on_empty_dir(site, "/var/lib/etcd", pods=3)


def beside_claim(site, name):
    site.add("PersistentVolumeClaim", name, {"phase": "Pending"}, {"creationTimestamp": ago(600)})
    site.workload("web", READY)


@failing(CLAIM_NOT_MOUNTED)
def own_claim_waits(site):
    beside_claim(site, "web-data")


@harmless(CLAIM_NOT_MOUNTED)
def claim_of_a_backup_waits(site):
    beside_claim(site, "web-backup")


def rolled_to_new_claim(site, **spec):
    site.add("PersistentVolumeClaim", "old", {"phase": "Bound"})
    site.add("PersistentVolumeClaim", "new", {"phase": "Bound"}, {"creationTimestamp": ago(605)}, spec=spec)
    for name, age in (("old", 9000), ("new", 600)):
        volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": name}}]
        pod = {"spec": {"containers": [{"name": "app"}], "volumes": volumes}}
        metadata = {"creationTimestamp": ago(age), **site.owned("Deployment", "web")}
        site.add("ReplicaSet", name, metadata=metadata, apiVersion="apps/v1", spec={"template": pod})
    site.workload("web", READY, volumes=volumes)


@failing(CLAIM_REPLACED)
def new_claim_is_empty(site):
    rolled_to_new_claim(site)


@harmless(CLAIM_REPLACED)
def new_claim_is_a_clone(site):
    rolled_to_new_claim(site, dataSourceRef={"name": "old"})
