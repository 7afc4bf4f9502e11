"""Steps that check that Flux is healthy and has applied the latest commit of the platform's Git repository."""

from collections.abc import Collection
from datetime import UTC, datetime, timedelta
from functools import partial

from pytest_bdd import given, parsers, scenarios, then

from clusterspec.check.health.gitops import custom_resources
from clusterspec.check.health.operators import suspensions
from clusterspec.check.health.operators.status_conditions import CONDITION_FAILED
from clusterspec.check.health.scenarios.definitions import SCENARIOS
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rules import NOT_READY
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.gitops import (
    APPLIED_COMMIT_GONE,
    ARTIFACT_NOT_SERVED,
    COMMIT_NOT_APPLIED,
    COMMIT_NOT_FETCHED,
    FLUX_ALERT_NOT_SENT,
    UPGRADED_WITHOUT_COMMIT,
)
from clusterspec.journeys.rules.shared import CONDITION_NOT_MET
from clusterspec.journeys.shared.accepted import DropAccepted
from clusterspec.journeys.shared.flux import READERS_BY_KIND, Flux, build_reconcile_timeouts, filter_by_name
from clusterspec.journeys.shared.record import Recorder, RequireSome, no_findings, nothing_found, require_any
from clusterspec.journeys.subjects import blaming_last_poll
from clusterspec.journeys.wiring import GetHealthSnapshot, RunHealthCheck, StopAsUnsupported, Wait
from clusterspec.probes.gitops import flux as probe
from clusterspec.probes.gitops import flux_history, git
from clusterspec.probes.gitops.flux import Kustomization, Reconciled, Source
from clusterspec.probes.gitops.git import Remote
from clusterspec.probes.vantage import Vantage

scenarios("gitops/flux.feature")

_LONG_AGO = datetime.min.replace(tzinfo=UTC)
_NO_CUSTOM_RESOURCE = "Flux applies no other custom resource that has a status condition"


@then(parsers.re(rf"every (?P<kind>{'|'.join(READERS_BY_KIND)}) of Flux is Ready and not suspended"))
def all_are_ready(
    flux: Flux, eventually: Wait, judged_objects: GetHealthSnapshot, unaccepted: DropAccepted, kind: str
) -> None:
    suspended = [
        f"{resource.kind} {resource.key}"
        for resource in require_any(kind, flux.every(kind))
        if resource.suspended
    ]
    no_findings(_find_manual_suspensions(judged_objects, suspended))
    with blaming_last_poll(CONDITION_NOT_MET, lambda unready: subjects.first_object_ref(kind, unready)):
        eventually(
            lambda: [resource for resource in flux.every(kind) if _is_blocking(resource, unaccepted)],
            lambda unready: not unready,
            expected=f"every {kind} that is not suspended is Ready",
            timeouts="workload",
        )


def _find_manual_suspensions(judged_objects: GetHealthSnapshot, suspended: Collection[str]) -> list[Finding]:
    """Return findings for the objects that were suspended manually, not in Git. Waiting would not resume them."""
    findings = suspensions.analyze(judged_objects()) if suspended else ()
    return [finding for finding in findings if str(finding.object) in suspended]


def _is_blocking(resource: Reconciled, unaccepted: DropAccepted) -> bool:
    """Return whether to keep waiting for an object. A suspended object is ignored because its status is stale."""
    if resource.ready or resource.suspended:
        return False
    rule, subject = (
        CONDITION_FAILED if resource.reason else NOT_READY,
        Ref(resource.kind, resource.namespace, resource.name),
    )
    return bool(unaccepted([Finding.of(rule, subject, resource.said, reason=resource.reason)]))


@then("every custom resource that Flux applies reports in its status conditions that it is ready")
def custom_resources_are_ready(
    flux: Flux, eventually: Wait, judged_objects: GetHealthSnapshot, unsupported: StopAsUnsupported
) -> None:
    read_conditions = partial(custom_resources.read_resource_conditions, flux.api, flux.kustomizations())
    no_findings(
        _find_manual_suspensions(
            judged_objects, (read_conditions() or unsupported(_NO_CUSTOM_RESOURCE)).suspended
        )
    )
    eventually(
        lambda: list(read_conditions().unready),
        nothing_found,
        expected="every custom resource that Flux applies is ready or suspended",
        timeouts="workload",
    )


@given("the latest commit on the Git server", target_fixture="commit")
def latest_commit(workstation: Vantage, git_remote: Remote, flux: Flux, record: Recorder) -> str:
    branch = flux.branch
    branches = record("the branch on the Git server", git.read_branch_heads(workstation, git_remote, branch))
    return require_any(f"branch {branch}", branches)[branch]


@then("the platform's source has fetched it", target_fixture="source")
def source_is_current(flux: Flux, eventually: Wait, commit: str) -> Source:
    with blaming(COMMIT_NOT_FETCHED, _get_source_ref(flux)):
        return eventually(
            flux.source,
            lambda source: (source.branch, source.commit) == (flux.branch, commit),
            expected=f"the Flux source has fetched commit {commit} of branch {flux.branch}",
            timeouts=build_reconcile_timeouts(flux.source().interval),
        )


def _get_source_ref(flux: Flux) -> Ref:
    return Ref("GitRepository", flux.planned.namespace, flux.planned.source)


@then("every Kustomization of this source has applied it")
def kustomizations_are_current(flux: Flux, source: Source, eventually: Wait) -> None:
    with blaming_last_poll(
        COMMIT_NOT_APPLIED, lambda kustomizations: _get_first_outdated(kustomizations, source, flux)
    ):
        eventually(
            lambda: _select_by_source(source, flux.kustomizations()),
            lambda kustomizations: (
                _has_root_kustomization(kustomizations, flux)
                and {kustomization.revision for kustomization in kustomizations} == {source.revision}
            ),
            expected=f"Kustomization {flux.planned.kustomization} and all others with the same source have "
            f"applied {source.revision}",
            timeouts="workload",
        )


def _get_first_outdated(kustomizations: tuple[Kustomization, ...], source: Source, flux: Flux) -> Ref:
    """Return the first Kustomization with an old revision, or else the root Kustomization, which is missing."""
    if behind := [
        kustomization for kustomization in kustomizations if kustomization.revision != source.revision
    ]:
        return subjects.first_object_ref("Kustomization", behind)
    return Ref("Kustomization", flux.planned.namespace, flux.planned.kustomization)


def _has_root_kustomization(kustomizations: tuple[Kustomization, ...], flux: Flux) -> bool:
    return bool(filter_by_name(kustomizations, flux.planned.namespace, flux.planned.kustomization))


def _select_by_source(source: Source, kustomizations: tuple[Kustomization, ...]) -> tuple[Kustomization, ...]:
    """Return a source's Kustomizations, except suspended ones, which another scenario checks."""
    return tuple(
        kustomization
        for kustomization in kustomizations
        if kustomization.source == f"{source.kind} {source.key}" and not kustomization.suspended
    )


@then(parsers.parse("every commit that Flux has applied within {days:d} days is still on its branch"))
def history_is_kept(
    workstation: Vantage, git_remote: Remote, flux: Flux, record: Recorder, days: int
) -> None:
    applied = flux_history.list_applied_revisions(
        flux.api, flux.source().url, datetime.now(UTC) - timedelta(days=days)
    )
    commits = record("the applied commits", flux_history.look_up_commits(workstation, git_remote, applied))
    with blaming(APPLIED_COMMIT_GONE, _get_source_ref(flux)):
        assert (lost_commits := [str(commit) for commit in commits if not commit.kept]) == [], (
            f"commits that Flux applied are no longer on their branch: {format_value(lost_commits)}"
        )


@then("the artifact of every source can be downloaded")
def artifacts_are_there(flux: Flux, record: Recorder, some: RequireSome) -> None:
    fetched = some("fetched source", [source for source in probe.list_sources(flux.api) if source.artifact])
    downloads = record("the downloads", flux.downloads(fetched))
    with blaming(ARTIFACT_NOT_SERVED, Ref("source-controller", "", "")):
        assert (failures := [str(download) for download in downloads if download.failure]) == [], (
            f"source artifacts cannot be downloaded: {format_value(failures)}"
        )


@then("every Deployment of Flux is ready")
def deployments_are_ready(unhealthy: RunHealthCheck, judged_objects: GetHealthSnapshot) -> None:
    # The inventory declares Flux, so fail if Deployments can be listed and none belongs to Flux.
    if (snapshot := judged_objects()).knows("Deployment"):
        require_any("Deployment of Flux", SCENARIOS["flux"].count(snapshot))
    no_findings(unhealthy("flux"))


@then("no Alert has failed within the last hour")
def alerts_are_delivered(
    flux: Flux, record: Recorder, some: RequireSome, unsupported: StopAsUnsupported
) -> None:
    some("notification-controller", probe.serves_alerts(flux.api))
    alerts = record("the Alerts", probe.list_alerts(flux.api)) or unsupported("the cluster has no Flux Alert")
    with blaming(
        FLUX_ALERT_NOT_SENT, subjects.first_object_ref("Alert", (alert for alert in alerts if alert.failed))
    ):
        assert (failures := [str(alert) for alert in alerts if alert.failed]) == [], (
            f"Flux Alerts were not delivered: {format_value(failures)}"
        )


@then(parsers.parse("no HelmRelease was upgraded without a commit within {days:d} days"))
def upgrades_have_commits(flux: Flux, record: Recorder, days: int) -> None:
    last_fetch_time, since = flux.source().fetched or _LONG_AGO, datetime.now(UTC) - timedelta(days=days)
    releases = require_any("HelmRelease", record("the HelmReleases", probe.list_helm_releases(flux.api)))
    with blaming(
        UPGRADED_WITHOUT_COMMIT,
        subjects.first_object_ref(
            "HelmRelease",
            (release for release in releases if release.has_upgrade_loop(last_fetch_time, since)),
        ),
    ):
        assert (
            upgraded := [
                str(release) for release in releases if release.has_upgrade_loop(last_fetch_time, since)
            ]
        ) == [], f"HelmReleases were upgraded without a commit: {format_value(upgraded)}"
