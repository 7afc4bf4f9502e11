"""Apply ConfigMaps and Secrets with server-side apply, which avoids kubectl's half second of startup time."""

from __future__ import annotations

from http import HTTPStatus
from typing import TYPE_CHECKING

import yaml

from clusterspec.jsonobjects import JsonObject, part
from clusterspec.probes.cluster.kubeapi import refusal
from clusterspec.probes.outcomes import NetworkFailure

if TYPE_CHECKING:
    from clusterspec.probes.kubernetes import Api

MANAGER = "bootstrap"
_KINDS = ("ConfigMap", "Secret")
_LOADER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)


def plain(manifest: str) -> list[JsonObject]:
    """Parse a manifest that has only ConfigMaps and Secrets with explicit namespaces; otherwise return []."""
    found: list[JsonObject] = []
    try:
        for each in filter(None, yaml.load_all(manifest, _LOADER)):
            if each.get("kind") not in _KINDS or "namespace" not in part(each, "metadata"):
                return []
            found.append(each)
    except yaml.YAMLError:  # the error would quote the line, which may contain a secret
        return []
    return found


def apply(api: Api, item: JsonObject) -> str:
    """Apply one ConfigMap or Secret; return the line that kubectl would print.

    Raises:
        OSError: the API rejected the object; ConnectionError if the API server or etcd did not respond.

    """
    kind, metadata = str(item["kind"]).lower(), part(item, "metadata")
    what = f"{kind}/{metadata['name']}"
    path = f"/api/v1/namespaces/{metadata['namespace']}/{kind}s/{metadata['name']}"
    reply = api.unrecorded().request(
        "PATCH",
        f"{path}?fieldManager={MANAGER}&force=true&fieldValidation=Strict",
        what=what,
        body=item,
        kind="application/apply-patch+yaml",
    )
    if isinstance(reply, NetworkFailure):
        raise ConnectionError(f"{what} could not be applied: {reply}")
    if reply.status not in {HTTPStatus.OK, HTTPStatus.CREATED}:
        said = f"{what} could not be applied: {refusal(reply)}"
        raise ConnectionError(said) if "etcdserver:" in said else OSError(said)
    return f"{what} serverside-applied"
