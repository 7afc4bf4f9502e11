"""Steps that check that pods listen on the target ports of their Services."""

from pytest_bdd import scenarios, then

from clusterspec.journeys.shared.accepted import DropAccepted
from clusterspec.journeys.shared.record import Recorder, RequireSome, no_findings
from clusterspec.journeys.wiring import GetNodeVantage
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.network import sockets

scenarios("networking/listeners.feature")


@then("a ready pod of every Service listens on its target port, and not only on loopback")
def programs_listen(
    api: Api, at_node: GetNodeVantage, record: Recorder, some: RequireSome, unaccepted: DropAccepted
) -> None:
    listeners = sockets.read_listening_sockets(
        some("ready pod of a Service", sockets.list_service_backends(api)), at_node
    )
    record("the number of Services", len({listener.service for listener in listeners}))
    no_findings(unaccepted(sockets.find_unreachable_services(listeners)))
