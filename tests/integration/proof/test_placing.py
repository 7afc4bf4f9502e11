"""What a change of this checkout selects."""

import pytest

from tests.proof.batches import VARIABLE
from tests.proof.changed import select
from tests.proof.diff import Change
from tests.proof.placing import MATRIX, Placing
from tests.unit.faults.test_catalogue import FAULTS, ROOT


@pytest.fixture(scope="module")
def placing():
    return Placing()


def _changed(placing, path, now="", was=""):
    """Return the selection if a file had another text in place of one that it has now."""
    text = (ROOT / path).read_text() if (ROOT / path).exists() else ""
    assert now in text
    return select([Change(path, text.replace(now, was, 1), text)], placing)


def _variants(selection):
    return {path.removeprefix("tests/products/test_").removesuffix(".py") for path in selection.tests}


def test_documents_comments_and_other_tests_select_nothing(placing):
    probe = (ROOT / "clusterspec/probes/waiting.py").read_text()
    found = select(
        [
            *(
                Change(path, "old", "new")
                for path in ("README.md", "docs/report.png", "inventories/README.md")
            ),
            Change("tests/unit/faults/test_batches.py", "", "new = 1"),
            Change("tests/unit/diagnosis/recordings/gone.json", "{}", None),
            Change("clusterspec/probes/waiting.py", f"# Why.\n{probe}", probe),
        ],
        placing,
    )
    assert list(found.lines())[-1] == "selected: nothing"
    assert list(found.commands()) == []


@pytest.mark.parametrize(
    "change",
    [
        Change("unheard/of.txt", None, ""),
        Change("platform/k8s/README.md", "", "new"),
        Change("requirements.lock", "", "new"),
        Change("clusterspec/probes/waiting.py", "def (", ""),
        Change("clusterspec/faults/injection.py", "SYMPTOM_TIMEOUTS = 1", "SYMPTOM_TIMEOUTS = 2"),
        Change("tests/proof/choosing.py", "LONGEST = 1", "LONGEST = 2"),
        Change("provisioning/lab/units/layer_01_infrastructure/backup_store.py", "UNIT = 1", ""),
        Change("fixtures/gone.py", "def pytest_configure(): ...", None),
        Change("features/dns/gone.feature", "Feature: Gone", None),
        Change("clusterspec/faults/catalogue/names.py", "GONE = Fault()", ""),
        Change("provisioning/lab/variants/untested/variant.toml", None, ""),
    ],
    ids=lambda change: change.path,
)
def test_a_change_that_cannot_be_mapped_selects_all_tests(placing, change):
    (own, environment), (variants, _) = select([change], placing).commands()
    assert environment == {VARIABLE: "all"}
    assert {MATRIX, "tests/proof/test_blinding.py"} <= set(own)
    assert {"tests/products/test_cilium.py", "tests/products/test_nightly.py"} <= set(variants)


def test_a_fault_selects_itself_and_says_why(placing):
    found = _changed(placing, "clusterspec/faults/catalogue/names.py", "10800", "1")
    assert list(found.lines())[1] == "  REFRESH_OF_THREE_HOURS: refresh_of_three_hours"
    ((words, environment),) = found.commands()
    assert (words[-1], environment) == (MATRIX, {VARIABLE: "refresh_of_three_hours"})


def test_a_changed_fault_kind_selects_its_faults(placing):
    found = select(
        [Change("clusterspec/faults/kinds/zones.py", "SerialReset = 1", "SerialReset = 2")], placing
    )
    assert (found.is_all, found.faults) == (False, ["serial_backwards"])


@pytest.mark.parametrize(
    "change",
    [
        Change("features/networking/traffic.feature", "", "new"),
        Change("steps/networking/traffic.py", "", "print()"),
        Change("inventories/lab.pins", "", "large-answers-cross-nodes: run\npods-reach-outside: run"),
    ],
    ids=lambda change: change.path,
)
def test_scenarios_select_the_faults_that_turn_them_red(placing, change):
    found = select([change], placing)
    assert found.faults == ["large_pod_packets_lost", "pods_not_masqueraded", "wildcard_searched"]


def test_a_feature_that_every_fault_checks_selects_all_lab_faults(placing):
    found = _changed(placing, "features/secrets/sealing_key.feature")
    assert found.faults == [slug for slug, fault in FAULTS.items() if not fault.variant]


def test_a_rule_selects_the_faults_with_its_cause(placing):
    found = _changed(placing, "clusterspec/health/references/missing.py", '"KeyNotFound"', '"Other"')
    assert "next_pod_lacks_key" in found.faults
    assert "glue_missing" not in found.faults


@pytest.mark.parametrize(
    ("path", "reason"),
    [
        ("clusterspec/findings/rules.py", "QuotaNearlyFull"),
        ("clusterspec/probes/pki/accounts.py", "AccountNotRegistered"),
    ],
)
def test_a_shared_rule_or_probe_rule_selects_the_faults_with_its_cause(placing, path, reason):
    found = _changed(placing, path, f'"{reason}"', '"Other"')
    assert {slug for slug, fault in FAULTS.items() if fault.cause == reason} <= set(found.faults)
    assert "client_public" not in found.faults


def test_the_rule_of_a_step_selects_the_faults_of_its_scenarios(placing):
    found = _changed(placing, "steps/networking/rules.py", '"UnplannedHostPublic"', '"Other"')
    assert found.faults
    assert "client_public" not in found.faults


def test_a_collector_selects_the_faults_of_the_known_issues_that_read_it(placing):
    found = _changed(placing, "clusterspec/diagnosis/chapters/storage.py", '"classes": ', '"other": ')
    assert "second_default_class" in found.faults


def test_a_known_issue_selects_the_faults_of_its_scenarios(placing):
    found = _changed(
        placing, "clusterspec/diagnosis/chapters/storage_issues.py", '"second-default-class"', '"other"'
    )
    assert "second_default_class" in found.faults
    assert "client_public" not in found.faults


@pytest.mark.parametrize(
    "change",
    [
        Change("provisioning/lab/variants/cilium/variant.toml", "", "new"),
        Change("provisioning/lab/variants/cilium/gone.py", "UNIT = 1", None),
        Change("tests/products/test_cilium.py", "", "print()"),
    ],
    ids=lambda change: change.path,
)
def test_a_changed_variant_file_selects_the_end_to_end_tests_of_that_variant(placing, change):
    found = select([change], placing)
    assert (found.is_all, found.faults, _variants(found)) == (False, [], {"cilium"})


def test_the_fault_of_a_variant_selects_that_variant(placing):
    slug = next(slug for slug, fault in FAULTS.items() if fault.variant == "cilium")
    found = _changed(placing, "clusterspec/faults/catalogue/cilium.py", f'"{slug}"', '"other"')
    assert (found.faults, _variants(found)) == ([], {"cilium"})


def test_a_subcommand_selects_the_tests_that_name_it(placing):
    found = select([Change("clusterspec/cli/nightly.py", "add = 1", "add = 2")], placing)
    assert (found.is_all, found.faults) == (False, [])
    assert "nightly_timer" in _variants(found)


def test_a_shared_step_selects_the_faults_of_its_scenarios(placing):
    found = select([Change("steps/vocabulary/restores.py", "backup_is_restored = 1", "")], placing)
    assert {"backup_of_empty_folder", "dump_cut_short"} <= set(found.faults)
    assert "client_public" not in found.faults


def test_a_changed_batch_selects_the_regrouped_faults(placing):
    found = select(
        [Change("tests/proof/batches.txt", "glue_missing\n\nlogin_missing", "# Why.\nglue_missing")], placing
    )
    assert found.faults == ["login_missing"]
