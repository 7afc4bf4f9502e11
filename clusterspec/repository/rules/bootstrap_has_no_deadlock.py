"""Repository rule: Flux or Argo CD can bring up an empty cluster."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.repository.decision import Decision, Violation
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules._bootstrap import simulation
from clusterspec.repository.rules._bootstrap.deadlocks import Deadlock
from clusterspec.repository.values import FileLocation


def _check(repo: Repository) -> Iterator[Violation]:
    """Report each deadlock. Possible deadlocks, and orders that depend on retries, are notes."""
    bootstraps = [simulation.simulate_cluster(repo, cluster) for cluster in repo.clusters]
    for bootstrap in (*bootstraps, simulation.simulate_applications(repo)):
        yield from map(_report_deadlock, bootstrap.deadlocks)
        yield from map(_report_retry, bootstrap.list_retries())


def _report_deadlock(deadlock: Deadlock) -> Violation:
    step, need = deadlock.chain[0]
    return Violation(
        need.place or FileLocation("."),
        need.member.name if need.member else step.subject,
        f"a new cluster {'deadlocks' if deadlock.certain else 'may deadlock'}: {deadlock.describe_chain()}",
        deadlock.advice
        if deadlock.certain
        else f"no change if it is ready without that, or else {deadlock.advice}",
        "cycle",
        cause=deadlock.advice,
        note=not deadlock.certain,
    )


def _report_retry(retry: simulation.Retry) -> Violation:
    if retry.can_depend:
        expected = f"no change if retries are acceptable, or else a dependency on {retry.provider.name}"
    elif retry.stage.is_flux:
        expected = "no new dependency, which could deadlock"
    else:
        expected = "no change if syncPolicy.retry allows enough attempts"
    return Violation(
        retry.need.place or FileLocation("."),
        retry.stage.name,
        f"{retry.need.text}; nothing waits for {retry.provider.name}, so the first attempts may fail",
        expected,
        "retry",
        note=True,
    )


DECISION = Decision(
    slug="bootstrap-has-no-deadlock",
    signs=r"fluxcd\.io|argoproj\.io|https?://|\bkind\W{1,12}(?!Secret\b|ConfigMap\b)\w",
    incident="bootstrap-deadlock",
    applies=lambda repo: (
        ""
        if repo.clusters or repo.synced
        else "this repository has no Flux root Kustomization and no Argo CD Application"
    ),
    check=_check,
)
