"""Runs `check` and `verify` on simulated objects, with a real directory of saved runs."""

import copy
import json
from dataclasses import replace
from datetime import UTC, datetime

from clusterspec.check import health
from clusterspec.core.kube.objects import ALL_NAMESPACES
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.evaluation.digest import build_digest
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record import codec, store
from clusterspec.verify import changes
from clusterspec.verify.changes.key import HmacKey
from clusterspec.verify.gitops.revision import GitHistory, TargetCommit
from clusterspec.verify.memory.baseline import Baseline
from clusterspec.verify.memory.carry_over import CarryOver
from clusterspec.verify.memory.earlier import COMPARED_WITH, NO_RUN, VERIFIED, BaselineRun
from clusterspec.verify.scenario_dependencies import ScenarioDependencies
from clusterspec.verify.settling import cron_runs
from clusterspec.verify.settling.watch import ClusterObservation, ClusterReader, SettleWatcher
from clusterspec.verify.verdicts import relevance, verdict
from tests.controllers.recording import Moment
from tests.unit.probes.test_waiting import FakeClock
from tests.unit.verify.story import recorded

LISTED_KINDS = ("Pod", "Deployment", "Service", "Ingress", "PersistentVolumeClaim", "PersistentVolume")
KUBE_SYSTEM = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "kube-system", "uid": "cluster"}}


def observe(site):
    items, now = [*site.items, KUBE_SYSTEM], site.taken if isinstance(site, Moment) else datetime.now(UTC)
    complete = dict.fromkeys(LISTED_KINDS, (ALL_NAMESPACES,))
    return (
        health.snapshot_from_objects(copy.deepcopy(items), (), now, complete),
        changes.build_from_objects(copy.deepcopy(items), HmacKey(b"test"), now, complete),
    )


class Workstation:
    def __init__(self, folder):
        self.out, self.history = folder / "out", GitHistory(folder)

    def check(self, site, *results):
        snapshot, fingerprint = observe(site)
        return BaselineRun(
            self._save(snapshot, fingerprint, results, {}),
            fingerprint,
            tuple(store.list_run_folders(self.out)),
        )

    def verify(self, site, *results, before=None, commit=None, journeys=None, **options):
        """`before` is the check that precedes a wrapped command; `results` are those of further scenarios.

        `journeys` returns the results for the selected objects and scenario ids, unless the check stops the run.
        `run_job` returns the result of a CronJob, as with --run-cronjobs.
        """
        snapshot, fingerprint = observe(site)
        self.history = GitHistory(self.history.folder)
        target = commit and TargetCommit(commit, self.history)
        comparison = Baseline(self.out, "home", target, before).compare(snapshot, fingerprint)
        facts = {COMPARED_WITH: comparison.earlier.run.id if comparison.earlier else NO_RUN}
        if run_job := options.get("run_job"):
            jobs = tuple(map(run_job, cron_runs.find_changed_cron_jobs(snapshot, comparison)))
            results = (*results, *jobs)
        runs = [self._save(snapshot, fingerprint, results, facts)]
        observation = ClusterObservation(snapshot, comparison, runs[0].scenarios, is_final=True)

        def decide():
            digests = [build_digest(run, evaluate_run(run)) for run in runs]
            scenarios = [result for run in runs for result in run.scenarios]
            starts = ScenarioDependencies(fingerprint, {}).starts
            return verdict.decide(
                verdict.Evidence(observation, digests, scenarios, self.history, target, starts=starts)
            )

        found = decide()
        if journeys and not any(relevance.stops_scenarios(comparison, entry) for entry in found.problems):
            blamed = relevance.list_objects_with_open_problems(comparison, found.problems)
            selected = {change.object for change in comparison.differences}.union(
                *comparison.series.list_selected("conformance", blamed), comparison.scenarios_to_repeat
            )
            if selected_results := journeys(selected):
                runs.append(self._save(None, fingerprint, selected_results, {}, like=runs[0]))
            found = replace(decide(), completed_profile="conformance")
        carry_over = CarryOver(
            observation,
            self.out,
            "home",
            self.history,
            options.get("accepted", ()),
            options.get("allowed", ()),
            runs[0].id,
            options.get("accepts_changes", False),
            options.get("logs"),
        )
        return carry_over.complete(found, Redactor())

    def verify_commit(self, site, commit, timeout):
        """Wait for a recorded moment to settle, as `--revision` does. Return the verdict and the seconds waited."""
        clock, target = FakeClock(0.0), TargetCommit(commit, self.history)
        cluster = ClusterReader(lambda: health.Snapshot(site.items, site.taken, {}), lambda: observe(site))
        baseline = Baseline(self.out, "home", target)
        observation = SettleWatcher(cluster, target, baseline.compare, clock=clock).settle(timeout)
        comparison = observation.comparison
        facts = {COMPARED_WITH: comparison.earlier.run.id if comparison.earlier else NO_RUN, VERIFIED: commit}
        run = self._save(observation.snapshot, comparison.now, (), facts)
        digests = [build_digest(run, evaluate_run(run))]
        found = verdict.decide(verdict.Evidence(observation, digests, run.scenarios, self.history, target))
        carry_over = CarryOver(observation, self.out, "home", self.history, first_run=run.id)
        return carry_over.complete(found, Redactor()), clock.time

    def _save(self, snapshot, fingerprint, results, facts, like=None):
        run = replace(like, scenarios=()) if like else recorded(snapshot)
        run = replace(
            run,
            id=store.new_run_id(),
            started=fingerprint.taken,
            facts=facts,
            scenarios=(*run.scenarios, *results),
        )
        folder = store.run_folder(self.out, run.id)
        store.write(folder / store.RUN_FILE, json.dumps(codec.to_json(run)), Redactor(), list)
        changes.save(fingerprint, folder / changes.FILE)
        return run
