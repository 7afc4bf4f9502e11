"""The variant `postgres`: the table of backups, a check and a drill, with the real CloudNativePG.

The commands run on the lab's workstation, as its owner would run them. The reports are in reports/out/proof/postgres.
"""

import json
import os
import signal
import subprocess
import sys
import threading
from contextlib import contextmanager
from datetime import datetime, timedelta
from pathlib import Path
from uuid import uuid4

import pytest

from clusterspec.lab import machine, supervisor
from clusterspec.lab.variants.postgres import layout, store
from clusterspec.probes.waiting import Timeouts, eventually
from tests import shared_lab as labs
from tests.products.variant import VariantLab

LAB = VariantLab("postgres")
STORE = LAB.home / "hosts" / layout.STORE / "root"
CLUSTER, SCHEDULE = "Cluster shop/orders", "ScheduledBackup shop/nightly"
CONNECT = (
    "create temp table said (status text); "
    f"copy said from program 'nc -w 3 {store.URL.removeprefix('http://').replace(':', ' ')} -e true; echo $?'; "
    "table said"
)
"""Gives 0 if the server reaches the object store, and otherwise 1."""
CONSENT = 'without_isolation = ["shop/orders", "notes/notes"]'
"""This network lets a pod reach its own node, whatever a policy says."""
FEATURE = """@conformance
Feature: The orders can be restored
  When this fails, the shop's backup would not bring them back.

  @id:orders-restore
  Scenario: A copy of the database has the orders
    Given the newest backup of "shop/orders" is restored
    Then the query "select id, item from orders" of the copy gives "1 | a blue teapot"
    And the query "select item from orders" of the copy gives "{later}"
    And the query "{connect}" of the copy gives "1"
"""


@pytest.fixture(scope="module", autouse=True)
def _built():
    with LAB.built():
        yield


def clusterspec(*words):
    argv = [LAB.home / "workstation", sys.executable, "-m", "clusterspec", *words]
    return subprocess.run(argv, cwd=labs.ROOT, capture_output=True, text=True, check=False)


def kubectl(*words, stdin="", namespace="shop"):
    argv = [LAB.home / "workstation", "kubectl", *[f"--namespace={namespace}"] * bool(namespace), *words]
    return subprocess.check_output(argv, input=stdin, text=True).strip()


def sql(statement):
    return kubectl("exec", "orders-1", "--container=postgres", "--", "psql", "-qAt", "shop", "-c", statement)


def wait(observe, wanted, every=2.0):
    eventually(
        observe, lambda seen: seen == wanted, expected=repr(wanted), timeouts=Timeouts(300.0, every=every)
    )


def write_an_order():
    """Return its item and its WAL segment, which is closed and so due to be archived."""
    item = uuid4().hex
    sql(f"insert into orders select max(id) + 1, '{item}' from orders")
    return item, sql("select pg_walfile_name(pg_switch_wal())")


def archiving():
    path = '{.status.conditions[?(@.type=="ContinuousArchiving")].status}'
    return kubectl("get", "cluster/orders", f"--output=jsonpath={path}")


def stored():
    return {str(file): file.stat().st_mtime_ns for file in (STORE / "srv/s3").rglob("*") if file.is_file()}


def table(*words):
    """Return the exit status, the one row, and the problems."""
    done = clusterspec("backups", "--output=json", *(words or [f"--run-dir={LAB.reports / 'backups'}"]))
    said = json.loads(done.stdout)
    (row,) = said["data"]
    return done.returncode, row, {(problem["object"], problem["reason"]) for problem in said["problems"]}


@pytest.fixture(scope="module")
def suite(tmp_path_factory):
    folder = tmp_path_factory.mktemp("postgres")
    done = clusterspec("init", folder)
    assert done.returncode == 0, done.stderr
    return folder


def words_of_a_drill(suite, report, feature, settings):
    """Write the feature and the table [drills]; return the words of the command."""
    (suite / "features/orders.feature").write_text(feature)
    inventory = suite / "inventory.toml"
    inventory.write_text(inventory.read_text().partition("\n[drills]\n")[0] + f"\n[drills]\n{settings}\n")
    (LAB.reports / report / "results.json").unlink(missing_ok=True)
    options = (f"--inventory={inventory}", f"--run-dir={LAB.reports / report}", "--confirm-target=cellar")
    return "run", *options, "orders-restore"


def drill(suite, report, later="a blue teapot", *, feature="", settings=CONSENT):
    feature = feature or FEATURE.format(later=later, connect=CONNECT)
    done = clusterspec(*words_of_a_drill(suite, report, feature, settings))
    outcome = labs.outcome(done.returncode, done.stdout + done.stderr, LAB.reports / report)
    assert outcome.verdicts, outcome.end
    return outcome


def kill_a_drill(suite, report, feature, settings, when):
    """Kill a run and all its processes as soon as a condition holds; return its namespace."""
    wait(drill_namespaces, [])
    words = words_of_a_drill(suite, report, feature, settings)
    argv = [LAB.home / "workstation", sys.executable, "-m", "clusterspec", *words]
    with subprocess.Popen(argv, cwd=labs.ROOT, start_new_session=True) as run:
        try:
            wait(lambda: run.poll() is not None or bool(when()), wanted=True, every=0.1)
            assert run.poll() is None
        finally:
            if run.poll() is None:
                os.killpg(run.pid, signal.SIGKILL)
    (namespace,) = drill_namespaces()
    return namespace


def drill_namespaces():
    selector = "--selector=velero.io/exclude-from-backup=true"
    return kubectl("get", "namespaces", selector, "--output=jsonpath={..metadata.name}").split()


def causes(outcome):
    return [(cause["object"], cause["reason"]) for cause in outcome.scenarios["orders-restore"]["diagnosis"]]


def test_backup_table_row_matches_the_status_from_the_operator():
    status, row, problems = table()
    assert (status, problems) == (0, set())
    assert (row["name"], row["state"], row["size"], row["replicas"]) == ("orders", "backed up", "1Gi", 2)
    (backup,) = row["backups"]
    assert (backup["object"], backup["schedule"], backup["beside"]) == (SCHEDULE, "0 0 3 * * *", "")
    # In kubectl's cache, `backups` alone may be K8up's: the variant `backups` has the same address.
    ends = kubectl("get", "backups.postgresql.cnpg.io", "--output=jsonpath={..stoppedAt}")
    assert backup["last_success"] == max(ends.split())


def test_check_command_passes_on_the_healthy_lab():
    done = clusterspec("check", f"--run-dir={LAB.reports / 'check'}")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "not ready yet" not in done.stdout


def test_restore_test_recovers_archived_rows_in_isolation_and_leaves_nothing(suite):
    later, segment = write_an_order()
    wait(lambda: sql("select last_archived_wal from pg_stat_archiver"), segment)
    assert sql(CONNECT) == "0"
    before, volumes = stored(), kubectl("get", "persistentvolumes", "--output=name")
    outcome = drill(suite, "healthy", later)
    assert outcome.verdicts == {"orders-restore": "pass"}, outcome.end
    wait(lambda: kubectl("get", "persistentvolumes", "--output=name"), volumes)
    after = stored()
    assert before.items() <= after.items()
    # The source goes on archiving. A promoted copy would write the timeline 2.
    assert [name for name in after.keys() - before if "/backups/orders/wals/00000001" not in name] == []


@contextmanager
def wrong_key():
    def put(encoded):
        patch = json.dumps({"data": {"key": encoded}})
        kubectl("patch", "secret", store.SECRET, "--type=merge", "--patch-file=/dev/stdin", stdin=patch)
        # An instance reads the Secret again when its Cluster changes.
        kubectl(
            "annotate",
            "--overwrite",
            "cluster/orders",
            f"cnpg.io/reloadedAt={datetime.now().astimezone().isoformat()}",
        )

    right = kubectl("get", "secret", store.SECRET, "--output=jsonpath={.data.key}")
    put("d3JvbmcgYW5kIG1hZGUgdXA=")
    try:
        yield
    finally:
        put(right)


@contextmanager
def store_gone():
    supervisor.send_command(STORE, store.PROGRAM, "-d")
    try:
        yield
    finally:
        supervisor.send_command(STORE, store.PROGRAM, "-u")


def archives_now():
    write_an_order()
    return archiving()


@pytest.mark.parametrize(("fault", "says"), [(wrong_key, "403"), (store_gone, "Could not connect")])
def test_an_unusable_store_fails_the_backup_row_and_the_restore_test(suite, fault, says):
    with fault():
        wait(archives_now, "False")
        status, row, problems = table()
        outcome = drill(suite, fault.__name__)
    wait(archives_now, "True")
    assert (status, row["state"], problems) == (1, "failing", {(CLUSTER, "ContinuousArchivingFailing")})
    assert outcome.verdicts == {"orders-restore": "fail"}, outcome.end
    assert (SCHEDULE, "RepositoryUnreadable") in causes(outcome)
    assert says in json.dumps(outcome.scenarios["orders-restore"]["diagnosis"])


def test_a_schedule_that_has_stopped_is_overdue(tmp_path):
    """The objects are the operator's; the clock is put forward instead of waiting for two nights."""
    file = tmp_path / "snapshot.json"
    assert clusterspec("snapshot", file).returncode == 0
    snapshot = json.loads(file.read_text())
    found = {}
    for days in (1, 4):
        taken = datetime.fromisoformat(snapshot["taken"]) + timedelta(days=days)
        file.write_text(json.dumps({**snapshot, "taken": taken.isoformat()}))
        status, row, problems = table(f"--snapshot={file}")
        found[days] = status, row["state"], problems
    assert found == {1: (0, "backed up", set()), 4: (1, "failing", {(SCHEDULE, "Overdue")})}


def test_restore_test_is_unsupported_without_consent_if_a_pod_can_reach_its_node(suite):
    outcome = drill(suite, "no-consent", settings="")
    assert outcome.verdicts == {"orders-restore": "unsupported"}, outcome.end
    assert "a pod reaches the API server and its own node" in outcome.scenarios["orders-restore"]["reason"]


class SmallDisk:
    """A file system in memory on the node, and the least that was free on it."""

    MIB, FOLDER = 400, "/var/lib/volumes/small"
    SETTINGS = f'{CONSENT}\nstorage_class = "small"'

    def __init__(self):
        (node,) = (one for one in machine.list_running(LAB.name) if one.host == "barrel")
        self.enter = ["nsenter", f"--target={node.pid}", "--mount", "--pid"]
        self.path, self.least = Path(f"/proc/{node.pid}/root{self.FOLDER}"), 1.0

    def free(self):
        state = os.statvfs(self.path)
        return state.f_bavail / state.f_blocks

    def files(self):
        return [name for _, _, names in os.walk(self.path) for name in names]

    @contextmanager
    def mounted(self):
        def measure():
            while not ended.wait(0.01):
                self.least = min(self.least, self.free())

        ended, thread = threading.Event(), threading.Thread(target=measure)
        self.path.mkdir(exist_ok=True)
        subprocess.run(
            [*self.enter, "mount", "-t", "tmpfs", f"-osize={self.MIB}m", "small", self.FOLDER], check=True
        )
        thread.start()
        try:
            yield self
        finally:
            ended.set()
            thread.join()
            subprocess.run([*self.enter, "umount", "--lazy", self.FOLDER], check=True)


@pytest.fixture(scope="class")
def small_disk():
    image = kubectl("get", "daemonset/kube-network-policies", "-ojsonpath={..image}", namespace="kube-system")
    objects = Path(__file__).with_name("postgres_notes.yaml").read_text().replace("IMAGE", image)
    with SmallDisk().mounted() as disk:
        kubectl("apply", "--filename=-", stdin=objects, namespace="")
        try:
            kubectl("rollout", "status", "deployment/notes", "--timeout=300s", namespace="notes")
            yield disk
        finally:
            kubectl("delete", "--filename=-", stdin=objects, namespace="")


def by_command(script, *steps):
    beginning = FEATURE.partition("    Given")[0]
    given = 'Given the newest backup of "notes/data" is restored by this command:'
    then = 'Then the file "/data/note" of the copy has "decrypted"'
    return beginning + "".join(f"    {line}\n" for line in (given, '"""', script, '"""', *steps, then))


ENDLESS = 'while sleep 0.1; do dd if=/dev/zero bs=1M count=2 >>"$TARGET/big" 2>/dev/null; done'
ONE_NOTE = 'echo decrypted >"$TARGET/note"'
STARTED = "When its application is started on the copy"
FILLING = {
    "command": by_command(ENDLESS),
    "application": by_command('echo yes >"$TARGET/grow"', STARTED),
    "database": FEATURE.partition("    Then")[0] + '    Then the query "create unlogged table big as '
    "select repeat('x', 1000), pg_sleep(case when n % 1000 = 0 then 0.05 else 0 end) is null as slow "
    'from generate_series(1, 1000000) n; select 1" of the copy gives "1"\n',
}


class TestOnASmallDisk:
    @pytest.fixture
    def disk(self, small_disk):
        """No test may fill it, and the next run must remove all that one has left."""
        small_disk.least = 1.0
        yield small_disk
        wait(drill_namespaces, [])
        wait(lambda: list(small_disk.path.iterdir()), [])
        assert small_disk.least > 0.1, "a kubelet would have evicted pods"

    @staticmethod
    def run_again(suite, report):
        feature = by_command(ONE_NOTE, STARTED)
        outcome = drill(suite, report, feature=feature, settings=SmallDisk.SETTINGS)
        assert outcome.verdicts == {"orders-restore": "pass"}, outcome.end

    @pytest.mark.parametrize("writer", FILLING)
    def test_an_endless_writer_is_stopped_at_the_disk_reserve(self, suite, disk, writer):
        outcome = drill(suite, f"filling-{writer}", feature=FILLING[writer], settings=disk.SETTINGS)
        assert causes(outcome) == [("StorageClass small", "NoRoomForRestore")], outcome.end
        assert disk.least < 0.3

    def test_writer_of_a_killed_restore_test_is_still_stopped(self, suite, disk):
        namespace = kill_a_drill(suite, "killed", FILLING["command"], disk.SETTINGS, disk.files)
        assert disk.least > 0.5
        # Its watch exits with 0, so the kubelet may call the evicted pod Succeeded, and drop the reason.
        phase = ("get", "pods", "-ojsonpath={..status.phase}")
        wait(lambda: kubectl(*phase, namespace=namespace) in {"Failed", "Succeeded"}, wanted=True)
        said = kubectl("get", "pods", "-ojsonpath={..message}", namespace=namespace)
        assert "no room on" in said or "clusterspec-watch" in said, "it has ended for another reason"
        assert disk.least < 0.3
        assert disk.files() == []
        self.run_again(suite, "killed")

    def test_data_of_a_killed_restore_test_is_removed_at_its_deadline(self, suite, disk):
        feature = by_command(ONE_NOTE, STARTED)
        namespace = kill_a_drill(suite, "killed", feature, disk.SETTINGS, lambda: "log" in disk.files())
        (pod,) = kubectl("get", "pods", "--output=name", namespace=namespace).split()
        assert "note" in disk.files()
        reach_the_deadline(pod, namespace)
        wait(lambda: kubectl("get", pod, "-ojsonpath={.status.phase}", namespace=namespace), "Failed")
        wait(disk.files, [])
        assert kubectl("get", "pvc", "-ojsonpath={..phase}", namespace=namespace) == "Bound"
        self.run_again(suite, "killed")

    def test_database_of_a_killed_restore_test_stays_isolated_and_is_removed_at_its_deadline(
        self, suite, disk
    ):
        def clusters():
            return kubectl("get", "clusters", "--all-namespaces", "--output=name").split()[1:]

        feature = FEATURE.format(later="a blue teapot", connect=CONNECT)
        namespace = kill_a_drill(suite, "killed", feature, disk.SETTINGS, clusters)

        def names(kind, *options):
            return kubectl("get", kind, "--output=name", *options, namespace=namespace).split()

        primary = "--selector=cnpg.io/instanceRole=primary"
        assert names("pods", primary) == []
        wait(lambda: len(names("pods", primary)), 1)
        (pod,) = names("pods", primary)
        kubectl("wait", pod, "--for=condition=Ready", "--timeout=300s", namespace=namespace)
        psql = ("exec", pod, "--container=postgres", "--", "psql", "-qAt", "shop", "-c")
        assert kubectl(*psql, "select item from orders where id = 1", namespace=namespace) == "a blue teapot"
        assert kubectl(*psql, CONNECT, namespace=namespace) == "1"
        (job,) = (name for name in names("jobs") if "keeper" in name)
        reach_the_deadline(job, namespace)
        wait(lambda: names("clusters,pods,persistentvolumeclaims,secrets"), [])
        # The instance outlives the watch, and may write its settings again.
        assert set(disk.files()) <= {"pg_hba.conf", "pg_ident.conf"}
        self.run_again(suite, "killed")


def reach_the_deadline(name, namespace):
    """Shorten the deadline. It is one hour, or five in a lab, whose timeouts allow for a busy host."""
    assert kubectl("get", name, "-ojsonpath={.spec.activeDeadlineSeconds}", namespace=namespace) == "18000"
    kubectl("patch", name, """--patch={"spec": {"activeDeadlineSeconds": 1}}""", namespace=namespace)
