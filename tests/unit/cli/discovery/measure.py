"""How much of a draft is right, compared with what the owner of the cluster would write.

    python -m tests.unit.cli.discovery.measure DRAFT.toml

compares the draft of a running lab with inventories/lab.toml.
"""

import sys
import tomllib
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, get_args

from clusterspec.cli.discovery.cluster import Cluster, add_secret_keys
from clusterspec.cli.discovery.draft import DiscoverySources, collect_facts, render_draft
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.target.inventory import ParsedInventory, load
from clusterspec.target.inventory.grammar import (
    REQUIRED,
    Key,
    get_table_keys,
    get_type_adapter,
    is_list,
    is_named,
    is_table,
    unwrap_type,
)
from clusterspec.target.inventory.load import validate_document
from tests.architecture.code import ROOT

LAB = ROOT / "inventories/lab.toml"
CHOSEN = (
    *("cluster.context", "cluster.planned", "gitops.url", "timeouts", "capabilities", "nightly"),
    *("alerts.test_receiver", "alerts.inbox", "cluster.conventions", "out_of_reach"),
)
"""What the owner chooses, and no cluster shows."""


@dataclass(frozen=True)
class Measure:
    """The keys whose value differs from the default. wrong: (drafted, true); None for the default."""

    right: tuple[str, ...]
    wrong: dict[str, tuple[Any, Any]]
    missing: tuple[str, ...]

    @property
    def keys(self) -> int:
        """How many keys the truth has."""
        return len(self.right) + len(self.missing) + sum(true is not None for _, true in self.wrong.values())

    @property
    def shares(self) -> tuple[float, float]:
        """The shares of right and of wrong keys."""
        return len(self.right) / self.keys, len(self.wrong) / self.keys

    def __str__(self) -> str:
        right, wrong = self.shares
        lines = [f"{right:.1%} of {self.keys} keys are right, {wrong:.1%} wrong"]
        lines += [f"  wrong: {key} = {drafted}, not {true}" for key, (drafted, true) in self.wrong.items()]
        return "\n".join([*lines, f"  missing: {', '.join(self.missing)}"])


def confirmed(sources: DiscoverySources) -> ParsedInventory:
    """Return the draft as it is once its owner has confirmed every guess."""
    api = Api(sources.kubeconfig, sources.workstation)
    facts = collect_facts(sources, add_secret_keys(Cluster.of(api), api), [])
    sure = [replace(fact, guess=False) for fact in sorted(facts, key=lambda fact: fact.guess)]
    return validate_document(tomllib.loads(render_draft(sure, sources.path).text), sources.path)


def measure(draft: ParsedInventory, truth: ParsedInventory) -> Measure:
    """Compare a draft with the truth."""
    found, true = differing(draft), differing(truth)
    return Measure(
        tuple(key for key, value in true.items() if found.get(key) == value),
        {key: (value, true.get(key)) for key, value in found.items() if true.get(key) != value},
        tuple(sorted(true.keys() - found.keys())),
    )


def differing(inventory: ParsedInventory) -> dict[str, Any]:
    """Return each key whose value differs from its default, but for those that the owner chooses."""
    document = get_type_adapter(ParsedInventory).dump_python(inventory, mode="json", exclude_none=True)
    return {key: value for key, value in _flat(ParsedInventory, document) if not key.startswith(CHOSEN)}


def _flat(hint: Any, value: Any, place: str = "") -> Iterator[tuple[str, Any]]:
    if is_table(hint):
        for name, key in get_table_keys(unwrap_type(hint)).items():
            if value.get(name) not in (None, _default(key)):
                yield from _flat(key.hint, value[name], f"{place}.{name}")
    elif is_named(hint):
        for name, each in value.items():
            yield from _flat(get_args(unwrap_type(hint))[1], each, f"{place}.{name}")
    elif is_list(hint) and value and isinstance(value[0], dict):
        for each in value:
            yield from _flat(get_args(unwrap_type(hint))[0], each, f"{place}.{each['name']}")
    else:
        yield place.removeprefix("."), value


def _default(key: Key) -> Any:
    if key.default is REQUIRED:
        return None
    return get_type_adapter(key.hint).dump_python(key.default, mode="json", exclude_none=True)


def truth(lab: dict[str, Any], *, identity: str, kubeconfig: Path, context: str = "it") -> dict[str, Any]:
    """The lab's inventory as the owner of an existing cluster would write it, by hand and in full."""
    lab["cluster"] |= {
        "provider": "existing",
        "identity": identity,
        "kubeconfig": "kubeconfig",
        "context": context,
    }
    there = lab["vantages"]["vps"]
    reached = {"kind": "ssh", "host": "vps.example", "user": "root"}
    lab["vantages"] = {
        "workstation": {"kind": "local"},
        "vps": {**reached, "address": there["address"], "tailnet_address": there["tailnet_address"]},
    }
    lab["capabilities"] = {}
    lab["credentials"]["kubeconfig"] = {"file": str(kubeconfig)}
    # The lab has no Harbor, and its faults do not need the names of these workloads.
    del lab["services"]["harbor"]
    lab["services"]["matrix"]["workload"] = "synapse"
    lab["services"]["test-app"]["workload"] = "test-web-server"
    return lab


def main(file: str) -> None:
    """Compare the draft of a running lab."""
    draft = load(Path(file))
    kubeconfig = draft.credentials["kubeconfig"].file or Path()
    whole = truth(
        tomllib.loads(LAB.read_text()),
        identity=str(draft.cluster.identity),
        kubeconfig=kubeconfig,
        context=str(draft.cluster.context),
    )
    if draft.probe:
        whole["probe"]["image"] = draft.probe.image  # the inventory has its short name
    for key in ("host", "user"):
        if "vps" in draft.vantages:
            whole["vantages"]["vps"][key] = str(getattr(draft.vantages["vps"], key))
    sys.stdout.write(f"{measure(draft, validate_document(whole, Path(file)))}\n")


if __name__ == "__main__":
    main(sys.argv[1])
