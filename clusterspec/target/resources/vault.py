"""Provides administrator and anonymous clients for Vault's servers, and seals servers temporarily.

Clients run on a node and trust only the internal CA. They reach each server through its own Service, using a hostname
that its certificate covers.
"""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.network.pinned import Pinned
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.pki import internal_ca
from clusterspec.probes.secret_stores import vault
from clusterspec.probes.secret_stores.vault import VaultClient
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory
from clusterspec.target.resources.base import NamedResourceFactory
from clusterspec.target.resources.run import RunIdentity

CREDENTIAL = "vault-root"
_HEADLESS_CLUSTER_IP = "None"


@dataclass(frozen=True, slots=True)
class VaultServers:
    """The servers of one Vault cluster.

    Attributes:
        place: The node from which clients connect.
        workload: The name of the StatefulSet and of the shared Service, and the prefix of each server's name.
        engine: The mount path of the KV secrets engine.
        names: The server names, which are used for both pods and Services.
        roots: The file that holds the internal CA certificates.
        token: The file that holds the administrator's token, or None.
    """

    api: Api
    place: Vantage
    namespace: str
    workload: str
    engine: str
    names: tuple[str, ...]
    roots: Path
    token: Path | None

    def client(self, name: str | None = None, *, anonymous: bool = False) -> VaultClient:
        """Return a client for the named server, or by default for the Service that all servers share.

        Raises CannotObserve if there is neither a Service nor a pod of this name.
        """
        name = name or self.workload
        return self.client_at(self._resolve_address(name), name, anonymous=anonymous)

    def client_at(self, address: str, name: str | None = None, *, anonymous: bool = False) -> VaultClient:
        """Return a client that connects to an IP address, using the hostname of server `name` or the shared Service."""
        url = f"https://{name or self.workload}.{self.namespace}.svc:{vault.PORT}"
        return VaultClient(Pinned(self.place, address), url, self.roots, None if anonymous else self.token)

    def _resolve_address(self, name: str) -> str:
        service = kubernetes.service(self.api, self.namespace, name)
        if service and service.cluster_ip not in {"", _HEADLESS_CLUSTER_IP}:
            return service.cluster_ip
        pods = kubernetes.pods(self.api, self.namespace)
        pod_ip = next((pod.ip for pod in pods if pod.name == name and pod.ip), "")
        if not pod_ip:
            reason = f"there is neither a Service with an address nor a pod {self.namespace}/{name}"
            raise CannotObserve(f"Vault's server {name}", self.api.vantage.name, reason)
        return pod_ip


def servers(inventory: Inventory, api: Api, place: Vantage, token: Path | None, folder: Path) -> VaultServers:
    """Discover Vault's servers. Raises CannotObserve if Vault is not installed.

    Vault clients connect from the node `place`. `token` is the file that holds the administrator's token, if any. The
    internal CA certificates are written to `folder`.
    """
    namespace, vault_config = inventory.services["vault"].namespace, inventory.vault
    ca_namespace = inventory.services["cert-manager"].namespace
    workload = kubernetes.statefulset(api, namespace, vault_config.workload)
    if workload is None:
        raise CannotObserve(
            "Vault", api.vantage.name, f"there is no StatefulSet {namespace}/{vault_config.workload}"
        )
    roots = folder / "internal-ca.pem"
    roots.write_bytes(internal_ca.read_ca_pem(api, ca_namespace, inventory.internal_ca.issuer))
    names = tuple(f"{vault_config.workload}-{number}" for number in range(workload.desired))
    return VaultServers(
        api, place, namespace, vault_config.workload, vault_config.engine, names, roots, token
    )


class VaultSealer(NamedResourceFactory[None]):
    """Seals servers. Afterwards, a server that is still sealed is restarted and unseals itself."""

    gone = "sealed servers are restarted"

    def __init__(self, servers: VaultServers, kill: Callable[[str, str], None], run: RunIdentity) -> None:
        """`kill` is a function that deletes a pod, given its namespace and name."""
        super().__init__(run)
        self._servers, self._kill = servers, kill

    def make(self, name: str) -> None:
        """Seal a server. Raises CannotObserve."""
        self._note(name)
        response = vault.try_call(self._servers.client(name), lambda client: client.sys.seal())
        if isinstance(response, NetworkFailure):
            raise CannotObserve(f"the sealing of {name}", self._servers.place.name, str(response))

    def _take_away(self, name: str) -> None:
        """Restart a server's pod unless the server reports that it is unsealed."""
        member = vault.read_server_state(self._servers.client(name), name)
        if not isinstance(member, vault.Member) or not member.unsealed:
            self._kill(self._servers.namespace, name)
