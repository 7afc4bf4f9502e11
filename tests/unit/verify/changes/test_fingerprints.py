"""What a fingerprint keeps, what it never keeps, and how two differ."""

import gzip
import json
from dataclasses import replace

import pytest

from clusterspec.check import health
from clusterspec.check.health import Ref
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.verify import changes
from clusterspec.verify.changes.key import HmacKey
from tests.unit.verify.changes.objects import (
    APPS,
    KEY,
    WEB,
    at_commit,
    by_name,
    container,
    differences,
    fingerprint,
    made,
    shop,
    workload,
    write,
)


def said(before, after):
    return [f"{found.object}: {found.what}" for found in differences(before, after)]


def test_a_difference_includes_the_changed_fields_time_applier_and_commit_range():
    after = shop("b" * 40)
    container(write(after[str(WEB)])).update(args=[], image="registry.example/app:2.0")
    (found,) = differences(shop(), after)
    assert str(found) == (
        "Deployment shop/web: containers[main].args[--policy]=sync removed, containers[main].image: "
        "registry.example/app:1.0 → registry.example/app:2.0; at 2030-01-02 12:00:00 UTC by kustomize-controller"
    )
    assert (found.applier, found.range) == (APPS, ("a" * 40, "b" * 40))


def test_configmap_data_and_helm_values_are_compared_key_by_key():
    before = shop() | by_name(
        [made("HelmRelease shop/cache", spec={"values": {"auth": {"a": "b"}, "size": "9Gi"}})]
    )
    after = at_commit(before, "a" * 40)
    after["ConfigMap shop/web"]["data"] = {"LOG_LEVEL": "debug", "app.ini": "[server]\nworkers = 5\n"}
    after["HelmRelease shop/cache"]["spec"]["values"] = {"auth": {"a": "c"}, "size": "9Gi", "tls": False}
    assert said(before, after) == [
        "ConfigMap shop/web: data.LOG_LEVEL: info → debug, data.app.ini changed",
        "HelmRelease shop/cache: spec.values.auth changed, spec.values.tls=false added",
    ]


def test_autoscaling_status_and_test_namespaces_are_not_changes():
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
    before = shop() | by_name([made("HorizontalPodAutoscaler shop/web", spec={"scaleTargetRef": target})])
    after = at_commit(before, "b" * 40)
    write(after[str(WEB)])["spec"]["replicas"] = 7
    after[str(WEB)]["status"] = {"readyReplicas": 7}
    after[str(WEB)]["metadata"]["annotations"] = {"deployment.kubernetes.io/revision": "9"}
    after |= by_name([workload("Deployment clusterspec-0a1b2c3d-web/web")])
    assert said(before, after) == []


def test_object_is_added_or_removed_only_if_both_fingerprints_list_its_kind_completely():
    after = shop() | by_name([workload("Deployment shop/new")])
    del after["ConfigMap shop/web"]
    assert said(shop(), after) == ["ConfigMap shop/web: deleted", "Deployment shop/new: created"]
    assert (
        changes.list_differences(
            replace(fingerprint(shop()), complete={}), replace(fingerprint(after), complete={})
        )
        == ()
    )


def test_change_without_a_timestamp_is_dated_between_the_two_runs():
    after = shop()
    container(after[str(WEB)])["args"] = []
    assert differences(shop(), after)[0].when == "between 2030-01-02 00:00:00 UTC and 2030-01-03 00:00:00 UTC"


def test_secret_change_is_detected_by_write_time_and_not_by_value():
    after = shop()
    after["Secret shop/web"]["data"]["password"] = "b3RoZXI="
    assert fingerprint(after) == fingerprint(shop())
    write(after["Secret shop/web"])
    assert said(shop(), after) == ["Secret shop/web: data changed"]


def with_secret(secret):
    values = {
        "admin": {"password": secret},
        "x": secret,
        "users": {secret: "admin"},
        "list": [secret],
        "name": secret,
    }
    arguments = [f"--password={secret}", "-p", secret, f"--dsn=db://a:{secret}@db", "--token", f"--{secret}"]
    noted = made("Secret shop/noted", stringData={"a": secret})
    noted["metadata"]["annotations"] = {"checksum": secret}
    items = [
        workload(
            "Deployment shop/a", args=arguments, command=["sh", secret], env=[{"name": "A", "value": secret}]
        ),
        made(
            "ConfigMap shop/a", data={"a": secret, "name": secret, "host": secret, "b.yaml": f"{secret}: 1"}
        ),
        made("HelmRelease shop/a", spec={"values": values, "postRenderers": [{"patch": secret}]}),
        made(
            "ClusterSecretStore a", spec={"provider": {"fake": {"data": [{"value": secret}]}, "pin": secret}}
        ),
        made(
            "GitRepository flux-system/main",
            spec={"url": f"https://bot:{secret}@git.example/a.git?t={secret}"},
        ),
        noted,
    ]
    return shop() | by_name(items)


def stored(cluster, folder, key=KEY):
    changes.save(fingerprint(cluster, key=key), folder / changes.FILE)
    return gzip.decompress((folder / changes.FILE).read_bytes()).decode()


@pytest.mark.parametrize("secret", ["swordfish", "4711", "Zk3pQ9vX2mLr8TnB"])
def test_fingerprint_stores_secret_values_only_as_keyed_hashes(secret, tmp_path):
    content = stored(with_secret(secret), tmp_path)
    assert secret not in content
    assert KEY.secret.decode() not in content
    # All that depends on the secret depends on the key.
    assert stored(with_secret(secret), tmp_path, HmacKey()) == stored(
        with_secret("other"), tmp_path, HmacKey()
    )
    assert content != stored(with_secret("other"), tmp_path)


def test_a_token_as_the_key_of_a_map_is_not_stored(tmp_path):
    cluster = by_name(
        [made("HelmRelease shop/a", spec={"values": {"map": {"Zk3pQ9vX2mLr8TnB": "a", "ann@a.org": "b"}}})]
    )
    content = stored(cluster, tmp_path)
    assert ("Zk3p" in content, "ann@" in content, "spec.values.map.(other keys)" in content) == (
        False,
        False,
        True,
    )


@pytest.mark.parametrize("key", [HmacKey(), HmacKey(b"another")])
def test_hidden_change_is_detected_by_version_without_a_common_hmac_key(key):
    after = shop()
    write(after["ConfigMap shop/web"])["data"]["app.ini"] = ""
    container(write(after[str(WEB)]))["env"][0]["value"] = "postgres://db:5432/other"
    found = changes.list_differences(fingerprint(shop()), fingerprint(after, key=key))
    assert [changed.what for changed in found] == [
        "data.app.ini changed",
        "a value that is not recorded was updated",
    ]


def test_fingerprint_of_a_snapshot_differs_only_by_real_changes():
    after = shop()
    container(write(after[str(WEB)]))["image"] = "registry.example/app:2.0"
    of_snapshot = changes.build_from_snapshot(health.snapshot_from_objects(after.values()))
    assert [found.object for found in changes.list_differences(fingerprint(shop()), of_snapshot)] == [WEB]


def test_saved_fingerprint_loads_unchanged(tmp_path):
    changes.save(fingerprint(shop()), tmp_path / changes.FILE)
    assert changes.load_run_fingerprint(tmp_path) == fingerprint(shop())


def test_object_named_like_a_credential_is_not_saved(tmp_path):
    cluster = shop() | by_name([made("ConfigMap shop/correct-horse-battery")])
    changes.save(
        fingerprint(cluster), tmp_path / changes.FILE, Redactor([("a password", "correct-horse-battery")])
    )
    saved = changes.load(tmp_path / changes.FILE)
    assert WEB in saved.objects
    assert b"horse" not in gzip.decompress((tmp_path / changes.FILE).read_bytes())
    assert changes.list_differences(fingerprint(cluster), saved) == ()


@pytest.mark.parametrize(
    ("content", "why"),
    [
        (
            gzip.compress(json.dumps({"schema": 2}).encode(), mtime=0),
            "it has schema 2; this version reads up to 1",
        ),
        (gzip.compress(b"[]", mtime=0), "not a valid fingerprint"),
        (gzip.compress(b'{"objects": {}}', mtime=0)[:-9], "not a valid fingerprint"),
        (b"text", "Not a gzipped file"),
    ],
)
def test_invalid_fingerprint_file_is_rejected_with_the_reason(content, why, tmp_path):
    (tmp_path / changes.FILE).write_bytes(content)
    with pytest.raises(changes.Unreadable, match=why):
        changes.load(tmp_path / changes.FILE)
    assert changes.load_run_fingerprint(tmp_path) is None


def test_argo_cd_revision_is_the_synced_one_and_not_the_compared_one():
    status = {
        "sync": {"status": "OutOfSync", "revision": "c" * 40},
        "operationState": {"syncResult": {"revision": "b" * 40}},
        "history": [{"revision": "0" * 40}, {"revision": "a" * 40}],
        "resources": [{"kind": "Deployment", "namespace": "shop", "name": "web"}],
    }
    source = {"repoURL": "https://git.example/a.git", "path": "shop"}
    web = workload(str(WEB))
    web["metadata"]["labels"] = {}
    found = fingerprint(
        by_name([web, made("Application argocd/shop", {}, spec={"source": source}, status=status)])
    )
    application = Ref("Application", "argocd", "shop")
    assert found.revisions == (changes.Revision(application, "a" * 40, "b" * 40, source["repoURL"], "shop"),)
    assert found.objects[WEB].applier == application


def test_host_depends_only_on_the_objects_that_serve_it():
    found = changes.find_dependencies(fingerprint(shop()), Ref("Host", "", "shop.example.org"))
    assert {str(ref): distance for ref, distance in found.items()} == {
        "Host shop.example.org": 0,
        "Ingress shop/web": 1,
        "Service shop/web": 2,
        "Deployment shop/web": 3,
        "ConfigMap shop/web": 4,
        "Secret shop/web": 4,
        "Service shop/db": 4,
        "ExternalSecret shop/web": 5,
        "Deployment shop/db": 5,
    }


def test_custom_resource_depends_on_its_controller_and_a_controller_on_its_stores():
    found, controller = fingerprint(shop()), Ref("Deployment", "secrets", "external-secrets")
    store, consumer = Ref("ClusterSecretStore", "", "vault"), Ref("ExternalSecret", "shop", "web")
    assert {store, controller} <= changes.find_dependencies(found, consumer).keys()
    assert (
        store in changes.find_dependencies(found, controller),
        consumer in changes.find_dependencies(found, controller),
    ) == (
        True,
        False,
    )


def test_dependencies_include_selected_policies_named_configmaps_and_selected_rules():
    items = [
        workload("Deployment a/proxy", args=["--configmap=$(POD_NAMESPACE)/settings"]),
        made("ConfigMap a/settings"),
        made("NetworkPolicy a/all", spec={"podSelector": {}}),
        made("NetworkPolicy a/other", spec={"podSelector": {"matchLabels": {"app": "other"}}}),
        made("Prometheus a/main", spec={"ruleSelector": {}, "ruleNamespaceSelector": {}}),
        made("PrometheusRule b/disks", spec={}),
    ]
    found = changes.find_dependencies(
        fingerprint(by_name(items)), Ref("Deployment", "a", "proxy"), Ref("Prometheus", "a", "main")
    )
    assert [str(ref) for ref in found][2:] == [
        "NetworkPolicy a/all",
        "ConfigMap a/settings",
        "PrometheusRule b/disks",
    ]


def test_removed_dependency_is_listed_as_a_change():
    after = shop()
    del after["Ingress shop/web"]
    container(after["Deployment shop/blog"])["image"] = "other"
    found = changes.list_changes_on_path(
        fingerprint(shop()), fingerprint(after), [Ref("Host", "", "shop.example.org")]
    )
    assert [(str(changed.object), changed.action) for changed in found] == [("Ingress shop/web", "removed")]


@pytest.mark.parametrize("writer", ["Reloader", None])
def test_revision_is_not_blamed_for_a_write_by_another_client(writer):
    after = shop("b" * 40)
    container(write(after[str(WEB)], writer) if writer else after[str(WEB)])["args"] = []
    assert differences(shop(), after)[0].range is None


def test_revision_is_blamed_for_a_second_write_in_the_second_of_the_earlier_snapshot():
    before, after = shop(), shop("b" * 40)
    for cluster in (before, after):
        write(cluster[str(WEB)], at="2030-01-02T00:00:00Z")
    container(after[str(WEB)])["args"] = []
    assert differences(before, after)[0].range == ("a" * 40, "b" * 40)


def test_field_that_only_an_earlier_release_recorded_is_not_a_change():
    now, path = fingerprint(shop()), "spec.template.spec.containers[main].env[DATABASE].value"
    state = replace(now.objects[WEB], fields={**now.objects[WEB].fields, path: "db"})
    assert changes.list_differences(replace(now, objects={**now.objects, WEB: state}), now) == ()
