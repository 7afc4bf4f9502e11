"""Record how the rewritten copy that a throwaway cluster deploys differs from the user's repository.

`Rewriter` logs each edit that it makes. An edit can also affect other objects, for example through a shared base
manifest. To find those, `record_lost_objects` compares each new render with the original, and `complete` the last one.
"""

import json
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass
from typing import Any

from clusterspec.bootstrap.repository.reading import flux
from clusterspec.bootstrap.repository.values import get
from clusterspec.bootstrap.throwaway.planning.deployment import Deployment, name_release
from clusterspec.bootstrap.throwaway.rewrite import yaml_files
from clusterspec.bootstrap.throwaway.rewrite.kustomize_patches import NAME_HASH
from clusterspec.core.jsonobjects import filter_mappings
from clusterspec.core.text import join_with_and
from clusterspec.target.inventory.problem import UserError

REFERENCE_KEYS = ("dependsOn", "healthChecks")
_LEFT_OUT = "left out: "
_SOURCE_KEYS = frozenset({"sourceRef", "chartRef", "targetRevision", "revision"})
_MAX_PATH_STEPS = 4


@dataclass(frozen=True, slots=True, order=True)
class Change:
    """A difference between the copy and the repository.

    `is_outside` marks a change that cuts off access outside the cluster, which `throwaway.accept` can undo.
    """

    subject: str
    what: str
    is_outside: bool = False

    def __str__(self) -> str:
        return f"{self.subject}: {self.what}"


class ChangeLog:
    """The changes of one copy.

    Attributes:
        accepted: The objects that are deployed although they access systems outside the cluster.
        gone: The names of the objects that the copy does not deploy.
        patched: The names of the objects that `throwaway.patches` changes.

    """

    def __init__(self, original: Deployment, accept: Iterable[str]) -> None:
        self._original = original
        self._accept = {*accept}
        self._accept |= {name_release(item) for item in original.releases if str(item.object) in self._accept}
        self._replaced: set[Change] = set()
        self._unselected: set[str] = set()
        self.changes: set[Change] = set()
        self.accepted: set[Change] = set()
        self.gone: set[str] = set()
        self.patched: set[str] = set()
        self._values_sources = {
            f"ConfigMap {obj.namespace}/{source.get('name')}"
            for obj in original.objects
            if str(obj) in self._accept
            for source in filter_mappings(obj.get("spec", "valuesFrom"))
        }

    def is_accepted(self, name: str) -> bool:
        """Return whether the user has accepted an object, or the release whose values it holds."""
        return name in self._accept or name in self._values_sources

    def accept(self, name: str, what: str) -> bool:
        """Return `is_accepted`. If `throwaway.accept` lists the object, also log `what` it does outside the cluster."""
        if name in self._accept:
            self.accepted.add(Change(name, what))
        return self.is_accepted(name)

    def record(self, name: str, what: str, *, is_outside: bool = False) -> None:
        """Record a change to an object that is still deployed."""
        self.changes.add(Change(name, what, is_outside))

    def record_replaced(self, name: str, what: str) -> None:
        """Record a change after which an object may have another kind."""
        self._replaced.add(Change(name, what))
        self.record(name, what)

    def record_left_out(self, name: str, why: str, *, is_outside: bool = False) -> None:
        """Record why an object is not deployed, unless that is known already."""
        if name not in self.gone:
            self.gone.add(name)
            self.record(name, f"{_LEFT_OUT}{why}", is_outside=is_outside)

    def find_reason(self, name: str) -> Change | None:
        """Return the change by which an object is left out."""
        reasons = (
            change for change in self.changes if change.subject == name and change.what.startswith(_LEFT_OUT)
        )
        return min(reasons, default=None)

    def forget(self, names: Collection[str]) -> None:
        """Stop recording objects that the user has not selected. The report names their applications instead."""
        self._unselected.update(names)
        self.accepted = {change for change in self.accepted if change.subject not in names}
        self._accept -= {*names}
        self.gone.update(names)

    def record_lost_objects(self, deployment: Deployment) -> None:
        """Record the objects missing from a new render. An object whose parent is missing too gets no entry."""
        present = _index_bodies(deployment)
        lost = [obj for obj in self._original.objects if _drop_hashes(str(obj)) not in present]
        lost_parents = {str(obj) for obj in lost}
        lost_parents |= {f"{obj.namespace}/{obj.name}" for obj in lost if flux.is_kustomization(obj)}
        replaced = {change.subject for change in self._replaced}
        trimmed = {change.subject for change in self.changes if change.is_outside}
        for obj in lost:
            name = str(obj)
            if obj.renderer in lost_parents or name in replaced:
                continue
            if name in trimmed:
                self.record_left_out(name, "a patch makes it reach the outside", is_outside=True)
            else:
                self.record_left_out(
                    name, "it shares its manifest or its parent with another left-out object"
                )
        self.gone.update(map(str, lost))

    def complete(self, deployment: Deployment, url: str) -> None:
        """Log the remaining differences between the original and the final render. `url` is the copy's Git URL.

        Raises UserError if an object in `throwaway.accept` is missing, or has changed without a patch by the user.
        """
        self.changes = set(filter(self._is_still_relevant, self.changes))
        already_logged = {_drop_hashes(change.subject) for change in self.changes}
        must_not_change = {*map(_drop_hashes, self._accept - self.patched)}
        old_bodies, new_bodies = _index_bodies(self._original), _index_bodies(deployment)
        for name in sorted(self._accept):
            if _drop_hashes(name) in old_bodies.keys() - new_bodies.keys():
                raise UserError(
                    f"throwaway.accept: {name} is left out with its parent, or with an object of the same manifest",
                    "accept that object too and do not skip it, or remove this one from throwaway.accept",
                )
        for name, bodies in new_bodies.items():
            for body in bodies:
                if name not in old_bodies or body in old_bodies[name] or name in self._unselected:
                    continue
                fields = [*dict.fromkeys(self._explain_differences(name, old_bodies[name], body, url))]
                if fields and name in must_not_change:
                    raise UserError(
                        f"throwaway.accept: {name} would lose its {join_with_and(fields, limit=3)}, "
                        "which it shares with an object that is not accepted",
                        "also accept the objects that have the same manifest, or that patch it",
                    )
                if fields and name not in already_logged:
                    self.record(name, f"has other values in {join_with_and(fields, limit=3)}")

    def _is_still_relevant(self, change: Change) -> bool:
        """For a left-out object, only the reason or its replacement matters."""
        return change.subject not in self._unselected and (
            change.subject not in self.gone or change.what.startswith(_LEFT_OUT) or change in self._replaced
        )

    def _explain_differences(self, name: str, old_bodies: list[Any], body: Any, url: str) -> Iterator[str]:
        """Record the changed sources and dependencies of an object. Yield the other changed fields."""
        comparisons = [
            [*yaml_files.iter_differences(_normalize(old), _normalize(body))] for old in old_bodies
        ]
        differences = min(comparisons, key=len)  # from the most similar old manifest
        is_source = get(body, "kind") == "GitRepository" and get(body, "spec", "url") == url
        for path, old, new in differences:
            if is_source or url in str(new) or _SOURCE_KEYS.intersection(path):
                self.record(name, "refers to the copy instead of the real repository")
            elif path[-1] in REFERENCE_KEYS and isinstance(old, list) and isinstance(new, list):
                names = [str(entry.get("name")) for entry in filter_mappings(old) if entry not in new]
                self.record(name, f"does not wait for {join_with_and(names)}")
            elif "requests" not in path and path[1::2] != (
                "generators",
                "selector",
            ):  # other changes cover these
                yield ".".join(path[:_MAX_PATH_STEPS])


def _index_bodies(deployment: Deployment) -> dict[str, list[Any]]:
    """Return the manifests, and the values of charts without one, by name. Several renders may share a name."""
    bodies = defaultdict[str, list[Any]](list)
    for obj in deployment.objects:
        bodies[_drop_hashes(str(obj))].append(obj.body)
    for release in deployment.releases:
        if not release.object.api_version:
            bodies[name_release(release)].append(release.values)
    return dict(bodies)


def _drop_hashes(text: str) -> str:
    return NAME_HASH.sub("", text)


def _normalize(body: Any) -> Any:
    return json.loads(_drop_hashes(json.dumps(body)))
