"""``clusterspec explain``: describe a scenario, rule, fault or known cause, or list the shared steps."""

from __future__ import annotations

import argparse

from clusterspec import suites
from clusterspec.cli import parsing, run
from clusterspec.cli.output import Answer, Failure


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.command(
        commands,
        "explain",
        "print a scenario, why it matters and what it needs",
        _explain,
        more="Also explains a finding's rule, a repository check, a fault or a known cause,\n"
        "and lists the scenarios of a category or feature. "
        "Without an ID it lists all scenarios.",
    )
    what = parser.add_argument("id", nargs="?", metavar="ID", help="a scenario id or rule name, as printed in a report")
    parsing.offer_scenarios(what)
    parser.add_argument("--steps", action="store_true", help="list the shared steps for your own features")
    parsing.add(parser, "--inventory", help="also print the expected result from this inventory's pins file")
    run.add_suite(parser)


def _explain(given: argparse.Namespace) -> Answer:
    from clusterspec.cli import rules
    from clusterspec.findings.catalogue import reasons

    if given.id and not given.steps and (answer := rules.explanation(given.id)):
        return answer
    from clusterspec.cli import explanations
    from clusterspec.repository import catalogue

    if given.steps:
        return explanations.steps()
    file = parsing.inventory_file(given)
    if file is not None and not file.is_file():
        raise Failure(f"the inventory {file} does not exist")
    scenarios = explanations.scenarios(suites.found(given.suite, file))
    word = (given.id or "").removeprefix("@").removeprefix("id:").partition("[")[0]
    decisions = [*catalogue.decisions(), *catalogue.OF_A_CHANGE, "unread", "waivers"]
    if word in decisions and word not in scenarios:
        from clusterspec.cli import decisions_output

        return decisions_output.explanation(word)
    if word in scenarios:
        return explanations.scenario(scenarios[word], file)
    if chosen := [each for each in scenarios.values() if not word or suites.selects(word, each.name)]:
        return explanations.listed(chosen)
    others = explanations.others()
    if word in others:
        return others[word]()
    similar = parsing.meant(word, [*scenarios, *others, *decisions, *reasons()])
    raise Failure(f"no scenario, finding, fault or cause is called {word}{similar}{rules.if_quoted(word)}")
