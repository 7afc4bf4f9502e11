"""Runs `check` and `verify` on simulated objects, with a real directory of saved runs."""

import copy
import json
from dataclasses import replace
from datetime import UTC, datetime

from clusterspec import changes, health
from clusterspec.changes.key import HmacKey
from clusterspec.kube.objects import ALL_NAMESPACES
from clusterspec.redaction.redactor import Redactor
from clusterspec.reports import codec, store
from clusterspec.reports.digest import build_digest
from clusterspec.reports.run_evaluation import evaluate_run
from clusterspec.verify import verdict
from clusterspec.verify.baseline import Baseline
from clusterspec.verify.carry_over import CarryOver
from clusterspec.verify.earlier import COMPARED_WITH, NO_RUN, BaselineRun
from clusterspec.verify.revision import GitHistory, TargetCommit
from clusterspec.verify.watch import ClusterObservation
from tests.unit.verify.story import recorded

LISTED_KINDS = ("Pod", "Deployment", "Service", "Ingress", "PersistentVolumeClaim", "PersistentVolume")
KUBE_SYSTEM = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "kube-system", "uid": "cluster"}}


def observe(site):
    items, now = [*site.items, KUBE_SYSTEM], datetime.now(UTC)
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

    def verify(self, site, *results, before=None, commit=None, accepted=(), allowed=()):
        """`before` is the check that precedes a wrapped command; `results` are those of further scenarios."""
        snapshot, fingerprint = observe(site)
        target = commit and TargetCommit(commit, self.history)
        comparison = Baseline(self.out, "home", target, before).compare(snapshot, fingerprint)
        facts = {COMPARED_WITH: comparison.earlier.run.id if comparison.earlier else NO_RUN}
        run = self._save(snapshot, fingerprint, results, facts)
        observation = ClusterObservation(snapshot, comparison, run.scenarios, is_final=True)
        evidence = verdict.Evidence(
            observation, [build_digest(run, evaluate_run(run))], run.scenarios, self.history, target
        )
        carry_over = CarryOver(observation, self.out, "home", self.history, accepted, allowed)
        return carry_over.complete(verdict.decide(evidence), Redactor())

    def _save(self, snapshot, fingerprint, results, facts):
        run = recorded(snapshot)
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
