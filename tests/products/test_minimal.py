"""The minimal lab: it can be rebuilt, and its three main scenarios fail under faults.

The reports are in reports/out/proof/minimal.
"""

import pytest

from clusterspec.lab.faults.catalogue import discover
from tests.products.variant import VariantLab, red, unnamed

LAB = VariantLab("minimal", anew=True, cluster="minimal-lab")
BOOTSTRAP, AXFR, SSO = "units-converge-without-help", "axfr-complete[the VPS]", "sso-admin[Gitea]"


@pytest.fixture(scope="module")
def inventory():
    yield LAB.command("inventory")
    LAB.command("down")


def test_bootstrap_profile_destroys_and_rebuilds_the_minimal_lab(inventory):
    outcome = LAB.specification("bootstrap", "-m", "bootstrap", inventory=inventory)
    assert (outcome.code, red(outcome)) == (0, {}), outcome.end
    assert outcome.verdicts["destroy-leaves-no-trace"] == outcome.verdicts[BOOTSTRAP] == "pass"
    assert outcome.verdicts[AXFR] == outcome.verdicts[SSO] == "pass"


@pytest.mark.parametrize(
    ("slug", "failing", "control", "cause"),
    [
        ("groups_claim_absent", SSO, AXFR, "groups-claim-absent"),
        ("transfers_refused", AXFR, SSO, "pdns-chart-config-ignored"),
        ("client_secret_differs", BOOTSTRAP, AXFR, "LoginNotCompleted"),
    ],
)
def test_a_fault_fails_its_scenario_but_not_the_control(inventory, slug, failing, control, cause):
    fault = discover()[slug]
    outcome = LAB.specification(slug, only=(failing, control), faults=[fault], inventory=inventory)
    assert outcome.verdicts == {failing: "fail", control: "pass"}, outcome.end
    diagnosis = outcome.scenarios[failing]["diagnosis"]
    assert cause in {entry["slug"] or entry["reason"] for entry in diagnosis}, outcome.end


def test_axfr_without_icmp_passes_only_with_mtu_probing(inventory):
    scenario, fault = "axfr-without-icmp", discover()["mtu_probing_disabled"]
    healthy = LAB.specification(scenario, only=[scenario], inventory=inventory)
    assert healthy.verdicts == {scenario: "pass"}, healthy.end
    broken = LAB.specification(fault.slug, only=(*fault.must_fail, AXFR), faults=[fault], inventory=inventory)
    assert broken.verdicts == {**dict.fromkeys(fault.must_fail, "fail"), AXFR: "pass"}, broken.end
    assert unnamed(broken, fault) == []
