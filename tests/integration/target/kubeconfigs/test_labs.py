"""Tests that start programs; the related unit tests are in tests/unit/target/kubeconfigs/test_labs.py."""

import os

import pytest

from tests import warm
from tests.unit.target.kubeconfigs.clusters import write
from tests.unit.target.kubeconfigs.test_labs import LAB, file, machine, port

__all__ = ["file", "machine", "port"]


@pytest.mark.parametrize(
    "words",
    [
        "check",
        "check --network",
        "verify",
        "verify -- touch ran",
        "backups",
        "init new",
        "snapshot",
        "next-node",
        "without worker0",
        "drift --inventory=home.toml",
        "verify --inventory=home.toml",
        "run --inventory=home.toml nodes-ready",
        "run --inventory=home.toml --preflight",
        "nightly --inventory=home.toml",
        "faults revert --inventory=home.toml",
    ],
)
def test_command_outside_the_lab_network_is_refused_before_it_connects(words, file, production, tmp_path):
    (tmp_path / "home.toml").write_text(
        'schema = 1\n[cluster]\nname = "home"\nkubeconfig = "kubeconfig"\n'
        '[credentials]\nkubeconfig.environment = "KUBECONFIG"\n'
    )
    files = os.pathsep.join(map(str, (file, write(tmp_path / "other", production))))
    environment = {**os.environ, "KUBECONFIG": files, "CLUSTERSPEC_CACHE": str(tmp_path)}
    done = warm.run(["clusterspec", *words.split()], cwd=tmp_path, env=environment)
    said = " ".join((done.stdout + done.stderr).split())
    assert done.returncode == 3, said
    assert f"leads to the lab {LAB}, but this command is outside its network" in said
    assert "`clusterspec lab up`" in said
    assert not (tmp_path / "ran").exists()
    assert production.asked == []
