"""Finds when each object of a cluster was last changed, and by which client.

The source is `metadata.managedFields`, where the API server records which fields each client wrote and when. A write
that changes nothing does not update that time. Only metadata is requested, so Secret data is never read.
"""

from collections.abc import Mapping

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.probes.cluster import objects
from clusterspec.probes.cluster.kubeapi import PAGE_SIZE, Api
from clusterspec.probes.cluster.objects import Kind
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently

_CONTROLLER_CREATED_KINDS = frozenset(
    {"CertificateSigningRequest", "CiliumIdentity", "IPAddress", "PersistentVolume", "VolumeAttachment"}
)
"""Kinds whose objects are created by controllers but have neither an owner nor a generateName."""
_SECRET = "Secret"  # noqa: S105 - the name of the kind
_IGNORED_FIELDS = frozenset({"f:metadata", "f:status"})


def read_last_edits(api: Api, *, secrets: bool = True) -> Mapping[str, str]:
    """Return a mapping from "KIND NAMESPACE/NAME" to the object's last change, as "CLIENT, TIME".

    Objects that controllers create are omitted: those with a generated name, and those with an owner (except
    Secrets). Kinds that the user may not list, or that have more than 500 objects, are also omitted.
    One request is sent for each kind. Secrets are skipped if `secrets` is false. Raises CannotObserve if API
    discovery fails.
    """
    excluded_kinds = _CONTROLLER_CREATED_KINDS if secrets else _CONTROLLER_CREATED_KINDS | {_SECRET}
    with api.burst:
        kinds = [kind for kind in objects.list_stored_kinds(api) if kind.name not in excluded_kinds]
        edits_by_kind = map_concurrently(
            lambda kind: _list_edits(api, kind), kinds, most=objects.MAX_CONCURRENT_REQUESTS
        )
    return dict(sorted(edit for kind_edits in edits_by_kind.values() for edit in kind_edits.items()))


def _list_edits(api: Api, kind: Kind) -> dict[str, str]:
    path = f"{kind.group}/{kind.plural}?limit={PAGE_SIZE}"
    try:
        page = api.get(f"the {kind.plural}", path, metadata=True) or {}
    except CannotObserve:
        return {}
    if get_mapping(page, "metadata").get("continue"):
        return {}
    edits: dict[str, str] = {}
    for item in get_list(page, "items"):
        metadata = get_mapping(item, "metadata")
        if metadata.get("generateName") or (metadata.get("ownerReferences") and kind.name != _SECRET):
            continue
        name = "/".join(filter(None, (metadata.get("namespace"), metadata["name"])))
        edits[f"{kind.name} {name}"] = _describe_last_edit(metadata)
    return edits


def _describe_last_edit(metadata: JsonObject) -> str:
    """Return the client and time of the last change outside metadata and status, or else the creation time."""
    changes = [
        (str(entry.get("time", "")), str(entry.get("manager", "")))
        for entry in get_list(metadata, "managedFields")
        if not entry.get("subresource") and get_mapping(entry, "fieldsV1").keys() - _IGNORED_FIELDS
    ]
    time, client = max(changes, default=(str(metadata.get("creationTimestamp", "")), ""))
    return ", ".join(filter(None, (client, time)))
