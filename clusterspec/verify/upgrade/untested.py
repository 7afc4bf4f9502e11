"""Finds the changed parts that an upgrade test has no evidence for, and whether the user does without it."""

from collections.abc import Collection, Iterator
from fnmatch import fnmatchcase

from clusterspec.bootstrap.throwaway.planning.revisions import Revisions
from clusterspec.reports.record.model import Item, Verdict
from clusterspec.target.inventory.throwaway import Throwaway
from clusterspec.verify.upgrade.parts import Parts
from clusterspec.verify.verdicts.coverage import Coverage


def list_untested(
    revisions: Revisions, parts: Parts, settings: Throwaway, replaced: Collection[str], coverage: Coverage
) -> Iterator[Item]:
    """Yield an item for each such part. A placeholder has run instead of each workload in `replaced`."""
    reasons = dict(revisions.untested)
    for workload in sorted(replaced):
        for part in parts.find_owners(workload):
            reasons.setdefault(part, f"a placeholder ran instead of {workload}")
    for entry in coverage.objects:
        if entry.level == "not-run" and not entry.is_derived and not parts.is_deleted(entry.object):
            for part in parts.find_owners(entry.object) & {*revisions.changed}:
                reasons.setdefault(part, f"{entry.object}: {entry.detail}")
    for part, reason in reasons.items():
        if part in settings.untested or _is_skipped(part, revisions, parts, settings.skip):
            yield Item(part, Verdict.UNSUPPORTED, reason)
        elif part not in revisions.removed:
            yield Item(part, Verdict.NOT_RUN, reason, settings.advise_untested([part]))


def _is_skipped(part: str, revisions: Revisions, parts: Parts, patterns: Collection[str]) -> bool:
    """Whether `throwaway.skip` leaves out the part, its workloads, or all of its edited objects."""
    applications = [application for application in revisions.new.applications if application.name == part]
    groups = [
        {part},
        parts.list_edited(part),
        *({application.unit} for application in applications),
        *(application.workloads for application in applications),
    ]
    return any(
        names and all(any(fnmatchcase(name, pattern) for pattern in patterns) for name in names)
        for names in groups
    )
