"""Repository rule: Flux or Argo CD can bring up an empty cluster."""

import re
from collections.abc import Iterator

from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.reading import argo
from clusterspec.bootstrap.repository.reading.paths import NOT_APPLIED_PATH, file_name_of
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.simulation import simulation
from clusterspec.bootstrap.repository.simulation.deadlocks import Deadlock
from clusterspec.bootstrap.repository.values import FileLocation, UnreadFile


def _check(repo: Repository) -> Iterator[Violation]:
    """Report each deadlock. Possible deadlocks, and orders that depend on retries, are notes."""
    bootstraps = [simulation.simulate_cluster(repo, cluster) for cluster in repo.clusters]
    for bootstrap in (*bootstraps, simulation.simulate_applications(repo)):
        yield from map(_report_deadlock, bootstrap.deadlocks)
        for step, need in bootstrap.list_suspended_dependencies():
            found = f"a new cluster deadlocks: {need.text}, which is suspended and so never becomes Ready"
            expected = f"no `suspend: true` in {need.options[0].subject}, or no dependsOn entry for it"
            yield Violation(
                need.place or FileLocation("."), step.subject, found, expected, "suspended", expected
            )
        yield from map(_report_retry, bootstrap.list_retries())
    yield from map(_report_deadlock, simulation.simulate_implied_applications(repo).deadlocks)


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


def _is_unapplied(repo: Repository, unread: UnreadFile) -> bool:
    """Whether no controller reads an input. Kustomize reports a broken file that it needs as a failed render."""
    file = unread.place.file
    if unread.renderer or not (repo.clusters or repo.synced):
        return False
    if unread.cause == "template":
        return True
    may_be_root = unread.text is None or re.search(r"fluxcd\.io/v|argoproj\.io/v", unread.text)
    is_of_argo = any(
        unread.kind == "rendered" or argo.includes_file(output.source, file) for output in repo.synced
    )
    return not (
        is_of_argo or "values" in file_name_of(file) or (may_be_root and not NOT_APPLIED_PATH.search(file))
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
    ignores=_is_unapplied,
)
