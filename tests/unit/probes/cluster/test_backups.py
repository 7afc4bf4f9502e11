"""CronJobs, Jobs and snapshot files, from the API and from a pod."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any

import pytest

from clusterspec.probes.cluster import backups
from clusterspec.probes.cluster.backups import Folder, Job, Revision, Snapshot
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed

JOB: dict[str, Any] = {
    "containers": [{"name": "snapshot", "volumeMounts": [{"name": "kept", "mountPath": "/snapshots"}]}],
    "volumes": [{"name": "kept", "persistentVolumeClaim": {"claimName": "c"}}],
}


@dataclass
class Pod:
    """A vantage point where each program has a fixed exit status and output."""

    results: dict[str, tuple[int, str, str]]
    name: str = "a pod"
    asked: list[Sequence[str]] = field(default_factory=list)

    def run(self, argv: Sequence[str], *, timeout: float = 30.0, stdin: bytes | None = None) -> Completed:
        del timeout, stdin
        self.asked.append(argv)
        return Completed(tuple(argv), *self.results[argv[0]])

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> Any:
        raise NotImplementedError


@dataclass
class Cluster:
    """An API with these objects, by their paths."""

    objects: dict[str, dict[str, Any]]
    vantage: Pod = field(default_factory=lambda: Pod({}))

    def get(self, _what: str, path: str, **_options: bool) -> dict[str, Any] | None:
        return self.objects.get(path)

    def list(self, _what: str, path: str) -> list[dict[str, Any]]:
        return self.objects[path]["items"]


def test_a_cron_job_is_read_and_a_missing_one_returns_none() -> None:
    path = "/apis/batch/v1/namespaces/kube-system/cronjobs/etcd-snapshot"
    status = {"lastSuccessfulTime": "2025-12-10T08:00:00Z"}
    api: Any = Cluster({path: {"spec": {"schedule": "17 3 * * *", "suspend": True}, "status": status}})
    found = backups.get_cron_job(api, "kube-system", "etcd-snapshot")
    assert found == backups.CronJob("17 3 * * *", suspended=True, last=datetime(2025, 12, 10, 8, tzinfo=UTC))
    assert backups.get_cron_job(api, "vault", "vault-snapshot") is None


def test_a_cron_job_without_a_success_is_described_as_never_succeeded() -> None:
    api: Any = Cluster(
        {"/apis/batch/v1/namespaces/a/cronjobs/b": {"spec": {"schedule": "@daily"}, "status": {}}}
    )
    assert str(backups.get_cron_job(api, "a", "b")) == "schedule '@daily', never succeeded"


def test_job_status_has_pod_counts_and_the_failure_reason() -> None:
    status: dict[str, Any] = {"failed": 1}
    api: Any = Cluster({"/apis/batch/v1/namespaces/a/jobs/b": {"status": status}})
    assert backups.get_job(api, "a", "b") == Job("b", 0, 1)
    status["conditions"] = [{"type": "Failed", "status": "True", "reason": "BackoffLimitExceeded"}]
    assert str(backups.get_job(api, "a", "b")) == "b: 0 succeeded, 1 failed, given up (BackoffLimitExceeded)"


def test_snapshots_are_listed_oldest_first() -> None:
    pod = Pod(
        {
            "/bin/sh": (
                0,
                "etcd-20260102T000000Z.db 30 1767312000\netcd-20260101T000000Z.db 20 1767225600\n",
                "",
            )
        }
    )
    older, newer = backups.list_snapshots_in_pod(pod)
    assert older == Snapshot("/snapshots/etcd-20260101T000000Z.db", 20, datetime(2026, 1, 1, tzinfo=UTC))
    assert newer.file == "/snapshots/etcd-20260102T000000Z.db"


def test_etcd_revision_is_read_from_the_snapshot_and_from_the_server() -> None:
    header = '{"header":{"cluster_id":1,"member_id":2,"revision":6,"raft_term":2}}'
    pod = Pod({"etcdutl": (0, '{"hash":1,"revision":6,"totalKey":1}', ""), "etcdctl": (0, header, "")})
    assert backups.etcd_snapshot_revision(pod, Snapshot("/snapshots/a.db", 1, datetime.now(UTC))) == Revision(
        6
    )
    assert backups.etcd_revision(pod) == Revision(6)


@pytest.mark.parametrize(
    ("look", "result"),
    [
        (backups.etcd_revision, (1, "", "context deadline exceeded")),
        (backups.etcd_revision, (0, "what?", "")),
        (backups.list_snapshots_in_pod, (2, "", "cd: /snapshots: No such file")),
    ],
)
def test_a_failed_command_raises_cannot_observe(
    look: Callable[[Any], object], result: tuple[int, str, str]
) -> None:
    with pytest.raises(CannotObserve):
        look(Pod({"etcdctl": result, "/bin/sh": result}))


def bound(claim: str, **place: Any) -> dict[str, Any]:
    node = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["worker0"]}]}
    affinity = {"required": {"nodeSelectorTerms": [node]}}
    return {"spec": {"claimRef": {"namespace": "vault", "name": claim}, "nodeAffinity": affinity, **place}}


@pytest.mark.parametrize(
    ("volumes", "found"),
    [
        ([bound("c", hostPath={"path": "/v/c"})], Folder("worker0", "/v/c")),
        (
            [bound("d", hostPath={"path": "/v/d"}), bound("c", local={"path": "/v/c"})],
            Folder("worker0", "/v/c"),
        ),
        ([bound("c", csi={"driver": "of-another"})], None),
    ],
)
def test_snapshot_directory_is_resolved_from_the_local_volume_of_the_cron_job(
    volumes: list[dict[str, Any]], found: Folder | None
) -> None:
    path = "/apis/batch/v1/namespaces/vault/cronjobs/vault-snapshot"
    job = {"spec": {"jobTemplate": {"spec": {"template": {"spec": JOB}}}}}
    api: Any = Cluster({path: job, "/api/v1/persistentvolumes": {"items": volumes}})
    assert backups.find_snapshot_dir(api, "vault", "vault-snapshot") == found


def test_snapshot_directory_is_unknown_without_a_bound_volume() -> None:
    path = "/apis/batch/v1/namespaces/vault/cronjobs/vault-snapshot"
    job = {"spec": {"jobTemplate": {"spec": {"template": {"spec": JOB}}}}}
    api: Any = Cluster({path: job, "/api/v1/persistentvolumes": {"items": []}})
    with pytest.raises(CannotObserve, match="no bound volume"):
        backups.find_snapshot_dir(api, "vault", "vault-snapshot")


def test_snapshots_on_a_node_are_listed_through_its_root_file_system() -> None:
    node = Pod({"/bin/sh": (0, "vault-1.snap 0 1764288000\n", "")})
    (found,) = backups.list_snapshots_on_node(node, "/v/c")
    assert (found.file, found.size) == ("/proc/1/root/v/c/vault-1.snap", 0)
    assert "cd /proc/1/root/v/c &&" in node.asked[0][2]


@pytest.mark.parametrize(
    ("schedule", "following"),
    [
        ("1 3 * * *", datetime(2026, 12, 19, 3, 1, tzinfo=UTC)),
        ("@daily", datetime(2026, 12, 19, tzinfo=UTC)),
        ("0 0 1 1 *", datetime(2027, 1, 1, tzinfo=UTC)),
        ("0 0 31 2 *", None),
        ("never", None),
    ],
)
def test_the_next_run_is_computed_from_the_cron_schedule(schedule: str, following: datetime | None) -> None:
    now = datetime(2026, 12, 18, 18, tzinfo=UTC)
    assert backups.CronJob(schedule, suspended=False).next_run(now) == following
