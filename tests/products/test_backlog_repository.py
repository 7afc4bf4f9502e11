"""The scenarios about the repository of the variant `backlog`, with the real Git, OpenTofu and TFLint, and no lab.

A script that counts its keys stands for Headscale, which `test_backlog.py` has.
"""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import tomli_w

from clusterspec.lab.artifacts import pins
from clusterspec.lab.faults.catalogue import backlog_operations as faults
from clusterspec.lab.variants import composition
from clusterspec.target.programs import conda
from clusterspec.target.programs.cache import default_root
from clusterspec.target.programs.cache_layout import CacheLayout
from clusterspec.target.programs.progress import Task, silent
from tests import warm
from tests.apiserver.server import started

HOOK, KEYS, LINT = "planned-ownership-hook", "planned-tailnet-keys-on-demand", "planned-tflint-rules"
HELM = "planned-helm-ownership-hook"
ROOT = "terraform/tailnet-keys"
CONSENT = "--confirm-target=home"
HEADSCALE = '#!/bin/sh\n[ "$2" = list ] || echo a-key >>"$0.keys"\ncat "$0.keys"\n'


class Owner:
    """A checkout in which the keys were created once, and the inventory of a cluster."""

    def __init__(self, folder, server):
        self.folder, self.server, self.checkout = folder, server, folder / "platform"
        shutil.copytree(composition.compose_repository(["backlog"]), self.checkout)
        headscale = folder / "headscale"
        headscale.write_text(HEADSCALE)
        headscale.chmod(0o755)
        pinned, place = pins.load(variants=["backlog"]), CacheLayout(default_root())
        found = [
            conda.obtain(pinned.conda(name), place, Task(silent, name, 1, 1))
            for name in ("opentofu", "tflint")
        ]
        self.path = os.pathsep.join(map(str, (*found, Path(sys.executable).parent, os.environ["PATH"])))
        self.commands = {
            "environment": ["env", f"PATH={self.path}"],
            "tflint": ["tflint"],
            "install_hooks": ["git", "config", "core.hooksPath", ".githooks"],
            "plan": ["tofu", f"-chdir={ROOT}", "plan"],
            "list_keys": [str(headscale), "preauthkeys", "list"],
        }
        values = {"machines": {"worker0": "1"}, "headscale": str(headscale), "user": 1}
        (self.checkout / ROOT / "home.auto.tfvars.json").write_text(json.dumps(values))
        self.shell(f"git init -q && cd {ROOT} && tofu init && tofu apply -auto-approve")

    def shell(self, script):
        subprocess.run(
            ["sh", "-c", script], cwd=self.checkout, env={"PATH": self.path}, check=True, capture_output=True
        )

    def inject(self, fault):
        fault.kind.make(None, self.checkout / Path(fault.kind.path).relative_to("workspace/platform"))

    def command(self, *words):
        identity = self.server.request("GET", "/api/v1/namespaces/kube-system")["metadata"]["uid"]
        inventory = {
            "cluster": {
                "name": "home",
                "kubeconfig": "kubeconfig",
                "identity": identity,
                "built": ["planned"],
            },
            "credentials": {"kubeconfig": {"file": str(self.server.kubeconfig)}},
            "repository": {"path": "platform", **self.commands},
        }
        (self.folder / "inventory.toml").write_text(tomli_w.dumps(inventory))
        environment = {
            **os.environ,
            "HOME": str(self.folder),
            "CLUSTERSPEC_CACHE": str(self.folder / "cache"),
        }
        return warm.run(
            ("clusterspec", "--output=json", "run", "--profile=all", *words), cwd=self.folder, env=environment
        )

    def run(self, *words):
        """Return the verdict of each scenario, and its causes or else its reason."""
        done = self.command(*words)
        scenarios = json.loads(done.stdout or "{}").get("scenarios")
        assert scenarios, done.stdout + done.stderr
        return {
            each["id"]: (
                each["verdict"],
                [(one["object"], one["reason"]) for one in each["diagnosis"]] or each["reason"],
            )
            for each in scenarios
        }


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with started(tmp_path_factory.mktemp("kubernetes")) as made:
        yield made


@pytest.fixture
def owner(tmp_path, server):
    return Owner(tmp_path, server)


def test_hook_key_and_lint_scenarios_pass_and_leave_the_checkout_unchanged(owner):
    before = sorted(owner.checkout.rglob("*"))
    assert owner.run(CONSENT, HOOK, HELM, KEYS, LINT) == dict.fromkeys((HOOK, HELM, KEYS, LINT), ("pass", ""))
    assert sorted(owner.checkout.rglob("*")) == before


def test_hook_key_and_lint_scenarios_each_fail_under_their_fault(owner):
    for fault in (faults.HOOK_IGNORES_VIOLATIONS, faults.KEYS_REPLACED_ALWAYS, faults.LINT_RULES_DISABLED):
        owner.inject(fault)
    assert owner.run(CONSENT, HOOK, HELM, KEYS, LINT) == {
        HELM: ("fail", [("Repository", "TwoOwnersAccepted")]),
        HOOK: ("fail", [("Repository", "TwoOwnersAccepted")]),
        KEYS: ("fail", [('Block terraform_data.key["worker0"]', "KeyMadeAgain")]),
        LINT: ("fail", [("File .tflint.hcl", "LintRuleOff")]),
    }


def test_rejecting_hook_new_key_and_lint_issue_are_each_reported(owner):
    hook = "#!/bin/sh\nprintf 'hooks:\\nno commits today\\n'\nseq 1000\nexit 1\n"
    (owner.checkout / ".githooks/pre-commit").write_text(hook)
    owner.commands["plan"] = ["sh", "-c", f"../headscale preauthkeys create && tofu -chdir={ROOT} plan"]
    (owner.checkout / ROOT / "unused.tf").write_text(
        'variable "unused" {\n  type = string\n  default = ""\n}\n'
    )
    found = owner.run(CONSENT, HOOK, KEYS, LINT)
    assert found[HOOK][0] == "unknown"
    assert "no commits today" in found[HOOK][1]
    assert found[KEYS] == ("fail", [("Repository", "KeyMadeAgain")])
    assert found[LINT] == ("fail", [(f"File {ROOT}/unused.tf", "LintIssue")])


def test_no_hook_and_no_plan_runs_without_confirm_target(owner):
    owner.commands["environment"] = ["touch", "ran"]
    done = owner.command(HOOK, KEYS)
    assert "--confirm-target=home" in done.stdout + done.stderr
    assert not (owner.checkout / "ran").exists()


def test_scenarios_without_their_commands_are_unsupported_and_need_no_confirmation(owner):
    owner.commands.clear()
    assert {verdict for verdict, _ in owner.run(HOOK, KEYS, LINT).values()} == {"unsupported"}


def test_a_destroy_removes_the_volumes_of_the_cluster_and_no_others(owner):
    """A resource without a provider stands for the lab's network, which the layer destroys last."""
    override = owner.checkout / "terraform/01-infrastructure/volumes_override.tf"
    (root := owner.checkout / "terraform/network").mkdir()
    (root / override.name).write_text(override.read_text().replace("lab_network", "terraform_data"))
    (root / "main.tf").write_text('resource "terraform_data" "this" {}\n')
    for name in ("pvc-1_ledger_database/data", "another-machine"):
        (owner.folder / "disks" / name).mkdir(parents=True)
    tofu = f"./enter tofu -chdir={root}"
    owner.shell(f"{tofu} apply -auto-approve && [ $(scripts/cluster-volumes list) = pvc-1_ledger_database ]")
    owner.shell(f"{tofu} destroy -auto-approve")
    assert [each.name for each in (owner.folder / "disks").iterdir()] == ["another-machine"]
    owner.shell(f"{tofu} apply -auto-approve && {tofu} destroy -auto-approve")
