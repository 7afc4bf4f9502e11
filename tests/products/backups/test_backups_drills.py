"""The variant `backups`: drills with the real Velero, K8up and plugin barman-cloud.

The reports are in reports/out/proof/backups/drills, with seconds.json. RECORD=1 renews
tests/unit/journeys/restores/recordings.
"""

import json
import os
import shutil
import signal
import subprocess
import sys
import time
from contextlib import contextmanager
from pathlib import Path
from uuid import uuid4

import jinja2
import pytest
import yaml

from clusterspec.journeys.restores.comparison.starts import CLOCK_SKEW_SECONDS
from clusterspec.lab.variants.postgres import store
from tests import shared_lab as labs
from tests.products.backups.backups_lab import BUCKETS, LAB, clusterspec, image, kubectl, velero, wait
from tests.unit.journeys.restores import recorded

pytestmark = pytest.mark.usefixtures("backups_lab")

REPORTS, ID = LAB.reports / "drills", "data-restore"
BEGINNING = f"""@conformance
Feature: The data can be restored
  When this fails, the backup would not bring it back.

  @id:{ID}
  Scenario: A copy has the data
"""
FILES = (
    "Then the copy has the files of the original",
    "When its application is started on the copy",
    'Then the page "/albums/wedding.txt" of the copy has "Wedding"',
)
ROWS = (
    "Then the copy has the rows of the original",
    'And the query "select id, item from orders" of the copy gives "1 | a blue teapot"',
)
RECENT = ("Then the restored backup is at most 26 hours old",)
SETTLED = CLOCK_SKEW_SECONDS + 2
"""Seconds. What was written within a moment of the backup's start is not demanded of it."""


@pytest.fixture(scope="module")
def suite(tmp_path_factory):
    folder = tmp_path_factory.mktemp("drills")
    done = clusterspec("init", folder)
    assert done.returncode == 0, done.stderr
    with (folder / "inventory.toml").open("a") as file:
        # This network lets a pod reach its own node, whatever a policy says.
        file.write(f'\n[drills]\nwithout_isolation = ["drill-*"]\nimage = "{image("busybox")}"\n')
    return folder


def words_of_a_drill(suite, report, data, steps):
    lines = (f'Given the newest backup of "{data}" is restored', *steps)
    (suite / "features/data.feature").write_text(BEGINNING + "".join(f"    {line}\n" for line in lines))
    (REPORTS / report / "results.json").unlink(missing_ok=True)
    options = (f"--inventory={suite / 'inventory.toml'}", f"--run-dir={REPORTS / report}")
    return "run", *options, "--confirm-target=pantry", ID


def drill(suite, report, data, steps=RECENT):
    """Return its scenario. Whatever its verdict, it must have changed nothing and must leave nothing."""
    namespace = data.partition("/")[0]
    before, stored = original(namespace), files_of(BUCKETS / namespace)
    done = clusterspec(*words_of_a_drill(suite, report, data, steps))
    outcome = labs.outcome(done.returncode, done.stdout + done.stderr, REPORTS / report)
    assert outcome.verdicts, outcome.end
    (REPORTS / report / "terminal.txt").write_text(outcome.said)
    wait(leftovers, [])
    assert original(namespace) == before
    after = files_of(BUCKETS / namespace)
    assert stored.items() <= after.items()
    # A database goes on archiving. A promoted copy would write the timeline 2.
    assert [name for name in after.keys() - stored if "/orders-v2/wals/00000001" not in name] == []
    return outcome.scenarios[ID]


def green(suite, report, data, steps):
    scenario = drill(suite, report, data, steps)
    assert scenario["verdict"] == "pass", scenario["reason"]
    file = REPORTS / "seconds.json"
    seconds = json.loads(file.read_text()) if file.exists() else {}
    file.write_text(json.dumps({**seconds, report: round(scenario["seconds"], 1)}, indent=2))


def changing_rights(report, group):
    """The verbs that the least role for a run has on the resources of a tool, beyond reading."""
    done = clusterspec(
        "report", "rights", "--profile=conformance", "--from-run", f"--run-dir={REPORTS / report}"
    )
    (role,) = (
        one
        for one in yaml.safe_load_all(done.stdout)
        if "rules" in one and one["metadata"]["name"] == "clusterspec-change"
    )
    rules = (rule for rule in role["rules"] if rule["apiGroups"] == [group])
    return {resource: rule["verbs"] for rule in rules for resource in rule["resources"]}


def red(suite, report, data, steps=RECENT):
    """Return its causes, and all that they say."""
    scenario = drill(suite, report, data, steps)
    assert scenario["verdict"] == "fail", scenario["reason"]
    causes = scenario["diagnosis"]
    return {(cause["object"], cause["reason"]) for cause in causes}, json.dumps(causes)


def items(kinds, *options, namespace=""):
    found = json.loads(kubectl("get", kinds, "--output=json", *options, namespace=namespace))
    return found.get("items", [found])


def files_of(folder):
    return {str(file): file.stat().st_mtime_ns for file in folder.rglob("*") if file.is_file()}


def original(namespace):
    """The claims and workloads with their specs, and the files of each volume but a server's own."""
    objects = items("deployments,persistentvolumeclaims,cronjobs,clusters", namespace=namespace)
    seen = {one["metadata"]["uid"]: one["spec"] for one in objects}
    for claim in (one for one in objects if one["metadata"]["name"] == "web" and "volumeName" in one["spec"]):
        (volume,) = items(f"persistentvolumes/{claim['spec']['volumeName']}")
        seen["files"] = files_of(LAB.home / "hosts/barrel/root" / volume["spec"]["local"]["path"].lstrip("/"))
        assert seen["files"]
    return seen


def drill_namespaces():
    selector = "--selector=velero.io/exclude-from-backup=true,app.kubernetes.io/managed-by=clusterspec"
    return [one["metadata"]["name"] for one in items("namespaces", selector)]


def leftovers():
    kinds = "namespaces,persistentvolumes,podvolumerestores,restores.velero.io,pods"
    return [
        f"{one['kind']} {one['metadata']['name']}"
        for one in items(kinds, namespace="velero")
        for name in (one["metadata"]["name"], one["spec"].get("claimRef", {}).get("namespace", ""))
        if name.startswith("clusterspec-")
    ]


def in_pod(namespace, name, script):
    return kubectl("exec", f"deployment/{name}", "--", "sh", "-ec", script, namespace=namespace)


def create(kind, namespace, spec, **metadata):
    version = {"K8up": "k8up.io/v1", "CloudNativePG": "postgresql.cnpg.io/v1"}[kind]
    document = {"apiVersion": version, "kind": "Backup", "metadata": {"generateName": "run-", **metadata}}
    text = json.dumps({**document, "spec": spec})
    return kubectl("create", "--filename=-", "--output=name", stdin=text, namespace=namespace)


@contextmanager
def applied(name):
    (secret,) = items(f"secret/{store.SECRET}", namespace=store.NAMESPACE)
    template = jinja2.Template(Path(__file__).with_name("backups_drills.yaml").read_text())
    images = {one: image(one) for one in ("busybox", "postgresql")}
    objects = template.render(name=name, url=store.URL, keys=secret["data"], **images)
    (BUCKETS / name).mkdir(exist_ok=True)
    kubectl("apply", "--filename=-", stdin=objects)
    try:
        if items("deployments", namespace=name):
            kubectl(
                "wait", "deployments", "--all", "--for=condition=Available", "--timeout=300s", namespace=name
            )
            in_pod(
                name,
                "web",
                "mkdir -p /data/albums; cd /data; echo Wedding >albums/wedding.txt; seq 99999 >numbers",
            )
        yield
    finally:
        kubectl("delete", "--filename=-", stdin=objects)
        shutil.rmtree(BUCKETS / name)


@contextmanager
def without(*paths):
    """As if a rule of the bucket had removed them."""
    aside = BUCKETS.parent / uuid4().hex
    aside.mkdir()
    moved = {path: path.rename(aside / str(number)) for number, path in enumerate(paths)}
    assert moved
    time.sleep(SETTLED)
    try:
        yield
    finally:
        for path, there in moved.items():
            there.rename(path)
        aside.rmdir()


def record(name, *kinds):
    """kinds: pairs of kinds and a namespace. It takes only what is of this test, and K8up's operator."""
    if os.environ.get("RECORD"):
        found = [one for kind, namespace in kinds for one in items(kind, namespace=namespace)]
        recorded.save(
            name, [one for one in found if name in json.dumps(one) or one["metadata"]["name"] == "k8up"]
        )


class TestVelero:
    NAME, DATA, PLAN = "drill-velero", "drill-velero/web", "Schedule velero/drill-velero"

    @pytest.fixture(scope="class", autouse=True)
    @classmethod
    def _application(cls):
        own = f"--selector=velero.io/storage-location={cls.NAME}"
        try:
            with applied(cls.NAME):
                location = f"backupstoragelocation/{cls.NAME}"
                wait(
                    lambda: items(location, namespace="velero")[0].get("status", {}).get("phase"), "Available"
                )
                yield
        finally:
            kubectl("delete", "backups.velero.io,backuprepositories", own, namespace="velero")

    @classmethod
    def back_up(cls):
        time.sleep(SETTLED)
        name = f"{cls.NAME}-{uuid4().hex[:8]}"
        velero("backup", "create", name, f"--from-schedule={cls.NAME}", "--wait")
        (run,) = items(f"backups.velero.io/{name}", namespace="velero")
        assert run["status"]["phase"] == "Completed"

    def test_velero_restore_test_passes_and_writes_only_pod_volume_restores(self, suite):
        self.back_up()
        kinds = (
            "schedules.velero.io,backups.velero.io,podvolumebackups,backuprepositories,backupstoragelocations"
        )
        record(self.NAME, ("deployments,replicasets,pods,pvc", self.NAME), ("pv", ""), (kinds, "velero"))
        green(suite, "velero", self.DATA, FILES)
        assert changing_rights("velero", "velero.io") == {"podvolumerestores": ["create", "delete", "patch"]}

    @pytest.mark.parametrize(("lost", "reason"), [("p*", "BackupDamaged"), ("*", "RepositoryMissing")])
    def test_velero_restore_test_fails_if_the_bucket_has_lost_data(self, suite, lost, reason):
        self.back_up()
        with without(*(BUCKETS / self.NAME / "kopia" / self.NAME).glob(lost)):
            causes, _ = red(suite, f"velero-{reason}", self.DATA)
        assert (self.PLAN, reason) in causes

    def test_a_killed_restore_test_is_excluded_from_backups_and_cleaned_up_by_the_next(self, suite):
        def requests():
            return [name for name in leftovers() if name.startswith("PodVolumeRestore")]

        self.back_up()
        words = words_of_a_drill(suite, "velero-killed", self.DATA, FILES)
        argv = [LAB.home / "workstation", sys.executable, "-m", "clusterspec", *words]
        with subprocess.Popen(argv, cwd=labs.ROOT, start_new_session=True) as run:
            try:
                wait(lambda: run.poll() is not None or bool(requests()), wanted=True, every=1.0)
            finally:
                if run.poll() is None:
                    os.killpg(run.pid, signal.SIGKILL)
        (namespace,), (_request,) = drill_namespaces(), requests()
        kinds = "pods,deployments,cronjobs,services,ingresses,persistentvolumeclaims"
        assert sorted(one["kind"] for one in items(kinds, namespace=namespace)) == [
            "PersistentVolumeClaim",
            "Pod",
        ]
        options = (f"--include-namespaces={namespace}", f"--storage-location={self.NAME}", "--wait")
        velero("backup", "create", f"{self.NAME}-of-a-drill", *options)
        (refused,) = items(f"backups.velero.io/{self.NAME}-of-a-drill", namespace="velero")
        kubectl("delete", f"backups.velero.io/{self.NAME}-of-a-drill", namespace="velero")
        assert "excludes list" in refused["status"]["validationErrors"][0]
        # From another folder of runs, the killed one counts as alive for an hour.
        assert drill(suite, "velero-killed", self.DATA)["verdict"] == "pass"

    def test_a_folder_that_kopia_ignores_is_red(self, suite):
        in_pod(self.NAME, "web", "echo albums >/data/.kopiaignore")
        try:
            self.back_up()
            causes, said = red(suite, "velero-incomplete", self.DATA, FILES[:1])
        finally:
            in_pod(self.NAME, "web", "rm /data/.kopiaignore")
        assert (self.PLAN, "BackupLacksFiles") in causes
        assert "albums" in said

    def test_a_completed_velero_backup_without_the_pvc_is_red(self, suite):
        self.back_up()
        kubectl("scale", "deployment/web", "--replicas=0", namespace=self.NAME)
        wait(lambda: items("pods", namespace=self.NAME), [])
        self.back_up()
        causes, said = red(suite, "velero-left-out", self.DATA)
        assert (self.PLAN, "BackupMissing") in causes
        assert "only the volumes of running pods" in said


class TestK8up:
    NAME, PLAN = "drill-k8up", "Schedule drill-k8up/nightly"

    @pytest.fixture(scope="class", autouse=True)
    @classmethod
    def _applications(cls):
        with applied(cls.NAME):
            table = "create table if not exists orders (id integer primary key, item text)"
            row = "insert into orders values (1, 'a blue teapot') on conflict do nothing"
            in_pod(cls.NAME, "database", f'psql -c "{table}; {row}"')
            cls.create_repository()
            cls.back_up()
            yield

    @classmethod
    def create_repository(cls):
        """Both Jobs of a first backup would run `restic init`, which can damage the key (k8up-io/k8up#1055)."""
        (plan,) = items("schedules.k8up.io", namespace=cls.NAME)
        check = {"apiVersion": "k8up.io/v1", "kind": "Check", "metadata": {"name": "first"}}
        text = json.dumps({**check, "spec": {"backend": plan["spec"]["backend"]}})
        kubectl("create", "--filename=-", stdin=text, namespace=cls.NAME)
        cls.expect_success("checks.k8up.io/first")
        kubectl("delete", "checks.k8up.io/first", "--cascade=foreground", namespace=cls.NAME)
        assert len(list((BUCKETS / cls.NAME / "keys").iterdir())) == 1

    @classmethod
    def expect_success(cls, run):
        path = '--output=jsonpath={.status.conditions[?(@.type=="Completed")].reason}'
        wait(lambda: kubectl("get", run, path, namespace=cls.NAME), "Succeeded")

    @classmethod
    def back_up(cls):
        """A Schedule cannot be told to run now, so this is the Backup that it would make."""
        time.sleep(SETTLED)
        (plan,) = items("schedules.k8up.io", namespace=cls.NAME)
        owner = {key: plan[key] for key in ("apiVersion", "kind")}
        owner |= {key: plan["metadata"][key] for key in ("name", "uid")}
        run = create("K8up", cls.NAME, {"backend": plan["spec"]["backend"]}, ownerReferences=[owner])
        cls.expect_success(run)

    def test_k8up_restore_test_of_files_passes(self, suite):
        kinds = "deployments,replicasets,pods,pvc,jobs,schedules.k8up.io,backups.k8up.io,snapshots.k8up.io"
        record(self.NAME, (kinds, self.NAME), ("deployment/k8up", "k8up-system"))
        green(suite, "k8up", f"{self.NAME}/web", FILES)
        assert changing_rights("k8up", "k8up.io") == {}

    def test_k8up_restore_test_of_a_database_dump_passes(self, suite):
        green(suite, "k8up-dump", f"{self.NAME}/database", ROWS)

    @pytest.fixture(scope="class")
    @classmethod
    def _useless_run(cls):
        """K8up's user cannot read the file, and the pipe hides that the dump ends early. The run succeeds."""
        in_pod(cls.NAME, "web", "umask 077; echo private >/data/albums/diary.txt")
        in_pod(cls.NAME, "database", "echo 30 >/data/lines")
        cls.back_up()

    @pytest.mark.usefixtures("_useless_run")
    def test_a_file_that_k8up_could_not_read_is_red(self, suite):
        causes, said = red(suite, "k8up-incomplete", f"{self.NAME}/web", FILES[:1])
        assert (self.PLAN, "BackupLacksFiles") in causes
        assert "diary.txt" in said

    @pytest.mark.usefixtures("_useless_run")
    def test_a_truncated_dump_is_red(self, suite):
        causes, _ = red(suite, "k8up-truncated", f"{self.NAME}/database")
        assert (self.PLAN, "DumpTruncated") in causes


class TestBarmanCloud:
    NAME, DATA, PLAN = "drill-barman", "drill-barman/orders", "ScheduledBackup drill-barman/nightly"
    CONNECT = (
        "create temp table said (status text); "
        f"copy said from program 'nc -w 3 {store.URL.removeprefix('http://').replace(':', ' ')} -e true; echo $?'; "
        "table said"
    )
    """Gives 0 if the server reaches the object store, and otherwise 1."""

    @classmethod
    def sql(cls, statement):
        psql = ("psql", "-qAt", "shop", "-c", statement)
        return kubectl("exec", "orders-1", "--container=postgres", "--", *psql, namespace=cls.NAME)

    @pytest.fixture(scope="class", autouse=True)
    @classmethod
    def _database(cls):
        with applied(cls.NAME):
            kubectl("wait", "cluster/orders", "--for=condition=Ready", "--timeout=600s", namespace=cls.NAME)
            (plan,) = items("scheduledbackups", namespace=cls.NAME)
            spec = {key: plan["spec"][key] for key in ("cluster", "method", "pluginConfiguration")}
            run = create("CloudNativePG", cls.NAME, spec)
            wait(
                lambda: kubectl("get", run, "--output=jsonpath={.status.phase}", namespace=cls.NAME),
                "completed",
            )
            cls.sql("insert into orders values (2, 'a later kettle') on conflict do nothing")
            segment = cls.sql("select pg_walfile_name(pg_switch_wal())")
            wait(lambda: cls.sql("select last_archived_wal from pg_stat_archiver") >= segment, wanted=True)
            yield

    def test_restored_database_has_the_archived_rows_and_cannot_reach_the_store(self, suite):
        record(
            self.NAME,
            ("clusters,objectstores,scheduledbackups,backups.postgresql.cnpg.io,pods,pvc", self.NAME),
        )
        assert self.sql(self.CONNECT) == "0"
        later = 'And the query "select item from orders" of the copy gives "a later kettle"'
        isolated = f'And the query "{self.CONNECT}" of the copy gives "1"'
        green(suite, "barman-cloud", self.DATA, (*ROWS, later, isolated))

    def test_a_backup_without_its_wal_is_red(self, suite):
        with without(
            *(path for path in (BUCKETS / self.NAME / "orders-v2/wals").rglob("*") if path.is_file())
        ):
            causes, _ = red(suite, "barman-cloud-no-wal", self.DATA)
        assert (self.PLAN, "BackupDamaged") in causes
