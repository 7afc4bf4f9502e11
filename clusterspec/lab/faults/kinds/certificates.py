"""Fault kinds that give a website an expired certificate or a certificate from the wrong CA."""

import base64
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any, cast

import yaml
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.asymmetric.types import CertificateIssuerPrivateKeyTypes
from cryptography.x509.oid import NameOID

from clusterspec.core.text import encode_base64
from clusterspec.lab.faults import target_access
from clusterspec.lab.faults.kinds.base import Change, FaultKind
from clusterspec.lab.faults.kinds.kubernetes import (
    NOT_FOUND,
    OfCluster,
    collection_path,
    get_object,
    secret_path,
    send_write_request,
)
from clusterspec.lab.faults.placeholders import expand_text
from clusterspec.probes.pki import cert_manager, tls
from clusterspec.probes.pki.certificates import parse_private_key
from clusterspec.probes.pki.tls import Handshake
from clusterspec.target.inventory import Acme
from clusterspec.target.target import Target

_NO_ACME_MESSAGE = "the inventory has no [acme]"
_HTTPS = 443
# The issuer name in the untrusted certificates.
UNTRUSTED_CA_NAME = "clusterspec untrusted authority"
PAST_TIMESTAMP = "2001-01-01T00:00:00Z"
"""A renewal time that is long overdue."""
Json = dict[str, Any]


@dataclass(frozen=True, slots=True)
class OtherAuthority(OfCluster, Change):
    """Switch the issuer from ACME production to staging, and reissue the certificate of the inventory's `service`.

    The staging root certificates are also added to the CA bundle ConfigMap that applications use.
    """

    service: str

    def _why_not(self, target: Target) -> str | None:
        acme = target.inventory.acme
        if acme is None:
            return _NO_ACME_MESSAGE
        find_certificate(target, self.service)
        return (
            None
            if acme.environment == "production"
            else "the inventory already uses the ACME staging environment"
        )

    def _objects(self, target: Target, _place: str) -> Iterable[str]:
        return _get_issuer_path(target), _locate_ca_bundle(target)[0]

    def _read(self, target: Target, _place: str) -> Json:
        issuer = _get_issuer_path(target)
        cluster_issuer = target_access.connect_api(target).get(issuer, issuer) or {}
        path, key = _locate_ca_bundle(target)
        roots = (get_object(target, path) or {"data": {}})["data"].get(key, "")
        return {"directory": cluster_issuer["spec"]["acme"]["server"], "bundle": str(roots)}

    def _alter(self, target: Target, _place: str, saved: Json) -> Json:
        acme = _require_acme(target)
        roots = acme.staging.roots.read_text() if acme.staging.roots else ""
        return {"directory": acme.other.directory, "bundle": saved["bundle"] + roots}

    def _write(self, target: Target, _place: str, value: Json) -> None:
        send_write_request(
            target, "PATCH", _get_issuer_path(target), {"spec": {"acme": {"server": value["directory"]}}}
        )
        path, key = _locate_ca_bundle(target)
        send_write_request(target, "PATCH", path, {"data": {key: value["bundle"]}})
        # cert-manager issues a new certificate when the Secret is missing.
        resource = find_certificate(target, self.service)
        delete_secret(target, secret_path(resource.namespace, resource.secret))

    def _settled(self, target: Target, _place: str) -> bool:
        """Return whether the certificate has been reissued and the website no longer serves a staging certificate."""
        resource = find_certificate(target, self.service)
        return _is_issued(target, resource) and not _is_serving_other_ca(target, resource.names[0])


@dataclass(frozen=True, slots=True)
class UntrustedCertificate(FaultKind):
    """Put an otherwise valid certificate from an untrusted CA into the TLS Secret of the inventory's `service`.

    cert-manager must be scaled down, or it would replace the certificate immediately. With `expired`, the certificate
    is instead self-signed and expired yesterday, and its renewal is marked as overdue.
    """

    service: str
    expired: bool = False

    def _why_not(self, target: Target) -> str | None:
        find_certificate(target, self.service)
        return None if target.inventory.acme else _NO_ACME_MESSAGE

    def _where(self, target: Target) -> Iterable[str]:
        resource = find_certificate(target, self.service)
        return (secret_path(resource.namespace, resource.secret),)

    def _inject(self, target: Target, place: str, _saved: None) -> None:
        resource = find_certificate(target, self.service)
        names, days = list(resource.names), -1 if self.expired else 90
        certificate_pem, key = generate_certificate(
            names, by=names[0] if self.expired else UNTRUSTED_CA_NAME, days=days
        )
        send_write_request(
            target,
            "PATCH",
            place,
            {"data": {"tls.crt": encode_base64(certificate_pem), "tls.key": encode_base64(key)}},
        )
        if self.expired:
            group = f"/apis/cert-manager.io/v1/namespaces/{resource.namespace}/certificates"
            overdue_patch = {"status": {"renewalTime": PAST_TIMESTAMP}}
            send_write_request(target, "PATCH", f"{group}/{resource.name}/status", overdue_patch)

    def _revert(self, target: Target, place: str, _saved: None) -> None:
        if self._is_untrusted(target):
            delete_secret(target, place)

    def _is_reverted(self, target: Target, _place: str, _saved: None) -> bool:
        # cert-manager sets a new renewal time, so the original time cannot be compared.
        resource = find_certificate(target, self.service)
        overdue = self.expired and resource.renewal is not None and resource.renewal <= datetime.now(tz=UTC)
        return _is_issued(target, resource) and not overdue and not self._is_untrusted(target)

    def _is_untrusted(self, target: Target) -> bool:
        resource = find_certificate(target, self.service)
        stored_certificate = cert_manager.read_stored_certificate(
            target_access.connect_api(target), resource.namespace, resource.secret
        )
        if stored_certificate is None:
            return False
        return (
            stored_certificate.not_after < datetime.now(tz=UTC)
            if self.expired
            else UNTRUSTED_CA_NAME in stored_certificate.issuer
        )


def find_certificate(target: Target, service: str) -> cert_manager.CertificateResource:
    """Return the Certificate for the host of an inventory service. Raises LookupError if there is none."""
    namespace = expand_text(target, f"{{services.{service}.namespace}}")
    host = expand_text(target, f"{{services.{service}.host}}")
    for resource in cert_manager.list_certificates(target_access.connect_api(target), namespace):
        if host in resource.names:
            return resource
    raise LookupError(f"no Certificate in namespace {namespace} covers {host}")


def delete_secret(target: Target, path: str) -> None:
    """Delete a Secret."""
    send_write_request(target, "DELETE", path, None, fine=(NOT_FOUND,))


def make_expiring_signer(authority: str) -> Callable[[Target, Path], None]:
    """Return a function that reissues a certificate file so that it expires in three days.

    `authority` is the path of the signing CA, relative to the lab's PKI directory.
    """

    def sign(target: Target, file: Path) -> None:
        file.write_bytes(_reissue_expiring(target, authority, file.read_bytes()))

    return sign


def shorten_kubeconfig_certificate(target: Target, file: Path) -> None:
    """Reissue the client certificate in a kubeconfig so that it expires in three days."""
    text = file.read_text()
    old_data = yaml.safe_load(text)["users"][0]["user"]["client-certificate-data"]
    file.write_text(
        text.replace(
            old_data, encode_base64(_reissue_expiring(target, "shared/ca", base64.b64decode(old_data)))
        )
    )


def _reissue_expiring(target: Target, ca_name: str, pem: bytes) -> bytes:
    """Return a certificate with the same subject, key and extensions, and three days left."""
    ca_path, now = target_access.require_lab(target).pki / ca_name, datetime.now(tz=UTC)
    old = x509.load_pem_x509_certificate(pem)
    ca_key = cast(
        "CertificateIssuerPrivateKeyTypes", parse_private_key(ca_path.with_suffix(".key").read_bytes())
    )
    builder = x509.CertificateBuilder(old.issuer, old.subject, old.public_key(), old.serial_number + 1)
    builder = builder.not_valid_before(now - timedelta(days=1)).not_valid_after(now + timedelta(days=3))
    for extension in old.extensions:
        builder = builder.add_extension(extension.value, critical=extension.critical)
    return builder.sign(ca_key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)


def generate_certificate(names: list[str], *, by: str, days: int) -> tuple[bytes, bytes]:
    """Return a PEM certificate for the hostnames, and its private key.

    The certificate expires in `days` days, and has `by` as its issuer name.
    """
    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(tz=UTC)
    begins, ends = now - timedelta(days=91), now + timedelta(days=days)
    return sign_certificate(key, names[0][:64], by=by, begins=begins, ends=ends, names=names)


def sign_certificate(
    key: CertificateIssuerPrivateKeyTypes,
    name: str,
    *,
    by: str,
    begins: datetime,
    ends: datetime,
    names: list[str] | None = None,
) -> tuple[bytes, bytes]:
    """Return a PEM certificate and its key. The certificate is self-signed, but names ``by`` as its issuer.

    `name` is the common name, `names` are the subject alternative names, and `begins` and `ends` limit the
    validity period.
    """
    builder = (
        x509.CertificateBuilder()
        .subject_name(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)]))
        .issuer_name(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, by)]))
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(begins)
        .not_valid_after(ends)
    )
    if names:
        alternatives = x509.SubjectAlternativeName([x509.DNSName(hostname) for hostname in names])
        builder = builder.add_extension(alternatives, critical=False)
    key_pem = key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
    return builder.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM), key_pem


def _is_serving_other_ca(target: Target, host: str) -> bool:
    vip, roots = str(target.inventory.vips.ingress), _require_acme(target).other.roots
    handshake = tls.handshake(target.vantages["workstation"], vip, _HTTPS, host, roots)
    return isinstance(handshake, Handshake) and handshake.verified


def _is_issued(target: Target, resource: cert_manager.CertificateResource) -> bool:
    stored = cert_manager.read_stored_certificate(
        target_access.connect_api(target), resource.namespace, resource.secret
    )
    return resource.ready and stored is not None


def _locate_ca_bundle(target: Target) -> tuple[str, str]:
    """Return the API path and data key of the CA bundle ConfigMap in the test website's namespace."""
    internal_ca = target.inventory.internal_ca
    return (
        f"{expand_text(target, collection_path('test-app', 'v1 configmaps'))}/{internal_ca.bundle}",
        internal_ca.bundle_key,
    )


def _require_acme(target: Target) -> Acme:
    if target.inventory.acme is None:
        raise LookupError(_NO_ACME_MESSAGE)
    return target.inventory.acme


def _get_issuer_path(target: Target) -> str:
    return f"/apis/cert-manager.io/v1/clusterissuers/{_require_acme(target).issuer}"
