"""Stored keys are tried on the checksums of a snapshot; tests/products/test_vault.py does it with a real Vault."""

import pytest
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from clusterspec.probes.recovery import unseal

KEY, OTHER, NONCE = bytes(range(32)), bytes(range(1, 33)), bytes(12)
META, STATE = b"a" * 64 + b"  meta.json\n", b"b" * 64 + b"  state.bin\n"


def sealed(encrypted):
    """A sample whose plain checksums are META and STATE. The ciphertext is field 1, after its nonce."""
    field = NONCE + AESGCM(KEY).encrypt(NONCE, encrypted, None)
    length = bytes([len(field) & 0x7F | 0x80, len(field) >> 7])
    return unseal.Sealed("shamir", 1, META + STATE, b"\x0a" + length + field)


def reasons(sample, key):
    return [each.reason for each in unseal.check_keys(sample, "Secret s", {"unseal-0": key.hex().encode()})]


@pytest.mark.parametrize("encrypted", [META + STATE, STATE + META], ids=["same order", "other order"])
def test_only_the_correct_unseal_key_decrypts_the_checksums_in_either_order(encrypted):
    assert reasons(sealed(encrypted), KEY) == []
    assert reasons(sealed(encrypted), OTHER) == ["UnsealKeyWrong"]


def test_mismatched_checksums_are_reported_as_a_wrong_unseal_key():
    assert reasons(sealed(META + META), KEY) == ["UnsealKeyWrong"]
