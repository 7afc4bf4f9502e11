"""Simulates drift by changing the Kustomization name label on an object that Flux manages.

The label does not affect the object's behavior, and Flux restores it at the next reconciliation.
"""

from clusterspec.core.kube.flux import OWNER_NAME_LABEL
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.gitops import ownership
from clusterspec.target.resources.base import NamedResourceFactory
from clusterspec.target.resources.patches import send_merge_patch
from clusterspec.target.resources.run import RunIdentity


class OwnerEdits(NamedResourceFactory[None]):
    """Edits labels, and restores those that Flux did not restore."""

    gone = "the edited labels have their original value"

    def __init__(self, api: Api, run: RunIdentity) -> None:
        super().__init__(run)
        self._api = api
        self._original: dict[str, str] = {}

    def make(self, key: str) -> None:
        """Change the label on one object, and register the object for cleanup. Raises CannotObserve.

        `key` identifies the object, in the format that `probes.gitops.flux.object_key` returns.
        """
        self._original[key] = ownership.get_owning_kustomization(self._api, key).rpartition("/")[2]
        self._set_label(self._note(key), self.run.new_name())

    def _take_away(self, name: str) -> None:
        """Restore an object's original label, unless Flux has already done so."""
        if ownership.get_owning_kustomization(self._api, name).rpartition("/")[2] != self._original[name]:
            self._set_label(name, self._original[name])

    def _set_label(self, key: str, value: str) -> None:
        subject, path = f"the label {OWNER_NAME_LABEL} of {key}", ownership.get_api_path(self._api, key)
        patch = {"metadata": {"labels": {OWNER_NAME_LABEL: value}}}
        send_merge_patch(self._api, path, subject, patch)
