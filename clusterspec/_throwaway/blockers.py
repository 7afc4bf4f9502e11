"""Explain a blocked bootstrap with the diagnosis that `clusterspec check` uses."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import replace

from clusterspec import health
from clusterspec._throwaway import states
from clusterspec._throwaway.states import Blame, State
from clusterspec._throwaway.workspace import Workspace
from clusterspec.findings.finding import Finding
from clusterspec.findings.rule import Rule
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.waiting import SYSTEM_CLOCK
from clusterspec.text import shorten_error
from clusterspec.tracing import objects

_MAX_TRACED = 30
_MAX_MESSAGE_LENGTH = 400
_ATTEMPT_SECONDS = 10.0


def find_blockers(api: Api, workspace: Workspace, rule: Rule) -> list[Finding]:
    """Return the root causes of the objects that are not ready, starting with the first blocked object.

    An object that the diagnosis cannot explain is reported under `rule`, with its controller's message.
    Raises CannotObserve.
    """
    observation, deadline = states.observe(api), SYSTEM_CLOCK.now() + _ATTEMPT_SECONDS
    while any(map(states.is_mid_attempt, observation.states)) and SYSTEM_CLOCK.now() < deadline:
        SYSTEM_CLOCK.sleep(1.0)
        observation = states.keep_failures(observation, states.observe(api))
    pending = states.Observation([*observation.states, *states.read_custom_states(api)]).pending
    owners = json.loads(workspace.owners_file.read_text(encoding="utf-8"))
    findings = explain_pending(pending, health.capture_snapshot(api), rule)
    return [explain_late_object(finding, pending, owners) for finding in findings]


def explain_pending(pending: Sequence[State], snapshot: health.Snapshot, rule: Rule) -> list[Finding]:
    """See `find_blockers`."""
    # After a permanent failure the run ends early, and the other objects may merely have had too little time.
    permanent = [state for state in pending if state.blame is Blame.PERMANENT]
    not_waiting = [state for state in pending if state.blame is not Blame.WAITING]
    findings: list[Finding] = []
    for state in (permanent or not_waiting or pending)[:_MAX_TRACED]:
        causes = [cause for cause in objects.find_causes_behind(snapshot, state.ref) if not cause.suspect]
        # The diagnosis only warns about a recent failure, but this run has shown that the failure persists.
        # In a new cluster, the preceding change is always the object's creation.
        findings += [replace(cause, level="problem", change="") for cause in causes]
        if not causes:
            message = shorten_error(state.message, _MAX_MESSAGE_LENGTH)
            advice = f"Run again with --keep, then `{state.ref.kubectl('describe')}`."
            findings.append(Finding.of(rule, state.ref, message, reason=state.reason, remediation=advice))
    return list(dict.fromkeys(findings))


def explain_late_object(finding: Finding, pending: Sequence[State], owners: Mapping[str, str]) -> Finding:
    """Correct the advice for a missing object that the repository defines. `owners` is from `owners_file`."""
    owner = next((state for state in pending if state.ref == owners.get(finding.object)), None)
    if finding.reason != "NotFound" or owner is None or owner.reason != "DependencyNotReady":
        return finding
    return replace(
        finding,
        message=f"{finding.message}; {owner.ref} would create it, but its {owner.message}",
        remediation=f"Change dependsOn so that {owner.ref} is applied before what needs {finding.object}.",
    )
