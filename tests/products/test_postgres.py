"""The variant `postgres`: the table of backups, a check and a drill, with the real CloudNativePG.

The commands run on the lab's workstation, as its owner would run them. The reports are in reports/out/proof/postgres.
"""

import json
import subprocess
import sys
from contextlib import contextmanager
from datetime import datetime, timedelta
from uuid import uuid4

import pytest

from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.provisioning.lab import supervisor
from clusterspec.provisioning.lab.variants.postgres import layout, store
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


def kubectl(*words, stdin=""):
    argv = [LAB.home / "workstation", "kubectl", "--namespace=shop", *words]
    return subprocess.check_output(argv, input=stdin, text=True).strip()


def sql(statement):
    return kubectl("exec", "orders-1", "--container=postgres", "--", "psql", "-qAt", "shop", "-c", statement)


def wait(observe, wanted):
    eventually(
        observe, lambda seen: seen == wanted, expected=repr(wanted), timeouts=Timeouts(300.0, every=2.0)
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


def drill(suite, report, later="a blue teapot"):
    (suite / "features/orders.feature").write_text(FEATURE.format(later=later, connect=CONNECT))
    out = LAB.reports / report
    (out / "results.json").unlink(missing_ok=True)
    options = (f"--inventory={suite / 'inventory.toml'}", f"--run-dir={out}", "--confirm-target=cellar")
    done = clusterspec("run", *options, "orders-restore")
    outcome = labs.outcome(done.returncode, done.stdout + done.stderr, out)
    assert outcome.verdicts, outcome.end
    return outcome


def test_the_row_has_what_the_operator_says():
    status, row, problems = table()
    assert (status, problems) == (0, set())
    assert (row["name"], row["state"], row["size"], row["replicas"]) == ("orders", "backed up", "1Gi", 2)
    (backup,) = row["backups"]
    assert (backup["object"], backup["schedule"], backup["beside"]) == (SCHEDULE, "0 0 3 * * *", "")
    assert backup["last_success"] == max(kubectl("get", "backups", "--output=jsonpath={..stoppedAt}").split())


def test_a_check_is_green():
    done = clusterspec("check", f"--run-dir={LAB.reports / 'check'}")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "not ready yet" not in done.stdout


def test_a_drill_gives_the_rows_of_backup_and_archive_and_reaches_and_leaves_nothing(suite):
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
    supervisor.order(STORE, store.PROGRAM, "-d")
    try:
        yield
    finally:
        supervisor.order(STORE, store.PROGRAM, "-u")


def archives_now():
    write_an_order()
    return archiving()


@pytest.mark.parametrize(("fault", "says"), [(wrong_key, "403"), (store_gone, "Could not connect")])
def test_a_store_that_takes_nothing_fails_the_row_and_the_drill(suite, fault, says):
    with fault():
        wait(archives_now, "False")
        status, row, problems = table()
        outcome = drill(suite, fault.__name__)
    wait(archives_now, "True")
    assert (status, row["state"], problems) == (1, "failing", {(CLUSTER, "ContinuousArchivingFailing")})
    assert outcome.verdicts == {"orders-restore": "fail"}, outcome.end
    causes = outcome.scenarios["orders-restore"]["diagnosis"]
    assert (SCHEDULE, "RepositoryUnreadable") in {(cause["object"], cause["reason"]) for cause in causes}
    assert says in json.dumps(causes)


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
