"""Flattens an object's desired state into field paths and values, hiding possible secrets.

Names and counts in known API fields are kept, as are keywords such as `debug`. Every other value becomes a keyed
digest. For a Secret, only the keys and the time of the last write are kept.

The flattened fields are saved with each run, so that a later run can report which fields changed.
"""

import re
from functools import partial

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.flattening import Flattener, is_name
from clusterspec.verify.changes.key import HmacKey
from clusterspec.verify.changes.model import PRESENCE_MARKER, strip_kustomize_hash

DATA_WRITE_TIME_FIELD = "data (last written)"
"""The pseudo-field whose timestamp represents all the values of a Secret."""
_MAX_FIELDS = 400
_DEPTHS = (12, 6, 3, 1)
"""Nesting limits, tried in order until the object has few enough fields. Deeper levels are hashed."""
_NON_SPEC_FIELDS = frozenset({"apiVersion", "kind", "metadata", "status"})
_BOOKKEEPING = re.compile(
    r"kubectl\.kubernetes\.io/last-applied-configuration|deployment\.kubernetes\.io/|deprecated\.daemonset\."
    r"|control-plane\.alpha\.kubernetes\.io/leader|autoscaling\.alpha\.kubernetes\.io/|reconcile\.[\w.-]+/"
    r"|(?:pv|volume(?:\.beta)?|volumes)\.kubernetes\.io/|argocd\.argoproj\.io/refresh|force-sync$"
    r"|.*(?i:last-?(?:updated?|seen|sync\w*)|heartbeat|timestamp|renew-?time)$"
)
"""Annotations that controllers use for bookkeeping."""


def flatten_object(ref: Ref, item: JsonObject, key: HmacKey) -> dict[str, str]:
    """Map the field paths of an object, as the API server returned it, to plain or hashed values.

    `key` is the HMAC key for the digests, and the object's identity `ref` salts them.
    """
    metadata = mapping_or_empty(item, "metadata")
    declared = {name: value for name, value in item.items() if name not in _NON_SPEC_FIELDS}
    annotations = {
        name: value
        for name, value in mapping_or_empty(metadata, "annotations").items()
        if not _BOOKKEEPING.match(name)
    }
    if ref.kind == "Secret":
        return _flatten_secret(item)
    if ref.kind == "Node":
        return _flatten_node(ref, item, key)
    declared["metadata"] = {"labels": mapping_or_empty(metadata, "labels"), "annotations": annotations}
    fields: dict[str, str] = {}
    for depth in _DEPTHS:
        fields = dict(_create_flattener(ref, key, depth).mapping((), declared))
        if len(fields) <= _MAX_FIELDS:
            break
    return fields


def find_last_write(item: JsonObject) -> tuple[str, str]:
    """Return the time and field manager of the last write outside metadata and status."""
    writes = [
        (str(entry.get("time") or ""), str(entry.get("manager") or ""))
        for entry in filter_mappings(mapping_or_empty(item, "metadata").get("managedFields"))
        if entry.get("subresource") != "status" and _owns_declared_fields(entry)
    ]
    return max(writes, default=("", ""))


def _owns_declared_fields(entry: JsonObject) -> bool:
    # The API lists managed fields under `fieldsV1`; a saved snapshot lists their names under `fields`.
    top_level_fields = [
        *(top[2:] for top in mapping_or_empty(entry, "fieldsV1")),
        *(entry.get("fields") or ()),
    ]
    return any(str(top).partition(".")[0] not in _NON_SPEC_FIELDS for top in top_level_fields)


def _flatten_secret(item: JsonObject) -> dict[str, str]:
    """Return a Secret's keys and write time. Annotations may leak values or hashes and are omitted."""
    fields = {f"data.{name}": PRESENCE_MARKER for name in mapping_or_empty(item, "data") if is_name(name)}
    if "data" in item and (written := find_last_write(item)[0]):
        fields[DATA_WRITE_TIME_FIELD] = written
    return fields


def _flatten_node(ref: Ref, item: JsonObject, key: HmacKey) -> dict[str, str]:
    """Return a node's versions, labels and scheduling settings, without Kubernetes' own state taints."""
    spec, node_info = mapping_or_empty(item, "spec"), mapping_or_empty(item, "status", "nodeInfo")
    taints = [
        taint
        for taint in filter_mappings(spec.get("taints"))
        if not str(taint.get("key")).startswith("node.")
    ]
    declared = {
        "spec": {"unschedulable": spec.get("unschedulable"), "taints": taints},
        "metadata": {"labels": mapping_or_empty(item, "metadata", "labels")},
    }
    versions = ("kubeletVersion", "osImage", "kernelVersion", "containerRuntimeVersion")
    return {
        **{name: str(node_info[name]) for name in versions if name in node_info},
        **dict(_create_flattener(ref, key, _DEPTHS[0]).mapping((), declared)),
    }


def _create_flattener(ref: Ref, key: HmacKey, depth: int) -> Flattener:
    return Flattener(partial(key.digest, strip_kustomize_hash(str(ref))), depth)
