"""Claims, applications, and objects of backup tools, which `definitions.py` holds against their schemas."""

from datetime import UTC, datetime

from clusterspec.check import health
from clusterspec.check.health.settings.expectations import Expectations
from tests.apiserver.objects import READY
from tests.apiserver.site import ago
from tests.unit.check.health.backups import definitions

HOUR, DAY = 3600, 86400
NIGHTLY = "0 3 * * *"
VERSIONS = {
    "volsync": "volsync.backube/v1alpha1",
    "kopiur": "kopiur.home-operations.com/v1alpha1",
    "velero": "velero.io/v1",
    "mover": "velero.io/v2alpha1",
    "k8up": "k8up.io/v1",
    "cnpg": "postgresql.cnpg.io/v1",
    "barman": "barmancloud.cnpg.io/v1",
    "longhorn": "longhorn.io/v1beta2",
    "csi": "snapshot.storage.k8s.io/v1",
}


def taken(site, **expectations):
    """As of a whole cluster: a kind of which there is no object has none."""
    kinds = {item["kind"] for item in site.items} | {"Pod", "PersistentVolumeClaim", "Backup", "Cluster"}
    kinds |= {"Repository", "ObjectStore", "Snapshot", "PodVolumeBackup", "DataUpload"}
    snapshot = health.snapshot_from_objects(
        site.items, taken=datetime.now(UTC), complete=dict.fromkeys(kinds, "*")
    )
    return snapshot.with_expectations(Expectations(**expectations))


def of_tool(site, tool, kind, name, spec, status=None, age=90 * DAY, **metadata):
    metadata = {"creationTimestamp": ago(age), **metadata}
    item = site.add(kind, name, status, metadata, apiVersion=VERSIONS[tool], spec=spec)
    definitions.require_known(item)
    return item


def claim(site, name="data", *, node="", volume=None, age=90 * DAY, **metadata):
    """node: it is a folder of that node."""
    spec = volume or {"csi": {"driver": "example.org"}}
    if node:
        hostname = {"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}
        affinity = {"required": {"nodeSelectorTerms": [{"matchExpressions": [hostname]}]}}
        spec = {"hostPath": {"path": f"/volumes/{name}"}, "nodeAffinity": affinity}
        site.add("Node", node, metadata={"labels": {"kubernetes.io/hostname": node}})
    site.add("PersistentVolume", f"pv-{name}", spec=spec)
    status = {"phase": "Bound", "capacity": {"storage": "5Gi"}}
    metadata = {"creationTimestamp": ago(age), "uid": f"uid-{name}", **metadata}
    spec = {"volumeName": f"pv-{name}", "accessModes": ["ReadWriteOnce"]}
    return site.add("PersistentVolumeClaim", name, status, metadata, spec=spec)


def mounting(name, folder="/data", **mount):
    volume = {"name": name, "persistentVolumeClaim": {"claimName": name}}
    return volume, {"name": name, "mountPath": folder, **mount}


def application(site, name="web", claim_name="data", folder="/data", image="example.org/app:1"):
    volume, mount = mounting(claim_name, folder)
    site.workload(name, READY, volumes=[volume], app={"volumeMounts": [mount], "image": image})


def stored(site, **more):
    """The claim `data`, which `web` mounts."""
    claim(site, **more)
    application(site)


def cron_job(site, name, *mounts, last=HOUR, backs_up=None, **container):
    spec = {
        "containers": [
            {
                "name": "job",
                "image": "example.org/job:1",
                "volumeMounts": [mount for _, mount in mounts],
                **container,
            }
        ],
        "volumes": [volume for volume, _ in mounts],
    }
    status = {"lastScheduleTime": ago(last + 60), "lastSuccessfulTime": ago(last)}
    return site.add(
        "CronJob",
        name,
        status,
        {} if backs_up is None else {"annotations": {"clusterspec/backs-up": backs_up}},
        spec={"schedule": NIGHTLY, "jobTemplate": {"spec": {"template": {"spec": spec}}}},
    )


def job(site, name, age, template, **metadata):
    """One that has completed."""
    status = {"completionTime": ago(age - 30), "conditions": [{"type": "Complete", "status": "True"}]}
    return site.add(
        "Job", name, status, {"creationTimestamp": ago(age), **metadata}, spec={"template": template}
    )


def volsync(site, source="data", *, last=HOUR, status=None, **spec):
    site.add("Secret", "repository", data={})
    spec = {
        "sourcePVC": source,
        "trigger": {"schedule": NIGHTLY},
        "restic": {"repository": "repository"},
        **spec,
    }
    status = {"lastSyncTime": ago(last), "lastSyncDuration": "1m0s", **(status or {})}
    return of_tool(site, "volsync", "ReplicationSource", "web", spec, status)


def kopiur(site, *, last=HOUR, sources=None, repository="nas", backend=None, **schedule):
    backend = backend or {"s3": {"bucket": "backups"}}
    of_tool(site, "kopiur", "Repository", "nas", {"backend": backend}, {"phase": "Ready"})
    spec = {
        "sources": sources or [{"pvc": {"name": "data"}}],
        "repository": {"kind": "Repository", "name": repository},
    }
    status = {"lastSuccessfulSnapshot": ago(last).replace("Z", ".5+00:00")}
    of_tool(site, "kopiur", "SnapshotPolicy", "web", spec, status)
    timing = {"cron": "H 3 * * *", "jitter": "30m", **schedule}
    of_tool(site, "kopiur", "SnapshotSchedule", "web", {"policyRef": {"name": "web"}, "schedule": timing})


def velero(site, **template):
    place = {"namespace": "velero"}
    location = {"provider": "aws", "default": True}
    of_tool(site, "velero", "BackupStorageLocation", "default", location, {"phase": "Available"}, **place)
    status = {"phase": "Enabled", "lastBackup": ago(HOUR)}
    of_tool(
        site, "velero", "Schedule", "nightly", {"schedule": NIGHTLY, "template": template}, status, **place
    )


def velero_run(site, age, phase="Completed", spec=None, **status):
    site.add("Secret", "velero-repo-credentials", metadata={"namespace": "velero"}, data={})
    status = {"phase": phase, "startTimestamp": ago(age), **status}
    if phase != "InProgress":
        status["completionTimestamp"] = ago(age - 300)
    labels = {"velero.io/schedule-name": "nightly"}
    name = f"nightly-{10**10 - int(age)}"
    of_tool(site, "velero", "Backup", name, spec or {}, status, age, namespace="velero", labels=labels)
    return name


def velero_upload(site, run, claim_name="data", **status):
    labels = {"velero.io/backup-name": run, "velero.io/pvc-uid": f"uid-{claim_name}"}
    status = {"phase": "Completed", **status}
    of_tool(
        site,
        "velero",
        "PodVolumeBackup",
        f"{run}-{claim_name}",
        {},
        status,
        namespace="velero",
        labels=labels,
    )


def k8up(site, **backup):
    of_tool(site, "k8up", "Schedule", "nightly", {"backup": {"schedule": "@daily-random", **backup}})


def k8up_run(site, age, reason="Succeeded", claims=("data",), spec=None, args=()):
    """claims: those that its Job mounts; without any it has no Job."""
    completed = {"type": "Completed", "status": "True", "reason": reason, "lastTransitionTime": ago(age - 60)}
    name = f"nightly-backup-{age}"

    def owned(kind, by):
        return {"ownerReferences": [{"apiVersion": VERSIONS["k8up"], "kind": kind, "name": by}]}

    of_tool(
        site,
        "k8up",
        "Backup",
        name,
        spec or {},
        {"conditions": [completed]},
        age,
        **owned("Schedule", "nightly"),
    )
    if claims:
        pairs = [mounting(claim_name, f"/data/{claim_name}", readOnly=True) for claim_name in claims]
        container = {
            "name": "backup",
            "args": ["-varDir", "/k8up", *args],
            "volumeMounts": [mount for _, mount in pairs],
        }
        pod = {"spec": {"containers": [container], "volumes": [volume for volume, _ in pairs]}}
        job(site, f"backup-{name}-0", age, pod, labels={"k8upjob": "true"}, **owned("Backup", name))


def postgres(site, method="barmanObjectStore", status=None, **spec):
    claim(site, "db-1", labels={"cnpg.io/cluster": "db"})
    spec = {"instances": 2, "storage": {"size": "20Gi"}, **spec}
    of_tool(site, "cnpg", "Cluster", "db", spec, status)
    schedule = {"schedule": f"0 {NIGHTLY}", "cluster": {"name": "db"}, "method": method}
    of_tool(site, "cnpg", "ScheduledBackup", "nightly", schedule, {"lastScheduleTime": ago(HOUR)})


def postgres_run(site, age, phase="completed", method="plugin", **status):
    status = {"phase": phase, "startedAt": ago(age), "stoppedAt": ago(age - 60), **status}
    of_tool(
        site,
        "cnpg",
        "Backup",
        f"nightly-{10**10 - age}",
        {"cluster": {"name": "db"}, "method": method},
        status,
        age,
    )


def longhorn(site, *, last=HOUR, task="backup", url="nfs://nas:/backups", state="attached", group="default"):
    place = {"namespace": "longhorn-system"}
    of_tool(site, "longhorn", "BackupTarget", "default", {"backupTargetURL": url}, **place)
    job = {"task": task, "cron": NIGHTLY, "groups": ["default"]}
    of_tool(site, "longhorn", "RecurringJob", "nightly", job, {"executionCount": 90}, **place)
    status = {
        "state": state,
        "lastBackupAt": ago(last) if last else "",
        "kubernetesStatus": {"namespace": site.name, "pvcName": "data", "pvName": "pv-data"},
    }
    labels = {f"recurring-job-group.longhorn.io/{group}": "enabled"}
    of_tool(site, "longhorn", "Volume", "pv-data", {"numberOfReplicas": 3}, status, labels=labels, **place)
