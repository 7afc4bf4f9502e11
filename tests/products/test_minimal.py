"""The minimal lab: it can be rebuilt, and its three main scenarios fail under faults.

The reports are in reports/out/proof/minimal.
"""

import pytest

from clusterspec.faults.catalogue import discover
from tests.products.variant import VariantLab, red

LAB = VariantLab("minimal", anew=True, cluster="minimal-lab")
BOOTSTRAP, AXFR, SSO = "units-converge-without-help", "axfr-complete[the VPS]", "sso-admin[Gitea]"


@pytest.fixture(scope="module")
def inventory():
    yield LAB.command("inventory")
    LAB.command("down")


def test_the_bootstrap_profile_destroys_and_rebuilds_it(inventory):
    outcome = LAB.specification("bootstrap", "-m", "bootstrap", inventory=inventory)
    assert (outcome.code, red(outcome)) == (0, {}), outcome.end
    assert outcome.verdicts["destroy-leaves-no-trace"] == outcome.verdicts[BOOTSTRAP] == "pass"


@pytest.mark.parametrize(
    ("slug", "failing", "control"),
    [
        ("groups_claim_absent", SSO, AXFR),
        ("transfers_refused", AXFR, SSO),
        ("client_secret_differs", BOOTSTRAP, AXFR),
    ],
)
def test_a_fault_fails_its_scenario_and_no_other(inventory, slug, failing, control):
    fault = discover()[slug]
    outcome = LAB.specification(slug, only=(failing, control), faults=[fault], inventory=inventory)
    assert outcome.verdicts == {failing: "fail", control: "pass"}, outcome.end
    assert fault.cause in {cause["slug"] for cause in outcome.scenarios[failing]["diagnosis"]}, outcome.end
