"""etcd and Vault are backed up every night."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from typing import NamedTuple

from pytest_bdd import given, parsers, scenarios, then

from clusterspec.inventory import LeftOut, Planned
from clusterspec.inventory.services import ASSUMED_BACKUPS
from clusterspec.probes.cluster import backups
from clusterspec.probes.cluster.backups import CronJob
from clusterspec.probes.kubernetes import Api
from clusterspec.steps.vocabulary.record import Recorder
from clusterspec.steps.wiring import At

scenarios("platform/backups.feature")


class Name(NamedTuple):
    """The namespace and the name of a CronJob."""

    namespace: str
    name: str

    def __str__(self) -> str:
        return "/".join(self)


@given(parsers.parse("the CronJob that takes snapshots of {store}"), target_fixture="job")
def cron_job_of(api: Api, inventory: Planned, store: str) -> Name:
    job = Name(*inventory.backups.job(store.lower()))
    _require_promised(api, inventory, store.lower(), job)
    return job


def _require_promised(api: Api, inventory: Planned, store: str, job: Name) -> None:
    """A usual name need not exist: on another platform, the name of one CronJob promises nothing about the other."""
    is_assumed = inventory.backups is ASSUMED_BACKUPS
    is_usual = job == ASSUMED_BACKUPS.job(store) and inventory.cluster.conventions is False
    if (is_assumed or is_usual) and backups.cron_job(api, *job) is None:
        raise LeftOut("[backups]" if is_assumed else f"backups.{store}")


@then(parsers.parse("it last succeeded within {hours:d} hours and is not suspended"))
def cron_job_succeeds(api: Api, record: Recorder, job: Name, hours: int) -> None:
    found = record(f"CronJob {job}", backups.cron_job(api, *job))
    assert isinstance(found, CronJob), f"there is no CronJob {job}"
    assert (found.last is not None and _recent(found.last, hours), found.suspended) == (True, False), str(
        found
    )


def _recent(when: datetime, hours: int) -> bool:
    return datetime.now(UTC) - when <= timedelta(hours=hours)


@then(parsers.parse("its node has a non-empty snapshot of the last {hours:d} hours"))
def snapshot_is_there(api: Api, at_node: At, record: Recorder, job: Name, hours: int) -> None:
    # None: the snapshots are on network storage, which no node has as a folder.
    folder = record(f"the folder of {job}", backups.folder(api, *job))
    found = record("the snapshots", folder and backups.snapshots_on(at_node(folder.node), folder.path))
    assert found is None or any(one.size and _recent(one.taken, hours) for one in found)


@then(parsers.parse("its next run is within {hours:d} hours"))
def cron_job_runs_again(api: Api, record: Recorder, job: Name, hours: int) -> None:
    found, now = record(f"CronJob {job}", backups.cron_job(api, *job)), datetime.now(UTC)
    following = found.next_run(now) if found else None
    assert following is not None and following <= now + timedelta(hours=hours), str(found)  # noqa: PT018
