"""What a drill creates, and what it refuses, on objects."""

import json

import pytest

from clusterspec.core.findings.finding import Found
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.restores import isolation, questions
from clusterspec.journeys.restores.model import CannotDrill
from clusterspec.probes.waiting import Timeouts
from tests.apiserver.site import READY, Site
from tests.unit.check.health.backups import objects
from tests.unit.journeys.restores.paper import Paper, secret

PASSWORD = {"name": "RESTIC_PASSWORD", "valueFrom": {"secretKeyRef": {"name": "store", "key": "password"}}}
SOURCE = objects.mounting("data", readOnly=True)


def restic(*, host="web", path="/data", free_kib=10**6, connects=lambda: True):
    def answer(script):
        snapshot = {
            "id": "a" * 64,
            "time": "2030-01-01T03:00:00.123456789+01:00",
            "hostname": host,
            "paths": [path],
        }
        if "snapshots --json" in script:
            return 0, json.dumps([{**snapshot, "summary": {"total_bytes_processed": 50 * 2**20}}])
        if " ls " in script:
            name = path.split("/")[1]
            return 0, json.dumps({"struct_type": "node", "name": name, "path": f"/{name}"})
        if "df -Pk" in script:
            return 0, f"/dev/sdb 1000000 {10**6 - free_kib} {free_kib} 1% /restored"
        if "du -sk" in script:
            return 0, f"{50 * 2**10}\t/data"
        if "KUBERNETES_SERVICE_HOST" in script:
            return int(not connects()), ""
        return 0, "./file" * ("-size +0" in script)

    return answer


@pytest.fixture
def shop(monkeypatch):
    monkeypatch.setattr(isolation, "_BASELINE_TIMEOUTS", Timeouts(0.0))
    monkeypatch.setattr(isolation, "_ENFORCEMENT_TIMEOUTS", Timeouts(0.05, every=0.01, hold=0.01))
    site = Site("shop")
    default = {"annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}
    site.add("StorageClass", "fast", metadata=default, provisioner="example.org")
    objects.claim(site)
    secret(site, "store", password="correct horse", other="unused")
    secret(site, "smtp", password="battery staple")
    volume, mount = objects.mounting("data", "/var/lib/app")
    token = {"name": "token", "projected": {"sources": [{"serviceAccountToken": {"path": "token"}}]}}
    others = [token, {"name": "socket", "hostPath": {"path": "/run"}}, objects.mounting("media")[0]]
    app = {
        "volumeMounts": [
            mount,
            *({"name": other["name"], "mountPath": f"/{other['name']}"} for other in others),
        ],
        "envFrom": [{"secretRef": {"name": "smtp"}}],
        "ports": [{"containerPort": 80, "hostPort": 80}],
        "securityContext": {"privileged": True, "capabilities": {"add": ["NET_ADMIN", "CHOWN"]}},
        "readinessProbe": {"httpGet": {"host": "elsewhere", "port": 80}},
    }
    tunnel = {"name": "tunnel", "image": "example.org/tunnel:1"}
    site.workload(
        "web",
        READY,
        volumes=[volume, *others],
        app=app,
        sidecars=[tunnel],
        hostNetwork=True,
        serviceAccountName="web",
    )
    return site


def with_restic(site, *mounts):
    command = ["sh", "-c", "restic backup /data --host web"]
    objects.cron_job(site, "backup", SOURCE, *mounts, command=command, env=[PASSWORD])
    return site


def reason(raised):
    return [(finding.object, finding.reason) for finding in raised.value.findings]


def test_restore_pod_gets_only_the_required_key_and_not_the_source_pvc(shop):
    paper = Paper(with_restic(shop), restic())
    assert paper.drill.restore("shop/data").taken == "2030-01-01T02:00:00Z"
    assert [list(copy["data"]) for copy in paper.made("Secret")] == [["password"]]
    (claim,) = paper.made("PersistentVolumeClaim")
    volumes = [volume for pod in paper.made("Pod") for volume in pod["spec"]["volumes"]]
    assert [volume["persistentVolumeClaim"] for volume in volumes if "persistentVolumeClaim" in volume] == [
        {"claimName": claim["metadata"]["name"]}
    ]
    assert paper.site.without_secrets("wrong: correct horse") == "wrong: [redacted]"


def test_application_on_restored_data_is_isolated_from_network_and_host(shop):
    paper = Paper(with_restic(shop), restic(connects=lambda: not paper.made("NetworkPolicy")))
    paper.drill.restore("shop/data")
    assert paper.drill.start().is_isolated
    spec = paper.made("Pod")[-1]["spec"]
    assert [member["name"] for member in (*spec["initContainers"], *spec["containers"])] == [
        "clusterspec-reader",
        "clusterspec-gate",
        "app",
    ]
    assert spec["automountServiceAccountToken"] is False
    written = json.dumps(spec)
    forbidden = (
        "hostNetwork",
        "hostPort",
        "hostPath",
        '"privileged"',
        "NET_ADMIN",
        "serviceAccount",
        "elsewhere",
    )
    assert [word for word in (*forbidden, '"claimName": "media"', '"smtp"') if word in written] == []
    assert paper.made("NetworkPolicy")[0]["spec"]["policyTypes"] == ["Ingress", "Egress"]


@pytest.mark.parametrize(("connects", "words"), [(True, "does not enforce"), (False, "already unreachable")])
def test_starting_the_application_needs_consent_if_isolation_cannot_be_verified(shop, connects, words):
    scripts = []
    answer = restic(connects=lambda: connects)
    paper = Paper(with_restic(shop), lambda script: scripts.append(script) or answer(script))
    paper.drill.restore("shop/data")
    with pytest.raises(CannotDrill, match=f'{words}.*add "shop/web" to drills.without_isolation'):
        paper.drill.start()
    assert not any("gate/open" in script for script in scripts)
    allowed = Paper(shop, answer, without_isolation=("shop/*",))
    allowed.drill.restore("shop/data")
    assert not allowed.drill.start().is_isolated


def test_application_that_exits_on_restored_data_is_reported(shop):
    paper = Paper(with_restic(shop), restic(), without_isolation=("*",))
    paper.drill.restore("shop/data")
    paper.states["app"] = {"terminated": {"exitCode": 1, "reason": "Error"}}
    with pytest.raises(Found, match="its container app exited with status 1") as raised:
        paper.drill.start()
    assert reason(raised) == [("Deployment shop/web", "NotStartingOnCopy")]


def test_second_application_reaches_the_first_by_its_service_name(shop):
    shop.add("Service", "web", spec={"selector": {"app": "web"}})
    shop.workload("front", READY, app={"readinessProbe": {"tcpSocket": {"port": 80}}})
    paper = Paper(with_restic(shop), restic(), without_isolation=("*",))
    paper.drill.restore("shop/data")
    first = paper.drill.start()
    paper.drill.start(Ref("Deployment", "shop", "front"))
    (alias,) = paper.made("Pod")[-1]["spec"]["hostAliases"]
    assert (alias["ip"], alias["hostnames"][:2]) == (first.address, ("web", "web.shop"))


def test_two_pvcs_of_one_application_are_restored_on_the_same_node(shop):
    objects.claim(shop, "media")
    media = objects.mounting("media", readOnly=True)
    objects.cron_job(shop, "media-backup", media, command=["restic", "backup", "/data"], env=[PASSWORD])
    paper = Paper(with_restic(shop), restic(), without_isolation=("*",))
    claims = [paper.drill.restore(name).files.claim for name in ("shop/data", "shop/media")]
    paper.drill.start()
    _, first, _, second, application = (pod["spec"] for pod in paper.made("Pod"))
    assert f'["{first["nodeName"]}"]' in json.dumps(second["affinity"])
    assert f'["{first["nodeName"]}"]' in json.dumps(application["affinity"])
    assert all(claim in json.dumps(application["volumes"]) for claim in claims)


def test_checked_file_path_is_resolved_through_the_application_mounts(shop):
    scripts = []
    paper = Paper(with_restic(shop), lambda script: scripts.append(script) or restic()(script))
    paper.drill.restore("shop/data")
    assert questions.check_file(paper.drill, "/var/lib/app/a.txt", "hello") == []
    assert scripts[-1].endswith("/clusterspec/restored/data/a.txt hello")
    with pytest.raises(ValueError, match="is not where an application mounts"):
        questions.check_file(paper.drill, "/etc/passwd")


def test_free_space_is_checked_before_the_restore(shop):
    scripts = []
    paper = Paper(with_restic(shop), lambda script: scripts.append(script) or restic(free_kib=1000)(script))
    with pytest.raises(Found, match="needs 50 MiB, but only 0 MiB") as raised:
        paper.drill.restore("shop/data")
    assert reason(raised) == [("StorageClass fast", "NoRoomForRestore")]
    assert not any(" restore " in script for script in scripts)


def test_no_pvc_is_created_if_the_csi_driver_lacks_capacity(shop):
    shop.add("CSIStorageCapacity", "node-1", storageClassName="fast", capacity="100Mi")
    paper = Paper(with_restic(shop), restic())
    with pytest.raises(Found, match="NoRoomForRestore"):
        paper.drill.restore("shop/data")
    assert paper.made("PersistentVolumeClaim") == []


@pytest.mark.parametrize(
    ("kind", "body", "words"),
    [
        ("PersistentVolume", {"spec": {"storageClassName": "nas"}}, "unbound volume nas"),
        (
            "StorageClass",
            {"parameters": {"pathPattern": "${.PVC.annotations.path}"}},
            "two PVCs the same directory",
        ),
    ],
)
def test_storage_class_that_may_reuse_existing_data_is_refused(shop, kind, body, words):
    shop.add("StorageClass", "nas", provisioner="nfs", parameters={"pathPattern": "${.PVC.name}"})
    Paper(with_restic(shop), restic(), storage_class="nas").drill.restore("shop/data")
    shop.add(kind, "nas", **body)
    with pytest.raises(CannotDrill, match=words):
        Paper(shop, restic(), storage_class="nas").drill.restore("shop/data")


def test_repository_on_an_nfs_pvc_is_mounted_read_only(shop):
    objects.claim(shop, "backups", volume={"nfs": {"server": "nas", "path": "/backups"}})
    paper = Paper(with_restic(shop, objects.mounting("backups", "/repo")), restic())
    paper.drill.restore("shop/data")
    spec = paper.made("Pod")[0]["spec"]
    assert spec["volumes"][0] == {
        "name": "backups",
        "nfs": {"server": "nas", "path": "/backups", "readOnly": True},
    }
    assert spec["containers"][0]["volumeMounts"][0]["readOnly"]


def test_a_repository_on_a_block_volume_is_refused(shop):
    objects.claim(shop, "backups")
    with pytest.raises(CannotDrill, match="shop/backups, which a pod in another namespace cannot mount"):
        Paper(with_restic(shop, objects.mounting("backups", "/repo"))).drill.restore("shop/data")


def test_volsync_backup_is_restored_with_the_mover_image(shop):
    objects.volsync(shop)
    shop.workload("volsync", READY, app={"image": "volsync:1", "args": ["--restic-container-image=mover:2"]})
    paper = Paper(shop, restic(host="volsync"))
    assert paper.drill.restore("shop/data").files.folder == "/clusterspec/restored"
    (container,) = paper.made("Pod")[0]["spec"]["containers"]
    assert container["image"] == "mover:2"
    assert container["envFrom"] == [{"secretRef": {"name": paper.made("Secret")[0]["metadata"]["name"]}}]


def test_k8up_backup_is_restored_from_its_configured_backend(shop):
    password = {"name": "store", "key": "password"}
    objects.k8up(
        shop, backend={"repoPasswordSecretRef": password, "s3": {"endpoint": "http://s3/", "bucket": "b"}}
    )
    shop.workload(
        "k8up", READY, app={"image": "k8up:2", "env": [{"name": "BACKUP_IMAGE", "value": "k8up:2"}]}
    )
    paper = Paper(shop, restic(host="shop", path="/data/data"))
    assert paper.drill.restore("shop/data").files.folder == "/clusterspec/restored/data/data"
    assert {"name": "RESTIC_REPOSITORY", "value": "s3:http://s3/b"} in paper.made("Pod")[0]["spec"][
        "containers"
    ][0]["env"]


@pytest.mark.parametrize(
    ("tool", "words"),
    [
        (objects.longhorn, "a Longhorn restore needs"),
        (objects.kopiur, "Kopia repository"),
        (objects.k8up, "no K8up Deployment"),
        (
            lambda site: objects.cron_job(site, "backup", SOURCE, command=["borg", "create"]),
            "no recognizable `restic backup`",
        ),
    ],
)
def test_unsupported_backup_tool_is_refused_but_a_restore_command_works(shop, tool, words):
    tool(shop)
    paper = Paper(shop, restic())
    with pytest.raises(CannotDrill, match=f"{words}.*specify a restore command"):
        paper.drill.restore("shop/data")
    assert paper.created == []
    assert paper.drill.restore_by("kopia restore", "shop/data", "", "", "kopia:1", secrets=["store"]).files


def test_restore_command_that_restores_no_files_reports_an_empty_backup(shop):
    paper = Paper(with_restic(shop), lambda script: (0, "") if "-size" in script else restic()(script))
    with pytest.raises(Found) as raised:
        paper.drill.restore_by("true", "shop/data", "", "", "", secrets=())
    assert reason(raised) == [("CronJob shop/backup", "BackupEmpty")]


@pytest.mark.parametrize(
    ("name", "words"), [("shop/date", "did you mean shop/data"), ("shop/data", "NotBackedUp")]
)
def test_unknown_pvc_or_pvc_without_a_backup_is_reported(shop, name, words):
    with pytest.raises(Found, match=words):
        Paper(shop).drill.restore(name)
