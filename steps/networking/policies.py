"""Steps that check that NetworkPolicies are enforced.

Each scenario starts three test pods: a server, a client that a policy may allow, and a second client, named
"stranger", that no policy allows.
"""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.networking import ALLOWED_CLIENT_BLOCKED, POLICY_NOT_ENFORCED, POLICY_UNSTEADY
from clusterspec.journeys.shared.load_balancers import CALL_SCRIPT, Balanced, parse_responses
from clusterspec.journeys.shared.pods import StartEchoPods
from clusterspec.journeys.shared.record import nothing_found
from clusterspec.journeys.wiring import GetPodVantage, Scratch, Wait
from clusterspec.probes.kubernetes import Pod
from clusterspec.probes.network import greeting
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory

scenarios("networking/policies.feature")

SERVER, CLIENT, OTHER_CLIENT = "server", "client", "stranger"
# The client pods that must get a response, keyed by the wording of the step.
ALLOWED_CLIENTS: Mapping[str, tuple[str, ...]] = {
    "neither": (),
    "both": (CLIENT, OTHER_CLIENT),
    "only the client": (CLIENT,),
}
HOLD_SECONDS = 5.0
"""Seconds for which a result must hold. Longer than a request timeout, so one lost request is not enforcement."""


@dataclass(frozen=True, slots=True)
class PolicyTestPods:
    """The server pod that a NetworkPolicy protects, and its client pods (`callers`), keyed by pod label."""

    server: Pod
    callers: Mapping[str, Vantage]

    def find_violations(self, answered: Collection[str]) -> Iterator[Finding]:
        """Call the server from every client, and yield a finding for each wrongly allowed or blocked call.

        `answered` names the clients that must get a response. All other clients must be blocked.
        """
        node, pod = Ref("Node", "", self.server.node), f"{self.server.namespace}/{self.server.name}"
        for name, outcome in map_concurrently(self._call, self.callers).items():
            if outcome.pods and name not in answered:
                yield Finding.of(
                    POLICY_NOT_ENFORCED,
                    node,
                    f"{pod} responds to the {name}, although its NetworkPolicy denies that client",
                )
            elif not outcome.pods and name in answered:
                yield Finding.of(
                    ALLOWED_CLIENT_BLOCKED, node, f"{pod} does not respond to the {name}: {outcome.failure}"
                )

    def _call(self, name: str) -> Balanced:
        """Send one request from the named client. The result's `pods` is empty if the server did not respond."""
        # The time limit is inside the pod: a slow `kubectl exec` would look like a dropped packet.
        url = f"http://{self.server.ip}:{greeting.TEST_POD_PORT}/"
        return parse_responses(
            self.callers[name].run(["sh", "-c", CALL_SCRIPT, "call", url, "1"], timeout=60.0)
        )


def _start_pods(start_greeters: StartEchoPods, inventory: Inventory, in_pod: GetPodVantage) -> PolicyTestPods:
    first, last = inventory.pod_nodes[0].name, inventory.pod_nodes[-1].name
    server = start_greeters([last], SERVER).pods[last]
    # Run both clients on one node, so that they differ only in their labels.
    pods = {name: start_greeters([first], name).pods[first] for name in (CLIENT, OTHER_CLIENT)}
    return PolicyTestPods(server, {name: in_pod(pod.namespace, pod.name) for name, pod in pods.items()})


@given("a server pod on the last worker answers a client pod and another pod", target_fixture="guarded")
def server_answers_everybody(
    start_greeters: StartEchoPods, inventory: Inventory, in_pod: GetPodVantage, eventually: Wait
) -> PolicyTestPods:
    guarded = _start_pods(start_greeters, inventory, in_pod)
    eventually(
        lambda: tuple(guarded.find_violations(guarded.callers)),
        nothing_found,
        expected="the server answers both",
        timeouts="service_answers",
    )
    return guarded


@when("a NetworkPolicy denies all connections to the server")
def policy_denies(scratch: Scratch) -> None:
    scratch.apply("network_policy.yaml", name=SERVER, admitted=())


@when("a NetworkPolicy allows connections to the server from the client")
def policy_allows(scratch: Scratch) -> None:
    scratch.apply("network_policy.yaml", name=SERVER, admitted=(CLIENT,))


@when("that NetworkPolicy is deleted")
def policy_is_deleted(scratch: Scratch) -> None:
    scratch.delete("NetworkPolicy", SERVER)


@then(parsers.re(f"the server answers (?P<whom>{'|'.join(ALLOWED_CLIENTS)})"))
def server_answers(eventually: Wait, inventory: Inventory, guarded: PolicyTestPods, whom: str) -> None:
    base_timeouts = inventory.timeouts["service_answers"]
    with blaming(POLICY_UNSTEADY, Ref("Node", "", guarded.server.node)):
        eventually(
            lambda: tuple(guarded.find_violations(ALLOWED_CLIENTS[whom])),
            nothing_found,
            expected=f"the server answers {whom}",
            timeouts=replace(base_timeouts, within=base_timeouts.within + HOLD_SECONDS, hold=HOLD_SECONDS),
        )
