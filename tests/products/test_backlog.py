"""The variant `backlog` of the lab: what its items have built passes, and each such scenario fails by a fault.

The reports are in reports/out/proof/backlog.
"""

from dataclasses import replace

import pytest

from clusterspec.core.suites import matches_selector
from clusterspec.lab.variants import composition
from clusterspec.target.inventory import load, roadmap
from tests.products.variant import VariantLab, red, unnamed
from tests.unit.lab.faults.test_catalogue import SCENARIOS

LAB = VariantLab("backlog")
WORDS = load(composition.compose_inventory(["backlog"])).cluster.built
BUILT = {str(name) for name in SCENARIOS if any(matches_selector(word, name) for word in WORDS)}
PROMISED = {
    word
    for line in roadmap.read(roadmap.BUILTIN_ROADMAP).lines
    if any(word.startswith("planned-") for word in line.scenarios)
    for word in (replace(line.roles, supporting=()).scenarios if line.roles else line.scenarios)
    if not any(matches_selector(word, name) and "bootstrap" in one.tags for name, one in SCENARIOS.items())
}
"""All that the planned lines need but a rebuild, so that the run's report counts them."""
AFTER_A_DESTROY = ("planned-no-orphaned-volume", "libsecret-has-sealing-key")
TOGETHER = (
    (
        *("syncthing_volume_removed", "activitywatch_login_removed", "bazel_cache_opened"),
        *("application_answers_removed", "vps_api_closed", "provider_api_closed", "short_refresh_lost"),
        *("website_source_suspended", "component_with_wrong_port", "collector_port_closed"),
        *("secret_refreshed_yearly", "one_cache_skipped", "sandbox_is_runc", "volume_orphaned"),
    ),
    (
        *("application_logins_removed", "bazel_cache_limited", "drive_deletions_followed"),
        *("media_volumes_removed", "website_stays_on_vps", "secret_not_from_vault"),
        *("hook_ignores_violations", "keys_replaced_always", "lint_rules_disabled", "keyring_has_other_key"),
    ),
    ("tunnel_names_leaked", "database_keeps_password", "one_cache_distrusted", "headscale_on_its_own_port"),
    ("tunnel_bypassed", "application_keeps_password", "upstream_registries_down", "secret_created_manually"),
)
"""Faults that share a run: each breaks another host or program."""


@pytest.fixture(scope="module", autouse=True)
def _built():
    with LAB.built():
        yield


def test_all_implemented_backlog_scenarios_pass():
    outcome = LAB.specification(
        "healthy", "-n3", only=("planned", "libsecret-has-sealing-key", *sorted(PROMISED))
    )
    assert red(outcome) == {}
    assert {name for name, verdict in outcome.verdicts.items() if verdict == "pass"} >= BUILT
    passing = {name for name, one in outcome.scenarios.items() if one.get("planned_passes")}
    assert passing == set(), "an item has built these too"
    lines = outcome.results["roadmap"]["lines"]
    assert [line["state"] for line in lines if line["tested_against"] == "a canned response"] == [
        "not covered"
    ] * 10
    assert outcome.verdicts["libsecret-has-sealing-key"] == "pass"
    assert outcome.results["roadmap"]["tested_against"]["an unidentified product"] == 0


@pytest.mark.parametrize("faults", LAB.batches(TOGETHER), ids=lambda faults: faults[0].slug)
def test_each_fault_fails_its_scenarios_and_is_reported_with_its_object(faults):
    scenarios = [name for fault in faults for name in fault.must_fail]
    outcome = LAB.specification(faults[0].slug, "-n4", only=scenarios, faults=faults)
    assert outcome.verdicts == dict.fromkeys(scenarios, "fail")
    assert unnamed(outcome, *faults) == []


def test_a_destroy_leaves_no_volume_and_the_keyring_outlives_it():
    """The destroy removes the volumes of the first cluster, so each one afterwards belongs to the second."""
    inventory = composition.compose_inventory(["backlog"])
    rebuilt = LAB.specification(
        "rebuilt", only=("destroy-leaves-no-trace", *AFTER_A_DESTROY), inventory=inventory
    )
    assert rebuilt.verdicts == dict.fromkeys(("destroy-leaves-no-trace", *AFTER_A_DESTROY), "pass")
    states = {line["text"]: line["state"] for line in rebuilt.results["roadmap"]["lines"]}
    assert states["A destroy leaves no volume on the hypervisor"] == "holds"
    assert states["libsecret stores the sealing key"] == "holds"
