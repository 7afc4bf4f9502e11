"""`rebuild` and `verify` of the cluster home never write to the cluster office, which has the same URL."""

import json
import os
import subprocess
import sys
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from clusterspec.probes.waiting import eventually
from clusterspec.target import kubeconfig, rebuild_journal
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import conda
from clusterspec.verify.settling import command
from tests.apiserver.gateway import serve_gateway
from tests.apiserver.server import SOON, started
from tests.rebuild.conftest import NAME, Owner
from tests.rebuild.test_by_commands import COMMIT, also, runs, shell
from tests.warm import ROOT

TASK = """#!/bin/sh -e
cd ../outside
echo "$1" >> runs
[ ! -e "$1.sh" ] || . "./$1.sh"
[ "$1" != reset ] || touch destroyed
"""
INVENTORY = """schema = 1
cluster = {{ name = "{name}", identity = "{identity}", kubeconfig = "admin", context = "home" }}
credentials.admin.file = "config"
[rebuild]
root = "cluster"
destroy = ["./task", "reset"]
procedure = ["./task", "bootstrap"]
outside = ["ReplicationSource default/photos"]
"""
SWITCH = "kubectl --kubeconfig=../config config use-context office"
INSTALL = 'cp ../new "$KUBECONFIG"'


@pytest.fixture(scope="module")
def servers(apiserver, tmp_path_factory):
    with started(tmp_path_factory.mktemp("office")) as office, started(tmp_path_factory.mktemp("new")) as new:
        yield {"home": apiserver, "office": office, "new": new}


def get_identity(server):
    return server.request("GET", "/api/v1/namespaces/kube-system")["metadata"]["uid"]


def list_config_maps(server):
    return [
        item["metadata"]["name"]
        for item in server.request("GET", "/api/v1/namespaces/default/configmaps")["items"]
    ]


def build_kubeconfig(cluster, users, tokens):
    return json.dumps(
        {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "home",
            "clusters": [{"name": "gateway", "cluster": cluster}],
            "users": [{"name": user, "user": {"token": f"token-of-{name}"}} for user, name in tokens.items()],
            "contexts": [
                {"name": name, "context": {"cluster": "gateway", "user": user}}
                for name, user in users.items()
            ],
        }
    )


@pytest.fixture
def owner(servers, tmp_path, monkeypatch):
    owner = Owner(tmp_path, tmp_path / "mine.toml", [])
    owner.root.mkdir()
    owner.outside.mkdir()
    (owner.outside / "runs").touch()
    (owner.root / "task").write_text(TASK)
    owner.inventory_file.write_text(INVENTORY.format(name=NAME, identity=get_identity(servers["home"])))
    shell(
        owner,
        f"chmod +x task; git init -qb main; git init -q --bare ../o; git remote add origin ../o; {COMMIT}",
    )
    monkeypatch.setenv("PATH", f"{conda.programs('kubernetes')}:{os.environ['PATH']}")
    for variable, name in {
        "XDG_STATE_HOME": "state",
        "KUBECONFIG": "config",
        "KUBECACHEDIR": "cache",
    }.items():
        monkeypatch.setenv(variable, str(tmp_path / name))
    monkeypatch.chdir(tmp_path)

    def select_server(token):
        name = token.removeprefix("token-of-")
        return None if name == "home" and (owner.outside / "destroyed").exists() else servers.get(name)

    with serve_gateway(servers["home"].authority, select_server) as url:
        cluster = {"server": url, "certificate-authority": str(servers["home"].authority)}
        users = {"home": "me", "office": "admin"}
        Path("config").write_text(build_kubeconfig(cluster, users, {"me": "home", "admin": "office"}))
        # The installer's user has the same name as the user of office.
        Path("new").write_text(build_kubeconfig(cluster, {"home": "admin"}, {"admin": "new"}))
        yield owner
    assert list_config_maps(servers["office"]) == []
    assert kubeconfig.find("config", "office").user == {"token": "token-of-office"}
    assert [
        file for file in Path("state").rglob("*") if file.is_file() and b"token-of" in file.read_bytes()
    ] == []


def test_a_rebuild_is_refused_if_the_context_is_switched_after_the_plan(owner):
    owner.edit("[rebuild]", '[rebuild]\ncheck = ["./task", "check"]')
    plan = owner.planned().digest
    shell(owner, SWITCH)
    with pytest.raises(UserError, match="selects the context office"):
        owner.rebuild(plan)
    assert runs(owner) == ["check"]


def test_an_option_for_another_cluster_is_refused_before_the_destroy(owner):
    owner.edit('"bootstrap"', '"bootstrap", "--kube-context=office"')
    with pytest.raises(UserError, match="--kube-context selects the context office"):
        owner.planned()


def test_a_context_switch_between_two_sentinel_commands_stops_the_second(owner):
    owner.edit(
        "[rebuild]",
        '[rebuild]\nsentinels.git = { plant = ["./task", "plant", "{value}"], read = ["./task", "read"] }',
    )
    also(owner, "plant", SWITCH)
    with pytest.raises(UserError, match="selects the context office"):
        owner.rebuild(owner.planned().digest)
    assert runs(owner) == ["plant"]


def test_a_running_command_cannot_reach_another_context(owner, servers):
    script = "kubectl --context=office create configmap never || kubectl create configmap by-reset"
    also(owner, "reset", f'{SWITCH}; {script}; stat -c %a "$KUBECONFIG" > mode')
    with pytest.raises(UserError, match="selects the context office"):
        owner.rebuild(owner.planned().digest)
    assert "by-reset" in list_config_maps(servers["home"])
    assert (runs(owner), (owner.outside / "mode").read_text()) == (["reset"], "600\n")


@pytest.mark.parametrize("case", ["named context", "current context", "old journal"])
def test_a_resume_is_refused_until_the_context_is_switched_back(owner, servers, case):
    if case == "current context":
        owner.edit(', context = "home"', "")
    also(owner, "bootstrap", "exit 1")
    plan = owner.planned().digest
    with pytest.raises(UserError, match="the procedure exited with status 1"):
        owner.rebuild(plan)
    if case == "old journal":
        shell(
            owner,
            f"""sed -i '/"what": "contexts"/d' '{rebuild_journal.find_unfinished(NAME).folder}/journal.jsonl'""",
        )
    also(owner, "bootstrap", INSTALL)
    shell(owner, SWITCH)
    with pytest.raises(UserError, match="selects the context office"):
        owner.rebuild(plan, resume=True)
    assert runs(owner) == ["reset", "bootstrap"]
    shell(owner, "kubectl config use-context home")
    assert owner.rebuild(plan, resume=True).journal.last("built")["identity"] == get_identity(servers["new"])
    assert Path("config").stat().st_mode & 0o077 == 0


SCRIPTS = {
    "merge": ("", "kubectl config set-credentials me --token=token-of-new"),
    "delete-and-create": (
        "kubectl config delete-context home",
        f'if grep home "$KUBECONFIG"; then exit 1; fi; {INSTALL}',
    ),
    "fixed-path": (
        "",
        "sed -i s/token-of-home/token-of-new/ ../config; until kubectl get --raw=/version; do :; done",
    ),
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_a_bootstrap_can_write_a_new_kubeconfig(owner, servers, name):
    owner.edit("[rebuild]", '[rebuild]\ndeadline = "5m"')
    reset, bootstrap = SCRIPTS[name]
    also(owner, "reset", reset)
    also(owner, "bootstrap", f"{bootstrap}; kubectl create configmap {name}")
    owner.rebuild(owner.planned().digest)
    assert name in list_config_maps(servers["new"])
    assert kubeconfig.find("config").user == {"token": "token-of-new"}


def test_a_resume_recovers_the_kubeconfig_of_a_killed_run(owner):
    also(owner, "bootstrap", f"until [ -e killed ]; do sleep 0.1; done; {INSTALL}")
    plan = owner.planned().digest
    options = ["--inventory=mine.toml", f"--confirm-target={NAME}", f"--confirm-plan={plan}"]
    environment = {**os.environ, "PYTHONPATH": str(ROOT)}
    with subprocess.Popen(
        [sys.executable, "-m", "clusterspec", "rebuild", *options], env=environment
    ) as process:
        eventually(
            lambda: "bootstrap" in runs(owner) or process.poll(), bool, expected="a bootstrap", timeouts=SOON
        )
        process.kill()
    (owner.outside / "killed").touch()
    eventually(
        lambda: not rebuild_journal.find_unfinished(NAME).working, bool, expected="its exit", timeouts=SOON
    )
    owner.rebuild(plan, resume=True)
    assert (runs(owner), rebuild_journal.find_unfinished(NAME)) == (["reset", "bootstrap"], None)


@pytest.mark.usefixtures("owner")
def test_verify_runs_its_command_only_on_the_verified_cluster(servers):
    access, create = kubeconfig.find("config"), ["kubectl", "create", "configmap", "by-verify"]
    with pytest.raises(UserError, match="points kubectl to the context office"):
        command.run([*create, "--context=office"], access)
    with pytest.raises(UserError, match="the context office leads to the cluster"):
        command.run(create, kubeconfig.find("config", "office"), get_identity(servers["home"]))
    with pytest.raises(UserError, match="would run in the current context home"):
        command.require_current_cluster(kubeconfig.find("config", "office"), Path("inventory.toml"))
    assert "status 1" in command.run(["kubectl", "config", "use-context", "office"], access)
    assert command.run(["kubectl", "config", "set-context", "--current", "--namespace=default"], access) == ""
    assert kubeconfig.find("config").names["namespace"] == "default"
    # The same cluster at another URL.
    assert command.run([*create, f"--kubeconfig={servers['home'].kubeconfig}"], access) == ""
    assert "by-verify" in list_config_maps(servers["home"])


VOLSYNC = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: replicationsources.volsync.backube}
spec:
  group: volsync.backube
  scope: Namespaced
  names: {kind: ReplicationSource, plural: replicationsources}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources: {status: {}}
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
"""
BACKUP = """
apiVersion: v1
kind: Secret
metadata: {name: restic}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: photos}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: volsync.backube/v1alpha1
kind: ReplicationSource
metadata: {name: photos}
spec: {sourcePVC: photos, trigger: {schedule: 0 3 * * *}, restic: {repository: restic}}
"""


def test_a_backup_that_fails_after_the_plan_voids_the_confirmation(owner, servers):
    home, path = (
        servers["home"],
        "/apis/volsync.backube/v1alpha1/namespaces/default/replicationsources/photos",
    )
    home.kubectl("create", "--validate=false", "--filename=-", given=VOLSYNC)
    home.kubectl("wait", "--for=condition=Established", "--timeout=5m", "--filename=-", given=VOLSYNC)
    home.kubectl("create", "--validate=false", "--filename=-", given=BACKUP)
    now = datetime.now(UTC)
    home.set_status(path, {"lastSyncTime": f"{now + timedelta(seconds=1):%FT%TZ}"})
    plan = owner.planned()
    assert "the backup password or credential in Secret default/restic" in str(plan)
    failure = {"result": "Failed", "logs": "Fatal: wrong password or no key found"}
    home.set_status(
        path, {"lastSyncStartTime": f"{now - timedelta(hours=2):%FT%TZ}", "latestMoverStatus": failure}
    )
    with pytest.raises(UserError, match='default/photos went from "backed up" to "failing"'):
        owner.rebuild(plan.digest)
    assert runs(owner) == []
