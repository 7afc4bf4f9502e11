"""Find Argo CD Applications that self-heal the same objects repeatedly although every sync succeeds."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from clusterspec.check.health.fields import quote_condition
from clusterspec.check.health.gitops.appliers import to_ref
from clusterspec.check.health.gitops.ownership_conflicts import APPLIED_TWICE
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject
from clusterspec.core.kube import argocd
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.gitops import AppliedObject
from clusterspec.core.text import join_with_and

NEVER_HEALED = Rule(
    "NeverHealed",
    summary="An Argo CD Application self-heals an object repeatedly, but the object stays OutOfSync.",
    remediation="Find the differing field, then commit its live value or add it to ignoreDifferences: `argocd app "
    "diff`",
    failing="An Application is OutOfSync after 12 self-heal attempts because a webhook rewrites a field.",
    harmless="An Application has reverted 12 manual edits and is Synced.",
    check="conditions",
    level="warning",
    needs=("Application",),
)

_MIN_CONFLICT_ATTEMPTS = 3
"""Minimum self-heal attempts for a conflict. Moving an object between Applications causes one or two."""
_MIN_FAILED_ATTEMPTS = 5
_RECENT_SECONDS = 900
"""Maximum age of the last self-heal attempt. By default Argo CD retries within five minutes."""


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report objects that several Applications overwrite, and Applications whose self-heal has no effect."""
    healing = {
        ref: argocd.Application(item)
        for kind in argocd.APPLICATION_KINDS
        for ref, item in snapshot.of(kind).items()
        if argocd.is_application(item) and _has_just_healed(snapshot, argocd.Application(item))
    }
    conflicting = set[Ref]()
    for applications, objects in _find_conflicts(healing).items():
        conflicting.update(applications)
        yield _build_conflict_finding(applications, objects, healing)
    for ref, application in healing.items():
        if (
            ref not in conflicting
            and application.attempts_to_heal >= _MIN_FAILED_ATTEMPTS
            and application.differing
        ):
            yield Finding.of(
                NEVER_HEALED,
                ref,
                f"after {application.attempts_to_heal} self-heal attempts, it is still OutOfSync because of "
                f"{join_with_and([str(to_ref(entry)) for entry in application.differing])}",
                related=map(to_ref, application.differing),
                remediation=NEVER_HEALED.remediation.replace(
                    "app diff", f"app diff {ref.namespace}/{ref.name}"
                ),
            )


def _has_just_healed(snapshot: Snapshot, application: argocd.Application) -> bool:
    operation = application.operation
    return (
        application.heals
        and application.attempts_to_heal >= _MIN_CONFLICT_ATTEMPTS
        and snapshot.age(operation.get("finishedAt") or operation.get("startedAt")) < _RECENT_SECONDS
    )


def _find_conflicts(healing: dict[Ref, argocd.Application]) -> dict[tuple[Ref, ...], list[Ref]]:
    """Return the objects that several Applications declare, keyed by those Applications."""
    declaring = defaultdict[AppliedObject, list[Ref]](list)
    for ref, application in sorted(healing.items()):
        for entry in dict.fromkeys(argocd.list_managed_objects(application.item)):
            declaring[entry].append(ref)
    conflicts = defaultdict[tuple[Ref, ...], list[Ref]](list)
    for entry, refs in declaring.items():
        # Without a SharedResourceWarning, the Applications may target different clusters.
        if len(refs) > 1 and any(
            entry in healing[ref].differing and _get_shared_resource_warning(healing[ref]) for ref in refs
        ):
            conflicts[tuple(refs)].append(to_ref(entry))
    return conflicts


def _get_shared_resource_warning(application: argocd.Application) -> JsonObject:
    return get_condition(application.item, "SharedResourceWarning")


def _build_conflict_finding(
    applications: Sequence[Ref], objects: Sequence[Ref], healing: dict[Ref, argocd.Application]
) -> Finding:
    first, *others = sorted(objects)
    warnings = [
        quote_condition(ref, warning)
        for ref in applications
        if (warning := _get_shared_resource_warning(healing[ref]))
    ]
    attempts = min(healing[ref].attempts_to_heal for ref in applications)
    return Finding.of(
        APPLIED_TWICE,
        first,
        f"{join_with_and([*map(str, applications)])} each apply it and overwrite each other, {attempts} times so far"
        + (f"; likewise {join_with_and([*map(str, others)])}" if others else ""),
        *warnings[:1],
        *(Evidence(f"resources of {ref}", str(first)) for ref in applications),
        related=(*applications, *others),
        latent=True,
    )
