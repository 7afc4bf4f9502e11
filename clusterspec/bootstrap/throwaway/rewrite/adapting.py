"""Fit workloads to a cluster with one small node that has no devices.

The node gets the labels that the workloads select. A constraint that no label can meet, such as the name of a real
node, is removed from the copy instead.
"""

import platform
import re
from collections.abc import Collection, Iterable, Iterator
from typing import Any

from clusterspec.bootstrap.repository.values import get
from clusterspec.bootstrap.throwaway.rewrite import yaml_files
from clusterspec.bootstrap.throwaway.rewrite.trimming import VOLUME_FOLDER
from clusterspec.core.jsonobjects import filter_mappings

REQUESTS = "resource requests"
_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
_OWN_LABELS = {
    "kubernetes.io/os": "linux",
    "kubernetes.io/arch": _ARCHITECTURES.get(platform.machine(), platform.machine()),
    "kubernetes.io/hostname": "<the name of the node>",
    "node-role.kubernetes.io/control-plane": "",
}
_LABEL = re.compile(r"([a-z0-9.-]+/)?\w([\w.-]{0,61}\w)?=(\w([\w.-]{0,61}\w)?)?")
_REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
_ANY_NODE = {"key": "kubernetes.io/os", "operator": "Exists"}
_EMBEDDED_KEY = re.compile(r"values|.*values.*\.ya?ml")
_SHARED_RESOURCES = ("cpu", "memory", "ephemeral-storage")


class Adapter:
    """Changes manifests and Helm values.

    Attributes:
        labels: The labels that the node must get.

    """

    def __init__(self, contents: Iterable[Any], storage_classes: Collection[str]) -> None:
        self._storage_classes = storage_classes
        self.labels: dict[str, str] = {}
        for content in contents:
            for key, value in _list_wanted_labels(content):
                if key not in _OWN_LABELS and _LABEL.fullmatch(f"{key}={value}"):
                    self.labels.setdefault(key, value)

    def adapt(self, body: Any) -> list[str]:
        """Change a manifest or Helm values in place. Return what was removed."""
        if get(body, "kind") == "CustomResourceDefinition":
            return []
        removed: list[str] = []
        for mapping in yaml_files.iter_nested_mappings(body):
            removed += (
                *self._adapt_placement(mapping),
                *_adapt_resources(mapping),
                *self._adapt_storage(mapping),
                *_adapt_addresses(mapping),
            )
            for key, text in mapping.items():
                if isinstance(text, str) and "\n" in text and _EMBEDDED_KEY.fullmatch(str(key)):
                    documents = yaml_files.parse_if_valid(text)
                    if inner := self.adapt(documents):
                        mapping[key] = yaml_files.format_documents(documents)
                        removed += inner
        return list(dict.fromkeys(removed))

    def _adapt_placement(self, mapping: dict[str, Any]) -> Iterator[str]:
        selector, labels = get(mapping, "nodeSelector", default={}), self.labels | _OWN_LABELS
        for key in [
            key for key, value in selector.items() if _is_label(value) and labels.get(key) != _to_text(value)
        ]:
            del selector[key]
            yield "choice of a node"
        terms = filter_mappings(mapping.get("nodeSelectorTerms"))
        if terms and not any(_is_satisfied(term, labels) for term in terms):
            mapping["nodeSelectorTerms"] = [{"matchExpressions": [dict(_ANY_NODE)]}]
            yield "choice of a node"
        if "containers" in mapping and mapping.pop("nodeName", None):
            yield "choice of a node"
        if get(mapping, "podAntiAffinity", default={}).pop(_REQUIRED, None):
            yield "anti-affinity"
        # Scaling to zero needs a feature gate, and the metrics of production.
        if "scaleTargetRef" in mapping and str(mapping.get("minReplicas")) == "0":
            mapping["minReplicas"] = 1
            yield "scaling to zero"

    def _adapt_storage(self, mapping: dict[str, Any]) -> Iterator[str]:
        if "capacity" in mapping:  # a PersistentVolume
            if get(mapping, "local", "path"):
                folder = str(mapping.pop("local")["path"]).strip("/").replace("/", "-")
                mapping["hostPath"] = {"path": f"{VOLUME_FOLDER}/{folder}", "type": "DirectoryOrCreate"}
                yield "folder on a real node"
            return
        storage_class = mapping.get("storageClassName", mapping.get("storageClass"))
        is_local = storage_class is None or str(storage_class) in self._storage_classes
        for key, value in (("accessMode", "ReadWriteOnce"), ("accessModes", ["ReadWriteOnce"])):
            # Local volumes support nothing else, and on one node several pods can still share them.
            if is_local and "Many" in str(mapping.get(key)) and "volumeName" not in mapping:
                mapping[key] = value
                yield "shared access mode"


def _adapt_resources(mapping: dict[str, Any]) -> Iterator[str]:
    resources = get(mapping, "resources", default={})
    amounts = [get(resources, key, default={}) for key in ("requests", "limits")]
    # Zero rather than nothing: a missing request would be taken from the limit, or from the chart's defaults.
    zeros = {key: "0" for key in _SHARED_RESOURCES if any(amount.get(key) for amount in amounts)}
    if any(str(amounts[0].get(key)) != "0" for key in zeros):
        resources["requests"] = amounts[0] = amounts[0] | zeros
        yield REQUESTS
    for amount in amounts:
        for key in [key for key in amount if "/" in key or key.startswith("hugepages-")]:
            del amount[key]
            yield "device"
    for holder, key in ((resources, "claims"), (mapping, "resourceClaims"), (mapping, "runtimeClassName")):
        if holder.get(key):
            del holder[key]
            yield "device"


def _adapt_addresses(mapping: dict[str, Any]) -> Iterator[str]:
    """The cluster has only IPv4, and the API server rejects a Service that requires more."""
    if "IPv6" in get(mapping, "ipFamilies", default=[]):
        mapping["ipFamilies"] = ["IPv4"]
        yield "IPv6 address"
    if mapping.get("ipFamilyPolicy") == "RequireDualStack":
        mapping["ipFamilyPolicy"] = "PreferDualStack"
        yield "IPv6 address"


def _is_label(value: object) -> bool:
    """In custom resources, `nodeSelector` may be a label selector instead."""
    return isinstance(value, str | int)


def _to_text(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def _list_wanted_labels(content: Any) -> Iterator[tuple[str, str]]:
    for mapping in yaml_files.iter_nested_mappings(content):
        selector = get(mapping, "nodeSelector", default={})
        yield from ((key, _to_text(value)) for key, value in selector.items() if _is_label(value))
        for expression in filter_mappings(get(mapping, "nodeSelectorTerms", 0, "matchExpressions")):
            if expression.get("operator") in {"In", "Exists"}:
                yield str(expression.get("key")), _to_text(get(expression, "values", 0, default="true"))
        for constraint in filter_mappings(mapping.get("topologySpreadConstraints")):
            yield str(constraint.get("topologyKey")), "throwaway"


def _is_satisfied(term: dict[str, Any], labels: dict[str, str]) -> bool:
    for expression in filter_mappings(term.get("matchExpressions")):
        value = labels.get(str(expression.get("key")))
        is_listed = value in [*map(_to_text, get(expression, "values", default=[]))]
        results = {
            "In": is_listed,
            "NotIn": not is_listed,
            "Exists": value is not None,
            "DoesNotExist": value is None,
        }
        if not results.get(str(expression.get("operator"))):
            return False
    return not term.get("matchFields")
