"""Reads the layers' Terraform state files, without running commands or writing anything.

Only local states are read: https://opentofu.org/docs/language/settings/backends/local/.
"""

import fcntl
import hashlib
import json
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from itertools import combinations
from pathlib import Path
from typing import Any, NamedTuple

from clusterspec.core.json_limits import load_json
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.rebuild import Rebuild, RebuildLayer
from clusterspec.target.secret import Secret

_VERSION = 4


class ManagedObject(NamedTuple):
    """An infrastructure object in a state, identified by resource type and ID."""

    type: str
    id: str


@dataclass(frozen=True, slots=True)
class StateSummary:
    """A summary of one Terraform state file.

    Attributes:
        lineage, serial: Terraform's ID and change counter of the state.
        digest: The SHA-256 of the file.
        prints: A short hash (fingerprint) of each output and resource, by name.
        addresses: The addresses of the managed resources, without instance indexes.
        things: The type and ID of each managed object.
        size: The number of managed resource instances.
        reads: Whether the state contains a data source.

    """

    lineage: str
    serial: int
    digest: str
    prints: Mapping[str, str] = field(repr=False)
    addresses: frozenset[str] = field(repr=False)
    things: frozenset[ManagedObject] = field(repr=False)
    size: int = 0
    reads: bool = False

    @property
    def empty(self) -> bool:
        """Whether the state has no managed resources."""
        return not self.addresses

    def changes(self, before: Mapping[str, Any]) -> list[str]:
        """Return the names, never the values, of the parts that differ from an earlier state's fingerprints."""
        now = self.recorded()
        differences = [f"its {key}" for key in ("lineage", "serial") if now[key] != before[key]]
        names = sorted(self.prints.keys() | before["prints"].keys())
        differences += [name for name in names if self.prints.get(name) != before["prints"].get(name)]
        return differences or (["its bytes"] if now["digest"] != before["digest"] else [])

    def recorded(self) -> dict[str, Any]:
        """The fingerprints, for the journal."""
        return {
            "lineage": self.lineage,
            "serial": self.serial,
            "digest": self.digest,
            "prints": dict(self.prints),
        }


EMPTY_STATE = StateSummary("", 0, "", {}, frozenset(), frozenset())
"""The state of a layer that was never applied."""


@dataclass(frozen=True, slots=True)
class Layer:
    """A layer with the real paths of its folder and of its state file."""

    spec: RebuildLayer
    folder: Path
    state_file: Path

    @property
    def name(self) -> str:
        """The layer's name in the inventory."""
        return self.spec.name

    def state(self) -> StateSummary:
        """Read the state. Raises UserError if it is not a plain state of version 4."""
        return read(self.state_file)

    @property
    def refreshes(self) -> bool:
        """Whether the layer's destroy plan needs a refresh.

        By default it does if the state has a data source. A data source may issue a new token on every plan, which
        invalidates the token stored by the last apply.
        """
        return self.state().reads if self.spec.refresh is None else self.spec.refresh

    def is_locked(self) -> bool:
        """Whether a process holds the state lock. The lock info file is ignored because it may be stale."""
        try:
            with self.state_file.open("r+b") as file:
                fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except FileNotFoundError:
            return False
        except OSError:
            return True
        return False


def read(path: Path) -> StateSummary:
    """Read a state file, and register its sensitive outputs for redaction. A missing or empty file is `EMPTY_STATE`."""
    try:
        data = path.read_bytes()
    except FileNotFoundError:
        return EMPTY_STATE
    except OSError as error:
        raise UserError(f"{path} cannot be read: {error.strerror}", "correct its permissions") from error
    if not data.strip():
        return EMPTY_STATE
    try:
        return _parse_state(load_json(data), hashlib.sha256(data).hexdigest())
    except (AttributeError, KeyError, TypeError, ValueError) as error:
        # Omit the original error, which may quote a secret.
        raise UserError(
            f"{path} is not an unencrypted Terraform state of version {_VERSION}",
            "restore a valid state file; encrypted states are not supported",
        ) from error


def _parse_state(document: Mapping[str, Any], digest: str) -> StateSummary:
    if document["version"] != _VERSION:
        raise ValueError
    fingerprints: dict[str, str] = {}
    addresses: set[str] = set()
    managed_objects: set[ManagedObject] = set()
    for name, output in document["outputs"].items():
        value = json.dumps(output["value"], sort_keys=True)
        if output.get("sensitive") and isinstance(output["value"], str):
            Secret(f"output {name}", output["value"])
        fingerprints[f"output {name}"] = _fingerprint(value)
    for resource in document["resources"]:
        if resource["mode"] != "managed" or not resource["instances"]:
            continue
        module = f"{resource['module']}." if resource.get("module") else ""
        address = f"{module}{resource['type']}.{resource['name']}"
        addresses.add(address)
        fingerprints[address] = _fingerprint(json.dumps(resource["instances"], sort_keys=True))
        managed_objects |= {
            ManagedObject(resource["type"], str(instance["attributes"]["id"]))
            for instance in resource["instances"]
            if get_mapping(instance, "attributes").get("id") is not None
        }
    instance_count = sum(
        len(resource["instances"]) for resource in document["resources"] if resource["mode"] == "managed"
    )
    has_data_source = any(resource["mode"] == "data" for resource in document["resources"])
    fields = (fingerprints, frozenset(addresses), frozenset(managed_objects), instance_count, has_data_source)
    return StateSummary(document["lineage"], document["serial"], digest, *fields)


def _fingerprint(value: str) -> str:
    """Return a four-byte hash: enough to detect a change, too short to recover a value by brute force."""
    return hashlib.blake2s(value.encode(), digest_size=4, person=b"state").hexdigest()


def resolve(rebuild: Rebuild) -> tuple[Layer, ...]:
    """Return the layers with their paths resolved, in the inventory's order.

    Raises:
        UserError: a folder is missing or outside the checkout, a state is not local or not in the default workspace,
            or two layers share a folder, a state file or a lineage.

    """
    layers = tuple(_resolve_layer(rebuild.root.resolve(), spec) for spec in rebuild.layers)
    for first, second in combinations(layers, 2):
        if shared_part := _find_shared_part(first, second):
            raise UserError(
                f"the layers {first.name} and {second.name} have the same {shared_part}",
                "give each layer a folder and a state of its own; a copied state file keeps the original's lineage ID",
            )
    return layers


def _resolve_layer(root: Path, spec: RebuildLayer) -> Layer:
    folder = (root / spec.folder).resolve()
    if not folder.is_dir() or not folder.is_relative_to(root) or folder == root:
        raise UserError(
            f"the layer {spec.name} is at {folder}, which is not a folder below {root}",
            "correct its `folder` in the inventory",
        )
    workspace = _read_optional_text(folder / ".terraform/environment") or "default"
    if workspace != "default":
        raise UserError(
            f"the layer {spec.name} uses the workspace {workspace}",
            f"run `workspace select default` in {folder}: a rebuild acts on the default workspace only",
        )
    backend_record = _read_optional_text(folder / ".terraform/terraform.tfstate")
    backend = get_mapping(load_json(backend_record), "backend") if backend_record else {}
    if backend.get("type", "local") != "local":
        raise UserError(
            f"the state of the layer {spec.name} is in the backend {backend['type']}",
            "a rebuild supports local states only",
        )
    state_path = get_mapping(backend, "config").get("path") or "terraform.tfstate"
    return Layer(spec, folder, (folder / str(state_path)).resolve())


def _read_optional_text(path: Path) -> str:
    return path.read_text(encoding="utf-8").strip() if path.is_file() else ""


def _find_shared_part(first: Layer, second: Layer) -> str:
    if first.folder == second.folder:
        return "folder"
    if first.state_file == second.state_file or _is_same_file(first.state_file, second.state_file):
        return "state file"
    lineages = {first.state().lineage, second.state().lineage}
    return "lineage" if len(lineages) == 1 and lineages != {""} else ""


def _is_same_file(first: Path, second: Path) -> bool:
    return first.exists() and second.exists() and first.samefile(second)


def are_destroyed(layers: Iterable[Layer]) -> bool:
    """Return whether there are ephemeral layers, and none has resources. Raises UserError as `Layer.state`."""
    ephemeral = [layer for layer in layers if layer.spec.lifecycle == "ephemeral"]
    return bool(ephemeral) and all(layer.state().empty for layer in ephemeral)


def list_persistent_objects(layers: Iterable[Layer]) -> frozenset[ManagedObject]:
    """Return the objects managed by the persistent layers."""
    return frozenset(
        managed_object
        for layer in layers
        if layer.spec.lifecycle == "persistent"
        for managed_object in layer.state().things
    )
