"""Query the seal and Raft state of the Vault servers, and define the types of the Vault fixtures."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Protocol

from pytest_bdd import given, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.shared import VAULT_NOT_UNSEALED, VAULT_SERVERS_DIFFER
from clusterspec.journeys.subjects import blaming_last_poll
from clusterspec.journeys.wiring import Wait
from clusterspec.probes.outcomes import NetworkFailure, TimedOut
from clusterspec.probes.secret_stores import vault
from clusterspec.probes.secret_stores.vault import Member, Peer, State, VaultClient
from clusterspec.probes.together import map_concurrently
from clusterspec.target.inventory import Inventory

VAULT = Ref("Vault", "", "")
VaultStates = Mapping[str, "Member | NetworkFailure"]
"""The state that each server reports, by its name."""


class VaultServers(Protocol):
    """Vault's servers. `names` holds the names of their pods and Services."""

    namespace: str
    names: tuple[str, ...]

    def client(self, name: str = ..., *, anonymous: bool = False) -> VaultClient:
        """Return a client of one server (default: any), with the administrator's token or without a token."""
        ...


class SealVault(Protocol):
    """Seals a server; it is unsealed after the scenario."""

    def __call__(self, name: str) -> None: ...


class ScratchKv(Protocol):
    """Temporary Vault secrets that are removed after the scenario. `mount` is the mount path of their KV engine."""

    mount: str

    def path(self, name: str) -> str:
        """Return the path of a secret in the engine."""
        ...

    def write(self, name: str, **values: str) -> int | NetworkFailure:
        """Write a new version of a secret; return its number once Vault has acknowledged it."""
        ...


class Password(Protocol):
    """A secret value. Converting it to a string gives only its name and fingerprint, so it is safe to print."""

    def reveal(self) -> str:
        """Return the value."""
        ...


class PasswordChange(Protocol):
    """A reversible change to one of the platform's passwords in Vault."""

    def current(self) -> Password: ...
    def make(self) -> Password:
        """Write a new password to Vault and return it."""
        ...

    def remove(self) -> None:
        """Undo the change by writing the previous password back."""
        ...


ChangePassword = Callable[[str, str, str, str, str], PasswordChange]
"""A factory with the arguments (Vault mount, Vault path, property, ExternalSecret namespace, ExternalSecret name)."""


@dataclass(frozen=True, slots=True)
class Cluster:
    """The state that each server reports, and the Raft peers that the active server lists."""

    members: VaultStates
    peers: tuple[Peer, ...] | NetworkFailure

    @property
    def active(self) -> tuple[Member, ...]:
        """The servers that report being active."""
        return tuple(
            member
            for member in self.members.values()
            if isinstance(member, Member) and member.state is State.ACTIVE
        )

    @property
    def voters(self) -> tuple[Peer, ...]:
        """Return the peers that vote."""
        return (
            () if isinstance(self.peers, NetworkFailure) else tuple(peer for peer in self.peers if peer.voter)
        )

    @property
    def leader(self) -> Member | None:
        """Return the one active server if the voters follow it, else None."""
        leading = [peer.address for peer in self.voters if peer.leader]
        agreed = len(self.active) == len(leading) == 1 and _is_server_address(self.active[0].name, leading[0])
        return self.active[0] if agreed else None

    def __str__(self) -> str:
        peers = self.peers if isinstance(self.peers, NetworkFailure) else ", ".join(map(str, self.peers))
        members = (
            str(member) if isinstance(member, Member) else f"{name}: {member}"
            for name, member in self.members.items()
        )
        return f"{', '.join(members)}; voters: {peers}"


def retry_on_timeout[T](send_request: Callable[[], T]) -> T:
    """Send a request and retry it once if it times out. This is for requests that are not already being polled.

    The timeout includes starting the program that connects to the node, which is slow on a busy workstation.
    """
    answer = send_request()
    return send_request() if isinstance(answer, TimedOut) else answer


def active_servers(servers: VaultServers) -> tuple[Member, ...]:
    """Return the servers that currently report being active, without waiting for an election."""
    clients = {name: servers.client(name, anonymous=True) for name in servers.names}
    states = map_concurrently(
        lambda name: retry_on_timeout(partial(vault.read_server_state, clients[name], name)), clients
    )
    return Cluster(states, ()).active


def read_server_states(servers: VaultServers) -> VaultStates:
    """Query all servers concurrently and return their states."""
    clients = {name: servers.client(name, anonymous=True) for name in servers.names}
    return map_concurrently(lambda name: vault.read_server_state(clients[name], name), clients)


def read_raft_cluster(servers: VaultServers) -> Cluster:
    """Return all server states and the Raft peer list, read from the active server or else from any server."""
    states = read_server_states(servers)
    active = [member.name for member in Cluster(states, ()).active]
    return Cluster(states, vault.list_peers(servers.client(*active[:1])))


def _is_server_address(name: str, address: str) -> bool:
    """Return whether a Raft address belongs to the named server, by comparing its first DNS label."""
    return address.partition(":")[0].partition(".")[0] == name


def find_not_unsealed(states: VaultStates) -> dict[str, str]:
    """Return the servers that do not report being unsealed, with their state or failure."""
    return {
        name: member.state.value if isinstance(member, Member) else str(member)
        for name, member in states.items()
        if not isinstance(member, Member) or not member.unsealed
    }


@given("all Vault servers are running and unsealed")
@then("all Vault servers are running and unsealed")
def all_are_unsealed(vault_servers: VaultServers, inventory: Inventory, eventually: Wait) -> None:
    with blaming(VAULT_SERVERS_DIFFER, VAULT):
        assert len(vault_servers.names) == inventory.vault.servers, (
            f"Vault has {len(vault_servers.names)} servers ({format_value(vault_servers.names)}); the "
            f"inventory expects {inventory.vault.servers}"
        )
    with blaming_last_poll(
        VAULT_NOT_UNSEALED,
        lambda states: Ref("Pod", vault_servers.namespace, next(iter(find_not_unsealed(states)), "")),
    ):
        eventually(
            lambda: read_server_states(vault_servers),
            lambda states: find_not_unsealed(states) == {},
            expected=f"{', '.join(vault_servers.names)} are unsealed",
            timeouts="vault",
        )
