"""Repository rule: Flux applies no self-deleting Job and no Velero Restore."""

from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import apply_order
from clusterspec.bootstrap.repository.decision import Decision, Violation, build_kind_pattern
from clusterspec.bootstrap.repository.repository import Repository


def check(repo: Repository) -> Iterator[Violation]:
    """Report one-off objects that Flux would recreate, and so run again, without a new commit."""
    for obj in (applied for cluster in repo.clusters for applied in cluster.objects):
        if (obj.group, obj.kind) == ("velero.io", "Restore"):
            message = "every new cluster restores this backup again"
            yield Violation(obj.at("kind"), str(obj), message, "a Restore that is created manually")
        elif (obj.group, obj.kind) == ("batch", "Job") and obj.get(
            "spec", "ttlSecondsAfterFinished"
        ) is not None:
            message = "Kubernetes deletes the finished Job, and Flux creates it again"
            yield Violation(
                obj.at("spec", "ttlSecondsAfterFinished"), str(obj), message, "no TTL, or a CronJob"
            )


DECISION = Decision(
    slug="jobs-run-once",
    of_flux=True,  # Checks only objects that Flux applies.
    signs=build_kind_pattern("Job", "Restore"),
    incident="restore-lives-in-git",
    applies=apply_order.why_not_applicable,
    check=check,
    optional=True,
)
