"""The snapshots at Secrets, the platform's services and dependencies, and the causes that these tell apart."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from datetime import timedelta
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest

from clusterspec.check.diagnosis.causes import discover
from clusterspec.check.diagnosis.chapters import bootstrap, platform, secrets
from clusterspec.check.diagnosis.snapshot import Context, Unavailable
from clusterspec.lab.faults import context
from clusterspec.probes.cluster.backups import CronJob, NotRestored, Revision
from clusterspec.probes.outcomes import CannotObserve, TimedOut
from clusterspec.probes.secret_stores.seal import SealStatus
from clusterspec.probes.vantage import Completed
from clusterspec.target.inventory.services import Credential
from tests.unit.check.diagnosis.by_hand_platform import MISSED, NOW, PLATFORM, REFUSED, SECRETS, job
from tests.unit.check.diagnosis.test_recordings import made
from tests.unit.lab.faults.made import target


@pytest.mark.parametrize(
    ("changes", "overdue"),
    [
        ({"last": NOW - timedelta(hours=24)}, False),
        ({"last": NOW - timedelta(hours=26)}, True),
        ({"last": None}, True),
    ],
)
def test_a_backup_is_overdue_when_its_job_has_not_succeeded_for_a_day(
    changes: dict[str, object], *, overdue: bool
) -> None:
    assert discover()["backup-overdue"].matches(made([job(**changes)])) is overdue


def test_no_backup_is_reported_as_overdue_if_the_jobs_could_not_be_read() -> None:
    unseen = replace(PLATFORM, jobs=Unavailable("no API"))
    assert not discover()["backup-overdue"].matches(made([unseen], [CronJob("* * * * *", suspended=True)]))


@pytest.mark.parametrize(
    "observed", [Revision(1), NotRestored("a restored Vault", "the pod vault/drill", "no archive")]
)
def test_an_empty_or_unrestorable_backup_matches_the_backup_useless_issue(observed: object) -> None:
    assert discover()["backup-useless"].matches(made([], [observed]))


@pytest.mark.parametrize("cause", ["store-unauthenticated", "secret-not-synced", "vault-sealed"])
def test_no_vault_cause_is_matched_when_all_vault_servers_time_out(cause: str) -> None:
    servers = dict.fromkeys(("instance-0", "instance-1", "instance-2"), TimedOut(3.0))
    assert not discover()[cause].matches(
        made([replace(SECRETS, servers=servers, external_secrets=(MISSED,))])
    )
    silent = replace(SECRETS, servers=servers, stores=(REFUSED,), external_secrets=(MISSED,))
    assert not discover()[cause].matches(made([silent]))


HOSTS = '[host."https://registry.example.org"]'


@dataclass(frozen=True)
class Answers:
    """An API that answers from a table, by the path."""

    known: Mapping[str, Any]

    def get(self, what: str, path: str, *, optional: bool = False) -> Any:
        if path not in self.known and not optional:
            raise CannotObserve(what, "here", "there is none")
        return self.known.get(path)

    def list(self, _what: str, path: str, **_selectors: str) -> Any:
        return self.known.get(path, [])

    def request(self, _method: str, path: str, **_more: Any) -> Any:
        return SimpleNamespace(status=200, data=self.known.get(path, b"{}"))


def _subject(known: Mapping[str, Any], **changes: Any) -> Context:
    made = replace(context.build_context(target()), **changes)
    made.once(Context.api, lambda: cast("Any", Answers(known)))
    return made


def _named(namespace: str, name: str, **more: Any) -> dict[str, Any]:
    return {"metadata": {"namespace": namespace, "name": name}, **more}


def test_collectors_read_every_vault_server_and_the_secret_operators() -> None:
    place = "/api/v1/namespaces/vault/pods/https:instance-{}:8200/proxy/v1/sys/seal-status"
    known = {
        place.format(0): b'{"sealed": false}',
        place.format(1): b'{"sealed": true}',
        "/apis/apps/v1/deployments": [_named("kube-system", "reloader"), _named("gitea", "gitea")],
    }
    one = _subject(known)
    servers = cast("Mapping[str, Any]", secrets.COLLECTORS["servers"](one))
    assert list(servers) == ["instance-0", "instance-1", "instance-2"]
    assert list(servers.values())[:2] == [SealStatus(sealed=False), SealStatus(sealed=True)]
    assert not isinstance(servers["instance-2"], SealStatus)
    assert [str(each) for each in cast("Any", secrets.COLLECTORS["operators"](one))] == [
        "Deployment kube-system/reloader: 0 of 1 ready, 0 up to date"
    ]


def test_collecting_the_sealing_key_pair_raises_without_its_files(tmp_path: Path) -> None:
    one = _subject({})
    with pytest.raises(LookupError, match="no file for the credential sealing_certificate"):
        secrets.COLLECTORS["pair"](one)
    files = {name: Credential(file=tmp_path / name) for name in ("sealing_certificate", "sealing_key")}
    with pytest.raises(FileNotFoundError):
        secrets.COLLECTORS["pair"](replace(one, inventory=replace(one.inventory, credentials=files)))


def _run_on_node_with_mirror(argv, **_):
    output = {"ls": "docker.io", "cat": HOSTS, "test": ""}[argv[-1].split()[0]]
    return Completed((), 0, f"{output}\n--end-of-probe-- {int('/cri/' in argv[-1])}\n", "")


def test_registry_mirrors_of_other_nodes_are_collected_while_one_node_is_unreachable() -> None:
    def on_node(node: str) -> Any:
        if node == "worker0":
            raise LookupError("no probe pod is ready on worker0")
        return SimpleNamespace(name=node, run=_run_on_node_with_mirror)

    found = cast("Mapping[str, Any]", platform.COLLECTORS["mirrors"](_subject({}, on_node=on_node)))
    assert found["worker0"] == Unavailable("no probe pod is ready on worker0")
    assert [str(each) for each in found["worker1"]] == [
        "docker.io by https://registry.example.org, then https://docker.io"
    ]


def test_the_jobs_collector_reads_the_snapshot_cron_jobs() -> None:
    job_of_etcd = {"spec": {"schedule": "1 3 * * *", "suspend": True}}
    known = {"/apis/batch/v1/namespaces/kube-system/cronjobs/etcd-snapshot": job_of_etcd}
    found = platform.COLLECTORS["jobs"](_subject(known))
    assert found == {"etcd": CronJob("1 3 * * *", suspended=True), "vault": None}


def test_the_needs_collector_reads_workload_dependencies() -> None:
    pods = {"containers": [{"envFrom": [{"secretRef": {"name": "oauth"}}]}]}
    known = {
        "/apis/apps/v1/deployments": [_named("gitea", "gitea", spec={"template": {"spec": pods}})],
    }
    found = cast("Any", bootstrap.COLLECTORS["needs"](_subject(known)))
    assert found.of == {"Deployment gitea/gitea": {"Secret gitea/oauth"}}
