"""Layer 00: the sealing key pair, which survives a rebuild; compared by fingerprints."""

from __future__ import annotations

import pytest
from pytest_bdd import then

from clusterspec.probes.pki import certificates
from clusterspec.probes.pki.certificates import Pair
from clusterspec.steps.vocabulary.record import Recorder
from clusterspec.steps.wiring import CredentialFile


def sealing_pair(credential: CredentialFile) -> Pair:
    """Read the certificate and the private key."""
    return certificates.pair(credential("sealing_certificate"), credential("sealing_key"))


@pytest.fixture
def sealing_pair_before(credential: CredentialFile) -> Pair:
    """The key pair at the start of the scenario."""
    return sealing_pair(credential)


@then("layer 00 is unchanged")
def layer_00_is_unchanged(credential: CredentialFile, sealing_pair_before: Pair, record: Recorder) -> None:
    assert record("the sealing key pair", sealing_pair(credential)) == sealing_pair_before
