"""The path of a promise: the workloads, configuration and stores that serve it, and what has changed on it."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator, Mapping, Sequence

from clusterspec.changes.comparing import difference
from clusterspec.changes.dependencies import CONTROLLING
from clusterspec.changes.model import Difference, Fingerprint, State
from clusterspec.health.model import Ref
from clusterspec.health.references import covers

_MOST_CALLS = 2
"""From one program to the next: a proxy and its database. Beyond that, everything reaches everything."""
_APPLIERS = frozenset({"Application", "HelmRelease", "Kustomization"})


def path(fingerprint: Fingerprint, *starts: Ref) -> dict[Ref, int]:
    """Return the objects that serve these, each with its distance from the nearest start, the nearest first.

    A start is an object, which need not exist, or a host: ``Ref("Host", "", "wiki.example.org")``.
    """
    distances = dict.fromkeys(starts, 0)
    waiting = deque((start, 0) for start in distances)
    while waiting:
        ref, calls = waiting.popleft()
        state = fingerprint.objects.get(ref, State())
        onward = [(used, calls) for used in state.uses]
        if ref in starts:
            onward += ((behind, calls) for behind in _behind_start(fingerprint, ref, state))
        if calls < _MOST_CALLS:
            onward += ((service, calls + 1) for service in state.calls)
        for other, made in onward:
            if other not in distances:
                distances[other] = distances[ref] + 1
                # Whatever goes wrong behind the maker of a Secret shows in that Secret, or as a finding of the maker.
                if ref.kind != "Secret" or ref in starts:
                    waiting.append((other, made))
    return distances


def _behind_start(fingerprint: Fingerprint, ref: Ref, state: State) -> Iterator[Ref]:
    """Yield what matters only if this very object fails. A controller serves all objects of its kinds."""
    objects = fingerprint.objects
    if ref.kind == "Host":
        named = [route for route, own in objects.items() if ref.name in own.hosts]
        yield from named or (
            route for route, own in objects.items() if any(covers(host, ref.name) for host in own.hosts)
        )
    elif ref.kind in _APPLIERS:
        yield from (applied for applied, own in objects.items() if own.applier == ref)
    elif ref.kind in CONTROLLING:
        # The configuration of a controller is those of its objects that belong to no application.
        groups = {group for group, workloads in fingerprint.controllers.items() if ref in workloads}
        yield from (
            other
            for other, own in (objects.items() if groups else ())
            if own.group in groups and other.namespace in {"", ref.namespace} and other.kind not in _APPLIERS
        )
    else:
        yield from fingerprint.controllers.get(state.group, ())


def changed_on_path(before: Fingerprint, after: Fingerprint, starts: Sequence[Ref]) -> tuple[Difference, ...]:
    """Return what has changed on the path of these starts, as it was or as it is; the nearest first."""
    return tuple(found for found, _ in with_distances(before, after, starts))


def with_distances(
    before: Fingerprint, after: Fingerprint, starts: Sequence[Ref]
) -> list[tuple[Difference, int]]:
    """Return the same, each with its distance."""
    distances = _nearest((path(after, *starts), path(before, *starts)))
    found = ((difference(before, after, ref), distance) for ref, distance in distances.items())
    return sorted(((changed, distance) for changed, distance in found if changed), key=lambda pair: pair[1])


def _nearest(paths: Iterable[Mapping[Ref, int]]) -> dict[Ref, int]:
    nearest: dict[Ref, int] = {}
    for ref, distance in (entry for distances in paths for entry in distances.items()):
        nearest[ref] = min(distance, nearest.get(ref, distance))
    return nearest
