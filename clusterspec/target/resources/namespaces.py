"""Creates temporary namespaces for scenarios, and applies objects in them.

Every object has the labels ``app.kubernetes.io/managed-by: clusterspec`` and the run's ID.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import jinja2
import yaml
from urllib3 import BaseHTTPResponse

from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import NO_PROGRESS, Progress, Timeouts, eventually
from clusterspec.target.resources import objects, volumes
from clusterspec.target.resources.base import NamedResourceFactory, retry_cleanup
from clusterspec.target.resources.patches import send_merge_patch
from clusterspec.target.resources.run import RunIdentity, host_label

SETTLED = Timeouts(within=60.0, every=0.1)
"""The default timeouts for a new namespace to get its default ServiceAccount."""
APPLY_TIMEOUTS = Timeouts(within=30.0, every=0.5)
_NAMESPACES = "/api/v1/namespaces"


@dataclass
class Scratch:
    """A scenario's temporary namespace and the objects applied in it.

    Attributes:
        _plurals: The cached API collection path for each API version and kind.
        _made: The API path of each applied object, by lower-case kind and name.
        _marks: The labels that `mark` has added to the namespace.
    """

    _api: Api
    namespace: str
    _labels: Mapping[str, str]
    _templates: jinja2.Environment
    _progress: Progress = NO_PROGRESS
    _plurals: dict[tuple[str, str], str] = field(default_factory=dict[tuple[str, str], str])
    _made: dict[tuple[str, str], str] = field(default_factory=dict[tuple[str, str], str])
    _marks: dict[str, str] = field(default_factory=dict[str, str])

    @property
    def host_label(self) -> str:
        """A short, unique DNS label for this namespace's Ingress hosts, directly below the cluster's domain."""
        return host_label(self.namespace)

    def apply(self, manifest: str, **values: object) -> None:
        """Render the Jinja template named `manifest` and apply its objects. An undefined variable is an error.

        Raises CannotObserve, with the API server's message, if an object is rejected.
        """
        for document in self._render_template(manifest, values):
            self.create(document)

    def apply_in(self, namespace: str, manifest: str, **values: object) -> None:
        """Apply a template in another namespace. The objects are owned by this namespace and deleted with it."""
        for document in self._render_template(manifest, values):
            self.create_in(namespace, document)

    def create_in(self, namespace: str, document: dict[str, Any]) -> None:
        """Create or change one object in another namespace, as ``apply_in``."""
        own_namespace = (
            self._api.get(f"the namespace {self.namespace}", f"{_NAMESPACES}/{self.namespace}") or {}
        )
        owner = {
            "apiVersion": "v1",
            "kind": "Namespace",
            "name": self.namespace,
            "uid": own_namespace["metadata"]["uid"],
        }
        document["metadata"]["ownerReferences"] = [owner]
        self._create(document, namespace)

    def mark(self, labels: Mapping[str, str], annotations: Mapping[str, str]) -> None:
        """Label and annotate the namespace; `discard_volumes` copies the labels to its PVs. Raises CannotObserve."""
        action = f"marking the namespace {self.namespace}"
        patch = {"metadata": {"labels": dict(labels), "annotations": dict(annotations)}}
        send_merge_patch(self._api, f"{_NAMESPACES}/{self.namespace}", action, patch)
        self._marks |= labels

    def discard_volumes(self) -> None:
        """Set the reclaim policy of this namespace's PersistentVolumes to Delete. Raises CannotObserve."""
        volumes.mark_for_deletion(self._api, lambda namespace: namespace == self.namespace, self._marks)

    def _render_template(self, manifest: str, values: Mapping[str, object]) -> Iterator[dict[str, Any]]:
        return filter(None, yaml.safe_load_all(self._templates.get_template(manifest).render(values)))

    def create(self, document: dict[str, Any]) -> None:
        """Create or update one object, retrying while the API is unavailable.

        Raises CannotObserve if it is rejected.
        """
        self._create(document, self.namespace)

    def _create(self, document: dict[str, Any], namespace: str) -> None:
        metadata = document.setdefault("metadata", {})
        metadata["labels"] = {**(metadata.get("labels") or {}), **self._labels}
        kind, name = document["kind"], metadata["name"]
        collection = self._get_collection_path(document["apiVersion"], kind)
        path = f"{collection.replace(f'/{self.namespace}/', f'/{namespace}/')}/{name}"
        query = f"?fieldManager={objects.MANAGER}&force=true"
        self._made[kind.lower(), name] = path
        action, content_type = f"applying {kind} {name}", "application/apply-patch+yaml"

        def send_patch() -> BaseHTTPResponse:
            return objects.send_request(self._api, "PATCH", path + query, action, document, content_type)

        expected = f"the API responds to {action}"
        reply = eventually(
            send_patch, lambda _: True, expected=expected, timeouts=APPLY_TIMEOUTS, progress=self._progress
        )
        objects.require_success(self._api, reply, action)

    def delete(self, kind: str, name: str) -> None:
        """Delete a previously applied object, ignoring a missing one. `kind` is case-insensitive."""
        path = self._made.get((kind.lower(), name))
        if path is None:
            applied = ", ".join(f"{kind} {name}" for kind, name in self._made)
            raise LookupError(f"no {kind} {name} was applied here; there are: {applied}")
        objects.delete(self._api, path, f"removing {kind} {name}")

    def _get_collection_path(self, version: str, kind: str) -> str:
        """Return the path of a kind's collection, from the API's discovery."""
        base = f"/apis/{version}" if "/" in version else f"/api/{version}"
        if (version, kind) not in self._plurals:
            discovery = self._api.get(f"the kinds of {version}", base) or {}
            for resource in discovery.get("resources", []):
                if "/" not in resource["name"]:
                    scope = f"/namespaces/{self.namespace}" if resource["namespaced"] else ""
                    self._plurals[version, resource["kind"]] = f"{base}{scope}/{resource['name']}"
        if (version, kind) not in self._plurals:
            raise CannotObserve(
                f"a {kind}", self._api.vantage.name, f"the API does not serve this kind in {version}"
            )
        return self._plurals[version, kind]


class Namespaces(NamedResourceFactory[Scratch]):
    """Creates namespaces. Cleanup returns once the API accepts the deletion, without waiting for it to finish."""

    gone = "the API accepts the removal of the scenarios' namespaces"

    def __init__(
        self,
        api: Api,
        run: RunIdentity,
        templates: Path,
        progress: Progress = NO_PROGRESS,
        settles: Timeouts | None = None,
    ) -> None:
        """`templates` is the manifest directory. `settles` limits the wait for a new namespace to accept pods."""
        super().__init__(run)
        self._api, self._progress, self._ready_timeouts = api, progress, settles
        self._templates = jinja2.Environment(
            loader=jinja2.FileSystemLoader(templates),
            undefined=jinja2.StrictUndefined,
            autoescape=False,  # noqa: S701 - YAML, not HTML
            trim_blocks=True,
            lstrip_blocks=True,
        )

    def make(self) -> Scratch:
        """Create a namespace, and wait for its default ServiceAccount, without which the API refuses pods.

        Raises CannotObserve if either is not created.
        """
        name = self._note(self.run.new_name())
        scratch = Scratch(self._api, name, objects.make_run_labels(self.run), self._templates, self._progress)
        # The baseline pod security standard forbids the sysctls that some scenarios set.
        metadata = {"name": name, "labels": {"pod-security.kubernetes.io/enforce": "privileged"}}
        scratch.create({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
        expected = f"the namespace {name} has its default service account"
        path = f"{_NAMESPACES}/{name}/serviceaccounts/default"
        retry_cleanup(
            lambda: self._api.get(expected, path), expected, self._progress, self._ready_timeouts or SETTLED
        )
        return scratch

    def being_removed(self) -> list[str]:
        """Return this run's namespaces and volumes that are still being deleted. Raises CannotObserve.

        Other runs' namespaces are ignored, because they may be stuck permanently.
        """
        namespaces = self._api.list("the scenarios' namespaces", _NAMESPACES, labelSelector=objects.SELECTOR)
        terminating = [
            namespace["metadata"]["name"]
            for namespace in namespaces
            if namespace["metadata"].get("deletionTimestamp")
        ]
        return [
            *filter(self.run.has_named, terminating),
            *volumes.list_pending_deletions(self._api, self.run),
        ]

    def _found(self) -> Iterator[str]:
        """List the temporary namespaces of all runs."""
        for namespace in self._api.list(
            "the scenarios' namespaces", _NAMESPACES, labelSelector=objects.SELECTOR
        ):
            # Skip those that are being deleted.
            if not namespace["metadata"].get("deletionTimestamp"):
                yield namespace["metadata"]["name"]

    def _take_away(self, name: str) -> None:
        """Request the deletion of a namespace."""
        objects.delete(self._api, f"{_NAMESPACES}/{name}", f"the removal of the namespace {name}")
