"""The units of Flux' Kustomizations, and the repository that they come from."""

import re
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest

from clusterspec.bootstrap.repository.reading.substitution import VARIABLE
from clusterspec.lab import fixed_settings, topology
from clusterspec.lab.artifacts.build import Artifacts
from clusterspec.lab.images import definitions
from clusterspec.lab.lab import REPOSITORY, Lab
from clusterspec.lab.units import kustomization, settings
from clusterspec.lab.units.layer_01_infrastructure import git_server
from clusterspec.lab.units.layer_02_services import kustomizations
from clusterspec.target import certificates
from clusterspec.target.inventory import load
from clusterspec.target.inventory.problem import UserError
from tests.architecture.code import ROOT
from tests.unit.cli.discovery import paper

HEAD = "0123456789abcdef0123456789abcdef01234567"
READY = {
    "type": "Ready",
    "status": "True",
    "observedGeneration": 1,
    "lastTransitionTime": "2026-01-01T00:00:00Z",
}


@pytest.fixture
def lab(tmp_path: Any, monkeypatch: pytest.MonkeyPatch) -> Lab:
    inventory = load(ROOT / "inventories" / "lab.toml")
    images = {image.name: f"clusterspec.lab/{image.name}:1" for image in definitions.load()}
    monkeypatch.setattr("clusterspec.lab.lab.LABS_DIR", tmp_path)
    versions = {image.version_of: "1" for image in definitions.load()}
    artifacts = Artifacts(tmp_path, tmp_path, images, versions, tmp_path)
    made = Lab("paper", inventory, topology.from_inventory(inventory), artifacts)
    (made.pki / "shared").mkdir(parents=True)
    certificates.create_ca(made.pki / "shared/ca", "the cluster's authority")
    made.persistent.mkdir(parents=True)
    (made.persistent / "sealing.crt").touch()
    return made


def test_every_flux_variable_is_used_in_the_manifests(lab: Lab, tmp_path: Path) -> None:
    files = (path for path in REPOSITORY.glob("k8s/*/*") if path.is_file() and path.suffix != ".py")
    used = {found[2] for file in files for found in VARIABLE.finditer(file.read_text())}
    unused = settings.build_flux_variables(paper.empty(lab.inventory, tmp_path)).keys() - used
    # The inventory plans Harbor, and the lab has only a stand-in.
    assert {name for name in unused if not name.startswith("image_")} == {"harbor_host"}


def test_an_inventory_that_contradicts_the_repository_is_refused(lab: Lab) -> None:
    fixed_settings.check(lab.inventory)
    services = {**lab.inventory.services, "vault": replace(lab.inventory.services["vault"], namespace="safe")}
    with pytest.raises(UserError, match=r"services\.vault\.namespace must be vault"):
        fixed_settings.check(replace(lab.inventory, services=services))


def test_unit_dependencies_follow_kustomization_dependencies() -> None:
    needs = {unit.name: unit.needs for unit in kustomizations.UNITS}
    assert needs["storage"] == ("flux", "core")
    assert needs["external_dns"] == ("flux", "powerdns")
    assert needs["vault_snapshot"] == ("flux", "vault", "vault_configuration")


def test_extra_readiness_conditions_refer_to_existing_kustomizations() -> None:
    assert kustomizations.MORE.keys() <= {
        found["metadata"]["name"] for found in kustomization.read_kustomizations()
    }


def answering(lab: Lab, monkeypatch: pytest.MonkeyPatch, **status: Any) -> None:
    """Let the API have a Kustomization with this status, and the Git server its newest commit."""
    branch = lab.git_storage / "platform.git/refs/heads/main"
    branch.parent.mkdir(parents=True)
    branch.write_text(f"{HEAD}\n")
    found = {"metadata": {"generation": 1}, "status": status}
    api = SimpleNamespace(get=lambda *_, **__: found)
    monkeypatch.setattr(Lab, "api", lambda _: api)


def test_a_failed_kustomization_is_reported_with_its_reason_and_is_fatal(
    lab: Lab, monkeypatch: pytest.MonkeyPatch
) -> None:
    failed = {**READY, "status": "False", "reason": "BuildFailed", "message": "variable not set: domain"}
    answering(lab, monkeypatch, conditions=[failed])
    lacks = kustomization.readiness_problems(lab, "storage")
    assert lacks == ("storage: BuildFailed: variable not set: domain",)
    assert kustomization.find_fatal_problem(lacks) == lacks[0]


def test_kustomization_at_an_older_commit_is_not_ready(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    answering(lab, monkeypatch, conditions=[READY], lastAppliedRevision="main@sha1:ffff")
    (lack,) = kustomization.readiness_problems(lab, "storage")
    assert re.fullmatch(f"storage: main@sha1:ffff is applied, but .* has {HEAD}", lack)
    assert kustomization.find_fatal_problem((lack,)) is None


def test_kustomization_is_ready_only_if_its_workloads_have_rolled_out(
    lab: Lab, monkeypatch: pytest.MonkeyPatch
) -> None:
    ids = (
        "storage_provisioner_apps_Deployment",
        "_storage__Namespace",
        "_a__b_rbac.authorization.k8s.io_ClusterRole",
    )
    inventory = {"entries": [{"id": each, "v": "v1"} for each in ids]}
    answering(
        lab, monkeypatch, conditions=[READY], lastAppliedRevision=f"main@sha1:{HEAD}", inventory=inventory
    )
    asked: list[tuple[str, ...]] = []
    monkeypatch.setattr(
        "clusterspec.lab.units.rollout.readiness_problems",
        lambda _lab, *names: asked.append(names) or ("one pod of two",),
    )
    assert kustomization.readiness_problems(lab, "storage") == ("one pod of two",)
    assert asked == [("storage", "deployment/provisioner")]


def test_git_url_uses_the_git_server_hostname_in_the_example_domain() -> None:
    assert git_server.url() == f"ssh://git@{git_server.get_hostname()}/srv/git/platform.git"
    assert cast("str", git_server.get_hostname()).endswith(".example")
