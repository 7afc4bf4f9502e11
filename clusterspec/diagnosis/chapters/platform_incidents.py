"""Known causes of failed image pulls and missing backups."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from clusterspec.diagnosis.chapters.platform import Look
from clusterspec.diagnosis.incident import Evidence, Incident, contradicted, either, on
from clusterspec.diagnosis.look import seen
from clusterspec.probes.cluster.backups import CronJob, NotRestored, Revision, Snapshot
from clusterspec.probes.nodes.mirrors import Mirror

_OVERDUE = timedelta(hours=25)
"""A day, and an hour for the job to finish."""


def _mirrors(look: Look) -> Iterator[tuple[Mirror, ...]]:
    """Yield the mirrors of each node that answered."""
    for each in seen(look.mirrors, {}).values():
        yield seen(each, ())


def _skipped(look: Look) -> bool:
    """A node has no mirror for a registry that is to be mirrored."""
    wanted = set(seen(look.mirrored, ()))
    nodes = [each for each in seen(look.mirrors, {}).values() if isinstance(each, tuple)]
    return any(wanted - {one.registry for one in node if len(one.endpoints) > 1} for node in nodes)


def _without_fallback(look: Look) -> bool:
    """All endpoints of a mirror are on the same host."""
    every = (one for node in _mirrors(look) for one in node if len(one.endpoints) > 1)
    return any(len(set(one.hosts)) == 1 for one in every)


def _registry_absent(look: Look) -> bool:
    return any(each.kind == "Deployment" and each.ready == 0 for each in seen(look.registry, ()))


def _overdue(look: Look) -> bool:
    """A CronJob for snapshots is missing or suspended, or has not succeeded recently."""
    at, jobs = seen(look.at, None), seen(look.jobs, {}).values()
    return at is not None and any(
        each is None or each.suspended or each.last is None or at - each.last > _OVERDUE for each in jobs
    )


def _useless(evidence: Evidence) -> bool:
    """A snapshot is empty, or could not be restored."""
    empty = any(not each.size for each in evidence.facts(Snapshot))
    of_nothing = any(each.empty for each in evidence.facts(Revision))
    return empty or of_nothing or bool(evidence.facts(NotRestored))


def _rare(evidence: Evidence) -> bool:
    """A CronJob that the scenario observed does not run within a day."""
    look = evidence.look(Look)
    at = seen(look.at, None) if look else None
    following = [each.next_run(at) for each in evidence.facts(CronJob)] if at else []
    return at is not None and any(each is None or each - at > _OVERDUE for each in following)


INCIDENTS = (
    Incident(
        slug="registry-down",
        symptom='Image pulls are slow, or public registries answer "429 Too Many Requests".',
        cause="The registry cache has no ready pod.",
        cure="Scale it up, and check its volume.",
        matches=on(Look, _registry_absent),
        about=("platform/*", "networking/*"),
        reproduce="pytest -m conformance --fault registry_down",
    ),
    Incident(
        slug="mirror-skipped",
        symptom="The cache lacks the images that a node pulls.",
        cause="The node's configuration has no mirror for the registry.",
        cure="Configure the mirror for each registry on every node.",
        matches=on(Look, _skipped),
        about=("platform/cache_down",),
        reproduce="pytest -m conformance --fault registry_mirror_skipped",
    ),
    Incident(
        slug="mirror-without-fallback",
        symptom="After a power cut no image can be pulled, not even that of the cache.",
        cause="The node's registry mirror has no endpoint besides the cache.",
        cure="Configure the upstream registry as the last endpoint.",
        matches=either(contradicted, on(Look, _without_fallback)),
        about=("decision-mirrors-fall-back", "platform/*"),
        reproduce="pytest -m conformance --fault mirror_without_upstream",
    ),
    Incident(
        slug="backup-overdue",
        symptom="The newest snapshot is more than a day old.",
        cause="The CronJob is suspended, fails, or was never scheduled.",
        cure="Read the log of its last Job, and run it by hand.",
        matches=on(Look, _overdue),
        reproduce="pytest -m conformance --fault backups_overdue",
    ),
    Incident(
        slug="backup-useless",
        symptom="Every night there is a new snapshot, but none can be restored.",
        cause="The snapshots are truncated, empty, or of another server.",
        cure="Repair the CronJob, and test a restore after each change to it.",
        matches=_useless,
        reproduce="pytest -m disruptive --fault snapshots_empty",
    ),
    Incident(
        slug="backup-schedule-rare",
        symptom="The last snapshot is recent, but none follows for weeks.",
        cause="The schedule of the CronJob was changed.",
        cure="Restore a daily schedule.",
        matches=_rare,
        reproduce="pytest -m conformance --fault backups_rare",
    ),
)
