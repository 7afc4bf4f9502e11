"""The pods of the CronJob run its command in the image, with its variables and volumes, in a container of runc."""

import json
import subprocess
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml

from clusterspec.lab.nightly_image.layers import RESULTS, USER
from tests.architecture.code import ROOT
from tests.products.nightly.test_nightly_timer import inventory
from tests.products.test_image import Pods, image, pods

__all__ = ["image", "pods"]

BASE = ROOT / "deploy/kubernetes/base"
NIGHT = "7f3c0d9e-2222-4333-8444-555555555555"


@pytest.fixture(scope="module")
def container() -> dict[str, Any]:
    cronjob = yaml.safe_load((BASE / "cronjob.yaml").read_text())
    (found,) = cronjob["spec"]["jobTemplate"]["spec"]["template"]["spec"]["containers"]
    return found


@pytest.fixture
def night(pods: Pods, tmp_path: Path) -> Pods:
    """The image with the volumes of the CronJob, for a cluster that does not answer."""
    settings = {
        "inventory/cluster.toml": inventory(),
        "inventory/cluster.pins": (ROOT / "inventories/lab.pins").read_text(),
        "inventory/known_hosts": "",
        "access/kubeconfig": (BASE / "kubeconfig")
        .read_text()
        .replace("kubernetes.default.svc", "127.0.0.1:1"),
        "access/token": "made-up-for-this-test",
        "access/ca.crt": "",
        "credentials/HEARTBEAT": "5bf66975-d4c7-4bf5-bcc8-b8d8a82ea278",
        "credentials/id_ed25519": "made up",
    }
    for name, text in settings.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    for name in ("runs", "runs/node-exporter"):
        (tmp_path / name).mkdir()
        (tmp_path / name).chmod(0o777)
    mounts = {
        RESULTS: tmp_path / "runs",
        "/etc/clusterspec": tmp_path / "inventory",
        "/run/secrets/clusterspec": tmp_path / "access",
        "/run/secrets/credentials": tmp_path / "credentials",
        "/etc/ssh/ssh_config.d/clusterspec.conf": BASE / "ssh.conf",
    }
    return replace(pods, mounts=mounts)


def run(night: Pods, container: dict[str, Any], index: int) -> subprocess.CompletedProcess[str]:
    """Run the pod of one index, with what Kubernetes would fill in."""
    filled = {"$(JOB_COMPLETION_INDEX)": str(index), "$(NIGHT)": NIGHT, "/3@": "/1@"}
    arguments = " ".join(container["args"])
    for name, value in filled.items():
        arguments = arguments.replace(name, value)
    variables = {each["name"]: each["value"] for each in container["env"] if "value" in each}
    return night.run(*arguments.split(), user=USER, **variables)


def test_each_shard_pod_has_the_mounts_and_files_that_its_command_needs(
    night: Pods, container: dict[str, Any]
) -> None:
    assert {each["mountPath"] for each in container["volumeMounts"]} == {*night.mounts, "/tmp"}
    shard = run(night, container, 1)
    assert shard.returncode == 2, shard.stdout + shard.stderr
    assert "Shard 1 of 1 is unknown" in shard.stdout
    folder = night.mounts[RESULTS] / "cluster"
    left = json.loads((folder / f"shards/{NIGHT}/1/left.json").read_text())
    assert left["run"], shard.stdout + shard.stderr

    end = run(night, container, 0)
    assert end.returncode == 2, end.stdout + end.stderr
    assert "lab is unknown: " in end.stdout
    assert "problem: The heartbeat failed: no response (ConnectionError)." in end.stderr
    assert json.loads((folder / "results.json").read_text())["run_id"] == left["run"]


def test_ssh_uses_the_key_and_the_known_hosts(night: Pods) -> None:
    said = night.run("-c", "import subprocess; subprocess.run(['ssh', '-G', 'somewhere'])", user=USER).stdout
    assert "identityfile /run/secrets/credentials/id_ed25519\n" in said
    assert "globalknownhostsfile /etc/clusterspec/known_hosts\n" in said
