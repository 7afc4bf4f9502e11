"""`verify` repeats the scenario of an open problem, even if the change does not affect it."""

import pytest

from clusterspec.verify import changes
from tests.collection.conftest import FEATURE, Suite


@pytest.mark.parametrize(("scenario_id", "files"), [("water-pot-3", ["pot.py"]), ("since-deleted", [])])
def test_also_select_adds_only_the_named_scenario(suite: Suite, scenario_id: str, files: list[str]):
    suite.add("water/kettle")
    suite.add("water/pot", FEATURE.replace("It is hot", "It is warm"))
    fingerprint = suite.root / "fingerprint"
    changes.save(changes.Fingerprint("2025-01-01T00:00:00Z"), fingerprint)
    no_change = [f"--touched={fingerprint}"] * 2
    output = suite.run("--collect-only", *no_change, f"--also-select={scenario_id}").stdout.str()
    assert [file for file in ("kettle.py", "pot.py") if file in output] == files
    assert f"{2 - len(files)} deselected" in output
