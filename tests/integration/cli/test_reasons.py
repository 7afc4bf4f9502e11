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
