"""Tests that start programs; the related unit tests are in tests/unit/cli/test_reasons.py."""

import subprocess
import sys


def test_validating_finding_reasons_imports_no_steps_or_product_probes():
    program = """
import sys
from clusterspec.cli.user_settings import parse_disabled_rules
from clusterspec.core.findings import catalogue
parse_disabled_rules(["TargetDown", "LoginMissing", "PartiallyFailed"])
catalogue.find_rule("BuildFailed"), catalogue.find_rule("HealthCheckFailed"), catalogue.find_rule("NotFound")
print(*sys.modules)
"""
    loaded = subprocess.run(
        [sys.executable, "-c", program], capture_output=True, text=True, check=True
    ).stdout
    unneeded = (
        "clusterspec.steps",
        "clusterspec.probes.observability",
        "clusterspec.probes.nodes.talos_health",
    )
    assert "clusterspec.core.findings.rules" in loaded.split()
    assert [name for name in loaded.split() if name.startswith(unneeded)] == []


def test_the_modules_of_a_live_check_import_no_inventory_certificate_parser_or_dump_reader():
    program = "import sys, clusterspec.cli.workflows.live, clusterspec.verify.changes.fingerprints; print(*sys.modules)"
    loaded = subprocess.check_output([sys.executable, "-c", program], text=True).split()
    unneeded = (
        "clusterspec.target.inventory",
        "cryptography",
        "clusterspec.check.health.snapshots.dumps",
        "clusterspec.verify.changes.suspects",
    )
    assert "clusterspec.check.health.snapshots.scrubbing" in loaded
    assert [name for name in loaded if name.startswith(unneeded)] == []
