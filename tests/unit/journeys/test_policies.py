"""Which answers of a guarded server count against a NetworkPolicy."""

import json
from types import SimpleNamespace

import pytest

from clusterspec.probes.kubernetes import Pod
from clusterspec.probes.vantage import Completed
from clusterspec.steps.networking.policies import ALLOWED_CLIENTS, PolicyTestPods

GREETED = Completed((), 0, json.dumps({"namespace": "own", "pod": "server", "node": "b"}), "")
DROPPED = Completed((), 143, "", "")
REJECTED = Completed((), 1, "", "wget: can't connect to remote host: Connection refused")


@pytest.mark.parametrize(
    ("whom", "client", "stranger", "reasons"),
    [
        ("neither", DROPPED, REJECTED, []),
        ("neither", DROPPED, GREETED, ["PolicyNotEnforced"]),
        ("only the client", GREETED, DROPPED, []),
        ("only the client", GREETED, GREETED, ["PolicyNotEnforced"]),
        ("only the client", DROPPED, DROPPED, ["AllowedClientBlocked"]),
        ("both", GREETED, DROPPED, ["AllowedClientBlocked"]),
    ],
)
def test_network_policy_violation_names_the_node_of_the_server(whom, client, stranger, reasons):
    def place(done):
        return SimpleNamespace(run=lambda *_, **__: done)

    server = Pod("server", "own", "b", "Running", ready=True, ip="192.0.2.9")
    guarded = PolicyTestPods(server, {"client": place(client), "stranger": place(stranger)})
    assert [(one.object, one.reason) for one in guarded.find_violations(ALLOWED_CLIENTS[whom])] == [
        ("Node b", one) for one in reasons
    ]
