"""Kubeconfigs against the server that judges them, and faults that an earlier version left in it."""

import json
from dataclasses import replace

import pytest
import yaml

from clusterspec.lab.faults import old_journals
from clusterspec.lab.faults.injection import revert_leftovers
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage
from clusterspec.target import kubeconfig
from clusterspec.target.existing import ExistingProvider
from clusterspec.target.inventory import Credential, load
from tests.unit.core.formats.test_stored import OLDER, unpacked

HERE = LocalVantage("here")
REVIEW = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}


def with_user(apiserver, file, change):
    document = yaml.safe_load(apiserver.kubeconfig.read_text())
    document["users"][0]["user"] = change(document["users"][0]["user"])
    file.write_text(json.dumps(document))
    return kubeconfig.find(file).path


def who(path):
    """The user as the server sees this project's requests, and those of kubectl."""
    reply = Api(path, HERE).request(
        "POST",
        "/apis/authentication.k8s.io/v1/selfsubjectreviews",
        what="it",
        body=REVIEW,
        kind="application/json",
    )
    done = HERE.run(("kubectl", f"--kubeconfig={path}", "auth", "whoami", "--output=json"))
    ours, theirs = (json.loads(each)["status"]["userInfo"] for each in (reply.data, done.stdout))
    assert ours == theirs
    return ours


def test_kubeconfig_with_impersonation_has_only_the_impersonated_permissions(apiserver, tmp_path):
    narrowed = {"as": "jörg", "as-groups": ["a", "b"], "as-user-extra": {"example.org/why": ["test"]}}
    path = with_user(apiserver, tmp_path / "config", lambda user: user | narrowed)
    found = who(path)
    assert (found["username"], found["groups"][:2], found["extra"]) == (
        "jörg",
        ["a", "b"],
        narrowed["as-user-extra"],
    )
    with pytest.raises(CannotObserve, match="forbidden"):
        Api(path, HERE).list("the nodes", "/api/v1/nodes")


def test_a_token_file_with_a_trailing_newline_authenticates(apiserver, tmp_path):
    (tmp_path / "token").write_text(apiserver.tokens["alice"] + "\n")
    assert (
        who(with_user(apiserver, tmp_path / "config", lambda _: {"tokenFile": "token"}))["username"]
        == "alice"
    )


def test_a_fault_that_an_earlier_version_left_is_reverted(apiserver, tmp_path):
    stored = unpacked(OLDER, tmp_path)
    inventory = load(stored / "inventories/home.toml", note=lambda _: None)
    cluster = replace(inventory.cluster, kubernetes_version=None)
    credentials = {"kubeconfig": Credential(file=apiserver.kubeconfig)}
    target = ExistingProvider(replace(inventory, cluster=cluster, credentials=credentials)).attach()
    added, changed = (
        stored / f"faults/{name}.json" for name in ("second_default_class", "metrics_server_absent")
    )
    added.write_text(json.dumps(json.loads(added.read_text()) | {"identity": target.identity}))
    classes, deployments = (
        "/apis/storage.k8s.io/v1/storageclasses",
        "/apis/apps/v1/namespaces/kube-system/deployments",
    )
    apiserver.request("POST", classes, {"metadata": {"name": "fast"}, "provisioner": "example.org/none"})
    apiserver.kubectl(
        "create", "deployment", "metrics-server", "--namespace=kube-system", "--image=a", "--replicas=0"
    )
    try:
        # Its symptom would end only with a pod, and no controller runs here.
        kind, memo = old_journals.migrate_saved_state(json.loads(changed.read_text())["memo"])
        kind.revert(target, memo)
        assert revert_leftovers(target, stored / "faults") == ("second_default_class",)
        assert apiserver.request("GET", f"{deployments}/metrics-server")["spec"]["replicas"] == 1
        assert "fast" not in apiserver.kubectl("get", "storageclasses")
    finally:
        apiserver.request("DELETE", f"{deployments}/metrics-server")
