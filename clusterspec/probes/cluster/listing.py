"""The platform's objects by kind, each kind listed once, without those that scenarios create."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, cast

from clusterspec.findings.ref import Ref
from clusterspec.kube.fields import is_ours, name_of, namespace_of, occupies_node
from clusterspec.probes.cluster import rights
from clusterspec.probes.cluster.snapshots import _PATHS, _SELECTORS, rights_to_list
from clusterspec.probes.jsonobjects import JsonObject
from clusterspec.probes.outcomes import CannotObserve

if TYPE_CHECKING:
    from clusterspec.probes.cluster.kubeapi import Api


class Objects(ABC):
    """Objects by kind and name, of a cluster or of its snapshot, without those that scenarios create."""

    def __init__(self) -> None:
        self._found: dict[str, dict[tuple[str, str], JsonObject]] = {}

    def all(self, kind: str) -> list[JsonObject]:
        """Return the objects of a kind, each with its "kind"."""
        return list(self._by_name(kind).values())

    def get(self, kind: str, namespace: str, name: str) -> JsonObject | None:
        """Return one object, if it exists. namespace: "" for a kind without."""
        return self._by_name(kind).get((namespace, name))

    def running_pods(self) -> list[JsonObject]:
        """Return the pods that occupy a node."""
        return list(filter(occupies_node, self.all("Pod")))

    @abstractmethod
    def _listed(self, kind: str) -> Iterable[JsonObject]:
        """Return all objects of a kind; it is called once for each kind."""

    def _by_name(self, kind: str) -> dict[tuple[str, str], JsonObject]:
        if kind not in self._found:
            self._found[kind] = {
                (namespace_of(item), name_of(item)): {**item, "kind": kind}
                for item in self._listed(kind)
                if not is_ours(item)
            }
        return self._found[kind]


class Listing(Objects):
    """The objects of a cluster with all their values, which a snapshot does not keep.

    Methods raise CannotObserve; a kind that the cluster lacks has no objects.
    """

    def __init__(self, api: Api) -> None:
        super().__init__()
        self.api = api

    def may_list(self, *kinds: str) -> None:
        """Record the rights for kinds that are listed only if an object refers to one, so that roles have them."""
        rights.need(*rights_to_list(*kinds))

    def _listed(self, kind: str) -> Iterable[JsonObject]:
        try:
            return self.api.list(f"every {kind}", _PATHS[kind], **cast("Any", _SELECTORS.get(kind, {})))
        except CannotObserve as error:
            if not error.because.startswith("not found"):
                raise
            return []


def called(item: JsonObject) -> Ref:
    """Return an object as findings name it: "Kind namespace/name"."""
    return Ref(item["kind"], namespace_of(item), name_of(item))
