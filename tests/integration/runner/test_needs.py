"""Whatever an inventory leaves out: it is refused, or each scenario is supported or unsupported by name."""

import copy
import json
import re
import tomllib
from collections.abc import Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any, get_args

import pytest

from clusterspec.target.inventory import InventoryErrors, ParsedInventory, as_existing_cluster, load, write
from clusterspec.target.inventory.grammar import (
    REQUIRED,
    KeyPath,
    get_table_keys,
    is_list,
    is_named,
    is_table,
    unwrap_type,
)
from clusterspec.target.inventory.load import validate_document
from clusterspec.target.inventory.needs import UnknownNeed, count_reasons, explain_first_unmet, parse_needs
from tests import warm
from tests.architecture.code import ROOT

Needs = Mapping[str, list[str]]


@pytest.fixture(scope="module")
def needs(tmp_path_factory: pytest.TempPathFactory) -> Needs:
    """What each scenario needs, by its id."""
    file = tmp_path_factory.mktemp("needs") / "needs.json"
    done = warm.run(["pytest", "-q", f"--needs={file}"], cwd=ROOT)
    assert done.returncode == 0, done.stdout[-2000:]
    return {name: one["needs"] for name, one in json.loads(file.read_text()).items()}


@pytest.fixture(scope="module")
def document(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Any]:
    """The lab's inventory, as that of an existing cluster: a lab may leave out less."""
    kubeconfig = tmp_path_factory.mktemp("lab") / "kubeconfig"
    kubeconfig.touch()
    lab = load(ROOT / "inventories/lab.toml")
    spaces = {name: f"lab-{name}" for name in lab.vantages}
    identity = "0c5a2f5e-6a2f-4a8e-9a4e-3c2f6d1b7e90"
    return tomllib.loads(
        write(as_existing_cluster(lab, kubeconfig=kubeconfig, identity=identity, namespaces=spaces))
    )


def optional(hint: Any, value: Any, place: KeyPath = ()) -> Iterator[KeyPath]:
    """The places of everything that a document may leave out, and of each item of a list of tables."""
    if is_table(hint):
        for name, key in get_table_keys(unwrap_type(hint)).items():
            if name in value:
                if key.default is not REQUIRED:
                    yield (*place, name)
                yield from optional(key.hint, value[name], (*place, name))
    elif is_named(hint) or (is_list(hint) and is_table(get_args(unwrap_type(hint))[0])):
        for name in value if is_named(hint) else range(len(value)):
            yield (*place, name)
            yield from optional(get_args(unwrap_type(hint))[-is_named(hint)], value[name], (*place, name))


def without(document: Any, place: KeyPath) -> dict[str, Any]:
    changed = copy.deepcopy(document)
    inner = changed
    for step in place[:-1]:
        inner = inner[step]
    del inner[place[-1]]
    return changed


def read(document: Mapping[str, Any], folder: Path) -> ParsedInventory | None:
    """The inventory; None if it is refused."""
    try:
        return validate_document(dict(document), folder / "inventory.toml")
    except InventoryErrors:
        return None


def test_omitted_inventory_key_is_refused_or_named_in_the_unmet_need(
    needs: Needs, document: Any, tmp_path: Path
) -> None:
    every = {each for one in needs.values() for each in one}
    whole = read(document, tmp_path)
    assert whole
    there = [each for each in sorted(every) if not explain_first_unmet(whole, [each])]
    named, mute = set[KeyPath](), list[tuple[KeyPath, str]]()
    for place in optional(ParsedInventory, document):
        if place[0] == "timeouts" or (smaller := read(without(document, place), tmp_path)) is None:
            continue
        # Any other error than LeftOut ends this test.
        for why in filter(None, (explain_first_unmet(smaller, [each]) for each in there)):
            named.add(place)
            words = {
                "nodes": "worker|control-plane node|nodes",
                "pools": "pools",
                "services": f"{place[-1]}|no service with|no website that needs a login",
                "node": "node|etcd_ca|backups|conventions",
                "vips": "vips",
                "routes": "routes",
            }.get(str(place[0]), str(place[-1]))
            if not re.search(words, why):
                mute.append((place, why))
    assert mute == []
    assert {("probe",), ("vantages", "internet"), ("services", "powerdns")} <= named
    assert {("credentials", "powerdns-api"), ("vantages", "vps", "address")} <= named


def test_small_cluster_is_unsupported_only_for_scenarios_that_need_more(
    needs: Needs, document: Any, tmp_path: Path
) -> None:
    kept = ("schema", "cluster", "node", "vips", "routes", "timeouts", "ingress", "probe")
    small = {
        **{name: document[name] for name in kept},
        "nodes": [document["nodes"][0], document["nodes"][-1]],
        "pools": [{"name": "all", "addresses": ["10.0.3.2-10.0.3.20"], "auto_assign": True}],
        "vantages": {"workstation": document["vantages"]["workstation"]},
        "credentials": {"kubeconfig": document["credentials"]["kubeconfig"]},
    }
    inventory = read(small, tmp_path)
    assert inventory
    said = {name: explain_first_unmet(inventory, each) for name, each in needs.items()}
    assert said["nodes-have-addresses"] == said["pools-as-planned"] == ""
    assert said["reserved-address-on-request"] == (
        "the inventory has no [[pools]] with auto_assign = false for vips.ingress"
    )
    assert said["quorum-lost"] == "the inventory has no third control-plane node"


def test_example_inventory_has_the_needed_credentials_and_a_removed_one_is_named(needs: Needs) -> None:
    example = load(ROOT / "inventories/example-live.toml")
    # A service that is only planned has no credential yet.
    unbuilt = {"planned-bazel-cache", "planned-bazel-cache-strangers", "planned-syncthing"}
    assert {
        name for name, each in needs.items() if "[credentials." in explain_first_unmet(example, each)
    } == unbuilt
    fewer = {name: each for name, each in example.credentials.items() if name != "sealing_certificate"}
    said = {explain_first_unmet(replace(example, credentials=fewer), each) for each in needs.values()}
    assert "the inventory has no [credentials.sealing_certificate]" in said


def test_etcd_needs_a_client_certificate_except_on_talos(needs: Needs) -> None:
    talos, other = (load(ROOT / f"inventories/{name}.toml") for name in ("example-live", "lab"))
    need = needs["etcd-members-healthy"]
    assert explain_first_unmet(talos, need) == ""
    assert explain_first_unmet(other, need) == "the inventory has no [credentials.etcd_ca]"


def test_only_public_access_scenarios_need_an_internet_vantage_point(needs: Needs) -> None:
    example = load(ROOT / "inventories/example-live.toml")
    assert "internet" not in example.vantages
    said = {name: explain_first_unmet(example, each) for name, each in needs.items()}
    assert {name for name, why in said.items() if "[vantages.internet]" in why} == {
        "api-vip-unreachable-from-internet",
        "axfr-from-vps-refused[the public internet]",
        "planned-pulls-without-upstream",
        "primary-unreachable-from-internet",
        "vps-route-over-tailnet",
    }


def test_kubeconfig_only_inventory_supports_basic_scenarios_and_names_unmet_needs(
    needs: Needs, document: Any, tmp_path: Path
) -> None:
    least = {
        "schema": 1,
        "cluster": {"name": "home", "kubeconfig": "kubeconfig"},
        "credentials": {"kubeconfig": document["credentials"]["kubeconfig"]},
    }
    inventory = read(least, tmp_path)
    assert inventory
    said = {
        name: explain_first_unmet(inventory, each).removeprefix("the inventory has no ")
        for name, each in needs.items()
    }
    assert said["none-out-of-memory"] == said["nodes-without-pressure"] == ""
    assert said["nodes-ready"] == "[[nodes]]"
    assert said["pools-as-planned"] == "[[pools]]"
    assert said["api-answers[its VIP]"] == "[vips]"
    assert said["secret-stores-ready"] == "[services.external-secrets]"
    assert explain_first_unmet(inventory, ["backups"]) == "the inventory has no [backups]"
    assert explain_first_unmet(inventory, ["routes"]) == "the inventory has no [routes]"


@pytest.mark.parametrize(
    ("need", "why"),
    [
        ("dns", ""),
        ("services.gitea.host", ""),
        ("workers=2", ""),
        ("services.wiki.host", "the inventory has no [services.wiki]"),
        ("services.coredns.host", "the inventory has no host in [services.coredns]"),
        ("cluster.idle_workloads", "the inventory has no cluster.idle_workloads"),
        ("capabilities.blackout", "capabilities.blackout is false in the inventory"),
        ("repository.path", "the inventory has no [repository]"),
        ("workers=3", "the inventory has no third worker"),
        ("etcd-members=5", "the inventory has no set of exactly 5 control-plane nodes"),
    ],
)
def test_unmet_need_is_explained_and_a_met_need_is_not(need: str, why: str) -> None:
    assert (
        explain_first_unmet(load(ROOT / "inventories/lab.toml"), parse_needs([f"needs:{need}", "smoke"]))
        == why
    )


def test_placeholder_in_a_needs_tag_is_replaced_by_the_row_value() -> None:
    assert parse_needs(["needs:acme", "needs:accounts=<party>"], {"party": "Gitea"}) == (
        "accounts=gitea",
        "acme",
    )


@pytest.mark.parametrize(
    ("need", "hint"),
    [
        ("dsn", "did you mean @needs:dns?"),
        ("vips.ingres", "did you mean @needs:vips.ingress?"),
        ("vantages.moon", "vantages is followed by one of workstation, vps, internet"),
        ("workers=two", "workers= is followed by a number from 1 to 1000"),
        ("workers", "workers= is followed by a number"),
        ("workers=0", "a number from 1"),
        ("application=<nothing>", "application= is followed by one of the names in [relying_parties]"),
        ("dns.refresh.soon", "dns.refresh has no such key"),
        ("services.", "services has no such key"),
        ("dns=1", "did you mean @needs:dns?"),
    ],
)
def test_an_unknown_need_is_refused_with_a_hint(need: str, hint: str) -> None:
    with pytest.raises(
        UnknownNeed, match=f"the tag @needs:{re.escape(need)} is not known; .*{re.escape(hint)}"
    ):
        parse_needs([f"needs:{need}"])


def test_missing_inventory_sections_are_merged_into_one_reason() -> None:
    reasons = ["the inventory has no [vips].", *["the inventory has no [dns].", "it is dark."] * 2]
    assert count_reasons(reasons) == [("the inventory has no [dns], [vips].", 3), ("it is dark.", 2)]
