"""The keyring of the variant `backlog`, with the real GNOME Keyring, secret-tool and API server, and no lab."""

import json
import os
import subprocess
from dataclasses import dataclass
from types import SimpleNamespace

import jinja2
import pytest
import tomli_w

from clusterspec.lab import variants
from clusterspec.lab.artifacts import build, pins, toolchain, trees
from clusterspec.lab.faults.catalogue import backlog_operations as faults
from clusterspec.lab.units.layer_00_persistent_auth import sealing_key_pair
from clusterspec.lab.variants.backlog.keyring import sealing_key
from clusterspec.target.programs.cache import default_root
from clusterspec.target.programs.cache_layout import CacheLayout
from clusterspec.target.programs.progress import Task, silent
from tests import warm
from tests.apiserver.server import started

SCENARIO, LINE = "libsecret-has-sealing-key", "libsecret stores the sealing key"
SECRET = "/api/v1/namespaces/kube-system/secrets/sealed-secrets-key"


class Workstation:
    """The part of `Lab` that the units of the sealing key use."""

    variants = ("backlog",)
    inventory = SimpleNamespace(services={"sealed-secrets": SimpleNamespace(namespace="kube-system")})

    def __init__(self, folder, server):
        self.persistent, self.workspace, self.server = folder, folder / "workspace", server
        self.artifacts = SimpleNamespace(system=build.debian_system())
        pinned = pins.load(variants=self.variants)
        series = {pin.package: pin.series for pin in pinned.packages}
        for tree in trees.list_trees(pinned, toolchain.find(pinned.toolchain), series, self.artifacts.system):
            if tree.name == "keyring":
                tree.obtain(CacheLayout(default_root()), Task(silent, tree.name, 1, 1))

    def render(self, template, **values):
        folders = (
            *variants.find_paths(self.variants, "manifests"),
            variants.VARIANTS_DIR.with_name("manifests"),
        )
        templates = jinja2.Environment(loader=jinja2.FileSystemLoader(folders))
        return templates.get_template(template).render(**values)

    def run(self, argv, stdin=""):
        return subprocess.run(argv, input=stdin, text=True, capture_output=True, check=True).stdout

    def apply(self, manifest):
        self.server.kubectl("apply", "--server-side", "--filename=-", given=manifest)

    def run_scenario(self, **credentials):
        """Return the scenario's verdict, and the state and label of its roadmap line."""
        completed = sealing_key.completed(Credentials({}), self.workspace).credentials
        inventory = {
            "cluster": {"name": "keyring", "kubeconfig": "kubeconfig", "roadmap": "platform"},
            "services": {"sealed-secrets": {"namespace": "kube-system"}},
            "credentials": {
                "kubeconfig": {"file": str(self.server.kubeconfig)},
                **{name: {"command": credential.command} for name, credential in completed.items()},
                **credentials,
            },
        }
        inventory["cluster"]["identity"] = self.server.request("GET", "/api/v1/namespaces/kube-system")[
            "metadata"
        ]["uid"]
        (self.persistent / "inventory.toml").write_text(tomli_w.dumps(inventory))
        argv = ("clusterspec", "--output=json", "run", SCENARIO)
        done = warm.run(argv, cwd=self.persistent, env={**os.environ, "HOME": str(self.persistent)})
        results = json.loads(done.stdout)
        assert results.get("scenarios"), done.stdout + done.stderr
        (line,) = (line for line in results["roadmap"]["lines"] if line["text"] == LINE)
        return results["scenarios"][0]["verdict"], line["state"], line["tested_against"]


@dataclass
class Credentials:
    credentials: dict


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with started(tmp_path_factory.mktemp("kubernetes")) as made:
        yield made


@pytest.fixture
def workstation(tmp_path, server):
    made = Workstation(tmp_path, server)
    sealing_key_pair.start(made)
    sealing_key.start(made)
    return made


def test_a_new_cluster_gets_its_key_from_the_keyring(workstation):
    (workstation.persistent / "sealing.key").unlink()
    workstation.server.request("DELETE", SECRET)
    sealing_key.start(workstation)
    # The API server has the controller's Secret, but no controller.
    assert workstation.run_scenario() == ("pass", "holds", "an unidentified product")


def test_another_key_in_the_keyring_fails(workstation, monkeypatch):
    monkeypatch.setattr(faults.target_access, "require_lab", lambda _: workstation)
    faults.KEYRING_HAS_OTHER_KEY.kind.make(None, None)
    assert workstation.run_scenario()[:2] == ("fail", "fails")


def test_a_key_that_another_program_reads_does_not_count(workstation):
    from_file = {"command": ["cat", str(workstation.persistent / "sealing.key")]}
    assert workstation.run_scenario(sealing_key=from_file) == ("unsupported", "not covered", None)
