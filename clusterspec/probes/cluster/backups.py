"""Inspects the backups of etcd and Vault: their CronJobs, their snapshot files, and a restored etcd.

Functions raise CannotObserve if the data cannot be read.
"""

import shlex
from dataclasses import dataclass, field
from datetime import UTC, datetime

from cronsim import CronSim, CronSimError

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, parse_json_object
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.status import parse_timestamp
from clusterspec.core.text import take_start
from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.cluster.kubeapi import Api
lazy from clusterspec.probes.vantage import Vantage

SNAPSHOT_DIR = "/snapshots"
"""The folder of the snapshots in the pods of the CronJobs. File names sort by time."""
_HOSTNAME_LABEL = "kubernetes.io/hostname"
_CRON_MACROS = {
    "@hourly": "0 * * * *",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *",
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
}
RESTORED_ETCD_URL = "http://127.0.0.1:12379"
"""The client URL of a restored etcd, in its pod."""


@dataclass(frozen=True, slots=True)
class Snapshot:
    """A snapshot file. `size` is in bytes, and `taken` is the modification time in UTC."""

    file: str
    size: int
    taken: datetime = field(compare=False)

    def __str__(self) -> str:
        return f"{self.file} of {self.taken:%Y-%m-%d %H:%M:%S}, {self.size} bytes"


@dataclass(frozen=True, slots=True)
class Revision:
    """The revision of an etcd database or snapshot. A database that was never written to is at revision 1."""

    number: int

    @property
    def empty(self) -> bool:
        """Whether no key was ever written."""
        return self.number <= 1

    def __str__(self) -> str:
        return str(self.number)


class NotRestored(CannotObserve):
    """A snapshot could not be restored."""


@dataclass(frozen=True, slots=True)
class CronJob:
    """The state of a CronJob. `last` is the time of its last success in UTC, or None if it never succeeded."""

    schedule: str
    suspended: bool
    last: datetime | None = None

    def __str__(self) -> str:
        last = f"last succeeded at {self.last:%Y-%m-%d %H:%M:%S}" if self.last else "never succeeded"
        return f"schedule {self.schedule!r}{', suspended' if self.suspended else ''}, {last}"

    def next_run(self, after: datetime) -> datetime | None:
        """Return the first scheduled time after `after`; None if the schedule is invalid or never matches."""
        try:
            return next(CronSim(_CRON_MACROS.get(self.schedule, self.schedule), after), None)
        except CronSimError:
            return None


@dataclass(frozen=True, slots=True)
class Folder:
    """The node and the directory on that node that back a hostPath or local volume."""

    node: str
    path: str

    def __str__(self) -> str:
        return f"{self.path} on {self.node}"


@dataclass(frozen=True, slots=True)
class Job:
    """The pod counts of a Job. `over` is the reason why the Job has failed permanently; "" if it has not."""

    name: str
    succeeded: int = 0
    failed: int = 0
    over: str = ""

    def __str__(self) -> str:
        over = f", given up ({self.over})" if self.over else ""
        return f"{self.name}: {self.succeeded} succeeded, {self.failed} failed{over}"


def get_cron_job(api: Api, namespace: str, name: str) -> CronJob | None:
    """Return a CronJob; None if it does not exist."""
    path = f"/apis/batch/v1/namespaces/{namespace}/cronjobs/{name}"
    manifest = api.get(f"CronJob {namespace}/{name}", path, optional=True)
    if manifest is None:
        return None
    spec = get_mapping(manifest, "spec")
    return CronJob(
        str(spec.get("schedule", "")),
        bool(spec.get("suspend")),
        parse_timestamp(get_mapping(manifest, "status").get("lastSuccessfulTime")),
    )


def find_snapshot_dir(api: Api, namespace: str, name: str) -> Folder | None:
    """Return the node directory of the volume that a CronJob mounts at `SNAPSHOT_DIR`; None if it is not node-local.

    Raises:
        CannotObserve: The API request failed, or the CronJob or its volume does not exist.

    """
    description = f"CronJob {namespace}/{name}"
    path = f"/apis/batch/v1/namespaces/{namespace}/cronjobs/{name}"
    manifest = api.get(description, path) or {}
    pod = get_mapping(manifest, "spec", "jobTemplate", "spec", "template", "spec")
    mounts = (
        mount for container in get_list(pod, "containers") for mount in get_list(container, "volumeMounts")
    )
    names = {mount["name"] for mount in mounts if mount["mountPath"] == SNAPSHOT_DIR}
    volumes = (volume for volume in get_list(pod, "volumes") if volume["name"] in names)
    pvc_names = {get_mapping(volume, "persistentVolumeClaim").get("claimName") for volume in volumes}
    if pvc_names == {None}:  # a volume without a PVC, such as NFS
        return None
    for item in api.list("the volumes", "/api/v1/persistentvolumes"):
        spec = get_mapping(item, "spec")
        owner = get_mapping(spec, "claimRef")
        source = get_mapping(spec, "hostPath") or get_mapping(spec, "local")
        if owner.get("namespace") == namespace and owner.get("name") in pvc_names:
            nodes = _get_affinity_nodes(spec)
            return Folder(nodes[0], source["path"]) if source and nodes else None
    raise CannotObserve(description, api.vantage.name, f"the CronJob has no bound volume at {SNAPSHOT_DIR}")


def _get_affinity_nodes(volume: JsonObject) -> list[str]:
    terms = get_list(volume, "nodeAffinity", "required", "nodeSelectorTerms")
    expressions = (expression for term in terms for expression in get_list(term, "matchExpressions"))
    return [
        name
        for expression in expressions
        if expression.get("key") == _HOSTNAME_LABEL
        for name in expression.get("values") or ()
    ]


def get_job(api: Api, namespace: str, name: str) -> Job:
    """Return the state of a Job. Raises CannotObserve if it cannot be read or does not exist."""
    manifest = api.get(f"Job {namespace}/{name}", f"/apis/batch/v1/namespaces/{namespace}/jobs/{name}") or {}
    status = get_mapping(manifest, "status")
    failed = get_condition(manifest, "Failed")
    failure_reason = (
        str(failed.get("message") or failed.get("reason")) if failed.get("status") == "True" else ""
    )
    return Job(name, status.get("succeeded", 0), status.get("failed", 0), failure_reason)


def list_snapshots_in_pod(pod: Vantage, where: str = SNAPSHOT_DIR) -> tuple[Snapshot, ...]:
    """Return the finished snapshots in a folder of a pod, the newest last."""
    script = f'cd {where} && for file in *; do case "$file" in *.db|*.snap) stat -c "%n %s %Y" "$file";; esac; done'
    text = _run_command(pod, "the snapshots", "/bin/sh", "-c", script)
    try:
        return tuple(
            Snapshot(f"{where}/{name}", int(size), datetime.fromtimestamp(int(modified_at), UTC))
            for name, size, modified_at in sorted(line.split() for line in text.splitlines())
        )
    except ValueError as error:
        raise CannotObserve("the snapshots", pod.name, str(error)) from error


def list_snapshots_on_node(node: Vantage, path: str) -> tuple[Snapshot, ...]:
    """Return the finished snapshots in a directory of a node. `node` must run in the host's PID namespace."""
    # The root of PID 1 is the node's file system.
    return list_snapshots_in_pod(node, f"/proc/1/root{path}")


def etcd_snapshot_revision(pod: Vantage, snapshot: Snapshot) -> Revision:
    """Return the revision in a snapshot file of etcd."""
    argv = ("etcdutl", "snapshot", "status", snapshot.file, "--write-out=json")
    return _read_revision(pod, "the snapshot's revision", argv)


def etcd_revision(pod: Vantage) -> Revision:
    """Return the revision of the etcd in a pod. Raises CannotObserve until etcd responds."""
    argv = ("etcdctl", f"--endpoints={RESTORED_ETCD_URL}", "get", "/", "--limit=1", "--write-out=json")
    return _read_revision(pod, "etcd's revision", argv, "header")


def etcd_value(pod: Vantage, key: str) -> str:
    """Return a key's value from the restored etcd in a pod, as raw protobuf text; "" if the key is missing."""
    argv = ("etcdctl", f"--endpoints={RESTORED_ETCD_URL}", "get", key, "--print-value-only")
    return _run_command(pod, f"etcd's {key}", *argv).strip()


def _read_revision(pod: Vantage, description: str, argv: tuple[str, ...], *key_path: str) -> Revision:
    """Run a command and return the `revision` field that its JSON output has under `key_path`."""
    text = _run_command(pod, description, *argv)
    revision = get_mapping(parse_json_object(text.encode()) or {}, *key_path).get("revision")
    if not revision:
        raise CannotObserve(
            description, pod.name, f"there is no revision in the output {take_start(text, 100)!r}"
        )
    return Revision(int(revision))


def _run_command(pod: Vantage, description: str, *argv: str) -> str:
    process = pod.run(argv, timeout=60.0)
    if process.returncode:
        reason = process.stderr.strip() or f"`{shlex.join(argv)}` exited with {process.returncode}"
        raise CannotObserve(description, pod.name, reason)
    return process.stdout
