"""The variant `backups`: each of its three tools brings back what it has backed up, and a check is green."""

import json
from contextlib import contextmanager

import pytest

from clusterspec.lab.variants.backups import k8up as lab_k8up
from clusterspec.lab.variants.backups import velero as lab_velero
from clusterspec.lab.variants.backups.applications import DOCUMENTS, PHOTOS
from clusterspec.lab.variants.postgres import database, store
from tests.products.backups.backups_lab import LAB, clusterspec, image, kubectl, velero, wait

pytestmark = pytest.mark.usefixtures("backups_lab")
COPY = "restored"


def read(what, namespace):
    return json.loads(kubectl("get", what, "--output=json", namespace=namespace))


def create(version, kind, name, **fields):
    item = {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}
    kubectl("create", "--filename=-", stdin=json.dumps(item), namespace=COPY)


def wait_for(what, condition):
    kubectl("wait", what, f"--for=condition={condition}", "--timeout=600s", namespace=COPY)


def marker(what, namespace):
    return kubectl("exec", what, "--", "cat", "/data/marker", namespace=namespace)


@contextmanager
def empty_namespace(*secrets, of=""):
    """Provide the namespace `COPY`, with copies of these Secrets."""
    kubectl("delete", "namespace", COPY, "--ignore-not-found")
    kubectl("create", "namespace", COPY)
    try:
        for name in secrets:
            create("v1", "Secret", name, data=read(f"secret/{name}", of)["data"])
        yield
    finally:
        kubectl("delete", "namespace", COPY)


def test_check_command_passes_on_the_healthy_lab():
    done = clusterspec("check", f"--run-dir={LAB.reports / 'check'}")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "not ready yet" not in done.stdout


def test_velero_restores_the_marker():
    with empty_namespace():
        try:
            mapping = f"--namespace-mappings={PHOTOS}:{COPY}"
            velero("restore", "create", COPY, f"--from-backup={lab_velero.FIRST_BACKUP}", mapping, "--wait")
            assert read(f"restores.velero.io/{COPY}", lab_velero.NAMESPACE)["status"]["phase"] == "Completed"
            wait_for(f"deployment/{PHOTOS}", "Available")
            assert marker(f"deployment/{PHOTOS}", COPY) == marker(f"deployment/{PHOTOS}", PHOTOS)
        finally:
            velero("restore", "delete", COPY, "--confirm")


def test_k8up_restores_the_marker():
    backend = read(f"backups.k8up.io/{lab_k8up.FIRST_BACKUP}", DOCUMENTS)["spec"]["backend"]
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "100Mi"}}}
    reader = {
        "name": "reader",
        "image": image("busybox"),
        "command": ["sleep", "600"],
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    }
    pod = {
        "containers": [reader],
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
        "terminationGracePeriodSeconds": 1,
    }
    with empty_namespace(store.SECRET, lab_k8up.SECRET, of=DOCUMENTS):
        create("v1", "PersistentVolumeClaim", "data", spec=claim)
        method = {"folder": {"claimName": "data"}}
        create("k8up.io/v1", "Restore", "data", spec={"backend": backend, "restoreMethod": method})
        wait_for("restores.k8up.io/data", "Completed")
        create("v1", "Pod", "reader", spec=pod)
        wait_for("pod/reader", "Ready")
        assert marker("pod/reader", COPY) == marker(f"deployment/{DOCUMENTS}", DOCUMENTS)


def sql(statement, namespace):
    psql = ("psql", "-qAt", "shop", "-c", statement)
    return kubectl("exec", f"{database.NAME}-1", "--container=postgres", "--", *psql, namespace=namespace)


def test_barman_plugin_restores_the_rows_from_the_backup_and_the_wal_archive():
    sql("insert into orders select max(id) + 1, gen_random_uuid() from orders", store.NAMESPACE)
    segment = sql("select pg_walfile_name(pg_switch_wal())", store.NAMESPACE)
    archived = f"select last_archived_wal >= '{segment}' from pg_stat_archiver"
    wait(lambda: sql(archived, store.NAMESPACE), "t")
    original = read(f"cluster/{database.NAME}", store.NAMESPACE)["spec"]
    (plugin,) = original["plugins"]
    source = {"name": plugin["name"], "parameters": {**plugin["parameters"], "serverName": database.NAME}}
    copy = {
        **{key: original[key] for key in ("instances", "imageName", "storage", "resources")},
        "bootstrap": {"recovery": {"source": "original", "database": "shop", "owner": "shop"}},
        "externalClusters": [{"name": "original", "plugin": source}],
    }
    name = plugin["parameters"]["barmanObjectName"]
    with empty_namespace(store.SECRET, of=store.NAMESPACE):
        configuration = read(f"objectstore/{name}", store.NAMESPACE)["spec"]["configuration"]
        create("barmancloud.cnpg.io/v1", "ObjectStore", name, spec={"configuration": configuration})
        create("postgresql.cnpg.io/v1", "Cluster", database.NAME, spec=copy)
        wait_for(f"cluster/{database.NAME}", "Ready")
        rows = sql("table orders", COPY)
        assert "a blue teapot" in rows
        assert rows == sql("table orders", store.NAMESPACE)
