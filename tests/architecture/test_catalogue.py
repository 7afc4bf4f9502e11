"""Every finding has a rule, every rule is in the catalogue, and a name has one meaning."""

import ast
from collections import defaultdict

from clusterspec.check.health.settings.reasons import is_known
from clusterspec.core.findings import catalogue
from tests.architecture.code import Module, modules

COPYING = {
    "clusterspec/bootstrap/throwaway/verdicts/blockers.py": "saves causes for the bootstrap step",
    "clusterspec/bootstrap/throwaway/verdicts/omissions.py": "turns violations into such causes",
    "clusterspec/bootstrap/throwaway/planning/revisions.py": "turns violations into findings of an upgrade test",
    "clusterspec/bootstrap/throwaway/verdicts/verdict.py": "returns restarts to the step that gives them its rule",
    "clusterspec/reports/record/causes.py": "reads the cause in a record",
    "clusterspec/check/tracing/objects.py": "gives the finding at the end of a walk its path",
    "clusterspec/check/tracing/walk.py": "names other findings without their evidence",
}
"""The modules that make a finding from another one, or for a step that declares the rule."""
SHARED = {
    "OOMKilled": {"OOMKilledWithinADay"},
    "AddressChanged": {"NodeAddressChanged"},
    "GrantedToEveryAccount": {"GrantedToEveryToken"},
    "NameNotResolved": {"PodCannotResolve"},
    "NodeMissing": {"NodeNotOffered"},
    "NoRoute": {"AlertNotRouted", "TunnelBroken"},
    "NotForwarded": {"RouterNotForwarding"},
    "PoolNearlyFull": {"StoragePoolNearlyFull"},
    "ReloadFailed": {"ConfigurationRejected"},
    "VolumeNotMounted": {"VolumeNotProvided"},
    "WrongAddress": {"CloneUrlWrong"},
}
"""Each word that leads to several rules, with those that quote it or had it."""


def calls(module: Module, function: str) -> list[ast.Call]:
    return [call for call in module.nodes(ast.Call) if ast.unparse(call.func) == function]


def importers(name: str, source: str) -> list[Module]:
    return modules(mentioning=rf"from clusterspec\.core\.findings\.{source} import (?:\([^)]*|.*)\b{name}\b")


def test_only_listed_modules_call_the_finding_constructor():
    making = {module.name for module in importers("Finding", "finding") if calls(module, "Finding")}
    assert making == set(COPYING)


def test_every_rule_is_in_the_catalogue():
    declared = {
        (module.place(call), getattr(call.args[0], "value", None) if call.args else None)
        for module in importers("Rule", "rule")
        for call in calls(module, "Rule")
    }
    rules = catalogue.all_rules()
    assert [place for place, reason in declared if reason not in rules] == []
    assert len(declared) == len(rules)


def test_a_rule_is_found_by_its_own_and_former_reasons():
    """The catalogue finds only those that are literals in the declaration."""
    rules = catalogue.all_rules().values()
    further = ((name, rule) for rule in rules for name in (*rule.own_reasons, *rule.former_reasons))
    assert [name for name, rule in further if rule not in catalogue.find_rules_by_name(name)] == []


def test_every_literal_reason_override_is_in_the_catalogue():
    words = {
        keyword.value.value
        for module in importers("Finding", "finding")
        for call in (*calls(module, "Finding.of"), *calls(module, "replace"))
        for keyword in call.keywords
        if keyword.arg == "reason" and isinstance(keyword.value, ast.Constant)
    }
    assert "NotReady" in words
    assert [word for word in words if not is_known(word)] == []


def test_only_listed_names_are_shared_by_several_rules():
    reasons = defaultdict(set)
    for rule in catalogue.all_rules().values():
        for name in rule.names:
            reasons[name].add(rule.reason)
    assert {name: rules - {name} for name, rules in reasons.items() if len(rules) > 1} == SHARED
    assert len({name.lower() for name in reasons}) == len(reasons)


def test_rules_outside_steps_and_fixtures_describe_a_failing_and_a_harmless_case():
    packages = {*catalogue.PACKAGES, "journeys/restores"} - {"journeys", "runner"}
    rules = (rule for topic in catalogue.group_rules_by_topic(packages).values() for rule in topic)
    assert [rule for rule in rules if not (rule.summary and rule.failing and rule.harmless)] == []
