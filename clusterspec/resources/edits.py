"""An edit of an object that Flux applies: another value of the label by which it names its Kustomization.

The label has no effect on the object, and Flux restores it because Git has it.
"""

from __future__ import annotations

from clusterspec.kube.flux import OWNER
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.gitops import ownership
from clusterspec.resources import objects
from clusterspec.resources.base import Named
from clusterspec.resources.run import Run

_MERGE = "application/merge-patch+json"


class OwnerEdits(Named[None]):
    """Edits labels, and restores those that Flux did not restore."""

    gone = "the edited labels have their original value"

    def __init__(self, api: Api, run: Run) -> None:
        super().__init__(run)
        self._api = api
        self._was: dict[str, str] = {}

    def make(self, key: str) -> None:
        """Edit one. key: as of `probes.gitops.flux.object_key`. Raises CannotObserve."""
        self._was[key] = ownership.owner(self._api, key).rpartition("/")[2]
        self._write(self._note(key), self.run.new_name())

    def _take_away(self, name: str) -> None:
        if ownership.owner(self._api, name).rpartition("/")[2] != self._was[name]:
            self._write(name, self._was[name])

    def _write(self, key: str, value: str) -> None:
        what, path = f"the label {OWNER} of {key}", ownership.place(self._api, key)
        patch = {"metadata": {"labels": {OWNER: value}}}
        objects.must_be_taken(self._api, objects.answer(self._api, "PATCH", path, what, patch, _MERGE), what)
