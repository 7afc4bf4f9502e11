"""Propose the smallest edit that breaks a cycle. Each candidate is simulated, so advice never adds a deadlock.

Suppose that a Deployment (the "user") waits for a Secret (the "provider") that a later stage applies. The candidates
remove a link such as ``dependsOn``, move the Secret to the Deployment's stage, move the Deployment to the Secret's
stage, or move the Deployment to a new Kustomization (a "split"). Each lists the needs that the graph would then have.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from clusterspec.bootstrap.repository.simulation.argo import SKIP_DRY_RUN
from clusterspec.bootstrap.repository.simulation.steps import (
    CRD,
    Link,
    Member,
    Need,
    Needs,
    Stage,
    Step,
    after,
    find_blocked,
)
from clusterspec.core.text import join_with_and

Chain = Sequence[tuple[Step, Need]]
"""A cycle: each step waits for the next through its need, and the last waits for the first."""
_MAX_NAMES = 3
_LAST_RESORT = 10_000
"""The size of an edit that stops waiting: it is short, but gives up a guarantee."""
_STATEFUL_KINDS = ("Cluster", "HelmRelease", "Namespace", "PersistentVolumeClaim", "StatefulSet", "Terraform")
_STATEFUL_SIZE = 10
"""The size of moving an object that loses data if its former Kustomization prunes it."""
_INHERITED_SETTINGS = ("decryption", "postBuild", "targetNamespace")


@dataclass(frozen=True, slots=True)
class Edit:
    """A change to the repository.

    ``text`` describes the result as a noun phrase, and ``changes`` has the new needs of the affected steps. ``size``
    ranks the edits: the number of objects whose order changes, plus penalties for risky or elaborate edits.
    """

    text: str
    size: int
    changes: Needs


def find_smallest_edit(graph: Needs, chain: Chain) -> Edit | None:
    """Return the smallest edit after which nothing is blocked, or None if one edit is not enough."""
    candidates = sorted(
        (*_list_removals(graph, chain), *_list_moves(graph, chain)), key=lambda edit: edit.size
    )
    return next((edit for edit in candidates if not find_blocked({**graph, **edit.changes})), None)


def _list_removals(graph: Needs, chain: Chain) -> Iterator[Edit]:
    """Yield the edits that drop a need: a dependsOn entry, a health check, `wait`, or a Namespace from a chart."""
    for step, need in chain:
        others = {step: tuple(other for other in graph[step] if other is not need)}
        if need.link is Link.DEPENDS_ON and step.stage:
            text = f"no dependsOn entry for {need.options[0].subject} in {step.subject} ({need.place})"
            yield Edit(text, 1 if need.member else len(step.stage.members), others)
        elif need.target and need.target.kind == "Namespace" and need.options[0].subject != str(need.target):
            # Only a chart creates the Namespace, so there is no manifest to move.
            remaining = tuple(other for other in graph[step] if other.target != need.target)
            where = step.stage.name if step.stage else step.subject
            yield Edit(f"a manifest for {need.target} in {where}", 1, {step: remaining})
        elif need.link is Link.REFERENCE and need.member and need.options[0] is step is need.member.installed:
            yield Edit(f"{need.target} as a pre-install hook with a lower weight than its user's", 1, others)
        elif need.link is Link.REFERENCE and not need.member:  # a Kustomization's key, variables or source
            text = f"{need.target} created before the bootstrap, and listed in `provided`"
            yield Edit(text, _LAST_RESORT, others)
        elif need.link is Link.HEALTH_CHECK:
            yield Edit(f"no such health check in {step.subject} ({need.place})", _LAST_RESORT, others)
        elif need.link is Link.WAITS_FOR and need.place and step.stage and step.stage.is_flux:
            # Without `wait`, healthChecks would take effect, and these are not in the graph.
            checks = " and no healthChecks" if step.stage.object.get("spec", "healthChecks") else ""
            unwaited = tuple(other for other in graph[step] if other.link is not Link.WAITS_FOR)
            yield Edit(
                f"no `wait: true`{checks} in {step.subject} ({need.place})", _LAST_RESORT, {step: unwaited}
            )


def _list_moves(graph: Needs, chain: Chain) -> Iterator[Edit]:
    """Yield the edits that move a provider before the objects that need it (its "users"), or the users after it."""
    providers = [need.member for _, need in chain if need.link is Link.APPLIED_BY and need.member]
    for step, need in chain:
        if not (user := need.member) or need.link is Link.APPLIED_BY:
            continue
        related_needs = [need]
        if need.link is Link.ADMISSION:  # all of a step's users of one CRD or Namespace move together
            related_needs = [other for other in graph[step] if other.target == need.target]
        users = list(dict.fromkeys(other.member for other in related_needs if other.member))
        if step is user.stage.application:  # Argo CD's dry run is blocked
            yield from _propose_skip_dry_run(graph, step, users, providers)
            continue
        for provider in (
            member for member in providers if member.stage.application is user.stage.application
        ):
            if provider.stage is not user.stage:
                moved = _with_requirements(graph, provider)
                # An ordinary object would have to become a hook, which Argo CD recreates in every sync.
                if user.stage.wave[0] == "Sync":
                    yield from _propose_move(graph, moved, user.stage)
                yield from _propose_move(graph, users, provider.stage)
            if user.stage.is_flux:
                yield from _propose_split(graph, users, provider.stage)
        if user.stage.is_flux:
            yield from _propose_split(graph, users, None)


def _with_requirements(graph: Needs, provider: Member) -> list[Member]:
    """Return an object and the objects of its stage that it needs, such as the store of an ExternalSecret."""
    by_step = {
        step: member
        for member in provider.stage.members
        for step in (member.exists, member.installed, member.ready, member.written)
    }
    members = [provider]
    for member in members:  # The list grows during the loop.
        for need in (*graph[member.installed], *graph[member.ready]):
            if (required := by_step.get(need.options[0])) and required not in members:
                members.append(required)
    return members


def _propose_move(graph: Needs, members: list[Member], stage: Stage, description: str = "") -> Iterator[Edit]:
    """Yield the edit that moves objects of one stage to ``stage``. Only a new stage has a ``description``."""
    source = members[0].stage
    # A chart is not one manifest, and a Kustomization keeps its place so that its dependents find it.
    if any(
        member.object.kind == "Kustomization" or (member.releases and not source.is_flux)
        for member in members
    ):
        return
    # The destination takes over the objects' CRD and Namespace needs, applies them, and perhaps waits for them.
    changes = {step: graph[step] for step in (stage.applied, stage.ready)}
    for step in (source.applied, source.ready):
        changes[step] = tuple(need for need in graph[step] if need.member not in members)
    changes[stage.applied] += tuple(need for need in graph[source.applied] if need.member in members)
    for member in members:
        changes[member.exists] = tuple(
            replace(need, options=(stage.get_apply_step(member.object),))
            if need.link is Link.APPLIED_BY
            else need
            for need in graph[member.exists]
        )
        if stage.waits:
            changes[stage.ready] += (Need(Link.WAITS_FOR, (member.ready,), member=member),)
    text = f"{_format_members(members)} in {_describe_destination(source, stage, description)}"
    is_stateful = source.is_flux and any(member.object.kind in _STATEFUL_KINDS for member in members)
    yield Edit(text, len(members) + (_STATEFUL_SIZE if is_stateful else 0), changes)


def _describe_destination(source: Stage, stage: Stage, new_description: str) -> str:
    if not stage.is_flux:
        phase, wave = stage.wave
        hook = "" if phase == source.wave[0] else f" with `argocd.argoproj.io/hook: {phase}`"
        return f"sync wave {wave}{hook}"
    settings = [key for key in _INHERITED_SETTINGS if source.object.get("spec", key)]
    if not new_description:
        settings = [
            key for key in settings if source.object.get("spec", key) != stage.object.get("spec", key)
        ]
    inherited = f", with the same {join_with_and(settings)} as now" if settings else ""
    return f"{new_description or stage.name}{inherited}"


def _propose_split(graph: Needs, members: list[Member], dependency: Stage | None) -> Iterator[Edit]:
    """Yield the edit that moves objects to a new Kustomization, defined next to their current Kustomization."""
    source = members[0].stage
    stage = Stage("a new Kustomization", source.object, waits=False)
    stage.started.needs += (need for need in graph[source.started] if need.link is not Link.DEPENDS_ON)
    description = f"{stage.name} without dependsOn"
    if dependency:
        stage.started.needs.append(after(dependency.ready))
        description = f"{stage.name} that depends on {dependency.name}"
    added = {step: tuple(step.needs) for step in (stage.started, stage.applied, stage.ready)}
    parent = source.parent or source
    for edit in _propose_move({**graph, **added}, members, stage, description):
        changes = {**added, **edit.changes}
        changes[stage.started] += (after(parent.applied),)
        if parent.waits:
            changes[parent.ready] = (*changes.get(parent.ready, graph[parent.ready]), after(stage.ready))
        # Prefer an existing Kustomization, and then an explicit order to retries.
        yield Edit(edit.text, edit.size + (1 if dependency else 2), changes)


def _propose_skip_dry_run(
    graph: Needs, sync: Step, users: list[Member], providers: list[Member]
) -> Iterator[Edit]:
    remaining = tuple(
        need for need in graph[sync] if not (need.member in users and need.target and need.target.kind == CRD)
    )
    option = f"`argocd.argoproj.io/sync-options: {SKIP_DRY_RUN}`"
    yield Edit(f"the annotation {option} on {_format_members(users)}", len(users), {sync: remaining})
    if len({user.stage for user in users}) != 1:
        return
    for provider in providers:
        if provider.stage.application is sync and provider.stage is not users[0].stage:
            for edit in _propose_move(graph, users, provider.stage):
                text = f"{edit.text}, annotated with {option}"
                yield Edit(text, edit.size + 1, {**edit.changes, sync: remaining})


def _format_members(members: list[Member]) -> str:
    names = [f"{member.name} ({member.object.at('kind')})" for member in members]
    if len(names) > _MAX_NAMES:
        return f"{', '.join(names[:_MAX_NAMES])} and {len(names) - _MAX_NAMES} more"
    return join_with_and(names)
