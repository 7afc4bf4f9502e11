"""Determines how well each changed object was tested, and suggests how to test the objects that were not."""

from collections.abc import Collection, Sequence
from dataclasses import replace

from clusterspec.check.health.secrets.unread import find_unread_secrets
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.websites import promises
from clusterspec.core import text
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.scenario_ids import POD_DRY_RUN
from clusterspec.reports.record.model import Scenario, Verdict
from clusterspec.verify.changes import Difference, Fingerprint, admission
from clusterspec.verify.changes.dependencies import CONTROLLER_KINDS
from clusterspec.verify.changes.suspects import PathStartFinder
from clusterspec.verify.memory.change_records import Series, identify, is_derived
from clusterspec.verify.memory.earlier import CONCLUSIVE_VERDICTS
from clusterspec.verify.settling import batch
from clusterspec.verify.verdicts import controller_outputs
from clusterspec.verify.verdicts.activation import BATCH_KINDS, Activation, changes_behaviour
from clusterspec.verify.verdicts.comparison import Comparison
from clusterspec.verify.verdicts.coverage import NO_BASELINE, Coverage, ObjectCoverage
from clusterspec.verify.verdicts.usage import Usage

_HELM_HISTORY_PREFIX = "sh.helm.release."
_NAMESPACE_DEFAULTS = frozenset({("ConfigMap", "kube-root-ca.crt"), ("ServiceAccount", "default")})
_SCENARIOS_SHOWN = 3


def measure_coverage(
    snapshot: Snapshot,
    comparison: Comparison,
    scenarios: Sequence[Scenario],
    find_starts: PathStartFinder,
    *,
    new_failures: Collection[str] = (),
    advice: str = "",
) -> Coverage:
    """Return the coverage of the changed objects, including those that earlier verifications left open.

    `find_starts` returns the objects that a scenario is about. `new_failures` holds the ids of the scenarios that the
    change broke; a scenario that also failed before tests nothing. `advice` says how to run the scenarios that this
    verification skipped, or is "" if all relevant ones ran.
    """
    unread = find_unread_secrets(snapshot)
    coverage = Coverage(unread_secrets=unread.describe() if unread else "")
    if comparison.before is None:
        return replace(coverage, unknown_reason=NO_BASELINE)

    def trace_usage(fingerprint: Fingerprint) -> Usage:
        usage = Usage(fingerprint, snapshot)
        # The user's journeys and the longest scenarios are the most informative ones to name.
        for result in sorted(scenarios, key=lambda result: (not result.is_custom, -result.seconds)):
            if result.id == promises.STILL_SERVED:
                usage.add_responses(result)
            elif result.verdict is Verdict.PASS or result.id in new_failures:
                usage.add_scenario(result, find_starts)
        return usage

    current_changes = [change for change in comparison.differences if not _is_side_effect(change)]
    changes = comparison.series.include(current_changes)
    if not current_changes and snapshot.secrets_declined and snapshot.of("Secret"):
        coverage = replace(coverage, unknown_reason="no change is visible, but Secrets were not compared")
    if not changes:
        return coverage
    activation = Activation(snapshot, comparison.now)
    assessor = _CoverageAssessor(snapshot, activation, trace_usage(comparison.now), advice)
    entries = {change.object: assessor.assess(change) for change in changes if change.action != "removed"}
    if removals := [change for change in changes if change.action == "removed"]:
        removal_assessor = _CoverageAssessor(
            snapshot, activation, trace_usage(comparison.series.rewind() or comparison.before), advice
        )
        entries |= {change.object: removal_assessor.assess_removal(change) for change in removals}
    is_admitted = POD_DRY_RUN not in new_failures and any(
        result.id == POD_DRY_RUN and result.verdict in CONCLUSIVE_VERDICTS for result in scenarios
    )
    _credit_indirect_evidence(entries, changes, comparison.series, is_admitted=is_admitted)
    _inherit_from_generated(entries, changes)
    edited = {identify(change.object) for change in current_changes}
    # Helm's command writes Secrets too, but only when a person runs it.
    derived = {change.object for change in changes if is_derived(change) and change.by != "helm"}
    objects = (
        replace(entry, is_earlier=identify(ref) not in edited, is_derived=ref in derived)
        for ref, entry in entries.items()
    )
    weakest_first = tuple(sorted(objects, key=lambda entry: (entry.strength, entry.object)))
    return replace(coverage, objects=weakest_first, advice=advice)


def _credit_indirect_evidence(
    entries: dict[Ref, ObjectCoverage], changes: Sequence[Difference], series: Series, *, is_admitted: bool
) -> None:
    """A revert restores a state that has been in use, and the dry run of the next pods uses admission control."""
    reverted = series.records.keys() - series.differences.keys()
    for change in (change for change in changes if entries[change.object].level == "not-run"):
        if identify(change.object) in reverted:
            detail = "is back in the state before an earlier change"
        elif is_admitted and admission.affects_admission(change):
            detail = "rejects no further pod in a dry run"
        else:
            continue
        entries[change.object] = replace(entries[change.object], level="ready", detail=detail)


def _is_side_effect(change: Difference) -> bool:
    """Whether a change is to Helm's release history, or to an object that comes and goes with its namespace."""
    ref = change.object
    if (ref.kind, ref.name) in _NAMESPACE_DEFAULTS:
        return change.action != "changed" and not change.applier
    return ref.name.startswith(_HELM_HISTORY_PREFIX)


def _inherit_from_generated(entries: dict[Ref, ObjectCoverage], changes: Sequence[Difference]) -> None:
    """Give a HelmRelease or a custom resource the weakest evidence of the changed objects that it generates."""
    generated: dict[Ref, list[ObjectCoverage]] = {}
    for change in changes:
        for source in entries.keys() & change.declared_by[1:]:
            generated.setdefault(source, []).append(entries[change.object])
    for source, outputs in generated.items():
        weakest = min(outputs, key=lambda entry: entry.strength)
        entries[source] = replace(
            weakest, object=source, detail=f"generates {weakest.object} ({weakest.detail})"
        )


class _CoverageAssessor:
    def __init__(self, snapshot: Snapshot, activation: Activation, usage: Usage, advice: str) -> None:
        self._snapshot, self._activation, self._usage, self._advice = snapshot, activation, usage, advice

    def assess(self, change: Difference) -> ObjectCoverage:
        ref, workloads = change.object, self._activation.find_workloads(change.object)
        if outdated := self._find_outdated(change) or self._find_old_output(change):
            return outdated
        if workloads and all(workload.kind in BATCH_KINDS for workload in workloads):
            return self._assess_batch(change, workloads)
        is_idle = ref.kind in CONTROLLER_KINDS and not self._activation.is_ready(ref)
        if not is_idle and (coverage := self._find_use(ref)):
            return coverage
        return self._assess_unused(change, workloads, is_idle=is_idle)

    def _assess_unused(
        self, change: Difference, workloads: Sequence[Ref], *, is_idle: bool
    ) -> ObjectCoverage:
        ref, candidates = change.object, (*workloads, *self._activation.find_served(change))
        if self._activation.is_ready(ref):
            return ObjectCoverage(ref, "ready", "only became Ready", self._suggest_next_step(ref))
        if workload := next(filter(self._activation.is_ready, candidates), None):
            next_step = self._suggest_next_step(ref if ref.kind == "Service" else workload)
            return ObjectCoverage(ref, "ready", f"{workload} is Ready, but was not used", next_step)
        if not changes_behaviour(change):
            return ObjectCoverage(
                ref, "ready", "only a label or an annotation changed", self._suggest_next_step(ref)
            )
        detail = "has no Ready pod" if is_idle else "applied, but not seen in use since the change"
        return ObjectCoverage(ref, "not-run", detail, self._suggest_next_step(ref))

    def assess_removal(self, change: Difference) -> ObjectCoverage:
        if outdated := self._find_outdated(change):
            return outdated
        if coverage := self._find_use(change.object):
            return replace(coverage, detail=f"removed; its application: {coverage.detail}")
        return ObjectCoverage(
            change.object, "not-run", "removed", "If nothing still needs it, pass --accept-changes."
        )

    def _find_outdated(self, change: Difference) -> ObjectCoverage | None:
        if (workload := self._activation.find_outdated_workload(change)) is None:
            return None
        if workload == change.object or workload.kind not in CONTROLLER_KINDS:
            advice = f"Replace the pods of {workload}, and verify again."
        else:
            advice = f"Verify a restart: `clusterspec verify -- {workload.kubectl('rollout restart')}`"
        detail = f"the pods of {workload} have not restarted since the change"
        return ObjectCoverage(change.object, "not-run", detail, advice, is_dormant=True)

    def _find_old_output(self, change: Difference) -> ObjectCoverage | None:
        ref = change.object
        if ref.kind in CONTROLLER_KINDS or not (
            detail := controller_outputs.describe_old_output(self._snapshot, change)
        ):
            return None
        is_issuing = controller_outputs.is_issuing(self._snapshot.get(ref))
        advice = f"Verify again once it has new output{'' if is_issuing else ', or pass --accept-changes'}."
        return ObjectCoverage(ref, "not-run", detail, advice, is_dormant=is_issuing)

    def _assess_batch(self, change: Difference, workloads: Sequence[Ref]) -> ObjectCoverage:
        ref = change.object
        for workload in workloads:
            if workload in self._usage.scenarios and (coverage := self._find_use(workload)):
                return replace(coverage, object=ref)
            if job := self._activation.find_completed_job(workload, change):
                return ObjectCoverage(ref, "exercised", f"{job} completed after the change")
        runnable = batch.list_runnable(self._snapshot, self._activation, change)
        workload = (runnable or workloads)[0]
        if runnable:
            advice = (
                "Run the CronJob once with `clusterspec verify --run-cronjobs`, or verify after its next run."
            )
        elif workload.kind == "Job":
            advice = "Recreate the Job, and verify again."
        elif mapping_or_empty(self._snapshot.get(workload), "spec").get("suspend"):
            advice = "Resume the CronJob, and verify again."
        else:
            advice = "Verify again after the next run of the CronJob."
        subject = "" if workload == ref else f"{workload} "
        return ObjectCoverage(
            ref, "not-run", f"{subject}has not run since the change", advice, is_dormant=True
        )

    def _find_use(self, ref: Ref) -> ObjectCoverage | None:
        if names := self._usage.scenarios.get(ref):
            host = self._usage.exercising_hosts.get(ref)
            target = host or "this object or its workload"
            detail = f"{text.join_with_and(names, _SCENARIOS_SHOWN)} used {target}"
            if ref.kind in {"ConfigMap", "Secret"}:
                detail += ", but not necessarily the changed setting"
            return ObjectCoverage(ref, "exercised", detail, scenarios=tuple(names))
        if host := self._usage.answering_hosts.get(ref):
            detail = f"only responded to an anonymous request to {host}"
            return ObjectCoverage(ref, "answered", detail, self._suggest_next_step(ref))
        return None

    def _suggest_next_step(self, ref: Ref) -> str:
        if host := self._usage.find_host(ref):
            action = f"uses {host}"
        elif ref.kind in {*CONTROLLER_KINDS, "Service"}:
            action = f"sends a request or a command to {ref}"
        else:
            return "No scenario is known to use it. Check it yourself, and pass --accept-changes."
        return f"A passing scenario that {action} would exercise it. {self._advice}".strip()
