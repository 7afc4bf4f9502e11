"""The variant `backlog` of the lab: what its items have built passes, and each such scenario fails by a fault.

The reports are in reports/out/proof/backlog.
"""

import pytest

from clusterspec.inventory import load, roadmap
from clusterspec.provisioning.lab.variants import composition
from clusterspec.suites import selects
from tests.products.variant import VariantLab, red, unnamed
from tests.unit.faults.test_catalogue import SCENARIOS

LAB = VariantLab("backlog")
WORDS = load(composition.inventory(["backlog"])).cluster.built
BUILT = {str(name) for name in SCENARIOS if any(selects(word, name) for word in WORDS)}
PROMISED = {
    word
    for line in roadmap.read(roadmap.SHIPPED).lines
    if any(word.startswith("planned-") for word in line.scenarios)
    for word in line.scenarios
    if not any(selects(word, name) and "bootstrap" in one.tags for name, one in SCENARIOS.items())
}
"""All that the planned lines need but a rebuild, so that the run's report counts them."""


@pytest.fixture(scope="module", autouse=True)
def _built():
    with LAB.built():
        yield


def test_all_that_is_built_passes():
    outcome = LAB.specification("healthy", "-n3", only=("planned", *sorted(PROMISED)))
    assert red(outcome) == {}
    assert {name for name, verdict in outcome.verdicts.items() if verdict == "pass"} >= BUILT
    passing = {name for name, one in outcome.scenarios.items() if one.get("planned_passes")}
    assert passing == set(), "an item has built these too"


@pytest.mark.parametrize("fault", LAB.faults, ids=lambda fault: fault.slug)
def test_a_fault_is_named_with_its_object(fault):
    outcome = LAB.specification(fault.slug, only=fault.must_fail, faults=[fault])
    assert outcome.verdicts == dict.fromkeys(fault.must_fail, "fail")
    assert unnamed(outcome, fault) == []
