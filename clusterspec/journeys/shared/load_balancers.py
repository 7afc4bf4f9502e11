"""Create test LoadBalancer Services, inspect their MetalLB address pools, and send requests to them."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass
from http import HTTPStatus
from ipaddress import IPv4Address

import pytest

from clusterspec.check.health.network.load_balancers import NO_ADDRESS
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import (
    ADDRESS_NOT_ANNOUNCED,
    NONE_EXISTS,
    SERVICE_NOT_ANSWERING,
    TEST_OBJECTS_REMAIN,
)
from clusterspec.journeys.shared.pods import EchoPods
from clusterspec.journeys.subjects import CLUSTER
from clusterspec.journeys.wiring import Scratch, Wait
from clusterspec.probes import deadlines, kubernetes
from clusterspec.probes.kubernetes import Api, Pod, Service
from clusterspec.probes.network import address_requests, greeting
from clusterspec.probes.network.address_requests import Holder
from clusterspec.probes.network.greeting import Greeting
from clusterspec.probes.outcomes import NetworkFailure, TimedOut, Unreachable
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Completed, Vantage
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import Inventory, Node, Pool

AUTO_ASSIGNED_POOL, INGRESS_POOL = "the auto-assigned pool", "the ingress pool"
"""The two pool roles. Steps select a pool by its role, because pool names differ between clusters."""
PORT = 80
"""The port of the test LoadBalancer Services and of the echo pods' Service, as set in `steps/manifests`."""
REQUESTS_PER_POD = 8
"""The number of requests to send per backend pod.

A Service picks pods at random, so this usually reaches every pod. Callers retry if it does not.
"""

_POOL_ADVICE = "Compare the pool's addresses with the inventory, and read the log of MetalLB's controller."
_LIMIT_SECONDS = 3
CALL_SCRIPT = (
    f"""for _ in $(seq "$2"); do timeout "${{limit:-{_LIMIT_SECONDS}}}" wget -qO- "$1" || exit; echo; done"""
)
"""A shell script that takes a URL and a count, and prints one response per line until a request fails."""
_TIMEOUT_EXIT_CODE = 143
"""The exit code of a shell whose program was ended by `timeout`."""


@dataclass(frozen=True, slots=True)
class Balanced:
    """The result of repeated requests to one Service: the pods that responded, and the first failure, if any."""

    pods: frozenset[Greeting]
    failure: NetworkFailure | None = None

    def __str__(self) -> str:
        answered = ", ".join(sorted(map(str, self.pods))) or "no pod"
        return f"{answered} answered" + (f"; then: {self.failure}" if self.failure else "")


def parse_responses(process: Completed, limit_seconds: float = _LIMIT_SECONDS) -> Balanced:
    """Parse the responses that the request loop script printed. `limit_seconds` is its timeout per request."""
    responses = [greeting.parse(HTTPStatus.OK, line.encode()) for line in process.stdout.splitlines() if line]
    failures: list[NetworkFailure] = [answer for answer in responses if isinstance(answer, NetworkFailure)]
    if process.returncode:
        timed_out = process.returncode == _TIMEOUT_EXIT_CODE
        failures.append(TimedOut(limit_seconds) if timed_out else Unreachable(process.stderr.strip()))
    return Balanced(
        frozenset(answer for answer in responses if isinstance(answer, Greeting)), next(iter(failures), None)
    )


def call_from_pod(client: Vantage, host: str, count: int, pods: Mapping[str, Pod]) -> Balanced:
    """Call a Service `count` times, stopping at a failure. `pods` holds the expected backends by node."""
    outcome = _call_repeatedly(client, host, count)
    # If a firewall drops a SYN, the retransmission may reach another pod and hide the failure. Request each pod that
    # never responded directly to expose it.
    for node, pod in pods.items():
        if outcome.failure is None and Greeting(pod.namespace, pod.name, node) not in outcome.pods:
            outcome = Balanced(
                outcome.pods, _call_repeatedly(client, f"{pod.ip}:{greeting.TEST_POD_PORT}", 1).failure
            )
    return outcome


def _call_repeatedly(client: Vantage, address: str, count: int) -> Balanced:
    seconds = round(deadlines.scale_timeout(_LIMIT_SECONDS))
    program = ["sh", "-c", f"limit={seconds}; {CALL_SCRIPT}", "calls", f"http://{address}/", str(count)]
    return parse_responses(client.run(program, timeout=60.0), seconds)


@dataclass(frozen=True, slots=True)
class ServiceCalls:
    """Sends requests to `host` from the pods in `clients`, which is keyed by node name."""

    clients: Mapping[str, Vantage]
    host: str

    def answers(self, count: int, pods: Mapping[str, Pod] | None = None) -> Mapping[str, Balanced]:
        """Call the host `count` times from each client, stopping at a failure. `pods` holds the backends by node."""
        # Run concurrently: sequential calls from busy nodes would use up the timeout and leave no time to retry.
        return map_concurrently(
            lambda node: call_from_pod(self.clients[node], self.host, count, pods or {}), self.clients
        )


def call_service(vantage: Vantage, host: str, greeters: EchoPods) -> Balanced:
    """Send a fixed number of requests per echo pod to their Service, stopping at the first failure."""
    pods: set[Greeting] = set()
    for _ in range(REQUESTS_PER_POD * len(greeters.pods)):
        answer = greeting.fetch_greeting(vantage, host, PORT, timeout=5.0)
        if not isinstance(answer, Greeting):
            return Balanced(frozenset(pods), answer)
        pods.add(answer)
    return Balanced(frozenset(pods))


@dataclass(frozen=True, slots=True)
class LoadBalancers:
    """Manages LoadBalancer Services in the scenario's temporary namespace, `scratch`.

    Every `pool` argument is a role, either `AUTO_ASSIGNED_POOL` or `INGRESS_POOL`.
    """

    api: Api
    scratch: Scratch
    inventory: Inventory
    eventually: Wait

    def create(self, name: str, *, pods: str, pool: str | None = None) -> None:
        """Create a Service that selects the pods labelled `pods`. If `pool` is given, request an address from it."""
        requested = self._get_pool(pool).name if pool else None
        self.scratch.apply("load_balancer.yaml", name=name, pods=pods, pool=requested)

    def address(self, name: str) -> str:
        """Wait until a Service has exactly one address, and return it."""
        with blaming(NO_ADDRESS, Ref("Service", self.scratch.namespace, name)):
            assigned = self.eventually(
                lambda: self.addresses(name),
                lambda addresses: len(addresses) == 1,
                expected=f"the Service {name} has one address",
                timeouts="address_assigned",
            )
        return assigned[0]

    def addresses(self, name: str) -> tuple[str, ...]:
        """Return the current external addresses of a Service."""
        service = kubernetes.service(self.api, self.scratch.namespace, name)
        return service.external_addresses if service else ()

    def announcer(self, name: str, other_than: Collection[Node] = ()) -> Node:
        """Wait for the node that announces a Service. See the function `await_announcing_node`."""
        service = kubernetes.service(self.api, self.scratch.namespace, name)
        with blaming(
            NONE_EXISTS,
            Ref("Service", self.scratch.namespace, name),
            "Find out which controller or user deleted the test Service.",
        ):
            assert service is not None, f"there is no Service {name}"
        return await_announcing_node(self.api, self.inventory, self.eventually, service, other_than)

    def balances(self, vantage: Vantage, address: str, greeters: EchoPods) -> Balanced:
        """Wait until every echo pod responds at the address and no request fails; return the result."""
        with blaming(SERVICE_NOT_ANSWERING, Ref("Host", "", address)):
            return self.eventually(
                lambda: call_service(vantage, address, greeters),
                lambda outcome: outcome == Balanced(greeters.greetings()),
                expected=f"every echo pod responds at {address}, and no request fails",
                timeouts="service_answers",
                vantage=vantage.name,
            )

    def answered(
        self, vantage: Vantage, address: str, greeters: EchoPods, timeouts: str | Timeouts = "service_answers"
    ) -> Greeting | NetworkFailure:
        """Wait until one of the echo pods responds at the address, and return its response."""
        with blaming(SERVICE_NOT_ANSWERING, Ref("Host", "", address)):
            return self.eventually(
                lambda: greeting.fetch_greeting(vantage, address, PORT, timeout=2.0),
                lambda answer: answer in greeters.greetings(),
                expected=f"one of the scenario's echo pods responds at {address}",
                timeouts=timeouts,
                abort_if=lambda answer: "another pod answers" if isinstance(answer, Greeting) else None,
                vantage=vantage.name,
            )

    def holders(self, pool: str) -> Mapping[str, Holder]:
        """Map each assigned address of a pool to the Service that holds it, across all namespaces."""
        all_holders = address_requests.list_load_balancers(self.api)
        return {
            address: holder
            for holder in all_holders
            for address in holder.assigned
            if self.contains(pool, address)
        }

    def contains(self, pool: str, address: str) -> bool:
        """Return whether an address is in the ranges that the inventory declares for a pool."""
        return any(IPv4Address(address) in span for span in self._get_pool(pool).addresses)

    def exhaust(self, pool: str) -> tuple[str, ...]:
        """Create Services until a pool has no free address; return their names."""
        size = sum(int(span.last) - int(span.first) + 1 for span in self._get_pool(pool).addresses)
        # The Services of an earlier scenario may still be terminating, and would free their addresses later.
        with blaming(TEST_OBJECTS_REMAIN, CLUSTER):
            self.eventually(
                lambda: address_requests.list_terminating_holders(self.api),
                lambda terminating: not terminating,
                expected="no Service with an address is terminating",
                timeouts="address_assigned",
            )
        names = tuple(f"one-of-many-{number}" for number in range(size - len(self.holders(pool))))
        for name in names:
            self.create(name, pods="none")
        with blaming(NO_ADDRESS, Ref("IPAddressPool", "", self._get_pool(pool).name), _POOL_ADVICE):
            self.eventually(
                lambda: len(self.holders(pool)),
                lambda assigned_count: assigned_count == size,
                expected=f"all {size} addresses of {pool} are assigned",
                timeouts="address_assigned",
            )
        return names

    def _get_pool(self, role: str) -> Pool:
        return self.inventory.auto_assigned if role == AUTO_ASSIGNED_POOL else self.inventory.ingress_pool


def await_announcing_node(
    api: Api, inventory: Inventory, eventually: Wait, service: Service, other_than: Collection[Node] = ()
) -> Node:
    """Wait until a node that is not in `other_than` announces a Service, and return that node.

    Waiting is needed even without a failure, because MetalLB may report no node during a handover.
    """
    candidates = {node.name: node for node in inventory.nodes if node not in other_than}
    with blaming(ADDRESS_NOT_ANNOUNCED, Ref("Service", service.namespace, service.name)):
        name = eventually(
            lambda: kubernetes.l2_announcer(api, service),
            lambda name: name in candidates,
            expected=f"{service.namespace}/{service.name} is announced by one of {', '.join(candidates)}",
            timeouts="announcement_moves",
        )
    return candidates[str(name)]


@pytest.fixture
def load_balancers(api: Api, scratch: Scratch, inventory: Inventory, eventually: Wait) -> LoadBalancers:
    """A manager for the scenario's LoadBalancer Services."""
    # Every such scenario needs an auto-assigned pool. Reading it marks the scenario unsupported if there is none.
    _ = inventory.auto_assigned
    return LoadBalancers(api, scratch, inventory, eventually)
