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
from clusterspec.probes.together import at_once

if TYPE_CHECKING:
    from collections.abc import Mapping

    from clusterspec.jsonobjects import JsonObject
    from clusterspec.probes.cluster.kubeapi import Api
    from clusterspec.probes.cluster.objects import Kind

_BY_THEMSELVES = frozenset(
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
    left_out = _BY_THEMSELVES if secrets else _BY_THEMSELVES | {_SECRET}
    with api.burst:
        kinds = [each for each in objects.kinds(api) if each.name not in left_out]
        found = at_once(lambda kind: _of_kind(api, kind), kinds, most=objects.AT_ONCE)
    return dict(sorted(edit for each in found.values() for edit in each.items()))


def _of_kind(api: Api, kind: Kind) -> dict[str, str]:
    try:
        page = api.get(f"the {kind.plural}", f"{kind.group}/{kind.plural}?limit={PAGE}", metadata=True) or {}
    except CannotObserve:
        return {}
    if part(page, "metadata").get("continue"):
        return {}
    return {
        f"{kind.name} {'/'.join(filter(None, (one.get('namespace'), one['name'])))}": _last(one)
        for one in (part(item, "metadata") for item in parts(page, "items"))
        if not one.get("generateName") and (kind.name == _SECRET or not one.get("ownerReferences"))
    }


def _last(metadata: JsonObject) -> str:
    """Return the client and the time of the last change beyond metadata and status, or of the creation."""
    declared = [
        (str(each.get("time", "")), str(each.get("manager", "")))
        for each in parts(metadata, "managedFields")
        if not each.get("subresource") and part(each, "fieldsV1").keys() - _UNDECLARED
    ]
    time, client = max(declared, default=(str(metadata.get("creationTimestamp", "")), ""))
    return ", ".join(filter(None, (client, time)))
