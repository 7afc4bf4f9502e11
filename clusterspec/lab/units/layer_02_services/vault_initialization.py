"""Initialize Vault's three Raft peers. On the platform, its operator does this.

The peers do not join by themselves (no `retry_join`): on a new cluster, a server that looks for others before the
first one is initialized would create a second cluster, or crash. This unit initializes the first server, and then
calls the others' API to join it. It stores the root token in a Secret of the cluster, and nowhere else.
"""

from dataclasses import dataclass
from typing import Any

from clusterspec.lab.units import credentials
from clusterspec.lab.units.layer_02_services import vault_api
from clusterspec.lab.units.layer_02_services.vault_api import (
    REPLICAS,
    ROOT_TOKEN,
    UNSEAL_KEYS_SECRET,
    Refused,
)
from clusterspec.probes.kubernetes import workloads
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
from clusterspec.target.secret import Secret
lazy from clusterspec.lab.lab import Lab

STABILIZATION_TIME = "1s"
"""How long a server must be stable before it becomes a voter. The default is 10 s."""
_INIT_TIMEOUT = 90.0
"""The timeout of an initialization in seconds."""


@dataclass(frozen=True, slots=True)
class Replica:
    """The state of a server, which it reports without authentication."""

    name: str
    initialized: bool
    sealed: bool


def advance_initialization(lab: Lab) -> tuple[str, ...]:
    """Continue the initialization as far as possible, and return what is missing."""
    # The cluster DNS would cache an NXDOMAIN for Services that Flux has not applied yet.
    if not workloads(lab.api(), vault_api.namespace(lab)):
        return ("Flux has not applied Vault yet",)
    try:
        return form_raft_cluster(lab, tuple(_read_replica(lab, name) for name in REPLICAS))
    except Refused as refusal:
        return (str(refusal),)


def _read_replica(lab: Lab, name: str) -> Replica:
    response = vault_api.connect(lab, name).get("sys/seal-status") or {}
    return Replica(
        name, initialized=bool(response.get("initialized")), sealed=bool(response.get("sealed", True))
    )


def form_raft_cluster(lab: Lab, replicas: tuple[Replica, ...]) -> tuple[str, ...]:
    """Initialize the first server if needed, join the others, and return why there are not three voters yet.

    Raises CannotObserve or Refused if a Vault request fails.
    """
    namespace = vault_api.namespace(lab)
    if not any(replica.initialized for replica in replicas):
        _initialize(lab, replicas[0].name)
        return ("the first replica was initialized just now",)
    leader = next((replica.name for replica in replicas if replica.initialized and not replica.sealed), None)
    if leader is None:
        return ("no replica is unsealed",)
    vault = vault_api.connect_as_root(lab)
    _shorten_stabilization(vault)
    for replica in replicas:
        if not replica.initialized:
            body = {
                "leader_api_addr": vault_api.internal_url(namespace, leader),
                "leader_ca_cert": vault.roots.read_text(),
                "retry": False,
            }
            vault_api.connect(lab, replica.name).send("POST", "sys/storage/raft/join", body)
    sealed = tuple(
        f"{replica.name} is sealed" for replica in replicas if replica.initialized and replica.sealed
    )
    return sealed or describe_non_voters(vault.get("sys/storage/raft/configuration") or {})


def describe_non_voters(configuration: dict[str, Any]) -> tuple[str, ...]:
    """Return the reason for each server that does not vote, given the response of sys/storage/raft/configuration."""
    servers = configuration.get("data", {}).get("config", {}).get("servers", ())
    voters = {server["node_id"] for server in servers if server.get("voter")}
    return tuple(f"{name} does not vote yet" for name in REPLICAS if name not in voters)


def _initialize(lab: Lab, name: str) -> None:
    # The servers unseal themselves (auto-unseal); the recovery keys are for a lost root token.
    # The root token is only in this response, and is lost if the request times out.
    response = vault_api.connect(lab, name).send(
        "PUT", "sys/init", {"recovery_shares": 1, "recovery_threshold": 1}, timeout=_INIT_TIMEOUT
    )
    values = {
        ROOT_TOKEN: Secret(ROOT_TOKEN, response["root_token"]),
        "recovery-key": Secret("recovery-key", response["recovery_keys_base64"][0]),
    }
    credentials.add(lab, UNSEAL_KEYS_SECRET, vault_api.namespace(lab), values)


def _shorten_stabilization(vault: vault_api.Vault) -> None:
    path = "sys/storage/raft/autopilot/configuration"
    autopilot = (vault.get(path) or {}).get("data", {})
    if autopilot.get("server_stabilization_time") != STABILIZATION_TIME:
        vault.send("POST", path, {"server_stabilization_time": STABILIZATION_TIME})


UNIT: Unit[Lab] = Unit(
    name="vault_initialization",
    layer=Layer.SERVICES,
    needs=("vault_certificate", "storage"),
    gate=Gate(
        observe=advance_initialization,
        expected="three Vault servers are unsealed and are Raft voters",
        timeouts="workload",
    ),
)
