"""The command of a verification gets the cluster that is verified, or is not run."""

import json
import os
import sys
from pathlib import Path

import pytest

from clusterspec.target import kubeconfig
from clusterspec.target.guard.contexts import Identities
from clusterspec.target.inventory.problem import UserError
from clusterspec.verify.settling import command

TOKEN = "canary-of-the-kubeconfig"
# Reports the context as the Python client finds it, and the content of each file that it was given.
REPORTER = """
import json, os, sys
from kubernetes import config
named = os.environ["KUBECONFIG"]
files = {name: open(name).read() for name in named.split(os.pathsep)}
json.dump([config.list_kube_config_contexts(named)[1]["name"], files], open(sys.argv[1], "w"))
"""


def document(current):
    clusters = {"a": "a", "a-reader": "a", "b": "b"}
    return json.dumps(
        {
            "current-context": current,
            "clusters": [{"name": name, "cluster": {"server": f"https://{name}.invalid"}} for name in "ab"],
            "users": [{"name": "me", "user": {"token": TOKEN}}],
            "contexts": [
                {"name": name, "context": {"cluster": cluster, "user": "me"}}
                for name, cluster in clusters.items()
            ],
        }
    )


@pytest.fixture
def file(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(Identities, "query", lambda _, context: context.names["cluster"])
    Path("config").write_text(document("b"))
    return tmp_path / "config"


def reported(access):
    assert command.run([sys.executable, "-c", REPORTER, "seen"], access) == ""
    return json.loads(Path("seen").read_text())


@pytest.mark.parametrize(("name", "other"), ["ab", "ba"])
def test_the_command_gets_a_temporary_kubeconfig_with_one_cluster(file, name, other):
    context, files = reported(kubeconfig.find(file, name))
    ((path, content),) = files.items()
    assert (context, f"{name}.invalid" in content, f"{other}.invalid" in content) == (name, True, False)
    assert not Path(path).parent.exists()
    assert file.read_text() == document("b")


def test_a_context_that_was_switched_meanwhile_is_not_followed(file):
    access = kubeconfig.find(file)
    file.write_text(document("a"))
    assert reported(access)[0] == "b"


@pytest.mark.usefixtures("file")
def test_a_kubeconfig_from_a_pipe_reaches_the_command():
    reading, writing = os.pipe()
    os.write(writing, document("b").encode())
    os.close(writing)
    access = kubeconfig.find(f"/dev/fd/{reading}", "a")
    os.close(reading)
    assert reported(access)[0] == "a"


@pytest.mark.parametrize(
    ("words", "environment"),
    [
        (["kubectl", "--context", "b", "apply"], {}),
        (["helm", "upgrade", "--kube-context=b"], {}),
        (["flux", "--kubeconfig=config", "reconcile"], {}),
        (["env", "KUBECONFIG=config", "kubectl", "apply"], {}),
        (["sh", "-c", "kubectl get pods && kubectl --context b; true"], {}),
        (["helm", "upgrade"], {"HELM_KUBECONTEXT": "b"}),
        (["terraform", "apply"], {"KUBE_CONFIG_PATH": "config"}),
    ],
)
def test_a_command_that_names_another_cluster_is_refused(words, environment, file):
    with pytest.raises(UserError, match=r"to the context b \(https://b.invalid\), but the context a "):
        command.require_same_cluster(words, kubeconfig.find(file, "a"), environment)


@pytest.mark.parametrize(
    "words",
    [
        ["kubectl", "apply"],
        ["kubectl", "--context=a-reader", "get", "pods"],
        ["kubectl", "--kubeconfig", "config", "--context", "a", "apply"],
        ["talosctl", "--context", "of-talos", "upgrade"],
        ["sh", "-c", "echo it's"],
    ],
)
def test_a_command_that_stays_in_the_same_cluster_is_accepted(words, file):
    assert command.require_same_cluster(words, kubeconfig.find(file, "a"), {"KUBECONFIG": str(file)}) is None
