"""Waiting for CustomResourceDefinitions. `kubectl wait` fails on a new one, whose conditions are null."""

from clusterspec.probes.waiting import Timeouts, eventually


def await_established(server):
    eventually(
        lambda: server.request("GET", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions")["items"],
        lambda found: all(map(_is_established, found)),
        expected="every definition is established",
        timeouts=Timeouts(within=300.0, every=0.2),
    )


def _is_established(definition):
    conditions = definition["status"].get("conditions") or ()
    return any((each["type"], each["status"]) == ("Established", "True") for each in conditions)
