"""Waits until the cluster has settled after a change, or until the change cannot succeed.

This is the waiting loop of ``clusterspec verify``. The cluster has settled when no GitOps sync (a "delivery") or
rollout is in progress. A cheap poll runs every second, and a full snapshot (an "observation") decides the outcome.

`SettleWatcher._observe` first waits for a source to fetch the commit. It then takes a snapshot every 10 to 15 seconds,
or sooner once nothing has changed for `HOLD_SECONDS`. The wait ends if the snapshot has a permanent new problem, or
nothing is pending. A failed ("stuck") object is not waited for, except for a short time in which it may recover.
"""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta

from clusterspec.check.health import analysis
from clusterspec.check.health.causes import walk
from clusterspec.check.health.fields import PodIndex
from clusterspec.check.health.pods import restarts
from clusterspec.check.health.scenarios import verdicts
from clusterspec.check.health.settings.acceptance import Acceptance
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core import text
from clusterspec.core.findings import catalogue as findings_catalogue
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube import argocd
from clusterspec.core.kube.gitops import commit_of
from clusterspec.core.kube.pods import list_container_statuses
from clusterspec.core.kube.rollouts import ROLLOUT_KINDS, RolloutStatus
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import (
    NO_PROGRESS,
    SYSTEM_CLOCK,
    Clock,
    NeverHappened,
    Progress,
    Timeouts,
    eventually,
)
from clusterspec.reports.record.model import Cause, Scenario
from clusterspec.verify.changes import Fingerprint, paths, revisions
from clusterspec.verify.gitops import delivery, flux_releases, sync_progress
from clusterspec.verify.gitops.change import UNKNOWN_CHANGE, Change
from clusterspec.verify.gitops.consumers import abbreviate_sha
from clusterspec.verify.gitops.delivery import Delivery
from clusterspec.verify.gitops.revision import GitHistory, TargetCommit
from clusterspec.verify.settling import rollouts
from clusterspec.verify.verdicts import controller_outputs
from clusterspec.verify.verdicts.comparison import Comparison

HOLD_SECONDS = 5.0
"""The quiet period before a verdict. Controllers need a moment to restart pods after a config change."""
_SNAPSHOT_INTERVAL_SECONDS = 10.0
"""The minimum interval between full snapshots while a sync or rollout is in progress."""
_RETRY_SECONDS = 20.0
"""How long a new failure may recover. The kubelet restarts a container twice more in this time."""
_PERSISTENT_FAILURE_SECONDS = 60.0
_RECENT_RESTART_SECONDS = 30.0
_LONGEST_GRACE_SECONDS = 300.0
"""Rules with a longer grace period concern schedules rather than startup, and are not waited for."""
_IN_PROGRESS_STAGES = frozenset({"under way", "waiting", "syncing"})
_APPLIERS = frozenset({"Kustomization", *argocd.APPLICATION_KINDS})

Pending = Mapping[str, str]
"""The reason to keep waiting, by object name."""


@dataclass(frozen=True, slots=True)
class ClusterReader:
    """Two ways to read a cluster: ``poll`` lists GitOps objects and workloads, ``take`` lists everything."""

    poll: Callable[[], Snapshot]
    take: Callable[[], tuple[Snapshot, Fingerprint]]


@dataclass(frozen=True, slots=True)
class ClusterObservation:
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
    change: Change = UNKNOWN_CHANGE


@dataclass(frozen=True, slots=True)
class _PollState:
    pending: Pending
    is_final: bool = False
    deliveries: Sequence[Delivery] = ()

    def __str__(self) -> str:
        if self.is_final:
            return "finished waiting"
        if syncs := sync_progress.describe_syncs(self.deliveries, self.pending):
            return syncs
        if not self.pending:
            return "nothing is in progress; confirming that the cluster is stable"
        first, *others = (f"{name}: {reason}" for name, reason in self.pending.items())
        return f"{first} (and {len(others)} more)" if others else first


class SettleWatcher:
    """Waits for the cluster to settle after one change.

    ``compare`` compares a snapshot with the baseline run. With ``any_start``, every starting workload is waited for,
    and not only those that the change affects. Without a target, ``history`` finds the commits made since the
    baseline. With ``waits_for_all``, a permanent problem does not end the wait for the other objects. `pending` has
    the objects that the last poll has waited for.
    """

    def __init__(
        self,
        cluster: ClusterReader,
        target: TargetCommit | None,
        compare: Callable[[Snapshot, Fingerprint], Comparison],
        accepted: Sequence[Acceptance] = (),
        *,
        any_start: bool = False,
        clock: Clock = SYSTEM_CLOCK,
        history: GitHistory | None = None,
        waits_for_all: bool = False,
    ) -> None:
        self.pending: Pending = {}
        self._cluster, self._target, self._compare, self._accepted = cluster, target, compare, accepted
        self._any_start, self._clock, self._waits_for_all = any_start, clock, waits_for_all
        self._observation: ClusterObservation | None = None
        self._history, self._change, self._deadline = history, Change(), 0.0
        self._observed_at = 0.0  # when the last full snapshot was taken
        self._progress: object = None  # the last poll's summary, to detect activity
        self._quiet_since = 0.0  # when that summary last changed
        self._fetched_at: float | None = None  # when a source first had the commit
        self._last_in_progress_at: dict[str, float] = {}
        self._failed_at: dict[str, float] = {}  # when each failure was first seen, by object or kind

    def settle(
        self, seconds: float, progress: Progress = NO_PROGRESS, meanwhile: Callable[[], object] | None = None
    ) -> ClusterObservation:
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
                self._poll,
                lambda state: state.is_final,
                expected="the cluster has settled",
                timeouts=timeouts,
                clock=self._clock,
                progress=progress,
            )
        if self._observation and self._observation.is_final:
            return self._observation
        return self._take_observation(self._find_unfetched_sources(self._cluster.poll()))

    def _poll(self) -> _PollState:
        state = self._observe()
        self.pending = state.pending
        return state

    def _observe(self) -> _PollState:
        polled, observation = self._cluster.poll(), self._observation
        if self._change.asked is None:
            self._initialize_change(polled)
        if unfetched := self._find_unfetched_sources(polled):
            self._observation = None
            return _PollState(unfetched)
        now = self._clock.now()
        self._fetched_at = now if self._fetched_at is None else self._fetched_at
        stuck = observation.stuck if observation else ()
        in_progress = self._find_in_progress(polled, stuck)
        self._last_in_progress_at.update(dict.fromkeys(in_progress, now))
        if (summary := self._summarize_progress(polled)) != self._progress:
            self._progress, self._quiet_since = summary, now
        is_quiet = now - self._quiet_since >= HOLD_SECONDS
        snapshot_age = now - (self._observed_at if observation else self._fetched_at)
        was_final = bool(observation and observation.is_final)
        # A full snapshot is slow, so postpone it until its result could be the verdict.
        may_be_verdict = snapshot_age >= HOLD_SECONDS and (was_final or (is_quiet and not in_progress))
        interval = _SNAPSHOT_INTERVAL_SECONDS + (0 if in_progress else HOLD_SECONDS)
        if not may_be_verdict and snapshot_age < interval:
            if in_progress:
                return _PollState(in_progress, deliveries=self._list_deliveries(polled, stuck))
            return _PollState(observation.pending if observation else {})
        self._observation = observation = self._take_observation({})
        self._observed_at = self._clock.now()
        # A large cluster is never quiet; there, two consecutive snapshots must agree.
        return _PollState(
            observation.pending, observation.is_final and (is_quiet or was_final), observation.deliveries
        )

    def _summarize_progress(self, polled: Snapshot) -> object:
        """Return a value that changes whenever a delivery or a workload does."""
        return self._find_in_progress(polled, ()), {
            ref: (item["metadata"].get("generation"), RolloutStatus(ref.kind, item).ready)
            for ref, item in polled.objects.items()
        }

    def _initialize_change(self, polled: Snapshot) -> None:
        """Start the change at the sources' current commits, until the baseline run is known."""
        if self._target:
            fetched = (commit for source in delivery.list_sources(polled) for commit in source.commits[:1])
            self._change = Change.up_to(self._target.commit, self._target.history, fetched)
        self._change.asked = polled.taken

    def _update_change(self, snapshot: Snapshot, comparison: Comparison) -> None:
        """Extend the change back to the baseline run. Without a target, end it at the newly fetched commit."""
        previous_change = self._change
        revisions_before = comparison.before.revisions if comparison.before else ()
        attempted = {commit_of(revision.attempted) for revision in revisions_before} - {""}
        if attempted and self._history and not self._target:
            self._target = TargetCommit.find_newly_fetched(
                delivery.list_sources(snapshot), self._history, attempted
            )
        if attempted and self._target and (previous_change.comparison is None or not previous_change.commit):
            self._change = Change.up_to(self._target.commit, self._target.history, attempted)
        self._change.comparison, self._change.asked = comparison, previous_change.asked

    def _find_unfetched_sources(self, polled: Snapshot) -> Pending:
        """Return the sources to wait for until one has the commit. Slower sources then delay their consumers."""
        sources, target = delivery.list_sources(polled), self._target
        if target is None or any(
            candidate.has_failed or any(map(target.is_in, candidate.commits)) for candidate in sources
        ):
            return {}
        known_sources = [
            candidate
            for candidate in sources
            if candidate.commits and target.history.resolve_commit(candidate.commits[0])
        ]
        return {
            source.name: f"it is at {source.revision}, and has not fetched {abbreviate_sha(target.commit)} yet"
            for source in known_sources or sources
            if not source.is_suspended
        }

    def _list_deliveries(self, snapshot: Snapshot, stuck: Collection[Ref]) -> list[Delivery]:
        states = delivery.list_sync_states(
            snapshot, self._target.is_in if self._target else None, stuck, self._change
        )
        deadline = snapshot.taken + timedelta(seconds=self._deadline - self._clock.now())
        for index, state in enumerate(states):
            if state.stage == "behind" and state.due and state.due > deadline:
                due = text.format_display_time(state.due.isoformat())
                states[index] = replace(state, stage="held", why=f"{state.why}; it reconciles again at {due}")
        return states

    def _find_in_progress(
        self, snapshot: Snapshot, stuck: Collection[Ref], *, is_fetched: bool = True
    ) -> dict[str, str]:
        reasons: dict[str, str] = {}
        for state in self._list_deliveries(snapshot, stuck):
            if state.stage == "syncing" and state.object in stuck:
                continue
            must_catch_up = state.stage == "behind" and state.may_be_concerned and is_fetched
            if state.stage in _IN_PROGRESS_STAGES or must_catch_up:
                reasons[str(state.object)] = state.why
        unfinished = rollouts.find_unfinished(snapshot)
        return reasons | {str(ref): reason for ref, reason in unfinished if ref not in stuck}

    def _take_observation(self, unfetched: Pending) -> ClusterObservation:
        """Evaluate a full snapshot. A permanent new problem ends the wait early; other failures get time to recover."""
        snapshot, fingerprint = self._cluster.take()
        comparison = self._compare(snapshot, fingerprint)
        self._update_change(snapshot, comparison)
        scenarios = verdicts.evaluate_scenarios(snapshot, self._accepted, datetime.now(UTC).date())
        introduced = [
            cause
            for result in scenarios
            for cause in result.diagnosis
            if comparison.is_introduced(result.id, cause)
        ]
        stuck = _find_stuck(snapshot)
        stuck -= self._find_running_releases(snapshot, stuck, introduced)
        starting = ((ref, reason) for ref, reason in _find_starting(snapshot) if ref not in stuck)
        open_changes = comparison.series.include(comparison.differences)
        issuing = controller_outputs.find_issuing(snapshot, open_changes, _LONGEST_GRACE_SECONDS)
        failing = {
            name
            for result in scenarios
            for cause in (*result.diagnosis, *result.accepted)
            for name in (cause.object, *cause.effects)
        }
        pending = {
            **unfetched,
            **{
                str(ref): reason
                for ref, reason in starting
                if self._any_start or _is_affected(comparison, ref)
            },
            **{str(ref): "its new certificate is being issued" for ref in issuing if ref not in failing},
            **self._find_in_progress(snapshot, stuck, is_fetched=not unfetched),
        }
        self._last_in_progress_at.update(dict.fromkeys(pending, self._clock.now()))
        pending |= self._find_unlisted_kinds(snapshot, comparison)
        deliveries = self._list_deliveries(snapshot, stuck)
        observation = ClusterObservation(
            snapshot, comparison, scenarios, pending, stuck, tuple(deliveries), change=self._change
        )
        problems = [cause for cause in introduced if cause.object not in pending]
        # Wait for all syncs first, because a later Kustomization may create a missing object.
        is_delivered = not unfetched and all(str(state.object) not in pending for state in deliveries)
        permanent = [cause for cause in problems if is_delivered and _is_permanent(snapshot, cause)]
        if permanent and not self._waits_for_all:
            return replace(observation, is_final=True)
        retried = {
            cause.object: "it has a new problem; waiting to see whether it lasts"
            for cause in problems
            if cause not in permanent and self._may_recover(observation, cause)
        }
        retried |= {
            cause.object: "it failed before this change, and may still recover"
            for cause in comparison.new(scenarios)
            if cause not in introduced
            and cause.object not in pending
            and self._may_be_repaired(observation, cause)
        }
        return replace(observation, pending={**pending, **retried}, is_final=not (pending or retried))

    def _find_running_releases(
        self, snapshot: Snapshot, stuck: Collection[Ref], introduced: Sequence[Cause]
    ) -> set[Ref]:
        """Return the affected HelmReleases in progress that have no new failure. Helm may still roll them back."""
        if all(ref.kind != "HelmRelease" for ref in stuck):
            return set()
        appliers = revisions.map_gitops_owners(snapshot)
        failing = {Ref.read(name) for cause in introduced for name in (cause.object, *cause.effects)}
        running = {
            state.object
            for state in self._list_deliveries(snapshot, stuck)
            if flux_releases.is_running(state)
        }
        return running - failing - {appliers[ref] for ref in failing if ref in appliers}

    def _may_be_repaired(self, observation: ClusterObservation, cause: Cause) -> bool:
        """Whether an attempted fix may still take effect, because its controller is in back-off."""
        ref, now, rule = Ref.read(cause.object), self._clock.now(), findings_catalogue.find_rule(cause.reason)
        cannot_recover = rule and (rule.permanent or rule.check == "references")
        if cannot_recover or not observation.comparison.touches(ref):
            return False
        return now - self._failed_at.setdefault(cause.object, now) < 3 * _RETRY_SECONDS

    def _find_unlisted_kinds(self, snapshot: Snapshot, comparison: Comparison) -> Pending:
        """Return the kinds to list again, because a restarting API server makes some list requests fail."""
        now, listed_before = self._clock.now(), comparison.before.complete if comparison.before else {}
        return {
            f"the kind {kind}": f"it could not be listed: {reason}"
            for kind, reason in snapshot.unread.items()
            if kind in listed_before and now - self._failed_at.setdefault(kind, now) < _RETRY_SECONDS
        }

    def _may_recover(self, observation: ClusterObservation, cause: Cause) -> bool:
        """Whether a failure may still recover.

        An object that had to wait for a dependency may be in exponential back-off, so it gets the same time again
        after the other objects have finished.
        """
        now, own_objects = self._clock.now(), {cause.object, *cause.effects}
        others_finished_at = max(
            (at for name, at in self._last_in_progress_at.items() if name not in own_objects), default=None
        )
        if others_finished_at is not None:
            waiting_since = self._fetched_at or others_finished_at
            # Equivalent to: time since the others finished < time that this object had to wait for them.
            if now < 2 * others_finished_at - waiting_since:
                return True
        observed_seconds = now - self._failed_at.setdefault(cause.object, now)
        failure_age = observation.snapshot.age(cause.since) if text.parse_utc_time(cause.since) else 0
        return observed_seconds < _RETRY_SECONDS and failure_age < _PERSISTENT_FAILURE_SECONDS


def _is_affected(comparison: Comparison, ref: Ref) -> bool:
    """Whether an object depends on the current change, or on an earlier one that is still open."""
    earlier = [change.object for change in comparison.series.differences.values()]
    return comparison.touches(ref) or bool(
        earlier and {*earlier} & {*paths.find_dependencies(comparison.now, ref)}
    )


def _find_stuck(snapshot: Snapshot) -> frozenset[Ref]:
    """Return the objects that failed with their current spec, and the releases that wait for them."""
    failed = {
        finding.object
        for finding in walk.list_confirmed_findings(snapshot)
        if _fails_rollout(snapshot, finding)
    }
    appliers = revisions.map_gitops_owners(snapshot)
    releases = {appliers[ref] for ref in failed if ref in appliers}
    return frozenset({*failed, *releases, *(appliers[ref] for ref in releases if ref in appliers)})


def _fails_rollout(snapshot: Snapshot, finding: Finding) -> bool:
    is_failure = finding.level == "problem" and not (finding.aside or finding.suspect)
    # Only a Kustomization's or an Application's own stage says whether it has failed at this revision.
    is_own_failure = (
        finding.check in {"workloads", "jobs", "conditions"} and finding.object.kind not in _APPLIERS
    )
    return is_failure and is_own_failure and not rollouts.is_about_outdated_pods(snapshot, finding)


def _find_starting(snapshot: Snapshot) -> Iterator[tuple[Ref, str]]:
    """Yield unready objects within their grace period, and workloads whose containers just restarted."""
    for finding in walk.list_findings_in_grace(snapshot):
        is_brief = finding.rule is None or finding.rule.grace <= _LONGEST_GRACE_SECONDS
        if is_brief and finding.level == "problem" and finding.object.kind not in _APPLIERS:
            yield finding.object, text.first_line(finding.message or finding.reason, 160)
    for pod, workload in snapshot.derived(PodIndex).workload.items():
        terminations = (
            restarts.get_last_termination(status)
            for status in list_container_statuses(snapshot.get(pod))
            if status.get("restartCount")
        )
        if workload.kind in ROLLOUT_KINDS and any(
            snapshot.age(termination.get("finishedAt")) < _RECENT_RESTART_SECONDS
            for termination in terminations
        ):
            yield workload, f"a container of pod {pod.name} has just been restarted"


def _is_permanent(snapshot: Snapshot, cause: Cause) -> bool:
    rule = findings_catalogue.find_rule(cause.reason)
    object_findings = snapshot.derived(analysis.collect_findings).get(Ref.read(cause.object), ())
    # A finding about a condition has the controller's own reason, which no rule is named after.
    matching = (
        finding for finding in object_findings if finding.rule is rule or finding.reason == cause.reason
    )
    return any(finding.permanent or analysis.settled(finding) for finding in matching)
