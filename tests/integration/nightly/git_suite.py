"""The Git folder that docs/nightly.md describes, and its ConfigMaps as the kubelet mounts them."""

import re
import shutil
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import yaml

from tests.architecture.code import ROOT

MOUNT = "/etc/clusterspec"
FEATURE = """\
@conformance @readonly @smoke
Feature: The {name} can be deployed
  When this fails, ${{nobody}} can deploy it.

  @id:{name}-deployable
  Scenario: The API of workloads is served
    Then the APIService "v1.apps" has the condition "Available"
"""


def write_documented_folder(folder: Path) -> None:
    """Write the manual's files, with the example suite of `clusterspec init`."""
    section = (ROOT / "docs/nightly.md").read_text(encoding="utf-8").split("\n## Deploy from Git\n")[1]
    blocks = dict(re.findall(r"```(\w+)\n(.*?)```", section.partition("\n## ")[0], re.DOTALL))
    for name in ("base", "suite"):
        shutil.copytree(ROOT / "deploy/kubernetes" / name, folder / name)
    shutil.copy(ROOT / "deploy/rbac/readonly.yaml", folder)
    (folder / "kustomization.yaml").write_text(blocks["yaml"])
    (folder / "cluster.toml").write_text(blocks["toml"])
    for file in (folder / "features/example.feature", folder / "steps/example.py"):
        file.parent.mkdir()
        shutil.copy(ROOT / f"clusterspec/cli/templates/{file.name}.txt", file)


def add_feature(folder: Path, name: str) -> None:
    """Add a feature with the scenario NAME-deployable, and list it in the kustomization."""
    (folder / f"features/{name}.feature").write_text(FEATURE.format(name=name))
    file = folder / "kustomization.yaml"
    kustomization = yaml.safe_load(file.read_text())
    generators = {generator["name"]: generator for generator in kustomization["configMapGenerator"]}
    generators["clusterspec-features"]["files"].append(f"features/{name}.feature")
    file.write_text(yaml.safe_dump(kustomization))


def render_manifests(folder: Path) -> list[dict[str, Any]]:
    """Run kustomize. Raises CalledProcessError."""
    command = [Path(sys.executable).with_name("kubectl"), "kustomize", folder]
    return list(
        yaml.safe_load_all(subprocess.run(command, capture_output=True, text=True, check=True).stdout)
    )


def get_pod_spec(manifests: list[dict[str, Any]]) -> dict[str, Any]:
    (cronjob,) = (manifest for manifest in manifests if manifest["kind"] == "CronJob")
    return cronjob["spec"]["jobTemplate"]["spec"]["template"]["spec"]


def get_mounted_config_maps(manifests: list[dict[str, Any]]) -> dict[str, dict[str, Any]]:
    """Return the suite's ConfigMaps by mount path. Like the kubelet, search only the pod's namespace."""
    config_maps = {
        manifest["metadata"]["name"]: manifest
        for manifest in manifests
        if (manifest["kind"], manifest["metadata"].get("namespace")) == ("ConfigMap", "clusterspec")
    }
    pod = get_pod_spec(manifests)
    volumes = {volume["name"]: volume for volume in pod["volumes"]}
    return {
        mount["mountPath"]: config_maps[volumes[mount["name"]]["configMap"]["name"]]
        for mount in pod["containers"][0]["volumeMounts"]
        if mount["mountPath"].startswith(MOUNT)
    }


def write_volume(folder: Path, files: Mapping[str, str]) -> None:
    """Write files as the kubelet does: each top-level name links through `..data` to a timestamped folder."""
    data = folder / "..2026_01_01_00_00_00.123456789"
    data.mkdir(parents=True)
    (folder / "..data").symlink_to(data.name)
    for name, text in files.items():
        (data / name).parent.mkdir(parents=True, exist_ok=True)
        (data / name).write_text(text)
    for entry in data.iterdir():
        (folder / entry.name).symlink_to(f"..data/{entry.name}")


def mount_suite(manifests: list[dict[str, Any]], folder: Path) -> None:
    """Make `folder` look like the pod's /etc/clusterspec."""
    for path, config_map in get_mounted_config_maps(manifests).items():
        write_volume(folder / Path(path).relative_to(MOUNT), config_map.get("data", {}))
