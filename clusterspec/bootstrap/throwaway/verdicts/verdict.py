"""Evaluate a throwaway cluster: why its bootstrap is blocked, whether it stays up, and what was not tested.

Scenarios may run in other processes than the bootstrap, so the results are files in the workspace.
"""

import json
from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, cast

from clusterspec.bootstrap.throwaway.cluster import restrictions
from clusterspec.bootstrap.throwaway.planning.plan import Plan
from clusterspec.bootstrap.throwaway.verdicts import blockers, containers, omissions, states
from clusterspec.bootstrap.throwaway.verdicts.containers import Container, Uptime
from clusterspec.bootstrap.throwaway.verdicts.states import Observation
from clusterspec.bootstrap.throwaway.verdicts.watching import Result, Watcher
from clusterspec.bootstrap.throwaway.workspace import Workspace
from clusterspec.check import health
from clusterspec.check.diagnosis import facts
from clusterspec.check.health.logs.crashes import find_key_line
from clusterspec.check.health.snapshots.live import capture_snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.jsonobjects import JsonObject
from clusterspec.core.state import atomic
from clusterspec.core.text import join_with_and, pluralize
from clusterspec.probes.cluster.api_discovery import discover_listable_kinds
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.waiting import SYSTEM_CLOCK, Clock
from clusterspec.probes.workloads.control_plane import is_control_plane
from clusterspec.target.inventory.throwaway import Throwaway


@dataclass(frozen=True, slots=True)
class Verdict:
    """Access to the results of one cluster."""

    workspace: Workspace
    settings: Throwaway
    clock: Clock = SYSTEM_CLOCK

    def _save(self, name: str, value: object) -> None:
        atomic.write(self.workspace.folder / f"{name}.json", json.dumps(facts.encode(value)).encode())

    def _load(self, name: str) -> Any:
        file = self.workspace.folder / f"{name}.json"
        return facts.decode(json.loads(file.read_bytes())) if file.exists() else ()

    def record_plan(self, plan: Plan, checkout: Path) -> None:
        """Check the repository for the faults that the copy hides. Raises UserError."""
        self._save("left-out", omissions.list_left_out(plan))
        self._save("violations", [*omissions.find_hidden_faults(plan, checkout)])

    def record_faults(self, faults: Iterable[Finding]) -> None:
        """Save the faults that the run has worked around."""
        self._save("violations", [*self._load("violations"), *faults])

    def create_watcher(
        self,
        api: Api,
        on_observation: Callable[[Observation], None],
        before_giving_up: Callable[[Observation], bool] | None = None,
    ) -> Watcher:
        """Return a watcher with the user's limits. It does not wait for what the copy keeps from becoming ready."""
        left_out, restricted = {*self._load("left-out")}, set[str]()

        def observe(observation: Observation) -> None:
            on_observation(observation)
            # A bootstrap replaces a restricted container that fails, but cannot replace a Job that has failed.
            failed = {state.ref for state in observation.pending if state.ref.kind == "Job" and state.reason}
            names = restrictions.read(self.workspace).not_tested
            restricted.update(name for name in names if name in failed or before_giving_up is None)

        return Watcher(
            api,
            self.settings.quiet,
            self.clock.now() + self.settings.deadline,
            observe,
            self.clock,
            before_giving_up or (lambda _: False),
            lambda state: omissions.explain_exemption(state, left_out, restricted),
        )

    def record_result(self, api: Api, result: Result) -> list[Finding]:
        """Save what a wait did not test, and save and return why it has failed. Raises CannotObserve."""
        untested = {state.ref: state.untested for state in result.observation.states if state.untested}
        self._save("untested", self.read_untested() | untested)
        if not result.why:
            return []
        file = self.workspace.owners_file
        owners = json.loads(file.read_bytes()) if file.exists() else {}
        causes = blockers.explain_pending(result.observation.pending, capture_snapshot(api), owners)
        causes = _explain_drops(causes, restrictions.read(self.workspace))
        self._save("blockers", causes)
        return causes

    def read_untested(self) -> dict[str, str]:
        """Return the objects in the cluster whose readiness did not count, with the reasons."""
        return dict(self._load("untested"))

    def count_applications(self, plan: Plan, ready: Collection[str]) -> tuple[int, int]:
        """Return how many applications were deployed, and how many the repository has. `ready` has finished phases."""
        selection, untested = plan.selection, self.read_untested()
        replaced = restrictions.read(self.workspace).replaced
        deployed = sum(
            application.name in selection.deployed
            and application.unit not in untested
            # The files do not always tell the name of an Application that an ApplicationSet generates.
            and (application.unit in ready or not application.unit.startswith("Kustomization "))
            # One Kustomization may hold everything, and a replaced agent must not hide the rest.
            and not (application.workloads and replaced.issuperset(application.workloads))
            for application in selection.applications
        )
        return deployed, len(selection.applications)

    def read_findings(self) -> list[Finding]:
        """Return the causes of a blocked bootstrap, and the faults that the copy hides."""
        return cast("list[Finding]", [*self._load("blockers"), *self._load("violations")])

    def watch_containers(self, api: Api) -> list[Finding]:
        """Wait until every container has stayed up. Return why not, and the restarts. Raises CannotObserve."""
        uptime = Uptime(
            self.settings.min_uptime, discover_listable_kinds(api)[1].timestamp() - self.clock.now()
        )
        result = self.create_watcher(api, lambda _: None).wait(uptime=uptime)
        causes = [cause.with_evidence(Evidence("", result.why)) for cause in self.record_result(api, result)]
        return [*causes, *self._report_restarts(api, result.observation)]

    def _report_restarts(self, api: Api, observation: Observation) -> Iterator[Finding]:
        """Yield a finding for each container that has failed and recovered."""
        ignored = {state.ref for state in observation.states if not state.is_ready}
        attempts: dict[object, list[Container]] = {}
        for container in containers.list_containers(observation):
            is_ignored = container.workload in ignored or is_control_plane(
                container.workload.namespace, container.name
            )
            if container.last_failure and not is_ignored:
                attempts.setdefault(container.key, []).append(container)
        selector = "type!=helm.sh/release.v1"
        secrets = api.list("the Secrets", "/api/v1/secrets", fieldSelector=selector) if attempts else []
        limit = self.settings.max_restarts
        for failed in attempts.values():
            count = sum(container.restarts + container.has_failed for container in failed)
            last = max(failed, key=lambda container: container.last_failure.get("finishedAt") or "")
            finding = _describe_recovery(api, last, count, observation, secrets)
            if limit is None or count <= limit:
                yield finding
            else:
                yield replace(
                    finding, message=f"{finding.message}; throwaway.max_restarts is {limit}", level="problem"
                )


def _explain_drops(causes: Iterable[Finding], enforced: restrictions.Restrictions) -> list[Finding]:
    """Put the dropped requests of a failing workload before its own error."""
    return [
        replace(
            cause,
            reason="RequestsDropped",
            message=f"{enforced.dropped[cause.object]}; {cause.message}",
            remediation=enforced.advice[cause.object],
        )
        if cause.object in enforced.dropped
        else cause
        for cause in causes
    ]


def _describe_recovery(
    api: Api, container: Container, count: int, observation: Observation, secrets: Iterable[JsonObject]
) -> Finding:
    pod, failure = states.get_ref("Pod", container.pod), container.last_failure
    log = "\n".join(container.read_log(api, previous=not container.has_failed))
    # A snapshot removes the values of its Secrets from its logs.
    known = [{**item, "apiVersion": "v1", "kind": "Secret"} for item in secrets]
    scrubbed = health.snapshot_from_objects(known, [health.Log(pod, container.name, log)])
    error = find_key_line(scrubbed.log(pod, container.name))
    existing = {states.get_ref("Service", item) for item in observation.services}
    services = existing.intersection(containers.list_named_services(container, error, observation))
    message = (
        f"container {container.name} recovered after {pluralize(count, 'restart')}; it last exited with code "
        f"{failure.get('exitCode')} ({failure.get('reason')}){f': {error}' if error else ''}"
    )
    advice = "No action is needed if this is expected. To fail on restarts, set throwaway.max_restarts."
    if services:
        message += f"; it waited for {join_with_and(sorted(services))}"
        advice = (
            "To avoid the restarts, let it start after that Service is ready, with dependsOn or a sync wave."
        )
    return Finding(container.workload, "StartNotClean", message, advice, level="warning")
