"""Known causes of failed image pulls and missing backups."""

from datetime import timedelta

from clusterspec.check.diagnosis.chapters.platform import Observations
from clusterspec.check.diagnosis.known_issue import (
    Evidence,
    KnownIssue,
    define_issues,
    find_in_snapshot,
    has_violation,
)
from clusterspec.check.diagnosis.snapshot import value_or
from clusterspec.probes.cluster.backups import CronJob, NotRestored, Revision
from clusterspec.probes.cluster.backups import Snapshot as Backup
from clusterspec.probes.nodes.mirrors import Mirror

_MAX_BACKUP_INTERVAL = timedelta(hours=25)
"""Maximum time between backups: one day, plus an hour for the Job to finish."""


def _get_node_mirrors(snapshot: Observations) -> dict[str, list[Mirror]]:
    """Return the mirrors of each node that responded. A lone endpoint is the registry itself, not a mirror."""
    nodes = value_or(snapshot.mirrors, {}).items()
    return {
        name: [mirror for mirror in mirrors if mirror.endpoints[1:]]
        for name, mirrors in nodes
        if isinstance(mirrors, tuple)
    }


def _find_nodes_without_mirror(snapshot: Observations) -> list[str]:
    """Return the nodes that lack a mirror for a registry that the inventory lists as mirrored."""
    expected = set(value_or(snapshot.mirrored, ()))
    return [
        name
        for name, mirrors in _get_node_mirrors(snapshot).items()
        if expected - {mirror.registry for mirror in mirrors}
    ]


def _find_nodes_without_fallback(snapshot: Observations) -> list[str]:
    """Return the nodes with a mirror whose endpoints are all on the same host."""
    return [
        name
        for name, mirrors in _get_node_mirrors(snapshot).items()
        for mirror in mirrors
        if len(set(mirror.hosts)) == 1
    ]


def _find_overdue_backups(snapshot: Observations) -> list[str]:
    """Return "etcd", "vault" or both if their backup CronJob is missing, suspended or overdue."""
    now = value_or(snapshot.at, None)
    if now is None:
        return []
    return [
        name
        for name, job in value_or(snapshot.jobs, {}).items()
        if not job or job.suspended or not job.last or now - job.last > _MAX_BACKUP_INTERVAL
    ]


def _is_backup_unusable(evidence: Evidence) -> bool:
    """Return whether a backup is empty or could not be restored."""
    empty = any(not backup.size for backup in evidence.facts(Backup))
    has_no_data = any(revision.empty for revision in evidence.facts(Revision))
    return empty or has_no_data or bool(evidence.facts(NotRestored))


def _is_schedule_too_infrequent(evidence: Evidence) -> bool:
    """Return whether a CronJob that the scenario observed is not scheduled to run in the next 25 hours."""
    snapshot = evidence.snapshot(Observations)
    now = value_or(snapshot.at, None) if snapshot else None
    if now is None:
        return False
    next_runs = [cron_job.next_run(now) for cron_job in evidence.facts(CronJob)]
    return any(next_run is None or next_run - now > _MAX_BACKUP_INTERVAL for next_run in next_runs)


KNOWN_ISSUES = define_issues(
    "CronJob of *",
    KnownIssue(
        slug="mirror-skipped",
        symptom="Images that a node pulls do not appear in the registry cache.",
        cause="The node has no mirror for a registry that the inventory lists as mirrored.",
        remediation="Configure the mirror for each registry on every node.",
        finds=find_in_snapshot(Observations, _find_nodes_without_mirror),
        object="Node *",
        about=("platform/cache_down",),
        reproduce="clusterspec lab run --profile conformance --fault registry_mirror_skipped",
    ),
    KnownIssue(
        slug="mirror-without-fallback",
        symptom="After a power outage, no image can be pulled, including the image of the registry cache itself.",
        cause="A registry mirror on the node has no fallback: all its endpoints are on the same host.",
        remediation="Add the upstream registry as the mirror's last endpoint, so that nodes can fall back to it.",
        matches=has_violation,
        finds=find_in_snapshot(Observations, _find_nodes_without_fallback),
        object="Node *",
        about=("decision-mirrors-fall-back",),
        reproduce="clusterspec lab run --profile conformance --fault mirror_without_upstream",
    ),
    KnownIssue(
        slug="backup-overdue",
        symptom="The newest backup snapshot is more than a day old.",
        cause="The backup CronJob is missing, is suspended, or has not succeeded in the last 25 hours.",
        remediation="Read the log of the CronJob's last Job, and start a backup manually.",
        finds=find_in_snapshot(Observations, _find_overdue_backups),
        reproduce="clusterspec lab run --profile conformance --fault backups_overdue",
    ),
    KnownIssue(
        slug="backup-useless",
        symptom="Every night there is a new snapshot, but none can be restored.",
        cause="A snapshot is empty or could not be restored.",
        remediation="Fix the backup CronJob so that it writes valid snapshots, and test a restore after each change.",
        matches=_is_backup_unusable,
        object="CronJob of the backups",
        reproduce="clusterspec lab run --profile disruptive --fault snapshots_empty",
    ),
    KnownIssue(
        slug="backup-schedule-rare",
        symptom="The last backup snapshot is recent, but the next one is weeks away.",
        cause="The backup CronJob is not scheduled to run in the next 25 hours.",
        remediation="Restore a daily schedule.",
        matches=_is_schedule_too_infrequent,
        object="CronJob of the backups",
        reproduce="clusterspec lab run --profile conformance --fault backups_rare",
    ),
)
