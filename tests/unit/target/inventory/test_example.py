"""`inventories/example-live.toml` is short, and has what the owner's first run depends on."""

import re
import tomllib

from clusterspec.core import paths, suites
from clusterspec.journeys.features.loading import load_tags_by_name
from clusterspec.target.inventory import InventoryErrors, load
from clusterspec.target.inventory.load import validate_document

FILE = paths.INVENTORIES / "example-live.toml"
EXAMPLE = load(FILE)


def places(table):
    for key, value in [*table.items()]:
        yield table, key
        if isinstance(value, dict):
            yield from places(value)


def test_example_inventory_has_no_redundant_key():
    document, needless = tomllib.loads(FILE.read_text()), []
    for table, key in places(document):
        value = table.pop(key)
        try:
            if validate_document(document, FILE) == EXAMPLE:
                needless.append(key)
        except InventoryErrors:
            pass
        table[key] = value
    assert needless == ["schema"]


def test_example_inventory_loads_with_all_optional_keys_uncommented(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    for layer in ("00-persistent-auth", "01-infrastructure", "02-services"):
        (tmp_path / "cluster/terraform" / layer).mkdir(parents=True)
    (tmp_path / "staging.pem").touch()
    text = re.sub(r"(?m)^# (\[[\w.\[]+\]+|\w+ = .*)$", r"\1", FILE.read_text())
    (tmp_path / "inventory.toml").write_text(text)
    found = load(tmp_path / "inventory.toml")
    assert found.public_roots == tmp_path / "staging.pem"
    assert len(found.rebuild.machines.ids) == len(found.nodes) == 6


def test_planned_selectors_match_scenarios_and_exclude_gitea_and_harbor():
    named = load_tags_by_name(paths.FEATURES, lambda: EXAMPLE)
    found = {
        word: [str(one) for one in named if suites.matches_selector(word, one)]
        for word in EXAMPLE.cluster.planned
    }
    assert [word for word, ids in found.items() if not ids] == []
    planned = {each for ids in found.values() for each in ids}
    assert {"snapshot-age[etcd]", "new-image-through-cache", "sso-user[Matrix]"} <= planned
    assert [each for each in planned if "Gitea" in each or "Harbor" in each] == []


def test_example_warns_about_the_initially_failing_scenarios_and_omits_firecrawl():
    ids = {name.id for name in load_tags_by_name(paths.FEATURES, lambda: EXAMPLE)}
    warnings = " ".join(re.findall(r"(?m)^# Expect .*", FILE.read_text()))
    named = set(re.findall(r"`([a-z-]+)`", warnings))
    assert named == ids & {"targets-up", "monitors-select", "no-critical-alert", "alerts-routed"} != set()
    assert "firecrawl" not in EXAMPLE.services
