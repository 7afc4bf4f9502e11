"""Changes Kubernetes objects with JSON merge patches."""

from clusterspec.core.jsonobjects import JsonObject
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.target.resources import objects


def send_merge_patch(api: Api, path: str, what: str, patch: JsonObject) -> None:
    """Patch an object. `what` describes the request in error messages. Raises CannotObserve."""
    reply = objects.send_request(api, "PATCH", path, what, patch, "application/merge-patch+json")
    objects.require_success(api, reply, what)
