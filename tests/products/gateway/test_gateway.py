"""The variant `gateway`, another platform: with the inventory that `init` drafts, every promise is decided.

The commands run on the lab's workstation, as its owner would run them. The reports are in reports/out/proof/gateway.
"""

import json
import re
import subprocess
import sys
import tomllib

import pytest
import tomli_w

from clusterspec.target import events
from clusterspec.target.rebuild_journal import Journal
from tests import shared_lab as labs
from tests.products.gateway.gateway_rebuild import Owner
from tests.products.variant import VariantLab, red, unnamed

LAB = VariantLab("gateway")
PASSWORD = {"kubernetes_secret": {"namespace": "accounts", "name": "tester", "key": "password"}}
PROMISES = (
    *("hosts-resolve", "hosts-answer", "hosts-have-certificates", "certificates-issued"),
    *("proxy-passes-encoded-paths", "proxy-passes-uploads", "proxy-passes-websockets"),
    *("protected-paths-ask-for-login", "internal-hosts-not-public"),
    *("logins-reach-provider", "provider-serves-keys", "foreign-redirect-refused", "forged-identity-refused"),
    "test-account-arrives",
    *("nodes-exported", "node-series-stored", "rules-have-series"),
    *("alerts-routed", "warnings-sent", "notifications-delivered", "no-critical-alert"),
)
"""Scenarios that must pass: `unsupported` would hide what the variant is there to show."""
LINES = (
    "All services are healthy",
    "All websites have certificates of the chosen ACME environment",
    "Prometheus collects the metrics of every node",
    "Alerts reach the operator",
    "All nodes are Ready",
    "cert-manager obtains and renews certificates",
    "The identity provider answers, and publishes its signing keys",
)
"""Lines of the roadmap that this platform fulfils with its own parts."""
TOGETHER = (
    ("route_to_absent_port", "passthrough_to_closed_port", "middleware_limits_uploads", "rule_without_login"),
    (
        "route_to_absent_listener",
        "listener_certificate_missing",
        "route_without_record",
        "host_below_wildcard",
    ),
    ("gateway_refuses_hash", "login_proxy_skips_all", "callback_not_registered"),
    ("internal_gateway_served_publicly", "login_proxy_scaled_down"),
    ("login_proxy_secret_wrong", "upgrade_header_removed"),
    ("machine_metrics_dropped", "phone_muted_all_week"),
)
"""Faults that share a run: each breaks another host or program."""


@pytest.fixture(scope="module", autouse=True)
def _built():
    with LAB.built():
        yield


def clusterspec(*words):
    argv = [LAB.home / "workstation", sys.executable, "-m", "clusterspec", *words]
    return subprocess.run(argv, cwd=labs.ROOT, capture_output=True, text=True, check=False)


@pytest.fixture(scope="module")
def inventory(tmp_path_factory):
    """The draft, the roadmap and the test account."""
    file = tmp_path_factory.mktemp("gateway") / "inventory.toml"
    done = clusterspec("init", file.parent)
    assert done.returncode == 0, done.stderr
    draft = tomllib.loads(file.read_text())
    draft["cluster"]["roadmap"] = "platform"
    draft["sign_in"]["account"] = "tester"
    draft["credentials"]["test-account"] = PASSWORD
    file.write_text(tomli_w.dumps(draft))
    return file


def run(inventory, report, *words):
    out = LAB.reports / report
    (out / "results.json").unlink(missing_ok=True)
    done = clusterspec("run", f"--inventory={inventory}", f"--run-dir={out}", *words)
    outcome = labs.outcome(done.returncode, done.stdout + done.stderr, out)
    assert outcome.verdicts, outcome.end
    assert "was not restored" not in outcome.said, outcome.end
    return outcome


def test_variant_shares_no_nodes_classes_or_app_namespaces_with_the_default_lab():
    def names(kinds):
        argv = [LAB.home / "workstation", "kubectl", "get", "--all-namespaces", "--output=json", kinds]
        return {item["metadata"]["name"] for item in json.loads(subprocess.check_output(argv))["items"]}

    first = tomllib.loads(labs.INVENTORY.read_text())
    namespaces = {service["namespace"] for service in first["services"].values()}
    assert names("namespaces") & namespaces == {"kube-system", "flux-system"}
    assert names("nodes,storageclasses,clusterissuers") == {
        "apple",
        "cherry",
        "quince",
        "local-disk",
        "public-acme",
    }
    assert names("ingresses,ingressclasses") == set()


def test_a_run_has_no_red_and_no_unknown_and_passes_every_requirement(inventory):
    outcome = run(inventory, "healthy", "-n2")
    assert red(outcome) == {}
    assert {name: outcome.verdicts.get(name) for name in PROMISES} == dict.fromkeys(PROMISES, "pass")
    assert outcome.code == 0, outcome.end
    assert {verdict for name, verdict in outcome.verdicts.items() if name.startswith("app-")} == {"pass"}
    holding = {line["text"] for line in outcome.results["roadmap"]["lines"] if line["state"] == "holds"}
    assert set(LINES) - holding == set()


def test_network_check_passes_without_an_inventory():
    done = clusterspec("check", "--network", f"--run-dir={LAB.reports / 'check'}")
    assert done.returncode == 0, done.stdout + done.stderr


def test_variant_has_at_least_twelve_faults():
    assert len(LAB.faults) >= 12


@pytest.mark.parametrize("faults", LAB.batches(TOGETHER), ids=lambda faults: faults[0].slug)
def test_each_fault_is_reported_with_its_object(inventory, faults):
    scenarios = {name for fault in faults for name in fault.must_fail}
    injected = (f"--fault={fault.slug}" for fault in faults)
    outcome = run(inventory, faults[0].slug, "--confirm-target=orchard", *injected, *scenarios)
    assert outcome.verdicts == dict.fromkeys(scenarios, "fail"), outcome.end
    assert unnamed(outcome, *faults) == []


@pytest.fixture(scope="module")
def owner(inventory):
    return Owner(LAB, inventory)


BACKUP_TO_THE_NAS = """
apiVersion: batch/v1
kind: CronJob
metadata:
  name: to-the-nas
  annotations: {clusterspec/backs-up: keycloak, clusterspec/backs-up-to: "https://nas.orchard.example.net"}
spec:
  schedule: "0 0 * * *"
  suspend: true
  jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: copy, image: unused}]}}}}
"""


def test_a_rebuild_is_refused_for_a_backup_store_behind_a_gateway(owner):
    owner.shell("kubectl --namespace=accounts create --filename=-", BACKUP_TO_THE_NAS)
    try:
        status, said = owner.run("clusterspec", "rebuild")
    finally:
        owner.shell("kubectl --namespace=accounts delete cronjob/to-the-nas")
    assert "the backup store of the CronJob accounts/to-the-nas is the Service home/nas" in said
    assert (status != 0, "--confirm-plan" in said, owner.runs) == (True, False, [])


def test_a_two_command_rebuild_restores_the_sentinels_and_a_user_signs_in(owner):
    """The last test: afterwards it is another cluster than the draft describes."""
    old, out = owner.identity, LAB.reports / "rebuild"
    (out / "results.json").unlink(missing_ok=True)
    scenarios = ("pytest", "steps/bootstrap", "-m", "bootstrap", "--target=terraform", f"--run-dir={out}")
    _, terms = owner.run(*scenarios)
    assert "PersistentVolumeClaim accounts/keycloak: no backup" in terms
    assert "the server of the GitRepository flux-system/flux-system is at git.example\n" in terms
    assert owner.runs == []

    outcome = labs.outcome(*owner.run(*scenarios, re.findall(r"--confirm-plan=[0-9a-f]{64}", terms)[-1]), out)
    assert (red(outcome), outcome.verdicts.get("destroy-leaves-no-trace")) == ({}, "pass"), outcome.end
    assert (outcome.code, owner.runs, owner.identity == old) == (0, ["reset", "bootstrap"], False)
    (journal,) = (each for each in Journal.below(owner.folder / "state") if each.applied)
    details = {event.unit: event.detail for event in events.read(journal.phases)}
    assert (details["residue"], details["judge"]) == ("nothing", "2 sentinels survived")

    owner.describe()
    assert run(owner.inventory, "signed-in", "test-account-arrives").verdicts == {
        "test-account-arrives": "pass"
    }
