"""Waits until a cluster has settled after a change, or until the change cannot succeed."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta

from clusterspec import text
from clusterspec.changes import Fingerprint, revisions
from clusterspec.findings import catalogue as findings_catalogue
from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.health import analysis
from clusterspec.health.causes import walk
from clusterspec.health.fields import Pods
from clusterspec.health.pods import restarts
from clusterspec.health.scenarios import verdicts
from clusterspec.health.settings.acceptance import Acceptance
from clusterspec.health.snapshot import Snapshot
from clusterspec.kube import argocd
from clusterspec.kube.gitops import commit_of
from clusterspec.kube.rollouts import KINDS, RolloutStatus
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import SILENT, SYSTEM, Clock, NeverHappened, Progress, Timeouts, eventually
from clusterspec.reports.model import Cause, Scenario
from clusterspec.verify import delivery, rollouts
from clusterspec.verify.change import UNKNOWN, Change
from clusterspec.verify.comparison import Comparison
from clusterspec.verify.delivery import Delivery
from clusterspec.verify.revision import History, Target

HOLD_SECONDS = 5.0
"""The quiet period before a verdict. Controllers need a moment to restart pods after a config change."""
_LOOK_SECONDS = 10.0
"""The minimum interval between full snapshots while a sync or rollout is in progress."""
_RETRY_SECONDS = 20.0
"""How long a new failure may recover. The kubelet restarts a container twice more in this time."""
_LASTING_SECONDS = 60.0
_RESTART_SECONDS = 30.0
_LONGEST_GRACE_SECONDS = 300.0
"""Rules with a longer grace period concern schedules rather than startup, and are not waited for."""
_MOVING = frozenset({"under way", "waiting", "syncing"})
_APPLIERS = frozenset({"Kustomization", *argocd.KINDS})

Pending = Mapping[str, str]
"""The reason to keep waiting, by object name."""


@dataclass(frozen=True, slots=True)
class Cluster:
    """Two ways to read a cluster: ``poll`` lists GitOps objects and workloads, ``take`` lists everything."""

    poll: Callable[[], Snapshot]
    take: Callable[[], tuple[Snapshot, Fingerprint]]


@dataclass(frozen=True, slots=True)
class Look:
    """A full snapshot of the cluster with its evaluation.

    Attributes:
        pending: the objects that are still in progress.
        stuck: the objects that will not finish because they have failed.
        is_final: nothing is pending, or there is a new problem that waiting cannot resolve.

    """

    snapshot: Snapshot
    comparison: Comparison
    scenarios: tuple[Scenario, ...]
    pending: Pending = field(default_factory=dict[str, str])
    stuck: frozenset[Ref] = frozenset()
    deliveries: tuple[Delivery, ...] = ()
    is_final: bool = False
    change: Change = UNKNOWN


@dataclass(frozen=True, slots=True)
class _State:
    pending: Pending
    is_final: bool = False

    def __str__(self) -> str:
        shown = [f"{name}: {why}" for name, why in self.pending.items()]
        more = f" (and {len(shown) - 1} more)" if len(shown) > 1 else ""
        if self.is_final:
            return "finished waiting"
        return f"{shown[0]}{more}" if shown else "nothing is in progress; confirming that the cluster is stable"


class Watch:
    """Waits for the cluster to settle after one change.

    ``compare`` compares a snapshot with the baseline run. With ``any_start``, every starting workload is waited for,
    and not only those that the change affects. Without a target, ``history`` finds the commits made since the
    baseline.
    """

    def __init__(
        self,
        cluster: Cluster,
        target: Target | None,
        compare: Callable[[Snapshot, Fingerprint], Comparison],
        accepted: Sequence[Acceptance] = (),
        *,
        any_start: bool = False,
        clock: Clock = SYSTEM,
        history: History | None = None,
    ) -> None:
        self._cluster, self._target, self._compare, self._accepted = cluster, target, compare, accepted
        self._any_start, self._clock = any_start, clock
        self._look: Look | None = None
        self._history, self._change, self._deadline = history, Change(), 0.0
        self._observed_at = 0.0
        self._progress: object = None
        self._quiet_since = 0.0
        self._fetched_at: float | None = None
        self._moved_at: dict[str, float] = {}
        self._failed_at: dict[str, float] = {}

    def settle(
        self, seconds: float, progress: Progress = SILENT, meanwhile: Callable[[], object] | None = None
    ) -> Look:
        """Wait, and return the last observation, which is not final after a timeout. Raises CannotObserve.

        ``meanwhile`` is called after the first poll, so that its duration counts towards the wait.
        """
        timeouts = Timeouts(within=seconds, every=1.0)
        self._deadline = self._clock.now() + seconds
        if meanwhile:
            with suppress(CannotObserve):  # the wait retries
                self._observe()
            meanwhile()
        with suppress(NeverHappened):
            eventually(
                self._observe,
                lambda state: state.is_final,
                expected="the cluster has settled",
                timeouts=timeouts,
                clock=self._clock,
                progress=progress,
            )
        if self._look and self._look.is_final:
            return self._look
        return self._looked(self._unfetched(self._cluster.poll()))

    def _observe(self) -> _State:
        polled, look = self._cluster.poll(), self._look
        if self._change.asked is None:
            self._begin(polled)
        if unfetched := self._unfetched(polled):
            self._look = None
            return _State(unfetched)
        now = self._clock.now()
        self._fetched_at = now if self._fetched_at is None else self._fetched_at
        moving = self._moving(polled, look.stuck if look else ())
        self._moved_at.update(dict.fromkeys(moving, now))
        if (progress := self._progress_of(polled)) != self._progress:
            self._progress, self._quiet_since = progress, now
        is_quiet = now - self._quiet_since >= HOLD_SECONDS
        age = now - (self._observed_at if look else self._fetched_at)
        was_final = bool(look and look.is_final)
        # Reading all objects is the slow part, so it is put off until its result can be the verdict.
        is_due = age >= HOLD_SECONDS and (was_final or (is_quiet and not moving))
        if not is_due and age < _LOOK_SECONDS + (0 if moving else HOLD_SECONDS):
            return _State(moving or (look.pending if look else {}))
        self._look = look = self._looked({})
        self._observed_at = self._clock.now()
        # A large cluster is never quiet; there, two consecutive snapshots must agree.
        return _State(look.pending, look.is_final and (is_quiet or was_final))

    def _progress_of(self, polled: Snapshot) -> object:
        """Return a value that changes whenever a delivery or a workload does."""
        return self._moving(polled, ()), {
            ref: (item["metadata"].get("generation"), RolloutStatus(ref.kind, item).ready)
            for ref, item in polled.objects.items()
        }

    def _begin(self, polled: Snapshot) -> None:
        """Start the change at the sources' current commits, until the baseline run is known."""
        if self._target:
            fetched = (commit for source in delivery.sources(polled) for commit in source.commits[:1])
            self._change = Change.up_to(self._target.commit, self._target.history, fetched)
        self._change.asked = polled.taken

    def _learn(self, snapshot: Snapshot, comparison: Comparison) -> None:
        """Extend the change back to the baseline run. Without a target, end it at the newly fetched commit."""
        first, revisions_before = self._change, comparison.before.revisions if comparison.before else ()
        tried = {commit_of(found.attempted) for found in revisions_before} - {""}
        if tried and self._history and not self._target:
            self._target = Target.fetched(delivery.sources(snapshot), self._history, tried)
        if tried and self._target and (first.comparison is None or not first.commit):
            self._change = Change.up_to(self._target.commit, self._target.history, tried)
        self._change.comparison, self._change.asked = comparison, first.asked

    def _unfetched(self, polled: Snapshot) -> Pending:
        """Return the sources to wait for until one has the commit. Slower sources then delay their consumers."""
        sources, target = delivery.sources(polled), self._target
        if target is None or any(one.has_failed or any(map(target.is_in, one.commits)) for one in sources):
            return {}
        own = [one for one in sources if one.commits and target.history.resolved(one.commits[0])]
        return {
            source.name: f"it is at {source.revision}, and has not fetched {delivery.short(target.commit)} yet"
            for source in own or sources
            if not source.is_suspended
        }

    def _deliveries(self, snapshot: Snapshot, stuck: Collection[Ref]) -> list[Delivery]:
        found = delivery.deliveries(
            snapshot, self._target.is_in if self._target else None, stuck, self._change
        )
        end = snapshot.taken + timedelta(seconds=self._deadline - self._clock.now())
        return [
            replace(
                one, stage="held", why=f"{one.why}; it reconciles again at {text.shown_time(one.due.isoformat())}"
            )
            if one.stage == "behind" and one.due and one.due > end
            else one
            for one in found
        ]

    def _moving(
        self, snapshot: Snapshot, stuck: Collection[Ref], *, is_fetched: bool = True
    ) -> dict[str, str]:
        return {
            **{
                str(found.object): found.why
                for found in self._deliveries(snapshot, stuck)
                if (found.stage in _MOVING and (found.stage != "syncing" or found.object not in stuck))
                or (found.stage == "behind" and found.may_be_concerned and is_fetched)
            },
            **{str(ref): why for ref, why in rollouts.unfinished(snapshot) if ref not in stuck},
        }

    def _looked(self, unfetched: Pending) -> Look:
        snapshot, fingerprint = self._cluster.take()
        comparison = self._compare(snapshot, fingerprint)
        self._learn(snapshot, comparison)
        scenarios = verdicts.scenarios(snapshot, self._accepted, datetime.now(UTC).date())
        stuck = _stuck(snapshot)
        starting = ((ref, why) for ref, why in _starting(snapshot) if ref not in stuck)
        pending = {
            **unfetched,
            **{str(ref): why for ref, why in starting if self._any_start or comparison.touches(ref)},
            **self._moving(snapshot, stuck, is_fetched=not unfetched),
        }
        self._moved_at.update(dict.fromkeys(pending, self._clock.now()))
        pending |= self._unlisted(snapshot, comparison)
        deliveries = self._deliveries(snapshot, stuck)
        look = Look(snapshot, comparison, scenarios, pending, stuck, tuple(deliveries), change=self._change)
        problems = [cause for cause in comparison.new(scenarios) if cause.object not in pending]
        # Wait for all syncs first, because a later Kustomization may create a missing object.
        is_delivered = not unfetched and all(str(found.object) not in pending for found in deliveries)
        if is_delivered and any(_is_permanent(snapshot, cause) for cause in problems):
            return replace(look, is_final=True)
        retried = {
            cause.object: "it has failed, and is being retried"
            for cause in problems
            if self._may_mend(look, cause)
        }
        return replace(look, pending={**pending, **retried}, is_final=not (pending or retried))

    def _unlisted(self, snapshot: Snapshot, comparison: Comparison) -> Pending:
        """Return the kinds to list again, because a restarting API server makes some list requests fail."""
        now, listed_before = self._clock.now(), comparison.before.complete if comparison.before else {}
        return {
            f"the kind {kind}": f"it could not be listed: {why}"
            for kind, why in snapshot.unread.items()
            if kind in listed_before and now - self._failed_at.setdefault(kind, now) < _RETRY_SECONDS
        }

    def _may_mend(self, look: Look, cause: Cause) -> bool:
        """Whether a failure may still recover. After waiting for a dependency, back-off can last as long again."""
        now, own = self._clock.now(), {cause.object, *cause.effects}
        others_ended = max((at for name, at in self._moved_at.items() if name not in own), default=None)
        if others_ended is not None and now < 2 * others_ended - (self._fetched_at or others_ended):
            return True
        seen = now - self._failed_at.setdefault(cause.object, now)
        lasted = look.snapshot.age(cause.since) if text.moment(cause.since) else 0
        return seen < _RETRY_SECONDS and lasted < _LASTING_SECONDS


def _stuck(snapshot: Snapshot) -> frozenset[Ref]:
    """Return the objects that failed with their current spec, and the releases that wait for them."""
    failed = {finding.object for finding in walk.findings(snapshot) if _ends_a_rollout(snapshot, finding)}
    appliers = revisions.appliers(snapshot)
    releases = {appliers[ref] for ref in failed if ref in appliers}
    # Only a Kustomization's or an Application's own stage says whether it has failed at this revision.
    own = {ref for ref in failed if ref.kind not in _APPLIERS}
    return frozenset({*own, *releases, *(appliers[ref] for ref in releases if ref in appliers)})


def _ends_a_rollout(snapshot: Snapshot, finding: Finding) -> bool:
    is_failure = finding.level == "problem" and not (finding.aside or finding.suspect)
    of_itself = finding.check in {"workloads", "jobs", "conditions"} and finding.object.kind not in _APPLIERS
    return is_failure and of_itself and not rollouts.is_of_former_pods(snapshot, finding)


def _starting(snapshot: Snapshot) -> Iterator[tuple[Ref, str]]:
    """Yield unready objects within their grace period, and workloads whose containers just restarted."""
    for finding in walk.within_grace(snapshot):
        is_brief = finding.rule is None or finding.rule.grace <= _LONGEST_GRACE_SECONDS
        if is_brief and finding.level == "problem" and finding.object.kind not in _APPLIERS:
            yield finding.object, text.first_line(finding.message or finding.reason, 160)
    for pod, workload in snapshot.derived(Pods).workload.items():
        ends = (
            restarts.last_end(status)
            for status in restarts.statuses(snapshot.get(pod))
            if status.get("restartCount")
        )
        if workload.kind in KINDS and any(
            snapshot.age(end.get("finishedAt")) < _RESTART_SECONDS for end in ends
        ):
            yield workload, f"a container of pod {pod.name} has just been restarted"


def _is_permanent(snapshot: Snapshot, cause: Cause) -> bool:
    rule = findings_catalogue.rule_of(cause.reason)
    own = snapshot.derived(analysis.by_object).get(Ref.read(cause.object), ())
    # A finding about a condition has the controller's own reason, which no rule is named after.
    same = (finding for finding in own if finding.rule is rule or finding.reason == cause.reason)
    return any(finding.permanent or analysis.settled(finding) for finding in same)
