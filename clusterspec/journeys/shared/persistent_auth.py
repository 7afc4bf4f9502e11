"""Shared steps that check that a rebuild leaves layer 00 and other persistent Terraform states unchanged.

Keys and states are compared by fingerprint.
"""

from collections.abc import Mapping
from dataclasses import dataclass

import pytest
from pytest_bdd import then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import NONE_EXISTS, PERSISTENT_LAYER_CHANGED
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.wiring import CredentialFile, Provider
from clusterspec.probes.pki import certificates
from clusterspec.probes.pki.certificates import Pair
from clusterspec.target.inventory import Inventory
from clusterspec.target.inventory.views import to_plain_inventory

LAYER_00 = Ref("Layer", "", "00")
_MISSING_CREDENTIALS_ADVICE = (
    "Set credentials.sealing_certificate and credentials.sealing_key in the inventory."
)


def _has_layer_00(inventory: Inventory) -> bool:
    """Return whether the cluster is required to have a layer 00.

    It is optional only if the user rebuilds the cluster with custom commands (`rebuild.destroy` is set) and
    platform-specific checks (`inventory.conventions`) are off.
    """
    rebuild = to_plain_inventory(inventory).rebuild
    return inventory.conventions or rebuild is None or not rebuild.destroy


def read_sealing_pair(credential: CredentialFile) -> Pair:
    """Read the certificate and the private key."""
    return certificates.read_key_pair(credential("sealing_certificate"), credential("sealing_key"))


@pytest.fixture
def sealing_pair_before(credential: CredentialFile) -> Pair:
    """The key pair at the start of the scenario."""
    return read_sealing_pair(credential)


@dataclass(frozen=True, slots=True)
class Layer00:
    """The data that survives a rebuild.

    `pair` is the sealing key pair, or None if the inventory has none. `states` holds the fingerprint of each
    persistent layer's state, by layer name.
    """

    pair: Pair | None
    states: Mapping[str, str]

    def __str__(self) -> str:
        states = (f"the state of {name}: {fingerprint}" for name, fingerprint in self.states.items())
        return (
            "; ".join([*([str(self.pair)] if self.pair else []), *states])
            or "no sealing key pair and no persistent state"
        )


def _read_layer_00(inventory: Inventory, credential: CredentialFile, provider: Provider) -> Layer00:
    has_pair = {"sealing_certificate", "sealing_key"} <= set(inventory.credentials)
    return Layer00(read_sealing_pair(credential) if has_pair else None, provider.persistent())


@pytest.fixture
def layer_00_before(inventory: Inventory, credential: CredentialFile, provider: Provider) -> Layer00:
    """Layer 00 at the start of the scenario."""
    return _read_layer_00(inventory, credential, provider)


@then("layer 00 is unchanged")
def layer_00_is_unchanged(
    inventory: Inventory,
    credential: CredentialFile,
    provider: Provider,
    layer_00_before: Layer00,
    record: Recorder,
) -> None:
    with blaming(NONE_EXISTS, LAYER_00, _MISSING_CREDENTIALS_ADVICE):
        assert layer_00_before.pair or layer_00_before.states or not _has_layer_00(inventory), (
            f"layer 00 has {layer_00_before}"
        )
    with blaming(PERSISTENT_LAYER_CHANGED, LAYER_00):
        current = record("layer 00", _read_layer_00(inventory, credential, provider))
        assert current == layer_00_before, (
            f"the persistent Terraform layer 00 changed; it now has {current}; before, it had {layer_00_before}"
        )
