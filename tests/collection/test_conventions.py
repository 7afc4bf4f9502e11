"""Off the roadmap's platform, only the pins promise a convention, or something that the cluster may lack."""

import pytest

from tests.collection.conftest import FEATURE, INVENTORY, STEPS, Suite

KETTLE, POT = "water-kettle-3", "water-pot-3"
ANY_CLUSTER = """\
schema = 1
[cluster]
name = "home"
kubeconfig = "kubeconfig"
{said}
[credentials.kubeconfig]
environment = "KUBECONFIG"
"""
DRY = STEPS.replace("def kettle(target)", "def kettle(target, unsupported)").replace(
    "    return {", '    unsupported("there is no water")\n    return {'
)


@pytest.mark.parametrize(
    ("said", "pinned", "runs"),
    [
        ("", False, False),
        ("", True, True),
        ("conventions = false", True, False),
        ("conventions = true", False, True),
    ],
)
def test_pinned_platform_specific_check_runs_unless_the_inventory_disables_it(
    suite: Suite, said, pinned, runs
) -> None:
    suite.write("inventories/lab.toml", ANY_CLUSTER.format(said=said))
    suite.add("water/kettle", FEATURE.replace("@conformance", "@conformance @needs:conventions"))
    if pinned:
        suite.pin(f"{KETTLE}: run")
    assert suite.run("--pin").ret == 0
    supported = "run" if pinned else "unsupported not run yet"
    assert suite.pins[0].startswith(f"{KETTLE}: {supported if runs else 'unsupported it is a convention'}")


def test_an_unsupported_result_is_pinned_unless_the_scenario_is_already_pinned_to_run(suite: Suite) -> None:
    suite.write("inventories/lab.toml", INVENTORY.replace("[cluster]", "[cluster]\nconventions = false"))
    suite.add("water/kettle", steps=DRY)
    suite.add("water/pot")
    assert suite.run().ret == 0
    assert suite.run("--pin").ret == 0
    assert suite.pins == [f"{KETTLE}: unsupported as seen in a run: there is no water", f"{POT}: run"]

    suite.pin(f"{KETTLE}: run", f"{POT}: run")
    assert suite.run().ret == 1
    assert suite.run("--pin").ret == 0
    assert suite.pins == [f"{KETTLE}: run", f"{POT}: run"]


def test_only_scenarios_that_were_seen_to_run_are_required(suite: Suite) -> None:
    suite.write("inventories/lab.toml", INVENTORY.replace("[cluster]", "[cluster]\nconventions = false"))
    suite.add("water/kettle", steps=DRY)
    suite.add("water/pot")
    assert suite.run("steps/water/pot.py").ret == 0
    assert suite.run("--pin").ret == 0
    assert suite.pins == [f"{KETTLE}: unsupported not run yet", f"{POT}: run"]
    assert suite.run().ret == 0
    assert suite.run("steps/water/pot.py").ret == 0
    assert suite.run("--pin").ret == 0
    assert suite.pins == [f"{KETTLE}: unsupported as seen in a run: there is no water", f"{POT}: run"]


def test_a_scenario_that_has_become_supported_is_required_after_pinning_from_the_run(suite: Suite) -> None:
    suite.add("water/kettle")
    suite.pin(f"{KETTLE}: unsupported as seen in a run: there is no water")
    assert suite.run().ret == 0
    assert suite.run("--pin-from-run").ret == 0
    assert suite.pins == [f"{KETTLE}: run"]
