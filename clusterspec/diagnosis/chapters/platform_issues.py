"""Known causes of failed image pulls and missing backups."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from clusterspec.diagnosis.chapters.platform import Snapshot
from clusterspec.diagnosis.known_issue import Evidence, KnownIssue, contradicted, either, on
from clusterspec.diagnosis.snapshot import value_or
from clusterspec.probes.cluster.backups import CronJob, NotRestored, Revision
from clusterspec.probes.cluster.backups import Snapshot as Backup
from clusterspec.probes.nodes.mirrors import Mirror

_OVERDUE = timedelta(hours=25)
"""A day, and an hour for the job to finish."""


def _mirrors(snapshot: Snapshot) -> Iterator[tuple[Mirror, ...]]:
    """Yield the mirrors of each node that answered."""
    for each in value_or(snapshot.mirrors, {}).values():
        yield value_or(each, ())


def _skipped(snapshot: Snapshot) -> bool:
    """A node has no mirror for a registry that is to be mirrored."""
    wanted = set(value_or(snapshot.mirrored, ()))
    nodes = [each for each in value_or(snapshot.mirrors, {}).values() if isinstance(each, tuple)]
    return any(wanted - {one.registry for one in node if len(one.endpoints) > 1} for node in nodes)


def _without_fallback(snapshot: Snapshot) -> bool:
    """All endpoints of a mirror are on the same host."""
    every = (one for node in _mirrors(snapshot) for one in node if len(one.endpoints) > 1)
    return any(len(set(one.hosts)) == 1 for one in every)


def _registry_absent(snapshot: Snapshot) -> bool:
    return any(each.kind == "Deployment" and each.ready == 0 for each in value_or(snapshot.registry, ()))


def _overdue(snapshot: Snapshot) -> bool:
    """A CronJob for snapshots is missing or suspended, or has not succeeded recently."""
    at, jobs = value_or(snapshot.at, None), value_or(snapshot.jobs, {}).values()
    return at is not None and any(
        each is None or each.suspended or each.last is None or at - each.last > _OVERDUE for each in jobs
    )


def _useless(evidence: Evidence) -> bool:
    """A snapshot is empty, or could not be restored."""
    empty = any(not each.size for each in evidence.facts(Backup))
    of_nothing = any(each.empty for each in evidence.facts(Revision))
    return empty or of_nothing or bool(evidence.facts(NotRestored))


def _rare(evidence: Evidence) -> bool:
    """A CronJob that the scenario observed does not run within a day."""
    snapshot = evidence.snapshot(Snapshot)
    at = value_or(snapshot.at, None) if snapshot else None
    following = [each.next_run(at) for each in evidence.facts(CronJob)] if at else []
    return at is not None and any(each is None or each - at > _OVERDUE for each in following)


KNOWN_ISSUES = (
    KnownIssue(
        slug="registry-down",
        symptom='Image pulls are slow, or public registries answer "429 Too Many Requests".',
        cause="The registry cache has no ready pod.",
        remediation="Scale it up, and check its volume.",
        matches=on(Snapshot, _registry_absent),
        about=("platform/*", "networking/*"),
        reproduce="clusterspec lab run --profile conformance --fault registry_down",
    ),
    KnownIssue(
        slug="mirror-skipped",
        symptom="The cache lacks the images that a node pulls.",
        cause="The node's configuration has no mirror for the registry.",
        remediation="Configure the mirror for each registry on every node.",
        matches=on(Snapshot, _skipped),
        about=("platform/cache_down",),
        reproduce="clusterspec lab run --profile conformance --fault registry_mirror_skipped",
    ),
    KnownIssue(
        slug="mirror-without-fallback",
        symptom="After a power cut no image can be pulled, not even that of the cache.",
        cause="The node's registry mirror has no endpoint besides the cache.",
        remediation="Configure the upstream registry as the last endpoint.",
        matches=either(contradicted, on(Snapshot, _without_fallback)),
        about=("decision-mirrors-fall-back", "platform/*"),
        reproduce="clusterspec lab run --profile conformance --fault mirror_without_upstream",
    ),
    KnownIssue(
        slug="backup-overdue",
        symptom="The newest snapshot is more than a day old.",
        cause="The CronJob is suspended, fails, or was never scheduled.",
        remediation="Read the log of its last Job, and run it by hand.",
        matches=on(Snapshot, _overdue),
        reproduce="clusterspec lab run --profile conformance --fault backups_overdue",
    ),
    KnownIssue(
        slug="backup-useless",
        symptom="Every night there is a new snapshot, but none can be restored.",
        cause="The snapshots are truncated, empty, or of another server.",
        remediation="Repair the CronJob, and test a restore after each change to it.",
        matches=_useless,
        reproduce="clusterspec lab run --profile disruptive --fault snapshots_empty",
    ),
    KnownIssue(
        slug="backup-schedule-rare",
        symptom="The last snapshot is recent, but none follows for weeks.",
        cause="The schedule of the CronJob was changed.",
        remediation="Restore a daily schedule.",
        matches=_rare,
        reproduce="clusterspec lab run --profile conformance --fault backups_rare",
    ),
)


# Former names.
INCIDENTS = KNOWN_ISSUES
