"""Flux applies no Job that deletes itself, and no restore."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.repository.decision import Decision, Violation, kinds
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _graph


def check(repo: Repository) -> Iterator[Violation]:
    """Report one-off objects that Flux would recreate, and so run again, without a new commit."""
    for one in (each for cluster in repo.clusters for each in cluster.objects):
        if (one.group, one.kind) == ("velero.io", "Restore"):
            found = "every new cluster restores this backup again"
            yield Violation(one.at("kind"), str(one), found, "a Restore that is created manually")
        elif (one.group, one.kind) == ("batch", "Job") and one.get(
            "spec", "ttlSecondsAfterFinished"
        ) is not None:
            found = "Kubernetes deletes the finished Job, and Flux creates it again"
            yield Violation(
                one.at("spec", "ttlSecondsAfterFinished"), str(one), found, "no TTL, or a CronJob"
            )


DECISION = Decision(
    slug="jobs-run-once",
    of_flux=True,
    signs=kinds("Job", "Restore"),
    incident="restore-lives-in-git",
    applies=_graph.no_cluster,
    check=check,
    optional=True,
)
