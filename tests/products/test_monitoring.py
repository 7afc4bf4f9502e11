"""The variant `monitoring` of the lab: the chapter holds on prometheus-operator and Jaeger, and notices their faults.

The reports are in reports/out/proof/monitoring.
"""

import json
import os
import subprocess
import sys
from fnmatch import fnmatchcase

import pytest

from clusterspec.faults.fault import discover
from clusterspec.faults.words import filled
from clusterspec.provisioning.lab.lab import HOME
from tests import shared_lab as labs
from tests.unit.faults.test_catalogue import TARGET

NAME = f"monitoring-{labs.CHECKOUT}"
FAULTS = [fault for fault in discover().values() if fault.variant == "monitoring"]
WITH_GRAFANA = {"data-sources-healthy", "node-dashboards-have-data", "stores-refuse-strangers[dashboards]"}


def run(*words):
    environment = {**os.environ, "CLUSTERSPEC_LAB_NAME": NAME}
    argv = [sys.executable, "-m", *words]
    return subprocess.run(argv, cwd=labs.ROOT, env=environment, capture_output=True, text=True, check=False)


def lab(command):
    done = run("clusterspec", "lab", command, "--variant=monitoring")
    assert done.returncode == 0, (done.stderr + done.stdout)[-6000:]


def scenarios(name, *options):
    results = labs.REPORTS / "monitoring" / name / "results.json"
    results.unlink(missing_ok=True)
    attached = (f"--inventory={HOME / NAME / 'inventory.toml'}", "--confirm-target=lab")
    done = run("pytest", "-n4", "--keep", *attached, f"--run-dir={results.parent}", *options)
    assert results.exists(), (done.stderr + done.stdout)[-6000:]
    return {each["id"]: each for each in json.loads(results.read_text())["scenarios"]}


@pytest.fixture(scope="module", autouse=True)
def _built():
    try:
        lab("down")
        lab("up")
        yield
    finally:
        lab("down")


def test_the_chapter_holds():
    found = scenarios("healthy", "--scenario=observability", "--scenario=planned-tracing")
    others = {name: each["verdict"] for name, each in found.items() if each["verdict"] != "pass"}
    assert others.pop("planned-tracing") in {"unsupported", "planned"}
    assert others == dict.fromkeys(WITH_GRAFANA, "unsupported")


def test_each_fault_is_named_with_its_object():
    chosen = (f"--scenario={name}" for fault in FAULTS for name in fault.must_fail)
    found = scenarios("faults", *(f"--fault={fault.slug}" for fault in FAULTS), *chosen)
    unnamed = [
        f"{fault.slug}: {name}: {found[name]['verdict']}, {found[name]['diagnosis']}"
        for fault in FAULTS
        for name in fault.must_fail
        if not any(
            cause["reason"] == fault.cause and fnmatchcase(cause["object"], filled(TARGET, fault.object))
            for cause in found[name]["diagnosis"]
        )
    ]
    assert unnamed == []
