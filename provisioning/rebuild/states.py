"""Reads the layers' Terraform state files, without running commands or writing anything.

Only local states are read: https://opentofu.org/docs/language/settings/backends/local/.
"""

from __future__ import annotations

import fcntl
import hashlib
import json
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from itertools import combinations
from pathlib import Path
from typing import Any, NamedTuple

from clusterspec.inventory.problem import Problem
from clusterspec.inventory.rebuild import Rebuild, RebuildLayer
from clusterspec.jsonobjects import part
from clusterspec.provisioning.secret import Secret

_VERSION = 4


class Thing(NamedTuple):
    """An infrastructure object in a state, identified by resource type and ID."""

    type: str
    id: str


@dataclass(frozen=True, slots=True)
class State:
    """One state file. digest: SHA-256 of its bytes. prints: fingerprints of its outputs and resources, by name.

    addresses: the managed resource addresses, without indexes. things: the managed objects.
    size: the number of managed resource instances. reads: whether the state has a data source.
    """

    lineage: str
    serial: int
    digest: str
    prints: Mapping[str, str] = field(repr=False)
    addresses: frozenset[str] = field(repr=False)
    things: frozenset[Thing] = field(repr=False)
    size: int = 0
    reads: bool = False

    @property
    def empty(self) -> bool:
        """Whether the state has no managed resources."""
        return not self.addresses

    def changes(self, before: Mapping[str, Any]) -> list[str]:
        """Return the names, never the values, of the parts that differ from an earlier state's fingerprints."""
        now = self.recorded()
        found = [f"its {key}" for key in ("lineage", "serial") if now[key] != before[key]]
        names = sorted(self.prints.keys() | before["prints"].keys())
        found += [name for name in names if self.prints.get(name) != before["prints"].get(name)]
        return found or (["its bytes"] if now["digest"] != before["digest"] else [])

    def recorded(self) -> dict[str, Any]:
        """The fingerprints, for the journal."""
        return {
            "lineage": self.lineage,
            "serial": self.serial,
            "digest": self.digest,
            "prints": dict(self.prints),
        }


NONE = State("", 0, "", {}, frozenset(), frozenset())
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

    def state(self) -> State:
        """Read the state. Raises Problem if it is not a plain state of version 4."""
        return read(self.state_file)

    @property
    def refreshes(self) -> bool:
        """Whether its destroy needs a refresh: any plan since the last apply may have replaced a token in its state."""
        return self.state().reads if self.spec.refresh is None else self.spec.refresh

    def busy(self) -> bool:
        """Whether a process holds the state lock. The lock info file is ignored because it may be stale."""
        try:
            with self.state_file.open("r+b") as file:
                fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except FileNotFoundError:
            return False
        except OSError:
            return True
        return False


def read(path: Path) -> State:
    """Read a state file; `NONE` if there is none. Its sensitive outputs become known to the redactors."""
    try:
        data = path.read_bytes()
    except FileNotFoundError:
        return NONE
    except OSError as error:
        raise Problem(f"{path} cannot be read: {error.strerror}", "correct its permissions") from error
    if not data.strip():
        return NONE
    try:
        return _state(json.loads(data), hashlib.sha256(data).hexdigest())
    except (AttributeError, KeyError, TypeError, ValueError) as error:
        # Omit the original error, which may quote a secret.
        raise Problem(
            f"{path} is not a plain state of version {_VERSION}",
            "repair it; encrypted states are not supported",
        ) from error


def _state(document: Mapping[str, Any], digest: str) -> State:
    if document["version"] != _VERSION:
        raise ValueError
    prints: dict[str, str] = {}
    addresses: set[str] = set()
    things: set[Thing] = set()
    for name, output in document["outputs"].items():
        value = json.dumps(output["value"], sort_keys=True)
        if output.get("sensitive") and isinstance(output["value"], str):
            Secret(f"output {name}", output["value"])
        prints[f"output {name}"] = _print(value)
    for resource in document["resources"]:
        if resource["mode"] != "managed" or not resource["instances"]:
            continue
        module = f"{resource['module']}." if resource.get("module") else ""
        address = f"{module}{resource['type']}.{resource['name']}"
        addresses.add(address)
        prints[address] = _print(json.dumps(resource["instances"], sort_keys=True))
        things |= {
            Thing(resource["type"], str(each["attributes"]["id"]))
            for each in resource["instances"]
            if part(each, "attributes").get("id") is not None
        }
    size = sum(len(each["instances"]) for each in document["resources"] if each["mode"] == "managed")
    reads = any(each["mode"] == "data" for each in document["resources"])
    found = (prints, frozenset(addresses), frozenset(things), size, reads)
    return State(document["lineage"], document["serial"], digest, *found)


def _print(value: str) -> str:
    """Return a four-byte hash: enough to detect a change, too short to recover a value by brute force."""
    return hashlib.blake2s(value.encode(), digest_size=4, person=b"state").hexdigest()


def resolve(rebuild: Rebuild) -> tuple[Layer, ...]:
    """Return the layers by their real paths, in the file's order.

    Raises:
        Problem: a folder is missing or outside of the root, a state is elsewhere, or two layers share a folder, a state
            file or a lineage.

    """
    layers = tuple(_resolved(rebuild.root.resolve(), spec) for spec in rebuild.layers)
    for one, other in combinations(layers, 2):
        if why := _shared(one, other):
            raise Problem(
                f"the layers {one.name} and {other.name} have the same {why}",
                "give each layer a folder and a state of its own; a state that was copied has the lineage of the first",
            )
    return layers


def _resolved(root: Path, spec: RebuildLayer) -> Layer:
    folder = (root / spec.folder).resolve()
    if not folder.is_dir() or not folder.is_relative_to(root) or folder == root:
        raise Problem(
            f"the layer {spec.name} is at {folder}, which is not a folder below {root}",
            "correct its `folder` in the inventory",
        )
    workspace = _text(folder / ".terraform/environment") or "default"
    if workspace != "default":
        raise Problem(
            f"the layer {spec.name} uses the workspace {workspace}",
            f"run `workspace select default` in {folder}: a rebuild acts on the default workspace only",
        )
    chosen = _text(folder / ".terraform/terraform.tfstate")
    backend = part(json.loads(chosen), "backend") if chosen else {}
    if backend.get("type", "local") != "local":
        raise Problem(
            f"the state of the layer {spec.name} is in the backend {backend['type']}",
            "a rebuild supports local states only",
        )
    named = part(backend, "config").get("path") or "terraform.tfstate"
    return Layer(spec, folder, (folder / str(named)).resolve())


def _text(path: Path) -> str:
    return path.read_text(encoding="utf-8").strip() if path.is_file() else ""


def _shared(one: Layer, other: Layer) -> str:
    if one.folder == other.folder:
        return "folder"
    if one.state_file == other.state_file or _same_file(one.state_file, other.state_file):
        return "state file"
    lineages = {one.state().lineage, other.state().lineage}
    return "lineage" if len(lineages) == 1 and lineages != {""} else ""


def _same_file(one: Path, other: Path) -> bool:
    return one.exists() and other.exists() and one.samefile(other)


def held(layers: Iterable[Layer]) -> frozenset[Thing]:
    """Return the objects managed by the persistent layers."""
    return frozenset(
        thing for layer in layers if layer.spec.lifecycle == "persistent" for thing in layer.state().things
    )
