"""Steps that check that the control plane is healthy and rejects unauthorized requests.

"The operator" is the administrator whose kubeconfig the tests use. A rejected request is repeated as the operator
to prove that the server works.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path

from pytest_bdd import parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube.ports import API_PORT, KUBELET_PORT
from clusterspec.journeys.messages import describe_mismatch, format_value
from clusterspec.journeys.rules.nodes import (
    ACCESS_DIFFERS,
    API_NOT_READY,
    BOOTSTRAP_TOKEN_PERMANENT,
    ETCD_STATE_DIFFERS,
    LEASE_NOT_RENEWED,
)
from clusterspec.journeys.shared import etcd
from clusterspec.journeys.shared.record import Recorder, RequireSome
from clusterspec.journeys.subjects import CLUSTER, blaming_last_poll, first_mismatch_ref, first_name_ref
from clusterspec.journeys.wiring import Target, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import access, leadership
from clusterspec.probes.cluster.access import Allowed, Denied, Identity
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.network import tcp
from clusterspec.probes.outcomes import NetworkFailure, Refused
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import anonymous
from clusterspec.probes.web.http import Response
from clusterspec.target.inventory import Inventory, ParsedInventory

scenarios("nodes/control_plane.feature")

NOBODY = "clusterspec-nobody"
"""The name of a ServiceAccount without RBAC bindings. It need not exist to be impersonated."""
KUBELETS = "the kubelet of every node"
_EXPECTED_KUBELET_STATE = (Refused, True)
"""The expected (connection result, is healthy) pair: the port is closed, but the kubelet is healthy."""
PATHS = {"the cluster's secrets": "/api/v1/secrets", "its own health": "/readyz", "its pods": "/pods"}


@dataclass(frozen=True, slots=True)
class AnonymousRequest:
    """An anonymous request that was sent to one or more servers.

    Attributes:
        endpoint: The servers as the step describes them, such as "the kubelet of every node".
        answers: The responses, keyed by a kubelet's node name or an API server's address.

    """

    endpoint: str
    path: str
    answers: Mapping[str, Response | NetworkFailure]

    @property
    def kind(self) -> str:
        """The kind of object that the keys of `answers` identify."""
        return "Node" if self.endpoint == KUBELETS else "Host"


@then("every control-plane node has a healthy voting etcd member, and all members agree on one leader")
def etcd_is_healthy(
    eventually: Wait, workstation: Vantage, inventory: Inventory, etcd_certificates: etcd.EtcdCredentials
) -> None:
    # During an election the members do not agree.
    with blaming(ETCD_STATE_DIFFERS, etcd.ETCD):
        eventually(
            lambda: etcd.read_states(workstation, inventory, etcd_certificates),
            etcd.is_healthy,
            expected="etcd has one leader, and a healthy voting member on every control-plane node",
            timeouts="etcd",
            vantage=workstation.name,
        )


@then(parsers.parse("the API is ready at {where}"))
def api_is_ready(
    eventually: Wait, workstation: Vantage, target: Target, inventory: Inventory, where: str
) -> None:
    addresses = _list_api_addresses(inventory, where)
    # /readyz fails for a moment when a busy machine reaches etcd too late.
    with blaming_last_poll(
        API_NOT_READY,
        lambda health_by_address: first_name_ref(
            "Host", (address for address in health_by_address if not health_by_address[address].answering)
        ),
    ):
        eventually(
            lambda: {
                address: kubernetes.api_health(workstation, target.kubeconfig, address)
                for address in addresses
            },
            lambda health_by_address: all(health.answering for health in health_by_address.values()),
            expected=f"the API is ready at {', '.join(addresses)}",
            timeouts="service_answers",
            vantage=workstation.name,
        )


def _list_api_addresses(inventory: Inventory, where: str) -> tuple[str, ...]:
    readers = {
        "its VIP": lambda: (str(inventory.vips.api),),
        "every control-plane node": lambda: tuple(str(node.address) for node in inventory.controlplanes),
    }
    return readers[where]()


@when(parsers.parse("an anonymous client requests {resource} from {endpoint}"), target_fixture="requested")
def anonymous_client_requests(
    workstation: Vantage, inventory: Inventory, record: Recorder, resource: str, endpoint: str
) -> AnonymousRequest:
    # Certificates are not verified here: no secret is sent, and the operator's request verifies them.
    path = PATHS[resource]
    answers = {
        name: anonymous.get(workstation, url + path) for name, url in _build_urls(inventory, endpoint).items()
    }
    return AnonymousRequest(
        endpoint, path, record("the answers to an anonymous client", answers, workstation)
    )


def _build_urls(inventory: Inventory, endpoint: str) -> Mapping[str, str]:
    if endpoint == KUBELETS:
        return {node.name: f"https://{node.address}:{KUBELET_PORT}" for node in inventory.nodes}
    addresses = _list_api_addresses(inventory, endpoint.removeprefix("the API at "))
    return {address: f"https://{address}:{API_PORT}" for address in addresses}


@then(parsers.parse('every answer is "{status:d} Unauthorized", but the operator gets "{ok:d} OK"'))
def only_the_operator_is_authorized(
    eventually: Wait, workstation: Vantage, target: Target, requested: AnonymousRequest, status: int, ok: int
) -> None:
    _require_rejections(requested, status, target.inventory)
    expected_statuses = dict.fromkeys(requested.answers, ok)
    with blaming_last_poll(
        ACCESS_DIFFERS,
        lambda statuses: first_mismatch_ref(requested.kind, statuses, expected_statuses),
    ):
        eventually(
            lambda: map_concurrently(
                lambda name: _request_as_operator(workstation, target.kubeconfig, requested, name),
                requested.answers,
            ),
            lambda statuses: statuses == expected_statuses,
            expected=f"{requested.endpoint} returns {ok} for the operator's request for {requested.path}",
            timeouts="service_answers",
            vantage=workstation.name,
        )


def _require_rejections(requested: AnonymousRequest, status: int, inventory: ParsedInventory) -> None:
    statuses = {
        name: answer.status if isinstance(answer, Response) else answer
        for name, answer in requested.answers.items()
    }
    expected = _get_expected_statuses(statuses, status, inventory)
    with blaming(ACCESS_DIFFERS, first_mismatch_ref(requested.kind, statuses, expected)):
        assert statuses == expected, describe_mismatch(
            f"HTTP status of anonymous requests for {requested.path}", statuses, expected
        )


def _get_expected_statuses(
    statuses: Mapping[str, int | NetworkFailure], status: int, inventory: ParsedInventory
) -> dict[str, int]:
    """Return the HTTP status that each server must give an anonymous client.

    This is normally `status`. If platform-specific checks are off, 403 Forbidden is accepted too.
    """
    forbidding = [
        name for name in statuses if statuses[name] == HTTPStatus.FORBIDDEN and not inventory.conventions
    ]
    return {name: HTTPStatus.FORBIDDEN if name in forbidding else status for name in statuses}


def _request_as_operator(
    workstation: Vantage, kubeconfig: Path, requested: AnonymousRequest, name: str
) -> int | NetworkFailure:
    """Return the HTTP status of an API server, or of a kubelet through the API's node proxy."""
    is_kubelet = requested.endpoint == KUBELETS
    # The short timeout lets a request on a dead connection be retried before the wait expires.
    api = Api(kubeconfig, workstation, address=None if is_kubelet else name, timeout=3.0)
    path = f"/api/v1/nodes/{name}/proxy{requested.path}" if is_kubelet else requested.path
    reply = api.request("GET", path, what=f"{requested.path} of {name}")
    return reply if isinstance(reply, NetworkFailure) else reply.status


@then(parsers.parse("a control-plane node renews the lease of the {component}"))
def component_has_leader(
    eventually: Wait, api: Api, inventory: Inventory, some: RequireSome, component: str
) -> None:
    before = some(f"lease of the {component}", leadership.get_leadership(api, component))
    with blaming(LEASE_NOT_RENEWED, Ref("Lease", "kube-system", component)):
        assert before is not None
        # A Lease outlives a crashed leader, so only a renewal proves that the leader is running.
        eventually(
            lambda: leadership.get_leadership(api, component),
            lambda lease: (
                lease is not None
                and lease.renewed != before.renewed
                and lease.host in {node.name for node in inventory.controlplanes}
            ),
            expected=f"a control-plane node renews the lease of the {component}",
            timeouts="leader",
        )


@when("a worker's kubelet tries to annotate every node", target_fixture="annotating")
def kubelet_annotates(api: Api, inventory: Inventory, record: Recorder) -> Mapping[str, Allowed | Denied]:
    kubelet = Identity.of_node(inventory.workers[0].name)
    answers = {node.name: access.may_annotate_node(api, kubelet, node.name) for node in inventory.nodes}
    return record(f"the nodes that {kubelet.user} may annotate", answers)


@then(parsers.parse('it may annotate only its own node; the other requests get "{status:d} Forbidden"'))
def only_its_own_node(
    annotating: Mapping[str, Allowed | Denied], inventory: Inventory, some: RequireSome, status: int
) -> None:
    own_node = inventory.workers[0].name
    some(f"node that the user system:node:{own_node} may change", Allowed() in annotating.values())
    with blaming(ACCESS_DIFFERS, Ref("User", "", f"system:node:{own_node}")):
        assert annotating == (
            expected := {name: Allowed() if name == own_node else Denied(status) for name in annotating}
        ), describe_mismatch(
            f"permission of the kubelet on {own_node} to annotate each node", annotating, expected
        )


@when("a ServiceAccount without permissions lists all Secrets", target_fixture="account_answer")
def account_lists_secrets(api: Api, record: Recorder) -> Allowed | Denied:
    account = Identity.of_account("default", NOBODY)
    return record(
        "the response to a ServiceAccount without permissions", access.may_read_secrets(api, account)
    )


@then(parsers.parse('the answer is "{status:d} Forbidden", but the operator may list them'))
def only_the_operator_may(api: Api, account_answer: Allowed | Denied, status: int) -> None:
    with blaming(ACCESS_DIFFERS, Ref("ServiceAccount", "default", NOBODY)):
        assert account_answer == Denied(status), (
            f"listing Secrets as a ServiceAccount without permissions: {format_value(account_answer)}; "
            f"expected HTTP {status}"
        )
    with blaming(ACCESS_DIFFERS, CLUSTER):
        response = access.may_read_secrets(api)
        assert response == Allowed(), f"the operator cannot list Secrets: {format_value(response)}"


@then(parsers.parse("every kubelet refuses connections on port {port:d}, but answers the API server"))
def kubelets_have_no_port(
    api: Api, workstation: Vantage, inventory: Inventory, record: Recorder, some: RequireSome, port: int
) -> None:
    connections = {node.name: tcp.connect(workstation, str(node.address), port) for node in inventory.nodes}
    some(
        f"network path to port {port} of every node",
        _is_conclusive(record(f"connections to port {port}", connections, workstation)),
    )
    with blaming(
        ACCESS_DIFFERS,
        first_mismatch_ref(
            "Node",
            states := _read_kubelet_states(api, connections),
            dict.fromkeys(connections, _EXPECTED_KUBELET_STATE),
        ),
    ):
        assert states == dict.fromkeys(connections, _EXPECTED_KUBELET_STATE), (
            f"kubelets must refuse connections on port {port} and respond to the API server: "
            f"{_describe_kubelets(connections, states)}"
        )


def _describe_kubelets(connections: Mapping[str, object], states: Mapping[str, tuple[type, bool]]) -> str:
    return "; ".join(
        f"{name}: {connections[name]}, health check {'passed' if is_healthy else 'failed'}"
        for name, (outcome, is_healthy) in states.items()
        if (outcome, is_healthy) != _EXPECTED_KUBELET_STATE
    )


def _read_kubelet_states(api: Api, connections: Mapping[str, object]) -> dict[str, tuple[type, bool]]:
    return {name: (type(connection), _is_healthy(api, name)) for name, connection in connections.items()}


def _is_conclusive(connections: Mapping[str, tcp.Connected | NetworkFailure]) -> bool:
    """Return whether the connection attempts are conclusive. A firewall hides whether a port is open."""
    kinds = set(map(type, connections.values()))
    return tcp.Connected in kinds or kinds == {Refused}


def _is_healthy(api: Api, node: str) -> bool:
    reply = api.request("GET", f"/api/v1/nodes/{node}/proxy/healthz", what=f"the kubelet of {node}")
    return not isinstance(reply, NetworkFailure) and reply.data == b"ok"


@then("every bootstrap token has an expiration time")
def tokens_expire(api: Api, record: Recorder) -> None:
    tokens = record("the bootstrap tokens", access.bootstrap_tokens(api))
    permanent = list(access.find_permanent_tokens(tokens))
    with blaming(
        BOOTSTRAP_TOKEN_PERMANENT,
        first_name_ref("Secret", (f"kube-system/{token.secret}" for token in permanent)),
    ):
        assert [str(token) for token in permanent] == [], (
            f"bootstrap tokens never expire: {format_value(permanent)}"
        )
