"""Secrets, ExternalSecrets and SealedSecrets are read from the API."""

from base64 import b64decode, b64encode
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
from cryptography import x509
from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.digests import short_sha256
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.pki import certificates, internal_ca
from clusterspec.probes.secret_stores import external_secrets, seal, sealed_secrets, secrets
from clusterspec.probes.secret_stores.external_secrets import ExternalSecret, Source, Store
from clusterspec.probes.secret_stores.seal import SealStatus
from clusterspec.probes.secret_stores.secrets import SecretUse
from clusterspec.probes.secret_stores.vault import VaultRefused
from tests.unit.probes.servers import WebServer

NOW = datetime(2026, 11, 24, 21, 0, tzinfo=UTC)
STAMP = "2026-11-24T21:00:00Z"
V1BETA1 = "external-secrets.io/v1beta1"


def listed(*items: dict[str, Any]) -> tuple[int, dict[str, Any]]:
    return 200, {"kind": "List", "metadata": {}, "items": list(items)}


def encoded(**values: bytes) -> dict[str, str]:
    return {key: b64encode(value).decode() for key, value in values.items()}


# --- Secrets and their users


def test_the_keys_of_secrets_are_read_without_their_values(api: Api, web: WebServer) -> None:
    writers = [{"fieldsV1": {"f:data": {".": {}, f"f:{key}": {}}}} for key in ("tls.crt", "tls.key")]
    metadata = {
        "namespace": "vault",
        "name": "tls",
        "managedFields": [*writers, {"fieldsV1": {"f:type": {}}}],
    }
    web.replies["/api/v1/secrets?limit=500"] = listed({"metadata": metadata})
    assert secrets.list_keys(api) == {("vault", "tls"): {"tls.crt", "tls.key"}}
    assert "as=PartialObjectMetadataList" in web.asked[0][2]["Accept"]


def test_secret_values_are_returned_only_as_digests(api: Api, web: WebServer) -> None:
    metadata = {
        "namespace": "gitea",
        "name": "admin",
        "creationTimestamp": STAMP,
        "ownerReferences": [{"kind": "ExternalSecret", "name": "admin"}],
    }
    item = {"metadata": metadata, "data": encoded(password=b"s3cr3t", empty=b"")}
    web.replies["/api/v1/namespaces/gitea/secrets/admin"] = (200, item)
    web.replies["/api/v1/namespaces/gitea/secrets?limit=500"] = listed(item)
    found = secrets.read(api, "gitea", "admin")
    assert found is not None
    assert (found.digests, found.owner) == (
        {"password": short_sha256("s3cr3t"), "empty": ""},
        "ExternalSecret/admin",
    )
    assert str(found) == "Secret gitea/admin with empty, password, of which empty: empty"
    assert secrets.read_all(api, "gitea") == (found,)
    assert secrets.read(api, "gitea", "other") is None


def test_secrets_used_by_running_pods_are_listed(api: Api, web: WebServer) -> None:
    container = {
        "env": [{"name": "A", "valueFrom": {"secretKeyRef": {"name": "one", "key": "k"}}}, {"name": "B"}],
        "envFrom": [{"secretRef": {"name": "two"}}],
        "volumeMounts": [{"name": "v", "subPath": "k"}, {"name": "w"}],
    }
    volumes = [
        {"name": "v", "secret": {"secretName": "three"}},
        {"name": "w", "secret": {"secretName": "four"}},
        {"name": "x", "projected": {"sources": [{"secret": {"name": "five"}}, {"serviceAccountToken": {}}]}},
    ]
    states = [{"state": {"running": {"startedAt": STAMP}}}, {"state": {"waiting": {}}}]
    pod = {
        "metadata": {"namespace": "n", "name": "p"},
        "spec": {"containers": [container], "volumes": volumes},
        "status": {"phase": "Running", "containerStatuses": states},
    }
    waiting = {**pod, "metadata": {"namespace": "n", "name": "q"}, "status": {"phase": "Pending"}}
    web.replies["/api/v1/pods?limit=500"] = listed(pod, waiting)
    found = secrets.list_pod_uses(api)
    assert found == tuple(SecretUse("n", "p", name, NOW) for name in ("five", "four", "one", "three", "two"))
    assert str(found[2]) == "n/p, started 2026-11-24 21:00:00, with one"


def workload(name: str, annotations: dict[str, str], on_pods: dict[str, str]) -> dict[str, Any]:
    mounted = {"volumes": [{"name": "v", "secret": {"secretName": one}} for one in ("a", "b")]}
    return {
        "metadata": {"namespace": "n", "name": name, "annotations": annotations},
        "spec": {"template": {"metadata": {"annotations": on_pods}, "spec": mounted}},
    }


@pytest.mark.parametrize(
    ("annotations", "on_pods", "not_reloaded"),
    [
        ({}, {}, {"a", "b"}),
        ({"reloader.stakater.com/auto": "true"}, {}, set[str]()),
        ({}, {"secret.reloader.stakater.com/auto": "true"}, set[str]()),
        ({"reloader.stakater.com/auto": "false"}, {}, {"a", "b"}),
        ({"configmap.reloader.stakater.com/auto": "true"}, {}, {"a", "b"}),
        ({"secret.reloader.stakater.com/reload": "c, a"}, {}, {"b"}),
    ],
)
def test_reloader_annotations_determine_which_secrets_are_reloaded(
    api: Api,
    web: WebServer,
    annotations: dict[str, str],
    on_pods: dict[str, str],
    not_reloaded: set[str],
) -> None:
    without = {"metadata": {"namespace": "n", "name": "without"}, "spec": {"template": {"spec": {}}}}
    away = workload("away", {}, {})
    away["spec"]["replicas"] = 0
    given = workload("w", annotations, on_pods)
    web.replies["/apis/apps/v1/deployments?limit=500"] = listed(given, without, away)
    for plural in ("statefulsets", "daemonsets"):
        web.replies[f"/apis/apps/v1/{plural}?limit=500"] = listed()
    (found,) = secrets.list_consumers(api)
    assert found == secrets.Consumer("Deployment", "n", "w", frozenset("ab"), frozenset(not_reloaded))
    assert found.only({("n", "a"), ("other", "b")}).secrets == {"a"}
    assert found.only({("n", "b")}).not_reloaded == not_reloaded & {"b"}
    assert not found.only(set()).secrets


# --- the operator


@pytest.fixture
def operator(web: WebServer) -> WebServer:
    web.replies["/apis/external-secrets.io"] = (200, {"preferredVersion": {"groupVersion": V1BETA1}})
    return web


def ready(status: str, reason: str = "", message: str = "") -> dict[str, Any]:
    return {"conditions": [{"type": "Ready", "status": status, "reason": reason, "message": message}]}


def test_secret_stores_and_cluster_secret_stores_are_both_listed(api: Api, operator: WebServer) -> None:
    vault_store = {
        "metadata": {"name": "vault-backend"},
        "spec": {
            "provider": {
                "vault": {
                    "path": "kv",
                    "server": "https://v",
                    "auth": {"kubernetes": {"mountPath": "kubernetes", "role": "reader"}},
                }
            }
        },
        "status": ready("False", "InvalidProviderConfig", "unable to log in"),
    }
    own = {"metadata": {"namespace": "n", "name": "k"}, "spec": {"provider": {"kubernetes": {}}}}
    operator.replies[f"/apis/{V1BETA1}/clustersecretstores?limit=500"] = listed(vault_store)
    operator.replies[f"/apis/{V1BETA1}/secretstores?limit=500"] = listed(own)
    found = external_secrets.list_stores(api)
    assert found == (
        Store(
            "ClusterSecretStore",
            "",
            "vault-backend",
            "vault",
            ready=False,
            mount="kv",
            login="kubernetes",
            role="reader",
        ),
        Store("SecretStore", "n", "k", "kubernetes", ready=False),
    )
    assert str(found[0]) == (
        "ClusterSecretStore vault-backend of vault: not Ready (InvalidProviderConfig: unable to log in)"
    )


def external(name: str, spec: dict[str, Any], status: dict[str, Any]) -> dict[str, Any]:
    return {"metadata": {"namespace": "n", "name": name}, "spec": spec, "status": status}


def test_external_secrets_are_listed_with_their_sources_and_sync_status(
    api: Api, operator: WebServer
) -> None:
    taken = {
        "refreshInterval": "1h30m",
        "secretStoreRef": {"kind": "ClusterSecretStore", "name": "vault-backend"},
        "target": {"name": "client"},
        "data": [{"secretKey": "key", "remoteRef": {"key": "sso/gitea", "property": "client_id"}}],
        "dataFrom": [{"extract": {"key": "sso/all"}}],
    }
    made = {
        "refreshInterval": "0",
        "dataFrom": [{"sourceRef": {"generatorRef": {"kind": "Password", "name": "long"}}}],
    }
    templated = {**taken, "target": {"template": {"data": {"values.yaml": "{{ .key }}"}}}}
    operator.replies[f"/apis/{V1BETA1}/externalsecrets?limit=500"] = listed(
        external("client", taken, {"refreshTime": STAMP, **ready("True", "SecretSynced")}),
        external("password", made, {}),
        external("values", templated, {}),
    )
    client, password, values = external_secrets.list_external_secrets(api)
    assert client == ExternalSecret(
        "n",
        "client",
        "client",
        ready=True,
        store="ClusterSecretStore/vault-backend",
        sources=(Source("key", "sso/gitea", "client_id"), Source("", "sso/all", "")),
        refresh=timedelta(minutes=90),
    )
    assert (password.generators, password.refresh, password.target) == (("Password/long",), None, "password")
    assert values.sources == (Source("values.yaml", "sso/gitea", "client_id"),), "its template is one value"
    assert str(client) == (
        "n/client from ClusterSecretStore/vault-backend: synced at 2026-11-24 21:00:00, every 1:30:00"
    )
    assert str(password) == "n/password from Password/long: not synced (no Ready condition), never refreshed"


@pytest.mark.parametrize(
    ("spec", "refresh"),
    [
        ({}, timedelta(hours=1)),
        ({"refreshInterval": "8760h"}, timedelta(hours=8760)),
        ({"refreshInterval": "8760h0m0s"}, timedelta(hours=8760)),
        ({"refreshInterval": "500ms"}, timedelta(milliseconds=500)),
        ({"refreshInterval": "0s"}, None),
        ({"refreshInterval": "1h", "refreshPolicy": "CreatedOnce"}, None),
        ({"refreshInterval": "1h", "refreshPolicy": "Periodic"}, timedelta(hours=1)),
    ],
)
def test_refresh_interval_is_parsed_and_defaults_to_one_hour(
    api: Api, operator: WebServer, spec: dict[str, Any], refresh: timedelta | None
) -> None:
    operator.replies[f"/apis/{V1BETA1}/namespaces/n/externalsecrets?limit=500"] = listed(
        external("e", spec, {})
    )
    assert external_secrets.list_external_secrets(api, "n")[0].refresh == refresh


def test_a_refresh_is_overdue_after_its_interval_plus_the_tolerance() -> None:
    def overdue(refresh: timedelta | None, synced: datetime | None) -> bool:
        one = ExternalSecret("n", "e", "e", ready=True, refresh=refresh, synced=synced)
        return one.overdue(NOW, timedelta(minutes=1))

    hour = timedelta(hours=1)
    assert overdue(hour, NOW - timedelta(minutes=62))
    assert not overdue(hour, NOW - timedelta(minutes=60))
    assert overdue(hour, None)
    assert not overdue(None, NOW - timedelta(days=400))


def test_listing_stores_is_unknown_without_the_external_secrets_operator(api: Api) -> None:
    with pytest.raises(CannotObserve, match=r"does not serve the group external-secrets\.io"):
        external_secrets.list_stores(api)


# --- what is sealed


def certified(key: rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey) -> bytes:
    name = x509.Name([])
    builder = x509.CertificateBuilder().subject_name(name).issuer_name(name).public_key(key.public_key())
    builder = builder.serial_number(4711).not_valid_before(NOW).not_valid_after(NOW + timedelta(days=1))
    return builder.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)


def private(key: rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey) -> bytes:
    pem, clear = serialization.Encoding.PEM, serialization.NoEncryption()
    return key.private_bytes(pem, serialization.PrivateFormat.PKCS8, clear)


@pytest.fixture(scope="module")
def key() -> rsa.RSAPrivateKey:
    return rsa.generate_private_key(public_exponent=65537, key_size=2048)


def decrypted(key: rsa.RSAPrivateKey, sealed: str, label: bytes) -> bytes:
    """As the controller does it: length, wrapped key, and what is under the key, with a nonce of zeros."""
    data = b64decode(sealed)
    size = int.from_bytes(data[:2], "big")
    around = padding.OAEP(padding.MGF1(hashes.SHA256()), hashes.SHA256(), label)
    session = key.decrypt(data[2 : 2 + size], around)
    return AESGCM(session).decrypt(bytes(12), data[2 + size :], None)


def test_a_sealed_value_decrypts_only_under_its_namespace_and_name(key: rsa.RSAPrivateKey) -> None:
    sealed = sealed_secrets.seal(certified(key), "n", "s", b"s3cr3t")
    assert decrypted(key, sealed, b"n/s") == b"s3cr3t"
    assert sealed != sealed_secrets.seal(certified(key), "n", "s", b"s3cr3t")
    with pytest.raises((ValueError, InvalidTag)):
        decrypted(key, sealed, b"n/other")


@pytest.mark.parametrize(
    ("scope", "label"), [({}, "n/s"), ({"namespace-wide": "true"}, "n"), ({"cluster-wide": "true"}, "")]
)
def test_a_sealed_value_is_decrypted_according_to_its_scope_annotation(
    api: Api, web: WebServer, key: rsa.RSAPrivateKey, scope: dict[str, str], label: str
) -> None:
    notes = {f"sealedsecrets.bitnami.com/{name}": value for name, value in scope.items()}
    values = {"right": sealed(key, label), "of another name": sealed(key, "n/other"), "no base64": "?"}
    item = {
        "metadata": {"namespace": "n", "name": "s", "annotations": notes},
        "spec": {"encryptedData": values},
    }
    web.replies["/apis/bitnami.com/v1alpha1/sealedsecrets?limit=500"] = 200, {"metadata": {}, "items": [item]}
    found = sealed_secrets.decrypt_to_digests(api, private(key))
    assert found == {"n/s": {"right": short_sha256(b"s3cr3t"), "of another name": "", "no base64": ""}}


def sealed(key: rsa.RSAPrivateKey, label: str) -> str:
    """Seal a value as kubeseal does for a scope."""
    session, sha = b"k" * 32, hashes.SHA256()
    around = key.public_key().encrypt(session, padding.OAEP(padding.MGF1(sha), sha, label.encode()))
    text = len(around).to_bytes(2, "big") + around + AESGCM(session).encrypt(bytes(12), b"s3cr3t", None)
    return b64encode(text).decode()


@pytest.mark.parametrize("pem", [b"nothing", private(ec.generate_private_key(ec.SECP256R1()))])
def test_decryption_with_a_non_rsa_key_raises_cannot_observe(api: Api, pem: bytes) -> None:
    with pytest.raises(CannotObserve, match="the sealing key"):
        sealed_secrets.decrypt_to_digests(api, pem)


def test_a_key_pair_is_valid_only_if_the_private_key_matches_the_certificate(
    key: rsa.RSAPrivateKey, tmp_path: Path
) -> None:
    other = rsa.generate_private_key(public_exponent=65537, key_size=2048)
    files = {"crt": certified(key), "key": private(key), "other": private(other)}
    for name, content in files.items():
        (tmp_path / name).write_bytes(content)
    assert certificates.read_key_pair(tmp_path / "crt", tmp_path / "key").whole
    assert not certificates.read_key_pair(tmp_path / "crt", tmp_path / "other").whole


def test_sealing_with_a_non_rsa_certificate_raises_cannot_observe() -> None:
    with pytest.raises(CannotObserve, match="its key is"):
        sealed_secrets.seal(certified(ec.generate_private_key(ec.SECP256R1())), "n", "s", b"x")
    with pytest.raises(CannotObserve):
        sealed_secrets.seal(b"nothing", "n", "s", b"x")


@pytest.mark.parametrize(
    ("status", "is_open", "reason"),
    [
        ({"observedGeneration": 2, "conditions": [{"type": "Synced", "status": "True"}]}, True, ""),
        (
            {
                "observedGeneration": 2,
                "conditions": [
                    {"type": "Synced", "status": "False", "message": "no key could decrypt secret"}
                ],
            },
            False,
            "no key could decrypt secret",
        ),
        (
            {"observedGeneration": 1, "conditions": [{"type": "Synced", "status": "True"}]},
            False,
            "its latest version was not processed yet; ",
        ),
        ({}, False, "no Synced condition"),
    ],
)
def test_decryption_state_of_a_sealed_secret_is_read_from_its_status(
    api: Api, web: WebServer, *, status: dict[str, Any], is_open: bool, reason: str
) -> None:
    item = {
        "metadata": {"namespace": "nix-cache", "name": "token", "generation": 2},
        "spec": {"encryptedData": {"jwt-token": "AgB"}},
        "status": status,
    }
    web.replies["/apis/bitnami.com/v1alpha1/sealedsecrets?limit=500"] = listed(item)
    (found,) = sealed_secrets.list_sealed_secrets(api)
    assert (found.decrypted, found.reason, found.keys) == (is_open, reason, {"jwt-token"})
    assert str(found) == "nix-cache/token: " + ("Synced" if is_open else f"not Synced ({reason})")
    assert found.undecryptable is (reason == "no key could decrypt secret")


# --- Vault's servers, by way of the API


@pytest.mark.parametrize(
    ("answer", "expected"),
    [
        ((200, {"initialized": True, "sealed": True, "t": 1}), SealStatus(sealed=True)),
        ((200, {"initialized": True, "sealed": False}), SealStatus(sealed=False)),
        ((503, {"kind": "Status", "message": "error trying to reach service"}), VaultRefused(503)),
    ],
)
def test_seal_status_is_read_through_the_pod_proxy(
    api: Api, web: WebServer, answer: tuple[int, dict[str, Any]], expected: object
) -> None:
    web.replies["/api/v1/namespaces/vault/pods/https:instance-0:8200/proxy/v1/sys/seal-status"] = answer
    assert seal.read_status(api, "vault", "instance-0") == expected


def test_sealing_keys_and_the_certificate_served_by_the_controller_are_read(
    api: Api, web: WebServer, key: rsa.RSAPrivateKey
) -> None:
    pair = encoded(**{"tls.crt": certified(key), "tls.key": private(key)})
    selector = "labelSelector=sealedsecrets.bitnami.com%2Fsealed-secrets-key%3Dactive"
    web.replies[f"/api/v1/namespaces/kube-system/secrets?limit=500&{selector}"] = listed(
        {"metadata": {"namespace": "kube-system", "name": "sealed-secrets-key"}, "data": pair}
    )
    services = "/api/v1/namespaces/kube-system/services"
    service = {"metadata": {"name": "sealed-secrets-controller"}, "spec": {"ports": [{"port": 8080}]}}
    web.replies[f"{services}/sealed-secrets-controller"] = (200, service)
    offer = f"{services}/http:sealed-secrets-controller:8080/proxy/v1/cert.pem"
    web.replies[offer] = (200, certified(key))
    (found,) = sealed_secrets.list_key_pairs(api, "kube-system")
    assert found.certificate.serial == f"{4711:x}"
    assert found.private == found.certificate.public_key
    assert sealed_secrets.fetch_certificate(api, "kube-system").serial == found.certificate.serial
    web.replies[offer] = (503, {"message": "no endpoints available"})
    with pytest.raises(CannotObserve, match="no endpoints available"):
        sealed_secrets.fetch_certificate(api, "kube-system")


def test_the_internal_ca_certificate_is_read_through_its_cluster_issuer(api: Api, web: WebServer) -> None:
    issuer = "/apis/cert-manager.io/v1/clusterissuers/cluster-internal-ca"
    web.replies[issuer] = (200, {"spec": {"ca": {"secretName": "root"}}})
    web.replies["/api/v1/namespaces/cert-manager/secrets/root"] = (
        200,
        {"data": encoded(**{"tls.crt": b"PEM"})},
    )
    assert internal_ca.read_ca_pem(api, "cert-manager", "cluster-internal-ca") == b"PEM"
    web.replies[issuer] = (200, {"spec": {"acme": {}}})
    with pytest.raises(CannotObserve, match="not of kind CA"):
        internal_ca.read_ca_pem(api, "cert-manager", "cluster-internal-ca")
