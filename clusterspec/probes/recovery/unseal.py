"""Check whether the stored unseal keys would unseal Vault, without sealing it.

A Raft snapshot archive contains its checksum file twice: in plaintext, and encrypted with the key of Vault's seal
(AES-GCM). If the stored keys decrypt the second file to the first, they are the correct unseal keys. The rest of
the snapshot is encrypted too, and is discarded while streaming.
"""

import itertools
import re
import tarfile
from base64 import b64decode
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import reduce
from http import HTTPStatus

import urllib3
from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.probes.secret_stores.vault_reader import VaultReader

UNSEAL_KEY_MISSING = Rule(
    "UnsealKeyMissing",
    summary="The Secret contains fewer unseal keys than Vault's unseal threshold.",
    remediation="Store Vault's current keys in the Secret before a server restarts, or rekey Vault while it runs.",
    failing="The Secret has two key shares, but the unseal threshold is three.",
    harmless="The Secret has three of five key shares, and the unseal threshold is three.",
)
UNSEAL_KEY_WRONG = Rule(
    "UnsealKeyWrong",
    summary="A stored unseal key would not unseal Vault, so a restarted server stays sealed.",
    remediation="Store Vault's current keys in the Secret before a server restarts, or rekey Vault while it runs.",
    failing="Vault was rekeyed, but the Secret still holds the old key shares.",
    harmless="The Secret also has the root token, which is not a key share.",
)
SEAL_TYPES = frozenset({"shamir", "static"})
"""The Vault seal types whose keys can be stored in a Kubernetes Secret."""
_MAX_CHECKSUM_BYTES = 2**20
_SNAPSHOT = "sys/storage/raft/snapshot"
_KEY_BYTES, _NONCE_BYTES, _GCM_TAG_BYTES = 32, 12, 16
_MAX_SHARE_COMBINATIONS = 300
_VARINT_LOW_BITS = 0x7F


@dataclass(frozen=True, slots=True)
class Sealed:
    """A known plaintext and its ciphertext, against which unseal keys can be tested.

    `plain` is the snapshot's SHA256SUMS file, and `blob` the same file encrypted by the seal. `kind` is the seal
    type, such as "shamir", and `threshold` the number of key shares required to unseal.
    """

    kind: str
    threshold: int
    plain: bytes = field(default=b"", repr=False)
    blob: bytes = field(default=b"", repr=False)


def fetch_sealed_checksums(active: VaultReader) -> Sealed:
    """Download a snapshot from the active Vault server and return its plain and encrypted checksums.

    Both are empty if the seal type is not in `SEAL_TYPES` or the storage is not Raft. May raise CannotObserve.
    """
    status = active.get("sys/seal-status")
    kind = str(status.get("type"))
    if kind not in SEAL_TYPES or status.get("storage_type") != "raft":
        return Sealed(kind, 0)
    with active.send("GET", _SNAPSHOT, stream=True) as reply:
        if reply.status_code != HTTPStatus.OK:
            raise active.unseen(_SNAPSHOT, f"HTTP {reply.status_code}")
        try:
            with tarfile.open(fileobj=reply.raw, mode="r|gz") as archive:  # pyright: ignore[reportArgumentType, reportCallIssue]
                sums = (member for member in archive if member.name.startswith("SHA256SUMS"))
                files = {
                    member.name: file.read(_MAX_CHECKSUM_BYTES)
                    for member in sums
                    if (file := archive.extractfile(member))
                }
        except (tarfile.TarError, OSError, urllib3.exceptions.HTTPError) as error:
            raise active.unseen(_SNAPSHOT, str(error)) from None
    plain, blob = files.get("SHA256SUMS", b""), files.get("SHA256SUMS.sealed", b"")
    if not plain or not any(_find_ciphertexts(blob, len(plain))):
        raise active.unseen(_SNAPSHOT, "the snapshot has no sealed checksums in a supported format")
    return Sealed(kind, int(status["t"]) if kind == "shamir" else 1, plain, blob)


def check_keys(sealed: Sealed, secret: Ref, values: Mapping[str, bytes] | None) -> list[Finding]:
    """Return findings for missing or wrong unseal keys. `values` is the Secret's data, or None if it is missing."""
    keys = {
        name: _decode_key(value) for name, value in (values or {}).items() if re.search(r"unseal[^.]*$", name)
    }
    if len(keys) < sealed.threshold:
        secret_state = "does not exist" if values is None else f"has {len(keys)} unseal keys"
        return [
            Finding.of(
                UNSEAL_KEY_MISSING, secret, f"the Secret {secret_state}, and Vault needs {sealed.threshold}"
            )
        ]
    combinations = itertools.islice(itertools.combinations(keys, sealed.threshold), _MAX_SHARE_COMBINATIONS)
    valid_keys: set[str] = set()
    for names in combinations:
        if _can_decrypt(sealed, _combine_shares([keys[name] for name in names])):
            valid_keys.update(names)
    # An unsealer sends the shares in order, so a single wrong one may stop it.
    invalid_keys = sorted(keys.keys() - valid_keys) if sealed.kind == "shamir" or not valid_keys else []
    message = f"{', '.join(invalid_keys)} would not unseal Vault: a restarted server stays sealed"
    evidence = f"a snapshot from the running Vault ({sealed.kind} seal) is encrypted with a different key"
    return [Finding.of(UNSEAL_KEY_WRONG, secret, message, evidence)] if invalid_keys else []


def _decode_key(value: bytes) -> bytes:
    """Decode a raw, hexadecimal or base64 key."""
    if len(value) != _KEY_BYTES:
        with suppress(ValueError):
            return bytes.fromhex(value.decode())
        with suppress(ValueError):
            return b64decode(value.strip(), validate=True)
    return value


def _can_decrypt(sealed: Sealed, key: bytes) -> bool:
    if len(key) != _KEY_BYTES:
        return False
    for nonce, ciphertext in _find_ciphertexts(sealed.blob, len(sealed.plain)):
        with suppress(InvalidTag):
            # Vault writes the checksums twice from a map, so their order can differ.
            lines = AESGCM(key).decrypt(nonce, ciphertext, None).splitlines()
            return sorted(lines) == sorted(sealed.plain.splitlines())
    return False


def _find_ciphertexts(blob: bytes, length: int) -> Iterator[tuple[bytes, bytes]]:
    """Yield nonce and ciphertext from a BlobInfo of go-kms-wrapping, which newer releases nest in other messages.

    Protobuf field 1 holds the ciphertext. The nonce is either a prefix of field 1 or stored in field 2.
    """
    yield from (
        (payload[:_NONCE_BYTES], payload[_NONCE_BYTES:])
        for payload in _find_protobuf_fields(blob, 1, _NONCE_BYTES + length + _GCM_TAG_BYTES)
    )
    yield from itertools.product(
        _find_protobuf_fields(blob, 2, _NONCE_BYTES), _find_protobuf_fields(blob, 1, length + _GCM_TAG_BYTES)
    )


def _find_protobuf_fields(blob: bytes, number: int, length: int) -> list[bytes]:
    """Return every byte string that looks like the protobuf field with this number and length (below 2**14)."""
    tag = number << 3 | 2  # wire type 2: length-delimited
    varint = [length] if length <= _VARINT_LOW_BITS else [length & _VARINT_LOW_BITS | 0x80, length >> 7]
    head = bytes([tag, *varint])
    return [blob[match.end() : match.end() + length] for match in re.finditer(re.escape(head), blob)]


def _combine_shares(shares: Sequence[bytes]) -> bytes:
    """Reconstruct a key from Shamir shares over GF(2**8), or return b"" if the shares are malformed.

    The last byte of each share is its x coordinate. A single share is the key itself.
    """
    if len(shares) == 1:
        return shares[0][:_KEY_BYTES]
    if any(len(share) != _KEY_BYTES + 1 for share in shares):
        return b""
    xs = {share[-1] for share in shares}
    if not shares or len(xs) < len(shares):
        return b""
    # Lagrange interpolation at x = 0. In this field, addition and subtraction are both XOR.
    weights = [
        reduce(_gf_multiply, (_gf_multiply(x, _gf_invert(x ^ share[-1])) for x in xs - {share[-1]}))
        for share in shares
    ]
    columns = zip(*(share[:_KEY_BYTES] for share in shares), strict=True)
    return bytes(reduce(int.__xor__, map(_gf_multiply, column, weights, strict=False)) for column in columns)


def _gf_multiply(left: int, right: int) -> int:
    product = 0
    for bit in range(8):
        product ^= left * (right >> bit & 1)
        left = (left << 1) ^ (0x11B * (left >> 7))
    return product


def _gf_invert(number: int) -> int:
    return next(candidate for candidate in range(256) if _gf_multiply(number, candidate) == 1)
