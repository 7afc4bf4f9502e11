"""Tracks the HelmReleases that a change affects. The logic follows the source of helm-controller 1.6.

Each ``_check_*`` function returns a `Lag`, or None if it finds no delay.
"""

import posixpath
from collections.abc import Iterator, Sequence

from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube import flux
from clusterspec.core.kube.flux_artifacts import Derived
from clusterspec.verify.gitops.change import NO_FILES, union_files
from clusterspec.verify.gitops.consumers import Delivery
from clusterspec.verify.gitops.flux_inputs import ChangedInputs, SourceFiles
from clusterspec.verify.gitops.flux_sources import Lag
from clusterspec.verify.gitops.flux_values import EditedValues, find_edited_values, find_unreleased

_ONLY_NEW_VERSIONS = "its chart is only released with a new version in Chart.yaml"


def iter_release_states(inputs: ChangedInputs) -> Iterator[Delivery]:
    """Yield the state of each HelmRelease whose spec, values, chart or source may have changed."""
    for ref, item in inputs.snapshot.of("HelmRelease").items():
        release = flux.HelmRelease(item)
        chart = Derived(inputs.snapshot.get(release.chart))
        chart_paths = chart.chart_files if release.chart.kind == "HelmChart" else (".",)
        is_oci_chart = "OCIRepository" in {release.chart.kind, chart.maker.kind}
        content = SourceFiles() if is_oci_chart else inputs.content(release.chart, chart_paths)
        edited_values = [*find_edited_values(inputs, release)]
        source_files, source_lag = inputs.find_source_edits(release.chart)
        files = union_files(
            (
                content.files,
                source_files,
                inputs.find_spec_edits(ref),
                *(values.files for values in edited_values),
            )
        )
        if files == NO_FILES:
            continue
        stage, reason = (
            (("held", "it is suspended") if release.is_suspended else None)
            or source_lag
            or inputs.lag(content)
            or _check_chart_version(inputs, chart, content)
            or _check_dependencies(inputs, release)
            or _check_release(inputs, ref, chart, content, edited_values)
            or ("applied", _ONLY_NEW_VERSIONS if content.files is None and chart.needs_new_version else "")
        )
        yield Delivery(ref, str(release.chart), stage, reason, chart_paths[0], files)


def is_running(delivery: Delivery) -> bool:
    """Whether the delivery's object is a HelmRelease whose install or upgrade is in progress."""
    return delivery.object.kind == "HelmRelease" and delivery.stage == "checking"


def _check_chart_version(inputs: ChangedInputs, chart: Derived, content: SourceFiles) -> Lag | None:
    """Detect a chart edit without a version bump, which source-controller ignores by default."""
    if not (content.files and chart.needs_new_version):
        return None
    change, source_fetched_at = inputs.change, flux.Source(inputs.snapshot.get(chart.maker)).fetched
    versions = {
        tuple(str(manifest.get("version")) for manifest in change.manifests(commit, file))
        for file in content.files
        if file.endswith(posixpath.join(posixpath.basename(chart.chart_files[0]), "Chart.yaml"))
        for commit in (change.since, change.commit)
    }
    is_repackaged = bool(chart.fetched and source_fetched_at and chart.fetched >= source_fetched_at)
    return None if len(versions) > 1 or is_repackaged else ("held", _ONLY_NEW_VERSIONS)


def _check_dependencies(inputs: ChangedInputs, release: flux.HelmRelease) -> Lag | None:
    queue, seen = [release] if release.waits_for_dependency else [], set[Ref]()
    while queue:
        for dependency in set(queue.pop().dependencies) - seen:
            seen.add(dependency)
            other = flux.HelmRelease(inputs.snapshot.get(dependency))
            if other.waits_for_dependency and not other.is_suspended:
                queue.append(other)
            elif other.has_failed and not other.is_under_way:
                return "held", f"it depends on {dependency}, which is not ready"
    return ("behind", "waiting for a HelmRelease listed in dependsOn") if seen else None


def _check_release(
    inputs: ChangedInputs,
    ref: Ref,
    chart: Derived,
    content: SourceFiles,
    edited_values: Sequence[EditedValues],
) -> Lag | None:
    release = flux.HelmRelease(inputs.snapshot.get(ref))
    reason = release.ready.get("reason")
    if release.is_under_way:
        return "checking", "it is being released"
    if reason == "SourceNotReady" and not (chart.has_failed and chart.has_seen_its_spec):
        return "behind", f"it waits for {release.chart}"
    attempts = (
        *(entry.deployed for entry in release.history),
        release.reconciled if release.has_failed else None,
    )
    last_attempt = max(filter(None, attempts), default=None)
    if unreleased := find_unreleased(inputs, ref, edited_values, last_attempt):
        command = f"flux reconcile helmrelease {ref.name} -n {ref.namespace}"
        return "behind", f"it has made no release with the new values of {unreleased} (`{command}`)"
    # An artifact generated from several sources may report the revision of one that did not change.
    is_revision_reliable = (
        release.chart.kind != "ExternalArtifact" or not content.files or chart.revision.endswith(chart.digest)
    )
    was_attempted_after_fetch = bool(
        last_attempt
        and chart.fetched
        and (last_attempt > chart.fetched if is_revision_reliable else last_attempt >= chart.fetched)
    )
    if chart.revision and not (
        was_attempted_after_fetch or (is_revision_reliable and release.has_tried(chart))
    ):
        return "behind", f"it has not released the current revision of {release.chart}"
    return ("failed", f"it fails with {reason}") if release.has_failed else None
