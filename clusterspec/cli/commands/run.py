"""``clusterspec run``: the specification and your own scenarios, against the target of an inventory.

This module translates the command's options into pytest options and starts pytest.
"""

import argparse
import re
from pathlib import Path

from clusterspec.cli import garbage, parsing
from clusterspec.cli.commands import check
from clusterspec.cli.output import CommandResult, Failure
from clusterspec.core import suites
lazy from clusterspec.cli.commands import preflight
lazy from clusterspec.cli.user_settings import parse_disabled_rules
lazy from clusterspec.cli.watch import loop
lazy from clusterspec.core import paths

PROFILES = ("smoke", "readonly", "next-node", "conformance", "disruptive", "bootstrap", "decision", "all")
_FEATURE_PATH_AFFIXES = r"^(.*/)?(features|steps)/|\.(feature|py)(::.*)?$"
_HELP_DETAILS = """\
examples:
  clusterspec run --profile smoke
  clusterspec run dns certificates/issuance         a category and a feature
  clusterspec run features/wiki.feature -- -x -v    your own feature, with pytest options"""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.add_command(
        commands,
        "run",
        "run your own scenarios, and the built-in ones if the inventory has a cluster",
        _run_scenarios,
        *("--inventory", "--kubeconfig", "--context", "--run-dir", "--confirm-target"),
        more=_HELP_DETAILS,
    )
    add_selection(parser, "conformance")
    add_suite(parser)
    parser.add_argument(
        "--repository",
        type=parsing.parse_path,
        metavar="FOLDER",
        help="the Git checkout to run the repository checks on",
    )
    parser.add_argument(
        "--preflight",
        action="store_true",
        help="only test the prerequisites of a run and report the missing ones",
    )
    parser.add_argument(
        "--create-canaries",
        action="store_true",
        help="create the data canary (persistent test data) of each selected scenario that has none recorded",
    )
    parser.add_argument(
        "--reset-canary",
        action="append",
        default=[],
        metavar="SCENARIO",
        help="replace this scenario's data canary with a new one (repeatable)",
    )
    _add_authoring_options(parser)


def _add_authoring_options(parser: parsing.Parser) -> None:
    group = parser.add_argument_group("writing scenarios")
    group.add_argument("--headed", action="store_true", help="show the browser's windows")
    group.add_argument(
        "--slowmo", type=int, metavar="MS", help="delay each browser action by this many milliseconds"
    )
    group.add_argument(
        "--watch", action="store_true", help="rerun your own scenarios whenever they are saved, until Ctrl-C"
    )
    group.add_argument(
        "--watch-timeout",
        type=parsing.parse_seconds,
        metavar="TIME",
        help="with --watch: how long a step waits for a page or a response (default: 5s)",
    )


def add_suite(parser: parsing.Parser) -> None:
    """Declare ``--suite``."""
    parser.add_argument(
        "--suite",
        type=parsing.parse_path,
        metavar="FOLDER",
        help="the folder of your own scenarios (default: the inventory's folder or the working directory)",
    )


def add_selection(parser: parsing.Parser, profile: str) -> None:
    """Add the options that select scenarios. ``profile`` is the default profile."""
    parser.passes = True
    parser.set_defaults(usual_profile=profile)
    scenarios_argument = parser.add_argument(
        "scenarios",
        nargs="*",
        metavar="SCENARIOS",
        help="ids, categories, features or paths (default: all scenarios of the profile)",
    )
    parsing.enable_scenario_completion(scenarios_argument)
    parser.add_argument(
        "--profile", choices=PROFILES, help=f"the set of scenarios to run (default: {profile})"
    )
    parser.add_argument(
        "-m", dest="marks", metavar="TAGS", help='select by tags, as in pytest: "smoke and not browser"'
    )
    parser.add_argument(
        "-k", dest="keywords", metavar="WORDS", help="select by words in scenario names, as in pytest"
    )
    parser.add_argument(
        "-n", dest="workers", metavar="NUMBER", help="the number of processes that run scenarios in parallel"
    )
    parser.add_argument(
        "--fault", action="append", default=[], metavar="NAME", help="inject this fault for the whole run"
    )
    parser.add_argument(
        "--without-refresh", action="store_true", help="skip scenarios that wait for a DNS zone refresh"
    )
    parser.add_argument("--no-report", action="store_true", help="do not save the run or its report")
    check.add_levels(parser)
    check.add_verbosity(parser)


def build_selection_options(args: argparse.Namespace) -> list[str]:
    """Translate the options of ``add_selection`` into pytest options."""
    profile = args.profile or ("all" if args.marks else args.usual_profile)
    marks = [mark for mark in (profile, args.marks) if mark and mark != "all"]
    option_values = {
        "-m": " and ".join(f"({mark})" if len(marks) > 1 else mark for mark in marks),
        "-k": args.keywords,
        "-n": args.workers,
    }
    return [
        *(word for option, value in option_values.items() if value for word in (option, value)),
        *(f"--fault={fault}" for fault in args.fault),
        *(["--without-refresh"] if args.without_refresh else []),
        *(["--no-report"] if args.no_report else []),
        *build_level_options(args),
        *_translate_selectors(args.scenarios),
        *args.passed,
    ]


def build_level_options(args: argparse.Namespace) -> list[str]:
    """Translate ``--strict``, ``--disable`` and ``--verbose`` into pytest options."""
    disabled = frozenset[str]()
    if getattr(args, "disable", None):
        disabled = parse_disabled_rules(args.disable)
    return [
        *(["--strict-findings"] if getattr(args, "strict", False) else []),
        *(f"--disable-rule={reason}" for reason in sorted(disabled)),
        *(["--verbosity=1"] if getattr(args, "verbose", False) else []),
    ]


def _translate_selectors(words: list[str]) -> list[str]:
    """Translate paths or scenario names for pytest. A local folder `dns` does not shadow that category."""
    candidates = [Path(word.partition("::")[0]) for word in words]
    folders = {suites.FEATURES, suites.STEPS}
    files = [
        path for path in candidates if path.suffix in {".feature", ".py"} or folders.intersection(path.parts)
    ]
    if len(files) == len(words):
        return words
    # If paths and names are mixed, convert the paths to names. Otherwise pytest would collect only the paths.
    return [f"--scenario={re.sub(_FEATURE_PATH_AFFIXES, '', word)}" for word in words]


def locate_inventory(args: argparse.Namespace) -> None:
    """Set ``inventory`` and ``suite`` from the working folder, if they are not given. Raises ``Failure``."""
    args.inventory = parsing.find_inventory_file(args)
    if args.inventory is None:
        raise Failure(
            f"there is no {suites.INVENTORY} in this folder\n"
            "  to do: pass one with --inventory, or create one with `clusterspec init`; "
            "`clusterspec check` and `clusterspec lab run` need no inventory"
        )
    if args.suite is None and suites.find_inventory_suite(args.inventory) is None and suites.is_own(Path()):
        args.suite = Path()


def _run_scenarios(args: argparse.Namespace) -> CommandResult:
    if args.preflight or args.watch or args.no_report:  # these save no run
        return _run_pytest(args)
    with garbage.reduce_collection():
        from clusterspec.cli.attempt import record_attempt  # noqa: PLC0415 - faster in this block
    with record_attempt(args, Path(args.inventory or suites.INVENTORY).stem, begin=False):
        return _run_pytest(args)


def _run_pytest(args: argparse.Namespace) -> CommandResult:
    locate_inventory(args)
    if args.watch_timeout is not None and not args.watch:
        raise Failure("--watch-timeout needs --watch")
    if args.preflight and not args.watch:
        return preflight.run_preflight(args)
    with garbage.reduce_collection():
        # Once pytest runs, its import hook examines every module.
        import clusterspec.reports.record.recorder  # noqa: F401, PLC0415 # pyright: ignore[reportUnusedImport]
        from clusterspec.cli import session  # noqa: PLC0415

    cache = (args.run_dir or paths.default_runs_dir(Path.cwd())).absolute() / ".pytest_cache"
    arguments = [
        *("-q", "--no-header"),
        *session.build_pytest_options(args),
        *([f"--repository={args.repository}"] if args.repository else []),
        *(["--create-canaries"] if args.create_canaries else []),
        *(f"--reset-canary={selector}" for selector in args.reset_canary),
        *(["--browser-headed"] if args.headed else []),
        *([f"--browser-slowmo={args.slowmo}"] if args.slowmo else []),
    ]
    if args.watch:
        args.scenarios = args.scenarios or [str(loop.find_suite(args).features)]
        return loop.watch_scenarios(args, [*arguments, *build_selection_options(args)])
    args.scenarios = args.scenarios or args.reset_canary
    arguments += ["--snapshot-on-failure"] if args.scenarios and not args.profile else []
    session_result = session.run(
        [*arguments, *build_selection_options(args)], cache=None if args.no_report else cache
    )
    return session_result.short_answer if args.short else session_result.answer
