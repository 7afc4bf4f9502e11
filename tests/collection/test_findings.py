"""In any scenario: what is accepted, switched off or a warning is not red, and how a run ends on the terminal."""

import pytest

from tests.collection.conftest import FEATURE, INVENTORY, STEPS, Suite

IMPORTS = """\
from clusterspec.testing import Finding
from clusterspec.probes.waiting import Timeouts
from clusterspec.journeys.shared.record import no_findings

LEAK = Finding("Kettle kitchen/old", "Leaks", "the floor is wet", "Dry it: `mop kitchen`",
    level="warning" if {warning} else "problem")
"""
BODIES = {
    "at once": "no_findings([LEAK])",
    "in a wait": 'eventually(lambda: [LEAK], lambda found: not found, expected="dry", timeouts=Timeouts(0))',
}


def leaking(suite: Suite, body=BODIES["at once"], *, warning=False, accepted=""):
    steps = STEPS.replace("hot(kettle)", "hot(kettle, eventually)").replace(
        'assert kettle["degrees"] > 90', body
    )
    suite.add("water/kettle", FEATURE, IMPORTS.format(warning=warning) + steps)
    if accepted:
        entry = f'[[accepted]]\nobject = "{accepted}"\nfinding = "Leaks"\nreason = "it is old"\nexpires = 2999-01-01\n'
        suite.write("inventories/lab.toml", f"{INVENTORY}\n{entry}")


@pytest.mark.parametrize("body", BODIES.values(), ids=BODIES.keys())
def test_an_accepted_finding_fails_no_step(suite: Suite, body):
    leaking(suite, body, accepted="Kettle kitchen/*")
    result = suite.run()
    assert result.ret == 0
    assert "accepted: Kettle kitchen/old: Leaks (accepted until 2999-01-01: it is old)" in result.stdout.lines
    assert "matches nothing" not in result.stdout.str()


def test_a_red_run_ends_with_its_cause_and_without_a_traceback(suite: Suite):
    leaking(suite, accepted="Kettle kitchen/ol")
    result = suite.run()
    assert result.ret == 1
    result.stdout.fnmatch_lines(
        [
            "fake (v1.36.3): 1 problem",
            "✖ Kettle kitchen/old  Leaks",
            "  the floor is wet",
            "  Scenarios: water-kettle-3",
            "  Next: Dry it:",
            "    mop kitchen",
            "note: *“Kettle kitchen/ol: Leaks” matches nothing in this run; did you mean “Kettle kitchen/old: Leaks”?",
            "red: 0 of 1 scenario passed",
        ]
    )
    result.stdout.no_fnmatch_line("*FAILURES*")
    result.stdout.no_fnmatch_line("FAILED *")
    suite.run("-v").stdout.fnmatch_lines(["*FAILURES*", "steps/water/kettle.py:*: in hot"])


@pytest.mark.parametrize(
    ("options", "status", "headline"),
    [
        ([], 0, "no problems, 1 warning"),
        (["--strict-findings"], 1, "1 problem"),
        (["--strict-findings", "--disable-rule=Leaks"], 0, "no problems"),
    ],
)
def test_a_warning_fails_the_run_only_with_strict_findings(suite: Suite, options, status, headline):
    leaking(suite, warning=True)
    result = suite.run(*options)
    assert (result.ret, suite.results()["brief"]["headline"]) == (status, headline)
    assert ("Kettle kitchen/old" in (suite.root / "reports/out/index.html").read_text()) == ("1 " in headline)


def test_a_planned_scenario_that_the_target_cannot_run_is_counted_once(suite: Suite):
    suite.add("water/kettle")
    suite.add("water/ice", FEATURE.replace("@conformance", "@conformance @planned @requires:power"))
    lines = suite.run().stdout.lines
    assert "green: 1 of 1 scenario passed; 1 planned" in lines
    assert "1 passed, 1 planned in" in lines[-1]


def test_only_the_features_of_named_scenarios_are_loaded(suite: Suite):
    suite.add("water/kettle")
    suite.add("fire/stove", FEATURE, f"{STEPS}\nopen('loaded', 'w').close()\n")
    assert suite.run("--scenario=water-kettle-3").ret == 0
    assert not (suite.root / "loaded").exists()
    assert suite.results()["selection"] == "--scenario=water-kettle-3"


SOURCE_IMPORTS = """\
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.finding import Finding, Found
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.probes.cluster.access import BootstrapToken
from clusterspec.journeys.shared.record import no_findings

MISSING = Finding.of(NOT_FOUND, Ref("Secret", "a", "b"), "it does not exist")
"""
SOURCES = {
    "probe": ("no_findings([MISSING])", "Secret a/b", "NotFound"),
    "raised": ("assert kettle; raise Found([MISSING])", "Secret a/b", "NotFound"),
    "step rule": ("with blaming(NOT_FOUND, MISSING.object): assert not kettle", "Secret a/b", "NotFound"),
    "plain assertion": ("assert not kettle", "Scenario bootstrap-tokens-expire", "StepFailed"),
    "known issue": (
        'observed("the token", BootstrapToken(secret="old", name="old", ends=None), "here"); assert not kettle',
        "Secret kube-system/old",
        "BootstrapTokenPermanent",
    ),
}


@pytest.mark.parametrize(("body", "subject", "rule"), SOURCES.values(), ids=SOURCES.keys())
def test_the_printed_rule_can_be_disabled_or_accepted(suite: Suite, body, subject, rule):
    steps = STEPS.replace("hot(kettle)", "hot(kettle, observed)").replace(
        'assert kettle["degrees"] > 90', body
    )
    feature = FEATURE.replace("  Scenario", "  @id:bootstrap-tokens-expire\n  Scenario")
    suite.add("water/kettle", feature, SOURCE_IMPORTS + steps)
    result = suite.run("--disable-rule=Paused")
    assert result.ret == 1
    result.stdout.fnmatch_lines(["*: 1 problem", f"* {rule}"])
    assert suite.run(f"--disable-rule={rule}").ret == 0
    entry = (
        f'[[accepted]]\nobject = "{subject}"\nfinding = "{rule}"\nreason = "known"\nexpires = 2999-01-01\n'
    )
    suite.write("inventories/lab.toml", f"{INVENTORY}\n{entry}")
    result = suite.run()
    assert result.ret == 0
    assert "matches nothing" not in result.stdout.str()
