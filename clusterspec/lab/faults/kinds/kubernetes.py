"""Fault kinds that change, add or delete Kubernetes objects.

`place` is the API path of an object. Each change is a JSON merge patch. Both the patch and its inverse are saved to
disk before the change. Paths, patches and manifests may contain placeholders.
"""

import json
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import quote

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.kube.conditions import is_observed
from clusterspec.core.kube.flux import FLUX_GROUP, OWNER_NAME_LABEL
from clusterspec.core.kube.rollouts import RolloutStatus
from clusterspec.lab.faults import hosts, target_access
from clusterspec.lab.faults.kinds.base import FaultKind
from clusterspec.lab.faults.kinds.patches import (
    EACH_ELEMENT,
    Also,
    Json,
    apply_patch,
    invert_patch,
    is_patch_applied,
    resolve_patch,
)
from clusterspec.lab.faults.placeholders import expand_json, expand_text
from clusterspec.probes.cluster.kubeapi import format_api_error
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.target import Target

_MERGE_PATCH_TYPE = "application/merge-patch+json"
_USER_METADATA_KEYS = ("name", "namespace", "labels", "annotations")
_OK = range(200, 300)
NOT_FOUND, CONFLICT = 404, 409
_RESTART_ANNOTATION = "clusterspec/restarted-for"
_ROLLOUT_TIMEOUTS = Timeouts(within=90.0, every=0.5)
_WILDCARD_SUFFIX = "/*"
_RECONCILE_ANNOTATION = f"kustomize.{FLUX_GROUP}/reconcile"
"""The annotation that disables Flux reconciliation for an object."""


class OfCluster(FaultKind):
    """Base class for changes to objects, identified by API path. Stops Flux from reverting the changes."""

    __slots__ = ()

    def _objects(self, _target: Target, place: str, /) -> Iterable[str]:
        """Return the API paths of all objects that the fault modifies; by default only the object at `place`."""
        return (place,)

    def _reconcilers(self, target: Target, place: str) -> Iterable[str]:
        """Return the API paths of the modified objects that Flux manages, and would therefore change back."""
        objects_by_path = {path: get_object(target, path) or {} for path in self._objects(target, place)}
        return [
            path
            for path, manifest in objects_by_path.items()
            if OWNER_NAME_LABEL in get_mapping(manifest, "metadata", "labels")
        ]

    def _hold_off(self, target: Target, reconciler: str) -> None:
        send_write_request(target, "PATCH", reconciler, _build_reconcile_patch("disabled"))

    def _release(self, target: Target, reconciler: str) -> None:
        send_write_request(target, "PATCH", reconciler, _build_reconcile_patch(None), fine=(NOT_FOUND,))


@dataclass(frozen=True, slots=True)
class ObjectChanged(OfCluster):
    """Patch an existing object.

    Attributes:
        path: The object's API path, or a collection path followed by "/*" for all objects that the patch would
            change.
        patch: A JSON merge patch (None removes a key) with the extensions in `faults.kinds.patches`.
        on: The host selector that gives the "{node}" placeholder its value.
        rolls: The API path of a Deployment to restart after the change; "" for none.
        anew: Whether to delete and recreate the object, because it is immutable.
        settles: Whether to wait until the changed workload has rolled out.

    """

    path: str
    patch: Mapping[str, Any]
    on: str = ""
    rolls: str = ""
    anew: bool = False
    settles: bool = False

    @property
    def places(self) -> frozenset[str]:
        """The resources that no other active fault may change: the object and the restarted Deployment."""
        return frozenset(f"{self.on}: {path}" for path in (self.path, self.rolls) if path)

    def _why_not(self, target: Target) -> str | None:
        paths = self._where(target)
        if not paths:
            return f"{self.path} would not change"
        return next((f"{place} does not exist" for place in paths if get_object(target, place) is None), None)

    def _where(self, target: Target) -> Sequence[str]:
        path = expand_text(target, self.path, on=hosts.select_one(target, self.on) if self.on else "")
        if not path.endswith(_WILDCARD_SUFFIX):
            return (path,)
        collection = path.removesuffix(_WILDCARD_SUFFIX)
        manifests = target_access.connect_api(target).list(collection, collection)
        changed = [
            manifest
            for manifest in manifests
            if not is_patch_applied(manifest, resolve_patch(target, manifest, self.patch))
        ]
        return [f"{collection}/{manifest['metadata']['name']}" for manifest in changed]

    def _save(self, target: Target, place: str) -> Json:
        manifest = get_object(target, place)
        if manifest is None:
            raise LookupError(f"{place} does not exist")
        patch = resolve_patch(target, manifest, self.patch)
        if is_patch_applied(manifest, patch):
            raise LookupError(f"{place} would not change")
        saved = {"patch": patch, "restore": invert_patch(manifest, patch)}
        return {**saved, "original": strip_generated_metadata(manifest)} if self.anew else saved

    def _inject(self, target: Target, place: str, saved: Json) -> None:
        if self.anew:
            _recreate_object(target, place, apply_patch(saved["original"], saved["patch"]))
        else:
            send_write_request(target, "PATCH", place, saved["patch"])
        self._roll(target, place.rpartition("/")[2])
        if self.settles:
            _await_rollout(target, place)

    def _revert(self, target: Target, place: str, saved: Json) -> None:
        if not self.anew:
            send_write_request(target, "PATCH", place, saved["restore"])
        elif not self._is_reverted(target, place, saved):
            _recreate_object(target, place, saved["original"])
        self._roll(target, None)

    def _is_reverted(self, target: Target, place: str, saved: Json) -> bool:
        manifest = get_object(target, place)
        is_restored = (
            manifest is not None and is_patch_applied(manifest, saved["restore"]) and has_rolled_out(manifest)
        )
        return is_restored and (not self.rolls or is_settled(target, expand_text(target, self.rolls)))

    def _roll(self, target: Target, why: str | None) -> None:
        """Restart the Deployment in `rolls`, if any. `why` is the value of the restart annotation."""
        if self.rolls:
            restart_deployment(target, expand_text(target, self.rolls), why)


@dataclass(frozen=True, slots=True)
class ObjectAdded(FaultKind):
    """Create an object.

    Attributes:
        collection: The API path without the object's name.
        then: A merge patch to apply once the new workload is running.
        by: The name of the field manager; "" for clusterspec's default.
        new_kind: Whether an earlier step of the same fault creates the object's CRD.

    """

    collection: str
    manifest: Mapping[str, Any]
    then: Mapping[str, Any] = field(default_factory=dict[str, Any])
    by: str = ""
    new_kind: bool = False

    def _why_not(self, target: Target) -> str | None:
        (path,) = self._where(target)
        return (
            f"{path} exists already" if not self.new_kind and get_object(target, path) is not None else None
        )

    def _where(self, target: Target) -> Iterable[str]:
        return (f"{expand_text(target, self.collection)}/{quote(self.manifest['metadata']['name'])}",)

    def _save(self, target: Target, _place: str) -> None:
        expand_json(target, self.manifest)  # raises LookupError if a placeholder has no value

    def _inject(self, target: Target, place: str, _saved: None) -> None:
        collection = place.rpartition("/")[0] + (f"?fieldManager={self.by}" if self.by else "")
        if self.new_kind:
            timeouts = Timeouts(within=30.0, every=0.2)
            eventually(
                lambda: get_object(target, collection),
                bool,
                expected=f"{collection} is served",
                timeouts=timeouts,
            )
        send_write_request(target, "POST", collection, expand_json(target, self.manifest), fine=(CONFLICT,))
        followup_patch = expand_json(target, self.then)
        if followup_patch and not is_patch_applied(get_object(target, place) or {}, followup_patch):
            _await_rollout(target, place)
            send_write_request(target, "PATCH", place, followup_patch)

    def _revert(self, target: Target, place: str, _saved: None) -> None:
        send_write_request(target, "DELETE", place, None, fine=(NOT_FOUND,))

    def _is_reverted(self, target: Target, place: str, _saved: None) -> bool:
        # A custom resource is deleted together with its CRD.
        return self.new_kind or (
            get_object(target, place) is None and not self._list_remaining_pods(target, place)
        )

    def _list_remaining_pods(self, target: Target, place: str) -> Iterable[Json]:
        """Return the pods of a deleted workload that still exist."""
        labels = self.manifest.get("spec", {}).get("selector", {}).get("matchLabels")
        if not labels:
            return ()
        namespace = place.partition("/namespaces/")[2].partition("/")[0]
        selector = ",".join(f"{key}={value}" for key, value in labels.items())
        return target_access.connect_api(target).list(
            "pods", f"/api/v1/namespaces/{namespace}/pods", labelSelector=selector
        )


@dataclass(frozen=True, slots=True)
class ExistingObject(OfCluster):
    """Base class for changes to one existing object, whose API path is `path`."""

    path: str

    def _why_not(self, target: Target) -> str | None:
        (path,) = self._where(target)
        return None if get_object(target, path) is not None else f"{path} does not exist"

    def _where(self, target: Target) -> Iterable[str]:
        return (expand_text(target, self.path),)


@dataclass(frozen=True, slots=True)
class ObjectRemoved(ExistingObject):
    """Delete an object and the object generated from it, then restart a Deployment.

    Attributes:
        path: The API path of the source object. The object is saved to disk, so it must not contain secrets.
        made: The API path of the object that a controller generates from the source object.
        rolls: The API path of the Deployment to restart.

    """

    made: str
    rolls: str

    def _save(self, target: Target, place: str) -> Json:
        return {**strip_generated_metadata(get_object(target, place) or {}), "status": {}}

    def _inject(self, target: Target, place: str, _saved: Json) -> None:
        for path in (place, expand_text(target, self.made)):
            send_write_request(target, "DELETE", path, None, fine=(NOT_FOUND,))
        restart_deployment(target, expand_text(target, self.rolls), place.rpartition("/")[2])

    def _revert(self, target: Target, place: str, saved: Json) -> None:
        send_write_request(target, "POST", place.rpartition("/")[0], saved, fine=(CONFLICT,))
        restart_deployment(target, expand_text(target, self.rolls), None)

    def _is_reverted(self, target: Target, place: str, _saved: Json) -> bool:
        all_exist = all(
            get_object(target, path) is not None for path in (place, expand_text(target, self.made))
        )
        return all_exist and is_settled(target, expand_text(target, self.rolls))


@dataclass(frozen=True, slots=True)
class ObjectDeleted(ExistingObject):
    """Delete a Flux-managed object. An earlier part of the fault must suspend its Kustomization."""

    def _save(self, target: Target, place: str) -> Json:
        return strip_generated_metadata(get_object(target, place) or {})

    def _inject(self, target: Target, place: str, _saved: Json) -> None:
        send_write_request(target, "DELETE", place, None, fine=(NOT_FOUND,))

    def _revert(self, target: Target, place: str, saved: Json) -> None:
        # With any other field manager, the object would be reported as manually created.
        send_write_request(
            target,
            "POST",
            f"{place.rpartition('/')[0]}?fieldManager=kustomize-controller",
            saved,
            fine=(CONFLICT,),
        )

    def _is_reverted(self, target: Target, place: str, _saved: Json) -> bool:
        return get_object(target, place) is not None


def scale_to_zero(service: str) -> ObjectChanged:
    """Return a fault kind that scales an inventory service's Deployment to zero."""
    return ObjectChanged(workload_path(service), {"spec": {"replicas": 0}})


def set_environment(path: str, variables: Mapping[str, str]) -> ObjectChanged:
    """Return a fault kind that sets environment variables in a Deployment. Secret references are kept."""
    env_patch = Also(tuple({"name": name, "value": value} for name, value in variables.items()))
    return ObjectChanged(
        path, {"spec": {"template": {"spec": {"containers": {EACH_ELEMENT: {"env": env_patch}}}}}}
    )


@dataclass(frozen=True, slots=True)
class DeletionRequested(FaultKind):
    """Delete an object that is in use, so that it stays Terminating until it is released.

    Another step of the same fault must create the object at `path`.
    """

    path: str

    def _inject(self, target: Target, _place: str, _saved: None) -> None:
        send_write_request(target, "DELETE", expand_text(target, self.path), None, fine=(NOT_FOUND,))

    def _revert(self, target: Target, _place: str, _saved: None) -> None:
        pass

    def _is_reverted(self, target: Target, _place: str, _saved: None) -> bool:
        return get_object(target, expand_text(target, self.path)) is None


def build_deployment(name: str, container: Json, replicas: int = 0) -> Json:
    """Return the manifest of a Deployment with one container; by default without replicas."""
    labels = {"app": name}
    pod = {"metadata": {"labels": labels}, "spec": {"containers": [{"image": "{image}", **container}]}}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": name},
        "spec": {"replicas": replicas, "selector": {"matchLabels": labels}, "template": pod},
    }


def has_rolled_out(manifest: Mapping[str, Any]) -> bool:
    """Return whether a workload has rolled out or a HelmRelease is reconciled. True for other objects."""
    status, spec = manifest.get("status", {}), manifest.get("spec", {})
    if "desiredNumberScheduled" in status:
        return RolloutStatus("DaemonSet", dict(manifest)).is_complete
    if "template" in spec and "replicas" in spec:
        return RolloutStatus("Deployment", dict(manifest)).is_complete
    is_reconciled = "template" in spec or manifest.get("kind") == "HelmRelease"
    return not is_reconciled or is_observed(dict(manifest))


def is_settled(target: Target, path: str) -> bool:
    """Return whether an object exists and has no pending rollout."""
    manifest = get_object(target, path)
    return manifest is not None and has_rolled_out(manifest)


def get_object(target: Target, path: str) -> Json | None:
    """Return an object of the cluster by its path in the API; None if it does not exist."""
    return target_access.connect_api(target).get(path, path, optional=True)


def send_write_request(
    target: Target, method: str, path: str, body: Json | None, *, fine: tuple[int, ...] = ()
) -> None:
    """Send a write request. Raises CannotObserve if the API is unreachable, OSError if it rejects the request.

    `fine` lists the HTTP error statuses to ignore.
    """
    content_type = _MERGE_PATCH_TYPE if method == "PATCH" else "application/json"
    reply = target_access.connect_api(target).request(
        method, path, what=path, body=body, kind=content_type if body is not None else ""
    )
    if isinstance(reply, NetworkFailure):
        raise CannotObserve(path, "the operator's workstation", str(reply))
    if reply.status not in _OK and reply.status not in fine:
        # The error must not contain the values of a Secret.
        body_description = "a redacted request body" if "/secrets" in path else json.dumps(body)
        raise OSError(f"{method} {path} with {body_description}: {format_api_error(reply)}")


def strip_generated_metadata(manifest: Json) -> Json:
    """Return an object without the metadata that the API generates, so that it can be created again."""
    metadata = {key: value for key, value in manifest["metadata"].items() if key in _USER_METADATA_KEYS}
    return {**manifest, "metadata": metadata}


def restart_deployment(target: Target, path: str, why: str | None) -> None:
    """Restart a Deployment by setting a pod template annotation to `why`. None removes the annotation."""
    patch = {"spec": {"template": {"metadata": {"annotations": {_RESTART_ANNOTATION: why}}}}}
    send_write_request(target, "PATCH", path, patch)


def secret_path(namespace: str, name: str) -> str:
    """Return the path of a Secret in the API."""
    return f"/api/v1/namespaces/{namespace}/secrets/{name}"


def collection_path(service: str, collection: str) -> str:
    """Return the API path, with placeholders, of a collection in an inventory service's namespace.

    `collection` is the API version and resource, such as "apps/v1 deployments" or "v1 secrets".
    """
    group, _, name = collection.partition(" ")
    root = f"/apis/{group}" if "/" in group else f"/api/{group}"
    return f"{root}/namespaces/{{services.{service}.namespace}}/{name}"


def workload_path(service: str, kind: str = "deployments") -> str:
    """Return the API path, with placeholders, of an inventory service's workload."""
    return f"{collection_path(service, f'apps/v1 {kind}')}/{{services.{service}.workload}}"


def _await_rollout(target: Target, path: str) -> None:
    eventually(
        lambda: is_settled(target, path), bool, expected=f"{path} has rolled out", timeouts=_ROLLOUT_TIMEOUTS
    )


def _build_reconcile_patch(value: str | None) -> Json:
    return {"metadata": {"annotations": {_RECONCILE_ANNOTATION: value}}}


def _recreate_object(target: Target, path: str, replacement: Json) -> None:
    if is_patch_applied(get_object(target, path) or {}, _build_reconcile_patch("disabled")):
        replacement = apply_patch(replacement, _build_reconcile_patch("disabled"))
    send_write_request(target, "DELETE", path, None, fine=(NOT_FOUND,))
    send_write_request(target, "POST", path.rpartition("/")[0], replacement)
