"""Read the platform's SealedSecrets and the Secrets that the controller decrypted from them."""

from collections.abc import Mapping

from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.secret_stores import sealed_secrets, secrets
from clusterspec.probes.secret_stores.sealed_secrets import SealedSecret
from clusterspec.probes.secret_stores.secrets import SecretDigests


def list_platform_secrets(api: Api) -> tuple[SealedSecret, ...]:
    """Return all SealedSecrets except those that test scenarios created."""
    return sealed_secrets.list_sealed_secrets(api, selector=NON_TEST_SELECTOR)


def read_unsealed(api: Api) -> Mapping[str, SecretDigests | None]:
    """Return the Secret of each SealedSecret by "NAMESPACE/NAME"; None where it does not exist."""
    return {
        f"{sealed.namespace}/{sealed.name}": secrets.read(api, sealed.namespace, sealed.name)
        for sealed in list_platform_secrets(api)
    }
