"""Flux beside Terraform, tofu-controller and flux-operator."""

import base64
from datetime import UTC, datetime, timedelta

import jinja2
import pytest

from clusterspec.check.health.gitops import custom_resources, settling
from clusterspec.core import paths
from clusterspec.core.kube.flux import get_tracked_branch as branch_of
from clusterspec.journeys.shared.flux import UNKNOWN_LOGIN, Flux, ScratchFlux, filter_by_name
from clusterspec.probes.gitops import flux, flux_history, git, ownership
from clusterspec.target.inventory import Gitops
from clusterspec.target.resources import volumes
from clusterspec.target.resources.namespaces import Scratch
from clusterspec.target.resources.objects import make_run_labels
from clusterspec.target.resources.run import RunIdentity
from tests.apiserver.objects import Namespace, condition

URL = "ssh://git@git.example.org/cluster"
NOW = datetime.now(UTC)


def test_scenario_git_sources_reference_credentials_without_copying_them(api, server, space, tmp_path):
    space.custom("GitRepository", "flux-system", {"url": URL, "secretRef": {"name": "personal"}})
    key, hosts = tmp_path / "key", tmp_path / "hosts"
    key.write_text("the owner's key")
    hosts.write_text(git.generate_wrong_known_hosts())
    templates = jinja2.Environment(loader=jinja2.FileSystemLoader(paths.STEPS / "manifests"))
    scratch = Scratch(
        api, Namespace(server, "clusterspec-own").name, make_run_labels(RunIdentity("run-own")), templates
    )
    own = ScratchFlux(Flux(api, Gitops("main", space.name)), scratch, git.Remote(URL, key, hosts))
    own.source("known")
    own.source("lost", url="https://git.invalid/nothing")
    own.source("refused", login=UNKNOWN_LOGIN)
    own.kustomization("first", "known")

    name, listed = (
        own.scratch.namespace,
        "/apis/source.toolkit.fluxcd.io/v1/namespaces/{}/gitrepositories".format,
    )
    beside = server.request("GET", f"{listed(space.name)}/{name}-known")
    assert beside["spec"]["secretRef"] == {"name": "personal"}
    assert [(one["kind"], one["name"]) for one in beside["metadata"]["ownerReferences"]] == [
        ("Namespace", name)
    ]
    assert "secretRef" not in server.request("GET", f"{listed(name)}/lost")["spec"]
    (first,) = filter_by_name(flux.list_kustomizations(api, ""), name, "first")
    assert first.source == f"GitRepository {space.name}/{name}-known"
    (secret,) = server.request("GET", f"/api/v1/namespaces/{name}/secrets")["items"]
    assert base64.b64decode(secret["data"]["identity"]).startswith(b"-----BEGIN")


@pytest.mark.parametrize(
    ("ref", "branch"),
    [
        ({"name": "refs/heads/release/2"}, "release/2"),
        ({"name": "refs/heads/main", "branch": "old"}, "main"),
        ({"branch": "main"}, "main"),
        ({}, "master"),
        ({"name": "refs/tags/v1"}, ""),
        ({"semver": "1.x", "branch": "main"}, ""),
    ],
)
def test_branch_is_read_from_the_ref_field_that_flux_prefers(ref, branch):
    assert branch_of({"ref": ref}) == branch


def test_applied_revisions_are_found_for_a_source_with_a_full_ref_name(api, space):
    url = f"{URL}/{space.name}"
    space.custom("GitRepository", "all", {"url": url, "ref": {"name": "refs/heads/main"}})
    spec = {"sourceRef": {"kind": "GitRepository", "name": "all"}}
    space.custom("Kustomization", "all", spec, lastAppliedRevision="refs/heads/main@sha1:abc")
    assert flux.get_git_repository(api, space.name, "all").branch == "main"
    assert flux_history.list_applied_revisions(api, url, NOW) == {"main@sha1:abc"}


def test_blocked_artifact_download_falls_back_to_the_kustomization_status(api, space, monkeypatch):
    monkeypatch.setattr(
        flux,
        "try_artifact_download",
        lambda _api, source: flux.Download(source.key, "timed out", blocked=True),
    )
    failed = condition("Ready", "False", "ArtifactFailed", "failed to download archive: 404")
    for name, ready in (("served", condition("Ready", "True")), ("lost", failed)):
        space.custom("Kustomization", name, conditions=[ready], observedGeneration=1)
    found = Flux(api, Gitops("main")).downloads([flux.Source("GitRepository", "a", "b", ready=True)])
    assert [one for one in found if space.name in one.source] == [
        flux.Download(f"Kustomization {space.name}/lost", failed["message"]),
        flux.Download(f"Kustomization {space.name}/served"),
    ]


def revision(number, status, hours, values="same"):
    deployed = (NOW - timedelta(hours=hours)).isoformat()
    return {"version": number, "status": status, "configDigest": values, "lastDeployed": deployed}


@pytest.mark.parametrize(
    ("history", "edited", "restless"),
    [
        ([revision(3, "deployed", 1), revision(2, "superseded", 9)], False, True),
        ([revision(3, "deployed", 1), revision(2, "superseded", 9)], True, False),
        (
            [revision(4, "deployed", 1), revision(3, "failed", 2), revision(2, "superseded", 9, "old")],
            False,
            False,
        ),
        ([revision(3, "deployed", 90), revision(2, "superseded", 99)], False, False),
    ],
    ids=["forced", "post-renderer", "retry", "long-ago"],
)
def test_only_unexplained_helm_upgrades_count_as_an_upgrade_loop(
    api, server, space, history, edited, restless
):
    space.custom("HelmRelease", "app", {"interval": "1h"}, history=history)
    if edited:
        path = f"/apis/helm.toolkit.fluxcd.io/v2/namespaces/{space.name}/helmreleases/app"
        change = {"spec": {"postRenderers": [{"kustomize": {}}]}}
        server.request("PATCH", path, change, content_type="application/merge-patch+json")
    (release,) = filter_by_name(flux.list_helm_releases(api), space.name, "app")
    assert release.has_upgrade_loop(NOW - timedelta(hours=3), NOW - timedelta(days=2)) is restless


def test_a_new_cluster_has_not_settled_while_a_flux_object_is_pending(api, space):
    def pending():
        found = settling.observe(api, f"{space.name}/root", helm=True).pending
        return [each for each in found if f" {space.name}/" in each]

    assert pending() == [f"Kustomization {space.name}/root does not exist"]
    ready = {"conditions": [condition("Ready", "True")], "observedGeneration": 1}
    space.custom("Kustomization", "root", {}, **ready)
    space.custom("Kustomization", "paused", {"suspend": True})
    assert pending() == []
    space.custom("Kustomization", "new", {})
    space.custom("HelmRelease", "gitea", {})
    space.custom("Terraform", "sso", conditions=[condition("Ready", "False", "TFExecPlanFailed", "403")])
    cause, *others = pending()
    assert (f"Terraform {space.name}/sso" in cause, "403" in cause) == (True, True)
    assert [each.partition(" at ")[0] for each in others] == [
        f"Kustomization {space.name}/new",
        f"HelmRelease {space.name}/gitea",
    ]


def test_unready_custom_resource_is_reported_with_its_condition_message(api, space):
    failed = condition("Apply", "False", "TerraformAppliedFail", "503 Service Unavailable")
    unchanged = condition("Plan", "False", "TerraformPlannedNoChanges")
    space.custom("Terraform", "fine", conditions=[unchanged, condition("Ready", "True")])
    space.custom("Terraform", "refused", conditions=[condition("Ready", "False", "TFExecPlanFailed", "403")])
    space.custom("Terraform", "again", conditions=[condition("Ready", "Unknown", "Progressing"), failed])
    space.custom("Terraform", "unseen")
    for name in ("twice", "of-another"):
        space.custom(
            "Zone", name, conditions=[condition("Available", "False", "ZoneDuplicated", "it exists")]
        )
    space.custom("Zone", "silent")
    applied = frozenset(f"Zone.dns.example.org {space.name}/{name}" for name in ("twice", "silent"))
    found = custom_resources.read_resource_conditions(
        api, [flux.Kustomization("Kustomization", "a", "b", ready=True, objects=applied)]
    )
    assert found.ready == (f"Terraform {space.name}/fine",)
    assert [str(one) for one in found.unready if f" {space.name}/" in str(one)] == [
        f"Terraform {space.name}/again: TerraformAppliedFail: 503 Service Unavailable",
        f"Terraform {space.name}/refused: TFExecPlanFailed: 403",
        f"Terraform {space.name}/unseen: NotReconciled: it has no Ready condition",
        f"Zone {space.name}/twice: ZoneDuplicated: it exists",
    ]


def test_only_objects_created_with_manual_tools_are_reported_as_unowned(api, space):
    managers = {
        "cilium": "terraform-provider-helm_v3.1.0_x5",
        "manifest": "Terraform",
        "operated": "helm-operator",
        "clusterspec-secrets": "kubectl-client-side-apply",
        "installed": "helm",
        "typed": "kubectl-create",
    }
    for name, manager in managers.items():
        space.create(f"configmaps?fieldManager={manager}", {"metadata": {"name": name}, "data": {"a": "b"}})
    found = [one.key for one in ownership.find_drift(api, ()).unowned if space.name in one.key]
    assert found == [f"ConfigMap {space.name}/installed", f"ConfigMap {space.name}/typed"]


def test_helm_release_of_the_cni_plugin_is_not_reported_as_unowned(api, space):
    for release, manager in (("cilium", "helm"), ("wiki", "helm"), ("calico", "kubectl-edit")):
        metadata = {"name": release, "annotations": {"meta.helm.sh/release-name": release}}
        space.create(f"configmaps?fieldManager={manager}", {"metadata": metadata})
    found = [one.key for one in ownership.find_drift(api, ()).unowned if space.name in one.key]
    assert found == [f"ConfigMap {space.name}/calico", f"ConfigMap {space.name}/wiki"]


def test_only_provisioned_volumes_of_a_killed_run_are_deleted(api, server):
    claims = {
        "pvc-1": ("clusterspec-00000001-dead-gwx1", "1"),
        "pvc-2": ("clusterspec-00000001-alive-gwx1", "2"),
        "pvc-3": ("gitea", "3"),
        "photos": ("clusterspec-00000001-dead-gwx1", "4"),
    }
    for name, (namespace, uid) in claims.items():
        spec = {
            "capacity": {"storage": "1Mi"},
            "accessModes": ["ReadWriteOnce"],
            "hostPath": {"path": "/data"},
        }
        spec |= {"claimRef": {"namespace": namespace, "name": "kept", "uid": uid}}
        server.request("POST", "/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": spec})
    assert list(
        volumes.delete_leftover_volumes(api, RunIdentity("run-mine", is_over=lambda nonce: nonce == "dead"))
    ) == ["pvc-1"]
    found = server.request("GET", "/api/v1/persistentvolumes")["items"]
    policies = {one["metadata"]["name"]: one["spec"]["persistentVolumeReclaimPolicy"] for one in found}
    assert policies == dict.fromkeys(claims, "Retain") | {"pvc-1": "Delete"}
