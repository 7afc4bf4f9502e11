"""Every reason that is printed can be explained, switched off and accepted, also by its former name."""

import json
import tomllib
from datetime import date
from types import SimpleNamespace

import pytest

from clusterspec.check.health.operators.failure_words import camel_case
from clusterspec.check.health.scenarios import results
from clusterspec.check.health.settings import acceptance
from clusterspec.check.health.settings.expectations import Expectations
from clusterspec.check.health.settings.reasons import is_known
from clusterspec.cli import main
from clusterspec.cli.output import Failure
from clusterspec.cli.user_settings import parse_disabled_rules
from clusterspec.core import paths
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.order import deduplicate_findings, sort_findings
from clusterspec.core.findings.ref import Ref
from clusterspec.probes.observability.alertmanager import ALERT_NOT_ROUTED

TODAY = date(2030, 1, 1)
UNROUTED = Finding.of(ALERT_NOT_ROUTED, Ref("Receiver", "", "null"), "it sends nothing")
QUOTING = ["StatusFailed", "ConditionFailed", "EventRepeats"]


def entry(finding):
    return SimpleNamespace(object="Receiver *", finding=finding, reason="meant", expires=TODAY)


@pytest.mark.parametrize(
    ("word", "rules"),
    [
        ("TargetDown", ["TargetDown"]),
        ("RouterSilent", ["RouterSilent"]),
        ("NotBackedUp", ["NotBackedUp"]),
        ("Changed", ["Changed"]),
        ("NoRoute", ["NoRoute", "TunnelBroken", "AlertNotRouted"]),
        ("ErrImagePull", ["StartRetried"]),
        ("Failed", QUOTING),
        ("PartiallyFailed", QUOTING),
        ("Unhealthy", ["DataSourceUnhealthy", *QUOTING]),
    ],
)
def test_reason_resolves_to_every_rule_that_uses_or_used_it(capsys, word, rules):
    assert main(["explain", word, "-o", "json"]) == 0
    first = json.loads(capsys.readouterr().out)
    assert [rule["reason"] for rule in (first, *first["other_rules"])] == rules
    assert parse_disabled_rules([word]) == {word}


def test_misspelled_rule_is_not_mistaken_for_a_product_reason():
    with pytest.raises(Failure, match="did you mean JobFailed"):
        parse_disabled_rules(["JobsFailed"])


def test_unknown_reason_suggests_the_rules_that_quote_product_reasons(capsys):
    assert main(["explain", "KubeCPUOvercommit"]) == 4
    assert "EventRepeats and AlertFiring" in " ".join(capsys.readouterr().err.split())


def test_the_failed_states_of_backup_tools_are_known():
    kinds = tomllib.loads((paths.PACKAGE / "check/health/backups/tools.toml").read_text())["kind"]
    failed = (kind.get("failed", {}) for kind in kinds)
    states = {
        state for fields in failed for key in ("phase", "state") for state in fields.get(f"status.{key}", ())
    }
    assert "PartiallyFailed" in states
    assert [state for state in states if not is_known(camel_case(state))] == []


@pytest.mark.parametrize(
    ("name", "matches"), [("AlertNotRouted", True), ("NoRoute", True), ("NoRule", False)]
)
def test_former_reason_name_still_accepts_and_disables_findings(name, matches):
    assert bool(acceptance.apply_acceptances([UNROUTED], [entry(name)], TODAY).accepted) is matches
    assert bool(acceptance.find_matching_entries("Receiver null", "AlertNotRouted", [entry(name)])) is matches
    judged = results.classify_findings([UNROUTED], Expectations(disabled=frozenset({name})), (), TODAY)
    assert (not judged.open) is matches


def test_findings_of_one_object_and_reason_keep_their_messages():
    other = Finding.of(ALERT_NOT_ROUTED, UNROUTED.object, "another alert is lost")
    kept = sort_findings(deduplicate_findings([UNROUTED, other, UNROUTED]))
    assert [finding.message for finding in kept] == [other.message, UNROUTED.message]
