"""The Cluster that a drill makes of a database of CloudNativePG.

tests/products/backups/test_postgres.py has the operator.
"""

import json

import pytest

from clusterspec.core.findings.finding import Found
from clusterspec.journeys.restores import cloudnative_pg, isolation, recovery_network
from clusterspec.journeys.restores.model import CannotDrill, RestoredServer
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import Timeouts
from tests.apiserver.site import Site
from tests.unit.check.health.backups import objects
from tests.unit.journeys.restores.paper import Paper, secret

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
        self.pod, self.site.log = pod, lambda *_place: log

    def list(self, what, path, **selectors):
        if selectors.get("labelSelector", "").startswith("clusterspec/pod=keeper"):
            status = {"containerStatuses": [{"name": "watch", "state": {"running": {}}}]}
            return [{"metadata": {"name": "keeper"}, "status": status}]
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
    monkeypatch.setattr(isolation, "_BASELINE_TIMEOUTS", Timeouts(0.0))
    monkeypatch.setattr(isolation, "_ENFORCEMENT_TIMEOUTS", Timeouts(0.05, every=0.01, hold=0.01))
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


def by_plugin(name):
    return {"method": "plugin", "pluginConfiguration": {"name": name}}


def backup(site, name, day, **status):
    own = {"phase": "completed", "backupId": name, "destinationPath": "s3://backups/", "serverName": "db"}
    own["stoppedAt"] = f"2020-01-0{day}T03:00:00Z"
    site.add(
        "Backup", name, own | status, apiVersion="postgresql.cnpg.io/v1", spec={"cluster": {"name": "db"}}
    )


def test_restored_cluster_has_no_settings_that_write_to_other_systems(shop):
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


def test_restored_cluster_reads_the_source_path_with_only_the_required_secret_keys(shop):
    paper = Operated(shop)
    store = paper.cluster()["externalClusters"][0]["barmanObjectStore"]
    assert (store["destinationPath"], store["serverName"]) == ("s3://backups/", "db")
    copies = {item["metadata"]["name"]: [*item["data"]] for item in paper.made("Secret")}
    assert copies == {selector["name"]: [selector["key"]] for selector in store["s3Credentials"].values()}
    assert store_of(shop)["s3Credentials"]["accessKeyId"]["name"] == "s3"
    assert paper.drill.copy.server == RestoredServer("copy-1", "postgres", "postgresql", "shop")


def test_latest_completed_backup_of_the_current_path_is_recovered(shop):
    backup(shop, "older", 1)
    backup(shop, "wanted", 2)
    backup(shop, "failed", 3, phase="failed")
    backup(shop, "elsewhere", 4, serverName="db-v1")
    paper = Operated(shop)
    assert paper.cluster()["bootstrap"]["recovery"]["recoveryTarget"] == {"backupID": "wanted"}
    assert paper.drill.copy.taken == "2020-01-02T03:00:00Z"


def test_no_recovery_target_is_set_without_a_backup_object(shop):
    assert Operated(shop).cluster()["bootstrap"] == {"recovery": {"source": "origin", "database": "shop"}}


@pytest.mark.parametrize(
    ("url", "reached"),
    [("http://minio:9000", "http://minio.shop.svc:9000"), ("http://nas:9000", "http://nas:9000")],
)
def test_short_service_name_in_the_endpoint_is_qualified_with_its_namespace(shop, url, reached):
    shop.add("Service", "minio", spec={})
    store_of(shop)["endpointURL"] = url
    assert Operated(shop).cluster()["externalClusters"][0]["barmanObjectStore"]["endpointURL"] == reached


@pytest.mark.parametrize(
    ("change", "says"),
    [
        (
            lambda shop: spec_of(shop, "ScheduledBackup").update(**by_plugin("other.example")),
            "the method other.example",
        ),
        (lambda shop: spec_of(shop, "ScheduledBackup").update(method="volumeSnapshot"), "volumeSnapshot"),
        (
            lambda shop: store_of(shop).update(s3Credentials={"inheritFromIAMRole": True}),
            "inheritFromIAMRole",
        ),
    ],
)
def test_unsupported_backup_is_refused_before_anything_is_created(shop, change, says):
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
def test_cluster_is_not_created_without_isolation_or_disk_space(shop, cluster, error, says):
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
def test_isolation_policy_allows_egress_to_the_api_server_only(port, rule):
    endpoints = {
        "addressType": "IPv4",
        "endpoints": [{"addresses": ["192.0.2.1"]}],
        "ports": [{"port": port}],
    }
    assert cloudnative_pg.build_isolation_policy("copy", [endpoints])["spec"]["egress"][1:] == [rule]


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
def test_failed_recovery_is_diagnosed_from_its_log(shop, pod, entry, reason):
    with pytest.raises(Found, match=f"ScheduledBackup shop/nightly.*{reason}"):
        Operated(shop, pod=pod, log=f"not JSON\n{json.dumps(entry)}").cluster()


def test_network_policy_and_owner_job_are_created_before_the_restored_cluster(shop):
    tablespace = {"name": "_Old$data", "storage": {"size": "1Gi"}}
    spec_of(shop, "Cluster").update(walStorage={"size": "1Gi"}, tablespaces=[tablespace])
    paper = Operated(shop)
    spec = paper.cluster()
    *before, cluster = paper.created
    name, (job,) = cluster["metadata"]["name"], paper.made("Job")
    selectors = [item["spec"]["podSelector"] for item in before if item["kind"] == "NetworkPolicy"]
    assert {"matchLabels": {"cnpg.io/cluster": name}} in selectors
    assert job["spec"]["ttlSecondsAfterFinished"] == job["spec"]["backoffLimit"] == 0
    assert "activeDeadlineSeconds" in job["spec"]
    for owned in (cluster, *paper.made("Secret")):
        assert [owner["name"] for owner in owned["metadata"]["ownerReferences"]] == [job["metadata"]["name"]]
    watch = job["spec"]["template"]["spec"]
    watched = [volume["persistentVolumeClaim"]["claimName"] for volume in watch["volumes"][:-1]]
    assert watched == [f"{name}-1", f"{name}-1-wal", f"{name}-1-tbs-1old-data"]
    assert spec["affinity"]["nodeAffinity"] == watch["affinity"]["nodeAffinity"]
    assert spec["inheritedMetadata"]["labels"]["velero.io/exclude-from-backup"] == "true"


def to(cidr, port):
    return {"to": [{"ipBlock": {"cidr": cidr}}], "ports": [{"port": port}]}


def behind(name, port):
    namespace = {"matchLabels": {"kubernetes.io/metadata.name": "shop"}}
    peer = {"namespaceSelector": namespace, "podSelector": {"matchLabels": {"app": name}}}
    return {"to": [peer], "ports": [{"port": port}]}


@pytest.mark.parametrize(
    ("url", "proxy", "rules"),
    [
        ("http://192.0.2.7:9000", "", [to("192.0.2.7/32", 9000)]),
        ("http://[2001:db8::7]:9000", "", [to("2001:db8::7/128", 9000)]),
        ("http://minio.shop.svc", "", [{"ports": [{"port": 80}]}, behind("minio", 9000)]),
        ("https://s3.example.org", "", [{"ports": [{"port": 443}]}, behind("proxy", "websecure")]),
        ("http://192.0.2.1:30900", "", [{"ports": [{"port": 30900}]}, behind("minio", 9000)]),
        ("http://nas:9000", "192.0.2.8:3128", [{"ports": [{"port": 9000}]}, to("192.0.2.8/32", 3128)]),
    ],
)
def test_storage_policy_allows_egress_to_dns_and_the_object_store(shop, url, proxy, rules):
    shop.add("Node", "one", {"addresses": [{"type": "InternalIP", "address": "192.0.2.1"}]})
    ports = [{"port": 80, "targetPort": 9000, "nodePort": 30900}]
    shop.add("Service", "minio", spec={"type": "NodePort", "selector": {"app": "minio"}, "ports": ports})
    ports = [{"port": 443, "targetPort": "websecure"}]
    shop.add("Service", "proxy", spec={"type": "LoadBalancer", "selector": {"app": "proxy"}, "ports": ports})
    env = [{"name": "HTTP_PROXY", "value": proxy}]
    policy = recovery_network.build_storage_policy(Paper(shop).site, "copy", {"endpointURL": url}, env)
    dns, *others = policy["spec"]["egress"]
    assert ({port["port"] for port in dns["ports"]}, others) == ({53}, rules)


def test_restored_cluster_keeps_security_settings_and_disables_background_workers(shop):
    patch = [
        {"op": "add", "path": "/spec/hostUsers", "value": False},
        {"op": "add", "path": "/spec/hostNetwork", "value": True},
    ]
    profile = {"container.apparmor.security.beta.kubernetes.io/postgres": "localhost/db"}
    source = next(item for item in shop.items if item["kind"] == "Cluster")
    source["metadata"]["annotations"] = {**profile, "cnpg.io/podPatch": json.dumps(patch)}
    source["spec"].update(
        ephemeralVolumesSizeLimit={"temporaryData": "1Gi"},
        securityContext={"privileged": True, "readOnlyRootFilesystem": True},
        postgresql={"shared_preload_libraries": ["timescaledb", "pg_net"]},
    )
    paper = Operated(shop)
    made = paper.cluster()
    annotations = paper.made("Cluster")[0]["metadata"]["annotations"]
    assert annotations.items() >= {**profile, "cnpg.io/podPatch": json.dumps(patch[:1])}.items()
    assert made["ephemeralVolumesSizeLimit"] == {"temporaryData": "1Gi"}
    assert made["securityContext"] == {"readOnlyRootFilesystem": True}
    assert made["postgresql"]["shared_preload_libraries"] == ["timescaledb"]
    assert made["postgresql"]["parameters"]["timescaledb.max_background_workers"] == "0"


def test_recovery_timeout_is_unknown_and_not_a_finding(shop):
    with pytest.raises(CannotObserve, match='the timeout "restored" expired'):
        Operated(shop, pod=("full-recovery", READY)).cluster()
