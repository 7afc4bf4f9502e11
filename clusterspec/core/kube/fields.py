"""Accessors for common fields: names, labels, and the values of Secrets and ConfigMaps."""

import re
from base64 import b64decode
from collections.abc import Mapping

from clusterspec.core.jsonobjects import JsonObject, get_mapping, mapping_or_empty

SCRATCH_NAME_PATTERN = re.compile(r"clusterspec-(?:[0-9a-f]{8}-)?[0-9a-f]{4,6}-\w+x\d")
"""Matches the generated part of the names of temporary objects that test scenarios create."""


def occupies_node(pod: JsonObject) -> bool:
    """Whether a pod is scheduled to a node, has not terminated, and is not being deleted."""
    has_terminated = get_mapping(pod, "status").get("phase") in {"Succeeded", "Failed"}
    deleted = get_mapping(pod, "metadata").get("deletionTimestamp")
    return bool(get_mapping(pod, "spec").get("nodeName")) and not has_terminated and not deleted


def is_ours(item: JsonObject) -> bool:
    """Whether an object's label or name shows that a scenario created it."""
    has_managed_by_label = labels_of(item).get("app.kubernetes.io/managed-by") == "clusterspec"
    return has_managed_by_label or bool(SCRATCH_NAME_PATTERN.search(f"{namespace_of(item)}/{name_of(item)}"))


def name_of(item: JsonObject) -> str:
    """Return an object's name."""
    return str(item["metadata"]["name"])


def namespace_of(item: JsonObject) -> str:
    """Return an object's namespace; "" without one."""
    return str(item["metadata"].get("namespace") or "")


def labels_of(item: JsonObject) -> Mapping[str, str]:
    """Return the labels of an object or of a template."""
    return mapping_or_empty(item, "metadata", "labels")


def namespace_and_name(item: JsonObject) -> tuple[str, str]:
    """Return an object's namespace and name. The namespace is "" for a cluster-scoped object."""
    metadata = get_mapping(item, "metadata")
    return str(metadata.get("namespace") or ""), str(metadata.get("name") or "")


def decode_data(item: JsonObject) -> dict[str, bytes]:
    """Return the decoded values of a Secret or ConfigMap by key. Never log or save a Secret's values."""
    if item["kind"] == "Secret":
        return {key: b64decode(value or "") for key, value in get_mapping(item, "data").items()}
    binary = {key: b64decode(value or "") for key, value in get_mapping(item, "binaryData").items()}
    return {**{key: str(value).encode() for key, value in get_mapping(item, "data").items()}, **binary}
