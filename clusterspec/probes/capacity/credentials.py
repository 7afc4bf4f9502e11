"""Expiry dates of the certificates, kubeconfigs, JWTs and Vault tokens in Secrets and ConfigMaps."""

import re
from base64 import b64decode, urlsafe_b64decode
from collections.abc import Collection, Iterator
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from http import HTTPStatus

from cryptography import x509

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, parse_json_object
from clusterspec.core.kube.fields import decode_data, name_of, namespace_of
from clusterspec.core.kube.objects import Objects, ref_of
from clusterspec.probes.capacity.levels import Expiry
from clusterspec.probes.cluster import snapshots
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.secret_stores.vault_reader import VaultReader

TOKEN_INVALID = Rule(
    "TokenInvalid",
    summary="A Secret holds a token that Vault does not know.",
    remediation="Store a new Vault token in the Secret, or use a Vault auth method instead of a static token.",
    failing="The token of a SecretStore has expired.",
    harmless="The token is periodic, and is being renewed.",
)


_PEM = re.compile(rb"-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----")
_KUBECONFIG_CLIENT_CERT = re.compile(rb"""client-certificate-data"?:\s*"?([A-Za-z0-9+/=]+)""")
_JWT = re.compile(rb"\beyJ[\w-]+\.(eyJ[\w-]+)\.[\w-]+")
_VAULT_TOKEN_PATTERN = re.compile(rb"(?<![\w.])(hv[sb]\.[\w-]{24,}|s\.[A-Za-z0-9]{24})(?![\w.-])")
_MAX_VAULT_PATH_DEPTH = 8
KINDS = ("Certificate", "Secret", "ConfigMap")
"""The kinds that `list_object_expiries` reads."""


def list_object_expiries(
    objects: Objects, window: timedelta, rotated: Collection[str] = ()
) -> Iterator[Expiry]:
    """Yield the expiry dates of the certificates and JWTs in Secrets and ConfigMaps.

    Secrets of cert-manager Certificates are skipped, because other scenarios test their renewal. An unexpired
    credential is also skipped if a controller rotates it and its whole lifetime is shorter than `window`, the warning
    period. An object counts as rotated if it has an owner or is listed in `rotated`.
    """
    cert_manager_secrets = {
        (namespace_of(certificate), certificate["spec"]["secretName"])
        for certificate in objects.all("Certificate")
    }
    now = datetime.now(UTC)
    for item in (*objects.all("Secret"), *objects.all("ConfigMap")):
        if item["kind"] == "Secret" and (namespace_of(item), name_of(item)) in cert_manager_secrets:
            continue
        is_rotated = bool(get_list(item, "metadata", "ownerReferences")) or ref_of(item) in rotated
        for key, value in decode_data(item).items():
            for description, valid_from, expires_at in _parse_lifetimes(value):
                is_short_lived = expires_at - valid_from < window
                if not (is_rotated and is_short_lived and expires_at > now):
                    yield Expiry(ref_of(item), f"{description} in its key {key}", expires_at)


def _parse_lifetimes(value: bytes) -> Iterator[tuple[str, datetime, datetime]]:
    yield from _parse_certificate_lifetime(value)
    for encoded in _KUBECONFIG_CLIENT_CERT.findall(value):
        with suppress(ValueError):
            yield from _parse_certificate_lifetime(b64decode(encoded))
    for payload in _JWT.findall(value):
        with suppress(KeyError, OverflowError, TypeError, ValueError):
            claims = parse_json_object(urlsafe_b64decode(payload + b"==")) or {}
            issued_at, expires_at = claims.get("iat", 0), claims["exp"]
            yield "the JWT", datetime.fromtimestamp(issued_at, UTC), datetime.fromtimestamp(expires_at, UTC)


def _parse_certificate_lifetime(value: bytes) -> Iterator[tuple[str, datetime, datetime]]:
    """Yield the validity period: the earliest expiry of a chain, or the latest expiry of a CA bundle."""
    certificates: list[x509.Certificate] = []
    for pem in _PEM.findall(value):
        with suppress(ValueError):
            certificates.append(x509.load_pem_x509_certificate(pem))
    if certificates:
        choose = max if _is_ca(certificates[0]) else min
        limiting = choose(certificates, key=lambda certificate: certificate.not_valid_after_utc)
        description = f"the certificate {limiting.subject.rfc4514_string()}".rstrip()
        yield description, limiting.not_valid_before_utc, limiting.not_valid_after_utc


def _is_ca(certificate: x509.Certificate) -> bool:
    try:
        return certificate.extensions.get_extension_for_class(x509.BasicConstraints).value.ca
    except x509.ExtensionNotFound, ValueError:
        return certificate.issuer == certificate.subject


def look_up_vault_tokens(api: Api, vault: VaultReader) -> tuple[list[Expiry], list[Finding]]:
    """Look up the Vault tokens in Secrets. Return their expiry dates and findings for unknown tokens.

    The lookup uses the administrator's token, so it consumes none of a token's uses. Raises CannotObserve.
    """
    objects = snapshots.take_snapshot(api, "Secret")
    expiries, invalid = list[Expiry](), list[Finding]()
    for item in objects.all("Secret"):
        for key, value in decode_data(item).items():
            for token in set(_VAULT_TOKEN_PATTERN.findall(value)):
                reply = vault.send("POST", "auth/token/lookup", {"token": token.decode()})
                body = parse_json_object(reply.content) or {}
                if reply.status_code == HTTPStatus.OK:
                    expiries += _get_token_expiry(ref_of(item), key, get_mapping(body, "data"))
                elif _reports_bad_token(body) and vault.get("auth/token/lookup-self"):
                    message = f"Vault does not know the token in its key {key}: it has expired or was revoked"
                    invalid.append(Finding.of(TOKEN_INVALID, ref_of(item), message))
                else:
                    raise vault.unseen("auth/token/lookup", f"HTTP {reply.status_code}")
    return expiries, invalid


def _reports_bad_token(body: JsonObject) -> bool:
    return bool(re.search(r"(bad|invalid) token", str(body.get("errors"))))


def _get_token_expiry(secret: Ref, key: str, details: JsonObject) -> Iterator[Expiry]:
    if details.get("expire_time"):
        expires_at = datetime.fromisoformat(details["expire_time"]).astimezone(UTC)
        # A periodic token counts as being renewed while more than a quarter of its period remains.
        period = details.get("period") or 0
        is_renewed = period and details.get("last_renewal_time") and not details.get("explicit_max_ttl")
        if not (is_renewed and details["ttl"] > period / 4):
            yield Expiry(secret, f"the Vault token in its key {key}", expires_at)


def list_vault_expiries(vault: VaultReader) -> Iterator[Expiry]:
    """Yield the expiry dates of default PKI issuers and of values subject to `delete_version_after`."""
    for mount, details in vault.mounts("sys/mounts").items():
        if details["type"] == "pki" and vault.names(f"{mount}/issuers"):
            pem = str(vault.get(f"{mount}/cert/ca").get("certificate")).encode()
            for description, _, expires_at in _parse_certificate_lifetime(pem):
                yield Expiry(Ref("Vault", "", f"engine {mount}"), description, expires_at)
        elif details["type"] == "kv" and get_mapping(details, "options").get("version") == "2":
            yield from _list_scheduled_deletions(vault, mount, "")


def _list_scheduled_deletions(vault: VaultReader, mount: str, folder: str) -> Iterator[Expiry]:
    for name in vault.names(f"{mount}/metadata/{folder}"):
        path = folder + name
        if name.endswith("/"):
            if path != "clusterspec/" and path.count("/") <= _MAX_VAULT_PATH_DEPTH:
                yield from _list_scheduled_deletions(vault, mount, path)
            continue
        details = vault.get(f"{mount}/metadata/{path}")
        current_version = get_mapping(details, "versions", str(details.get("current_version")))
        if not current_version.get("deletion_time"):
            continue
        expires_at = datetime.fromisoformat(current_version["deletion_time"]).astimezone(UTC)
        # Ignore past deletion times: the value may have been deleted on purpose.
        if expires_at > datetime.now(UTC):
            yield Expiry(
                Ref("Vault", "", f"secret {mount}/{path}"), "its value (delete_version_after)", expires_at
            )
