"""The suites in examples/ are short, pass the lint with their own settings, and need no Python."""

import shutil
import subprocess

import pytest

from clusterspec.core import paths, suites
from clusterspec.journeys.shared.sentences import INVENTORY_REFERENCE, get_inventory_value
from clusterspec.lab.variants import composition
from clusterspec.target.inventory import load

EXAMPLES = paths.ROOT / "examples"
FEATURES = sorted(EXAMPLES.glob("*/features/*.feature"))


def collect(folder, *options):
    command = [*suites.pytest_command(), "--collect-only", "-q", *options]
    process = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    assert process.returncode == 0, process.stdout + process.stderr
    return process.stdout


@pytest.mark.parametrize("feature", FEATURES, ids=lambda feature: feature.stem)
def test_an_example_is_short_and_its_settings_are_complete(feature, tmp_path):
    text, inventory = feature.read_text(), tmp_path / suites.INVENTORY
    assert len(text.splitlines()) <= (40 if "@canary" in text else 30)
    inventory.write_text(paths.LAB_INVENTORY.read_text() + (feature.parents[1] / "settings.toml").read_text())
    for key in set(INVENTORY_REFERENCE.findall(text)):
        assert get_inventory_value(
            load(inventory), f"{key}.environment" if key.startswith("credentials.") else key
        )


def test_all_examples_can_be_copied_into_one_suite(tmp_path):
    shutil.copy(EXAMPLES / "gitea/conftest.py", tmp_path)
    for feature in FEATURES:
        shutil.copytree(feature.parent, tmp_path / "features", dirs_exist_ok=True)
    files = (paths.LAB_INVENTORY, *EXAMPLES.glob("*/settings.toml"))
    (tmp_path / suites.INVENTORY).write_text("".join(file.read_text() for file in files))
    scenario_count = sum(feature.read_text().count("@id:") for feature in FEATURES)
    assert collect(tmp_path, "--suite=.", "features").count(".feature::") == scenario_count >= 13


def test_the_minimal_lab_supports_the_gitea_example(tmp_path, monkeypatch):
    monkeypatch.setenv("CLUSTERSPEC_CACHE", str(tmp_path))
    inventory = load(composition.compose_inventory(["minimal"]))
    assert get_inventory_value(inventory, "users.alice.username") == "alice"
    assert get_inventory_value(inventory, "extra.git.url") == f"https://{inventory.services['gitea'].host}"
    assert inventory.users["alice"].hosts == (inventory.services["identity"].host,)
    output = collect(tmp_path, "--variant=minimal", f"--suite={EXAMPLES / 'gitea'}", "--scenario=gitea")
    assert "features/gitea.feature::" in output
