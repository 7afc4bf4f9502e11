"""The copy of a Flux repository."""

import json

import pytest

from clusterspec.bootstrap.repository.reading.clusters import decode_data
from clusterspec.bootstrap.throwaway.planning.plan import make_plan
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.throwaway import Throwaway, ThrowawayPatch
from tests.integration.bootstrap.throwaway.repositories import (
    HTTPS,
    NFS,
    SOURCE,
    URL,
    describe_changes,
    git_repository,
    index_objects,
    kustomization,
    list_unlisted_changes,
    release,
    run_git,
    snapshot,
    with_flux,
    write_files,
)
from tests.unit.bootstrap.throwaway.samples import SOPS, encrypted, manifest, to_yaml, workload

REMOTE_WRITE = {"remoteWrite": [{"url": "https://metrics.example/push"}]}
EXTERNAL_SECRETS = "external-secrets.io/v1"


def build_patch(kind, name, operation, path, value):
    operations = [{"op": operation, "path": path, "value": value}]
    return {"target": {"kind": kind, "name": name}, "patch": json.dumps(operations)}


APPS = {
    "crlf.yaml": to_yaml(workload("media", volumes=[NFS])).replace("\n", "\r\n").encode("utf-8-sig"),
    "utf16.yaml": to_yaml(release("external-dns")).encode("utf-16"),
    "link.yaml": None,
    "workloads.yaml": (
        *(workload(name) for name in ("web", "json-patched", "merge-patched", "accepted")),
        workload("gpu", nodeSelector={"gpu": "yes"}),
    ),
    "releases.yaml": (
        release("velero"),
        release("wiki", dependsOn=[{"name": "external-dns"}, {"name": "velero"}]),
        release("blog"),
        release("remote", kubeConfig={"secretRef": {"name": "other-cluster"}}),
        release("agent", valuesFrom=[{"kind": "ConfigMap", "name": "agent"}]),
        release("kept-agent", valuesFrom=[{"kind": "ConfigMap", "name": "kept-agent"}]),
        manifest("ConfigMap", "kept-agent", data={"values.yaml": to_yaml(REMOTE_WRITE)}),
    ),
    "secrets.yaml": (
        manifest("SealedSecret", "sealed", "bitnami.com/v1alpha1", spec={"encryptedData": {"token": "AgB"}}),
        manifest("SecretStore", "vault", EXTERNAL_SECRETS, spec={"provider": {"vault": {"path": "real"}}}),
        manifest(
            "ExternalSecret",
            "db",
            EXTERNAL_SECRETS,
            spec={"data": [{"secretKey": "a", "remoteRef": {"key": "db"}}]},
        ),
        manifest(
            "Issuer", "acme", "cert-manager.io/v1", spec={"acme": {"server": "https://staging.example"}}
        ),
    ),
    "host.yaml": manifest("ConfigMap", "host", data={"host": "wiki.${SECRET_DOMAIN}"}),
}
APPS_KUSTOMIZATION = {
    "resources": list(APPS),
    "configMapGenerator": [
        {
            "name": "agent",
            "namespace": "apps",
            "files": ["values.yaml"],
            "options": {"disableNameSuffixHash": True},
        }
    ],
    "patches": [
        build_patch("Deployment", "json-patched", "add", "/spec/template/spec/volumes", [NFS]),
        build_patch("HelmRelease", "blog", "add", "/spec/dependsOn", [{"name": "external-dns"}]),
        {"path": "tunnel.yaml"},
        {"path": "volume.yaml", "target": {"name": "accepted"}},
    ],
}
FILES = with_flux(
    {
        **{f"apps/{name}": content for name, content in APPS.items() if content},
        "apps/kustomization.yaml": APPS_KUSTOMIZATION,
        "apps/values.yaml": {"replicas": 1, **REMOTE_WRITE},
        "apps/tunnel.yaml": workload("merge-patched", "cloudflared:1"),
        "apps/volume.yaml": workload("any", volumes=[{"name": "a", "nfs": {"server": "kept.example"}}]),
        "shared/linked.yaml": workload("linked", volumes=[NFS]),
        "storage/ceph.yaml": (release("rook-ceph"), workload("tools", volumes=[NFS])),
        "by-hand/token.yaml": manifest("Secret", "by-hand", stringData={"token": encrypted()}, sops=SOPS),
        "k8s/variables.yaml": manifest(
            "Secret",
            "variables",
            namespace="flux-system",
            stringData={"SECRET_DOMAIN": encrypted()},
            sops=SOPS,
        ),
        "k8s/sources.yaml": (git_repository("charts", HTTPS), git_repository("other", f"{HTTPS}-other")),
        "k8s/layers.yaml": (
            kustomization("storage", "./storage"),
            kustomization(
                "apps",
                "./apps",
                dependsOn=[{"name": "storage"}, {"name": "flux-system"}],
                healthChecks=[{"kind": "Deployment", "namespace": "apps", "name": "external-dns"}],
                decryption={"provider": "sops", "secretRef": {"name": "sops-age"}},
                postBuild={"substituteFrom": [{"kind": "Secret", "name": "variables"}]},
                patches=[
                    build_patch("Issuer", "acme", "replace", "/spec/acme/server", "https://acme.example")
                ],
            ),
        ),
    }
)
ACCEPTED = ("HelmRelease apps/velero", "HelmRelease apps/kept-agent", "Deployment apps/accepted")
SETTINGS = Throwaway(
    skip=("Kustomization flux-system/stor*",),
    accept=ACCEPTED,
    patches=(
        ThrowawayPatch("HelmRelease apps/remote", remove=("/spec/kubeConfig",)),
        ThrowawayPatch(
            "Deployment apps/gpu", {"spec": {"replicas": 1}}, ("/spec/template/spec/nodeSelector",)
        ),
    ),
    secrets={
        "flux-system/variables": {"SECRET_DOMAIN": "home.example"},
        "apps/by-hand": {"token": "test-token"},
    },
)


@pytest.fixture(scope="module")
def planned(tmp_path_factory):
    """Return the plan, and the state of the checkout before and after."""
    folder = tmp_path_factory.mktemp("flux")
    checkout = write_files(folder / "checkout", FILES)
    (checkout / "apps/link.yaml").symlink_to(checkout / "shared/linked.yaml")
    run_git(checkout, "init")
    run_git(checkout, "add", "k8s")
    before = snapshot(checkout)
    return make_plan(checkout, folder / "run", SETTINGS, URL), before, snapshot(checkout)


@pytest.fixture
def plan(planned):
    return planned[0]


@pytest.fixture
def objects(plan):
    return index_objects(plan.deployment)


def test_the_checkout_is_unchanged(planned):
    assert planned[1] == planned[2]


def test_the_plan_lists_exactly_the_changed_objects(plan):
    assert list_unlisted_changes(plan) == []
    for name in ("Deployment apps/web", "GitRepository flux-system/other", "Deployment apps/tools"):
        assert describe_changes(plan, name) == ""


def test_only_sources_for_this_repository_are_pointed_at_the_repository_copy(plan, objects):
    expected = {"interval": "10m", "url": URL, "ref": {"branch": "main"}}
    for name in ("flux-system", "charts"):
        assert objects[f"GitRepository flux-system/{name}"].get("spec") == expected
    assert objects["GitRepository flux-system/other"].get("spec", "url") == f"{HTTPS}-other"
    assert [root["kind"] for root in plan.roots] == ["GitRepository", "Kustomization"]
    assert plan.roots[0]["spec"] == expected


@pytest.mark.parametrize("name", ["media", "linked", "json-patched"])
def test_a_network_volume_is_replaced_by_an_empty_dir(plan, objects, name):
    volumes = objects[f"Deployment apps/{name}"].get("spec", "template", "spec", "volumes")
    assert volumes == [{"name": "media", "emptyDir": {}}]
    assert describe_changes(plan, f"Deployment apps/{name}") == "deployed without its network volume"


@pytest.mark.parametrize("name", ["HelmRelease apps/external-dns", "Deployment apps/merge-patched"])
def test_an_object_that_writes_to_external_systems_is_left_out(plan, objects, name):
    assert name not in objects
    (change,) = (change for change in plan.changes if change.subject == name)
    assert change.is_outside
    assert change.what.startswith("left out")


def test_remote_write_is_removed_from_a_values_file(plan):
    assert [item.values for item in plan.deployment.releases if item.chart == "agent"] == [{"replicas": 1}]


def test_accepted_objects_are_unchanged(plan, objects):
    original = index_objects(plan.original)
    assert {change.subject for change in plan.accepted} == {*ACCEPTED}
    for name in (*ACCEPTED, "ConfigMap apps/kept-agent"):
        assert objects[name].body == original[name].body
        assert describe_changes(plan, name) == ""


def test_dependencies_and_health_checks_on_an_omitted_object_are_removed(plan, objects):
    assert objects["HelmRelease apps/wiki"].get("spec", "dependsOn") == [{"name": "velero"}]
    assert objects["HelmRelease apps/blog"].get("spec", "dependsOn") == []
    assert objects["Kustomization flux-system/apps"].get("spec", "dependsOn") == [{"name": "flux-system"}]
    assert objects["Kustomization flux-system/apps"].get("spec", "healthChecks") == []
    assert describe_changes(plan, "HelmRelease apps/wiki") == "does not wait for external-dns"


def test_secrets_and_issuers_are_replaced_with_local_substitutes(plan, objects):
    assert decode_data(objects["Secret apps/sealed"]) == {"token": plan.placeholders.password}
    assert list(objects["SecretStore apps/vault"].get("spec", "provider")) == ["fake"]
    assert list(objects["Issuer apps/acme"].get("spec")) == ["ca"]
    assert objects["ConfigMap apps/host"].get("data", "host") == "wiki.home.example"
    assert not any("ENC[" in text for _, text in plan.copy.iter_texts())


def test_the_run_creates_the_secrets_that_no_controller_deploys(plan):
    assert {secret["metadata"]["name"] for secret in plan.secrets} == {"by-hand"}


def test_skips_and_patches_are_applied(objects):
    assert "HelmRelease apps/rook-ceph" not in objects
    assert "kubeConfig" not in objects["HelmRelease apps/remote"].get("spec")
    assert objects["Deployment apps/gpu"].get("spec") == {**workload("gpu")["spec"], "replicas": 1}


@pytest.mark.parametrize(
    ("kind", "url"), [("OCIRepository", "oci://registry.example/cluster"), ("GitRepository", HTTPS)]
)
def test_the_sync_source_of_a_flux_instance_is_replaced(plan_files, kind, url):
    sync = {"kind": kind, "name": "cluster", "url": url, "path": "k8s"}
    files = {
        "k8s/flux.yaml": manifest(
            "FluxInstance", "flux", "fluxcd.controlplane.io/v1", "flux-system", spec={"sync": sync}
        ),
        "k8s/source.yaml": manifest(kind, "second", SOURCE, "flux-system", spec={"url": url}),
        "k8s/apps.yaml": kustomization("apps", "./apps", sourceRef={"kind": kind, "name": "cluster"}),
        "apps/web.yaml": workload("web"),
    }
    plan = plan_files(files)
    objects = index_objects(plan.deployment)
    assert url not in str([obj.body for obj in objects.values()])
    assert (
        objects["Kustomization flux-system/apps"].get("spec", "sourceRef")
        == plan.roots[1]["spec"]["sourceRef"]
    )
    assert plan.roots[0]["metadata"]["name"] == "cluster"
    assert list_unlisted_changes(plan) == []


SMALL = with_flux(
    {
        "k8s/kustomization.yaml": {
            "resources": ["flux-system/gotk-sync.yaml", "web.yaml"],
            "replicas": [{"name": "web", "count": 3}],
            "secretGenerator": [
                {"name": "made", "namespace": "apps", "options": {"disableNameSuffixHash": True}}
            ],
        },
        "k8s/web.yaml": {**workload("web"), "spec": {**workload("web")["spec"], "replicas": 2}},
    }
)


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ({"skip": ("Deployment apps/wep",)}, 'did you mean "Deployment apps/web"'),
        (
            {"accept": ("Job other/missing",)},
            'throwaway.accept: the repository deploys no "Job other/missing"',
        ),
        ({"skip": ("Secret apps/made",)}, "is generated by k8s/kustomization.yaml"),
        ({"secrets": {"apps/made": {"a": "value"}}}, "is generated by k8s/kustomization.yaml"),
        ({"secrets": {"web": {"a": "value"}}}, 'is neither "NAMESPACE/NAME" nor an encrypted file'),
        ({"patches": (ThrowawayPatch("Deployment *", remove=("/spec/x",)),)}, "has no field /spec/x"),
        (
            {"patches": (ThrowawayPatch("Deployment *", {"metadata": {"name": "b"}}),)},
            "does not render after",
        ),
        ({"root": "apps"}, "set throwaway.root to k8s"),
    ],
)
def test_a_setting_that_cannot_work_is_an_error(plan_files, settings, message):
    with pytest.raises(UserError, match=message):
        plan_files(SMALL, **settings)


def test_accepting_one_of_two_objects_of_a_manifest_is_an_error(plan_files):
    files = {
        "base/web.yaml": workload("web", volumes=[NFS]),
        "base/kustomization.yaml": {"resources": ["web.yaml"]},
        **{
            f"k8s/{name}/kustomization.yaml": {"namespace": name, "resources": ["../../base"]}
            for name in "ab"
        },
    }
    with pytest.raises(UserError, match=r"Deployment a/web would lose its spec.template.spec.volumes"):
        plan_files(with_flux(files), accept=("Deployment a/web",))


def test_an_overlay_that_restores_the_real_url_is_an_error(plan_files):
    patch = build_patch("GitRepository", "flux-system", "replace", "/spec/url", HTTPS)
    files = {"k8s/kustomization.yaml": {"resources": ["flux-system/gotk-sync.yaml"], "patches": [patch]}}
    with pytest.raises(
        UserError, match=r"GitRepository flux-system/flux-system .* would still fetch the real"
    ):
        plan_files(with_flux(files))


def test_a_root_that_does_not_render_is_an_error_with_the_cause(plan_files):
    with pytest.raises(UserError, match=r"the root k8s deploys nothing: .*missing\.yaml"):
        plan_files(with_flux({"k8s/kustomization.yaml": {"resources": ["missing.yaml"]}}))
