"""When each declared object of a cluster was last changed, and by which client. Only metadata is read, of Secrets too.

The API server records for each client which fields it wrote and when (managedFields). A write that changes nothing
leaves that time as it is.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from clusterspec.jsonobjects import part, parts
from clusterspec.probes.cluster import objects
from clusterspec.probes.cluster.kubeapi import PAGE
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently

if TYPE_CHECKING:
    from collections.abc import Mapping

    from clusterspec.jsonobjects import JsonObject
    from clusterspec.probes.cluster.kubeapi import Api
    from clusterspec.probes.cluster.objects import Kind

_CONTROLLER_CREATED_KINDS = frozenset(
    {"CertificateSigningRequest", "CiliumIdentity", "IPAddress", "PersistentVolume", "VolumeAttachment"}
)
"""Kinds whose objects are created by controllers but have neither an owner nor a generateName."""
_SECRET = "Secret"  # noqa: S105 - the name of the kind
_UNDECLARED = frozenset({"f:metadata", "f:status"})


def edits(api: Api, *, secrets: bool = True) -> Mapping[str, str]:
    """Return the last change of each object, as "CLIENT, TIME", by "KIND NAMESPACE/NAME".

    Left out are objects with an owner, except Secrets, or with a generated name; and kinds that the user may not list,
    or that have more than 500 objects. Sends one request for each kind; secrets: also for Secrets. Raises CannotObserve
    without a list of kinds.
    """
    excluded_kinds = _CONTROLLER_CREATED_KINDS if secrets else _CONTROLLER_CREATED_KINDS | {_SECRET}
    with api.burst:
        kinds = [kind for kind in objects.kinds(api) if kind.name not in excluded_kinds]
        edits_by_kind = map_concurrently(
            lambda kind: _list_edits(api, kind), kinds, most=objects.MAX_CONCURRENT_REQUESTS
        )
    return dict(sorted(edit for kind_edits in edits_by_kind.values() for edit in kind_edits.items()))


def _list_edits(api: Api, kind: Kind) -> dict[str, str]:
    try:
        page = api.get(f"the {kind.plural}", f"{kind.group}/{kind.plural}?limit={PAGE}", metadata=True) or {}
    except CannotObserve:
        return {}
    if part(page, "metadata").get("continue"):
        return {}
    return {
        f"{kind.name} {'/'.join(filter(None, (metadata.get('namespace'), metadata['name'])))}": _describe_last_edit(
            metadata
        )
        for metadata in (part(item, "metadata") for item in parts(page, "items"))
        if not metadata.get("generateName") and (kind.name == _SECRET or not metadata.get("ownerReferences"))
    }


def _describe_last_edit(metadata: JsonObject) -> str:
    """Return the client and the time of the last change beyond metadata and status, or of the creation."""
    changes = [
        (str(entry.get("time", "")), str(entry.get("manager", "")))
        for entry in parts(metadata, "managedFields")
        if not entry.get("subresource") and part(entry, "fieldsV1").keys() - _UNDECLARED
    ]
    time, client = max(changes, default=(str(metadata.get("creationTimestamp", "")), ""))
    return ", ".join(filter(None, (client, time)))
