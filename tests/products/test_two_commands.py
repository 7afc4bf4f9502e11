"""Two commands really destroy and build a cluster (`process_cluster.py`): plain ones, and OpenTofu with PostgreSQL."""

import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
from contextlib import contextmanager
from http.server import ThreadingHTTPServer
from pathlib import Path
from threading import Thread

import pytest

from clusterspec.lab.artifacts import build, pins, unpacked
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target import watched_commands
from clusterspec.target.programs import cache, conda
from clusterspec.target.programs.progress import Task, silent
from clusterspec.target.rebuild_journal import Journal
from tests import warm
from tests.ports import free_port
from tests.products.conftest import running
from tests.products.gitops import flux

SECRET = "correct-horse"
SOON = Timeouts(within=600.0, every=0.2)
COMMANDS = {
    "plain": (["./task", "reset", SECRET], ["./task", "bootstrap", f"--token={SECRET}"]),
    "tofu": tuple(["tofu", "-chdir=terraform", verb, "-auto-approve"] for verb in ("destroy", "apply")),
}
PLANT = (
    'kubectl create configmap sentinel --from-literal=text={value} --dry-run=client -o json > "$SITE/backup.json"'
    ' && kubectl apply --filename="$SITE/backup.json"'
)
INVENTORY = """\
schema = 1
[cluster]
name = "home"
identity = "{identity}"
kubeconfig = "kubeconfig"
[credentials.kubeconfig]
file = "site/kubeconfig"
[rebuild]
root = "checkout"
destroy = {destroy}
procedure = {procedure}
outside = ["127.0.0.1"]
states = {states}
[rebuild.sentinels.volume]
plant = ["sh", "-c", {plant}]
read = ["kubectl", "get", "configmap", "sentinel", "-o", "jsonpath={{.data.text}}"]
"""
REBUILD = ("rebuild", "--inventory=inventory.toml", "--confirm-target=home")


class Owner:
    """said: all that the commands have printed."""

    def __init__(self, folder, way, variables):
        self.folder, self.way, self.site, self.said = folder, way, folder / "site", ""
        self.variables = variables

    def shell(self, line):
        done = subprocess.run(
            ["sh", "-ec", line],
            cwd=self.folder / "checkout",
            env=self.variables,
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    @property
    def identity(self):
        return self.shell(
            "kubectl --kubeconfig=$KUBECONFIG get namespace kube-system -o 'jsonpath={.metadata.uid}'"
        )

    @property
    def runs(self):
        return (self.site / "runs").read_text().split()

    @property
    def journal(self):
        return [each for each in Journal.below(self.folder / "state") if each.applied][-1]

    def describe(self):
        """Write the inventory of the cluster that runs, once Flux has finished."""
        self.shell(
            "kubectl --kubeconfig=$KUBECONFIG wait --for=condition=Ready --timeout=10m kustomization/cluster"
        )
        destroy, procedure = map(json.dumps, COMMANDS[self.way])
        states = json.dumps(["terraform"] * (self.way == "tofu"))
        (self.folder / "inventory.toml").write_text(
            INVENTORY.format(
                identity=self.identity,
                destroy=destroy,
                procedure=procedure,
                states=states,
                plant=json.dumps(PLANT),
            )
        )
        (self.site / "runs").write_text("")

    def run(self, *words):
        done = warm.run(words, cwd=self.folder, env=self.variables)
        self.said += done.stdout + done.stderr
        return done.returncode, done.stdout + done.stderr

    def plan(self, *words):
        status, said = self.run(*(words or ("clusterspec", *REBUILD)))
        assert status != 0
        return (
            re.findall(r"--confirm-plan=[0-9a-f]{64}", said)[-1] if "to agree" in said else pytest.fail(said)
        )

    @contextmanager
    def held(self, point, *words):
        """Kill the command when the owner's own has come to a point; that one goes on after the block."""
        (self.site / f"hold-{point}").touch()
        (self.site / f"at-{point}").unlink(missing_ok=True)
        command = subprocess.Popen([sys.executable, "-m", *words], cwd=self.folder, env=self.variables)
        try:
            _until(lambda: (self.site / f"at-{point}").exists() or command.poll() is not None)
            assert command.poll() is None
            command.kill()
            command.wait()
            yield self.journal.working
        finally:
            command.kill()
            (self.site / f"hold-{point}").unlink()
        _until(lambda: not self.journal.working)


def _until(condition):
    eventually(condition, bool, expected="it has happened", timeouts=SOON)


def _cut_the_power(group):
    os.killpg(group, signal.SIGKILL)
    _until(lambda: not watched_commands.is_group_running(group))


def _onward(said):
    """The words of the command that an error ends with."""
    return shlex.split(re.findall(r"(?m)^E? +clusterspec (rebuild .*)", said)[-1])


@contextmanager
def _postgres(folder):
    """Yield its URL. It is that of the variant `postgres`, and refuses to run as root."""
    (tree,) = (each for each in pins.load(variants=["postgres"]).unpacked if each.name == "postgresql")
    root = cache.Store(cache.default_root() / "artifacts").obtain(
        tree.name,
        unpacked.key(tree),
        lambda into: unpacked.build(
            tree, into, folder / "log", Task(silent, tree.name, 1, 1), build.debian_system()
        ),
    )
    programs, port = root / f"usr/lib/postgresql/{tree.version}/bin", free_port()
    libraries = os.pathsep.join(map(str, root.glob("**/lib/*-linux-gnu")))
    variables = {"PATH": os.environ["PATH"], "LD_LIBRARY_PATH": libraries}
    as_user = ["unshare", "--user", "--map-user=1", "--map-group=1"]
    (folder / "password").write_text(SECRET)
    how = [
        "--no-sync",
        "--no-locale",
        "--auth=scram-sha-256",
        "--username=tofu",
        f"--pwfile={folder}/password",
    ]
    subprocess.run([*as_user, programs / "initdb", *how, folder / "data"], env=variables, check=True)
    listens = ("-h", "127.0.0.1", "-p", port, "-k", "")
    with running(
        folder, *as_user, programs / "postgres", "-D", folder / "data", *listens, environment=variables
    ):
        _until(lambda: "ready to accept" in (folder / "output").read_text())
        yield f"postgres://tofu:{SECRET}@127.0.0.1:{port}/postgres?sslmode=disable"


@pytest.fixture(scope="module", params=COMMANDS)
def built(request, tmp_path_factory):
    folder = tmp_path_factory.mktemp(request.param)
    shutil.copytree(Path(__file__).with_name("two_commands"), folder / "checkout")
    for name in ("site", "postgres"):
        (folder / name).mkdir()
    programs = (build.build_artifact("opentofu"), conda.programs("kubernetes"), os.environ["PATH"])
    with ThreadingHTTPServer(("127.0.0.1", 0), flux._Handler) as web, _postgres(folder / "postgres") as url:
        web.root, web.artifacts = folder, {}
        Thread(target=web.serve_forever, daemon=True).start()
        variables = {
            **{
                name: value
                for name, value in os.environ.items()
                if not name.startswith(("TF_", "GIT_", "PYTEST"))
            },
            "PATH": os.pathsep.join(map(str, programs)),
            "PYTHON": sys.executable,
            "PYTHONPATH": str(warm.ROOT),
            "SITE": str(folder / "site"),
            "KUBECONFIG": str(folder / "site/kubeconfig"),
            "KUBECACHEDIR": str(folder / "kube"),
            "XDG_STATE_HOME": str(folder / "state"),
            "GIT_URL": f"http://127.0.0.1:{web.server_port}/git/origin.git",
            "PG_CONN_STR": url,
        }
        owner = Owner(folder, request.param, variables)
        owner.shell(
            "git init -q --initial-branch=main; git add .; git -c user.name=owner -c user.email= commit -qm cluster;"
            'git clone -q --bare . ../origin.git; git remote add origin "$GIT_URL"; git fetch -q;'
            "git branch -q --set-upstream-to=origin/main; tofu -chdir=terraform init"
        )
        try:
            owner.shell(shlex.join(COMMANDS[owner.way][1]))
            yield owner
        finally:
            owner.shell("./task reset")
            web.shutdown()


@pytest.fixture
def owner(built):
    """Afterwards, the cluster is another one with the data, and the secret is only in the commands' private logs."""
    built.describe()
    old = built.identity
    yield built
    assert built.identity != old
    assert built.shell("kubectl get configmap from-git sentinel -o name").count("configmap/") == 2
    assert SECRET not in built.said
    written = (
        file for name in ("state", "out") for file in (built.folder / name).rglob("*") if file.is_file()
    )
    leaks = [file for file in written if SECRET.encode() in file.read_bytes()]
    assert [file for file in leaks if file.suffix != ".log" or file.stat().st_mode & 0o077] == []


def test_state_or_git_server_inside_the_cluster_prevents_a_rebuild(built):
    built.describe()
    file = built.folder / "inventory.toml"
    file.write_text(file.read_text().replace("states = [", 'states = ["inner", '))
    built.shell(
        "echo inner > .git/info/exclude; mkdir inner; cd inner; export KUBE_CONFIG_PATH=$KUBECONFIG;"
        """printf 'terraform {\nbackend "kubernetes" { secret_suffix = "home" }\n}\n' > main.tf; tofu init;"""
        "kubectl create service loadbalancer front --tcp=5432; kubectl patch service front --subresource=status"
        """ --patch='{"status": {"loadBalancer": {"ingress": [{"ip": "127.0.0.1"}]}}}'"""
    )
    status, said = built.run("clusterspec", *REBUILD)
    built.shell("kubectl delete service front; rm -r inner")
    assert (status != 0, "--confirm-plan" in said, built.runs) == (True, False, [])
    assert "the state of inner (kubernetes, workspace default) is a Secret of this cluster" in said
    inside = re.findall(r"the (\S+ \S+ \S+).* is the Service default/front", said)
    assert inside == [
        *["state of terraform"] * (built.way == "tofu"),
        "checkout's Git server",
        "server of the",
    ], said


def test_command_rebuilds_the_cluster_and_its_plan_cannot_be_reused(owner):
    plan = owner.plan()
    assert owner.runs == []
    assert ("the state of terraform (pg, workspace default) is at 127.0.0.1" in owner.said) == (
        owner.way == "tofu"
    )
    status, said = owner.run("clusterspec", *REBUILD, plan)
    assert (status, owner.runs) == (0, ["reset", "bootstrap"]), said
    assert owner.identity in said
    owner.describe()
    for more in ((), ("--resume",)):
        assert (owner.run("clusterspec", *REBUILD, plan, *more)[0] != 0, owner.runs) == (True, [])


def _pytest_command(owner):
    """The cluster runs no pods, so only one acceptance scenario is selected."""
    return (
        *("pytest", warm.ROOT / "steps", "-m", "bootstrap", "-k", "rebuild_creates or no_node_reports"),
        *("--target=terraform", "--confirm-target=home"),
        *(f"--inventory={owner.folder}/inventory.toml", f"--run-dir={owner.folder}/out"),
    )


def _scenarios(owner):
    """Return the status of `pytest -m bootstrap`, its output, and the verdicts of the scenarios that apply."""
    words = _pytest_command(owner)
    plan = owner.plan(*words)
    assert owner.runs == []
    status, said = owner.run(*words, plan)
    results = json.loads((owner.folder / "out/results.json").read_text())["scenarios"]
    return status, said, {each["id"]: each["verdict"] for each in results if each["verdict"] != "unsupported"}


def test_bootstrap_scenarios_rebuild_the_cluster(owner):
    status, said, verdicts = _scenarios(owner)
    assert (status, verdicts, owner.runs) == (
        0,
        {"destroy-leaves-no-trace": "pass", "nodes-without-pressure": "pass"},
        ["reset", "bootstrap"],
    ), said


def test_a_failed_build_fails_the_scenarios_and_the_suggested_command_resumes(owner):
    (owner.site / "fail-before-bootstrap").touch()
    status, said, verdicts = _scenarios(owner)
    (owner.site / "fail-before-bootstrap").unlink()
    assert (status, verdicts["destroy-leaves-no-trace"], owner.runs) == (1, "fail", ["reset"]), said
    status, said = owner.run(*_pytest_command(owner), re.findall(r"--confirm-plan=[0-9a-f]{64}", said)[-1])
    assert (status, owner.runs) == (0, ["reset", "bootstrap"]), said


def test_resume_completes_after_a_kill_at_each_journal_entry(owner):
    points = owner.folder / "points"
    points.write_text("")
    words = [*REBUILD, owner.plan()]
    for _ in range(40):
        status, said = owner.run("tests.rebuild.killed", points, *words)
        if "complete judge" in points.read_text():
            break
        words = [*dict.fromkeys([*words, "--resume"])] if status == -signal.SIGKILL else _onward(said)
    assert len(points.read_text().splitlines()) >= 20
    assert (owner.journal.incomplete, owner.runs) == (False, ["reset", "bootstrap"])


def test_resume_completes_after_a_kill_during_each_command(owner):
    words = ("clusterspec", *REBUILD, owner.plan())
    for point, more in {"before-reset": (), "before-bootstrap": ("--resume",)}.items():
        with owner.held(point, *words, *more):
            assert "is still running" in owner.run(*words, "--resume")[1]
    assert "is not complete" in owner.run(*words)[1]
    status, said = owner.run(*words, "--resume")
    assert (status, owner.runs) == (0, ["reset", "bootstrap"]), said


def test_resume_reports_the_interruption_after_a_power_cut_during_each_command(owner):
    words = ("clusterspec", *REBUILD, owner.plan())
    with owner.held("before-reset", *words) as group:
        _cut_the_power(group)
    assert "the destroy command was interrupted" in owner.run(*words, "--resume")[1]

    # The old cluster is whole, so a new consent may destroy it.
    words = ("clusterspec", *REBUILD, "--resume", owner.plan("clusterspec", *REBUILD, "--resume"))
    assert owner.runs == []
    with owner.held("after-reset", *words) as group:
        _cut_the_power(group)
    assert "the destroy command was interrupted" in owner.run(*words)[1]

    words = ("clusterspec", *REBUILD, "--resume", owner.plan("clusterspec", *REBUILD, "--resume"))
    assert "finish its destroy by hand" in owner.said
    if owner.way == "tofu":
        owner.shell("tofu -chdir=terraform state rm terraform_data.cluster")
    with owner.held("after-bootstrap", *words) as group:
        _cut_the_power(group)
    assert "the procedure was interrupted" in owner.run(*words)[1]
    status, said = owner.run(*words, "--procedure=skip")
    assert (status, owner.runs) == (1, ["reset", "bootstrap"]), said
    assert "home was rebuilt, but the procedure was interrupted" in said
