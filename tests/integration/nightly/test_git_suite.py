"""Kustomize delivers a suite from Git to the CronJob, and a mounted suite has each feature once."""

import shutil
import subprocess

import pytest
import yaml

from clusterspec.core import paths, suites
from clusterspec.journeys.features import feature_files
from clusterspec.nightly.install.cronjob import PAGES_OPTION
from clusterspec.testing import feature_of
from tests.integration.nightly import git_suite
from tests.integration.nightly.git_suite import MOUNT


@pytest.fixture
def folder(tmp_path):
    git_suite.write_documented_folder(tmp_path / "git")
    return tmp_path / "git"


def test_a_new_feature_replaces_only_its_config_map(folder):
    before = git_suite.get_mounted_config_maps(git_suite.render_manifests(folder))
    git_suite.add_feature(folder, "wiki")
    after = git_suite.get_mounted_config_maps(git_suite.render_manifests(folder))
    assert next(iter(after)) == MOUNT, "the parent folder must be mounted first"
    renamed = [path for path in after if after[path]["metadata"]["name"] != before[path]["metadata"]["name"]]
    assert renamed == [f"{MOUNT}/features"]
    features = after[f"{MOUNT}/features"]
    assert features["data"].keys() == {"example.feature", "wiki.feature"}
    assert features["metadata"]["annotations"] == {"kustomize.toolkit.fluxcd.io/substitute": "disabled"}


def test_features_in_another_namespace_fail_the_build(folder):
    file = folder / "kustomization.yaml"
    kustomization = yaml.safe_load(file.read_text())
    kustomization["configMapGenerator"][1]["namespace"] = "wiki"
    file.write_text(yaml.safe_dump(kustomization))
    with pytest.raises(subprocess.CalledProcessError) as error:
        git_suite.render_manifests(folder)
    assert "cannot merge or replace" in error.value.stderr


@pytest.mark.parametrize("volumes", ["one per folder", "one with items"])
def test_a_mounted_suite_has_each_file_once(tmp_path, volumes):
    if volumes == "one per folder":
        git_suite.write_volume(tmp_path / "features", {"wiki.feature": "@id:wiki-runs", "shop.featur": ""})
        git_suite.write_volume(tmp_path / "steps", {"wiki.py": ""})
    else:
        files = {"features/wiki.feature": "@id:wiki-runs", "features/shop.featur": "", "steps/wiki.py": ""}
        git_suite.write_volume(tmp_path, files)
    suite = suites.Suite(tmp_path, own=True)
    assert suites.find_feature_files("wiki-runs", suite) == [suite.features / "wiki.feature"]
    assert feature_of(suite.steps / "wiki.py") == str(suite.features / "wiki.feature")
    assert [name for _, name in feature_files.find_misnamed_files(suite.features)] == ["shop.feature"]


def test_a_mounted_scenario_can_be_selected(folder, tmp_path):
    git_suite.add_feature(folder, "wiki")
    git_suite.mount_suite(git_suite.render_manifests(folder), tmp_path / "mounted")
    options = [
        "--collect-only",
        "-q",
        "--inventory=cluster.toml",
        "--scenario=wiki",
        f"--run-dir={tmp_path}/out",
    ]
    process = subprocess.run(
        [*suites.pytest_command(), *options],
        cwd=tmp_path / "mounted",
        capture_output=True,
        text=True,
        check=False,
    )
    assert process.returncode == 0, process.stdout + process.stderr
    assert "features/wiki.feature" in process.stdout


def test_the_pages_component_adds_a_server_on_the_node_of_the_runs(folder):
    assert "Deployment" not in {manifest["kind"] for manifest in git_suite.render_manifests(folder)}
    shutil.copytree(paths.DEPLOY / "kubernetes/pages", folder / "pages")
    with (folder / "kustomization.yaml").open("a") as file:
        file.write("components: [pages]\n")
    manifests = git_suite.render_manifests(folder)
    by_kind, job = {manifest["kind"]: manifest for manifest in manifests}, git_suite.get_pod_spec(manifests)
    server = by_kind["Deployment"]["spec"]["template"]["spec"]
    assert ("Service" in by_kind, "Ingress" in by_kind) == (True, False)
    assert job["containers"][0]["args"][-2:] == ["--profile=readonly", PAGES_OPTION]
    assert (server["affinity"], server["volumes"][0]) == (
        job["affinity"],
        *(v for v in job["volumes"] if v["name"] == "runs"),
    )
