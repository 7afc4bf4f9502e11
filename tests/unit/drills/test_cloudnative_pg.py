"""The Cluster that a drill makes of a database of CloudNativePG. tests/products/test_postgres.py has the operator."""

import json

import pytest

from clusterspec.drills import cloudnative_pg, isolation
from clusterspec.drills.model import CannotDrill, Server
from clusterspec.probes.findings import Found
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import Timeouts
from tests.apiserver.site import Site
from tests.unit.drills.paper import Paper, secret
from tests.unit.health.backups import objects

READY = {"conditions": [{"type": name, "status": "True"} for name in ("Initialized", "Ready")]}
FAILED = {"terminated": {"exitCode": 1}}


class Operated(Paper):
    """A created Cluster has one pod at once. used_kib: the size of the source."""

    def __init__(self, shop, *, pod=("postgres", READY), log="", enforces=True, used_kib=50_000):
        def answer(script):
            if "KUBERNETES_SERVICE_HOST" in script:
                return int(enforces and bool(self.made("NetworkPolicy"))), ""
            if "df -Pk" in script:
                return 0, "/dev/sdb 1000000 0 1000000 1% /restored"
            return 0, f"{used_kib}\t/pgdata" * ("du -sk" in script)

        super().__init__(shop, answer)
        self.pod, self.site.log = pod, lambda _place: log

    def list(self, what, path, **selectors):
        if path.endswith(f"{self.namespace}/pods"):
            spec = {"containers": [{"name": self.pod[0]}]}
            return [{"metadata": {"name": "copy-1"}, "spec": spec, "status": self.pod[1]}]
        return super().list(what, path, **selectors)

    def cluster(self):
        self.drill.restore("shop/db")
        (made,) = self.made("Cluster")
        return made["spec"]


@pytest.fixture
def shop(monkeypatch):
    monkeypatch.setattr(isolation, "_CONNECTS", Timeouts(0.0))
    monkeypatch.setattr(isolation, "_TAKES_EFFECT", Timeouts(0.05, every=0.01, hold=0.01))
    site = Site("shop")
    default = {"annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}
    site.add("StorageClass", "fast", metadata=default, provisioner="example.org")
    secret(site, "s3", id="shop", key="correct horse", other="unused")
    credentials = {
        "accessKeyId": {"name": "s3", "key": "id"},
        "secretAccessKey": {"name": "s3", "key": "key"},
    }
    store = {"destinationPath": "s3://backups/", "s3Credentials": credentials}
    objects.postgres(site)
    spec_of(site, "Cluster")["backup"] = {"barmanObjectStore": store}
    spec_of(site, "Cluster").update(imageName="postgresql:15", bootstrap={"initdb": {"database": "shop"}})
    return site


def spec_of(site, kind):
    return next(item["spec"] for item in site.items if item["kind"] == kind)


def store_of(site):
    return spec_of(site, "Cluster")["backup"]["barmanObjectStore"]


def backup(site, name, day, **status):
    own = {"phase": "completed", "backupId": name, "destinationPath": "s3://backups/", "serverName": "db"}
    own["stoppedAt"] = f"2020-01-0{day}T03:00:00Z"
    site.add(
        "Backup", name, own | status, apiVersion="postgresql.cnpg.io/v1", spec={"cluster": {"name": "db"}}
    )


def test_the_copy_has_nothing_by_which_it_could_write_elsewhere(shop):
    spec_of(shop, "Cluster").update(
        plugins=[{"name": "barman-cloud.cloudnative-pg.io", "isWALArchiver": True}],
        replica={"enabled": True, "source": "other"},
        externalClusters=[{"name": "other", "connectionParameters": {"host": "other"}}],
        managed={"services": {"additional": [{"selectorType": "rw"}]}},
        serviceAccountTemplate={"metadata": {"annotations": {"role": "writer"}}},
        storage={"pvcTemplate": {"volumeName": "pv-db", "resources": {"requests": {"storage": "5Gi"}}}},
        postgresql={"parameters": {"max_logical_replication_workers": "8"}, "synchronous": {"number": 1}},
    )
    made = Operated(shop).cluster()
    assert made.keys().isdisjoint({"backup", "plugins", "replica", "managed", "serviceAccountTemplate"})
    assert [other["name"] for other in made["externalClusters"]] == ["origin"]
    assert (made["instances"], made["storage"]) == (1, {"size": "5Gi", "storageClass": "fast"})
    assert made["postgresql"] == {
        "parameters": {"max_logical_replication_workers": "0", "cron.launch_active_jobs": "off"}
    }


def test_it_reads_the_path_of_its_source_with_copies_of_only_the_keys_that_it_needs(shop):
    paper = Operated(shop)
    store = paper.cluster()["externalClusters"][0]["barmanObjectStore"]
    assert (store["destinationPath"], store["serverName"]) == ("s3://backups/", "db")
    copies = {item["metadata"]["name"]: [*item["data"]] for item in paper.made("Secret")}
    assert copies == {selector["name"]: [selector["key"]] for selector in store["s3Credentials"].values()}
    assert store_of(shop)["s3Credentials"]["accessKeyId"]["name"] == "s3"
    assert paper.drill.copy.server == Server("copy-1", "postgres", "postgresql", "shop")


def test_it_recovers_the_last_completed_backup_of_the_present_path(shop):
    backup(shop, "older", 1)
    backup(shop, "wanted", 2)
    backup(shop, "failed", 3, phase="failed")
    backup(shop, "elsewhere", 4, serverName="db-v1")
    paper = Operated(shop)
    assert paper.cluster()["bootstrap"]["recovery"]["recoveryTarget"] == {"backupID": "wanted"}
    assert paper.drill.copy.taken == "2020-01-02T03:00:00Z"


def test_without_a_backup_object_the_store_decides(shop):
    assert Operated(shop).cluster()["bootstrap"] == {"recovery": {"source": "origin", "database": "shop"}}


@pytest.mark.parametrize(
    ("url", "reached"),
    [("http://minio:9000", "http://minio.shop.svc:9000"), ("http://nas:9000", "http://nas:9000")],
)
def test_the_short_name_of_a_service_gets_its_namespace(shop, url, reached):
    shop.add("Service", "minio", spec={})
    store_of(shop)["endpointURL"] = url
    assert Operated(shop).cluster()["externalClusters"][0]["barmanObjectStore"]["endpointURL"] == reached


@pytest.mark.parametrize(
    ("change", "says"),
    [
        (lambda shop: spec_of(shop, "ScheduledBackup").update(method="plugin"), "has the method plugin"),
        (lambda shop: spec_of(shop, "ScheduledBackup").update(method="volumeSnapshot"), "volumeSnapshot"),
        (
            lambda shop: store_of(shop).update(s3Credentials={"inheritFromIAMRole": True}),
            "inheritFromIAMRole",
        ),
    ],
)
def test_what_a_copy_cannot_read_is_refused_before_anything_is_created(shop, change, says):
    change(shop)
    paper = Operated(shop)
    with pytest.raises(CannotDrill, match=says):
        paper.cluster()
    assert paper.created == []


@pytest.mark.parametrize(
    ("cluster", "error", "says"),
    [
        ({"enforces": False}, CannotDrill, "without_isolation"),
        ({"used_kib": 10**7}, Found, "NoRoomForRestore"),
    ],
)
def test_no_server_starts_without_isolation_or_room(shop, cluster, error, says):
    paper = Operated(shop, **cluster)
    with pytest.raises(error, match=says):
        paper.cluster()
    assert paper.made("Cluster") == []


@pytest.mark.parametrize(
    ("port", "rule"),
    [
        (6443, {"ports": [{"port": 6443}]}),
        (443, {"to": [{"ipBlock": {"cidr": "192.0.2.1/32"}}], "ports": [{"port": 443}]}),
    ],
)
def test_beside_other_copies_it_reaches_only_the_api(port, rule):
    endpoints = {
        "addressType": "IPv4",
        "endpoints": [{"addresses": ["192.0.2.1"]}],
        "ports": [{"port": port}],
    }
    assert cloudnative_pg.policy("copy", [endpoints])["spec"]["egress"][1:] == [rule]


@pytest.mark.parametrize(
    ("entry", "reason"),
    [
        ({"level": "error", "error": "no target backup found"}, "BackupMissing"),
        ({"level": "error", "stderr": "An error occurred (403) when calling"}, "refuses the credential"),
        ({"level": "error", "stderr": "ERROR: Can't connect to cloud provider"}, "does not answer"),
        ({"level": "error", "command": "barman-cloud-backup-list", "stderr": "403"}, "RepositoryUnreadable"),
        (
            {"level": "info", "record": {"error_severity": "FATAL", "message": "invalid record"}},
            "RestoreFailed",
        ),
    ],
)
@pytest.mark.parametrize(
    "pod",
    [
        ("full-recovery", {"containerStatuses": [{"name": "full-recovery", "state": FAILED}]}),
        (
            "postgres",
            {
                "initContainerStatuses": [
                    {"name": "bootstrap-instance", "state": {"waiting": {}}, "lastState": FAILED}
                ]
            },
        ),
    ],
    ids=["job", "init container"],
)
def test_a_recovery_that_fails_is_named_by_its_log(shop, pod, entry, reason):
    with pytest.raises(Found, match=f"ScheduledBackup shop/nightly.*{reason}"):
        Operated(shop, pod=pod, log=f"not JSON\n{json.dumps(entry)}").cluster()


def test_a_recovery_that_only_takes_long_is_no_finding(shop):
    with pytest.raises(CannotObserve, match='the timeout "restored" has passed'):
        Operated(shop, pod=("full-recovery", READY)).cluster()
