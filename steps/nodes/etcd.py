"""Steps that check that etcd has the expected members and requires client certificates."""

from collections.abc import Mapping

from pytest_bdd import scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.journeys.messages import describe_mismatch, format_value
from clusterspec.journeys.rules.nodes import ACCESS_DIFFERS, ETCD_STATE_DIFFERS
from clusterspec.journeys.shared import etcd
from clusterspec.journeys.shared.record import Recorder
from clusterspec.probes.cluster.etcd import Member, Status, etcd_client_url
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import anonymous
from clusterspec.probes.web.http import Response
from clusterspec.target.inventory import Inventory

scenarios("nodes/etcd.feature")


@then("the member list has exactly the control-plane nodes, and each member has started")
def members_are_planned(
    workstation: Vantage, inventory: Inventory, etcd_certificates: etcd.EtcdCredentials, record: Recorder
) -> None:
    members = record(
        "the members of etcd", etcd.list_members(workstation, inventory, etcd_certificates), workstation
    )
    with blaming(ETCD_STATE_DIFFERS, etcd.ETCD):
        assert isinstance(members, tuple), f"the etcd member list could not be read: {members}"
        assert (addresses := sorted(map(_get_started_address, members))) == (
            expected := sorted(str(node.address) for node in inventory.controlplanes)
        ), (
            f"the started etcd members are at {format_value(addresses)}; the inventory expects {format_value(expected)}"
        )


def _get_started_address(member: Member) -> str:
    """Return a member's peer address, or "" if the member has never started."""
    return etcd.get_peer_address(member) if member.name else ""


@then("every member answers a client with the operator's certificate, and none answers without a certificate")
def clients_need_a_certificate(
    workstation: Vantage, inventory: Inventory, etcd_certificates: etcd.EtcdCredentials, record: Recorder
) -> None:
    anonymous_responses = record(
        "etcd's answers without a certificate", _request_anonymously(workstation, inventory), workstation
    )
    authenticated_states = etcd.read_states(workstation, inventory, etcd_certificates)
    with blaming(ACCESS_DIFFERS, etcd.ETCD):
        assert (
            responded := {
                name: (isinstance(answer, Response), isinstance(authenticated_states[name], Status))
                for name, answer in anonymous_responses.items()
            }
        ) == dict.fromkeys(authenticated_states, (False, True)), describe_mismatch(
            "whether each etcd member responds without and with a client certificate",
            responded,
            dict.fromkeys(authenticated_states, (False, True)),
        )


def _request_anonymously(
    workstation: Vantage, inventory: Inventory
) -> Mapping[str, Response | NetworkFailure]:
    urls = {node.name: f"{etcd_client_url(node.address)}/version" for node in inventory.controlplanes}
    return {name: anonymous.get(workstation, url) for name, url in urls.items()}
