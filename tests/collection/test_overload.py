"""The report of a scenario whose wait expires on a lab host that is short of CPU."""

from tests.collection.conftest import Suite
from tests.collection.test_verdicts import feature, then

IMPORTS = """
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rules import NOT_READY
from clusterspec.probes.waiting import Timeouts
from tests.unit.probes.busy_host import host
"""
WAIT = """host.set_slowdown({})
    with blaming(NOT_READY, Ref("Deployment", "gitea", "gitea")):
        eventually(lambda: 0, bool, expected="hot water", timeouts=Timeouts(60), clock=host)"""


def test_report_blames_the_host_only_at_the_maximum_slowdown(suite: Suite) -> None:
    for name, slowdown in (("busy", 2), ("overloaded", 10)):
        steps = then(WAIT.format(slowdown)).replace("kettle, eventually", "kettle, eventually, host")
        suite.add(f"load/{name}", feature(name, "@conformance"), IMPORTS + steps)
    suite.run()
    scenarios = {scenario["name"]: scenario for scenario in suite.results()["scenarios"]}
    assert {
        name: (scenario["verdict"], [cause["object"] for cause in scenario["diagnosis"]])
        for name, scenario in scenarios.items()
    } == {"busy": ("fail", ["Deployment gitea/gitea"]), "overloaded": ("unknown", ["Machine lab-host"])}
    assert scenarios["overloaded"]["causes"] == ["HostOverloaded"]
    assert scenarios["overloaded"]["reason"].startswith("the lab's host is overloaded")
