"""Each lab example passes 20 times in a row on the default lab, and fails while every pod is Ready.

The reports are in reports/out/proof/examples.
"""

import re
import shutil
import subprocess
import tomllib
from dataclasses import dataclass

import pytest
import tomli_w

from bench.examples import EXAMPLES, LAB_APPLICATIONS, ExampleSuite
from clusterspec.core import suites
from clusterspec.lab.faults import injection, journal, symptoms, target_access
from clusterspec.lab.faults.catalogue import discover
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds.base import Change
from clusterspec.lab.faults.kinds.kubernetes import (
    ObjectChanged,
    collection_path,
    scale_to_zero,
    workload_path,
)
from clusterspec.lab.faults.kinds.patches import TextReplaced
from clusterspec.lab.lab import LABS_DIR
from clusterspec.lab.units.layer_02_services import vault_api
from clusterspec.probes import kubernetes
from clusterspec.probes.waiting import eventually
from tests import shared_lab as labs

REPETITIONS = 20


@dataclass(frozen=True, slots=True)
class CheckAndSetRequired(Change):
    def _read(self, target, _place):
        return vault_api.connect_as_root(target_access.require_lab(target)).get("kv/config")["data"][
            "cas_required"
        ]

    def _alter(self, _target, _place, _saved):
        return True

    def _write(self, target, _place, value):
        vault_api.connect_as_root(target_access.require_lab(target)).send(
            "POST", "kv/config", {"cas_required": value}
        )


def define_fault(slug, kind, shows=None):
    return Fault(slug, kind, says=slug.replace("_", " "), cause="", must_fail=(), shows=shows)


def add_setting(slug, service, file, after, setting, deployment=""):
    deployment = deployment or workload_path(service)
    patch = {"data": {file: TextReplaced(((after, after + setting),))}}
    change = ObjectChanged(collection_path(service, "v1 configmaps/*"), patch, rolls=deployment)
    return define_fault(slug, change, symptoms.detect_rollout(deployment, "clusterspec/restarted-for"))


SYNAPSE = collection_path("matrix", "apps/v1 deployments/synapse")
FAULTS = {
    "gitea": add_setting(
        "issues_disabled", "gitea", "app.ini", "SCRIPT_TYPE = sh", "\nDISABLED_REPO_UNITS = repo.issues"
    ),
    "keycloak": discover()["provider_keys_misrouted"],
    "registry": add_setting(
        "registry_read_only", "registry", "hosted.yml", "maintenance: {", "readonly: {enabled: true}, "
    ),
    "synapse": add_setting(
        "homeserver_disabled",
        "matrix",
        "homeserver.yaml",
        "report_stats: false",
        "\nhs_disabled: true",
        SYNAPSE,
    ),
    "vault": define_fault("check_and_set_required", CheckAndSetRequired()),
}
FAILURE_TEXTS = {
    "gitea": "field 'Title'",
    "keycloak": "keys[].use",
    "registry": "HTTP 405",
    "synapse": "M_RESOURCE_LIMIT_EXCEEDED",
    "vault": "check-and-set parameter required",
}
GITEA_DOWN = define_fault("gitea_down", scale_to_zero("gitea"), symptoms.detect_no_pods("gitea"))


@pytest.fixture(scope="module")
def inject(kept):
    """Use a separate journal, because other runs cannot revert a fault that is not in the catalogue."""
    target, folder = kept.target(), LABS_DIR / kept.lab / "example-faults"
    faults = {fault.slug: fault for fault in (*FAULTS.values(), GITEA_DOWN)}
    with journal.lock_abandoned_entries(folder) as entries:
        for entry in entries:
            injection.revert(faults[entry.fault], target, entry.memo)
            entry.forget()
    return lambda fault: injection.inject_fault(fault, target, folder)


@pytest.fixture(scope="module")
def suite(kept, inject):  # noqa: ARG001 - the faults of a killed run must be reverted first
    suite = ExampleSuite(kept.inventory, LABS_DIR / kept.lab / "examples")
    try:
        suite.create()
        yield suite
    finally:
        suite.remove_accounts()
        shutil.rmtree(suite.folder)


def run_feature(suite, feature, report, inventory=None):
    out = labs.REPORTS / "examples" / report
    shutil.rmtree(out, ignore_errors=True)
    options = (f"--inventory={inventory or suite.inventory}", f"--run-dir={out}", f"--scenario={feature}")
    process = subprocess.run(
        [*suites.pytest_command(), *options], cwd=suite.folder, capture_output=True, text=True, check=False
    )
    outcome = labs.outcome(process.returncode, process.stdout + process.stderr, out)
    assert outcome.verdicts, outcome.said
    (out / "output.txt").write_text(outcome.said)
    return outcome


def run_failing_example(suite, application, report):
    tables, inventory = tomllib.loads(suite.inventory.read_text()), suite.folder / "short-timeouts.toml"
    tables["timeouts"] |= labs.IMPATIENT
    inventory.write_text(tomli_w.dumps(tables))
    outcome = run_feature(suite, f"examples/{application}", report, inventory)
    assert (outcome.code, list(outcome.verdicts.values())) == (1, ["fail"]), outcome.said
    return outcome


def list_unready_pods(api):
    return [pod for pod in kubernetes.pods(api) if not pod.ready and pod.phase not in {"Succeeded", "Failed"}]


def wait_for_ready_pods(api):
    # A CronJob's pod may be starting at any time.
    eventually(
        lambda: list_unready_pods(api),
        lambda pods: not pods,
        expected="all pods are Ready",
        timeouts=labs.MENDED,
    )


@pytest.mark.parametrize("application", LAB_APPLICATIONS)
def test_each_example_passes_twenty_times_in_a_row(suite, application):
    text = (EXAMPLES / application / f"features/{application}.feature").read_text()
    # Without this, only the first repetition would sign in.
    text = re.sub(r"is signed in to .*", r"\g<0> in a fresh session", text)
    folder = suite.folder / "features/repeated" / application
    folder.mkdir(parents=True, exist_ok=True)
    for number in range(REPETITIONS):
        (folder / f"{number}.feature").write_text(suites.ID_TAG_PATTERN.sub(rf"\g<0>-{number}", text))
    outcome = run_feature(suite, f"repeated/{application}", application)
    shutil.rmtree(folder)
    assert (outcome.code, list(outcome.verdicts.values())) == (0, ["pass"] * REPETITIONS), outcome.said


@pytest.mark.parametrize("application", LAB_APPLICATIONS)
def test_each_example_detects_its_fault_while_all_pods_are_ready(kept, suite, inject, application):
    api, fault = target_access.connect_api(kept.target()), FAULTS[application]
    with inject(fault):
        wait_for_ready_pods(api)
        ready_names = {pod.name for pod in kubernetes.pods(api) if pod.ready}
        outcome = run_failing_example(suite, application, fault.slug)
        assert [pod for pod in list_unready_pods(api) if pod.name in ready_names] == []
    assert FAILURE_TEXTS[application] in " ".join(outcome.said.split()), outcome.said
    assert ("Screenshot: " in outcome.said) == (application == "gitea")


def test_an_outage_shows_the_step_and_then_its_cause(suite, inject):
    with inject(GITEA_DOWN):
        outcome = run_failing_example(suite, "gitea", GITEA_DOWN.slug)
    parts = (
        'Step: Given "alice" is signed in',
        "expected",
        "503",
        r"Screenshot: \S+png",
        "Deployment gitea/gitea",
    )
    assert re.search(".*".join(parts), outcome.said, re.DOTALL), outcome.said
