"""Finds changes on a dependency path: the workloads, configuration and storage behind an object.

The dependency path of an object is the set of objects that it depends on, directly or indirectly. A distance is the
number of dependency links that were followed.
"""

from collections import deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube.routes import matches_hostname
from clusterspec.verify.changes.dependencies import CONTROLLER_KINDS
from clusterspec.verify.changes.diff import diff_object
from clusterspec.verify.changes.model import DesiredState, Difference, Fingerprint

_MAX_SERVICE_CALLS = 2
"""Maximum number of Service calls to follow. With more, nearly every object would be on the path."""
_GITOPS_KINDS = frozenset({"Application", "HelmRelease", "Kustomization"})


@dataclass(frozen=True, slots=True)
class PathStart:
    """An object from which dependencies are followed.

    Attributes:
        ref: An object, which need not exist, or a hostname: ``Ref("Host", "", "wiki.example.org")``.
        distance: The number of dependency links between the failure and this object.
        alone: If true, include only this object and not its dependencies. A hostname still includes its routes.
        is_subject: Whether the scenario tests this object. Its changes then matter even if the cause is elsewhere.

    """

    ref: Ref
    distance: int = 0
    alone: bool = False
    is_subject: bool = False


def find_dependencies(fingerprint: Fingerprint, *starts: Ref) -> dict[Ref, int]:
    """Return the objects that serve these objects or hosts, each with its distance, the nearest first."""
    return measure_distances(fingerprint, [*map(PathStart, starts)])


def measure_distances(fingerprint: Fingerprint, starts: Sequence[PathStart]) -> dict[Ref, int]:
    """Return each object on the dependency path with its distance from the starts, nearest first."""
    distance_by_ref = _merge_distances(_walk_dependencies(fingerprint, start) for start in starts)
    return dict(sorted(distance_by_ref.items(), key=lambda entry: entry[1]))


def _walk_dependencies(fingerprint: Fingerprint, start: PathStart) -> dict[Ref, int]:
    distance_by_ref = {start.ref: start.distance}
    queue = deque([(start.ref, 0)] if start.ref.kind == "Host" or not start.alone else [])
    while queue:
        ref, calls = queue.popleft()
        state = fingerprint.objects.get(ref, DesiredState())
        neighbours = [(used, calls) for used in state.uses]
        if ref == start.ref:
            neighbours += (
                (dependency, calls) for dependency in _list_start_dependencies(fingerprint, ref, state)
            )
        if calls < _MAX_SERVICE_CALLS:
            neighbours += ((service, calls + 1) for service in state.calls)
        for other, call_count in neighbours:
            if other not in distance_by_ref:
                distance_by_ref[other] = distance_by_ref[ref] + 1
                # Stop at a Secret's producer: its problems show in the Secret or as a finding of its own.
                if not start.alone and (ref.kind != "Secret" or ref == start.ref):
                    queue.append((other, call_count))
    # A missing object or Service port may be a mistake in the object that refers to it.
    if not start.alone and (start.ref.kind == "Service" or fingerprint.lacks(start.ref)):
        referrers = (ref for ref, state in fingerprint.objects.items() if start.ref in state.uses)
        return dict.fromkeys(referrers, start.distance + 1) | distance_by_ref
    return distance_by_ref


def _list_start_dependencies(fingerprint: Fingerprint, ref: Ref, state: DesiredState) -> Iterator[Ref]:
    """Yield dependencies that are followed only from the start, such as a shared controller."""
    objects = fingerprint.objects
    if ref.kind == "Host":
        exact_routes = [route for route, other_state in objects.items() if ref.name in other_state.hosts]
        yield from exact_routes or (
            route
            for route, other_state in objects.items()
            if any(matches_hostname(host, ref.name) for host in other_state.hosts)
        )
    elif ref.kind in _GITOPS_KINDS:
        yield from (applied for applied, other_state in objects.items() if other_state.applier == ref)
    elif ref.kind in CONTROLLER_KINDS:
        # A controller is configured by its custom resources that are cluster-scoped or in its own namespace.
        # Resources in other namespaces belong to applications.
        groups = {group for group, workloads in fingerprint.controllers.items() if ref in workloads}
        yield from (
            other
            for other, other_state in (objects.items() if groups else ())
            if other_state.group in groups
            and other.namespace in {"", ref.namespace}
            and other.kind not in _GITOPS_KINDS
        )
    else:
        yield from fingerprint.controllers.get(state.group, ())


def list_changes_on_path(
    before: Fingerprint, after: Fingerprint, starts: Sequence[Ref]
) -> tuple[Difference, ...]:
    """Return the changes on the old or the new dependency path of the starts, nearest first."""
    return tuple(
        change for change, _ in list_changes_with_distances(before, after, [*map(PathStart, starts)])
    )


def list_changes_with_distances(
    before: Fingerprint, after: Fingerprint, starts: Sequence[PathStart]
) -> list[tuple[Difference, int]]:
    """Return the changes on the dependency path with their distances, nearest first."""
    on_path = _merge_distances((measure_distances(after, starts), measure_distances(before, starts)))
    changes = ((diff_object(before, after, ref), distance) for ref, distance in on_path.items())
    return sorted(((changed, distance) for changed, distance in changes if changed), key=lambda pair: pair[1])


def _merge_distances(paths: Iterable[Mapping[Ref, int]]) -> dict[Ref, int]:
    nearest: dict[Ref, int] = {}
    for ref, distance in (entry for distance_by_ref in paths for entry in distance_by_ref.items()):
        nearest[ref] = min(distance, nearest.get(ref, distance))
    return nearest
