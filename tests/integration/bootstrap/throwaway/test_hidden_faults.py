"""The faults of a repository that its copy hides, and how many of its applications count as deployed."""

import pytest

from clusterspec.bootstrap.throwaway.cluster.admission import Policy
from clusterspec.bootstrap.throwaway.verdicts.verdict import Verdict
from clusterspec.bootstrap.throwaway.workspace import Workspace
from clusterspec.target.inventory.throwaway import Throwaway
from tests.integration.bootstrap.throwaway.repositories import kustomization, with_flux
from tests.unit.bootstrap.throwaway.samples import SOPS, encrypted, manifest, workload

LEDGER = "Kustomization flux-system/ledger"


@pytest.fixture
def list_findings(plan_files, tmp_path):
    def find(files, **settings):
        verdict = Verdict(Workspace(tmp_path), Throwaway(**settings))
        verdict.record_plan(plan_files(with_flux(files), **settings), tmp_path / "checkout")
        return [(finding.object, finding.reason, finding.level) for finding in verdict.read_findings()]

    return find


@pytest.mark.parametrize(
    ("spec", "skip", "expected"),
    [
        ({}, (), [(LEDGER, "secrets-are-decrypted", "problem")]),
        ({"decryption": {"provider": "sops"}}, (), []),
        ({}, (LEDGER,), []),
    ],
)
def test_encrypted_secret_fails_only_in_a_deployed_kustomization_without_decryption(
    list_findings, spec, skip, expected
):
    files = {
        "k8s/apps.yaml": (kustomization("ledger", "./ledger", **spec), manifest("ConfigMap", "other")),
        "ledger/secret.sops.yaml": manifest(
            "Secret", "ledger", stringData={"password": encrypted()}, sops=SOPS
        ),
    }
    assert list_findings(files, skip=skip) == expected


def test_undefined_storage_class_that_the_run_supplies_is_a_warning(list_findings):
    files = {
        "k8s/class.yaml": manifest(
            "StorageClass", "fast", "storage.k8s.io/v1", "", provisioner="disk.example"
        ),
        "k8s/claim.yaml": manifest("PersistentVolumeClaim", "data", spec={"storageClassName": "fastt"}),
    }
    ((_, reason, level),) = list_findings(files, storage_classes=("fastt",))
    assert (reason, level) == ("storage-classes-exist", "warning")


@pytest.mark.parametrize(
    ("ready", "skip", "deployed"),
    [(("wiki", "shop"), (), 2), (("wiki",), (), 1), (("wiki", "shop"), ("Deployment apps/*",), 0)],
)
def test_application_counts_as_deployed_only_if_it_is_in_the_copy_and_became_ready(
    plan_files, tmp_path, ready, skip, deployed
):
    names = ("wiki", "shop", "media")
    files = {
        "k8s/apps.yaml": tuple(kustomization(name, f"./{name}", suspend=name == "media") for name in names),
        **{f"{name}/objects.yaml": (workload(name), manifest("ConfigMap", name)) for name in names},
    }
    plan, units = (
        plan_files(with_flux(files), skip=skip),
        {f"Kustomization flux-system/{name}" for name in ready},
    )
    assert Verdict(Workspace(tmp_path), Throwaway()).count_applications(plan, units) == (deployed, 3)


@pytest.mark.parametrize(("replaced", "deployed"), [(("agent",), 1), (("agent", "wiki"), 0)])
def test_application_counts_as_deployed_unless_all_its_workloads_are_placeholders(
    plan_files, tmp_path, replaced, deployed
):
    files = {
        "k8s/apps.yaml": kustomization("all", "./all"),
        "all/objects.yaml": (workload("agent"), workload("wiki")),
    }
    Policy(replaced={f"Deployment apps/{name}": ["app"] for name in replaced}).save(tmp_path)
    verdict = Verdict(Workspace(tmp_path), Throwaway())
    counts = verdict.count_applications(plan_files(with_flux(files)), {"Kustomization flux-system/all"})
    assert counts == (deployed, 1)
