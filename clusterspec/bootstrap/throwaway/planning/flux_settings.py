"""Read the version and the settings of Flux from a FluxInstance, its Helm values, or Terraform's Flux provider."""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from clusterspec.bootstrap.repository.reading.kustomizations import to_builtin_types
from clusterspec.bootstrap.repository.values import Expression, get
from clusterspec.bootstrap.throwaway.planning.deployment import Deployment
from clusterspec.core.jsonobjects import filter_mappings
from clusterspec.core.text import find_common_prefix

_DEFAULT_COMPONENTS = (
    "source-controller",
    "kustomize-controller",
    "helm-controller",
    "notification-controller",
)
_SIZES = {"small": (5, "10s"), "medium": (10, "5s"), "large": (20, "5s")}
"""The workers and the interval between dependency checks that Flux Operator sets for a cluster size."""


@dataclass(frozen=True, slots=True)
class FluxSettings:
    """How the repository installs Flux. `version` is "" for the latest, and `patches` are Kustomize patches."""

    version: str
    components: tuple[str, ...]
    has_network_policy: bool
    patches: tuple[dict[str, Any], ...]
    differences: tuple[str, ...]


def read_flux_settings(original: Deployment) -> FluxSettings:
    """Return the settings that the cluster applies, or else those nearest to its root."""
    own_files = {obj.file for obj in original.objects}
    _, spec = max(
        _list_specs(original),
        key=lambda found: (found[0] in own_files, len(find_common_prefix(found[0], original.root))),
        default=("", {}),
    )
    components = [*map(str, get(spec, "components", default=[]) or _DEFAULT_COMPONENTS)]
    if any(obj.kind == "ArtifactGenerator" for obj in original.objects):
        components.append("source-watcher")
    patches = filter_mappings(to_builtin_types(get(spec, "kustomize", "patches", default=[])))
    if size := _SIZES.get(str(get(spec, "cluster", "size"))):
        path = "/spec/template/spec/containers/0/args/-"
        operations = [
            {"op": "add", "path": path, "value": flag}
            for flag in (f"--concurrent={size[0]}", f"--requeue-dependency={size[1]}")
        ]
        target = {"kind": "Deployment", "name": "(kustomize|helm)-controller"}
        patches.insert(0, {"target": target, "patch": json.dumps(operations)})
    wanted, differences = str(get(spec, "distribution", "version", default="")), list[str]()
    pinned = re.fullmatch(r"[v~=]?(\d+\.\d+)(?:\.(\d+)|\.[x*])?", wanted)
    version = f"v{pinned[1]}.{pinned[2] or 0}" if pinned else ""
    if pinned and (not pinned[2] or wanted.startswith("~")):
        differences.append(f"{version} stands for {wanted}")
    if get(spec, "cluster", "multitenant") is True:
        differences.append("installed without the restrictions of multi-tenancy")
    return FluxSettings(
        version,
        # The objects of image automation are never deployed.
        tuple(name for name in dict.fromkeys(components) if not name.startswith("image-")),
        get(spec, "cluster", "networkPolicy") is not False,
        tuple(patches),
        tuple(differences),
    )


def _list_specs(original: Deployment) -> Iterator[tuple[str, Any]]:
    """Yield each definition with its file, in the form of a FluxInstance's `spec`. Rendered ones come first."""
    repository = original.repository
    for obj in (*original.objects, *repository.written):
        if obj.kind == "FluxInstance":
            yield obj.file, obj.get("spec", default={})
    values = [(release.object.file, release.values) for release in original.releases]
    values += (
        (document.file, get(document.body, "spec", "values", default=document.body))
        for document in repository.documents
    )
    for file, body in values:
        if {"distribution", "sync"} & get(body, "instance", default={}).keys():
            yield file, body["instance"]
    for block in repository.blocks:
        if block.kind == "resource" and block.labels[:1] == ("flux_bootstrap_git",):
            known = {key: value for key, value in block.body.items() if not isinstance(value, Expression)}
            yield (
                block.file,
                {
                    "distribution": {"version": known.get("version")},
                    "components": [
                        *(known.get("components") or _DEFAULT_COMPONENTS),
                        *(known.get("components_extra") or ()),
                    ],
                    "cluster": {"networkPolicy": known.get("network_policy")},
                },
            )
