"""Decides the verdict on an upgrade: `verify` sorts the findings, and each is then traced to an application."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import fields, replace
from typing import Any

from clusterspec.bootstrap.throwaway.planning.revisions import KEEPS_DATA, Revisions
from clusterspec.check.health.settings.acceptance import Acceptance
from clusterspec.core import text
from clusterspec.core.findings.finding import Finding
from clusterspec.journeys.rules.throwaway import DATA_ABANDONED, MARKER_LOST
from clusterspec.reports.evaluation.digest import Digest, DigestEntry, build_digest, build_digest_to_compare
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record.causes import finding_to_cause
from clusterspec.reports.record.model import CHECK, HEALTH, NotJudged, Run, Verdict
from clusterspec.target.inventory.throwaway import Throwaway
from clusterspec.verify.changes.data_risks import DATA_LOCATION_CHANGED, VOLUME_DELETED, VOLUME_RETAINED
from clusterspec.verify.gitops import applied
from clusterspec.verify.gitops.revision import GitHistory
from clusterspec.verify.scenario_dependencies import ScenarioDependencies
from clusterspec.verify.upgrade.parts import Parts
from clusterspec.verify.upgrade.result import NOTHING_CHANGED, Result, Row
from clusterspec.verify.upgrade.rollout import Evidence
from clusterspec.verify.upgrade.untested import list_untested
from clusterspec.verify.verdicts import data_changes, faults, verdict
from clusterspec.verify.verdicts.faults import AttributedEntry

_PVC = "PersistentVolumeClaim"
_ONE_NODE = NotJudged(
    1,
    "the attachment of volumes to other nodes, the storage driver, and production's data",
    "the cluster has one node, and new local volumes",
)
_KEEP_PVC = (
    "Keep the name and the owner of the PVC, or copy its data to the new one before you remove it. "
    "If the loss is intended, add the finding to `[[accepted]]`."
)
_EXERCISE = "Check it yourself, or add a feature that uses it."


class Judge:
    """Builds the `Result` of a run.

    Attributes:
        untested: The objects whose state says nothing about the repository.
        replaced: The workloads that a placeholder has replaced.

    """

    def __init__(
        self,
        revisions: Revisions,
        cluster: str,
        accepted: Sequence[Acceptance],
        settings: Throwaway | None = None,
    ) -> None:
        self._settings = settings or Throwaway()
        self.replaced: set[str] = set()
        self.parts, self._revisions, self._accepted = Parts(revisions), revisions, accepted
        self.untested: set[str] = set()
        self._place = f"{cluster}, from {revisions.name}"

    def judge_files(self) -> Result:
        """Return the verdict on a change for which no cluster was created."""
        revisions = self._revisions
        empty = Result("", "green", (), (), (), (), (), (), (), (), "", compared_with=revisions.name)
        if revisions.obstacle:
            why = "the earlier revision cannot be deployed"
            return self._complete(replace(empty, colour="unknown", why=why, flaws=(revisions.obstacle,)))
        if (result := self._complete(empty)).problems:
            return result
        if result.rows:
            return result
        if revisions.files:
            gap = NotJudged(1, text.join_with_and(revisions.files, 8), "no deployed object changes")
            result = replace(result, gaps=(gap,))
        return replace(result, why=NOTHING_CHANGED)

    def judge_bootstrap(self, run: Run, failure: str = "") -> Result:
        """Return the verdict of a run that has upgraded nothing: it only adds applications, or has the `failure`."""
        run = replace(run, conclusion=None)
        result = _convert(build_digest(run, evaluate_run(run)), Digest)
        if not failure:
            return self._complete(result)
        causes = tuple(replace(entry, root=None) for entry in result.problems)
        return self._complete(
            replace(
                result,
                colour="unknown",
                why=failure,
                problems=(),
                unobserved=causes,
                warnings=(),
                flaws=run.problems,
            )
        )

    def judge_upgrade(self, evidence: Evidence, run: Run) -> Result:
        """Return the verdict so far. `run` has the journeys whose results after the upgrade count."""
        self.parts.evidence, observation = evidence, evidence.observation
        run = replace(run, pins={}, unpinned=(), vanished=(), problems=(), finished=run.started)
        health = replace(run, scenarios=observation.scenarios, kind=CHECK, selection=HEALTH)
        # The commits of the copy mean nothing to the user, so the attribution gets no history.
        history = GitHistory(self._revisions.tree / ".git")
        verification = verdict.decide(
            verdict.Evidence(
                observation,
                [build_digest_to_compare(one) for one in (health, run) if one.scenarios],
                (*observation.scenarios, *run.scenarios),
                history,
                starts=ScenarioDependencies(
                    observation.comparison.now, run.settings, observation.comparison.before
                ).starts,
            )
        )
        data = data_changes.review_data(observation, history, self._accepted, ())
        passed = [scenario for scenario in run.scenarios if scenario.verdict is Verdict.PASS]
        proven = {
            part for one in passed if "canary" in one.tags for part in self.parts.scenarios.get(one.id, ())
        }
        entries = [
            *data.problems,
            *data.warnings,
            *self._convert_findings(evidence, {entry.cause.object for entry in data.problems}, proven),
        ]
        moved = {one.object for one in evidence.findings if one.rule in {MARKER_LOST, DATA_ABANDONED}}
        entries = [
            replace(entry, cause=replace(entry.cause, remediation=_KEEP_PVC))
            if entry.reason == VOLUME_DELETED.reason
            else entry
            for entry in entries
            if not (entry.reason == DATA_LOCATION_CHANGED.reason and entry.cause.object in moved)
        ]
        unchecked = (
            NotJudged(1, f"the data on {pvc}", why) for pvc, why in evidence.markers.unchecked.items()
        )
        has_volumes = any(ref.kind == _PVC for ref in observation.comparison.now.objects)
        result = replace(
            _convert(verification, verdict.Verification),
            colour="green" if observation.is_final else "unknown",
            gaps=(*[_ONE_NODE][:has_volumes], *unchecked, *verification.gaps),
            pending=tuple(
                dict.fromkeys((*verification.pending, *applied.classify_deliveries(observation).unapplied))
            ),
            notes=(),
            left_out="",
            removed=(),
        )
        return self._complete(result, entries, [scenario.id for scenario in passed])

    def _convert_findings(
        self, evidence: Evidence, deleted: set[str], proven: set[str]
    ) -> Iterator[DigestEntry]:
        """`deleted` has the PVCs that are already reported, and `proven` the parts whose canaries have passed."""
        for finding in evidence.findings:
            cause = finding_to_cause(finding)
            if finding.rule is DATA_ABANDONED and proven & self.parts.find_owners(finding.object):
                cause = replace(cause, warning=True)  # a migration may leave the old files as a backup
            is_repeated = finding.rule is MARKER_LOST and not deleted.isdisjoint(finding.related)
            if not (
                is_repeated
                or data_changes.is_suppressed(evidence.observation.snapshot, cause, self._accepted)
            ):
                yield DigestEntry(cause, ())

    def _list_file_findings(self) -> Iterator[Finding]:
        """Yield the findings of the repository rules, except those that the cluster would have shown itself."""
        earlier, revisions = self._revisions.earlier, self._revisions
        upgraded = (
            {str(obj) for obj in earlier.deployment.objects if obj.kind != "PersistentVolume"}
            if earlier
            else ()
        )
        for finding in revisions.findings:
            if finding.reason in {KEEPS_DATA, "fields-can-change"}:
                is_relevant = finding.object not in upgraded or self.parts.evidence is None
            else:
                is_relevant = not (
                    finding.warning and self.parts.find_owners(finding.object).isdisjoint(revisions.changed)
                )
            if is_relevant:
                yield finding

    def _complete(
        self, result: Result, more: Iterable[DigestEntry] = (), passed: Sequence[str] = ()
    ) -> Result:
        """Add the findings about the files, merge the problems of each application, and build the rows."""
        from_files = (DigestEntry(finding_to_cause(finding), ()) for finding in self._list_file_findings())
        problems, warnings, volumes = (
            list[AttributedEntry](),
            list[AttributedEntry](),
            list[AttributedEntry](),
        )
        confirmed = [(entry, False) for entry in result.problems] + [
            (entry, True) for entry in result.warnings
        ]
        for found, is_warning in (
            *confirmed,
            *((entry, entry.cause.warning) for entry in (*more, *from_files)),
        ):
            entry = self._attribute(found)
            is_removed = bool(entry.objects) and entry.objects <= {*self._revisions.removed}
            if is_removed and entry.cause.reason in {VOLUME_DELETED.reason, KEEPS_DATA}:
                volumes.append(entry)
            elif is_removed and entry.cause.reason in {VOLUME_RETAINED.reason, MARKER_LOST.reason}:
                continue
            elif entry.cause.object not in self.untested:
                (warnings if is_warning else problems).append(entry)
        untested = {
            item.name: item
            for item in list_untested(
                self._revisions, self.parts, self._settings, self.replaced, result.coverage
            )
        }
        rows = tuple(self._build_row(part, result, problems, volumes, passed) for part in self.parts.names)
        rows = tuple(
            row._replace(result="not tested", detail=untested[row.name].evidence)
            if row.result == "green" and row.name in untested
            else row
            for row in rows
        )
        problems, warnings = faults.merge_by_fault(problems, warnings)
        red = {part for entry in problems for part in entry.objects}
        coverage = tuple(
            replace(entry, next_step=entry.next_step and _EXERCISE)
            for entry in result.coverage.objects
            if (owners := self.parts.find_owners(entry.object))
            and owners.isdisjoint((*red, *self._revisions.removed))
        )
        is_undecided = result.unobserved or result.flaws or result.pending
        return replace(
            result,
            place=self._place,
            colour="red" if problems and not result.why else "unknown" if is_undecided else result.colour,
            problems=tuple(problems),
            pending=tuple(
                line for line in result.pending if red.isdisjoint(self.parts.find_owners(_get_subject(line)))
            ),
            warnings=tuple(warnings),
            unobserved=tuple(
                replace(entry, cause=replace(entry.cause, change="", revert=""))
                for entry in result.unobserved
            ),
            coverage=replace(result.coverage, objects=coverage),
            rows=rows,
            untested=tuple(untested.values()),
        )

    def _attribute(self, entry: DigestEntry) -> AttributedEntry:
        """Use an entry's parts as its changed objects, so that `merge_by_fault` gives one problem for each part."""
        parts = sorted(self.parts.find_culprits(entry))
        change = self.parts.describe_change(parts or self._revisions.changed, entry)
        cause = replace(entry.cause, change=change, commit="", revert="")
        return AttributedEntry(
            cause,
            entry.scenarios,
            entry.root,
            original_values={part: {} for part in parts},
            commits=tuple(parts),
            is_on_path=True,
        )

    def _build_row(
        self,
        part: str,
        result: Result,
        problems: Sequence[AttributedEntry],
        volumes: Sequence[AttributedEntry],
        passed: Sequence[str],
    ) -> Row:
        revisions, evidence = self._revisions, self.parts.evidence
        row = Row(part, *self.parts.describe_versions(part), "green")
        markers = [
            marker
            for marker in (evidence.markers.written if evidence else ())
            if part in self.parts.find_owners(marker.mount.container.workload)
        ]
        own = [entry for entry in faults.merge_by_fault(problems, ())[0] if part in entry.objects]
        if own:
            return row._replace(result="red", detail=own[0].reason or "a scenario has failed")
        if part in revisions.removed:
            deleted = {entry.cause.object for entry in volumes if part in entry.objects}
            kept = {marker.mount.pvc for marker in markers} - deleted
            lists = (
                f"{verb} {text.join_with_and(sorted(names), 20)}"
                for verb, names in (("deletes", deleted), ("leaves", kept))
                if names
            )
            return row._replace(result="removed", detail="; ".join(lists) or "deletes no volume")
        if part in revisions.untested or revisions.later is None:
            return row._replace(result="not tested", detail=revisions.untested.get(part, ""))
        doubts = (*result.unobserved, *(entry for entry in problems if not entry.objects))
        waiting = map(_get_subject, result.pending)
        failed_units = (entry.cause.object for entry in problems)
        if (
            result.why
            or any(part in (self.parts.find_culprits(entry) or {part}) for entry in doubts)
            or any(part in self.parts.find_owners(name) for name in (*waiting, *failed_units))
        ):
            return row._replace(result="unknown")
        counts = {
            "passed": (sum(part in self.parts.scenarios.get(name, ()) for name in passed), "scenario"),
            "kept": (sum(marker in evidence.markers.kept for marker in markers) if evidence else 0, "volume"),
        }
        facts = (
            "new, bootstrapped" if part in revisions.added else "ready",
            *(["answers"] if evidence and part in evidence.answering else []),
            *(f"{text.pluralize(*count)} {verb}" for verb, count in counts.items() if count[0]),
            *(["not watched for later crashes"] if evidence and not evidence.is_watched else []),
        )
        return row._replace(detail=", ".join(facts))


def _get_subject(line: str) -> str:
    """Return the object with which a line of `Verification.pending` begins."""
    return " ".join(line.split()[:2]).removesuffix(":")


def _convert(digest: Digest, kind: type[Digest]) -> Result:
    values: dict[str, Any] = {member.name: getattr(digest, member.name) for member in fields(kind)}
    return Result(**values)
