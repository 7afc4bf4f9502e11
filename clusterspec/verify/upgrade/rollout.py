"""Applies the working tree to a throwaway cluster that runs the earlier revision, and gathers the evidence."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime

from clusterspec.bootstrap.throwaway.cluster.serving import REPOSITORY
from clusterspec.bootstrap.throwaway.planning.revisions import Revisions
from clusterspec.bootstrap.throwaway.provider import Session, ThrowawayProvider
from clusterspec.bootstrap.throwaway.verdicts import containers, states, watching, websites
from clusterspec.bootstrap.throwaway.verdicts.containers import Container
from clusterspec.bootstrap.throwaway.verdicts.states import Blame, State
from clusterspec.bootstrap.throwaway.verdicts.verdict import Verdict
from clusterspec.check.health.scenarios import verdicts
from clusterspec.check.health.settings.expectations import Expectations
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core import text
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube import flux
from clusterspec.journeys.rules.throwaway import APPLICATION_NOT_SERVED
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import NeverHappened, Progress, Timeouts, eventually
from clusterspec.reports.record.model import Cause, Run
from clusterspec.target.inventory import Inventory
from clusterspec.target.inventory.throwaway import Throwaway
from clusterspec.verify import changes
from clusterspec.verify.changes import Fingerprint, data_risks
from clusterspec.verify.gitops.revision import GitHistory, TargetCommit
from clusterspec.verify.memory.earlier import BaselineRun
from clusterspec.verify.settling.polling import Poller
from clusterspec.verify.settling.watch import ClusterObservation, ClusterReader, SettleWatcher
from clusterspec.verify.upgrade import markers
from clusterspec.verify.verdicts.comparison import Comparison

_FETCH_TIMEOUTS = Timeouts(within=60.0, every=0.5)
_SCRIPT_SECONDS = 120.0


class UpgradeComparison(Comparison):
    """Unlike a push to production, a pull request need not fix the problems of the objects that it edits."""

    def is_unresolved(self, scenario: str, cause: Cause) -> bool:  # noqa: ARG002
        """Return False: a new cluster has no earlier change."""
        return False


@dataclass(slots=True)
class Evidence:
    """What an upgrade has shown so far.

    Attributes:
        observation: The cluster after the upgrade.
        hosts: The hostnames of the applications that answered before the upgrade, or had none.
        findings: The problems and warnings that no snapshot shows, such as a lost marker.
        answering: The applications that a request through the ingress has reached after the upgrade.
        is_watched: Whether the new containers had to stay up for `throwaway.min_uptime`.

    """

    observation: ClusterObservation
    markers: markers.Markers
    hosts: Mapping[str, list[str]]
    findings: list[Finding] = field(default_factory=list[Finding])
    answering: list[str] = field(default_factory=list[str])
    is_watched: bool = False


class Rollout:
    """The steps of an upgrade, in the order of their use. They raise CannotObserve and UserError."""

    def __init__(
        self,
        provider: ThrowawayProvider,
        session: Session,
        revisions: Revisions,
        expectations: Expectations,
        progress: Progress,
    ) -> None:
        self._provider, self._session, self._revisions = provider, session, revisions
        self._expectations, self._progress = expectations, progress
        self._settings = provider.inventory.throwaway or Throwaway()
        self._api, self._verdict = provider.open_api(), Verdict(session.workspace, self._settings)
        self._old_restarts: set[Finding] = set()
        self._requested: set[tuple[str, str]] = set()
        self._watcher: SettleWatcher | None = None

    def watch_earlier(self) -> bool:
        """Return whether the earlier revision stays up. If not, a later crash would say nothing about the change."""
        known = self._verdict.read_findings()
        self._old_restarts = {*self._verdict.watch_containers(self._api)}
        return self._verdict.read_findings() == known

    def upgrade(self, baseline: Run, workstation: Vantage) -> Evidence:
        """Record the state, serve the next commit, and wait for it. `baseline` has the journeys that have passed."""
        revisions, inventory = self._revisions, self._provider.inventory
        old_hosts = (
            {app.name: sorted(app.hosts) for app in revisions.old.applications} if revisions.old else {}
        )
        expected = {
            app.name: sorted(app.hosts)
            for app in revisions.new.applications
            if app.hosts and revisions.later and app.name in revisions.later.selection.requested
            if not (old_hosts.get(app.name) and websites.explain_silence(workstation, old_hosts[app.name]))
        }
        volumes = markers.Markers(self._run_script)
        volumes.write(self._list_containers())
        snapshot, fingerprint = self._take_snapshot()
        health = verdicts.evaluate_scenarios(snapshot, inventory.accepted, datetime.now(UTC).date())
        earlier = BaselineRun(replace(baseline, scenarios=(*health, *baseline.scenarios)), fingerprint)
        committed, commit = text.format_timestamp(datetime.now(UTC)), self._provider.serve_later()
        history, poller = GitHistory(self._session.workspace.folder / REPOSITORY), Poller(self._api)
        self._request_fetch(poller)

        def poll() -> Snapshot:
            self._support_controllers()
            return poller()

        # The substitute for an OCI artifact is a branch with commits of its own.
        has_artifacts = revisions.later and revisions.later.deployment.repository.source_folders
        self._watcher = SettleWatcher(
            ClusterReader(poll, self._take_snapshot),
            None if has_artifacts else TargetCommit(commit, history),
            lambda _, now: UpgradeComparison(earlier, now, is_of_a_commit=True, committed=committed),
            inventory.accepted,
            any_start=True,
            waits_for_all=True,
        )
        return Evidence(self._watcher.settle(self._settings.deadline, self._progress), volumes, expected)

    def request_websites(self, evidence: Evidence, workstation: Vantage, broken: Sequence[str]) -> None:
        """Request each application that answered before, or that is new, unless it is known to be `broken`."""
        silent = {name: hosts for name, hosts in evidence.hosts.items() if name not in broken}
        reasons: dict[str, list[str]] = {}

        def request_silent() -> list[str]:
            for name, hosts in [*silent.items()]:
                reasons[name] = websites.explain_silence(workstation, hosts)
                if not reasons[name]:
                    evidence.answering.append(name)
                    del silent[name]
            return [*silent]

        timeouts = Inventory.of(self._provider.inventory).timeouts["service_answers"]
        with contextlib.suppress(NeverHappened):
            eventually(
                request_silent, lambda names: not names, expected="the applications answer", timeouts=timeouts
            )
        for name, hosts in silent.items():
            website, message = Ref("Website", "", hosts[0]), "; ".join(reasons[name])
            evidence.findings.append(Finding.of(APPLICATION_NOT_SERVED, website, message, affects=hosts))

    def check_markers(self, evidence: Evidence) -> None:
        """Look for the markers, and for data that the new version has left behind."""
        snapshot, comparison = evidence.observation.snapshot, evidence.observation.comparison
        risks = data_risks.find_risks(snapshot, comparison.before or comparison.now, comparison.now, ())
        relocated = {risk.object for risk, _ in risks if risk.rule is data_risks.DATA_LOCATION_CHANGED}
        evidence.findings += evidence.markers.check(
            self._list_containers(), comparison.now.objects, relocated
        )

    def watch_later(self, evidence: Evidence) -> None:
        """Wait until the new containers have stayed up, and observe the cluster again."""
        findings = self._verdict.watch_containers(self._api)
        evidence.findings += (finding for finding in findings if finding not in self._old_restarts)
        evidence.is_watched = True
        if self._watcher:
            evidence.observation = self._watcher.settle(self._settings.deadline, self._progress)

    def _take_snapshot(self) -> tuple[Snapshot, Fingerprint]:
        snapshot, fingerprint = changes.take_with_snapshot(self._api, secrets="keys", logs=True)
        return snapshot.with_expectations(self._expectations), fingerprint

    def _list_containers(self) -> list[Container]:
        return [
            *containers.list_containers(states.Observation([], self._api.list("the pods", "/api/v1/pods")))
        ]

    def _run_script(self, container: Container, arguments: Sequence[str]) -> str:
        """On kind, the script runs on the node, so the image needs no shell."""
        engine, workspace = self._provider.engine, self._session.workspace
        script = ("sh", "-c", markers.SCRIPT, "sh")
        if engine.is_kind:
            container_id = container.status["containerID"].rpartition("/")[2]
            return "".join(engine.run_on_nodes([*script, container_id, *arguments]))
        pod = states.get_ref("Pod", container.pod)
        command = [
            "kubectl",
            "exec",
            pod.name,
            f"--namespace={pod.namespace}",
            f"--container={container.name}",
        ]
        return workspace.run(
            [*command, "--", *script, "", *arguments], workspace.build_environment(), _SCRIPT_SECONDS
        )

    def _request_fetch(self, poller: Poller) -> None:
        """Do what a push webhook does."""

        def list_sources() -> Iterator[State]:
            for ref, item in poller().of("GitRepository").items():
                if flux.Source(item).url == self._session.url and not flux.Resource(item).is_suspended:
                    yield State(
                        ref,
                        f"/apis/{item['apiVersion']}/namespaces/{ref.namespace}/gitrepositories/{ref.name}",
                        item,
                    )

        applications = (
            state for state in states.observe(self._api).states if state.path.startswith("/apis/argoproj")
        )
        for state in (*list_sources(), *applications):
            watching.request_reconciliation(self._api, state)
        with contextlib.suppress(NeverHappened):  # the wait for the commit names a source that is late
            eventually(
                lambda: [source.ref for source in list_sources() if states.is_request_open(source.item)],
                lambda late: not late,
                expected="Flux has fetched the commit",
                timeouts=_FETCH_TIMEOUTS,
            )

    def _support_controllers(self) -> None:
        """Supply what new objects need, start manual syncs, and request at once what would wait for an interval."""
        observation, pending = states.observe(self._api), self._watcher.pending if self._watcher else {}
        for supply in self._session.suppliers:
            supply(observation)
        for state in (state for state in observation.states if state.is_gitops and not state.untested):
            needs_sync = watching.needs_manual_sync(state)
            is_idle = state.is_ready or (
                state.blame is Blame.FAILING and not states.is_request_open(state.item)
            )
            request = (state.ref, "sync" if needs_sync else pending.get(state.ref, "") if is_idle else "")
            if request[1] and request not in self._requested:
                watching.request_reconciliation(self._api, state, sync=needs_sync)
                self._requested.add(request)
