"""Websites, their certificates and volumes: with loopback servers, and with the documented answers of an API."""

import json
import socket
from base64 import b64encode
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import pytest
from cryptography.hazmat.primitives import serialization

from clusterspec.probes.cluster import storage
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR, Api
from clusterspec.probes.cluster.storage import Claim, Deployment, StorageClass, Volume
from clusterspec.probes.network.pinned import Pinned
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.pki import cert_manager, certificates, testssl, tls
from clusterspec.probes.pki.cert_manager import CertificateResource, IssuanceStep, Issuer, Solver
from clusterspec.probes.pki.testssl import Result
from clusterspec.probes.vantage import Completed, LocalVantage
from clusterspec.probes.web import http, ingresses
from clusterspec.probes.web.ingresses import Ingress, IngressClass
from tests.unit.probes.servers import Authority, Talk, WebServer

MANAGER, ACME = "/apis/cert-manager.io/v1", "/apis/acme.cert-manager.io/v1"


@pytest.fixture
def api(web: WebServer, tmp_path: Path) -> Api:
    config = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "c", "cluster": {"server": web.url}}],
        "users": [{"name": "u", "user": {"token": "s3cr3t"}}],
        "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
        "current-context": "x",
    }
    (tmp_path / "kubeconfig").write_text(json.dumps(config))
    return Api(tmp_path / "kubeconfig", LocalVantage("the workstation"), timeout=5)


def listed(*items: dict[str, Any]) -> tuple[int, dict[str, Any]]:
    return 200, {"kind": "List", "metadata": {}, "items": list(items)}


def named(name: str, namespace: str = "shop", **more: Any) -> dict[str, Any]:
    return {"metadata": {"name": name, "namespace": namespace, **more}}


# --- TLS


def serving(authority: Authority, *names: str) -> Talk:
    context = authority.server(*names)

    def talk(connection: socket.socket) -> None:
        try:
            with context.wrap_socket(connection, server_side=True) as secure:
                secure.recv(1)
        except OSError:
            pass

    return talk


def test_a_handshake_returns_the_exact_der_certificate_chain(
    here: LocalVantage, talking: Callable[[Talk], int], tmp_path: Path
) -> None:
    authority = Authority.made(tmp_path, "ours")
    port = talking(serving(authority, "*.shop.example"))
    seen = tls.handshake(here, "127.0.0.1", port, "a.shop.example", authority.file)
    assert isinstance(seen, tls.Handshake)
    assert seen.chain[1] == authority.certificate.public_bytes(serialization.Encoding.DER)
    own = certificates.read(_pem(seen.chain[0]), "the server")
    assert (seen.serial, seen.sans) == (own.serial, own.sans) == (own.serial, ("*.shop.example",))
    assert (seen.verified, seen.covers("a.shop.example"), seen.covers("a.b.shop.example")) == (
        True,
        True,
        False,
    )
    assert not seen.covers("shop.example")


def _pem(der: bytes) -> bytes:
    body = b64encode(der).decode()
    return f"-----BEGIN CERTIFICATE-----\n{body}\n-----END CERTIFICATE-----\n".encode()


def test_a_handshake_works_without_sni(
    here: LocalVantage, talking: Callable[[Talk], int], tmp_path: Path
) -> None:
    asked: list[object] = []
    authority = Authority.made(tmp_path, "ours")
    context = authority.server("default.example")
    context.sni_callback = lambda _socket, name, _context: asked.append(name)

    def talk(connection: socket.socket) -> None:
        with context.wrap_socket(connection, server_side=True) as secure:
            secure.recv(1)

    seen = tls.handshake(here, "127.0.0.1", talking(talk), None, authority.file)
    assert isinstance(seen, tls.Handshake)
    assert (asked, seen.sans, seen.verified) == ([None], ("default.example",), True)


def test_a_pinned_vantage_point_connects_any_hostname_to_its_address(
    here: LocalVantage, web: WebServer
) -> None:
    web.replies["/"] = (200, b"here")
    answer = http.get(Pinned(here, "127.0.0.1"), f"http://absent.example:{web.port}/")
    assert isinstance(answer, http.Response)
    assert (answer.body, web.asked[0][2]["Host"]) == (b"here", f"absent.example:{web.port}")


def test_all_certificates_in_a_bundle_are_read(tmp_path: Path) -> None:
    both = [Authority.made(tmp_path, name) for name in ("one", "two")]
    text = b"".join(one.file.read_bytes() for one in both)
    assert [one.subject for one in certificates.read_all(text, "a bundle")] == [
        "CN=one authority",
        "CN=two authority",
    ]
    assert certificates.read_all(b" \n", "a bundle") == ()
    with pytest.raises(CannotObserve):
        certificates.read_all(b"none", "a bundle")


# --- testssl.sh


@dataclass
class Printing:
    """A vantage point where every program prints the same."""

    stdout: str
    returncode: int = 0
    stderr: str = ""
    name: str = "there"

    def run(self, argv: Sequence[str], *, timeout: float = 30.0, stdin: bytes | None = None) -> Completed:
        del timeout, stdin
        return Completed(tuple(argv), self.returncode, self.stdout, self.stderr)

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        raise NotImplementedError


def test_testssl_findings_are_parsed_with_their_severity(recording: Callable[[str], str]) -> None:
    found = testssl.scan(Printing(recording("testssl.json")), "git.example", "192.0.2.1")
    assert found.of("cert_subjectAltName") == "git.example"
    assert found.of("no such check") == ""
    assert [one.id for one in found.of_severity("MEDIUM")] == ["cert_expirationStatus", "cert_revocation"]
    assert Result("new", "UNHEARD OF", "").rank > Result("old", "CRITICAL", "").rank


@pytest.mark.parametrize(
    "vantage",
    [
        Printing("[]"),
        Printing("", 127, "testssl: not found"),
        Printing('[{"id": "scanProblem", "severity": "FATAL", "finding": "Can\'t connect"}]'),
    ],
    ids=["nothing", "not installed", "no connection"],
)
def test_a_testssl_scan_without_a_result_raises_cannot_observe(vantage: Printing) -> None:
    with pytest.raises(CannotObserve):
        testssl.scan(vantage, "git.example", "192.0.2.1")


# --- ingresses


def test_ingresses_and_ingress_classes_are_read(api: Api, web: WebServer) -> None:
    site = named("site", annotations={"cert-manager.io/cluster-issuer": "prod"}) | {
        "spec": {
            "ingressClassName": "nginx",
            "tls": [{"hosts": ["a.example"], "secretName": "a-tls"}],
            "rules": [{"host": "a.example"}, {}, {"host": "b.example"}],
        },
        "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}},
    }
    group = "/apis/networking.k8s.io/v1"
    web.replies[f"{group}/ingresses?limit=500"] = listed(site)
    assert ingresses.list_ingresses(api) == (
        Ingress(
            "shop",
            "site",
            ("a.example", "b.example"),
            "nginx",
            {"a.example": "a-tls"},
            "prod",
            ("192.0.2.1",),
        ),
    )
    default = {"ingressclass.kubernetes.io/is-default-class": "true"}
    web.replies[f"{group}/ingressclasses?limit=500"] = listed(
        named("nginx", annotations=default) | {"spec": {"controller": "k8s.io/ingress-nginx"}}, named("other")
    )
    assert ingresses.list_classes(api) == (
        IngressClass("nginx", "k8s.io/ingress-nginx", default=True),
        IngressClass("other", "", default=False),
    )


@pytest.mark.parametrize(
    ("key", "value", "login"),
    [
        ("nginx.ingress.kubernetes.io/auth-url", "http://sso/auth", True),
        ("nginx.ingress.kubernetes.io/auth-type", "basic", True),
        ("traefik.ingress.kubernetes.io/router.middlewares", "sso-forward-auth@kubernetescrd", True),
        ("traefik.ingress.kubernetes.io/router.middlewares", "sso-compress@kubernetescrd", False),
        ("nginx.ingress.kubernetes.io/proxy-body-size", "0", False),
    ],
)
def test_an_ingress_with_auth_annotations_is_marked_as_authenticated(
    api: Api,
    web: WebServer,
    key: str,
    value: str,
    login: bool,  # noqa: FBT001
) -> None:
    site = named("site", annotations={key: value}) | {"spec": {}}
    web.replies["/apis/networking.k8s.io/v1/ingresses?limit=500"] = listed(site)
    assert [one.authenticated for one in ingresses.list_ingresses(api)] == [login]


# --- cert-manager


def ready(status: str, reason: str = "") -> dict[str, Any]:
    return {"conditions": [{"type": "Ready", "status": status, "reason": reason}]}


def test_issuers_are_read_with_their_readiness_and_solvers(api: Api, web: WebServer) -> None:
    solvers = [
        {"dns01": {"rfc2136": {}}, "selector": {"dnsZones": ["example"]}},
        {"http01": {"ingress": {}}},
    ]
    acme = {"spec": {"acme": {"server": "https://acme.example/dir", "solvers": solvers}}}
    owners = f"?limit=500&{urlencode({'labelSelector': NON_TEST_SELECTOR})}"
    web.replies[f"{MANAGER}/clusterissuers{owners}"] = listed(
        {**acme, "metadata": {"name": "prod"}, "status": ready("True")}
    )
    web.replies[f"{MANAGER}/issuers{owners}"] = listed(named("own") | {"status": ready("False", "ErrInit")})
    prod, own = cert_manager.list_issuers(api)
    assert (own, str(own)) == (Issuer("own", ready=False, namespace="shop"), "shop/own: not Ready (ErrInit)")
    assert prod.solvers == (Solver("DNS-01 by rfc2136", ("example",)), Solver("HTTP-01 by ingress"))
    assert (prod.ready, prod.directory) == (True, "https://acme.example/dir")


@pytest.mark.parametrize(
    ("zones", "is_for"),
    [
        ((), True),
        (("a.example",), True),
        (("example",), True),
        (("b.example",), False),
        (("x.a.example",), False),
    ],
)
def test_a_solver_matches_its_zones_and_their_subdomains(zones: tuple[str, ...], *, is_for: bool) -> None:
    assert Solver("DNS-01 by rfc2136", zones).is_for("a.example") is is_for


@pytest.mark.parametrize(
    ("issuer", "exists"),
    [
        ("ClusterIssuer/prod", True),
        ("Issuer/own", True),
        ("Issuer/prod", False),
        ("Issuer/elsewhere", False),
        ("ClusterIssuer/own", False),
    ],
)
def test_an_issuer_reference_matches_a_cluster_issuer_or_an_issuer_in_the_same_namespace(
    issuer: str, *, exists: bool
) -> None:
    known = [
        Issuer(name, ready=True, namespace=namespace)
        for name, namespace in (("prod", ""), ("own", "shop"), ("elsewhere", "other"))
    ]
    one = CertificateResource("shop", "a", "a-tls", (), issuer, ready=True)
    assert one.names_one_of(known) is exists


def test_certificates_are_read_with_their_issuer_readiness_and_renewal_time(api: Api, web: WebServer) -> None:
    spec = {
        "secretName": "a-tls",
        "dnsNames": ["a.example"],
        "issuerRef": {"kind": "ClusterIssuer", "name": "prod"},
    }
    status = {"revision": 2, "notAfter": "2026-11-24T18:00:00Z", "renewalTime": "2026-10-24T18:00:00Z"}
    web.replies[f"{MANAGER}/namespaces/shop/certificates?limit=500"] = listed(
        named("a") | {"spec": spec, "status": {**ready("True"), **status}}, named("b") | {"spec": {}}
    )
    first, second = cert_manager.list_certificates(api, "shop")
    assert first == CertificateResource(
        namespace="shop",
        name="a",
        secret="a-tls",
        names=("a.example",),
        issuer="ClusterIssuer/prod",
        ready=True,
        revision=2,
        not_after=datetime(2026, 11, 24, 18, tzinfo=UTC),
        renewal=datetime(2026, 10, 24, 18, tzinfo=UTC),
    )
    assert str(second) == "shop/b by Issuer/: not Ready (no Ready condition), revision 0"


def test_certificate_requests_orders_and_challenges_are_listed_as_issuance_steps(
    api: Api, web: WebServer
) -> None:
    of = {"cert-manager.io/certificate-name": "a"}
    web.replies[f"{MANAGER}/certificaterequests?limit=500"] = listed(
        named("a-1", annotations=of) | {"status": ready("False", "Pending")}
    )
    web.replies[f"{ACME}/orders?limit=500"] = listed(
        named("a-1-2", annotations=of) | {"status": {"state": "errored", "reason": "429 rateLimited"}}
    )
    web.replies[f"{ACME}/challenges?limit=500"] = listed(
        named("a-1-2-3") | {"spec": {"type": "DNS-01", "dnsName": "a.example", "wildcard": True}}
    )
    assert cert_manager.list_issuance_steps(api) == (
        IssuanceStep("CertificateRequest", "shop", "a-1", "a", "not Ready"),
        IssuanceStep("Order", "shop", "a-1-2", "a", "errored"),
        IssuanceStep("DNS-01", "shop", "a-1-2-3", "*.a.example", ""),
    )


def test_types_of_recent_acme_challenges_are_read_from_events(api: Api, web: WebServer) -> None:
    said = [
        {"message": f"Presented challenge using {kind} challenge mechanism"} for kind in ("DNS-01", "HTTP-01")
    ]
    web.replies["/api/v1/events?limit=500"] = listed(*said, {"message": "Started container"})
    assert cert_manager.list_presented_challenges(api) == {"DNS-01", "HTTP-01"}


def test_certificates_are_read_from_tls_secrets_and_trust_bundles(
    api: Api, web: WebServer, tmp_path: Path
) -> None:
    authority = Authority.made(tmp_path, "ours")
    pem = authority.file.read_text()
    secret = "/api/v1/namespaces/shop/secrets/a-tls"
    trust = "/api/v1/configmaps?limit=500&fieldSelector=metadata.name%3Dtrust"
    assert cert_manager.read_stored_certificate(api, "shop", "a-tls") is None
    web.replies[secret] = (200, {"data": {"tls.crt": b64encode(pem.encode()).decode()}})
    web.replies[trust] = listed(
        named("trust") | {"data": {"ca.crt": pem + pem}},
        {"metadata": {"name": "trust", "namespace": "other"}},
    )
    stored = cert_manager.read_stored_certificate(api, "shop", "a-tls")
    assert stored is not None
    assert stored.serial == f"{authority.certificate.serial_number:x}"
    assert cert_manager.read_ca_bundles(api, "trust", "ca.crt") == {"shop": (stored, stored), "other": ()}


# --- storage


def test_storage_classes_pvs_and_pvcs_are_read(api: Api, web: WebServer) -> None:
    default = {"storageclass.kubernetes.io/is-default-class": "true"}
    web.replies["/apis/storage.k8s.io/v1/storageclasses?limit=500"] = listed(
        named("kept", annotations=default) | {"provisioner": "p", "reclaimPolicy": "Retain"},
        named("other") | {"provisioner": "q"},
    )
    assert storage.list_storage_classes(api) == (
        StorageClass("kept", "p", default=True, reclaim_policy="Retain"),
        StorageClass("other", "q"),
    )
    spec = {
        "persistentVolumeReclaimPolicy": "Retain",
        "accessModes": ["ReadWriteOnce"],
        "storageClassName": "kept",
        "claimRef": {"namespace": "shop", "name": "data"},
    }
    one = named("pv-1") | {"spec": spec, "status": {"phase": "Bound"}}
    web.replies["/api/v1/persistentvolumes?limit=500"] = listed(one)
    web.replies["/api/v1/persistentvolumes/pv-1"] = (200, one)
    volume = Volume("pv-1", "Bound", "Retain", ("ReadWriteOnce",), "kept", "shop/data")
    assert storage.list_pvs(api) == (storage.get_pv(api, "pv-1"),) == (volume,)
    assert storage.get_pv(api, "pv-2") is None
    web.replies["/api/v1/persistentvolumeclaims?limit=500"] = listed(
        named("data") | {"spec": {"accessModes": ["ReadWriteMany"]}, "status": {"phase": "Pending"}}
    )
    assert storage.list_pvcs(api) == (Claim("shop", "data", "Pending", ("ReadWriteMany",)),)


def test_a_pvc_that_waits_for_its_first_consumer_is_not_listed_as_unbound(api: Api, web: WebServer) -> None:
    late = {"provisioner": "p", "volumeBindingMode": "WaitForFirstConsumer"}
    web.replies["/apis/storage.k8s.io/v1/storageclasses?limit=500"] = listed(
        named("late") | late, named("now") | {"provisioner": "p"}
    )
    claims = {"unused": "late", "wanted": "late", "stuck": "now"}
    web.replies["/api/v1/persistentvolumeclaims?limit=500"] = listed(
        *(
            named(name) | {"spec": {"storageClassName": kind}, "status": {"phase": "Pending"}}
            for name, kind in claims.items()
        ),
        named("lost") | {"spec": {"storageClassName": "late"}, "status": {"phase": "Lost"}},
        named("bound") | {"spec": {"storageClassName": "late"}, "status": {"phase": "Bound"}},
    )
    mounted = [{"name": "d", "persistentVolumeClaim": {"claimName": "wanted"}}]
    web.replies["/api/v1/pods?limit=500"] = listed(named("app-0") | {"spec": {"volumes": mounted}})
    assert [one.name for one in storage.find_unbound_pvcs(api)] == ["lost", "stuck", "wanted"]


def test_deployments_and_pods_are_listed_with_their_pvcs(api: Api, web: WebServer) -> None:
    mounted = [{"name": "d", "persistentVolumeClaim": {"claimName": "data"}}, {"name": "e", "emptyDir": {}}]
    spec = {"replicas": 1, "template": {"spec": {"volumes": mounted}}}
    web.replies["/apis/apps/v1/deployments?limit=500"] = listed(named("app") | {"spec": spec})
    assert storage.list_deployments(api) == (Deployment("shop", "app", 1, "RollingUpdate", ("data",)),)
    web.replies["/api/v1/namespaces/shop/pods?limit=500"] = listed(
        named("app-0") | {"spec": {"volumes": mounted}}, named("other") | {"spec": {}}
    )
    assert storage.list_mounted_pvcs(api, "shop") == {"app-0": ("data",), "other": ()}
