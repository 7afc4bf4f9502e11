"""Waiting for CustomResourceDefinitions. `kubectl wait` fails on a new one, whose conditions are null."""

from clusterspec.core.kube.conditions import get_condition
from clusterspec.probes.waiting import Timeouts, eventually


def await_established(server):
    eventually(
        lambda: server.request("GET", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions")["items"],
        lambda found: all(get_condition(each, "Established").get("status") == "True" for each in found),
        expected="every definition is established",
        timeouts=Timeouts(within=300.0, every=0.2),
    )
