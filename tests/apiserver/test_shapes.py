"""``init`` and then ``run`` is green on healthy clusters that are not the roadmap's platform."""

import json
import tomllib

import pytest

from clusterspec.core import paths
from tests import warm

EVERYWHERE = {
    *("nodes-ready", "nodes-have-addresses", "nodes-have-version", "no-rights-no-secrets"),
    *("workloads-available", "workloads-have-pods", "next-pods-admitted", "references-resolve"),
}
WITH_VOLUMES = {"storage-class-default", "claims-bound-and-rwo"}
DECIDED = {
    "median": {
        *WITH_VOLUMES,
        *("flux-ready[Kustomization]", "external-secrets-synced", "certificates-issued", "backups-work"),
        *("nodes-have-pod-network", "budgets-allow-eviction", "cilium-operator-runs"),
    },
    "k3s": {
        *WITH_VOLUMES,
        "api-answers[every control-plane node]",
        "cluster-certificates-valid[the API servers]",
    },
    "argo": {
        *WITH_VOLUMES,
        *("pools-as-planned", "certificates-issued", "budgets-allow-eviction", "node-may-change-itself-only"),
    },
    "managed": {"node-may-change-itself-only"},
}
"""Promises that must pass: a run in which all is unsupported would be green too."""
OUT_OF_REACH = {
    "median": {"api-servers", "talos", "git-server"},
    "k3s": {"etcd"},
    "argo": {"api-servers", "ingress-vip"},
    "managed": set(),
}


@pytest.mark.parametrize("shape", DECIDED)
def test_run_is_green_after_init_on_each_cluster_type(shape, tmp_path):
    done = warm.run(["tests.apiserver.shapes", shape, tmp_path], cwd=paths.ROOT)
    assert done.returncode == 0, done.stderr
    init, run = (json.loads((tmp_path / f"{name}.json").read_text()) for name in ("init", "run"))
    inventory = tomllib.loads((tmp_path / "suite/inventory.toml").read_text())

    assert inventory["cluster"]["conventions"] is False
    assert inventory.get("node", {}).get("services") == ("talos" if shape == "median" else None)
    assert set(inventory["out_of_reach"]["places"]) >= {"kubelets", "pods", *OUT_OF_REACH[shape]}
    assert [each for each in run["scenarios"] if each["verdict"] not in {"pass", "unsupported"}] == []
    passed = {each["id"] for each in run["scenarios"] if each["verdict"] == "pass"}
    assert (EVERYWHERE | DECIDED[shape]) - passed == set()
    assert (init["exit_status"], run["exit_status"]) == (0, 0)
