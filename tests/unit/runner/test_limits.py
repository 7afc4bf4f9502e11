"""What the report says that a green run does not prove."""

import tomllib
from dataclasses import replace
from pathlib import Path

from clusterspec.probes.vantage import LocalVantage
from clusterspec.runner.evidence import limits
from clusterspec.target.inventory import load
from clusterspec.target.target import Target
from tests.architecture.code import ROOT
from tests.products.applications import versions

EVERYTHING = load(ROOT / "tests/unit/target/inventory/good/with_everything.toml")


def test_products_are_grouped_by_how_they_were_tested() -> None:
    lab, alone, recorded = limits.describe_provider_limits("existing", ROOT)
    assert "gitea 1.25" in lab
    assert "kubernetes 1.34" in lab
    assert "gitea 1.24" in alone
    assert "authentik 2025.10" in recorded
    assert "authentik" not in lab


def test_tested_versions_file_matches_the_product_tests() -> None:
    pinned = tomllib.loads((ROOT / "tests/products/pins.toml").read_text())
    helpers = {
        "talos",
        "containerd",
        "seaweedfs",
        "redis",
    }  # an API of ours, a part of machined's node, a server for nights, a part of Argo CD
    alone = [each for each in (*pinned["go"], *pinned["conda"]) if each["name"] not in helpers]
    recorded = [tomllib.loads(file.read_text()) for file in (ROOT / "tests/recorded").glob("*.toml")]
    assert tomllib.loads(limits.TESTED_VERSIONS_FILE.read_text()) == {
        "alone": {each["name"]: each["version"].removeprefix("v") for each in alone}
        | versions.read_versions(),
        "recorded": {each["product"]: each["version"] for each in recorded},
    }


def test_lab_limitations_mention_the_shared_kernel(tmp_path: Path) -> None:
    own, *_ = limits.describe_provider_limits("lab", tmp_path)
    assert "share this machine's kernel" in own


def test_missing_internet_vantage_point_is_reported_as_a_limitation() -> None:
    spaces = {name: each for name, each in EVERYTHING.vantages.items() if name != "internet"}
    place = "the operator's workstation instead of the public internet"
    inside = replace(EVERYTHING, vantages=spaces)
    target = Target("it", "existing", inside, Path("/kubeconfig"), "uid", {"internet": LocalVantage(place)})
    (said,) = limits.describe_vantage_limits(target)
    assert said.endswith(f"requested from {place}.")
    assert limits.describe_vantage_limits(replace(target, inventory=EVERYTHING)) == ()
