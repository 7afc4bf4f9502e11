"""No misspelt or misplaced key is dropped in silence. The slips are made from the schema, for every key."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any, get_args

import pytest

from clusterspec.target.inventory import InventoryErrors, ParsedInventory, load
from clusterspec.target.inventory.cluster import HEALTH_SETTING_KEYS
from clusterspec.target.inventory.grammar import (
    KeyPath,
    get_table_keys,
    is_list,
    is_named,
    is_table,
    list_keys_at,
    unwrap_type,
)
from clusterspec.target.inventory.kinds import Origin
from clusterspec.target.inventory.load import load_for_check
from clusterspec.target.inventory.read import find_key_errors, read
from tests.architecture.code import ROOT

PROMISE = 'data = "media/*"\nmax_age = "26h"\n'
OF_A_CHECK = {
    "ca_file": '"ca.pem"',
    "optional_nodes": '["laptop-*"]',
    "idle_workloads": '["games/minecraft"]',
    "operators": '["operators.toml"]',
    "disabled_rules": '["NoNodeAffinity"]',
    "promised_backups": '[{ data = "media/*", max_age = "26h" }]',
    "accepted": '[{ object = "Node a", finding = "*", reason = "old", expires = 2999-01-01 }]',
}


def tables(hint: Any = ParsedInventory, place: KeyPath = ()) -> Iterator[KeyPath]:
    """The place of each table with fixed keys."""
    kind = unwrap_type(hint)
    if is_table(kind):
        yield place
        for name, key in get_table_keys(kind).items():
            yield from tables(key.hint, (*place, name))
    elif is_list(kind):
        yield from tables(get_args(kind)[0], (*place, 0))
    elif is_named(kind):
        yield from tables(get_args(kind)[1], (*place, next(iter(list_keys_at(place)), "any")))


def document(place: KeyPath, value: Any) -> Any:
    for step in reversed(place):
        value = [value] if isinstance(step, int) else {step: value}
    return value


def misspelt(key: str) -> set[str]:
    middle = len(key) // 2
    return {
        key.removesuffix("s") if key.endswith("s") else f"{key}s",
        key[:middle] + key[middle + 1 :],
        key[: middle - 1] + key[middle] + key[middle - 1] + key[middle + 1 :],
        key.replace("_", "-"),
        key.replace("_", ""),
        key.upper(),
    }


TABLES = [*tables()]


def found(table: KeyPath, key: str) -> str:
    (finding,) = find_key_errors(document((*table, key), 1), Origin(Path()))
    assert finding.key.endswith(key)
    return finding.found


@pytest.mark.parametrize("table", TABLES, ids=lambda place: ".".join(map(str, place)))
def test_every_misspelt_key_is_refused_with_a_suggestion(table: KeyPath) -> None:
    known = {*list_keys_at(table), "timeouts"}
    for key in list_keys_at(table):
        for slip in misspelt(key) - known:
            said = found(table, slip)
            assert "did you mean" in said or len(key) <= 3, (key, slip, said)


def test_misplaced_key_is_rejected_and_a_unique_key_names_its_table() -> None:
    homes: dict[str, list[KeyPath]] = {}
    for table in TABLES:
        for key in list_keys_at(table):
            homes.setdefault(key, []).append(table)
    for key, own in homes.items():
        for table in {(), ("cluster",), ("accepted", 0), ("nightly",)} - {*own}:
            said = found(table, key)
            assert len(own) > 1 or key == "patience" or f'{key}"' in said, (table, key, said)


def test_run_rejects_a_misplaced_key_with_a_suggestion() -> None:
    findings = read({"schema": 1, "cluster": {"name": "a"}, "promised_backups": []}, Origin(Path()))[1]
    assert [each.found for each in findings] == ['an unknown key (did you mean "cluster.promised_backups"?)']


def said_by_a_check(folder: Path, text: str) -> tuple[bool, str]:
    """Whether the file is refused, and the error or the notes."""
    (file := folder / "inventory.toml").write_text(text)
    notes: list[str] = []
    try:
        load_for_check(file, note=notes.append)
    except InventoryErrors as errors:
        return True, str(errors)
    return False, "\n".join(notes)


@pytest.mark.parametrize("key", [*HEALTH_SETTING_KEYS, "accepted"])
def test_check_setting_in_any_other_table_is_reported(tmp_path: Path, key: str) -> None:
    heads = ["", "[[accepted]]", "[check]", "[[cluster.promised_backups]]", "[[cluster]]"]
    heads += (
        f"[[{name}]]" if is_list(each.hint) else f"[{name}]"
        for name, each in get_table_keys(ParsedInventory).items()
    )
    for head in {*heads, "[timeouts]"} - {"" if key == "accepted" else "[cluster]", "[schema]"}:
        refused, said = said_by_a_check(tmp_path, f"{head}\n{key} = {OF_A_CHECK[key]}\n")
        assert refused or (head == "[extra]" and key in said), head


@pytest.mark.parametrize(
    ("text", "said"),
    [
        (f"[[promised_backups]]\n{PROMISE}", '"cluster.promised_backups"'),
        (f"[[promised_backup]]\n{PROMISE}", '"cluster.promised_backups"'),
        (f"[[promises]]\n{PROMISE}", '"cluster.promised_backups"'),
        (f"[[backups.promised]]\n{PROMISE}", '"cluster.promised_backups"'),
        (f"[[clusters.promised_backups]]\n{PROMISE}", '"cluster"'),
        (f'[["cluster.promised_backups"]]\n{PROMISE}', '"cluster.promised_backups"'),
        (f"[[cluster.promised-backups]]\n{PROMISE}", '"promised_backups"'),
        (f"[cluster.promised_backups]\n{PROMISE}", "[[cluster.promised_backups]]"),
        (f"[[backups]]\n{PROMISE}", "backups: found a list"),
        ('[[operator]]\nname = "mine"\n', "in a separate file"),
        ('colour = "red"\n[cluster]\nname = "home"\n', "colour: found an unknown key"),
        ("schema = 2\n", "needs a newer clusterspec"),
    ],
)
def test_check_rejects_a_mistaken_key_with_a_suggestion(tmp_path: Path, text: str, said: str) -> None:
    refused, error = said_by_a_check(tmp_path, text)
    assert refused
    assert said in error


def test_unknown_keys_in_a_file_of_another_program_are_ignored_with_a_note(tmp_path: Path) -> None:
    refused, said = said_by_a_check(tmp_path, '[ungrouped.hosts.nuc]\nansible_user = "root"\n')
    assert (refused, said.partition(": ")[2]) == (False, "ignoring unknown keys: ungrouped")


def test_check_ignores_files_and_values_that_only_a_run_needs(tmp_path: Path) -> None:
    text = '[cluster]\nname = "home"\n[credentials.a]\nfile = "absent"\n[dns]\n[expected]\nconformance = 3\n'
    assert said_by_a_check(tmp_path, text) == (False, "")


@pytest.mark.parametrize("file", sorted((ROOT / "inventories").glob("*.toml")), ids=lambda file: file.name)
def test_check_loads_the_shipped_inventories(file: Path) -> None:
    assert load_for_check(file, note=pytest.fail).accepted == load(file, destroyed=True).accepted
