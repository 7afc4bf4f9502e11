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

_GITOPS_API = re.compile(r"fluxcd\.io/v|argoproj\.io/v")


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


def _cannot_hide_a_deadlock(repo: Repository, unread: UnreadFile) -> bool:
    """Whether a file that could not be read is certain to play no part in a bootstrap."""
    is_needed_by_flux = bool(unread.renderer)
    has_known_root = bool(repo.clusters or repo.synced)
    if is_needed_by_flux or not has_known_root:
        return False
    if unread.cause == "template":  # No controller applies it; a Kustomization that lists it fails to render.
        return True
    may_be_helm_values = "values" in file_name_of(unread.place.file)
    return not (may_be_helm_values or _may_be_synced_by_argo(repo, unread) or _may_be_another_root(unread))


def _may_be_synced_by_argo(repo: Repository, unread: UnreadFile) -> bool:
    if unread.kind == "rendered":  # A failed render does not show which Application asked for it.
        return bool(repo.synced)
    return any(argo.includes_file(output.source, unread.place.file) for output in repo.synced)


def _may_be_another_root(unread: UnreadFile) -> bool:
    """Whether the file may hold a Flux or Argo CD object that the owner applies by hand."""
    if NOT_APPLIED_PATH.search(unread.place.file):  # examples, archives and tests
        return False
    return unread.text is None or _GITOPS_API.search(unread.text) is not None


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
    ignores=_cannot_hide_a_deadlock,
)
