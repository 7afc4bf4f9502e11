"""Fixtures that create test ExternalSecrets and find the ClusterSecretStore for Vault."""

from dataclasses import dataclass

import pytest

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import NONE_EXISTS
from clusterspec.journeys.shared.vault import ScratchKv
from clusterspec.journeys.wiring import Scratch
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.secret_stores import external_secrets
from clusterspec.probes.secret_stores.external_secrets import Store

REFRESH_INTERVAL = "2s"
"""The refresh interval of the ExternalSecrets."""


@dataclass(frozen=True, slots=True)
class VaultExternalSecrets:
    """Creates ExternalSecrets in the namespace `scratch` for the temporary Vault secrets in `scratch_kv`.

    `version` is the External Secrets API version that the cluster serves.
    """

    scratch: Scratch
    scratch_kv: ScratchKv
    store: Store
    version: str

    def create(self, name: str) -> None:
        """Create an ExternalSecret that copies the secret of the same name."""
        template_values = {
            "name": name,
            "version": self.version,
            "store": self.store,
            "refresh": REFRESH_INTERVAL,
        }
        self.scratch.apply("external_secret.yaml", path=self.scratch_kv.path(name), **template_values)


@pytest.fixture
def vault_store(api: Api, scratch_kv: ScratchKv) -> Store:
    """The ClusterSecretStore for the Vault KV engine that holds the test secrets."""
    expected = ("ClusterSecretStore", "vault", scratch_kv.mount)
    stores = [
        store
        for store in external_secrets.list_stores(api)
        if (store.kind, store.provider, store.mount) == expected
    ]
    advice = "Create a ClusterSecretStore for this Vault secrets engine, or correct the engine's name in the inventory."
    with blaming(NONE_EXISTS, Ref("ClusterSecretStore", "", ""), advice):
        assert stores, f"no ClusterSecretStore reads Vault's engine {scratch_kv.mount}/"
    return stores[0]


@pytest.fixture
def from_vault(api: Api, scratch: Scratch, scratch_kv: ScratchKv, vault_store: Store) -> VaultExternalSecrets:
    """Creates ExternalSecrets in the scenario's namespace."""
    return VaultExternalSecrets(scratch, scratch_kv, vault_store, external_secrets.get_api_version(api))
