"""Kustomizations time out later than their HelmReleases."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.durations import parse_go
from clusterspec.repository.decision import Decision, Violation, kinds
from clusterspec.repository.reading.flux import Cluster, FluxKustomization
from clusterspec.repository.reading.helm import HelmRelease
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _graph
from clusterspec.repository.values import get

HELM = 300.0
"""The default timeout of a HelmRelease, in seconds."""


def check(repo: Repository) -> Iterator[Violation]:
    """Report Kustomizations that time out before a HelmRelease or Kustomization that they wait for."""
    for cluster in repo.clusters:
        releases = {(str(each.object.key), each.object.renderer): each for each in repo.releases_in(cluster)}
        for one in cluster.kustomizations:
            own = _patience(one)
            for what, patience in _awaited(cluster, one, releases):
                if own is not None and patience is not None and own <= patience:
                    yield Violation(
                        one.object.at("spec", "timeout"),
                        str(one),
                        f"it gives up after {own:g} s, and waits for {what}, which may take {patience:g} s",
                        f"a timeout of more than {patience:g} s",
                        cause=_cause(one, own, patience),
                    )


def _cause(one: FluxKustomization, own: float, patience: float) -> str:
    """Return the grouping key. Equal timeouts form one group, as do timeouts from one patch or default."""
    if own == patience:
        return "equal"
    written = one.object.source and get(one.object.source.body, "spec", "timeout")
    return str(one.object.at()) if written and parse_go(written) == own else f"{own} {patience}"


def _awaited(
    cluster: Cluster, one: FluxKustomization, releases: dict[tuple[str, str], HelmRelease]
) -> Iterator[tuple[str, float | None]]:
    """Yield the name and the timeout in seconds of each object that a Kustomization waits for."""
    checks = () if one.wait else one.health_checks
    checked = {(each.kind, each.namespace, each.name) for each in checks}
    renderer = "/".join(one.key)
    for each in (release.object for release in releases.values()):
        if each.renderer == renderer and (one.wait or (each.kind, each.namespace, each.name) in checked):
            release = releases.get((str(each.key), each.renderer))
            yield str(each), _of_release(release) if release else HELM
    for other in cluster.kustomizations:
        awaited = one.wait or ("Kustomization", *other.key) in checked
        if awaited and other.object.renderer == renderer and other.key != one.key:
            yield str(other), _patience(other)


def _patience(one: FluxKustomization) -> float | None:
    """Return the timeout in seconds, which defaults to the interval, or None if it is not a literal."""
    if one.object.get("spec", "timeout") is not None:
        return one.timeout
    return one.interval


def _of_release(release: HelmRelease) -> float | None:
    """The longest that one action of a release may take; None when it is not literal."""
    given = [release.object.get("spec", *path) for path in (("install", "timeout"), ("upgrade", "timeout"))]
    own = release.object.get("spec", "timeout")
    default = HELM if own is None else parse_go(own)
    parts = [default if each is None else parse_go(each) for each in given]
    known = [each for each in parts if each is not None]
    return max(known) if len(known) == len(parts) else None


DECISION = Decision(
    slug="timeouts-nest",
    of_flux=True,
    signs=kinds("HelmRelease"),
    incident="timeout-race",
    applies=_graph.no_cluster,
    check=check,
    optional=True,
)
