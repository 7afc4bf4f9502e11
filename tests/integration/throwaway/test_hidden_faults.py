"""The faults of a repository that its copy hides, and how many of its applications count as deployed."""

import pytest

from clusterspec._throwaway.verdict import Verdict
from clusterspec._throwaway.workspace import Workspace
from clusterspec.inventory._throwaway import Throwaway
from tests.integration.throwaway.repositories import kustomization, with_flux
from tests.unit.throwaway.samples import SOPS, encrypted, manifest

LEDGER = "Kustomization flux-system/ledger"


@pytest.fixture
def list_findings(plan_files, tmp_path):
    def find(files, **settings):
        verdict = Verdict(Workspace(tmp_path), Throwaway(**settings))
        verdict.record_plan(plan_files(with_flux(files), **settings))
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
