"""`clusterspec init --repository` without a cluster."""

import os
import subprocess
import sys

import pytest

from clusterspec.bootstrap.throwaway.planning.plan import make_plan
from clusterspec.core import paths
from clusterspec.target.inventory import load
from tests import warm
from tests.integration.bootstrap.throwaway.repositories import (
    URL,
    application,
    index_objects,
    kustomization,
    release,
    run_git,
    with_flux,
    write_files,
)
from tests.unit.bootstrap.throwaway.samples import manifest, workload


@pytest.fixture
def run_init(tmp_path, monkeypatch):
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "missing"))

    def run(files, *options):
        checkout = write_files(tmp_path / "checkout", files)
        return warm.run(["clusterspec", "init", "--repository=.", *options], cwd=checkout)

    return run


def test_drafted_inventory_loads_and_its_plan_omits_the_listed_objects(run_init, tmp_path):
    claim = manifest(
        "PersistentVolumeClaim", "a", spec={"storageClassName": "ceph", "accessModes": ["ReadWriteMany"]}
    )
    result = run_init(with_flux({"k8s/apps.yaml": (release("cilium"), release("external-dns"), claim)}))
    assert result.returncode == 0, result.stderr
    assert "cannot run: external-dns: it updates DNS records" in result.stdout
    assert "next: pytest -m bootstrap --target=throwaway" in result.stdout
    inventory = load(tmp_path / "checkout/inventory.toml")
    settings = inventory.throwaway
    assert (settings.root, settings.skip, settings.accept) == ("k8s", ("HelmRelease apps/cilium",), ())
    plan = make_plan(inventory.repository.path, tmp_path / "run", settings, URL)
    assert (plan.deployment.releases, plan.storage_classes) == ((), {"ceph"})
    assert index_objects(plan.deployment)["PersistentVolumeClaim apps/a"].get("spec", "accessModes") == [
        "ReadWriteOnce"
    ]


def _build_website(name, **container):
    deployment = workload(name)
    deployment["spec"]["template"]["spec"]["containers"][0].update(container)
    ingress = manifest(
        "Ingress", name, "networking.k8s.io/v1", spec={"rules": [{"host": f"{name}.home.example"}]}
    )
    return deployment, ingress


def test_init_fits_on_one_screen_and_suggests_the_smallest_website_without_obstacles(run_init):
    files = {
        f"k8s/site{number}/all.yaml": (*_build_website(f"site{number}"), workload(f"site{number}-db"))
        for number in range(80)
    }
    files |= {f"k8s/dns{number}/all.yaml": release(f"dns{number}", "external-dns") for number in range(40)}
    files |= {
        "k8s/blog/all.yaml": _build_website("blog", envFrom=[{"secretRef": {"name": "lost"}}]),
        "k8s/cache/all.yaml": workload("cache"),
        "k8s/wiki/all.yaml": _build_website("wiki"),
    }
    lines = run_init(with_flux(files)).stdout.splitlines()
    assert len(lines) <= 24, lines
    assert "throwaway cluster: Flux deploys k8s; 83 of 123 applications can run" in lines
    assert "  obstacle: Deployment apps/blog needs Secret apps/lost, which nothing creates" in lines
    assert lines[-1] == "next: pytest -m bootstrap --target=throwaway --application=wiki"


def test_neither_a_first_nor_a_second_init_asks_for_a_kubeconfig(run_init):
    for files in (with_flux({"k8s/web.yaml": workload("web")}), {}):
        output = run_init(files).stdout
        assert "kubeconfig" not in output.lower()
        assert output.splitlines()[-1].startswith("next: pytest -m bootstrap --target=throwaway")


def test_existing_gitignore_gets_the_folder_of_the_runs_once(run_init, tmp_path):
    run_init(with_flux({"k8s/web.yaml": workload("web"), ".gitignore": "*.key"}))
    run_init({})
    assert (tmp_path / "checkout/.gitignore").read_text() == "*.key\n/reports/out/\n"


def test_first_run_of_a_suite_in_a_subfolder_starts_there(run_init):
    output = run_init(with_flux({"k8s/web.yaml": workload("web")}), "tests").stdout
    assert (
        output.splitlines()[-1]
        == "next: cd tests && pytest -m bootstrap --target=throwaway --application=web"
    )


def test_init_names_a_file_that_it_cannot_read(run_init):
    files = {"k8s/apps.yaml": kustomization("apps", "./apps"), "apps/broken.yaml": "a:\n\tb: 1\n"}
    assert "not read: apps/broken.yaml" in run_init(with_flux(files)).stdout


def test_secret_that_a_script_creates_is_drafted_and_generated(run_init, tmp_path):
    env = [{"name": "TOKEN", "valueFrom": {"secretKeyRef": {"name": "wiki-token", "key": "token"}}}]
    script = "#!/bin/sh\nkubectl -n apps create secret generic wiki-token --from-literal=token=$1\n"
    result = run_init(with_flux({"k8s/wiki.yaml": _build_website("wiki", env=env), "setup.sh": script}))
    assert "obstacle" not in result.stdout
    inventory = load(tmp_path / "checkout/inventory.toml")
    plan = make_plan(inventory.repository.path, tmp_path / "run", inventory.throwaway, URL)
    assert [(secret["metadata"]["name"], [*secret["data"]]) for secret in plan.secrets] == [
        ("wiki-token", ["token"])
    ]
    assert plan.selection.obstacles == ()


def test_an_existing_inventory_gets_the_throwaway_table_only_once(run_init, tmp_path):
    files = {
        "root.yaml": application("root", path="argocd"),
        "argocd/kustomization.yaml": {"helmCharts": [{"name": "argo-cd", "repo": "https://charts.example"}]},
        "inventory.toml": b"\xef\xbb\xbf# mine\r\nschema = 1\r\n",
    }
    file = tmp_path / "checkout/inventory.toml"
    run_init(files)
    first = file.read_bytes()
    run_init({})
    assert file.read_bytes() == first
    assert b"# mine" in first
    assert load(file).throwaway.install == ("argocd",)


def test_init_fails_with_advice_if_the_repository_has_no_flux_or_argo_cd_root(run_init):
    result = run_init({"web.yaml": workload("web")}, "--print")
    assert result.returncode != 0
    assert "no root Kustomization of Flux and no Application of Argo CD" in result.stderr
    assert "pass the checkout of the manifests with --repository" in result.stderr


@pytest.fixture
def collect(run_init, tmp_path, monkeypatch):
    """Return a function that collects a run of a committed repository with two websites, each with a feature."""
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.setenv("PYTHONPATH", str(paths.PACKAGE.parent), prepend=os.pathsep)
    checkout, files = tmp_path / "checkout", {}
    for name in ("blog", "wiki"):
        files[f"k8s/{name}/all.yaml"] = _build_website(name)
        files[f"features/{name}_pages.feature"] = (
            f"@conformance\nFeature: Pages\n  @id:{name}\n  Scenario: Home\n"
            f'    Then "https://{name}.home.example/" answers\n'
        )
    run_init(with_flux(files))
    tools = "[throwaway]\ninstall = []\nopen_network = true\n"
    tools += 'create = ["false", "{name}"]\ndelete = ["true", "{name}"]\n'
    inventory = checkout / "inventory.toml"
    inventory.write_text(inventory.read_text().replace("[throwaway]\n", tools))
    for arguments in (["init"], ["add", "."], ["commit", "--message=first"]):
        run_git(checkout, *arguments)
    command = [
        sys.executable,
        "-m",
        "pytest",
        "-m",
        "bootstrap",
        "--target=throwaway",
        "--collect-only",
        "-q",
    ]
    return lambda option: subprocess.run(
        [*command, option], cwd=checkout, capture_output=True, text=True, check=False
    )


def test_only_the_features_of_changed_applications_are_collected(collect, tmp_path):
    unchanged = collect("--changed-since=HEAD")
    assert unchanged.returncode == 5
    assert "no application that can run has changed" in unchanged.stdout + unchanged.stderr
    write_files(tmp_path / "checkout", {"k8s/wiki/all.yaml": _build_website("wiki", image="web:2")})
    output = collect("--changed-since=HEAD").stdout
    assert [name in output for name in ("wiki_pages", "blog_pages", "selected_applications")] == [
        True,
        False,
        True,
    ]


def test_unknown_application_is_a_usage_error(collect):
    result = collect("--application=wikki")
    assert (result.returncode, 'did you mean "wiki"?' in result.stderr) == (4, True)


def test_the_charts_of_flux_are_not_applications(run_init):
    result = run_init(
        with_flux({"k8s/flux.yaml": release("flux-instance"), "k8s/wiki.yaml": workload("wiki")})
    )
    assert "1 of 1 application can run" in result.stdout


def test_a_root_without_applications_is_an_obstacle_with_its_cause(run_init):
    result = run_init({"root.yaml": application("root", repoURL="REPLACE", path="REPLACE")})
    assert "obstacle: the root . leads to no application: root.yaml:" in result.stdout
    assert "its source replace is another repository" in result.stdout


def test_a_local_chart_without_an_application_is_emptied_if_its_subchart_reaches_the_outside(
    run_init, tmp_path
):
    backup = manifest("ScheduledBackup", "db", "postgresql.cnpg.io/v1")
    files = {
        "root.yaml": application("wiki", path="wiki"),
        "wiki/a.yaml": workload("wiki"),
        "charts/db/Chart.yaml": {"apiVersion": "v2", "name": "db", "version": "1.0.0"},
        "charts/db/templates/backup.yaml": backup,
        "apps/shop/Chart.yaml": {
            "apiVersion": "v2",
            "name": "shop",
            "version": "1.0.0",
            "dependencies": [{"name": "db", "version": "1.0.0", "repository": "file://../../charts/db"}],
        },
    }
    result = run_init(files)
    assert result.returncode == 0, result.stderr
    inventory = load(tmp_path / "checkout/inventory.toml")
    plan = make_plan(inventory.repository.path, tmp_path / "run", inventory.throwaway, URL)
    assert "dependencies" not in plan.copy.load("apps/shop/Chart.yaml")[0]
