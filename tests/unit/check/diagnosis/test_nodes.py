"""What is collected of the nodes, and the causes that are named although a part of it is missing."""

from collections.abc import Mapping
from dataclasses import replace

import pytest

from clusterspec.check.diagnosis import facts
from clusterspec.check.diagnosis.chapters import control_plane_issues, nodes, nodes_issues
from clusterspec.check.diagnosis.known_issue import Evidence
from clusterspec.check.diagnosis.snapshot import Context
from clusterspec.lab.faults import context
from clusterspec.probes.cluster.kubeobjects import Pod
from clusterspec.probes.network import tcp
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.nodes.supervised import NodeService, ServiceState
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, TimedOut
from clusterspec.probes.vantage import LocalVantage, Vantage
from clusterspec.probes.web import anonymous
from clusterspec.probes.web.http import Response
from tests.unit.check.diagnosis.by_hand_nodes import CONTROL_PLANE, LEADER, NODES
from tests.unit.lab.faults.made import target
from tests.unit.lab.faults.test_catalogue import SCENARIOS

SILENT = TimedOut(3.0)
KUBELET = NodeService("kubelet", ServiceState.RUNNING)


def _subject(programs: Mapping[str, tuple[NodeService, ...]] | None = None) -> Context:
    def place(name: str) -> Vantage:
        if name == "worker0":
            raise LookupError("no probe pod is ready on worker0")
        if name == "worker1":
            raise CannotObserve("a node", name, "kubectl exec took too long")
        return LocalVantage(name)

    given = None if programs is None else lambda: programs
    made = context.build_context(target())
    return replace(made, on_node=place, programs=given, vantages={"workstation": LocalVantage("here")})


def test_an_unreachable_node_is_omitted_from_the_probe_results() -> None:
    given = _subject()
    found = nodes.probe_each_node(given, lambda name: given.on_node(name).name)
    assert found == {name: name for name in ("controlplane0", "controlplane1", "controlplane2")}


@pytest.mark.parametrize(
    ("reply", "connection", "kept"),
    [
        (Response(200, {"a": "b"}, b"a pod's environment"), SILENT, Response(200)),
        (SILENT, Connected(), Connected()),
        (SILENT, SILENT, SILENT),
    ],
)
def test_the_body_of_a_kubelet_response_is_not_stored(
    monkeypatch: pytest.MonkeyPatch,
    reply: Response | NetworkFailure,
    connection: Connected | NetworkFailure,
    kept: Response | Connected | NetworkFailure,
) -> None:
    monkeypatch.setattr(anonymous, "get", lambda *_, **__: reply)
    monkeypatch.setattr(tcp, "connect", lambda *_: connection)
    found = nodes.COLLECTORS["kubelets"](_subject())
    assert found == dict.fromkeys((each.name for each in target().inventory.nodes), kept)


@pytest.mark.parametrize(
    ("peer", "later", "found"),
    [
        ("10.0.2.1:10250", Connected(), ["worker0"]),
        ("10.0.2.1:10250", Response(401), []),
        ("10.0.2.1:6443", Connected(), []),
    ],
)
def test_an_open_kubelet_is_reported_even_if_the_snapshot_request_timed_out(peer, later, found):
    (issue,) = (each for each in nodes_issues.KNOWN_ISSUES if each.slug == "anonymous-kubelet")
    answers = {"worker0": Response(200, peer=peer), "worker1": Response(401, peer="10.0.2.2:10250")}
    snapshot = replace(NODES, kubelets={"worker0": later})
    evidence = Evidence(next(iter(SCENARIOS)), (facts.encode(answers),), {nodes.Observations: snapshot})
    assert issue.finds(evidence) == found


@pytest.mark.parametrize(
    ("holder", "node", "named"), [("", "", True), (LEADER.holder, "", False), ("", "worker0", False)]
)
def test_leaderless_scheduler_is_diagnosed_only_with_an_unheld_lease_and_an_unscheduled_pod(
    holder, node, named
):
    (issue,) = (each for each in control_plane_issues.KNOWN_ISSUES if each.slug == "leaderless-scheduler")
    plane = replace(CONTROL_PLANE, leaders={"kube-scheduler": replace(LEADER, holder=holder)})
    pod = facts.encode(Pod("greeter", "scratch", node, "Pending", ready=False))
    assert issue.matches(Evidence(next(iter(SCENARIOS)), (pod,), {type(plane): plane})) == named


def test_services_are_collected_only_from_cluster_nodes() -> None:
    given = {"worker0": (KUBELET,), "vps": (KUBELET,)}
    assert nodes.COLLECTORS["programs"](_subject(given)) == {"worker0": (KUBELET,)}


def test_collecting_node_services_raises_without_a_supervisor() -> None:
    with pytest.raises(LookupError):
        nodes.COLLECTORS["programs"](_subject())
