"""Serializes inventories, and derives an inventory that treats a running lab as an existing cluster."""

import dataclasses
import json
import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, cast

import tomli_w

from clusterspec.target.inventory.cluster import Capabilities, PowerCommands, VantageName
from clusterspec.target.inventory.grammar import get_type_adapter
from clusterspec.target.inventory.model import ParsedInventory
from clusterspec.target.inventory.services import Acme, Credential
from clusterspec.target.inventory.spellings import LEGACY_TIMEOUTS, TIMEOUTS

LAB_KUBECONFIG = "kubeconfig"
"""The name under `[credentials]` that `as_existing_cluster` gives to the lab's kubeconfig."""
_COMMAND_KEY_PATTERN = re.compile(
    r"rebuild\.(destroy|procedure|environment|check|residue\..+|sentinels\..+)", re.DOTALL
)


def write(inventory: ParsedInventory) -> str:
    """Serialize the inventory as TOML that loads to an equal value. Paths are absolute."""
    return tomli_w.dumps(
        get_type_adapter(ParsedInventory).dump_python(inventory, mode="json", exclude_none=True)
    )


def flatten_inventory(inventory: ParsedInventory) -> dict[str, str]:
    """Flatten the inventory to strings by dotted key, such as ``nodes.worker0.address``, for comparison."""
    values = get_type_adapter(ParsedInventory).dump_python(inventory, mode="json", exclude_none=True)
    # `[throwaway]` describes another cluster, and may hold test passwords.
    values.pop("throwaway", None)
    # Saved runs have this key, and a comparison with them must not show every timeout as changed.
    values[LEGACY_TIMEOUTS] = values.pop(TIMEOUTS)
    values_by_key = dict(_flatten(values))
    # Redact the commands, because these values appear in reports.
    if (rebuild := inventory.rebuild) and rebuild.destroy:
        for key in filter(_COMMAND_KEY_PATTERN.fullmatch, values_by_key):
            values_by_key[key] = rebuild.format_command(json.loads(values_by_key[key]))
    return values_by_key


def _flatten(value: Any, path: str = "") -> Iterator[tuple[str, str]]:
    """Yield dotted keys and values recursively. Tables in a list are identified by name."""
    match value:
        case dict():
            for key, child in cast("dict[str, Any]", value).items():
                yield from _flatten(child, f"{path}.{key}".lstrip("."))
        case [{"name": _}, *_] if not path.startswith("extra."):
            for child in cast("list[dict[str, Any]]", value):
                yield from _flatten(child, f"{path}.{child['name']}")
        case _:
            yield path, value if isinstance(value, str) else json.dumps(value)


def as_existing_cluster(
    lab: ParsedInventory,
    *,
    kubeconfig: Path,
    identity: str,
    namespaces: Mapping[VantageName, str] | Mapping[str, str],
    power: PowerCommands | None = None,
) -> ParsedInventory:
    """Return an inventory that describes the running lab as an existing cluster.

    With this inventory, scenarios can neither rebuild the lab nor stop its processes.

    `identity` becomes `cluster.identity`, which ties the inventory to this one cluster. `namespaces` holds the
    network namespace of each vantage point. As for any existing cluster, the user must confirm the use of `power`.
    """
    vantages = {
        name: dataclasses.replace(vantage, namespace=namespaces[name])
        for name, vantage in lab.vantages.items()
    }
    return dataclasses.replace(
        lab,
        cluster=dataclasses.replace(
            lab.cluster, provider="existing", identity=identity, kubeconfig=LAB_KUBECONFIG, variants=()
        ),
        credentials={**lab.credentials, LAB_KUBECONFIG: Credential(file=kubeconfig.absolute())},
        vantages=vantages,
        capabilities=Capabilities(power=power is not None),
        power=power,
    )


def with_acme_roots(acme: Acme | None, roots: Mapping[str, Path]) -> Acme | None:
    """Return a copy of `[acme]` with root certificate files set. `roots` is keyed by ACME environment."""
    if acme is None:
        return None
    environments = {
        name: dataclasses.replace(getattr(acme, name), roots=file) for name, file in roots.items()
    }
    return dataclasses.replace(acme, **environments)
