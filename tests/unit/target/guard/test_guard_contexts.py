"""The contexts that a command would use, and whether two contexts reach the same cluster."""

import os
from pathlib import Path
from types import SimpleNamespace

import pytest

from clusterspec.probes.cluster.kubeconfig import load_context
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.guard import contexts
from clusterspec.target.guard.contexts import Command, Identities
from tests.unit.target.guard.files import CA, HOME, WORK, cluster, entries, load, user, write

VANTAGE = object()
UNREACHABLE = CannotObserve("the identity of the cluster", "this machine", "connection refused")
PROXY = cluster("proxy")


@pytest.fixture
def servers(monkeypatch):
    """A stub of the API servers. `uids` has the cluster that each token reaches; other tokens get an error."""
    stub = SimpleNamespace(uids={}, requests=[])

    def connect(path, vantage, *, recorded):
        assert (vantage, recorded) == (VANTAGE, False)
        return load_context(path)

    def read_identity(context):
        stub.requests.append(context.context)
        if uid := stub.uids.get(context.user.get("token", "").removeprefix("guard-token-")):
            return uid
        raise UNREACHABLE

    monkeypatch.setattr(contexts, "kubernetes", SimpleNamespace(Api=connect, identity=read_identity))
    return stub


@pytest.mark.parametrize(
    ("environment", "value", "expected"),
    [
        ({"HOME": "/home/a"}, None, ["/home/a/.kube/config"]),
        ({}, None, ["/home/default/.kube/config"]),
        ({"HOME": "/home/a", "KUBECONFIG": ""}, None, ["/home/a/.kube/config"]),
        ({"HOME": "/home/a", "KUBECONFIG": "/etc/x::y:~/z"}, None, ["/etc/x", "/project/y", "/home/a/z"]),
        ({"KUBECONFIG": "/etc/x"}, "my file:~b", ["/project/my file", "/project/~b"]),
    ],
)
def test_kubeconfig_paths_are_resolved_as_the_command_would(environment, value, expected, monkeypatch):
    monkeypatch.setenv("HOME", "/home/default")
    assert Command([], environment, Path("/project")).resolve_paths(value) == tuple(map(Path, expected))


@pytest.mark.parametrize(
    ("words", "environment", "expected"),
    [
        ([], {}, []),
        (["kubectl", "apply"], {}, []),
        (["kubectl", "--context", "work", "apply"], {}, [("--context", "work")]),
        (["--context", "work"], {}, [("--context", "work")]),
        (["kubectl", "--context=work"], {}, [("--context", "work")]),
        (["kubectl", "--context=a=b c"], {}, [("--context", "a=b c")]),
        (["helm", "--kube-context", "work"], {}, [("--kube-context", "work")]),
        (["helm", "--kubecontext", "work"], {}, [("--kubecontext", "work")]),
        (["flux", "--kubeconfig-context", "work"], {}, [("--kubeconfig-context", "work")]),
        (["x", "--context=home", "--context=work"], {}, [("--context", "home"), ("--context", "work")]),
        (["talosctl", "--context", "talos"], {}, []),
        (["kubectl", "--context"], {}, []),
        (["kubectl", "--context=", "work"], {}, []),
        (["kubectl", "--namespace", "work"], {}, []),
        (["sh", "-c", "kubectl --context 'work'; true"], {}, [("--context", "work")]),
        (["sh", "-c", "kubectl --context LINUX; true"], {}, [("--context", "LINUX")]),
        (["echo", "it's", "--context", "work"], {}, [("--context", "work")]),
        (["env", "HELM_KUBECONTEXT=work", "helm"], {}, [("HELM_KUBECONTEXT", "work")]),
        (["helm"], {"HELM_KUBECONTEXT": "work"}, [("HELM_KUBECONTEXT", "work")]),
        (["helmfile"], {"HELMFILE_KUBE_CONTEXT": "work"}, [("HELMFILE_KUBE_CONTEXT", "work")]),
        (["terraform"], {"KUBE_CTX": "work"}, [("KUBE_CTX", "work")]),
        (["ansible"], {"K8S_AUTH_CONTEXT": "work"}, [("K8S_AUTH_CONTEXT", "work")]),
        (["helm"], {"HELM_KUBECONTEXT": ""}, []),
        (["kubectl", "--kubeconfig", "other"], {}, [("--kubeconfig", "lab")]),
        (["kubectl", "--kubeconfig=missing"], {}, []),
        (["kubectl", "--kubeconfig=other", "--context=edge"], {}, [("--context", "edge")]),
        (["kubectl", "--kubeconfig=other", "--context=work"], {}, []),
        (["sh", "-c", "KUBECONFIG=other kubectl apply"], {}, [("KUBECONFIG", "lab")]),
        (["terraform"], {"KUBE_CONFIG_PATH": "other"}, [("KUBE_CONFIG_PATH", "lab")]),
        (["terraform"], {"KUBE_CONFIG_PATHS": "missing:other"}, [("KUBE_CONFIG_PATHS", "lab")]),
        (["ansible"], {"K8S_AUTH_KUBECONFIG": "other"}, [("K8S_AUTH_KUBECONFIG", "lab")]),
    ],
    ids=str,
)
def test_options_and_variables_that_select_a_context_are_found(words, environment, expected, tmp_path):
    default = write(tmp_path / "config", HOME, WORK, entries("a=b c"), entries("LINUX"), current="home")
    write(tmp_path / "other", entries("lab"), entries("edge"), current="lab")
    command = Command(words, {"HOME": str(tmp_path), **environment}, tmp_path)
    assert [(setting, found.context) for setting, found in command.find_overrides([default])] == expected


def test_an_existing_path_with_a_space_is_not_split(tmp_path):
    file = write(tmp_path / "my config", WORK, current="work")
    command = Command(["kubectl", "--kubeconfig", str(file)], {"HOME": str(tmp_path)}, tmp_path)
    assert [found.context for _, found in command.find_overrides([])] == ["work"]


@pytest.mark.parametrize(
    ("other", "uids", "is_same"),
    [
        pytest.param({"user_entry": user("a")}, {}, True, id="same connection, cluster down"),
        pytest.param({}, {"a": "1", "b": "1"}, True, id="same URL, two credentials, one UID"),
        pytest.param({}, {"a": "1", "b": "2"}, False, id="same URL, two credentials, two UIDs"),
        pytest.param({}, {}, False, id="same URL, both unreachable"),
        pytest.param({}, {"a": "1"}, False, id="the other is unreachable"),
        pytest.param({}, {"b": "1"}, False, id="the confirmed one is unreachable"),
        pytest.param({"cluster_entry": cluster("vpn")}, {"a": "1", "b": "1"}, True, id="two URLs, one UID"),
        pytest.param(
            {"cluster_entry": cluster("vpn"), "user_entry": user("a")}, {}, False, id="only the same token"
        ),
        pytest.param(
            {"cluster_entry": {**PROXY, CA: "bmV3"}, "user_entry": user("a")}, {}, False, id="another CA"
        ),
        pytest.param(
            {"cluster_entry": {**PROXY, "extensions": [{"name": "x"}]}, "user_entry": user("a")},
            {},
            False,
            id="other extensions",
        ),
    ],
)
def test_two_contexts_reach_the_same_cluster_only_if_that_is_proven(other, uids, is_same, servers, tmp_path):
    servers.uids = uids
    confirmed, context = load(
        tmp_path / "config",
        entries("a", cluster_entry=PROXY),
        entries("b", **{"cluster_entry": PROXY, **other}),
    )
    assert Identities(VANTAGE).is_same_cluster(context, confirmed) is is_same


def test_each_endpoint_and_credential_is_queried_once(servers, tmp_path):
    servers.uids = {"a": "1"}
    found = load(
        tmp_path / "config",
        entries("a", cluster_entry=PROXY),
        entries("alias", cluster_entry={**PROXY, "extensions": []}, user_entry=user("a")),
        entries("b", cluster_entry=PROXY),
        entries("vpn", user_entry=user("a")),
    )
    identities = Identities(VANTAGE)
    assert [identities.query(context) for context in found * 2] == ["1", "1", UNREACHABLE, "1"] * 2
    assert servers.requests == ["a", "b", "vpn"]


@pytest.mark.parametrize("plugin", [{}, {"exec": {"command": "confirmed-login"}}])
def test_alias_search_matches_endpoint_and_cluster_and_runs_no_other_exec_plugin(plugin, servers, tmp_path):
    servers.uids = {"a": "1", "admin": "1", "tenant": "2", "vpn": "1", "sso": "1"}
    confirmed, *_ = load(
        tmp_path / "config",
        entries("a", cluster_entry=PROXY, user_entry={**user("a"), **plugin}),
        entries("alias", cluster_entry=PROXY, user_entry={**user("a"), **plugin}),
        entries("admin", cluster_entry=PROXY),
        entries("tenant", cluster_entry=PROXY),
        entries("vpn"),
        entries("sso", cluster_entry=PROXY, user_entry={**user("sso"), "exec": {"command": "login"}}),
    )
    assert [alias.context for alias in Identities(VANTAGE).find_aliases(confirmed)] == ["a", "alias", "admin"]
    assert servers.requests == ["a", "admin", "tenant"]


def test_unusable_contexts_and_missing_files_are_skipped(tmp_path):
    file = write(tmp_path / "config", {"context": {"broken": {"cluster": "missing"}}}, HOME, current="home")
    files = [tmp_path / "missing", tmp_path, file]
    assert [context.context for context in contexts.read_contexts(files)] == ["home"]
    assert contexts.read_context(files).context == "home"
    assert contexts.read_context(files, "broken") is None


def test_an_invalid_file_has_no_contexts(tmp_path):
    (file := tmp_path / "config").write_text("[")
    assert (contexts.read_contexts([file]), contexts.read_context([file])) == ([], None)


def test_a_kubeconfig_pipe_is_not_consumed_before_the_command_reads_it(tmp_path):
    content = write(tmp_path / "config", HOME, current="home").read_bytes()
    reader, writer = os.pipe()
    os.write(writer, content)
    os.close(writer)
    with os.fdopen(reader, "rb") as pipe:
        files = [Path(f"/dev/fd/{reader}")]
        assert (contexts.read_contexts(files), contexts.read_context(files)) == ([], None)
        assert pipe.read() == content
