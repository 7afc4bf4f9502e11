"""Finds changes on a dependency path: the workloads, configuration and storage behind an object."""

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
"""Maximum number of Service calls to follow. With more, nearly every object would be on the path."""
_APPLIERS = frozenset({"Application", "HelmRelease", "Kustomization"})


@dataclass(frozen=True, slots=True)
class Start:
    """Where a path begins.

    Attributes:
        ref: an object, which need not exist, or a host: ``Ref("Host", "", "wiki.example.org")``.
        distance: the number of hops from the failure to this start.
        alone: do not follow dependencies, except from a host to its routes.
        is_subject: the scenario tests this object, so it matters even if the cause is elsewhere.

    """

    ref: Ref
    distance: int = 0
    alone: bool = False
    is_subject: bool = False


def path(fingerprint: Fingerprint, *starts: Ref) -> dict[Ref, int]:
    """Return the objects that serve these objects or hosts, each with its distance, the nearest first."""
    return distances(fingerprint, [*map(Start, starts)])


def distances(fingerprint: Fingerprint, starts: Sequence[Start]) -> dict[Ref, int]:
    """Return each object on the dependency path with its distance from the starts, nearest first."""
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
                # Stop at a Secret's producer: its problems show in the Secret or as a finding of its own.
                if not start.alone and (ref.kind != "Secret" or ref == start.ref):
                    waiting.append((other, made))
    # A missing object or Service port may be a mistake in the object that refers to it.
    if not start.alone and (start.ref.kind == "Service" or fingerprint.lacks(start.ref)):
        users = (ref for ref, state in fingerprint.objects.items() if start.ref in state.uses)
        return dict.fromkeys(users, start.distance + 1) | found
    return found


def _behind_start(fingerprint: Fingerprint, ref: Ref, state: State) -> Iterator[Ref]:
    """Yield dependencies that are followed only from the start, such as a shared controller."""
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
    """Return the changes on the old or the new dependency path of the starts, nearest first."""
    return tuple(found for found, _ in with_distances(before, after, [*map(Start, starts)]))


def with_distances(
    before: Fingerprint, after: Fingerprint, starts: Sequence[Start]
) -> list[tuple[Difference, int]]:
    """Return the changes on the dependency path with their distances, nearest first."""
    on_path = _nearest((distances(after, starts), distances(before, starts)))
    found = ((difference(before, after, ref), distance) for ref, distance in on_path.items())
    return sorted(((changed, distance) for changed, distance in found if changed), key=lambda pair: pair[1])


def _nearest(paths: Iterable[Mapping[Ref, int]]) -> dict[Ref, int]:
    nearest: dict[Ref, int] = {}
    for ref, distance in (entry for found in paths for entry in found.items()):
        nearest[ref] = min(distance, nearest.get(ref, distance))
    return nearest
