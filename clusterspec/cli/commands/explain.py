"""``clusterspec explain``: describe a scenario, rule, fault or known cause, or list the shared steps."""

import argparse
from collections.abc import Mapping
from pathlib import Path

from clusterspec.cli import parsing
from clusterspec.cli.commands import run
from clusterspec.cli.output import CommandResult, Failure
from clusterspec.core import suites
lazy from clusterspec.bootstrap.repository import catalogue
lazy from clusterspec.cli.results import decisions_output, explanations, rules
lazy from clusterspec.cli.results.explanations import ScenarioDefinition
lazy from clusterspec.core.findings.catalogue import list_reasons


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.add_command(
        commands,
        "explain",
        "explain a finding's rule, or a scenario and what it needs",
        _run_explain,
        more="Also explains a repository check, a fault or a known cause,\n"
        "and lists the scenarios of a category or feature. "
        "Without an ID it lists all scenarios.",
    )
    id_argument = parser.add_argument(
        "id", nargs="?", metavar="ID", help="a scenario's id or title, or a rule name, as printed in a report"
    )
    parsing.enable_scenario_completion(id_argument)
    parser.add_argument(
        "--steps",
        action="store_true",
        help="list the steps for your own features; with a word, all that contain it",
    )
    parsing.add_shared_option(
        parser, "--inventory", help="also print the expected result from this inventory's pins file"
    )
    run.add_suite(parser)


def _run_explain(args: argparse.Namespace) -> CommandResult:
    if args.id and not args.steps and (explanation := rules.explain_reason(args.id)):
        return explanation
    if args.steps and not args.id:
        return explanations.list_shared_steps()
    file = parsing.find_inventory_file(args)
    if file is not None and not file.is_file():
        raise Failure(f"the inventory {file} does not exist")
    scenarios = explanations.load_scenarios(suites.find_suites(args.suite, file))
    if args.steps:
        return explanations.find_sentences(scenarios.values(), args.id)
    return _explain_name(args.id or "", scenarios, file)


def _explain_name(text: str, scenarios: Mapping[str, ScenarioDefinition], file: Path | None) -> CommandResult:
    name = text.removeprefix("@").removeprefix("id:").partition("[")[0]
    repository_rules = [*catalogue.read_rule_scenarios(), *catalogue.CHANGE_RULES, "unread", "waivers"]
    if name in repository_rules and name not in scenarios:
        return decisions_output.explain_rule(name)
    if name in scenarios:
        return explanations.explain_scenario(scenarios[name], file)
    if matches := [
        scenario
        for scenario in scenarios.values()
        if not name or suites.matches_selector(name, scenario.name)
    ]:
        return explanations.list_scenarios(matches)
    explainers = explanations.build_explainers()
    if name in explainers:
        return explainers[name]()
    matches = explanations.find_by_title(scenarios.values(), text)
    if len(matches) == 1:
        return explanations.explain_scenario(matches[0], file)
    if matches:
        return explanations.list_scenarios(matches)
    suggestion = parsing.suggest_similar(name, [*scenarios, *explainers, *repository_rules, *list_reasons()])
    raise Failure(
        f"no scenario, finding, fault or cause is called {name}{suggestion}{rules.format_reason_hint(name)}"
    )
