"""Repository rule: a Flux Kustomization's timeout is longer than the timeouts of the objects it waits for."""

from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import apply_order
from clusterspec.bootstrap.repository.decision import Decision, Violation, build_kind_pattern
from clusterspec.bootstrap.repository.reading.flux import Cluster, FluxKustomization
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import get
from clusterspec.core.durations import parse_go

DEFAULT_HELM_TIMEOUT = 300.0
"""The default timeout of a HelmRelease, in seconds."""


def check(repo: Repository) -> Iterator[Violation]:
    """Report Kustomizations that time out before a HelmRelease or Kustomization that they wait for."""
    for cluster in repo.clusters:
        releases = {
            (str(release.object.key), release.object.renderer): release
            for release in repo.releases_in(cluster)
        }
        for kustomization in cluster.kustomizations:
            timeout = _effective_timeout(kustomization)
            for child, child_timeout in _list_awaited_objects(cluster, kustomization, releases):
                if timeout is not None and child_timeout is not None and timeout <= child_timeout:
                    yield Violation(
                        kustomization.object.at("spec", "timeout"),
                        str(kustomization),
                        f"it times out after {timeout:g} s, but waits for {child}, which may take "
                        f"{child_timeout:g} s",
                        f"a timeout of more than {child_timeout:g} s",
                        cause=_build_grouping_key(kustomization, timeout, child_timeout),
                    )


def _build_grouping_key(kustomization: FluxKustomization, timeout: float, child_timeout: float) -> str:
    """Return the key by which the report groups violations that share a fix.

    All cases of equal timeouts form one group. A timeout that is set in the Kustomization's own manifest forms its
    own group. Timeouts from a patch or a default are grouped by value.
    """
    if timeout == child_timeout:
        return "equal"
    source = kustomization.object.source
    manifest_timeout = get(source.body, "spec", "timeout") if source else None
    if manifest_timeout and parse_go(manifest_timeout) == timeout:
        return str(kustomization.object.at())
    return f"{timeout} {child_timeout}"


def _list_awaited_objects(
    cluster: Cluster, kustomization: FluxKustomization, releases: dict[tuple[str, str], HelmRelease]
) -> Iterator[tuple[str, float | None]]:
    """Yield the name and the timeout in seconds of each object that a Kustomization waits for."""
    checks = () if kustomization.wait else kustomization.health_checks
    checked = {(health_check.kind, health_check.namespace, health_check.name) for health_check in checks}
    kustomization_name = "/".join(kustomization.key)
    for release in releases.values():
        obj = release.object
        awaited = kustomization.wait or (obj.kind, obj.namespace, obj.name) in checked
        if awaited and obj.renderer == kustomization_name:
            yield str(obj), _release_timeout(release)
    for other in cluster.kustomizations:
        awaited = kustomization.wait or ("Kustomization", *other.key) in checked
        if awaited and other.object.renderer == kustomization_name and other.key != kustomization.key:
            yield str(other), _effective_timeout(other)


def _effective_timeout(kustomization: FluxKustomization) -> float | None:
    """Return the timeout in seconds, which defaults to the interval, or None if it is not a literal."""
    if kustomization.object.get("spec", "timeout") is not None:
        return kustomization.timeout
    return kustomization.interval


def _release_timeout(release: HelmRelease) -> float | None:
    """Return the longer of a release's install and upgrade timeouts in seconds, or None if either cannot be parsed."""
    configured = [
        release.object.get("spec", *path) for path in (("install", "timeout"), ("upgrade", "timeout"))
    ]
    timeout = release.object.get("spec", "timeout")
    default = DEFAULT_HELM_TIMEOUT if timeout is None else parse_go(timeout)
    timeouts = [default if duration is None else parse_go(duration) for duration in configured]
    parsed_timeouts = [duration for duration in timeouts if duration is not None]
    return max(parsed_timeouts) if len(parsed_timeouts) == len(timeouts) else None


DECISION = Decision(
    slug="timeouts-nest",
    of_flux=True,  # Checks only objects that Flux applies.
    signs=build_kind_pattern("HelmRelease"),
    incident="timeout-race",
    applies=apply_order.why_not_applicable,
    check=check,
    optional=True,
)
