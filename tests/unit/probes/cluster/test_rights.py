"""What a request needs is named as RBAC names it, and without names in a record."""

from collections.abc import Mapping
from pathlib import Path

import pytest

from clusterspec.probes.cluster import rights
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.cluster.rights import APPLY_CONTENT_TYPE, Right
from clusterspec.probes.vantage import LocalVantage
from tests.unit.probes.servers import WebServer
from tests.unit.target.kubeconfig_files import written

LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
KUBELET = {"Impersonate-User": "system:node:worker0", "Impersonate-Group": "system:nodes"}
ACCOUNT = {"Impersonate-User": "system:serviceaccount:default:default"}


@pytest.mark.parametrize(
    ("method", "path", "headers", "needed"),
    [
        ("GET", "/api/v1/nodes?limit=500", {}, ["list nodes"]),
        ("GET", "/api/v1/nodes?watch=true", {}, ["watch nodes"]),
        ("GET", "/api/v1/nodes/worker0", {}, ["get nodes"]),
        ("GET", "/api/v1/nodes/worker0/proxy/healthz", {}, ["get nodes/proxy"]),
        ("GET", "/api/v1/namespaces", {}, ["list namespaces"]),
        ("GET", "/api/v1/namespaces/kube-system", {}, ["get namespaces in *"]),
        ("PUT", "/api/v1/namespaces/shop/finalize", {}, ["update namespaces/finalize in *"]),
        ("GET", "/api/v1/namespaces/shop/pods", {}, ["list pods in *"]),
        ("GET", "/api/v1/namespaces/shop/pods/web-0/log?tailLines=5", {}, ["get pods/log in *"]),
        ("GET", "/apis/apps/v1/deployments", {}, ["list deployments.apps"]),
        (
            "PATCH",
            "/apis/apps/v1/namespaces/shop/deployments/web/scale",
            {},
            ["patch deployments.apps/scale in *"],
        ),
        ("POST", LEASES, {}, ["create leases.coordination.k8s.io in *"]),
        ("DELETE", f"{LEASES}/run", {}, ["delete leases.coordination.k8s.io in *"]),
        ("DELETE", LEASES, {}, ["deletecollection leases.coordination.k8s.io in *"]),
        (
            "PATCH",
            f"{LEASES}/run?fieldManager=clusterspec",
            {"Content-Type": APPLY_CONTENT_TYPE},
            ["create leases.coordination.k8s.io in *", "patch leases.coordination.k8s.io in *"],
        ),
        ("GET", "/readyz", {}, ["get /readyz"]),
        ("GET", "/apis/apps/v1", {}, ["get /apis/apps/v1"]),
        ("PATCH", "/api/v1/nodes/worker0?dryRun=All", KUBELET, ["impersonate groups", "impersonate users"]),
        ("GET", "/api/v1/secrets", ACCOUNT, ["impersonate serviceaccounts"]),
    ],
    ids=lambda value: ", ".join(value) if isinstance(value, list) else "",
)
def test_each_api_request_maps_to_its_rbac_permission(
    method: str, path: str, headers: Mapping[str, str], needed: list[str]
) -> None:
    found = rights.list_request_permissions(method, path, headers)
    assert sorted(each.without_names({}) for each in found) == needed


def test_a_permission_on_an_inventory_secret_is_labelled_with_its_credential_name() -> None:
    known = {("vault", "keys"): "vault-root"}
    secrets = [Right("get", "secrets", "vault", name) for name in ("keys", "others")]
    assert [each.without_names(known) for each in secrets] == [
        "get secrets in credentials.vault-root",
        "get secrets in *",
    ]
    assert Right("get", "configmaps", "vault", "keys").without_names(known) == "get configmaps in *"


def test_permissions_of_requests_and_kubectl_are_recorded_until_taken(web: WebServer, tmp_path: Path) -> None:
    kubeconfig, here = written(tmp_path, {}, web.url), LocalVantage("here")
    rights.take_recorded_permissions()
    Api(kubeconfig, here).request("GET", "/readyz", what="it")
    Api(kubeconfig, here, recorded=False).request("GET", "/livez", what="it")
    assert rights.take_recorded_permissions() == {Right("get", "/readyz")}
    assert rights.take_recorded_permissions() == frozenset()
    rights.record_exec_permissions("probe")
    assert {each.without_names({}) for each in rights.take_recorded_permissions()} == {
        "get pods in *",
        "create pods/exec in *",
        "get pods/exec in *",
    }
