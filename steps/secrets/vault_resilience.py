"""Steps that check that Vault stays available and loses no data when one server is killed or sealed."""

from dataclasses import dataclass, field

import pytest
from pytest_bdd import given, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.secrets import RAFT_DEGRADED, VAULT_SEAL_STATE_WRONG, VAULT_WRITE_FAILS
from clusterspec.journeys.rules.shared import VAULT_NOT_UNSEALED
from clusterspec.journeys.shared.names import TimeoutsByName
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.vault import (
    VAULT,
    ScratchKv,
    SealVault,
    VaultServers,
    VaultStates,
    find_not_unsealed,
    read_raft_cluster,
    read_server_states,
)
from clusterspec.journeys.wiring import KillPod, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.digests import short_sha256
from clusterspec.probes.kubernetes import Api, Pod
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.secret_stores import vault
from clusterspec.probes.secret_stores.vault import KvSecret, Member, State, VaultClient
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import Inventory

scenarios("secrets/vault_resilience.feature")

KEY = "text"
INITIAL_SECRET_COUNT = 5
"""How many secrets are written before the leader is killed."""


@dataclass(slots=True)
class Writer:
    """Writes secrets, and records which of them Vault has acknowledged."""

    scratch_kv: ScratchKv
    servers: VaultServers
    acknowledged: list[str] = field(default_factory=list[str])
    written: int = 0

    def write(self) -> bool:
        """Write one more secret; return whether Vault acknowledged it."""
        self.written += 1
        name = f"note-{self.written}"
        acknowledged = self.scratch_kv.write(name, **{KEY: name}) == 1
        if acknowledged:
            self.acknowledged.append(name)
        return acknowledged

    def missing(self) -> list[str]:
        """Return the acknowledged secrets that are missing or changed on the leader, or all if there is no leader."""
        leader = read_raft_cluster(self.servers).leader
        client = self.servers.client(leader.name) if leader else None
        return [name for name in self.acknowledged if client is None or not self._exists(client, name)]

    def _exists(self, client: VaultClient, name: str) -> bool:
        secret = vault.read_secret(client, self.scratch_kv.mount, self.scratch_kv.path(name))
        return secret == KvSecret(1, {KEY: short_sha256(name)})


@dataclass(frozen=True, slots=True)
class StateBeforeFault:
    """The pod of the Vault server to kill or seal, and the Raft leader just before that fault."""

    pod: Pod
    leader: Member


@pytest.fixture
def writer(scratch_kv: ScratchKv, administered_vault: VaultServers) -> Writer:
    """A writer for the scenario's temporary Vault secrets."""
    return Writer(scratch_kv, administered_vault)


@dataclass(frozen=True, slots=True)
class Pods:
    """The pods of Vault's servers."""

    api: Api
    servers: VaultServers
    eventually: Wait

    def choose(self, *, leads: bool) -> StateBeforeFault:
        """Select the leader if `leads` is true, otherwise the first standby. Wait for any election to finish."""
        with blaming(RAFT_DEGRADED, VAULT):
            leader = self.eventually(
                lambda: read_raft_cluster(self.servers).leader,
                lambda member: member is not None,
                expected="Vault has a leader",
                timeouts="vault",
            )
            assert leader is not None
        name = next(server for server in self.servers.names if (server == leader.name) is leads)
        return StateBeforeFault(self.pod(name), leader)

    def pod(self, name: str) -> Pod:
        """Return a server's pod as it is now."""
        for pod in kubernetes.pods(self.api, self.servers.namespace):
            if pod.name == name:
                return pod
        raise CannotObserve(f"the pod {name}", self.api.vantage.name, "it does not exist")


@pytest.fixture
def vault_pods(api: Api, administered_vault: VaultServers, eventually: Wait) -> Pods:
    """The pods of Vault's servers."""
    return Pods(api, administered_vault, eventually)


@given("the Vault leader accepts writes")
def leader_accepts_writes(administered_vault: VaultServers, eventually: Wait, writer: Writer) -> None:
    with blaming(RAFT_DEGRADED, VAULT):
        eventually(
            lambda: (writer.write(), read_raft_cluster(administered_vault)),
            lambda state: state[0] and state[1].leader is not None,
            expected="Vault has a leader that accepts a write",
            timeouts="vault",
        )


@given("several secrets are written to Vault")
def write_some(eventually: Wait, writer: Writer) -> None:
    # A standby server forwards writes, and may learn of a new leader later than the others.
    with blaming(VAULT_WRITE_FAILS, VAULT):
        eventually(
            writer.write,
            lambda acknowledged: acknowledged and len(writer.acknowledged) >= INITIAL_SECRET_COUNT,
            expected=f"{INITIAL_SECRET_COUNT} secrets are acknowledged",
            timeouts="vault",
        )


@when("the leader's pod is killed between writes", target_fixture="disturbed")
def kill_leader(vault_pods: Pods, kill_pod: KillPod, writer: Writer) -> StateBeforeFault:
    kill_pod((disturbed := vault_pods.choose(leads=True)).pod.namespace, disturbed.pod.name)
    writer.write()
    return disturbed


@when("the pod of a standby server is killed", target_fixture="disturbed")
def kill_standby(vault_pods: Pods, kill_pod: KillPod) -> StateBeforeFault:
    disturbed = vault_pods.choose(leads=False)
    kill_pod(disturbed.pod.namespace, disturbed.pod.name)
    return disturbed


@when("an administrator seals the leader", target_fixture="disturbed")
def seal_leader(vault_pods: Pods, seal_vault: SealVault) -> StateBeforeFault:
    disturbed = vault_pods.choose(leads=True)
    seal_vault(disturbed.pod.name)
    return disturbed


@when("its pod is killed")
def kill_it(kill_pod: KillPod, disturbed: StateBeforeFault) -> None:
    kill_pod(disturbed.pod.namespace, disturbed.pod.name)


@then("another leader accepts writes in time")
def elected_anew(
    administered_vault: VaultServers,
    eventually: Wait,
    disturbed: StateBeforeFault,
    writer: Writer,
    timeouts: TimeoutsByName,
) -> None:
    with blaming(RAFT_DEGRADED, VAULT):
        eventually(
            lambda: (writer.write(), read_raft_cluster(administered_vault)),
            lambda state: state[0] and state[1].leader not in (None, disturbed.leader),
            expected=f"a leader other than {disturbed.leader} accepts a write",
            timeouts=Timeouts(within=timeouts["vault_leader_lost"].within, every=0.25),
        )


@then("every acknowledged secret still exists")
def nothing_is_lost(eventually: Wait, writer: Writer, record: Recorder) -> None:
    record("the acknowledged secrets", f"{len(writer.acknowledged)} of {writer.written}")
    # Retrying is safe: it tolerates a slow response, but a lost secret stays lost.
    with blaming(VAULT_WRITE_FAILS, VAULT):
        eventually(
            writer.missing,
            lambda lost: lost == [],
            expected="the Vault leader has every secret that was written successfully",
            timeouts="vault",
        )


@then("all servers are unsealed voters again")
def all_vote_again(administered_vault: VaultServers, inventory: Inventory, eventually: Wait) -> None:
    count = inventory.vault.servers
    with blaming(RAFT_DEGRADED, VAULT):
        eventually(
            lambda: read_raft_cluster(administered_vault),
            lambda raft: len(raft.voters) == count and find_not_unsealed(raft.members) == {},
            expected=f"{count} voters, all unsealed",
            timeouts="vault",
        )


@then("its replacement is Ready and unsealed")
def unseals_itself(
    vault_pods: Pods, administered_vault: VaultServers, eventually: Wait, disturbed: StateBeforeFault
) -> None:
    with blaming(VAULT_NOT_UNSEALED, Ref("Pod", disturbed.pod.namespace, disturbed.pod.name)):
        eventually(
            lambda: (
                vault_pods.pod(disturbed.pod.name),
                read_server_states(administered_vault)[disturbed.pod.name],
            ),
            lambda state: _is_unsealed_replacement(*state, old_pod=disturbed.pod),
            expected=f"pod {disturbed.pod.name} is recreated, Ready and unsealed",
            timeouts="vault",
        )


def _is_unsealed_replacement(pod: Pod, server: object, *, old_pod: Pod) -> bool:
    is_new = pod.started not in (None, old_pod.started)
    return is_new and pod.ready and isinstance(server, Member) and server.unsealed


@then("that server is sealed or no longer the leader, and no other server is sealed")
def only_it_is_sealed(
    administered_vault: VaultServers, eventually: Wait, disturbed: StateBeforeFault
) -> None:
    with blaming(VAULT_SEAL_STATE_WRONG, VAULT):
        eventually(
            lambda: read_server_states(administered_vault),
            lambda server_states: is_only_leader_sealed(server_states, disturbed.leader),
            expected=f"{disturbed.pod.name} is sealed or no longer the leader, and no other server is sealed",
            timeouts="vault",
        )


def is_only_leader_sealed(server_states: VaultStates, leader: Member) -> bool:
    """Return whether no server but the former leader is sealed. The bank-vaults sidecar may unseal it within 5 s."""
    member = server_states[leader.name]
    unsealed_again = isinstance(member, Member) and member.unsealed and member != leader
    return find_not_unsealed(server_states) == ({} if unsealed_again else {leader.name: State.SEALED.value})
