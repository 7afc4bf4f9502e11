"""Tests that start programs; the related unit tests are in tests/unit/cli/test_reasons.py."""

import subprocess
import sys


def test_validating_finding_reasons_imports_no_steps_or_product_probes():
    program = """
import sys
from clusterspec.cli.user_settings import known_reasons
from clusterspec.findings import catalogue
known_reasons(["TargetDown", "LoginMissing", "PartiallyFailed"])
catalogue.rule_of("BuildFailed"), catalogue.rule_of("HealthCheckFailed"), catalogue.rule_of("NotFound")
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
    assert "clusterspec.findings.rules" in loaded.split()
    assert [name for name in loaded.split() if name.startswith(unneeded)] == []


def test_the_modules_of_a_live_check_import_no_inventory_certificate_parser_or_dump_reader():
    program = "import sys, clusterspec.cli.live, clusterspec.changes.fingerprints; print(*sys.modules)"
    loaded = subprocess.check_output([sys.executable, "-c", program], text=True).split()
    unneeded = (
        "clusterspec.inventory",
        "cryptography",
        "clusterspec.health.snapshots.dumps",
        "clusterspec.changes.suspects",
    )
    assert "clusterspec.health.snapshots.scrubbing" in loaded
    assert [name for name in loaded if name.startswith(unneeded)] == []
