"""The certificates of the cluster itself, and its tokens."""

from base64 import b64encode
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from clusterspec.probes.cluster import access
from clusterspec.probes.cluster.access import BootstrapToken
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import Refused
from clusterspec.probes.pki import expiry
from clusterspec.probes.pki.expiry import Validity
from clusterspec.probes.vantage import LocalVantage
from tests.unit.probes.servers import Authority, WebServer

ADMISSION = "/apis/admissionregistration.k8s.io/v1"


def has(web: WebServer, path: str, *items: dict[str, Any]) -> None:
    web.replies[f"{path}?limit=500"] = 200, {"kind": "List", "metadata": {}, "items": list(items)}


@pytest.fixture
def pem(tmp_path: Path) -> str:
    """An authority that is valid for ten days."""
    return Authority.made(tmp_path, "test").file.read_text()


def test_validity_is_read_for_each_client_ca_certificate(api: Api, web: WebServer, pem: str) -> None:
    data = {
        "client-ca-file": pem,
        "requestheader-client-ca-file": pem + pem,
        "requestheader-username-headers": "x",
    }
    web.replies["/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication"] = (
        200,
        {"data": data},
    )
    found = expiry.read_ca_validity(api)
    assert [each.owner for each in found] == ["client-ca-file", *["requestheader-client-ca-file"] * 2]
    assert {each.days for each in found} <= {9, 10}


def test_validity_is_read_from_webhook_crd_and_api_service_ca_bundles(
    api: Api, web: WebServer, pem: str
) -> None:
    bundle = b64encode(pem.encode()).decode()
    hooks = [
        {"name": "a.example", "clientConfig": {"caBundle": bundle}},
        {"name": "b.example", "clientConfig": {}},
    ]
    conversion = {"webhook": {"clientConfig": {"caBundle": bundle}}}
    has(web, f"{ADMISSION}/validatingwebhookconfigurations", {"webhooks": hooks})
    has(web, f"{ADMISSION}/mutatingwebhookconfigurations")
    has(
        web,
        "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
        {"metadata": {"name": "things.example"}, "spec": {"conversion": conversion}},
        {"metadata": {"name": "others.example"}, "spec": {}},
    )
    has(
        web,
        "/apis/apiregistration.k8s.io/v1/apiservices",
        {"metadata": {"name": "v1.example"}, "spec": {"caBundle": bundle}},
    )
    assert [each.owner for each in expiry.read_webhook_validity(api)] == [
        "a.example",
        "things.example",
        "v1.example",
    ]


def test_reading_server_validity_returns_refused_if_the_port_is_closed(here: LocalVantage) -> None:
    assert expiry.read_server_validity(here, {"worker0": "127.0.0.1"}, 1) == (Refused(),)


def test_a_kubeconfig_with_a_token_has_no_certificate(api: Api) -> None:
    assert expiry.read_kubeconfig_validity(api) == ()


def test_validity_is_formatted_with_the_remaining_days() -> None:
    assert str(Validity("worker0", 3)) == "worker0: valid for 3 days"


def test_a_token_without_an_expiration_is_permanent(api: Api, web: WebServer) -> None:
    ends = b64encode(b"2026-12-24T10:00:00Z").decode()
    path = "/api/v1/namespaces/kube-system/secrets?limit=500&fieldSelector=type%3Dbootstrap.kubernetes.io%2Ftoken"
    items = [
        {"metadata": {"name": "bootstrap-token-aaaaaa"}, "data": {"expiration": ends}},
        {"metadata": {"name": "bootstrap-token-bbbbbb"}, "data": {}},
    ]
    web.replies[path] = 200, {"kind": "List", "metadata": {}, "items": items}
    assert access.bootstrap_tokens(api) == (
        BootstrapToken("bootstrap-token-aaaaaa", datetime(2026, 12, 24, 10, tzinfo=UTC)),
        BootstrapToken("bootstrap-token-bbbbbb"),
    )
