"""Valid and invalid inventories: the values, and every error."""

import dataclasses
from pathlib import Path

import pytest

from clusterspec.target.inventory import InventoryErrors, load
from tests.architecture.test_platform import OWN

HERE = Path(__file__).parent
ROOT = HERE.parents[3]
BAD = sorted((HERE / "bad").glob("*.toml"))
GOOD = [*sorted((HERE / "good").glob("*.toml")), *sorted((ROOT / "inventories").glob("*.toml"))]
# Pinned: with an empty glob every test below would pass.
BAD_FILES, GOOD_FILES = 74, 4
TOO_DEEP = "tables or lists that are nested too deeply (more than 32 levels)"


def test_all_sample_inventories_and_their_expected_errors_are_present() -> None:
    assert len(BAD) == BAD_FILES
    assert len(GOOD) == GOOD_FILES
    assert {each.stem for each in BAD} == {each.stem for each in (HERE / "bad").glob("*.expected")}


@pytest.mark.parametrize("path", BAD, ids=lambda path: path.stem)
def test_invalid_inventory_reports_all_its_errors(path: Path) -> None:
    with pytest.raises(InventoryErrors) as wrong:
        load(path)
    errors = str(wrong.value).replace(f"{path.parent}/", "")
    assert errors + "\n" == path.with_suffix(".expected").read_text()
    assert all(error.file == str(path) and error.allowed for error in wrong.value.errors)


@pytest.mark.parametrize("path", BAD, ids=lambda path: path.stem)
def test_no_error_message_contains_a_secret(path: Path) -> None:
    with pytest.raises(InventoryErrors) as wrong:
        load(path)
    assert "canary" not in str(wrong.value) + repr(wrong.value.errors)
    # pydantic's own error contains the value.
    assert (wrong.value.__cause__, wrong.value.__context__) == (None, None)


@pytest.mark.parametrize("path", GOOD, ids=lambda path: path.stem)
def test_valid_inventory_loads(path: Path) -> None:
    assert load(path).cluster.name


def test_missing_inventory_error_lists_the_inventories_in_the_folder() -> None:
    with pytest.raises(InventoryErrors) as wrong:
        load(HERE / "good" / "minimul.toml")
    (error,) = wrong.value.errors
    assert (error.found, error.allowed) == ("no such file", "minimal.toml, with_everything.toml")


def test_inventory_in_a_missing_folder_is_reported_as_missing(tmp_path: Path) -> None:
    with pytest.raises(
        InventoryErrors, match="found no such file; allowed: the path of a TOML file that exists"
    ):
        load(tmp_path / "nowhere" / "mine.toml")


def test_folder_is_rejected_as_an_inventory(tmp_path: Path) -> None:
    with pytest.raises(InventoryErrors, match="found a folder; allowed: an inventory"):
        load(tmp_path)


def test_inventory_that_is_not_utf8_is_rejected(tmp_path: Path) -> None:
    path = tmp_path / "latin.toml"
    path.write_bytes('name = "Müller"'.encode("latin-1"))
    with pytest.raises(InventoryErrors, match="found text that is not UTF-8"):
        load(path)


@pytest.mark.parametrize(
    ("content", "found"),
    [
        (b"#" * (2**20 + 1), "a file of 1.0 MiB, above the limit of 1 MiB"),
        (b"schema = 1\n# caf\xe9", "text that is not UTF-8 (at line 2)"),
        (b"schema = " + b"1" * 5000, "a number with too many digits"),
        (b"schema = " + b"[" * 5000 + b"]" * 5000, TOO_DEEP),
        (b"schema" + b".a" * 5000 + b" = 1", TOO_DEEP),
        (b"schema = 0x" + b"f" * 5000, "a huge number"),
    ],
    ids=["size", "latin-1", "digits", "lists", "tables", "hexadecimal"],
)
def test_oversized_or_unparsable_file_gets_a_short_error(tmp_path: Path, content: bytes, found: str) -> None:
    path = tmp_path / "odd.toml"
    path.write_bytes(content)
    with pytest.raises(InventoryErrors) as wrong:
        load(path)
    assert found in {each.found for each in wrong.value.errors}


def test_relative_paths_resolve_from_the_inventory_folder(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.chdir(tmp_path)
    inventory = load(HERE / "good" / "with_everything.toml")
    assert inventory.credentials["kubeconfig"].file == HERE / "good" / "files" / "kubeconfig"
    assert inventory.vantages["vps"].identity_file == HERE / "good" / "files" / "id_ed25519"


def test_lab_inventory_has_the_expected_addresses() -> None:
    lab = load(ROOT / "inventories" / "lab.toml")
    assert {node.name: str(node.address) for node in lab.nodes} == {
        "controlplane0": "10.0.1.1",
        "controlplane1": "10.0.1.2",
        "controlplane2": "10.0.1.3",
        "worker0": "10.0.2.1",
        "worker1": "10.0.2.2",
    }
    assert [node.name for node in lab.workers] == ["worker0", "worker1"]
    assert len(lab.controlplanes) == 3
    assert [str(vip) for vip in (lab.vips.api, lab.vips.ingress, lab.vips.dns)] == [
        "10.0.3.1",
        "10.0.3.2",
        "10.0.3.3",
    ]
    assert {pool.name: ([str(part) for part in pool.addresses], pool.auto_assign) for pool in lab.pools} == {
        "ingress-pool": (["10.0.3.2/32"], False),
        "dns-pool": (["10.0.3.3/32"], False),
        "services-pool": (["10.0.3.4-10.0.3.20"], True),
    }
    assert str(lab.routes.advertised) == "10.0.3.0/27"
    assert str(lab.lab.vps_tailnet) == "100.64.0.3"
    assert str(lab.lab.parent) == "203.0.113.20"
    assert lab.capabilities.granted() == {"rebuild", "power", "processes"}


def test_live_example_and_lab_share_addresses_pools_and_hostnames() -> None:
    live, lab = (load(ROOT / "inventories" / name) for name in ("example-live.toml", "lab.toml"))
    assert (live.nodes[:-1], live.vips, live.routes) == (lab.nodes, lab.vips, lab.routes)
    assert live.nodes[-1].name == "worker2"
    assert [each.name for each in live.pools] == [each.name for each in lab.pools]
    # The names that features use, and the host names; namespaces may differ.
    hosts = [{name: service.host for name, service in each.services.items()} for each in (live, lab)]
    hosts[1] = {name: host for name, host in hosts[1].items() if name not in OWN}
    assert {name: hosts[0][name] for name in hosts[1]} == hosts[1]
    # Only the lab needs a second class for volumes that move.
    assert (live.ingress, live.storage.class_name) == (lab.ingress, lab.storage.class_name)
    assert live.dns
    assert lab.dns
    assert (live.dns.nameservers, live.dns.parent) == (lab.dns.nameservers, lab.dns.parent)
    assert live.capabilities.granted() == frozenset()
    with pytest.raises(
        ValueError, match=r"does not describe a lab: vantages\.workstation\.address is missing"
    ):
        _ = live.lab


def test_acme_environment_setting_selects_the_chosen_and_the_other_server() -> None:
    acme = load(HERE / "good" / "with_everything.toml").acme
    assert acme
    assert (acme.chosen, acme.other) == (acme.staging, acme.production)
    turned = dataclasses.replace(acme, environment="production")
    assert (turned.chosen, turned.other) == (acme.production, acme.staging)
