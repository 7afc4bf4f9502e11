"""What looks healthy today, and does its harm later."""

import base64
from datetime import UTC, datetime, timedelta

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from clusterspec.check import health
from clusterspec.check.health.pods import memory_kills
from tests.apiserver.objects import READY, container
from tests.apiserver.site import Site, ago, said
from tests.unit.check.health.examples.pods.memory_kills import killed_today
from tests.unit.check.health.rawlogs import log, with_log


def found(site):
    taken = health.snapshot_from_objects(site.items, taken=datetime.now(UTC))
    snapshot = health.Snapshot(taken.objects.values(), taken.taken, taken.complete, logs=site.logs)
    return [(str(one.object), one.reason, one.check) for one in health.list_confirmed_findings(snapshot)]


def wrote(manager, top, *fields, since=60):
    return {
        "manager": manager,
        "time": ago(since),
        "fieldsV1": {f"f:{top}": {f"f:{one}": {} for one in fields}},
    }


@pytest.mark.parametrize(
    ("kind", "field", "manager", "reason", "check"),
    [
        ("Kustomization", "suspend", "flux", "Suspended", "conditions"),
        ("HelmRelease", "suspend", "kubectl-patch", "Suspended", "conditions"),
        ("CronJob", "suspend", "kubectl-edit", "Suspended", "jobs"),
        ("Widget", "paused", "k9s", "Paused", "conditions"),
    ],
)
def test_a_manually_suspended_object_is_reported(kind, field, manager, reason, check):
    site = Site("shop")
    writes = [wrote("kustomize-controller", "spec", "interval"), wrote(manager, "spec", field)]
    site.add(kind, "one", metadata={"managedFields": writes}, spec={field: True})
    assert found(site) == [(f"{kind} shop/one", reason, check)]


@pytest.mark.parametrize(
    "writes",
    [
        [],
        [wrote("kustomize-controller", "spec", "suspend", "schedule")],
        [wrote("kubectl-client-side-apply", "spec", "suspend", "schedule")],
        [wrote("kube-green", "spec", "suspend")],
        [wrote("flux", "spec", "suspend"), wrote("kustomize-controller", "spec", "suspend", "schedule")],
    ],
)
def test_an_object_suspended_by_a_manifest_or_controller_is_not_reported(writes):
    site = Site("shop")
    site.add("CronJob", "one", metadata={"managedFields": writes}, spec={"suspend": True})
    assert found(site) == []


def reconfigured(log, *, since=60, **mount):
    site = Site("shop")
    writes = [wrote("kubectl-edit", "data", "app.conf", since=since)]
    site.add("ConfigMap", "settings", metadata={"managedFields": writes}, data={"app.conf": "a text"})
    status = {**READY, "containerStatuses": [container({"running": {"startedAt": ago(600)}}, ready=True)]}
    site.workload(
        "web",
        status,
        app={"volumeMounts": [{"name": "settings", "mountPath": "/etc/app", **mount}]},
        volumes=[{"name": "settings", "configMap": {"name": "settings"}}],
    )
    site.log(log)
    return site


REJECTIONS = [
    "[ERROR] plugin/reload: Corefile changed but reload failed: Unknown directive 'read'",
    'level=error msg="Error reloading config" err="one or more errors occurred"',
    'level=error component=configuration msg="Loading configuration file failed" err="undefined receiver"',
    '[emerg] 1#1: unknown directive "lisen" in /etc/app/app.conf:3',
    '{"level":"error","msg":"failed to parse the configuration"}',
]


@pytest.mark.parametrize("log", REJECTIONS)
def test_a_failed_reload_is_reported_on_the_changed_config_map(log):
    assert found(reconfigured(f"{log}\nGET / 200")) == [
        ("ConfigMap shop/settings", "ReloadFailed", "references")
    ]


@pytest.mark.parametrize(
    "site",
    [
        reconfigured(f"{REJECTIONS[0]}\n[INFO] Reloading complete"),
        reconfigured(f'{REJECTIONS[1]}\nmsg="Completed loading of configuration file"'),
        reconfigured('level=error msg="request failed" path=/cart'),
        reconfigured('{"msg":"reload done","error":null}'),
        reconfigured(REJECTIONS[0], since=900),
        reconfigured(REJECTIONS[0], subPath="app.conf"),
    ],
)
def test_a_recovered_reload_and_unrelated_errors_are_not_reported(site):
    assert found(site) == []


def test_only_the_reload_error_is_kept_from_the_log_of_a_ready_container():
    lines = [(90, REJECTIONS[1]), (55, "a customer's address"), (40, "GET / 200")]
    snapshot = with_log(reconfigured(""), log(REJECTIONS[0], [50], lines))
    assert [kept.text for kept in snapshot.logs] == [REJECTIONS[0]]


def certificate(key, signer, days=90, subject="CN=one"):
    name, now = x509.Name.from_rfc4514_string(subject), datetime.now(UTC)
    made = (
        x509.CertificateBuilder(
            name, name, key.public_key(), 1, now - timedelta(hours=1), now + timedelta(days)
        )
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .add_extension(
            x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key()), critical=False
        )
        .sign(signer, hashes.SHA256())
    )
    return {"tls.crt": base64.b64encode(made.public_bytes(serialization.Encoding.PEM)).decode()}


@pytest.mark.parametrize(
    ("new_key", "subject", "replaced"), [(False, "CN=one", 0), (True, "CN=one", 1), (False, "CN=two", 1)]
)
def test_a_certificate_signed_by_a_replaced_ca_is_reported(new_key, subject, replaced):
    leaf, earlier, later = (ec.generate_private_key(ec.SECP256R1()) for _ in range(3))
    site, present = Site("shop"), later if new_key else earlier
    site.add("Secret", "authority", data=certificate(present, present, subject=subject))
    site.add("Secret", "tls", data=certificate(leaf, earlier))
    site.add("Issuer", "own", said("Ready", "True"), spec={"ca": {"secretName": "authority"}})
    spec = {"secretName": "tls", "issuerRef": {"name": "own"}}
    site.add("Certificate", "web", said("Ready", "True"), spec=spec)
    assert found(site) == [("Certificate shop/web", "AuthorityReplaced", "references")] * replaced


def test_a_ca_that_expires_before_the_next_renewal_is_reported():
    def site(days, due):
        made, key = Site("shop"), ec.generate_private_key(ec.SECP256R1())
        made.add("Secret", "authority", data=certificate(key, key, days))
        made.add("Issuer", "own", spec={"ca": {"secretName": "authority"}})
        made.add(
            "Certificate", "web", {"renewalTime": ago(-due * 86400)}, spec={"issuerRef": {"name": "own"}}
        )
        return made

    assert found(site(9, 200)) == [("Secret shop/authority", "AuthorityEndsFirst", "references")]
    assert found(site(9, 5)) == found(site(90, 200)) == []


@pytest.mark.parametrize(
    ("mount", "started", "stale"),
    [({"subPath": "tls.crt"}, 7200, True), ({"subPath": "tls.crt"}, 60, False), ({}, 7200, False)],
)
def test_a_renewed_certificate_mounted_by_sub_path_is_reported_as_stale(mount, started, stale):
    site, key = Site("shop"), ec.generate_private_key(ec.SECP256R1())
    site.add("Secret", "tls", data=certificate(key, key))
    site.workload(
        "web",
        {**READY, "containerStatuses": [container({"running": {"startedAt": ago(started)}}, ready=True)]},
        app={"volumeMounts": [{"name": "tls", "mountPath": "/tls/tls.crt", **mount}]},
        volumes=[{"name": "tls", "secret": {"secretName": "tls"}}],
    )
    assert found(site) == [("Deployment shop/web", "StaleCertificate", "references")] * stale


@pytest.mark.parametrize(
    ("generation", "since", "fought"), [(17, 30, True), (1, 30, False), (17, 86400, False)]
)
def test_two_kustomizations_that_overwrite_each_other_are_a_finding(generation, since, fought):
    site = Site("shop")
    writes = [wrote("kustomize-controller", "spec", "size", since=since)]
    site.add("Widget", "one", metadata={"generation": generation, "managedFields": writes})
    for name in ("apps", "shop"):
        listed = {"inventory": {"entries": [{"id": "shop_one_unknown.example_Widget"}]}}
        site.add("Kustomization", name, listed, spec={"interval": "10m"})
    assert found(site) == [("Widget shop/one", "AppliedTwice", "conditions")] * fought


@pytest.mark.parametrize("paused", [False, True])
def test_a_missing_config_map_of_an_old_pod_is_reported_if_its_deployment_is_paused(paused):
    site = Site("shop")
    site.add("ConfigMap", "new", data={})
    site.workload("web", READY, app={"envFrom": [{"configMapRef": {"name": "new"}}]})
    site.item("Deployment")["spec"]["paused"] = paused
    site.item("Pod")["spec"] = {
        "containers": [{"name": "app", "envFrom": [{"configMapRef": {"name": "old"}}]}]
    }
    assert found(site) == [("ConfigMap shop/old", "NotFound", "references")] * paused


@pytest.mark.parametrize(("port", "refused"), [("80", True), ("9090", False), ("9100", False)])
def test_a_scrape_annotation_with_the_service_port_instead_of_the_pod_port_is_reported(port, refused):
    site = Site("shop")
    site.workload("web", READY)
    site.service()["metadata"]["annotations"] = {"prometheus.io/scrape": "true", "prometheus.io/port": port}
    assert found(site) == [("Service shop/web", "ScrapePortNotFound", "services")] * refused


@pytest.mark.parametrize(("since", "took", "hangs"), [(400, 0, True), (400, 300, False), (130, 0, False)])
def test_a_job_that_keeps_later_ones_from_starting_is_a_finding(since, took, hangs):
    site = Site("shop")
    if took:
        done = {**said("Complete", "True"), "startTime": ago(1000), "completionTime": ago(1000 - took)}
        site.add("Job", "sweep-1", done, site.owned("CronJob", "sweep"))
    status = {"active": [{"name": "sweep-2"}], "lastScheduleTime": ago(since)}
    site.add("CronJob", "sweep", status, spec={"schedule": "* * * * *", "concurrencyPolicy": "Forbid"})
    assert found(site) == [("CronJob shop/sweep", "ScheduleMissed", "jobs")] * hangs


@pytest.mark.parametrize("second", ["tls", "other"])
def test_two_certificates_that_share_a_secret_are_reported(second):
    site = Site("shop")
    for name, secret in (("one", "tls"), ("two", second)):
        site.add("Certificate", name, said("Ready", "True"), spec={"secretName": secret})
    assert found(site) == [("Secret shop/tls", "WrittenTwice", "references")] * (second == "tls")


@pytest.mark.parametrize(
    ("mode", "selector", "adrift"),
    [("ReadWriteOnce", {}, True), ("ReadWriteOnce", {"name": "one"}, False), ("ReadWriteMany", {}, False)],
)
def test_a_host_path_pv_without_node_affinity_is_reported(mode, selector, adrift):
    site = Site("shop")
    for name in ("one", "two"):
        site.add("Node", name, metadata={"labels": {"name": name}})
    held = {"namespace": "shop", "name": "data"}
    site.add(
        "PersistentVolume", "disk", spec={"accessModes": [mode], "hostPath": {"path": "/a"}, "claimRef": held}
    )
    site.add("PersistentVolumeClaim", "data", {"phase": "Bound"}, spec={"volumeName": "disk"})
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    site.workload("web", READY, volumes=volumes, nodeSelector=selector)
    assert found(site) == [("PersistentVolume disk", "NoNodeAffinity", "references")] * adrift


@pytest.mark.parametrize(("since", "hangs"), [(400, False), (4000, True)])
def test_a_job_may_run_for_an_hour_if_earlier_durations_are_unknown(since, hangs):
    site = Site("shop")
    status = {"active": [{"name": "a"}], "lastScheduleTime": ago(since), "lastSuccessfulTime": ago(since + 9)}
    site.add("CronJob", "sweep", status, spec={"schedule": "* * * * *", "concurrencyPolicy": "Forbid"})
    assert found(site) == [("CronJob shop/sweep", "ScheduleMissed", "jobs")] * hangs


@pytest.mark.parametrize(
    ("name", "phase", "listed", "mounted", "lost"),
    [
        ("web-data", "Pending", False, False, True),
        ("web", "Bound", True, False, False),
        ("web", "Bound", True, True, False),
        ("web", "Bound", False, False, False),
        ("web-backup", "Pending", False, False, False),
    ],
)
def test_a_pending_pvc_that_its_workload_does_not_mount_is_reported(name, phase, listed, mounted, lost):
    site = Site("shop")
    site.add("PersistentVolumeClaim", name, {"phase": phase}, {"creationTimestamp": ago(600)})
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": name}}] * listed
    mounts = [{"name": "data", "mountPath": "/data"}] * mounted
    site.workload("web", READY, volumes=volumes, app={"volumeMounts": mounts})
    assert found(site) == [("Deployment shop/web", "ClaimNotMounted", "references")] * lost


@pytest.mark.parametrize(
    ("kind", "pods", "folder", "lost"),
    [
        ("StatefulSet", 1, "/bitnami/postgresql", True),
        ("StatefulSet", 1, "/var/run/postgresql", False),
        ("StatefulSet", 3, "/var/lib/etcd", False),
        ("Deployment", 1, "/var/lib/postgresql/data", False),
    ],
)
def test_a_single_replica_database_on_an_empty_dir_is_reported(kind, pods, folder, lost):
    mounts = {"volumeMounts": [{"name": "data", "mountPath": folder}]}
    site = database(kind, pods, volumes=[{"name": "data", "emptyDir": {}}], app=mounts)
    assert found(site) == [("StatefulSet shop/db", "DataNotPersistent", "references")] * lost


def database(kind="StatefulSet", pods=1, **spec):
    site = Site("shop")
    site.workload("db", *[READY] * pods, **spec)
    site.item("Deployment")["kind"] = kind
    for pod in site.items[-pods:]:
        pod["metadata"] |= site.owned(kind, "db")
    return site


@pytest.mark.parametrize("mounted", [False, True])
def test_a_stateful_set_that_does_not_mount_its_pvc_template_is_reported(mounted):
    site = database(app={"volumeMounts": [{"name": "data", "mountPath": "/data"}] * mounted})
    site.item("StatefulSet")["spec"]["volumeClaimTemplates"] = [{"metadata": {"name": "data"}}]
    site.add("PersistentVolumeClaim", "data-db-0", {"phase": "Bound"}, {"creationTimestamp": ago(600)})
    assert found(site) == [("StatefulSet shop/db", "ClaimNotMounted", "references")] * (not mounted)


@pytest.mark.parametrize(("updated", "count", "stuck"), [(0, 9, True), (1, 9, False), (0, 1, False)])
def test_a_stateful_set_that_repeatedly_fails_to_update_its_pod_is_reported(updated, count, stuck):
    site = database()
    site.item("StatefulSet")["status"].update(replicas=1, updatedReplicas=updated)
    site.warn("FailedUpdate", "pod updates may not change fields", "StatefulSet", "db", count)
    assert [
        one.reason for one in health.list_confirmed_findings(health.snapshot_from_objects(site.items))
    ] == ["FailedUpdate"] * stuck


@pytest.mark.parametrize(
    ("made", "spec", "left"),
    [(605, {}, True), (3600, {}, False), (605, {"dataSourceRef": {"name": "old"}}, False)],
)
def test_a_rollout_that_switches_to_a_new_empty_pvc_is_reported(made, spec, left):
    site = Site("shop")
    site.add("PersistentVolumeClaim", "old", {"phase": "Bound"})
    site.add("PersistentVolumeClaim", "new", {"phase": "Bound"}, {"creationTimestamp": ago(made)}, spec=spec)
    for name, age in (("old", 9000), ("new", 600)):
        volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": name}}]
        pod = {"spec": {"containers": [{"name": "app"}], "volumes": volumes}}
        about = {"creationTimestamp": ago(age), **site.owned("Deployment", "web")}
        site.add("ReplicaSet", name, metadata=about, apiVersion="apps/v1", spec={"template": pod})
    site.workload("web", READY, volumes=volumes)
    assert found(site) == [("Deployment shop/web", "ClaimReplaced", "references")] * left


@pytest.mark.parametrize("alone", [True, False])
def test_a_metallb_annotation_on_a_service_that_is_not_a_load_balancer_is_reported(alone):
    site = Site("shop")
    site.workload("web", READY)
    site.service()["metadata"]["annotations"] = {"metallb.io/address-pool": "lan"}
    if not alone:
        site.service("lan", app="web")["spec"].update(type="LoadBalancer", externalIPs=["192.0.2.1"])
    assert found(site) == [("Service shop/web", "NotALoadBalancer", "services")] * alone


@pytest.mark.parametrize(
    ("limits", "expected"),
    [({"memory": "64Mi"}, "its pod's limit of 64Mi"), ({}, "its node's memory capacity")],
)
def test_an_oom_kill_without_a_container_limit_names_the_limit_that_applies(limits, expected):
    site = Site("shop")
    killed_today(site)
    for pod in (item for item in site.items if item["kind"] == "Pod"):
        pod["spec"]["resources"] = {"limits": limits}
    (finding,) = memory_kills.analyze_further(
        health.snapshot_from_objects(site.items, taken=datetime.now(UTC))
    )
    assert f"ran out of memory at {expected}," in finding.message
