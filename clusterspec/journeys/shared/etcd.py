"""Query the status and the member list of etcd from the workstation, directly or through talosctl."""

from pathlib import Path
from urllib.parse import urlsplit

import pytest

from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.wiring import CredentialFile
from clusterspec.probes.cluster import etcd
from clusterspec.probes.cluster.etcd import Certificates, Member, Status
from clusterspec.probes.nodes import talos
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory

ETCD = Ref("etcd", "", "")
EtcdStates = dict[str, "Status | NetworkFailure"]
"""The status of each member, by the name of its control-plane node."""
EtcdCredentials = Certificates | Path | None
"""The credentials for querying etcd.

This is normally a client certificate. Talos does not export one, so there it is the path of the talosconfig file, or
None for the default file.
"""


@pytest.fixture
def etcd_certificates(
    inventory: Inventory, credential: CredentialFile, talosconfig: Path | None
) -> EtcdCredentials:
    """The client certificate of the inventory, or talosctl's configuration."""
    files = [credential(name) for name in inventory.etcd_credentials]
    return Certificates(*files) if files else talosconfig


def read_states(workstation: Vantage, inventory: Inventory, access: EtcdCredentials) -> EtcdStates:
    """Query the status of all etcd members concurrently."""
    address_by_node = {node.name: str(node.address) for node in inventory.controlplanes}
    return map_concurrently(
        lambda name: _read_status(workstation, address_by_node[name], access), address_by_node
    )


def _read_status(workstation: Vantage, address: str, access: EtcdCredentials) -> Status | NetworkFailure:
    if isinstance(access, Certificates):
        return etcd.get_member_status(workstation, etcd.etcd_client_url(address), access)
    return talos.etcd_status(workstation, address, access)


def list_members(
    workstation: Vantage, inventory: Inventory, access: EtcdCredentials
) -> tuple[Member, ...] | NetworkFailure:
    """Return the member list as reported by etcd on the first control-plane node."""
    address = str(inventory.controlplanes[0].address)
    if isinstance(access, Certificates):
        return etcd.list_members(workstation, etcd.etcd_client_url(address), access)
    return talos.etcd_members(workstation, address, access)


def get_peer_address(member: Member) -> str:
    """Return the host in a member's first peer URL, or "" if it has no peer URL."""
    return next((urlsplit(url).hostname or "" for url in member.peer_urls), "")


def is_healthy(statuses: EtcdStates) -> bool:
    """Return whether all members respond, vote, report no errors and agree on a leader among them."""
    members = [
        status
        for status in statuses.values()
        if isinstance(status, Status) and not status.learner and not status.errors
    ]
    leaders = {member.leader for member in members}
    return (
        len(members) == len(statuses)
        and len(leaders) == 1
        and leaders <= {member.member for member in members}
    )
