"""What a drill must not do to a disk, a backup or a network. tests/products/backups/test_postgres.py has the lab."""

import json

import pytest

from clusterspec.core.findings.finding import Found
from clusterspec.journeys.restores import claims, pods
from clusterspec.journeys.restores.model import CannotDrill
from tests.unit.journeys.restores import test_drill
from tests.unit.journeys.restores.paper import Paper
from tests.unit.journeys.restores.test_drill import reason, restic, with_restic

shop = test_drill.shop
GIB = 2**30
FOLDER_OF_A_DISK = "/volumes/pvc-1", "ext4"
OWN_DISK = "/", "ext4"


def disk(whole, free, *, backup=1, mount=FOLDER_OF_A_DISK, source=None):
    """Answers as a disk, a backup and a source of so many GiB."""

    def answer(script):
        if "df -Pk" in script:
            return 0, f"/dev/sda {whole * 2**20} {(whole - free) * 2**20} {free * 2**20} 1% /restored"
        if "mountinfo" in script:
            return 0, f"9 1 8:0 {mount[0]} /clusterspec/watched/clusterspec-claim rw - {mount[1]} /dev/sda rw"
        if "du -sk" in script:
            return (0, f"{source * 2**20}\t/data") if source else (125, "")
        status, output = restic()(script)
        return status, output.replace(str(50 * 2**20), str(backup * GIB))

    return answer


def item(site, kind, name):
    return next(one for one in site.items if (one["kind"], one["metadata"]["name"]) == (kind, name))


def pod_of(site, kind, name):
    spec = item(site, kind, name)["spec"]
    return spec.get("jobTemplate", {"spec": spec})["spec"]["template"]


def has_room(work):
    try:
        work()
    except Found as found:
        if [finding.reason for finding in found.findings] != ["NoRoomForRestore"]:
            raise
        return False
    return True


@pytest.mark.parametrize("backup", [1, 29, 30, 31, 35, 40, 44, 80, 500])
def test_restore_is_refused_if_it_would_use_the_reserve_of_a_shared_disk(shop, backup):
    paper = Paper(with_restic(shop), disk(100, 45, backup=backup))
    assert has_room(lambda: paper.drill.restore("shop/data")) == (backup <= 30)


@pytest.mark.parametrize(
    ("whole", "mount", "dedicated"),
    [
        (98, OWN_DISK, True),
        (98, FOLDER_OF_A_DISK, False),
        (98, ("/", "nfs4"), False),
        (400, ("/", "zfs"), False),
    ],
)
def test_only_a_whole_filesystem_of_the_pvc_size_counts_as_dedicated(shop, whole, mount, dedicated):
    paper = Paper(with_restic(shop), disk(whole, 85, backup=80, mount=mount))
    assert claims.compute_pvc_size(80 * GIB) == 100 * GIB
    assert has_room(lambda: paper.drill.restore("shop/data")) == dedicated


@pytest.mark.parametrize(
    ("answer", "fits"),
    [
        (disk(100, 2), False),
        (disk(1000, 600), False),
        (disk(1000, 700), True),
        (disk(100, 45, source=31), False),
        (disk(100, 45, source=29), True),
        (disk(490, 470, mount=OWN_DISK), True),
    ],
    ids=["full", "claim too large", "claim fits", "files too large", "files fit", "dedicated"],
)
def test_space_for_a_restore_command_is_estimated_from_source_usage_or_pvc_size(shop, answer, fits):
    item(shop, "PersistentVolumeClaim", "data")["spec"]["resources"] = {"requests": {"storage": "500Gi"}}
    scripts = []
    paper = Paper(with_restic(shop), lambda script: scripts.append(script) or answer(script))
    assert has_room(lambda: paper.drill.restore_by("fetch", "shop/data", "", "", "", secrets=())) == fits
    armed_then_run = [word for script in scripts for word in (">armed", "fetch") if word in script]
    assert armed_then_run == [">armed", "fetch"] * fits


def test_volume_with_existing_files_is_never_emptied(shop):
    scripts = []
    paper = Paper(
        with_restic(shop),
        lambda script: scripts.append(script) or ((0, "./old") if "find ." in script else restic()(script)),
    )
    with pytest.raises(CannotDrill, match="has files already"):
        paper.drill.restore("shop/data")
    assert "armed" not in paper.made("Pod")[-1]["spec"]["containers"][0]["command"]
    assert not any("armed" in script for script in scripts)


def test_in_place_restore_has_no_disk_space_watcher(shop):
    paper = Paper(with_restic(shop), restic())
    paper.create_in = lambda _namespace, document: paper.create(document)
    paper.get = lambda what, path, **_: Paper.get(
        paper, what, path.replace("/shop/pods/", f"/{paper.namespace}/pods/")
    )
    paper.drill.restore_in_place("shop/data")
    assert '"claimName": "data"' in json.dumps(paper.made("Pod"))
    assert "watch" not in json.dumps(paper.made("Pod"))


def test_restore_stopped_for_lack_of_space_is_not_blamed_on_the_backup(shop):
    paper = Paper(with_restic(shop), lambda script: (137, "") if "fetch" in script else disk(100, 90)(script))
    paper.site.log = lambda _place: (
        "no room on /clusterspec/watched/claim: 16000 KiB free, 15360 KiB reserved\n"
    )
    with pytest.raises(Found, match="near the reserve of 15 MiB") as raised:
        paper.drill.restore_by("fetch", "shop/data", "", "", "", secrets=())
    assert reason(raised) == [("StorageClass fast", "NoRoomForRestore")]


@pytest.mark.parametrize(
    ("message", "found"),
    [("no room on /: 9 KiB free, 10 KiB reserved\n", "NoRoomForRestore"), ("", "NotStartingOnCopy")],
)
def test_eviction_by_the_disk_space_watcher_is_not_blamed_on_the_application(shop, message, found):
    paper = Paper(with_restic(shop), restic(), without_isolation=("*",))
    paper.drill.restore("shop/data")
    paper.site.log = lambda _place: ""
    paper.site.wait_for_pod = lambda *_arguments: "its container app exited with status 0 (Completed)"
    paper.states["clusterspec-reader"] = {"terminated": {"exitCode": 0, "message": message}}
    with pytest.raises(Found, match=found):
        paper.drill.start()


@pytest.mark.parametrize(
    ("provisioner", "parameters", "keeps"),
    [
        ("cluster.local/nfs-subdir-external-provisioner", {}, True),
        ("fuseim.pri/ifs", {}, True),
        ("example.org/nas", {"archiveOnDelete": "True"}, True),
        ("example.org/nas", {"archiveOnDelete": "false", "onDelete": "retain"}, True),
        ("nfs.csi.k8s.io", {"ondelete": "Archive"}, True),
        ("smb.csi.k8s.io", {"onDelete": "retain"}, True),
        ("cluster.local/nfs-subdir-external-provisioner", {"archiveOnDelete": "false"}, False),
        ("example.org/nas", {"archiveOnDelete": "true", "onDelete": "delete"}, False),
        ("nfs.csi.k8s.io", {"server": "nas"}, False),
    ],
)
def test_storage_class_that_retains_deleted_files_is_refused(shop, provisioner, parameters, keeps):
    shop.add("StorageClass", "nas", provisioner=provisioner, parameters=parameters)
    paper = Paper(with_restic(shop), restic(), storage_class="nas")
    if keeps:
        with pytest.raises(CannotDrill, match="nas keeps the files of a deleted volume"):
            paper.drill.restore("shop/data")
        assert paper.made("PersistentVolumeClaim") == []
    else:
        assert paper.drill.restore("shop/data").files


def started(site, answer=None):
    paper = Paper(site, answer or restic(), without_isolation=("*",))
    paper.drill.restore("shop/data")
    paper.drill.start()
    return paper


def test_every_restore_test_object_is_excluded_from_backups(shop):
    paper = started(with_restic(shop))
    assert {one["kind"] for one in paper.created} >= {"Secret", "Pod", "PersistentVolumeClaim"}
    assert all(one["metadata"]["labels"]["velero.io/exclude-from-backup"] == "true" for one in paper.created)
    (metadata,) = (claim["metadata"] for claim in paper.made("PersistentVolumeClaim"))
    assert metadata["annotations"]["k8up.io/backup"] == "false"
    assert metadata["labels"]["recurring-job.longhorn.io/source"] == "enabled"
    assert [key for key in metadata["labels"] if key.startswith("recurring-job-group.")] == [
        "recurring-job-group.longhorn.io/clusterspec-no-jobs"
    ]


@pytest.mark.parametrize(
    ("version", "place"), [("v1.28.9+k3s1", "containers"), ("v1.29.0", "initContainers")]
)
def test_disk_space_watcher_is_a_native_sidecar_from_kubernetes_1_29(shop, version, place):
    shop.add("Node", "one", {"nodeInfo": {"kubeletVersion": version}})
    spec = started(with_restic(shop)).made("Pod")[-1]["spec"]
    (watch,) = (member for member in spec[place] if member["name"] == "clusterspec-reader")
    assert watch["command"][4] == "armed"
    watched = {mount["name"] for mount in watch["volumeMounts"] if "/watched/" in mount["mountPath"]}
    assert watched == {"data", "media", "socket"}


OF_A_POD = {"hostUsers": False, "runtimeClassName": "gvisor", "os": {"name": "linux"}, "ofALaterRelease": 1}
OF_ITS_CONTEXT = {
    "seLinuxOptions": {"level": "s0:c1,c2"},
    "seccompProfile": {"type": "RuntimeDefault"},
    "supplementalGroupsPolicy": "Strict",
    "runAsUser": 1000,
}
OF_A_CONTAINER = {
    "allowPrivilegeEscalation": False,
    "appArmorProfile": {"type": "Localhost", "localhostProfile": "web"},
    "capabilities": {"drop": ["ALL"]},
    "readOnlyRootFilesystem": True,
    "ofALaterRelease": 1,
}
LIMITS = {"cpu": "1", "memory": "1Gi", "ephemeral-storage": "2Gi"}
PROFILE = "container.apparmor.security.beta.kubernetes.io/"


@pytest.mark.parametrize(("kind", "name", "number"), [("Deployment", "web", -1), ("CronJob", "backup", -2)])
def test_restore_test_pods_keep_the_security_settings_and_limits_of_the_original(shop, kind, name, number):
    original = pod_of(with_restic(shop), kind, name)
    first = original["spec"]["containers"][0]
    original["spec"] |= {**OF_A_POD, "securityContext": OF_ITS_CONTEXT, "hostPID": True}
    first |= {"securityContext": OF_A_CONTAINER, "resources": {"limits": {**LIMITS, "example.org/gpu": "1"}}}
    annotations = {PROFILE + first["name"]: "localhost/web", PROFILE + "tunnel": "runtime/default"}
    original["metadata"] = {"annotations": {**annotations, "k8s.v1.cni.cncf.io/networks": "lan"}}
    pod = started(shop).made("Pod")[number]
    spec, made = pod["spec"], pod["spec"]["containers"][0]
    assert ({key: spec[key] for key in OF_A_POD}, spec["securityContext"]) == (OF_A_POD, OF_ITS_CONTEXT)
    assert (made["securityContext"], made["resources"]["limits"]) == (OF_A_CONTAINER, LIMITS)
    assert "hostPID" not in spec
    of_kubernetes = {
        key: value for key, value in pod["metadata"]["annotations"].items() if "k8s" in key or PROFILE in key
    }
    assert of_kubernetes == {PROFILE + made["name"]: "localhost/web"}


def test_non_root_backup_is_restored_as_the_user_of_its_image(shop):
    pod_of(with_restic(shop), "CronJob", "backup")["spec"]["securityContext"] = {"runAsNonRoot": True}
    paper = Paper(shop, lambda script: (0, "101\n") if "id -u" in script else restic()(script))
    assert paper.drill.restore("shop/data").files.owner == 101
    spec = paper.made("Pod")[-1]["spec"]
    assert spec["securityContext"] == {"runAsNonRoot": True}
    assert "runAsUser" not in spec["containers"][0]["securityContext"]


def test_pvc_that_the_original_mounts_read_only_stays_read_only(shop):
    pod_of(shop, "Deployment", "web")["spec"]["volumes"][0]["persistentVolumeClaim"]["readOnly"] = True
    assert started(with_restic(shop)).made("Pod")[-1]["spec"]["containers"][0]["volumeMounts"][0]["readOnly"]


def behind_a_policy(site, *still_open):
    """A drill whose policy stops all but the connections to addresses that end so."""

    def answer(script):
        if "KUBERNETES_SERVICE_HOST" in script:
            return int(bool(paper.made("NetworkPolicy")) and not script.endswith(still_open)), ""
        return restic()(script)

    site.add("Service", "kube-dns", spec={"clusterIP": "10.43.0.10"})
    paper = Paper(with_restic(site), answer)
    paper.drill.restore("shop/data")
    for name, address in (("elsewhere", "192.0.2.2"), (f"node-{len(paper.created) + 2}", "192.0.2.1")):
        ready = [{"type": "Ready", "status": "True"}]
        site.add(
            "Node", name, {"addresses": [{"type": "InternalIP", "address": address}], "conditions": ready}
        )
    return paper


@pytest.mark.parametrize(
    ("address", "witness"),
    [
        (" sh", "the API server"),
        ("10.43.0.10", "the cluster's DNS"),
        ("192.0.2.1", "its own node"),
        ("192.0.2.2", "another node"),
    ],
)
def test_consent_is_required_if_any_isolation_probe_target_is_reachable(shop, address, witness):
    with pytest.raises(CannotDrill, match=f"a pod reaches {witness}, so .*without_isolation"):
        behind_a_policy(shop, address).drill.start()


@pytest.mark.parametrize(
    ("spec", "adds"),
    [
        ({"podSelector": {}, "egress": [{"ports": [{"port": 25}]}]}, True),
        ({"podSelector": {}, "policyTypes": ["Ingress", "Egress"]}, False),
        ({"podSelector": {"matchLabels": {"app": "relay"}}, "egress": [{}]}, False),
    ],
)
def test_consent_is_required_if_another_network_policy_allows_traffic(shop, spec, adds):
    shop.add("NetworkPolicy", "generated", spec=spec)
    paper = behind_a_policy(shop)
    if adds:
        with pytest.raises(CannotDrill, match="also has the NetworkPolicy generated"):
            paper.drill.start()
    else:
        assert paper.drill.start().is_isolated


@pytest.mark.parametrize("credential", ["serviceAccountToken", "podCertificate", "futureCredential"])
def test_projected_volume_keeps_only_known_sources(credential):
    allowed = [{key: {"name": "a"}} for key in ("configMap", "secret", "downwardAPI", "clusterTrustBundle")]
    volume = {"name": "settings", "projected": {"sources": [{credential: {"path": "key"}}, *allowed]}}
    assert pods.copy_config_volume(volume) == {"name": "settings", "projected": {"sources": allowed}}
