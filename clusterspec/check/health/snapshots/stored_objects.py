"""Separates live objects from manifests in a cluster dump, and determines which kinds are complete.

A kind is complete in a namespace if the dump has all of its objects there. Only then can a rule conclude that an
object is missing from the cluster.
"""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any, cast

from clusterspec.check.health.fields import get_creation_time
from clusterspec.check.health.snapshot import last_seen
from clusterspec.check.health.snapshots import object_kinds
from clusterspec.check.health.snapshots.documents import ALWAYS_WITH_STATUS, Partial
from clusterspec.check.health.snapshots.omissions import Omissions, Omitted
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.objects import ALL_NAMESPACES, qualify_kind, ref_of

BUNDLE_RESOURCES_DIR = "cluster-resources/"
"""The directory of a troubleshoot.sh support bundle that holds KIND.json or KIND/NAMESPACE.json files."""
_PATH_WORD = re.compile(r"[^/_=\s]+")


@dataclass
class Listing:
    """The objects of one document.

    Attributes:
        is_list: Whether the document is a list rather than a single object.
        whole: Whether the document is a list from which no item was lost.
        kind: The kind of all items, if the list type or file path shows it.
        guessed: Whether the kind of an item had to be inferred.
        left_out: The reason and the name of each skipped item.

    """

    file: str
    items: list[JsonObject] = field(default_factory=list[JsonObject])
    is_list: bool = False
    whole: bool = False
    kind: str = ""
    guessed: bool = False
    left_out: list[tuple[Omitted, str]] = field(default_factory=list[tuple[Omitted, str]])


def parse_bundle_path(name: str) -> tuple[object_kinds.Kind | None, str, str]:
    """Split a support bundle's file path into (kind, directory, remainder). The remainder is usually a namespace."""
    folder, _, namespace = name.partition(BUNDLE_RESOURCES_DIR)[2].rpartition(".")[0].partition("/")
    return object_kinds.find_by_name(folder), folder, namespace


def extract_listings(documents: Iterable[tuple[str, Any]]) -> list[Listing]:
    """Return the objects in each document, with their kinds."""
    return [_build_listing(name, document) for name, document in documents]


def _build_listing(name: str, document: Any) -> Listing:
    root = mapping_or_empty(document)
    # A custom resource may have its own field called "items".
    has_items = "items" in root and not (mapping_or_empty(root, "metadata").get("name") and "spec" in root)
    entries: Any = root["items"] if has_items else document
    is_list = has_items or type(document) is list
    listing = Listing(name, is_list=is_list, whole=is_list and type(root) is not Partial)
    default_kind, _, _ = parse_bundle_path(name)
    version, kind = (default_kind.version, default_kind.name) if default_kind else ("", "")
    if str(root.get("kind")).endswith("List") and root["kind"] != "List":
        version, kind = root.get("apiVersion", ""), root["kind"].removesuffix("List")
    listing.kind = qualify_kind(kind, version) if has_items else ""
    # If the collector could not read a kind, the bundle has a list of error strings instead.
    listing.whole = listing.whole and (has_items or len(filter_mappings(entries)) == len(entries))
    for item in filter_mappings(entries) if is_list else [root]:
        if not mapping_or_empty(item, "metadata").get("name"):
            listing.whole = False
            if has_items and item:
                listing.left_out.append((Omitted.WITHOUT_NAME, name))
            continue
        type_meta = {"kind": item.get("kind") or kind, "apiVersion": item.get("apiVersion") or version}
        if not type_meta["kind"] and (guess := object_kinds.infer_kind(item, name)):
            type_meta, listing.guessed = {"kind": guess.name, "apiVersion": guess.version}, True
        if type_meta["kind"]:
            listing.items.append({**item, **type_meta})
        else:
            listing.whole = False
            location = f" in {name}" if name else ""
            listing.left_out.append((Omitted.WITHOUT_KIND, f"{item['metadata']['name']}{location}"))
    return listing


def _has_server_metadata(item: JsonObject) -> bool:
    # OpenShift gives the manifest of a static pod a uid.
    has_uid = item["metadata"].get("uid") and (item["kind"] != "Pod" or item.get("status"))
    return bool(get_creation_time(item) or has_uid or (item["kind"] == "Event" and last_seen(item)))


def _has_content(value: Any) -> bool:
    """Whether a status has any non-zero value. Manifest generators write only zeros and empty strings."""
    if isinstance(value, dict):
        return any(map(_has_content, cast("JsonObject", value).values()))
    return bool(value)


def _has_status(item: JsonObject) -> bool:
    status = item.get("status")
    # An all-zero status is real for a workload scaled to zero. Generated manifests have one too, but they also have a
    # creationTimestamp key.
    at_zero = status and item["kind"] in ALWAYS_WITH_STATUS and "creationTimestamp" not in item["metadata"]
    return bool(at_zero) or _has_content(status)


def are_manifests(items: Collection[JsonObject]) -> bool:
    """Whether a dump has only manifests: no object has a real status, although some would have one in a cluster."""
    if any(
        _has_status(item) or (item.get("status") and _has_server_metadata(item) and _always_has_status(item))
        for item in items
    ):
        return False
    never_stored = not any(map(_has_server_metadata, items))
    return any(_always_has_status(item) or (never_stored and "spec" in item) for item in items)


def _always_has_status(item: JsonObject) -> bool:
    return item["kind"] in ALWAYS_WITH_STATUS


def drop_manifests(all_listings: Collection[Listing], omissions: Omissions) -> None:
    """Remove the manifests: objects without server metadata (a UID or creation time) and without a status.

    Users also strip that metadata from live objects by hand, which shows as a status without server metadata. In such a
    file, a ConfigMap may well be live, so only objects that lack a mandatory status, such as a Deployment's, are
    removed. The whole dump counts as edited if stripped objects with a status are at least as common as intact ones.
    """
    without_server_metadata = [
        (listing, item)
        for listing in all_listings
        for item in listing.items
        if not _has_server_metadata(item)
    ]
    if not without_server_metadata:
        return
    edited_object_files = [
        listing.file for listing, item in without_server_metadata if _has_content(item.get("status"))
    ]
    with_server_metadata = [
        item for listing in all_listings for item in listing.items if _has_server_metadata(item)
    ]
    all_hand_edited = not with_server_metadata or len(edited_object_files) >= max(
        sum(map(_has_status, with_server_metadata)), 1
    )
    hand_edited_files, manifests = set(edited_object_files), set[int]()
    for listing, item in without_server_metadata:
        if all_hand_edited or listing.file in hand_edited_files:
            is_manifest = _always_has_status(item) and not _has_status(item)
        else:
            is_manifest = not _has_content(item.get("status"))
        if is_manifest:
            manifests.add(id(item))
            omissions.add(Omitted.MANIFEST, str(ref_of(item)))
    for listing in all_listings:
        live_objects = [item for item in listing.items if id(item) not in manifests]
        listing.whole &= bool(live_objects) or not listing.items
        listing.items = live_objects


def deduplicate_objects(all_listings: Iterable[Listing]) -> list[JsonObject]:
    """Return the objects without duplicates, keeping the newest version of each."""
    newest: dict[object, JsonObject] = {}
    for item in (item for listing in all_listings for item in listing.items):
        metadata = item["metadata"]
        key = (ref_of(item), item["apiVersion"], metadata["uid"]) if metadata.get("uid") else id(item)
        if key not in newest or _resource_version_key(newest[key]) <= _resource_version_key(item):
            newest[key] = item
    return [*newest.values()]


def _resource_version_key(item: JsonObject) -> tuple[int, str]:
    number = str(item["metadata"].get("resourceVersion") or "")
    return len(number), number


def infer_complete_from_paths(all_listings: Collection[Listing]) -> dict[str, set[str]]:
    """Map each kind to the namespaces that the file paths show to be listed completely, even if empty."""
    complete = defaultdict[str, set[str]](set)
    namespaces = {item["metadata"].get("namespace") for listing in all_listings for item in listing.items}
    for listing in (listing for listing in all_listings if listing.whole):
        bundle_kind, _, namespace = parse_bundle_path(listing.file)
        if bundle_kind and listing.kind:
            complete[listing.kind].add(namespace or ALL_NAMESPACES)
        elif not listing.items:  # an empty list, whose namespace only its path can show
            path_kinds = object_kinds.find_in_path(listing.file.rpartition("/")[2])
            kind = listing.kind or next((kind.name for kind in path_kinds), "")
            kind_namespaces = [field for field in _PATH_WORD.findall(listing.file) if field in namespaces]
            if kind and kind_namespaces:
                complete[kind].add(kind_namespaces[-1])
    return complete


def find_complete_kinds(all_listings: Collection[Listing], *, incomplete: bool) -> Mapping[str, set[str]]:
    """Map each kind to the namespaces for which the dump has all objects. `incomplete` marks data loss."""
    with_objects = [listing for listing in all_listings if listing.items]
    # Collectors may save a selection of single objects, which does not make a kind complete. Nodes are the exception:
    # all of them are saved.
    has_selection = len({listing.file for listing in with_objects}) > 1 and any(
        listing.is_list or listing.guessed for listing in with_objects
    )
    complete_by_path = infer_complete_from_paths(all_listings)
    namespaces_by_kind = defaultdict[str, set[str]](
        set, {kind: set(kind_namespaces) for kind, kind_namespaces in complete_by_path.items()}
    )
    for listing in with_objects:
        for ref in map(ref_of, listing.items):
            is_enough = not listing.is_list and not incomplete and (ref.kind == "Node" or not has_selection)
            if listing.whole or is_enough:
                kind = "Event" if ref.kind.startswith("Event.events.") else ref.kind
                namespaces_by_kind[kind].add(ref.namespace or ALL_NAMESPACES)
    if not complete_by_path and not incomplete:
        mark_complete_cluster_wide(namespaces_by_kind)
    return namespaces_by_kind


def mark_complete_cluster_wide(complete: Mapping[str, set[str]]) -> None:
    """Mark kinds seen in several namespaces as complete in all, since one kubectl call covers them all."""
    namespaces = {namespace for kind_namespaces in complete.values() for namespace in kind_namespaces}
    for kind_namespaces in complete.values():
        if len(kind_namespaces) > 1:
            kind_namespaces.update(namespaces - {ALL_NAMESPACES})
