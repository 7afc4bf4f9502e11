"""The seal status of a Vault server, requested through the Kubernetes API."""

from dataclasses import dataclass

from clusterspec.core.jsonobjects import parse_json_object
from clusterspec.probes.cluster.kubeapi import Api, format_api_error
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.secret_stores.vault import PORT, VaultRefused


@dataclass(frozen=True, slots=True)
class SealStatus:
    """The seal status that a server reports."""

    sealed: bool

    def __str__(self) -> str:
        return "sealed" if self.sealed else "unsealed"


def read_status(api: Api, namespace: str, pod: str) -> SealStatus | NetworkFailure:
    """Return the seal status of the server in a pod. The API proxy checks no certificate and sends no token."""
    path = f"/api/v1/namespaces/{namespace}/pods/https:{pod}:{PORT}/proxy/v1/sys/seal-status"
    reply = api.request("GET", path, what=f"the seal status of {namespace}/{pod}")
    if isinstance(reply, NetworkFailure):
        return reply
    sealed = (parse_json_object(reply.data) or {}).get("sealed")
    return (
        SealStatus(sealed)
        if isinstance(sealed, bool)
        else VaultRefused(reply.status, format_api_error(reply))
    )
