"""A whole run with workers, while its owner switches to another cluster."""

import os

from tests import warm
from tests.collection.conftest import ROOT
from tests.unit.target.kubeconfigs.clusters import write
from tests.unit.target.kubeconfigs.test_finding import MINIMAL

CONFTEST = """
import os, pathlib
import pytest
from clusterspec.runner.loading import modules
from clusterspec.target.existing import ExistingProvider

if os.environ["SYSTEM"] == "macOS":
    import ctypes, types
    from clusterspec.probes import memory
    memory._memfd_create = None
    ctypes.CDLL = lambda *_, **__: types.SimpleNamespace()

def pytest_addhooks(pluginmanager):
    modules.register(pluginmanager, modules.REQUIRED_MODULES)

def attach_and_switch(self, attach=ExistingProvider.attach):
    target = attach(self)
    if pathlib.Path("next").exists():
        pathlib.Path("next").replace(os.environ["KUBECONFIG"])
    return target

ExistingProvider.attach = attach_and_switch
"""
FEATURE = """
@conformance
Feature: One cluster

  @id:one-cluster
  Scenario Outline: It is staging for the <nth> time
    Then Python and kubectl see staging

    Examples:
      | nth    |
      | first  |
      | second |
"""
STEPS = """
from pytest_bdd import scenarios, then
from clusterspec.probes.kubernetes import identity

scenarios("cluster/one.feature")

@then("Python and kubectl see staging")
def staging(api, target, workstation):
    words = ("get", "--raw=/api/v1/namespaces/kube-system")
    done = workstation.run(("kubectl", f"--kubeconfig={target.kubeconfig}", *words))
    assert identity(api) == "staging" and "staging" in done.stdout, done
"""


def test_workers_keep_the_cluster_after_the_kubeconfig_is_replaced(home, staging, production, system):
    files = {
        "conftest.py": CONFTEST,
        "pyproject.toml": (ROOT / "pyproject.toml").read_text(),
        "features/cluster/one.feature": FEATURE,
        "steps/cluster/one.py": STEPS,
        "mine.toml": MINIMAL.read_text(),
    }
    for name, text in files.items():
        (home / name).parent.mkdir(parents=True, exist_ok=True)
        (home / name).write_text(text)
    write(home / "next", production)
    given = {"KUBECONFIG": str(write(home / "config", staging)), "SYSTEM": system, "PYTHONPATH": str(ROOT)}
    done = warm.run(
        ["pytest", "-q", "-n1", "--inventory=mine.toml", "steps"], cwd=home, env=os.environ | given
    )
    assert "2 passed" in done.stdout, done.stdout + done.stderr
    assert (production.asked, (home / "next").exists()) == ([], False)
    holders = [
        each.name for each in home.rglob("*") if each.is_file() and b"token-of-staging" in each.read_bytes()
    ]
    assert holders == []
