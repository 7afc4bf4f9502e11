"""Steps that check that the cluster decrypts SealedSecrets with the layer 00 key pair and no other."""

from collections.abc import Callable, Mapping

import pytest
from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import describe_mismatch, format_value
from clusterspec.journeys.rules.secrets import (
    SEALED_SECRET_NOT_SYNCED,
    SEALING_KEY_DIFFERS,
    WRONG_SEAL_NOT_REFUSED,
)
from clusterspec.journeys.rules.shared import NONE_EXISTS
from clusterspec.journeys.shared import sealed
from clusterspec.journeys.shared.record import Recorder, RequireSome, require_any
from clusterspec.journeys.subjects import blaming_last_poll
from clusterspec.journeys.wiring import CredentialFile, Scratch, Wait
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR
from clusterspec.probes.digests import short_sha256
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.pki.certificates import Pair
from clusterspec.probes.secret_stores import sealed_secrets, secrets
from clusterspec.probes.secret_stores.sealed_secrets import SealedSecret
from clusterspec.probes.secret_stores.secrets import SecretDigests
from clusterspec.target.inventory import Inventory

scenarios("secrets/sealed_secrets.feature")

NAME, OTHER, KEY = "sealed", "another-name", "value"
VALUE = b"what was sealed"
ApplySealedSecret = Callable[[bytes, str], None]


@pytest.fixture
def apply(scratch: Scratch) -> ApplySealedSecret:
    """Return a function `apply(certificate, name)` that seals the test value and creates a SealedSecret from it.

    The value is sealed for a Secret called `name`, but the object is always called `NAME`. Passing any other name
    therefore produces a SealedSecret that must fail to decrypt.
    """

    def apply_sealed_value(certificate: bytes, name: str) -> None:
        value = sealed_secrets.seal(certificate, scratch.namespace, name, VALUE)
        scratch.apply("sealed_secret.yaml", name=NAME, sealed=value)

    return apply_sealed_value


@pytest.fixture
def layer_00(credential: CredentialFile) -> bytes:
    """The sealing certificate of layer 00 (PEM)."""
    return credential("sealing_certificate").read_bytes()


@pytest.fixture
def controller_namespace(inventory: Inventory) -> str:
    """The namespace of the sealed-secrets controller and its keys."""
    return inventory.services["sealed-secrets"].namespace


@given("`secret-tool` reads the private key of layer 00 from the keyring")
def keyring_has_the_key(sealing_pair_before: Pair, record: Recorder) -> None:
    record("the key pair from the keyring", sealing_pair_before)


@then("the sealed-secrets controller holds the certificate and private key of layer 00")
def cluster_has_the_pair(
    api: Api, controller_namespace: str, sealing_pair_before: Pair, record: Recorder
) -> None:
    controller_keys = record(
        "the keys of the controller", sealed_secrets.list_key_pairs(api, controller_namespace)
    )
    private_keys_by_serial = {key.certificate.serial: key.private for key in controller_keys}
    with blaming(SEALING_KEY_DIFFERS, Ref("Namespace", "", controller_namespace)):
        assert (
            private_keys_by_serial.get(sealing_pair_before.certificate.serial) == sealing_pair_before.private
        ), (
            "the controller does not hold the layer 00 private key for certificate "
            f"{sealing_pair_before.certificate.serial}; its certificates are "
            f"{format_value(list(private_keys_by_serial))}"
        )


@then("the sealed-secrets controller serves the certificate of layer 00")
def serves_the_certificate(
    api: Api, controller_namespace: str, sealing_pair_before: Pair, record: Recorder
) -> None:
    certificate = record(
        "the served certificate", sealed_secrets.fetch_certificate(api, controller_namespace)
    )
    with blaming(SEALING_KEY_DIFFERS, Ref("Namespace", "", controller_namespace)):
        assert certificate.serial == sealing_pair_before.certificate.serial, (
            f"the served certificate has the serial number {certificate.serial}; "
            f"the sealing certificate has {sealing_pair_before.certificate.serial}"
        )


@then("every SealedSecret is Synced")
def all_are_decrypted(api: Api, eventually: Wait, some: RequireSome) -> None:
    some("SealedSecret", sealed.list_platform_secrets(api))
    with blaming_last_poll(
        SEALED_SECRET_NOT_SYNCED,
        lambda resources: subjects.first_object_ref(
            "SealedSecret", (secret for secret in resources if not secret.decrypted)
        ),
    ):
        eventually(
            lambda: sealed.list_platform_secrets(api),
            lambda resources: bool(resources) and all(secret.decrypted for secret in resources),
            expected="at least one SealedSecret exists, and all are Synced",
            timeouts="sealed_secret",
        )


@then("each of their Secrets has the sealed keys", target_fixture="further_keys")
def secrets_have_the_keys(api: Api, record: Recorder) -> Mapping[str, frozenset[str]]:
    """Return the keys that a template or another writer has added, by Secret."""
    sealed_keys, actual_keys = _read_keys(api, record)
    with blaming(
        SEALED_SECRET_NOT_SYNCED,
        subjects.first_name_ref(
            "SealedSecret",
            (
                name
                for name in sealed_keys
                if name not in actual_keys or sealed_keys[name] - actual_keys[name]
            ),
        ),
    ):
        assert (
            present := {name: keys & sealed_keys[name] for name, keys in actual_keys.items()}
        ) == require_any("SealedSecret", sealed_keys), describe_mismatch(
            "sealed keys present in each Secret", present, sealed_keys
        )
    return {name: keys - sealed_keys[name] for name, keys in actual_keys.items() if keys - sealed_keys[name]}


def _read_keys(
    api: Api, record: Recorder
) -> tuple[Mapping[str, frozenset[str]], Mapping[str, frozenset[str]]]:
    """Return the data keys of each SealedSecret and of each resulting Secret, both keyed by "NAMESPACE/NAME"."""
    sealed_keys = {
        f"{secret.namespace}/{secret.name}": secret.keys for secret in sealed.list_platform_secrets(api)
    }
    unsealed_secrets = record("the Secrets of all SealedSecrets", sealed.read_unsealed(api))
    return sealed_keys, {
        name: frozenset(secret.digests) for name, secret in unsealed_secrets.items() if secret
    }


@then("on the reference platform, none of these Secrets has any other key")
def secrets_have_no_other_key(further_keys: Mapping[str, frozenset[str]], inventory: Inventory) -> None:
    if inventory.conventions:
        with blaming(SEALED_SECRET_NOT_SYNCED, subjects.first_name_ref("SealedSecret", further_keys)):
            assert further_keys == {}, f"Secrets have keys that were not sealed: {format_value(further_keys)}"


@when("a value is sealed with the layer 00 certificate")
def seal_with_layer_00(apply: ApplySealedSecret, layer_00: bytes) -> None:
    apply(layer_00, NAME)


@when("a value is sealed with another certificate")
def seal_with_another(apply: ApplySealedSecret, strange_certificate: bytes) -> None:
    apply(strange_certificate, NAME)


@when("a value that was sealed for another name is applied")
def seal_for_another_name(apply: ApplySealedSecret, layer_00: bytes) -> None:
    apply(layer_00, OTHER)


@then("its Secret contains that value")
def is_decrypted(api: Api, scratch: Scratch, eventually: Wait) -> None:
    with blaming(SEALED_SECRET_NOT_SYNCED, Ref("SealedSecret", scratch.namespace, NAME)):
        eventually(
            lambda: (_get_test_secret(api, scratch), secrets.read(api, scratch.namespace, NAME)),
            lambda state: (
                state[0].decrypted and state[1] is not None and state[1].digests == {KEY: short_sha256(VALUE)}
            ),
            expected="the SealedSecret is Synced, and its Secret contains the sealed value",
            timeouts="sealed_secret",
        )


@then(parsers.parse('the SealedSecret is not Synced, with the message "{reason}"'))
def is_not_decrypted(api: Api, scratch: Scratch, eventually: Wait, reason: str) -> None:
    with blaming(WRONG_SEAL_NOT_REFUSED, Ref("SealedSecret", scratch.namespace, NAME)):
        eventually(
            lambda: _get_test_secret(api, scratch),
            lambda sealed_secret: (
                not sealed_secret.decrypted and sealed_secret.undecryptable and reason in sealed_secret.reason
            ),
            expected=f"the SealedSecret is not Synced: {reason}",
            timeouts="sealed_secret",
        )


@then("its Secret does not exist")
def no_secret(api: Api, scratch: Scratch) -> None:
    with blaming(WRONG_SEAL_NOT_REFUSED, Ref("SealedSecret", scratch.namespace, NAME)):
        assert secrets.read(api, scratch.namespace, NAME) is None, (
            "a Secret was created from a SealedSecret that should not be decryptable"
        )


def _get_test_secret(api: Api, scratch: Scratch) -> SealedSecret:
    resources = sealed_secrets.list_sealed_secrets(api, scratch.namespace)
    with blaming(
        NONE_EXISTS,
        Ref("SealedSecret", scratch.namespace, NAME),
        "Find out which controller or user deleted the test SealedSecret or added another one.",
    ):
        names = [secret.name for secret in resources]
        assert names == [NAME], (
            f"the test namespace has the SealedSecrets {format_value(names)}; expected only {NAME}"
        )
    return resources[0]


@then("every Secret of a SealedSecret has the values that the layer 00 key decrypts")
def sealed_values_are_kept(api: Api, credential: CredentialFile, record: Recorder) -> None:
    sealed_keys = sealed_secrets.decrypt_to_digests(
        api, credential("sealing_key").read_bytes(), NON_TEST_SELECTOR
    )
    changed = _find_changes_by_secret(
        record("the Secrets of all SealedSecrets", sealed.read_unsealed(api)), sealed_keys
    )
    with blaming(
        SEALED_SECRET_NOT_SYNCED, subjects.first_name_ref("SealedSecret", filter(changed.get, changed))
    ):
        assert changed == dict.fromkeys(sealed_keys, ()), describe_mismatch(
            "keys whose values differ from the sealed values", changed, dict.fromkeys(sealed_keys, ())
        )


def _find_changes_by_secret(
    unsealed: Mapping[str, SecretDigests | None], sealed_keys: Mapping[str, Mapping[str, str]]
) -> dict[str, tuple[str, ...]]:
    return {
        name: _find_changed_keys(unsealed.get(name), digests)
        for name, digests in require_any("SealedSecret", sealed_keys).items()
    }


def _find_changed_keys(secret: SecretDigests | None, sealed_digests: Mapping[str, str]) -> tuple[str, ...]:
    digests = secret.digests if secret else {}
    return tuple(key for key, sealed_digest in sealed_digests.items() if digests.get(key) != sealed_digest)
