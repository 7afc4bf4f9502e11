"""Data outside PVCs in the table of backups."""

import pytest

from clusterspec import cli
from clusterspec.check import health
from clusterspec.check.health.backups import memory, table
from tests.apiserver.objects import READY
from tests.apiserver.site import Site
from tests.unit.check.health.backups import objects
from tests.unit.check.health.backups.objects import DAY, HOUR, taken

PV = "pvc-bdc37c83-45ec-4931-88ed-83128437b8b3"
NFS = {"nfs": {"server": "nas.example.org", "path": "/photos"}}


def host_path(path, **fields):
    return {"hostPath": {"path": path, **fields}}


def make_site(source, *, kind="Deployment", namespace="home", pods=(READY,), **mount):
    site = Site(namespace)
    for node in ("n1", "n2"):
        site.add("Node", node)
    container = {"volumeMounts": [{"name": "data", "mountPath": "/data", **mount}]}
    site.workload("web", *pods, volumes=[{"name": "data", **source}], app=container, nodeName="n1")
    site.item("Deployment")["kind"] = kind
    if pods:
        site.item("Pod")["metadata"].update(site.owned(kind, "web"))
    return site


def add_backup(site, source, declared, node="n1"):
    mount = {"name": "source", **source}, {"name": "source", "mountPath": "/source"}
    cron_job = objects.cron_job(site, "backup", mount, backs_up=declared)
    cron_job["spec"]["jobTemplate"]["spec"]["template"]["spec"]["nodeName"] = node


def read_states(site):
    return {row.name: row.state for row in table.build_rows(taken(site))}


@pytest.mark.parametrize(
    ("source", "options", "name"),
    [
        (host_path("/srv/postgres/"), {}, "hostPath:/srv/postgres"),
        (host_path("/srv/wiki"), {"pods": ()}, "hostPath:/srv/wiki"),
        (host_path("/srv/dns"), {"kind": "DaemonSet"}, "hostPath:/srv/dns"),
        (host_path("/etc/pihole"), {}, "hostPath:/etc/pihole"),
        (host_path("/var/lib"), {"subPath": "gitea"}, "hostPath:/var/lib/gitea"),
        (host_path("/var/tmp/db"), {"mountPath": "/var/lib/mysql"}, "hostPath:/var/tmp/db"),
        (NFS, {"kind": "StatefulSet"}, "nfs:nas.example.org:/photos"),
        (
            {"iscsi": {"iqn": "iqn.2020-01.org.example:db", "lun": 0}},
            {},
            "iscsi:iqn.2020-01.org.example:db:0",
        ),
        ({"rbd": {"pool": "kube", "image": "wiki"}}, {}, "rbd:kube:wiki"),
        ({"csi": {"driver": "smb.csi.k8s.io"}}, {}, "csi:web:data"),
    ],
)
def test_writable_persistent_volume_is_listed_without_a_finding(source, options, name):
    (row,) = table.build_rows(taken(make_site(source, **options)))
    assert (row.kind, row.name, row.state, row.findings) == ("InlineVolume", name, "no backup", ())


@pytest.mark.parametrize(
    ("source", "options"),
    [
        (host_path("/srv/media"), {"readOnly": True}),
        (host_path("/srv/unmounted"), {"name": "other"}),
        (host_path("/srv/agent", type="Socket"), {}),
        *((host_path(path), {}) for path in ("/", "/var/run/docker.sock", "/dev/dri", "/etc/localtime")),
        (host_path("/var/lib/rook/mon-a/data"), {}),
        (host_path("/var/lib/log-collector"), {"kind": "DaemonSet"}),
        (host_path("/mnt/disks"), {"mountPropagation": "Bidirectional"}),
        ({"nfs": {**NFS["nfs"], "readOnly": True}}, {}),
        ({"csi": {"driver": "secrets-store.csi.k8s.io"}}, {}),
        ({"emptyDir": {}}, {}),
    ],
)
def test_volume_without_application_data_is_not_listed(source, options):
    assert read_states(make_site(source, **options)) == {}


@pytest.mark.parametrize(
    ("name", "source", "variable", "rows"),
    [
        (f"helper-pod-delete-{PV}", host_path("/var/lib/volumes/"), "VOL_DIR", 0),
        (f"init-{PV}", host_path("/var/mnt/local"), "TZ", 0),
        ("nfs-provisioner", NFS, "PROVISIONER_NAME", 0),
        ("hostpath-provisioner", host_path("/srv/volumes"), "PV_DIR", 0),
        ("solar-logger", host_path("/srv/solar"), "PV_DIR", 1),
        ("wiki-pvc-1", host_path("/var/lib/volumes/"), "TZ", 1),
    ],
)
def test_volume_of_a_provisioner_helper_pod_is_not_listed(name, source, variable, rows):
    site = Site("storage")
    container = {
        "name": "app",
        "env": [{"name": variable}],
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    }
    spec = {"containers": [container], "volumes": [{"name": "data", **source}]}
    site.add("Pod", name, spec=spec, status={"phase": "Running"})
    assert len(read_states(site)) == rows


def test_etcd_data_directory_of_the_control_plane_is_not_listed():
    site = make_site(host_path("/var/lib/etcd"), namespace="kube-system", mountPath="/var/lib/etcd")
    site.item("Pod")["metadata"]["labels"]["component"] = "etcd"
    assert read_states(site) == {}


@pytest.mark.parametrize(
    ("path", "declared", "node", "state"),
    [
        ("/srv/wiki", "hostPath:/srv/wiki", "n1", "backed up"),
        ("/srv", "home/hostPath:/srv/*", "n1", "backed up"),
        ("/srv/wiki/images", "hostPath:/srv/wiki", "n1", "in part"),
        ("/srv/wiki", "hostPath:/srv/wiki", "n2", "unknown"),
        ("/srv/wiki", "hostPath:/srv/wiki", "", "unknown"),
        ("/srv/wiki", None, "n1", "unknown"),
        ("/srv/wiki2", None, "n1", "no backup"),
    ],
)
def test_cron_job_counts_only_if_it_is_declared_and_mounts_the_data(path, declared, node, state):
    site = make_site(host_path("/srv/wiki"))
    add_backup(site, host_path(path), declared, node)
    assert read_states(site) == {"hostPath:/srv/wiki": state}


def test_source_share_is_not_reported_as_the_destination():
    site = make_site(NFS)
    add_backup(site, NFS, "nfs:*")
    (row,) = table.build_rows(taken(site))
    assert (row.state, row.backups[0].where, row.findings) == ("backed up", "", ())


@pytest.mark.parametrize(
    ("pod", "volume", "state"),
    [("web-0", "data", "backed up"), ("web-5d8f-x2x4z", "data", "backed up"), ("web-0", "tmp", "no backup")],
)
def test_velero_upload_counts_only_for_the_volume_that_it_backed_up(pod, volume, state):
    site = make_site(NFS)
    objects.velero(site, defaultVolumesToFsBackup=True)
    labels = {"velero.io/backup-name": objects.velero_run(site, HOUR)}
    spec = {"pod": {"namespace": "home", "name": pod}, "volume": volume}
    objects.of_tool(
        site,
        "velero",
        "PodVolumeBackup",
        "upload",
        spec,
        {"phase": "Completed"},
        namespace="velero",
        labels=labels,
    )
    assert read_states(site) == {"nfs:nas.example.org:/photos": state}


def test_backup_requirement_covers_inline_volumes():
    (row,) = table.build_rows(taken(make_site(host_path("/srv/wiki")), promised_backups={"home/*": DAY}))
    assert row.findings == ("InlineVolume home/hostPath:/srv/wiki: BackupPromiseBroken",)


def test_removed_backup_is_reported(tmp_path):
    site = make_site(host_path("/srv/wiki"))
    site.add("Namespace", "kube-system", metadata={"uid": "the-cluster"})
    add_backup(site, host_path("/srv/wiki"), "hostPath:/srv/wiki")
    memory.sync_backup_history(taken(site), tmp_path)
    site.items.remove(site.item("CronJob"))
    (row,) = table.build_rows(memory.sync_backup_history(taken(site), tmp_path))
    assert row.findings == ("InlineVolume home/hostPath:/srv/wiki: BackupRemoved",)


def test_backups_command_prints_the_path_and_node_of_a_host_path_volume(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    health.save(taken(make_site(host_path("/srv/postgres"))), tmp_path / "snapshot.json")
    assert cli.main(["backups", "--snapshot", "snapshot.json"]) == 0
    output = " ".join(capsys.readouterr().out.split())
    assert "home/hostPath:/srv/postgres web no backup" in output
    assert "stored on n1" in output
