"""The path of a promise: the workloads, configuration and stores that serve it, and what has changed on it."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from clusterspec.changes.dependencies import CONTROLLING
from clusterspec.changes.diff import difference
from clusterspec.changes.model import Difference, Fingerprint, State
from clusterspec.findings.ref import Ref
from clusterspec.kube.routes import covers

_MOST_CALLS = 2
"""From one program to the next: a proxy and its database. Beyond that, everything reaches everything."""
_APPLIERS = frozenset({"Application", "HelmRelease", "Kustomization"})


@dataclass(frozen=True, slots=True)
class Start:
    """Where a path begins.

    Attributes:
        ref: an object, which need not exist, or a host: ``Ref("Host", "", "wiki.example.org")``.
        distance: how far from the failure it is itself.
        alone: nothing behind it is on the path, but for the routes of a host.
        is_subject: the scenario is about it. It then matters also beside a cause that lies elsewhere.

    """

    ref: Ref
    distance: int = 0
    alone: bool = False
    is_subject: bool = False


def path(fingerprint: Fingerprint, *starts: Ref) -> dict[Ref, int]:
    """Return the objects that serve these objects or hosts, each with its distance, the nearest first."""
    return distances(fingerprint, [*map(Start, starts)])


def distances(fingerprint: Fingerprint, starts: Sequence[Start]) -> dict[Ref, int]:
    """Return the same for starts that differ in kind."""
    found = _nearest(_from(fingerprint, start) for start in starts)
    return dict(sorted(found.items(), key=lambda entry: entry[1]))


def _from(fingerprint: Fingerprint, start: Start) -> dict[Ref, int]:
    found = {start.ref: start.distance}
    waiting = deque([(start.ref, 0)] if start.ref.kind == "Host" or not start.alone else [])
    while waiting:
        ref, calls = waiting.popleft()
        state = fingerprint.objects.get(ref, State())
        onward = [(used, calls) for used in state.uses]
        if ref == start.ref:
            onward += ((behind, calls) for behind in _behind_start(fingerprint, ref, state))
        if calls < _MOST_CALLS:
            onward += ((service, calls + 1) for service in state.calls)
        for other, made in onward:
            if other not in found:
                found[other] = found[ref] + 1
                # Whatever goes wrong behind the maker of a Secret shows in that Secret, or as a finding of the maker.
                if not start.alone and (ref.kind != "Secret" or ref == start.ref):
                    waiting.append((other, made))
    # What does not exist, or a port that a Service lacks, may have been asked for by a wrong name.
    if not start.alone and (start.ref.kind == "Service" or fingerprint.lacks(start.ref)):
        users = (ref for ref, state in fingerprint.objects.items() if start.ref in state.uses)
        return dict.fromkeys(users, start.distance + 1) | found
    return found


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
    return tuple(found for found, _ in with_distances(before, after, [*map(Start, starts)]))


def with_distances(
    before: Fingerprint, after: Fingerprint, starts: Sequence[Start]
) -> list[tuple[Difference, int]]:
    """Return the same, each with its distance."""
    on_path = _nearest((distances(after, starts), distances(before, starts)))
    found = ((difference(before, after, ref), distance) for ref, distance in on_path.items())
    return sorted(((changed, distance) for changed, distance in found if changed), key=lambda pair: pair[1])


def _nearest(paths: Iterable[Mapping[Ref, int]]) -> dict[Ref, int]:
    nearest: dict[Ref, int] = {}
    for ref, distance in (entry for found in paths for entry in found.items()):
        nearest[ref] = min(distance, nearest.get(ref, distance))
    return nearest
