"""Generate the values that replace a repository's secrets, and the test CA."""

import hashlib
import re
import secrets
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa

from clusterspec.core.redaction import names
from clusterspec.probes import sent
from clusterspec.target import certificates

CA_NAME = "clusterspec-test-ca"
"""The name of the Secret and of the ConfigMap with the test CA."""
DEFAULT_DOMAIN = "throwaway.test"
USERNAME = "throwaway"
ANY_NAMESPACE = "*"
_MAIN_DOMAIN_KEY = re.compile(r"((secret|cluster|base|public|external|root|main|primary)_)*domain(_?name)?")
_VALUES_BY_KEY = tuple(
    (re.compile(pattern), value)
    for pattern, value in (
        (r"dockerconfigjson$", '{{"auths":{{}}}}'),
        (r"_(json|ya?ml)$", "{{}}"),
        (r"mail(_address)?$", "test@" + DEFAULT_DOMAIN),
        (r"(^|_)(cidrs?|subnet|network|range)$", "192.0.2.0/24"),
        (r"(^|_)(v?ip|ipv4|addr|address)$", "192.0.2.{number}"),
        (r"(^|_)port$", "8080"),
        (r"(^|_)(ur[il]|endpoint|webhook)$", "http://placeholder.invalid/"),
        (r"domain", "{slug}.test"),
        (r"(^|_)(host|hostname|server|fqdn)$", "{slug}.invalid"),
        (r"(^|_)(tz|time_?zone)$", "UTC"),
        (r"user(_?name)?$", USERNAME),
    )
)
"""Values for keys that name a setting, which must have the right form to be substituted into manifests."""
_BECH32 = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"
_BECH32_GENERATORS = (0x3B6A57B2, 0x26508E6D, 0x1EA119FA, 0x3D4233DD, 0x2A1462B3)
_AGE_PREFIX = "age-secret-key-"


def generate_password() -> str:
    """Return 32 hexadecimal digits that no YAML parser reads as a number."""
    return f"a{secrets.token_hex(16)[1:]}"


@dataclass(slots=True)
class Placeholders:
    """Supplies the values that replace secrets in the copy.

    Attributes:
        folder: The private folder for the keys.
        given: The user's test values, by Secret or file and by key.
        password: The value of every generated secret. A repository often stores one password in two Secrets, such as a
            database's and its client's, and both must still match.
        variables: The generated values that Flux substitutes, by the name of a Secret without a manifest.

    """

    folder: Path
    given: Mapping[str, Mapping[str, str]]
    domain: str = DEFAULT_DOMAIN
    password: str = field(default_factory=generate_password)
    variables: dict[str, dict[str, str]] = field(default_factory=dict[str, dict[str, str]])
    _addresses: dict[str, int] = field(default_factory=dict[str, int])
    _keys: dict[str, str] = field(default_factory=dict[str, str])

    def __post_init__(self) -> None:
        certificates.create_ca(self.folder / "ca", "clusterspec test CA")
        announce_secrets(self.password, self.given)

    def find_given(self, namespace: str, name: str) -> dict[str, str]:
        """Return the test values for a Secret or file. A manifest without a namespace matches by name."""
        is_namespace_unknown = not namespace or "${" in namespace
        entries = [
            entry
            for entry in sorted(self.given, key=lambda entry: not entry.startswith(ANY_NAMESPACE))
            if entry in {name, f"{namespace}/{name}", f"{ANY_NAMESPACE}/{name}"}
            or (is_namespace_unknown and entry.partition("/")[2] == name)
        ]
        given = {key: value for entry in entries for key, value in self.given[entry].items()}
        return self.variables.get(name, {}) | given

    def generate(self, key: str) -> str:
        """Return a value that has the form which the key's name suggests."""
        normalized_key = _normalize_key(key)
        if normalized_key in {"tls_crt", "ca_crt", "tls_key"}:
            return self.read_pair("ca")["tls.key" if normalized_key == "tls_key" else "tls.crt"]
        if re.search(r"(^|_)age_?key(_txt)?$", normalized_key):
            return self.get_age_key()
        if re.search(r"private_?key$|^identity$|_pem$|^id_(rsa|ed25519)$", normalized_key):
            return self.get_private_key()
        if _MAIN_DOMAIN_KEY.fullmatch(normalized_key):
            return self.domain
        template = _find_setting(normalized_key)
        if template is None:
            return self.password
        number = self._addresses.setdefault(normalized_key, len(self._addresses) % 250 + 1)
        return template.format(slug=normalized_key.replace("_", "-")[:60].strip("-"), number=number)

    def get_age_key(self) -> str:
        """Return the age identity of this run. Like every generated value, it is the same in each copy."""
        return self._keys.setdefault("age", generate_age_key())

    def get_private_key(self) -> str:
        """Return the RSA key of this run."""
        if "private" not in self._keys:
            self._keys["private"] = generate_private_key()
        return self._keys["private"]

    def read_pair(self, name: str) -> dict[str, str]:
        """Return a certificate and its key, as the data of a TLS Secret."""
        return {
            f"tls.{suffix}": (self.folder / f"{name}.{suffix}").read_text(encoding="ascii")
            for suffix in ("crt", "key")
        }

    def issue_server_pair(self, hosts: Iterable[str]) -> dict[str, str]:
        """Return a server certificate of the test CA, as the data of a TLS Secret."""
        dns_names = tuple(name for host in sorted(hosts) for name in (host, f"*.{host}")) or (self.domain,)
        # The same hosts get the same certificate in each copy, or an upgrade would replace it.
        stem = f"server-{hashlib.sha256(' '.join(dns_names).encode()).hexdigest()[:12]}"
        if not (self.folder / f"{stem}.crt").exists():
            certificates.issue_certificate(
                self.folder / "ca", self.folder / stem, "throwaway", serves=dns_names
            )
        return self.read_pair(stem)


def announce_secrets(password: str, given: Mapping[str, Mapping[str, str]]) -> None:
    """Register the generated password for redaction, and the test values that are not settings such as a domain."""
    sent.announce_secret("generated secret", password)
    for name, values in given.items():
        for key, value in values.items():
            if _find_setting(_normalize_key(key)) is None:
                sent.announce_secret(f"{key} of {name}", value)


def _normalize_key(key: str) -> str:
    return re.sub(r"[^a-z0-9]+", "_", re.sub(r"(?<=[a-z])(?=[A-Z])", "_", key).lower()).strip("_")


def _find_setting(normalized_key: str) -> str | None:
    matches = (value for pattern, value in _VALUES_BY_KEY if pattern.search(normalized_key))
    # Only the last word counts: SECRET_DOMAIN is a setting, and DOMAIN_TOKEN is a secret.
    return None if names.is_secret(normalized_key.rpartition("_")[2]) else next(matches, None)


def generate_private_key() -> str:
    """Return a new RSA key in PEM format."""
    key = rsa.generate_private_key(65537, 2048)
    return key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    ).decode()


def generate_age_key() -> str:
    """Return a new age identity in Bech32 (BIP 173). Flux rejects a decryption Secret with a malformed key."""
    bits = secrets.randbits(256) << 4
    data = [bits >> shift & 31 for shift in range(255, -1, -5)]
    prefix = [ord(letter) >> 5 for letter in _AGE_PREFIX] + [0] + [ord(letter) & 31 for letter in _AGE_PREFIX]
    checksum = 1
    for value in (*prefix, *data, *[0] * 6):
        top, checksum = checksum >> 25, (checksum & 0x1FFFFFF) << 5 ^ value
        for bit, generator in enumerate(_BECH32_GENERATORS):
            checksum ^= generator if top >> bit & 1 else 0
    data += [(checksum ^ 1) >> shift & 31 for shift in range(25, -1, -5)]
    return f"{_AGE_PREFIX}1{''.join(_BECH32[value] for value in data)}".upper()
