"""``clusterspec run``: the specification and your own scenarios, against the cluster of an inventory."""

from __future__ import annotations

import argparse
import re
from pathlib import Path

from clusterspec import suites
from clusterspec.cli import check, parsing
from clusterspec.cli.output import Answer, Failure

PROFILES = ("smoke", "readonly", "next-node", "conformance", "disruptive", "bootstrap", "decision", "all")
_AROUND_A_FEATURE = r"^(.*/)?(features|steps)/|\.(feature|py)(::.*)?$"
_MORE = """\
examples:
  clusterspec run --profile smoke
  clusterspec run dns certificates/issuance         a category and a feature
  clusterspec run features/wiki.feature -- -x -v    your own feature, with pytest options"""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.command(
        commands,
        "run",
        "run the specification and your own scenarios against the cluster of an inventory",
        _run,
        *("--inventory", "--kubeconfig", "--context", "--run-dir", "--confirm-target"),
        more=_MORE,
    )
    add_selection(parser, "conformance")
    add_suite(parser)
    parser.add_argument(
        "--repository", type=parsing.path, metavar="FOLDER", help="the checkout for the repository checks"
    )
    parser.add_argument(
        "--preflight",
        action="store_true",
        help="only test the prerequisites of a run and report the missing ones",
    )


def add_suite(parser: parsing.Parser) -> None:
    """Declare ``--suite``."""
    parser.add_argument(
        "--suite",
        type=parsing.path,
        metavar="FOLDER",
        help="the folder of your own scenarios (default: the inventory's folder or the working directory)",
    )


def add_selection(parser: parsing.Parser, profile: str) -> None:
    """Add the options that select scenarios. ``profile`` is the default profile."""
    parser.passes = True
    parser.set_defaults(usual_profile=profile)
    what = parser.add_argument(
        "scenarios",
        nargs="*",
        metavar="SCENARIOS",
        help="ids, categories, features or paths (default: all scenarios of the profile)",
    )
    parsing.offer_scenarios(what)
    parser.add_argument("--profile", choices=PROFILES, help=f"the set of scenarios to run (default: {profile})")
    parser.add_argument("-m", dest="marks", metavar="TAGS", help='select by tags, as in pytest: "smoke and not browser"')
    parser.add_argument("-k", dest="keywords", metavar="WORDS", help="select by words in scenario names, as in pytest")
    parser.add_argument(
        "-n", dest="workers", metavar="NUMBER", help="processes that run scenarios in parallel"
    )
    parser.add_argument(
        "--fault", action="append", default=[], metavar="NAME", help="inject this fault for the whole run"
    )
    parser.add_argument(
        "--without-refresh", action="store_true", help="skip scenarios that wait for a DNS zone refresh"
    )
    parser.add_argument("--no-report", action="store_true", help="do not save the run or its report")
    check.add_levels(parser)
    check.add_forms(parser)


def selection(given: argparse.Namespace) -> list[str]:
    """Translate the options of ``add_selection`` into pytest options."""
    profile = given.profile or ("all" if given.marks else given.usual_profile)
    marks = [each for each in (profile, given.marks) if each and each != "all"]
    valued = {
        "-m": " and ".join(f"({each})" if len(marks) > 1 else each for each in marks),
        "-k": given.keywords,
        "-n": given.workers,
    }
    return [
        *(word for option, value in valued.items() if value for word in (option, value)),
        *(f"--fault={each}" for each in given.fault),
        *(["--without-refresh"] if given.without_refresh else []),
        *(["--no-report"] if given.no_report else []),
        *levels(given),
        *_chosen(given.scenarios),
        *given.passed,
    ]


def levels(given: argparse.Namespace) -> list[str]:
    """Translate ``--strict``, ``--disable`` and ``--verbose`` into pytest options."""
    disabled = frozenset[str]()
    if getattr(given, "disable", None):
        from clusterspec.cli.owner import known_reasons

        disabled = known_reasons(given.disable)
    return [
        *(["--strict-findings"] if getattr(given, "strict", False) else []),
        *(f"--disable-rule={reason}" for reason in sorted(disabled)),
        *(["--verbosity=1"] if getattr(given, "verbose", False) else []),
    ]


def _chosen(words: list[str]) -> list[str]:
    """Translate paths or scenario names for pytest. A local folder `dns` does not shadow that category."""
    places = [Path(word.partition("::")[0]) for word in words]
    folders = {suites.FEATURES, suites.STEPS}
    files = [
        each for each in places if each.suffix in {".feature", ".py"} or folders.intersection(each.parts)
    ]
    if len(files) == len(words):
        return words
    # pytest would collect only the paths, and so miss the other names.
    return [f"--scenario={re.sub(_AROUND_A_FEATURE, '', word)}" for word in words]


def locate(given: argparse.Namespace) -> None:
    """Set ``inventory`` and ``suite`` from the working folder, if they are not given. Raises ``Failure``."""
    given.inventory = parsing.inventory_file(given)
    if given.inventory is None:
        raise Failure(
            f"there is no {suites.INVENTORY} in this folder\n"
            "  to do: pass one with --inventory, or create one with `clusterspec init`; "
            "`clusterspec check` and `clusterspec lab run` need none"
        )
    if given.suite is None and suites.beside(given.inventory) is None and suites.is_own(Path()):
        given.suite = Path()


def _run(given: argparse.Namespace) -> Answer:
    locate(given)
    if given.preflight:
        from clusterspec.cli import preflight

        return preflight.tried(given)
    from clusterspec import paths
    from clusterspec.cli import session

    cache = (given.run_dir or paths.runs(Path.cwd())).absolute() / ".pytest_cache"
    arguments = [
        *("-q", "--no-header"),
        *session.options_of(given),
        *([f"--repository={given.repository}"] if given.repository else []),
    ]
    ended = session.run([*arguments, *selection(given)], cache=None if given.no_report else cache)
    return ended.short_answer if given.short else ended.answer
