"""A change that deletes data is red, and one that moves or endangers data is a warning."""

import gzip
import json

import pytest
import yaml

from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ago
from tests.integration.verify.workstation import Workstation
from tests.unit.verify.story import APPLIED_BY, Repository, flux, named

PVC = "PersistentVolumeClaim shop/data"
DELETED, RETAINED = f"{PVC}: VolumeDeleted", f"{PVC}: VolumeRetained"
MOVED = "Deployment shop/web: DataLocationChanged"
DATA_VOLUME = {"name": "data", "persistentVolumeClaim": {"claimName": "data"}}
MOUNT = {"name": "data", "mountPath": "/data"}


def build_storage(
    claim="data", volume="pv-1", policy="Delete", uid="1", modes=("ReadWriteOnce",), **metadata
):
    site = Site("shop")
    site.workload("other", READY)
    if claim:
        spec = {"volumeName": volume, "accessModes": [*modes]}
        site.add("PersistentVolumeClaim", claim, {"phase": "Bound"}, metadata, spec=spec)
    if volume:
        spec = {
            "persistentVolumeReclaimPolicy": policy,
            "claimRef": {"namespace": "shop", "name": claim or "data"},
        }
        site.add(
            "PersistentVolume", volume, {"phase": "Bound" if claim else "Released"}, {"uid": uid}, spec=spec
        )
    return site


def verify_change(folder, before, after):
    workstation = Workstation(folder)
    workstation.check(before)
    return workstation.verify(after)


GONE = {"claim": "", "volume": ""}


@pytest.mark.parametrize(
    ("before", "after", "problems", "warnings"),
    [
        ({}, GONE, [DELETED], []),
        ({}, {"claim": ""}, [DELETED], []),
        ({}, {"volume": "pv-2"}, [DELETED], []),
        ({}, {"uid": "2"}, [DELETED], []),
        ({}, {"claim": "renamed", "volume": "pv-2"}, [DELETED], []),
        ({}, {"claim": "renamed"}, [], []),
        ({}, {"claim": "", "policy": "Retain"}, [], [RETAINED]),
        ({"policy": "Retain"}, GONE, [], [RETAINED]),
        (Site("shop").owned("Pod", "other-0"), GONE, [], []),
    ],
)
def test_a_pvc_that_loses_its_volume_is_reported(before, after, problems, warnings, tmp_path):
    result = verify_change(tmp_path, build_storage(**before), build_storage(**after))
    assert (named(result.problems), named(result.warnings)) == (problems, warnings)
    assert result.colour == ("red" if problems else "green")


def test_advice_for_a_terminating_pvc_is_to_change_the_reclaim_policy(tmp_path):
    result = verify_change(tmp_path, build_storage(), build_storage(deletionTimestamp=ago(0)))
    assert result.problems[0].cause.remediation.startswith("To keep the data, set the reclaim policy")


def test_data_loss_stays_red_until_it_is_allowed(tmp_path):
    workstation, recreated = Workstation(tmp_path), build_storage(volume="pv-2")
    workstation.check(build_storage())
    workstation.check(build_storage(**GONE))
    for allowed, colour in (([], "red"), (["shop/other"], "red"), (["shop/data"], "green"), ([], "green")):
        assert (
            workstation.verify(recreated, before=workstation.check(recreated), allowed=allowed).colour
            == colour
        )
    assert named(workstation.verify(build_storage(**GONE)).problems) == [DELETED], (
        "the next loss counts again"
    )


def test_a_deleted_pvc_is_detected_against_a_baseline_from_an_older_release(tmp_path):
    workstation = Workstation(tmp_path)
    file = workstation.check(build_storage()).folders[0] / "fingerprint.json.gz"
    stored = json.loads(gzip.decompress(file.read_bytes()))
    del stored["records_volumes"], stored["objects"][PVC]["volume"]
    file.write_bytes(gzip.compress(json.dumps(stored).encode()))
    assert named(workstation.verify(build_storage(**GONE)).problems) == [DELETED]


def build_application(
    config="",
    env=None,
    args=(),
    mount=None,
    volume=DATA_VOLUME,
    replicas=1,
    backup=None,
    name="web",
    **storage,
):
    site = build_storage(**storage)
    site.add("ConfigMap", "settings", metadata={"labels": APPLIED_BY}, data={"app.conf": config})
    container = {
        "args": [*args],
        "env": [{"name": key, "value": value} for key, value in (env or {}).items()],
        "volumeMounts": [{**MOUNT, **(mount or {})}, {"name": "settings", "mountPath": "/etc/app"}],
    }
    volumes = [volume, {"name": "settings", "configMap": {"name": "settings"}}]
    identity = {"runAsUser": 1000, "fsGroup": 1000}
    site.workload(name, *[READY] * replicas, app=container, volumes=volumes, securityContext=identity)
    site.service(app=name)
    job = {"name": "backup", "image": "restic", "volumeMounts": [{**MOUNT, "readOnly": True}]}
    pod = {"containers": [job], "volumes": [DATA_VOLUME], "securityContext": backup or identity}
    site.add(
        "CronJob",
        "backup",
        spec={"schedule": "0 3 * * *", "jobTemplate": {"spec": {"template": {"spec": pod}}}},
    )
    return site


@pytest.mark.parametrize(
    ("template", "warnings"),
    [
        ("[repository]\nROOT = /data/@", [MOVED]),
        ("storage:\n  filesystem:\n    rootdirectory: /data/@", [MOVED]),
        ('{\n  "db": "sqlite:////data/@.db",\n}', [MOVED]),
        ("dir /data/@", [MOVED]),
        ("[database]\nNAME = @", [MOVED]),
        ("[attachment]\nPATH = data/@", [MOVED]),
        ("[lfs]\nPATH = @", [MOVED]),
        ("[picture]\nAVATAR_UPLOAD_PATH = /var/lib/@", [MOVED]),
        ("media_store_path: ./@", [MOVED]),
        ('{\n  "uploadDir": "../@",\n}', [MOVED]),
        ("dir ./@", [MOVED]),
        ("[server]\nSTATIC_ROOT_PATH = public/@", []),
        ("[indexer]\nISSUE_INDEXER_PATH = indexers/@", []),
        ("[repository.upload]\nTEMP_PATH = data/@", []),
        ("metrics_path: stats/@", []),
        ("ingress:\n  path: /@", []),
        ("[attachment]\nPATH = https://example.org/@", []),
        ("[log]\nROOT_PATH = /data/@", []),
        ("cache_dir: /data/@", []),
        ("# ROOT = /data/@", []),
        ("ROOT = /data/git\nTITLE = @", []),
        ("url = https://example.org/data/@", []),
        ("theme = /usr/share/@", []),
    ],
)
def test_a_configuration_file_that_moves_data_is_a_warning(template, warnings, tmp_path):
    sites = (build_application(template.replace("@", value)) for value in ("old", "canary"))
    result = verify_change(tmp_path, *sites)
    assert (result.colour, named(result.warnings)) == ("green", warnings)
    assert not any(b"canary" in gzip.decompress(file.read_bytes()) for file in tmp_path.rglob("*.gz"))


@pytest.mark.parametrize(
    ("before", "after", "warnings"),
    [
        ({}, {"env": {"PGDATA": "/data/pgdata"}}, [MOVED]),
        ({"args": ["--store", "/data/a"]}, {"args": ["--store", "/srv/a"]}, [MOVED]),
        ({"config": "[ui]"}, {"config": "[attachment]\nPATH = data/attachments"}, [MOVED]),
        ({}, {"env": {"GITEA__attachment__PATH": "files"}}, [MOVED]),
        ({}, {"args": ["--storage.tsdb.path=data/"]}, [MOVED]),
        ({}, {"mount": {"subPath": "app"}}, [MOVED]),
        ({}, {"mount": {"mountPath": "/srv"}}, [MOVED]),
        ({}, {"volume": {"name": "data", "emptyDir": {}}}, [MOVED]),
        ({"name": "old"}, {"volume": {"name": "data", "emptyDir": {}}}, [MOVED]),
        ({"name": "old"}, {}, []),
        ({"env": {"ROOT": "/data/a"}}, {"args": ["--root=/data/a/"]}, []),
        ({"env": {"ROOT": "/data/a"}}, {"env": {"ROOT": "/srv/a"}, "mount": {"mountPath": "/srv"}}, []),
        ({}, {"replicas": 2}, ["Deployment shop/web: SecondWriterAdded"]),
        ({"replicas": 2}, {"replicas": 3}, []),
        ({"modes": ["ReadWriteMany"]}, {"modes": ["ReadWriteMany"], "replicas": 2}, []),
        ({"mount": {"readOnly": True}}, {"mount": {"readOnly": True}, "replicas": 2}, []),
        ({}, {"backup": {"runAsUser": 65534, "fsGroup": 65534}}, ["CronJob shop/backup: BackupUserDiffers"]),
        ({}, {"backup": {"runAsUser": 65534, "supplementalGroups": [1000]}}, []),
        ({}, {"backup": {"runAsUser": 0}}, []),
        ({"backup": {"runAsUser": 5}}, {"backup": {"runAsUser": 5}, "env": {"TZ": "UTC"}}, []),
    ],
)
def test_a_pod_template_that_endangers_data_is_a_warning(before, after, warnings, tmp_path):
    result = verify_change(tmp_path, build_application(**before), build_application(**after))
    assert named(entry for entry in result.warnings if not entry.scenarios) == warnings


def test_a_relative_path_missing_from_an_older_baseline_is_not_reported_as_changed(tmp_path):
    workstation, config = Workstation(tmp_path), "[lfs]\nPATH = lfs\n[ui]\nTITLE = "
    file = workstation.check(build_application(f"{config}old")).folders[0] / "fingerprint.json.gz"
    stored = json.loads(gzip.decompress(file.read_bytes()))
    del stored["records_all_paths"], stored["objects"]["Deployment shop/web"]["data_settings"]
    file.write_bytes(gzip.compress(json.dumps(stored).encode()))
    assert not workstation.verify(build_application(f"{config}new")).warnings


@pytest.mark.parametrize(("path", "accepts", "count"), [("b", False, 1), ("b", True, 0), ("a", False, 0)])
def test_the_warning_stays_until_it_is_reverted_or_accepted(path, accepts, count, tmp_path):
    workstation = Workstation(tmp_path)
    workstation.check(build_application("ROOT = /data/a"))
    workstation.verify(build_application("ROOT = /data/b"))
    workstation.verify(build_application(f"ROOT = /data/{path}", env={"TZ": "UTC"}), accepts_changes=accepts)
    assert named(workstation.verify(build_application(f"ROOT = /data/{path}")).warnings) == [MOVED] * count


def test_the_warning_names_the_setting_and_its_commit(tmp_path):
    repository = Repository(tmp_path)
    sites = [
        build_application(f"[repository]\nROOT = {root}") for root in ("/data/git", "/data/git/repositories")
    ]
    good, bad = (
        repository.commit({"apps/settings.yaml": yaml.safe_dump(site.item("ConfigMap"))}) for site in sites
    )
    flux(sites[0], good)
    flux(sites[1], repository.commit({"apps/README": "text"}))
    (warning,) = verify_change(tmp_path, *sites).warnings
    assert (
        warning.cause.message
        == "the data location set by repository.ROOT in ConfigMap shop/settings has changed"
    )
    assert warning.cause.commit == bad
