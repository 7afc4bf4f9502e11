"""Every rule reports its failing examples, and nothing is said of its harmless ones."""

from datetime import UTC, datetime

import pytest

from clusterspec.check import health
from clusterspec.check.health import analysis
from clusterspec.check.health.analysis import collect_findings
from clusterspec.check.health.scenarios.selection import select_opt_in_findings
from clusterspec.core.findings import catalogue
from tests.apiserver.site import Site
from tests.unit.check.health import examples

examples.load()


def cases(registered):
    return [
        pytest.param(rule, build, id=f"{rule.reason}-{build.__name__}")
        for rule, builds in registered.items()
        for build in builds
    ]


def snapshot_of(build):
    site = Site("shop")
    return build(site) or health.snapshot_from_objects(site.items, site.logs, taken=datetime.now(UTC))


def findings_of(snapshot, rule):
    """Those of the analyzers, those that only its scenario asks for, and the suspects of a walk from a host."""
    traced = health.trace_root_cause(snapshot, Site("shop").host, "http").finding
    return [
        *(finding for findings in snapshot.derived(collect_findings).values() for finding in findings),
        *select_opt_in_findings(snapshot, rule.check),
        *filter(None, [traced]),
    ]


@pytest.mark.parametrize("rule", catalogue.load_snapshot_rules().values(), ids=lambda rule: rule.reason)
def test_every_rule_has_a_failing_and_a_harmless_example(rule):
    assert rule in examples.FAILING
    assert rule in examples.HARMLESS


@pytest.mark.parametrize(("rule", "build"), cases(examples.FAILING))
def test_a_failing_example_is_reported(rule, build):
    snapshot = snapshot_of(build)
    found = findings_of(snapshot, rule)
    assert rule in [finding.rule for finding in found if not finding.young], list(map(str, found))


@pytest.mark.parametrize(("rule", "build"), cases(examples.HARMLESS))
def test_a_harmless_example_is_not_reported(rule, build):
    snapshot = snapshot_of(build)
    found = findings_of(snapshot, rule)
    assert [
        str(finding) for finding in found if finding.rule is rule and not (finding.young or finding.suspect)
    ] == []
    assert [
        str(finding) for finding in health.list_confirmed_findings(snapshot) if finding.level == "problem"
    ] == []


def test_findings_do_not_depend_on_the_order_of_the_analyzers(monkeypatch):
    def stated(snapshot):
        return {ref: list(map(str, found)) for ref, found in collect_findings(snapshot).items()}

    builds = dict.fromkeys(build for builds in examples.FAILING.values() for build in builds)
    snapshots = list(map(snapshot_of, builds))
    forwards, analyzers = list(map(stated, snapshots)), analysis.discover_analyzers
    monkeypatch.setattr(analysis, "discover_analyzers", lambda name: analyzers(name)[::-1])
    assert list(map(stated, snapshots)) == forwards
