"""Flux applies the platform's Git repository."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

from pytest_bdd import given, parsers, scenarios, then

from clusterspec.probes import kubernetes
from clusterspec.probes.gitops import custom_resources, flux_history, git
from clusterspec.probes.gitops import flux as probe
from clusterspec.probes.gitops.flux import Kustomization, Source
from clusterspec.probes.gitops.git import Remote
from clusterspec.probes.vantage import Vantage
from clusterspec.steps.vocabulary.flux import KINDS, Flux, called, within
from clusterspec.steps.vocabulary.record import Recorder, existing
from clusterspec.steps.wiring import SayUnsupported, Wait

scenarios("gitops/flux.feature")

_LONG_AGO = datetime.min.replace(tzinfo=UTC)


@then(parsers.re(rf"every (?P<kind>{'|'.join(KINDS)}) of Flux is Ready and not suspended"))
def all_are_ready(flux: Flux, eventually: Wait, kind: str) -> None:
    eventually(
        lambda: flux.every(kind),
        lambda found: bool(found) and all(one.ready and not one.suspended for one in found),
        expected=f"at least one {kind} exists, and all are Ready and not suspended",
        timeouts="workload",
    )


@then("every custom resource that Flux applies is ready by its own condition")
def custom_resources_are_ready(flux: Flux, eventually: Wait, unsupported: SayUnsupported) -> None:
    applied = flux.kustomizations()
    if not custom_resources.conditions(flux.api, applied):
        unsupported("Flux applies no further custom resource with a condition")
    eventually(
        lambda: custom_resources.conditions(flux.api, applied),
        lambda found: bool(found.ready) and not found.unready,
        expected="every custom resource of Flux is ready",
        timeouts="workload",
    )


@given("the latest commit on the Git server", target_fixture="commit")
def latest_commit(workstation: Vantage, git_remote: Remote, flux: Flux, record: Recorder) -> str:
    branch = flux.planned.branch
    found = record("the branch on the Git server", git.branches(workstation, git_remote, branch))
    return existing(f"branch {branch}", found)[branch]


@then("the platform's source has fetched it", target_fixture="source")
def source_is_current(flux: Flux, eventually: Wait, commit: str) -> Source:
    return eventually(
        flux.source,
        lambda found: (found.branch, found.commit) == (flux.planned.branch, commit),
        expected=f"the source has the commit {commit} of {flux.planned.branch}",
        timeouts=within(flux.source().interval),
    )


@then("every Kustomization of this source has applied it")
def kustomizations_are_current(flux: Flux, source: Source, eventually: Wait) -> None:
    eventually(
        lambda: _of(source, flux.kustomizations()),
        lambda found: _has(found, flux) and {one.revision for one in found} == {source.revision},
        expected=f"{flux.planned.kustomization} and all others have applied {source.revision}",
        timeouts="workload",
    )


def _has(found: tuple[Kustomization, ...], flux: Flux) -> bool:
    """Tell whether the root Kustomization is one of these."""
    return bool(called(found, flux.planned.namespace, flux.planned.kustomization))


def _of(source: Source, found: tuple[Kustomization, ...]) -> tuple[Kustomization, ...]:
    return tuple(one for one in found if one.source == f"{source.kind} {source.key}")


@then(parsers.parse("every commit that Flux has applied within {days:d} days is still on its branch"))
def history_is_kept(
    workstation: Vantage, git_remote: Remote, flux: Flux, record: Recorder, days: int
) -> None:
    applied = flux_history.revisions(flux.api, flux.source().url, datetime.now(UTC) - timedelta(days=days))
    found = record("the applied commits", flux_history.on_server(workstation, git_remote, applied))
    assert [str(one) for one in found if not one.kept] == []


@then("what every source has fetched can be downloaded")
def artifacts_are_there(flux: Flux, record: Recorder) -> None:
    fetched = existing("fetched source", [one for one in probe.sources(flux.api) if one.artifact])
    found = record("the downloads", flux.downloads(fetched))
    assert [str(one) for one in found if one.failure] == []


@then("every Deployment of Flux is ready")
def deployments_are_ready(flux: Flux, eventually: Wait) -> None:
    eventually(
        lambda: kubernetes.workloads(flux.api, flux.planned.namespace),
        lambda found: bool(found) and all(one.complete and one.desired for one in found),
        expected="at least one Deployment exists, and all have every pod",
        timeouts="workload",
    )


@then("no Alert has failed within the last hour")
def alerts_are_delivered(flux: Flux, record: Recorder, unsupported: SayUnsupported) -> None:
    found = record("the Alerts", probe.alerts(flux.api)) or unsupported("the cluster has no Alert")
    assert [str(one) for one in found if one.failed] == []


@then(parsers.parse("no HelmRelease was upgraded without a commit within {days:d} days"))
def upgrades_have_commits(flux: Flux, record: Recorder, days: int) -> None:
    commit, since = flux.source().fetched or _LONG_AGO, datetime.now(UTC) - timedelta(days=days)
    found = existing("HelmRelease", record("the HelmReleases", probe.helm_releases(flux.api)))
    assert [str(one) for one in found if one.restless(commit, since)] == []
