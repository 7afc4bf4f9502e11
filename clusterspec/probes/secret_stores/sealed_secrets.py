"""Read SealedSecrets and their controller's key pairs, and encrypt (seal) or decrypt values.

The format is that of sealed-secrets (docs/developer/crypto.md): AES-GCM with a new AES-256 key, which RSA-OAEP
(SHA-256) encrypts. Sealing needs only the certificate.
"""

import os
from base64 import b64decode, b64encode
from dataclasses import dataclass, field
lazy from collections.abc import Mapping

from cryptography import x509
from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import padding
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey, RSAPublicKey
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube.conditions import get_condition, is_observed
from clusterspec.probes.cluster import kubeobjects
from clusterspec.probes.digests import short_sha256
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.pki import certificates
from clusterspec.probes.pki.certificates import Certificate
lazy from clusterspec.probes.cluster.kubeapi import Api

GROUP = "/apis/bitnami.com/v1alpha1"
CONTROLLER = "sealed-secrets-controller"
_ANNOTATION_PREFIX = "sealedsecrets.bitnami.com/"
_ACTIVE_KEYS_SELECTOR = "sealedsecrets.bitnami.com/sealed-secrets-key=active"
_NO_KEY_MESSAGE = "no key could decrypt secret"
"""The controller's message for a value that was sealed for another key or name."""
_SESSION_KEY_BYTES = 32
_NONCE = bytes(12)  # the session key is used once, so its nonce need not differ


@dataclass(frozen=True, slots=True)
class SealedSecret:
    """The decryption status of a SealedSecret.

    Attributes:
        keys: The key names in `spec.encryptedData`.
        decrypted: Whether the Synced condition is True for the latest generation.
        reason: The message of the Synced condition.
        undecryptable: Whether the controller reports that none of its private keys can decrypt the values.

    """

    namespace: str
    name: str
    keys: frozenset[str]
    decrypted: bool
    reason: str = ""
    undecryptable: bool = False

    def __str__(self) -> str:
        return f"{self.namespace}/{self.name}: " + (
            "Synced" if self.decrypted else f"not Synced ({self.reason})"
        )


@dataclass(frozen=True, slots=True)
class Key:
    """A sealing key pair of the controller.

    `name` is the name of its Secret. `private` is the digest of the public key derived from `tls.key`, which can be
    compared with the certificate without keeping the private key.
    """

    name: str
    certificate: Certificate
    private: str = field(repr=False)

    def __str__(self) -> str:
        return f"{self.name}: {self.certificate}, serial {self.certificate.serial}"


def list_sealed_secrets(api: Api, namespace: str = "", selector: str = "") -> tuple[SealedSecret, ...]:
    """Return the sorted SealedSecrets that match a label selector in a namespace ("" for all namespaces)."""
    path = f"{GROUP}/namespaces/{namespace}/sealedsecrets" if namespace else f"{GROUP}/sealedsecrets"
    what = f"the SealedSecrets of {namespace or 'all namespaces'}"
    resources = map(_parse_sealed_secret, api.list(what, path, labelSelector=selector))
    return tuple(sorted(resources, key=lambda secret: (secret.namespace, secret.name)))


def list_key_pairs(api: Api, namespace: str) -> tuple[Key, ...]:
    """Return the key pairs of the controller, the oldest certificate first.

    Raises:
        CannotObserve: the API refuses, or a Secret has no key pair.

    """
    what = f"the sealing keys in {namespace}"
    key_secrets = api.list(
        what, f"/api/v1/namespaces/{namespace}/secrets", labelSelector=_ACTIVE_KEYS_SELECTOR
    )
    return tuple(sorted(map(_parse_key, key_secrets), key=lambda key: (key.certificate.not_before, key.name)))


def fetch_certificate(api: Api, namespace: str, service: str = CONTROLLER) -> Certificate:
    """Return the certificate that the controller serves to kubeseal.

    Raises:
        CannotObserve: it serves none.

    """
    what = "the certificate that the sealed-secrets controller serves"
    controller = kubeobjects.service(api, namespace, service)
    if controller is None or not controller.ports:
        raise CannotObserve(what, api.vantage.name, f"there is no Service {namespace}/{service} with a port")
    port = controller.ports[0].name or controller.ports[0].port
    path = f"/api/v1/namespaces/{namespace}/services/http:{service}:{port}/proxy/v1/cert.pem"
    reply = api.request("GET", path, what=what)
    data = getattr(reply, "data", None)
    if not isinstance(data, bytes) or not data.startswith(b"-----BEGIN CERTIFICATE"):
        detail = data[:200].decode(errors="replace") if isinstance(data, bytes) else str(reply)
        raise CannotObserve(what, api.vantage.name, detail)
    return certificates.read(data, what)


def seal(certificate: bytes, namespace: str, name: str, value: bytes) -> str:
    """Seal one value for the Secret of this name with a certificate (PEM); return base64.

    Raises:
        CannotObserve: the certificate has no RSA key.

    """
    try:
        public = x509.load_pem_x509_certificate(certificate).public_key()
    except ValueError as error:
        raise CannotObserve("a sealing certificate", "this machine", str(error)) from error
    if not isinstance(public, RSAPublicKey):
        raise CannotObserve("a sealing certificate", "this machine", f"its key is {type(public).__name__}")
    session = os.urandom(_SESSION_KEY_BYTES)
    wrapped = public.encrypt(session, _padding(f"{namespace}/{name}"))
    sealed = len(wrapped).to_bytes(2, "big") + wrapped + AESGCM(session).encrypt(_NONCE, value, None)
    return b64encode(sealed).decode()


def decrypt_to_digests(api: Api, key: bytes, selector: str = "") -> Mapping[str, Mapping[str, str]]:
    """Return the digest of each value that a private key (PEM) decrypts, by "NAMESPACE/NAME" and key.

    A value that the key does not decrypt has the digest "". Raises CannotObserve on an API error or a non-RSA key.
    """
    try:
        private = certificates.parse_private_key(key)
    except (TypeError, ValueError) as error:  # the library's message may quote the key
        raise CannotObserve("the sealing key", "this machine", type(error).__name__) from None
    if not isinstance(private, RSAPrivateKey):
        raise CannotObserve("the sealing key", "this machine", "it is not an RSA key")
    return {
        f"{item['metadata']['namespace']}/{item['metadata']['name']}": {
            name: _decrypt_to_digest(private, str(value), _scope(item))
            for name, value in get_mapping(item, "spec", "encryptedData").items()
        }
        for item in api.list("the SealedSecrets", f"{GROUP}/sealedsecrets", labelSelector=selector)
    }


def _scope(item: JsonObject) -> str:
    """Return the scope that a sealed value is bound to: none, its namespace, or its namespace and name."""
    metadata, annotations = item["metadata"], get_mapping(item, "metadata", "annotations")
    if annotations.get(f"{_ANNOTATION_PREFIX}cluster-wide") == "true":
        return ""
    wide = annotations.get(f"{_ANNOTATION_PREFIX}namespace-wide") == "true"
    return str(metadata["namespace"]) + ("" if wide else f"/{metadata['name']}")


def _decrypt_to_digest(private: RSAPrivateKey, sealed: str, scope: str) -> str:
    try:
        data = b64decode(sealed)
        end = 2 + int.from_bytes(data[:2], "big")
        session = private.decrypt(data[2:end], _padding(scope))
        return short_sha256(AESGCM(session).decrypt(_NONCE, data[end:], None))
    except ValueError, InvalidTag:
        return ""


def _padding(scope: str) -> padding.OAEP:
    sha256 = hashes.SHA256()
    return padding.OAEP(padding.MGF1(sha256), sha256, label=scope.encode())


def _parse_sealed_secret(item: JsonObject) -> SealedSecret:
    metadata = get_mapping(item, "metadata")
    synced, current = get_condition(item, "Synced"), is_observed(item)
    reason = str(synced.get("message") or "") if synced else "no Synced condition"
    if synced and not current:
        reason = f"its latest version was not processed yet; {reason}"
    return SealedSecret(
        namespace=metadata["namespace"],
        name=metadata["name"],
        keys=frozenset(get_mapping(item, "spec", "encryptedData")),
        decrypted=current and synced.get("status") == "True",
        reason=reason,
        undecryptable=current and _NO_KEY_MESSAGE in reason,
    )


def _parse_key(item: JsonObject) -> Key:
    metadata, data = get_mapping(item, "metadata"), get_mapping(item, "data")
    origin = f"the Secret {metadata.get('namespace', '')}/{metadata['name']}"
    pair = [b64decode(data.get(key) or "") for key in ("tls.crt", "tls.key")]
    return Key(
        metadata["name"], certificates.read(pair[0], origin), certificates.public_key_digest(pair[1], origin)
    )
