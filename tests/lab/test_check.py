"""`check` and `verify` find the lab's products without an inventory, and are green."""

import json
import sys

import pytest

from clusterspec.target.inventory import load
from tests.shared_lab import ROOT

# The workstation is only a network namespace, so it has the resolver of this machine.
WITH_RESOLVER = ("unshare", "--mount", "sh", "-ec", 'mount --bind "$0" /etc/resolv.conf; exec "$@"')
WEBSITES = {"hosts-resolve", "hosts-answer", "hosts-have-certificates"}
SIGN_IN = {
    "logins-reach-provider",
    "provider-serves-keys",
    "foreign-redirect-refused",
}


@pytest.fixture
def green(kept, tmp_path):
    """``green(command, *options)``: the JSON of a command that a user has run on the workstation."""
    target, resolvers = kept.target(), tmp_path / "resolv.conf"
    resolvers.write_text(f"nameserver {target.inventory.resolver}\n")

    def run(command, *options):
        program = ["env", f"--chdir={tmp_path}", f"PYTHONPATH={ROOT}", sys.executable, "-m", "clusterspec"]
        words = [*program, command, "--output=json", f"--kubeconfig={target.kubeconfig}", *options]
        done = target.vantages["workstation"].run([*WITH_RESOLVER, str(resolvers), *words], timeout=600.0)
        assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
        return json.loads(done.stdout)

    return run


@pytest.fixture
def network(kept):
    return "--network", f"--ca-file={load(kept.inventory).public_roots}"


def test_the_lab_passes_every_scenario_of_a_check(green):
    verdicts = {each["id"]: each["verdict"] for each in green("check")["scenarios"]}
    assert set(verdicts.values()) == {"pass"}
    assert {"workloads-available", "nodes-ready", "flux-running", "secret-stores-ready"} <= verdicts.keys()


def test_full_network_check_is_green_and_includes_the_sign_in_scenarios(green, network):
    verdicts = {each["id"]: each["verdict"] for each in green("check", *network)["scenarios"]}
    assert set(verdicts.values()) <= {"pass", "unsupported"}
    passed = {name.partition("[")[0] for name, verdict in verdicts.items() if verdict == "pass"}
    assert passed >= WEBSITES | SIGN_IN


def test_verify_checks_the_websites_and_is_green(green, network, tmp_path):
    """Without an earlier run, every website may have changed, and the user must accept the present state."""
    green("verify", "--accept-changes", *network)
    results = json.loads((tmp_path / "reports/out/results.json").read_text())
    assert {each["id"] for each in results["scenarios"] if each["verdict"] == "pass"} >= WEBSITES
