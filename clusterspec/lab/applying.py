"""Apply ConfigMaps and Secrets with server-side apply, which avoids kubectl's half second of startup time."""

from http import HTTPStatus

import yaml

from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.probes.cluster.kubeapi import format_api_error
from clusterspec.probes.outcomes import NetworkFailure
lazy from clusterspec.probes.kubernetes import Api

MANAGER = "bootstrap"
_KINDS = ("ConfigMap", "Secret")


def parse_config_objects(manifest: str) -> list[JsonObject]:
    """Parse a manifest that has only ConfigMaps and Secrets with explicit namespaces; otherwise return []."""
    objects: list[JsonObject] = []
    try:
        for document in filter(None, yaml.load_all(manifest, yaml.CSafeLoader)):
            if document.get("kind") not in _KINDS or "namespace" not in get_mapping(document, "metadata"):
                return []
            objects.append(document)
    except yaml.YAMLError:  # the error would quote the line, which may contain a secret
        return []
    return objects


def apply(api: Api, item: JsonObject) -> str:
    """Apply one ConfigMap or Secret; return the line that kubectl would print.

    Raises:
        OSError: the API rejected the object; ConnectionError if the API server or etcd did not respond.

    """
    kind, metadata = str(item["kind"]).lower(), get_mapping(item, "metadata")
    object_name = f"{kind}/{metadata['name']}"
    path = f"/api/v1/namespaces/{metadata['namespace']}/{kind}s/{metadata['name']}"
    reply = api.unrecorded().request(
        "PATCH",
        f"{path}?fieldManager={MANAGER}&force=true&fieldValidation=Strict",
        what=object_name,
        body=item,
        kind="application/apply-patch+yaml",
    )
    if isinstance(reply, NetworkFailure):
        raise ConnectionError(f"{object_name} could not be applied: {reply}")
    if reply.status not in {HTTPStatus.OK, HTTPStatus.CREATED}:
        message = f"{object_name} could not be applied: {format_api_error(reply)}"
        raise ConnectionError(message) if "etcdserver:" in message else OSError(message)
    return f"{object_name} serverside-applied"
