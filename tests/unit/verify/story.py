"""A cluster that changes with the time of a clock, and the verdict of a verification on it."""

import subprocess
from datetime import UTC, datetime

from clusterspec.check import health
from clusterspec.cli.results import check_result
from clusterspec.reports.evaluation.digest import build_digest
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record.model import Run
from clusterspec.verify import changes
from clusterspec.verify.changes.key import HmacKey
from clusterspec.verify.gitops.revision import GitHistory, TargetCommit
from clusterspec.verify.memory.earlier import BaselineRun
from clusterspec.verify.settling.watch import ClusterReader, SettleWatcher
from clusterspec.verify.verdicts import verdict
from clusterspec.verify.verdicts.comparison import Comparison
from tests.apiserver.objects import READY, condition
from tests.apiserver.site import Site, ago, ended
from tests.unit.probes.test_waiting import FakeClock

OLD, NEW = "a" * 40, "b" * 40
APPLIED_BY = {"kustomize.toolkit.fluxcd.io/name": "apps", "kustomize.toolkit.fluxcd.io/namespace": "shop"}


def flux(site, fetched, applied=None, *, name="apps", attempted=None, said=(), **spec):
    """A Kustomization, and its source unless the site has it."""
    if not any(item["kind"] == "GitRepository" for item in site.items):
        artifact = {
            "artifact": {"revision": f"main@sha1:{fetched}"},
            "conditions": [condition("Ready", "True")],
        }
        source = site.add(
            "GitRepository", "git", artifact, spec={"url": "ssh://git/x", "ref": {"branch": "main"}}
        )
        source["apiVersion"] = "source.toolkit.fluxcd.io/v1"
    status = {
        "lastAppliedRevision": f"main@sha1:{applied or fetched}",
        "lastAttemptedRevision": f"main@sha1:{attempted or applied or fetched}",
        "conditions": [
            {**condition(*words), "lastTransitionTime": ago(1)} for words in said or [("Ready", "True")]
        ],
    }
    site.add(
        "Kustomization",
        name,
        status,
        spec={"sourceRef": {"kind": "GitRepository", "name": "git"}, "path": name, **spec},
    )


def shop(*pods, revision=OLD, image="example.org/app:1", outdated=0, legacy=True, **of_flux):
    """A site that is red from the start, by its Deployment legacy. pods: those of the Deployment web."""
    site = Site("shop")
    pods = pods or (READY,)
    site.workload(
        "web",
        *pods,
        replicas=1,
        app={"image": image},
        status={"observedGeneration": 0, "updatedReplicas": len(pods) - outdated},
    )
    site.item("Deployment")["metadata"]["labels"] = APPLIED_BY
    if legacy:
        site.workload("legacy", ended() if legacy is True else legacy, status={"updatedReplicas": 1})
    flux(site, revision, **of_flux)
    return site


def taken(site):
    snapshot = health.snapshot_from_objects(site.items, site.logs, taken=datetime.now(UTC))
    snapshot.unread = getattr(site, "unread", {})
    return snapshot, changes.build_from_objects(site.items, HmacKey(b"of the test"))


def recorded(snapshot):
    return check_result.evaluate_snapshot(
        snapshot, (), Run("20260101T000000Z-0000", "home", "", "2026-01-01T00:00:00Z")
    )


def verified(before, moments, folder, *, revision=NEW, timeout=120):
    """Return the verdict, and the seconds that it has taken. moments: the site from each second on."""
    clock, history = FakeClock(0.0), GitHistory(folder)
    earlier = before and BaselineRun(recorded(taken(before)[0]), taken(before)[1])
    target = revision and TargetCommit(revision, history)

    def now():
        return moments[max(second for second in moments if second <= clock.time)]

    cluster = ClusterReader(lambda: health.Snapshot(now().items, datetime.now(UTC), {}), lambda: taken(now()))
    watch = SettleWatcher(
        cluster, target, lambda _, seen: Comparison(earlier, seen, is_of_a_commit=bool(target)), clock=clock
    )
    look = watch.settle(timeout)
    run = recorded(look.snapshot)
    return verdict.decide(
        verdict.Evidence(look, [build_digest(run, evaluate_run(run))], run.scenarios, history, target)
    ), clock.time


def named(causes):
    return [
        f"{cause.object}: {cause.reason}" for cause in (getattr(found, "cause", found) for found in causes)
    ]


class Repository:
    """A checkout."""

    def __init__(self, folder):
        self.folder = folder
        self.git("init", "--quiet", "--initial-branch=main")

    def git(self, *arguments):
        command = [
            "git",
            "-c",
            "user.name=x",
            "-c",
            "user.email=x@example.org",
            "-C",
            self.folder,
            *arguments,
        ]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()

    def commit(self, files, title="change"):
        for name, content in files.items():
            (self.folder / name).parent.mkdir(exist_ok=True)
            (self.folder / name).write_text(content)
        self.git("add", "--all")
        self.git("commit", "--quiet", "--allow-empty", "--message", title)
        return self.git("rev-parse", "HEAD")
