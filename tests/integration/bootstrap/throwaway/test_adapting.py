"""How the copy is fitted to one small node, and how its generated values fit their consumers."""

import base64
import json

import pytest

from clusterspec.bootstrap.repository.reading.clusters import decode_data
from clusterspec.bootstrap.repository.reading.kustomize import Renderer
from clusterspec.bootstrap.throwaway.cluster.substitute_ingress import choose_image
from clusterspec.bootstrap.throwaway.cluster.substitutes import list_volume_folders
from clusterspec.target.inventory.throwaway import ThrowawayPatch
from tests.integration.bootstrap.throwaway.repositories import (
    HTTPS,
    NFS,
    application,
    describe_changes,
    git_repository,
    index_objects,
    kustomization,
    release,
    with_flux,
)
from tests.unit.bootstrap.throwaway.samples import SOPS, encrypted, manifest, to_yaml, workload

SECRETS = "external-secrets.io/v1"
VAULT = manifest(
    "ClusterSecretStore",
    "safe",
    SECRETS,
    "",
    spec={"provider": {"vault": {"server": "https://vault.example"}}},
)
POD = ("spec", "template", "spec")


def build_overlay(where, **pod):
    """Return a repository in which something other than the Deployment's manifest sets these fields of its pod."""
    patch = {"patch": to_yaml(manifest("Deployment", "web", "apps/v1", spec={"template": {"spec": pod}}))}
    files = {"base/web.yaml": workload("web"), "base/kustomization.yaml": {"resources": ["web.yaml"]}}
    overlay = {"web/kustomization.yaml": {"resources": ["../base"], "patches": [patch]}}
    return {
        "overlay": with_flux({**files, **overlay, "k8s/web.yaml": kustomization("web", "./web")}),
        "flux": with_flux({**files, "k8s/web.yaml": kustomization("web", "./base", patches=[patch])}),
        "flux without kustomization.yaml": with_flux(
            {"web/web.yaml": workload("web"), "k8s/web.yaml": kustomization("web", "./web", patches=[patch])}
        ),
        "argo": {**files, **overlay, "root/root.yaml": application("web", path="web")},
    }[where]


PLACES = ("overlay", "flux", "flux without kustomization.yaml", "argo")


@pytest.mark.parametrize("where", PLACES)
def test_patch_changes_a_field_wherever_it_is_set(plan_files, where):
    files = build_overlay(where, priorityClassName="high", hostname="a")
    merge = {"spec": {"template": {"spec": {"hostname": "b"}}}}
    patch = ThrowawayPatch("Deployment apps/web", merge, ("/spec/template/spec/priorityClassName",))
    pod = index_objects(plan_files(files, patches=(patch,)).deployment)["Deployment apps/web"].get(*POD)
    assert (pod.get("priorityClassName"), pod["hostname"]) == (None, "b")


def test_patch_removes_only_one_item_of_a_list(plan_files):
    patch = ThrowawayPatch("Deployment apps/web", remove=("/spec/template/spec/containers/0",))
    plan = plan_files(with_flux({"k8s/web.yaml": workload("web", "a", "b", "c")}), patches=(patch,))
    containers = index_objects(plan.deployment)["Deployment apps/web"].get(*POD, "containers")
    assert [container["image"] for container in containers] == ["b", "c"]


@pytest.mark.parametrize("where", PLACES)
def test_node_gets_the_selected_label_and_the_name_of_a_real_node_is_removed(plan_files, where):
    plan = plan_files(build_overlay(where, nodeSelector={"kubernetes.io/hostname": "nuc-2", "disk": "fast"}))
    assert plan.node_labels == {"disk": "fast"}
    assert index_objects(plan.deployment)["Deployment apps/web"].get(*POD, "nodeSelector") == {"disk": "fast"}
    assert "without its choice of a node" in describe_changes(plan, "Deployment apps/web")


def test_second_value_of_a_label_and_a_gpu_are_removed(plan_files):
    term = {"matchExpressions": [{"key": "zone", "operator": "In", "values": ["b"]}]}
    affinity = {
        "nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
    }
    films = workload("films", affinity=affinity, resourceClaims=[{"name": "gpu"}])
    films["spec"]["template"]["spec"]["containers"][0]["resources"] = {
        "claims": [{"name": "gpu"}],
        "limits": {"nvidia.com/gpu": 1},
    }
    plan = plan_files(with_flux({"k8s/a.yaml": (workload("a", nodeSelector={"zone": "a"}), films)}))
    pod = json.dumps(index_objects(plan.deployment)["Deployment apps/films"].get(*POD))
    assert (plan.node_labels, "gpu" in pod, "zone" in pod) == ({"zone": "a"}, False, False)
    assert (
        describe_changes(plan, "Deployment apps/films") == "deployed without its device and choice of a node"
    )


def test_requests_become_zero_and_limits_stay_in_values_and_values_files(plan_files):
    values = {"resources": {"requests": {"cpu": 4}, "limits": {"memory": "64Gi"}}}
    generator = {
        "name": "b",
        "namespace": "apps",
        "files": ["values.yaml"],
        "options": {"disableNameSuffixHash": True},
    }
    files = {
        "k8s/apps.yaml": kustomization("apps", "./apps"),
        "apps/kustomization.yaml": {"resources": ["a.yaml"], "configMapGenerator": [generator]},
        "apps/a.yaml": (
            release("a", values=values),
            release("b", valuesFrom=[{"kind": "ConfigMap", "name": "b"}]),
        ),
        "apps/values.yaml": values,
    }
    plan = plan_files(with_flux(files))
    expected = {"resources": {"requests": {"cpu": "0", "memory": "0"}, "limits": {"memory": "64Gi"}}}
    assert [item.values for item in plan.deployment.releases] == [expected, expected]
    assert describe_changes(plan, "Resource requests").startswith("set to zero")


def test_host_path_that_is_a_string_in_helm_values_is_no_volume_folder(plan_files):
    media = release("media")
    media["spec"]["values"] = {"persistence": {"cache": {"type": "hostPath", "hostPath": "/srv/cache"}}}
    plan = plan_files(with_flux({"k8s/a.yaml": media}))
    assert "/srv/cache" in str(plan.deployment.releases[0].values)
    assert list_volume_folders(plan) == []


def test_folder_that_replaces_a_network_volume_is_known_before_its_pod_starts(plan_files):
    volume = manifest("PersistentVolume", "photos", namespace="", spec={"capacity": {}, "nfs": NFS["nfs"]})
    plan = plan_files(with_flux({"k8s/a.yaml": volume}))
    assert list_volume_folders(plan) == [
        index_objects(plan.deployment)["PersistentVolume photos"].get("spec", "hostPath", "path")
    ]


@pytest.mark.parametrize("as_text", [False, True])
def test_manifests_in_helm_values_are_replaced_or_left_out_like_others(plan_files, as_text):
    reader = manifest(
        "ExternalSecret", "wiki", SECRETS, spec={"data": [{"secretKey": "a", "remoteRef": {"key": "wiki"}}]}
    )
    embedded = [VAULT, manifest("PushSecret", "push", SECRETS), reader]
    values = {"extraObjects": [*map(to_yaml, embedded)] if as_text else embedded}
    (item,) = plan_files(
        with_flux({"k8s/a.yaml": release("external-secrets", values=values)})
    ).deployment.releases
    store, _ = map(str, item.values["extraObjects"])
    assert ("vault.example" in store, "fake" in store, "wiki" in store) == (False, True, True)


def test_backups_in_the_values_of_a_database_chart_are_switched_off(plan_files):
    values = {
        "backups": {"enabled": True, "endpointURL": "https://s3.example.org"},
        "mode": "recovery",
        "recovery": {"a": 1},
    }
    plan = plan_files(with_flux({"k8s/a.yaml": release("db", "cluster", values=values)}))
    assert [item.values for item in plan.deployment.releases] == [
        {"backups": {"enabled": False}, "mode": "standalone"}
    ]
    assert "backup store" in describe_changes(plan, "HelmRelease apps/db")


def test_dependency_on_a_removed_container_goes_with_it(plan_files):
    containers = {
        "app": {"image": {"repository": "a"}, "dependsOn": "gluetun"},
        "gluetun": {"image": {"repository": "gluetun"}},
    }
    plan = plan_files(
        with_flux({"k8s/a.yaml": release("a", "app-template", values={"containers": containers})})
    )
    assert plan.deployment.releases[0].values == {"containers": {"app": {"image": {"repository": "a"}}}}


def test_imported_certificate_has_its_keys_in_base64(plan_files):
    spec = {
        "target": {"template": {"type": "kubernetes.io/tls"}},
        "dataFrom": [{"extract": {"key": "wildcard", "decodingStrategy": "Base64"}}],
    }
    plan = plan_files(
        with_flux({"k8s/a.yaml": (VAULT, manifest("ExternalSecret", "tls", SECRETS, spec=spec))})
    )
    (entry,) = index_objects(plan.deployment)["ClusterSecretStore safe"].get(
        "spec", "provider", "fake", "data"
    )
    fields = {key: base64.b64decode(value) for key, value in json.loads(entry["value"]).items()}
    assert fields.keys() == {"tls.crt", "tls.key"}
    assert fields["tls.crt"].startswith(b"-----BEGIN CERTIFICATE")


@pytest.mark.parametrize(("written", "expected"), [(encrypted(), "wiki"), ("wrong", "wrong")])
def test_only_a_generated_username_is_that_of_the_database_owner(plan_files, written, expected):
    initdb = {"owner": "wiki", "secret": {"name": "owner"}}
    cluster = manifest("Cluster", "db", "postgresql.cnpg.io/v1", spec={"bootstrap": {"initdb": initdb}})
    secret = manifest("Secret", "owner", stringData={"username": written, "password": encrypted()}, sops=SOPS)
    plan = plan_files(with_flux({"k8s/db.yaml": cluster, "k8s/secret.yaml": secret}))
    assert decode_data(index_objects(plan.deployment)["Secret apps/owner"])["username"] == expected


def test_decryption_that_a_parent_injects_is_removed(plan_files):
    child = kustomization("web", "./web")
    patch = {**child, "spec": {"decryption": {"provider": "sops", "serviceAccountName": "kms"}}}
    parent = kustomization("apps", "./apps", patches=[{"patch": to_yaml(patch)}])
    plan = plan_files(with_flux({"k8s/a.yaml": parent, "apps/a.yaml": child, "web/a.yaml": workload("web")}))
    assert index_objects(plan.deployment)["Kustomization flux-system/web"].get("spec") == child["spec"]


@pytest.mark.parametrize(
    ("spec", "field"),
    [({}, "SECRET_DOMAIN"), ({"target": {"template": {"data": {"SECRET_DOMAIN": "{{ .zone }}"}}}}, "zone")],
)
def test_variables_from_an_external_secret_are_rendered_as_the_store_serves_them(plan_files, spec, field):
    spec = {"dataFrom": [{"extract": {"key": "cluster"}}], **spec}
    files = {
        "k8s/a.yaml": (
            VAULT,
            manifest("ExternalSecret", "settings", SECRETS, "flux-system", spec=spec),
            kustomization(
                "web", "./web", postBuild={"substituteFrom": [{"kind": "Secret", "name": "settings"}]}
            ),
        ),
        "web/a.yaml": (
            workload("web"),
            manifest(
                "Ingress", "web", "networking.k8s.io/v1", spec={"rules": [{"host": "web.${SECRET_DOMAIN}"}]}
            ),
        ),
    }
    plan = plan_files(with_flux(files))
    objects = index_objects(plan.deployment)
    (entry,) = objects["ClusterSecretStore safe"].get("spec", "provider", "fake", "data")
    assert json.loads(entry["value"]) == {field: "throwaway.test"}
    assert [application.hosts for application in plan.selection.applications] == [{"web.throwaway.test"}]
    assert "Secret flux-system/settings" not in objects


def test_dependency_that_a_component_adds_with_a_variable_is_removed(plan_files):
    operation = {"op": "add", "path": "/spec/dependsOn/-", "value": {"name": "${STORAGE:=rook-ceph}"}}
    files = {
        "k8s/a.yaml": (
            release("rook-ceph"),
            release("db"),
            kustomization("web", "./web", postBuild={"substitute": {"A": "b"}}),
        ),
        "web/a.yaml": release("web", dependsOn=[{"name": "db"}]),
        "web/kustomization.yaml": {
            "resources": ["a.yaml"],
            "patches": [{"target": {"kind": "HelmRelease"}, "patch": json.dumps([operation])}],
        },
    }
    objects = index_objects(plan_files(with_flux(files)).deployment)
    assert objects["HelmRelease apps/web"].get("spec", "dependsOn") == [{"name": "db"}]


def test_flux_instance_beside_another_source_of_the_repository_loses_no_application(plan_files):
    source = {"kind": "GitRepository", "name": "home"}
    sync = {"kind": "GitRepository", "url": HTTPS, "path": "k8s"}
    files = {
        "k8s/sync.yaml": (git_repository("home", HTTPS), kustomization("cluster", "./k8s", sourceRef=source)),
        "k8s/web.yaml": kustomization("web", "./web", sourceRef=source),
        "k8s/flux.yaml": manifest(
            "FluxInstance", "flux", "fluxcd.controlplane.io/v1", "flux-system", spec={"sync": sync}
        ),
        "web/a.yaml": workload("web"),
    }
    assert plan_files(files, root="k8s").selection.deployed == ("web",)


def test_value_for_any_namespace_holds_in_each(plan_files):
    files = {
        f"k8s/{name}.yaml": manifest(
            "Secret", "settings", namespace=name, stringData={"DOMAIN": encrypted()}, sops=SOPS
        )
        for name in "ab"
    }
    objects = index_objects(
        plan_files(with_flux(files), secrets={"*/settings": {"DOMAIN": "home.example"}}).deployment
    )
    assert [decode_data(objects[f"Secret {name}/settings"]) for name in "ab"] == [
        {"DOMAIN": "home.example"}
    ] * 2


@pytest.mark.parametrize(
    ("version", "tag"), [("", "v3.7"), ("v1.6.3", "v3.7"), ("v1.4.1", "v3.6"), ("v1.2.0", "v3.5")]
)
def test_substitute_ingress_matches_the_installed_gateway_api(version, tag):
    assert choose_image(version).endswith(f"/traefik:{tag}")


def build_with_variables(*creators):
    """Return a repository whose hostname and StorageClass come from the variables of the Secret "settings"."""
    sources = {"substituteFrom": [{"kind": "Secret", "name": "settings"}]}
    rules = {"rules": [{"host": "web.${SECRET_DOMAIN}"}]}
    return with_flux(
        {
            "k8s/web.yaml": kustomization("web", "./web", postBuild=sources),
            **{f"k8s/secret-{number}.yaml": item for number, item in enumerate(creators)},
            "web/web.yaml": workload("web"),
            "web/ingress.yaml": manifest("Ingress", "web", "networking.k8s.io/v1", spec=rules),
            "web/pvc.yaml": manifest(
                "PersistentVolumeClaim", "web", spec={"storageClassName": "${CLASS:=ceph}"}
            ),
        }
    )


@pytest.mark.parametrize(
    ("target", "field"),
    [({}, "SECRET_DOMAIN"), ({"template": {"data": {"SECRET_DOMAIN": "{{ .zone }}"}}}, "zone")],
)
def test_variables_from_a_secret_store_are_equal_in_the_plan_and_in_the_store(plan_files, target, field):
    store = {"kind": "ClusterSecretStore", "name": "safe"}
    spec = {"secretStoreRef": store, "target": target, "dataFrom": [{"extract": {"key": "home"}}]}
    external = manifest("ExternalSecret", "settings", SECRETS, "flux-system", spec=spec)
    plan = plan_files(build_with_variables(VAULT, external))
    objects = index_objects(plan.deployment)
    (entry,) = objects["ClusterSecretStore safe"].get("spec", "provider", "fake", "data")
    assert json.loads(entry["value"]) == {field: "throwaway.test"}
    assert plan.deployment.list_hosts() == {"web.throwaway.test"}
    assert objects["PersistentVolumeClaim apps/web"].get("spec", "storageClassName") == "ceph"
    assert not any(name.startswith("Secret ") for name in objects)


def test_variables_of_a_manual_secret_are_generated(plan_files):
    plan = plan_files(build_with_variables(), secrets={"flux-system/settings": {}})
    (secret,) = plan.secrets
    assert base64.b64decode(secret["data"]["SECRET_DOMAIN"]) == b"throwaway.test"


def test_secret_with_variables_that_nothing_creates_is_an_obstacle(plan_files):
    plan = plan_files(build_with_variables())
    assert any("Secret flux-system/settings" in obstacle.what for obstacle in plan.selection.obstacles)


@pytest.mark.parametrize(("restored", "policy"), [("wildcard", "Always"), ("other", None)])
def test_certificate_may_replace_its_key_only_if_that_is_generated(plan_files, restored, policy):
    spec = {"secretName": "wildcard"}
    certificate = manifest("Certificate", "wildcard", "cert-manager.io/v1", spec=spec)
    restoring = manifest(
        "ExternalSecret", restored, SECRETS, spec={"dataFrom": [{"extract": {"key": "tls"}}]}
    )
    plan = plan_files(with_flux({"k8s/all.yaml": (VAULT, certificate, restoring)}))
    deployed = index_objects(plan.deployment)["Certificate apps/wildcard"]
    assert deployed.get("spec", "privateKey", "rotationPolicy") == policy


def test_plan_renders_a_folder_again_only_if_an_edit_has_changed_it(plan_files, monkeypatch):
    rendered, run = [], Renderer._run

    def record(renderer, folder):
        rendered.append((folder / "kustomization.yaml").read_text())
        return run(renderer, folder)

    monkeypatch.setattr(Renderer, "_run", record)
    files = {"k8s/apps.yaml": (kustomization("wiki", "./wiki"), kustomization("media", "./media"))}
    files |= {"wiki/a.yaml": workload("wiki"), "media/a.yaml": workload("media")}
    files["media/a.yaml"]["spec"]["template"]["spec"]["volumes"] = [NFS]
    plan = plan_files(with_flux(files))
    assert [sum(f"/{name}/" in text for text in rendered) for name in ("wiki", "media")] == [1, 2]
    assert index_objects(plan.deployment)["Deployment apps/media"].get(*POD, "volumes") == [
        {"name": "media", "emptyDir": {}}
    ]


def test_the_ca_bundle_that_kubernetes_publishes_is_no_obstacle(plan_files):
    wiki = workload("wiki")
    wiki["spec"]["template"]["spec"]["volumes"] = [
        {"name": name, "configMap": {"name": name}} for name in ("kube-root-ca.crt", "settings")
    ]
    (obstacle,) = plan_files(with_flux({"k8s/wiki.yaml": wiki})).selection.obstacles
    assert obstacle.target.name == "settings"
