"""`clusterspec init --repository` without a cluster."""

import pytest

from clusterspec._throwaway.plan import make_plan
from clusterspec.inventory import load
from tests import warm
from tests.integration.throwaway.repositories import (
    URL,
    application,
    index_objects,
    release,
    with_flux,
    write_files,
)
from tests.unit.throwaway.samples import manifest, workload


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
    assert "HelmRelease apps/external-dns: left out: it updates DNS records" in result.stdout
    assert "next: pytest -m bootstrap --target=throwaway" in result.stdout
    inventory = load(tmp_path / "checkout/inventory.toml")
    settings = inventory.throwaway
    assert (settings.root, settings.skip, settings.accept) == ("k8s", ("HelmRelease apps/cilium",), ())
    plan = make_plan(inventory.repository.path, tmp_path / "run", settings, URL)
    assert (plan.deployment.releases, plan.storage_classes) == ((), {"ceph"})
    assert index_objects(plan.deployment)["PersistentVolumeClaim apps/a"].get("spec", "accessModes") == [
        "ReadWriteOnce"
    ]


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
