"""Steps that check that CronJobs take a snapshot of etcd and of Vault every night.

In these steps, `store` is "etcd" or "Vault".
"""

from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from typing import NamedTuple

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.core.text import format_age
from clusterspec.journeys.rules.platform import SNAPSHOT_JOB_OVERDUE, SNAPSHOT_OUTDATED
from clusterspec.journeys.rules.shared import NONE_EXISTS
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.wiring import GetNodeVantage, StopAsUnsupported
from clusterspec.probes.cluster import backups
from clusterspec.probes.cluster.backups import CronJob, Snapshot
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.inventory import Inventory, LeftOut
from clusterspec.target.inventory.services import ASSUMED_BACKUPS

scenarios("platform/backups.feature")

_NOT_ON_A_NODE = "the CronJob's snapshots cannot be inspected: they are not on a node-local PersistentVolume"


class CronJobName(NamedTuple):
    """The namespace and the name of a CronJob."""

    namespace: str
    name: str

    @property
    def ref(self) -> Ref:
        """A reference to the CronJob, for use in findings."""
        return Ref("CronJob", *self)

    def __str__(self) -> str:
        return "/".join(self)


@given(parsers.parse("the CronJob that takes snapshots of {store}"), target_fixture="job")
def cron_job_of(api: Api, inventory: Inventory, store: str) -> CronJobName:
    job = CronJobName(*inventory.backups.job(store.lower()))
    _require_configured(api, inventory, store.lower(), job)
    return job


def _require_configured(api: Api, inventory: Inventory, store: str, job: CronJobName) -> None:
    """Mark the scenario unsupported, by raising LeftOut, if a CronJob that the user never configured is missing.

    The default CronJob names come from the reference platform, and other clusters need not use them.
    """
    is_assumed = inventory.backups is ASSUMED_BACKUPS
    has_default_name = job == ASSUMED_BACKUPS.job(store) and inventory.cluster.conventions is False
    if (is_assumed or has_default_name) and backups.get_cron_job(api, *job) is None:
        raise LeftOut("[backups]" if is_assumed else f"backups.{store}")


@then(
    parsers.parse("it last succeeded within {hours:d} hours and is not suspended"), target_fixture="cron_job"
)
def cron_job_succeeds(api: Api, record: Recorder, job: CronJobName, hours: int) -> CronJob:
    cron_job = _require_cron_job(job, record(f"CronJob {job}", backups.get_cron_job(api, *job)))
    with blaming(SNAPSHOT_JOB_OVERDUE, job.ref):
        assert (cron_job.last is not None and _is_recent(cron_job.last, hours), cron_job.suspended) == (
            True,
            False,
        ), str(cron_job)
    return cron_job


def _require_cron_job(job: CronJobName, cron_job: CronJob | None) -> CronJob:
    with blaming(NONE_EXISTS, job.ref):
        assert isinstance(cron_job, CronJob), f"there is no CronJob {job}"
    return cron_job


def _is_recent(when: datetime, hours: int) -> bool:
    return datetime.now(UTC) - when <= timedelta(hours=hours)


@when("its volume is located on a node")
def require_local_volume(api: Api, unsupported: StopAsUnsupported, job: CronJobName) -> None:
    if backups.find_snapshot_dir(api, *job) is None:
        unsupported(f"{job.ref} succeeded, but {_NOT_ON_A_NODE}")


@then(parsers.parse("that node has a non-empty snapshot from the last {hours:d} hours"))
def snapshot_is_there(
    api: Api, at_node: GetNodeVantage, record: Recorder, job: CronJobName, cron_job: CronJob, hours: int
) -> None:
    snapshots = _list_snapshots(api, at_node, record, job)
    with blaming(SNAPSHOT_OUTDATED, job.ref):
        assert _has_recent(snapshots, hours), _describe_outdated(cron_job, job, snapshots)


def _list_snapshots(
    api: Api, at_node: GetNodeVantage, record: Recorder, job: CronJobName
) -> Sequence[Snapshot]:
    folder = record(f"the folder of {job}", backups.find_snapshot_dir(api, *job))
    if folder is None:
        raise CannotObserve(f"the snapshots of {job.ref}", "the nodes", _NOT_ON_A_NODE)
    return record("the snapshots", backups.list_snapshots_on_node(at_node(folder.node), folder.path))


def _has_recent(snapshots: Sequence[Snapshot], hours: int) -> bool:
    return any(snapshot.size and _is_recent(snapshot.taken, hours) for snapshot in snapshots)


def _describe_outdated(cron_job: CronJob, job: CronJobName, snapshots: Sequence[Snapshot]) -> str:
    """Describe when the CronJob last succeeded and which snapshot its folder contains."""
    now = datetime.now(UTC)
    # Compare times, not names: a wrong sort order of names can make retention delete each new snapshot.
    newest = max(snapshots, key=lambda snapshot: snapshot.taken, default=None)
    if newest is None:
        state = "its folder has no snapshot"
    else:
        state = f"its newest snapshot is {f'{format_age(newest.taken, now)} old' if newest.size else 'empty'}"
    when = f" {format_age(cron_job.last, now)} ago" if cron_job.last else ""
    return f"{job.ref} succeeded{when}, but {state}"


@then(parsers.parse("its next run is within {hours:d} hours"))
def cron_job_runs_again(api: Api, record: Recorder, job: CronJobName, hours: int) -> None:
    cron_job, now = record(f"CronJob {job}", backups.get_cron_job(api, *job)), datetime.now(UTC)
    next_run = cron_job.next_run(now) if cron_job else None
    with blaming(SNAPSHOT_JOB_OVERDUE, job.ref):
        assert next_run is not None and next_run <= now + timedelta(hours=hours), (  # noqa: PT018
            f"no run is scheduled within {hours} hours: {cron_job or 'the CronJob does not exist'}"
        )
