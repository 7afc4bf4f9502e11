"""NetworkPolicies are enforced."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from operator import not_

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.findings.finding import Finding
from clusterspec.inventory import Planned
from clusterspec.probes.kubernetes import Pod
from clusterspec.probes.network import greeting
from clusterspec.probes.together import at_once
from clusterspec.probes.vantage import Vantage
from clusterspec.steps.vocabulary.load_balancers import REPEATED, Balanced, balanced
from clusterspec.steps.vocabulary.pods import StartGreeters
from clusterspec.steps.wiring import InPod, Scratch, Wait

scenarios("networking/policies.feature")

SERVER, CLIENT, STRANGER = "server", "client", "stranger"
ANSWERED: Mapping[str, tuple[str, ...]] = {
    "neither": (),
    "both": (CLIENT, STRANGER),
    "only the client": (CLIENT,),
}
HELD = 5.0
"""Seconds, longer than a call waits: a single lost call must not count as enforcement."""


@dataclass(frozen=True, slots=True)
class Guarded:
    """A server, and the pods that call it, by their labels."""

    server: Pod
    callers: Mapping[str, Vantage]

    def unexpected(self, answered: Collection[str]) -> Iterator[Finding]:
        """Call from every pod; yield the server's node for each that is answered and should not be, or the reverse."""
        node, pod = f"Node {self.server.node}", f"{self.server.namespace}/{self.server.name}"
        for name, found in at_once(self._call, self.callers).items():
            if found.pods and name not in answered:
                advice = (
                    "Let the CNI enforce policies there, and look for a cluster-wide one that allows all."
                )
                yield Finding(
                    node,
                    "PolicyNotEnforced",
                    f"{pod} answers the {name}, whom its NetworkPolicy denies",
                    advice,
                )
            elif not found.pods and name in answered:
                advice = "Look for a cluster-wide policy that denies, and for drops in the CNI's log."
                yield Finding(
                    node, "AllowedClientBlocked", f"{pod} does not answer the {name}: {found.failure}", advice
                )

    def _call(self, name: str) -> Balanced:
        # The time limit is inside the pod: a slow `kubectl exec` would look like a dropped packet.
        url = f"http://{self.server.ip}:{greeting.PORT}/"
        return balanced(self.callers[name].run(["sh", "-c", REPEATED, "call", url, "1"], timeout=60.0))


def _started(start_greeters: StartGreeters, inventory: Planned, in_pod: InPod) -> Guarded:
    first, last = inventory.pod_nodes[0].name, inventory.pod_nodes[-1].name
    server = start_greeters([last], SERVER).pods[last]
    # Both on one node, so that only their labels tell them apart.
    pods = {name: start_greeters([first], name).pods[first] for name in (CLIENT, STRANGER)}
    return Guarded(server, {name: in_pod(pod.namespace, pod.name) for name, pod in pods.items()})


@given("a server on the last worker answers a client and a stranger", target_fixture="guarded")
def server_answers_everybody(
    start_greeters: StartGreeters, inventory: Planned, in_pod: InPod, eventually: Wait
) -> Guarded:
    guarded = _started(start_greeters, inventory, in_pod)
    eventually(
        lambda: tuple(guarded.unexpected(guarded.callers)),
        not_,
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


@then(parsers.re(f"the server answers (?P<whom>{'|'.join(ANSWERED)})"))
def server_answers(eventually: Wait, inventory: Planned, guarded: Guarded, whom: str) -> None:
    usual = inventory.timeouts["service_answers"]
    eventually(
        lambda: tuple(guarded.unexpected(ANSWERED[whom])),
        not_,
        expected=f"the server answers {whom}",
        timeouts=replace(usual, within=usual.within + HELD, hold=HELD),
    )
