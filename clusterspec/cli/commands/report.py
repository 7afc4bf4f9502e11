"""``clusterspec report``: inspect, compare and re-evaluate saved runs."""

import argparse
import contextlib
import re
import sys
from collections.abc import Generator, Sequence
from dataclasses import replace
from pathlib import Path

lazy import yaml

from clusterspec.cli import parsing
from clusterspec.cli.commands import run
from clusterspec.cli.output import CommandResult, Failure, Status
from clusterspec.core import paths, suites
lazy from clusterspec.cli import session
lazy from clusterspec.cli.workflows import saved_runs as commands
lazy from clusterspec.cli.workflows import whole_roadmap
lazy from clusterspec.core.redaction.redactor import Redactor
lazy from clusterspec.reports import publish, rbac
lazy from clusterspec.reports.evaluation import roots, run_evaluation
lazy from clusterspec.reports.evaluation.run_evaluation import RunEvaluation
lazy from clusterspec.reports.exports import results
lazy from clusterspec.reports.record import store
lazy from clusterspec.reports.record.model import Run
lazy from clusterspec.reports.text import summary, terminal
lazy from clusterspec.runner.evidence.causes import known_causes, reanalyze_causes
lazy from clusterspec.target.inventory import load
lazy from clusterspec.target.inventory.write import flatten_inventory

RBAC_PROFILES = ("readonly", "conformance", "disruptive")
"""The profiles that have their own RBAC roles."""
_RUN_ID = re.compile(r"\d{8}T\d{6}Z-[0-9a-f]+")


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser, subcommands = parsing.add_command_group(
        commands, "report", "re-evaluate a saved run, compare runs, or record expected results"
    )
    parser.implied = _get_default_command
    parser.epilog = "The default command is `judge`: `clusterspec report RUN` re-evaluates that run."
    judge_parser = parsing.add_command(
        subcommands,
        "judge",
        "re-evaluate a run with the current rules, and write its report",
        reevaluate_run,
        "--run-dir",
    )
    judge_parser.add_argument(
        "run",
        nargs="?",
        type=parsing.parse_path,
        metavar="RUN",
        help="the run's id or folder (default: the newest run)",
    )
    _add_judge_options(judge_parser)
    parser.default_command = judge_parser

    compare_parser = parsing.add_command(
        subcommands, "compare", "show what changed between two runs", _compare_runs, "--run-dir"
    )
    compare_parser.add_argument(
        "then",
        nargs="?",
        metavar="A",
        help="id or date of a run (default: the last green run, or the previous run if none was green)",
    )
    compare_parser.add_argument(
        "now", nargs="?", metavar="B", help="id or date of a later run (default: the newest)"
    )
    why_parser = parsing.add_command(
        subcommands, "why", "show when a scenario started failing, and why", _explain_failure, "--run-dir"
    )
    why_parser.add_argument("scenario", metavar="SCENARIO", help="the scenario's id, or words from its name")
    for subparser in (compare_parser, why_parser):
        subparser.add_argument("--cluster", metavar="NAME", help="the cluster (default: the one tested last)")
    parsing.add_command(
        subcommands, "fleet", "write a page with one row for each cluster", _write_fleet, "--run-dir"
    ).add_argument(
        "--roadmap",
        nargs="*",
        type=parsing.parse_path,
        metavar="FOLDER",
        help="write one row per roadmap item instead, using the newest results of every cluster and lab variant, "
        "including the runs in these folders",
    )
    parsing.add_command(
        subcommands,
        "import",
        "import runs that were recorded elsewhere into the history",
        _import_runs,
        "--run-dir",
    ).add_argument(
        "places", nargs="+", type=parsing.parse_path, metavar="FOLDER", help="a run, or a folder with runs"
    )
    _add_pin_command(subcommands)
    _add_rbac_command(subcommands)


def _add_judge_options(parser: argparse.ArgumentParser) -> None:
    """Declare the options of ``judge``."""
    parser.add_argument(
        "--forget-pins", action="store_true", help="do not compare with the expected results (the pins file)"
    )
    parser.add_argument(
        "--require-finished",
        action="store_true",
        help="write nothing; fail unless the run finished with a green verdict (detects killed runs)",
    )


def _add_pin_command(subcommands: parsing.Commands) -> None:
    parser = parsing.add_command(
        subcommands,
        "pin",
        "write the expected result of every scenario to a pins file next to the inventory",
        _write_pins,
        *("--inventory", "--run-dir"),
        more="From then on, a run fails if a scenario that has run before is missing or unsupported.",
    )
    run.add_suite(parser)
    parser.add_argument(
        "--from-run",
        action="store_true",
        help="also record the scenarios that were unsupported in the newest run",
    )


def _add_rbac_command(subcommands: parsing.Commands) -> None:
    parser = parsing.add_command(
        subcommands,
        "rights",
        "print a ServiceAccount with least-privilege RBAC roles for a profile",
        generate_rbac,
        "--run-dir",
    )
    parsing.add_shared_option(
        parser, "--inventory", help=f"grant access to this inventory's Secrets (default: {suites.INVENTORY})"
    )
    parser.add_argument(
        "--profile",
        choices=RBAC_PROFILES,
        default=RBAC_PROFILES[0],
        help=f"the scenarios to allow (default: {RBAC_PROFILES[0]})",
    )
    parser.add_argument(
        "run",
        nargs="?",
        type=parsing.parse_path,
        metavar="RUN",
        help="grant the permissions that this saved run needed",
    )
    parser.add_argument(
        "--from-run",
        action="store_true",
        help="use the permissions that the newest run needed, including your own scenarios",
    )
    parser.add_argument(
        "--save",
        action="store_true",
        help="in a source checkout: write the permissions that the run needed to deploy/rbac",
    )


def _get_default_command(words: Sequence[str]) -> str | None:
    """Return the default subcommand, unless the arguments request help or look like a misspelt command."""
    first = words[0] if words else "."
    is_run_or_option = (
        first.startswith(("-", "~")) or "/" in first or _RUN_ID.fullmatch(first) or Path(first).exists()
    )
    return "judge" if is_run_or_option and first not in {"-h", "--help"} else None


def _get_runs_dir(args: argparse.Namespace) -> Path:
    return getattr(args, "run_dir", None) or paths.default_runs_dir(Path.cwd())


def _load_run(args: argparse.Namespace) -> tuple[Path, Run]:
    """Load the run named on the command line, or else the newest run."""
    path: Path = args.run or _get_runs_dir(args)
    if _RUN_ID.fullmatch(str(path)) and not path.exists():
        path = _get_runs_dir(args) / "runs" / path
    if args.run is None and not store.list_saved_runs(path):
        raise Failure(
            f"no run is saved in {path}\n  to do: pass the folder of runs with --run-dir, or start a run"
        )
    with _translate_errors():
        folder = store.find(path)
        return folder, store.load(folder)


@contextlib.contextmanager
def _translate_errors() -> Generator[None]:
    try:
        yield
    except (commands.NoAnswer, store.UnreadableRun) as problem:
        raise Failure(str(problem)) from problem


def reevaluate_run(args: argparse.Namespace) -> CommandResult:
    """Re-evaluate a saved run and rewrite its reports."""
    folder, saved_run = _load_run(args)
    # If the run was moved out of its "runs" directory, write all reports into the run's own directory.
    runs_dir = folder.parent.parent if folder.parent.name == "runs" else folder
    if args.forget_pins:
        saved_run = replace(saved_run, pins={}, expected={})
    if args.require_finished:
        return _require_finished(runs_dir, saved_run)
    saved_run = reanalyze_causes(saved_run, folder)
    problems, evaluation = publish.write_reports(runs_dir, folder, saved_run, Redactor())
    for problem in problems:
        print(problem, file=sys.stderr)
    lines = [
        f"{saved_run.cluster}, {saved_run.id}: {evaluation.sentence}",
        *(f"  {line}" for line in _explain_verdict(saved_run, evaluation)),
        str(folder / publish.PAGE),
    ]
    data = {**results.build_document(saved_run, evaluation), "report": folder / publish.PAGE}
    return CommandResult(
        "\n".join(lines), data, Status.RED if problems else Status.from_colour(evaluation.colour)
    )


def _explain_verdict(saved_run: Run, evaluation: RunEvaluation) -> list[str]:
    if conclusion := saved_run.conclusion:
        return [f"{evaluation.colour}: {reason}" for reason in evaluation.why_red if conclusion.items]
    root_causes = roots.group_by_root_cause(saved_run, evaluation)
    reasons = (
        *roots.list_run_reasons(evaluation, root_causes),
        *evaluation.why_red[len(evaluation.run_reasons) :],
    )
    return [
        *summary.format_root_causes(root_causes, roots.find_unrelated_problems(evaluation, root_causes)),
        *(f"{evaluation.colour}: {reason}" for reason in reasons if reason != evaluation.sentence),
        *(f"note: {note}" for note in evaluation.attention),
    ]


def _require_finished(runs_dir: Path, saved_run: Run) -> CommandResult:
    if killed_run_id := store.find_unrecorded_run(runs_dir):
        raise Failure(f"The run {killed_run_id} was killed before it recorded anything.", Status.UNKNOWN)
    evaluation = run_evaluation.evaluate_run(saved_run)
    for reason in evaluation.why_red:
        print(f"{saved_run.cluster}, {saved_run.id}: {reason}", file=sys.stderr)
    data = results.build_document(saved_run, evaluation)
    return CommandResult(data=data, status=Status.from_colour(evaluation.colour))


def _compare_runs(args: argparse.Namespace) -> CommandResult:
    with _translate_errors():
        earlier, later = commands.select_runs(_get_runs_dir(args), args.cluster, args.then, args.now)
    objects = commands.list_changed_objects(_get_runs_dir(args), earlier, later)
    text = terminal.format_comparison(
        earlier, later, {cause.slug: cause for cause in known_causes()}, objects
    )
    return CommandResult(text, commands.diff_runs(earlier, later, objects))


def _explain_failure(args: argparse.Namespace) -> CommandResult:
    with _translate_errors():
        name, runs, results = commands.load_scenario_history(_get_runs_dir(args), args.cluster, args.scenario)
    history = [
        {
            "run_id": past_run.id,
            "start": past_run.started,
            "verdict": past_run.verdicts[name].value,
            "cause": past_run.causes.get(name),
        }
        for past_run in runs
        if name in past_run.verdicts
    ]
    scenario_result = next((scenario for scenario in results["scenarios"] if scenario["id"] == name), None)
    text = terminal.explain_scenario(name, runs, results, {cause.slug: cause for cause in known_causes()})
    return CommandResult(
        text, {"id": name, "history": history, "run_id": results["run_id"], "scenario": scenario_result}
    )


def _write_fleet(args: argparse.Namespace) -> CommandResult:
    with _translate_errors():
        if getattr(args, "roadmap", None) is not None:
            return whole_roadmap.write_roadmap(_get_runs_dir(args), args.roadmap)
        page = commands.write_fleet(_get_runs_dir(args), {cause.slug: cause for cause in known_causes()})
    return CommandResult(str(page), {"report": page})


def _import_runs(args: argparse.Namespace) -> CommandResult:
    with _translate_errors():
        text, new, known = commands.import_runs(_get_runs_dir(args), args.places)
    return CommandResult(text, {"imported": new, "known": known})


def _write_pins(args: argparse.Namespace) -> CommandResult:
    if parsing.find_inventory_file(args) is None and suites.is_checkout(Path()):
        args.inventory = Path("inventories/lab.toml")
    run.locate_inventory(args)
    session_result = session.run(
        ["-qq", "--pin-from-run" if args.from_run else "--pin", *session.build_pytest_options(args)]
    )
    return CommandResult(data=session_result.pinned, status=session_result.status)


def generate_rbac(args: argparse.Namespace) -> CommandResult:
    """Generate least-privilege RBAC roles from the permissions recorded in the lab or in a saved run."""
    if args.save and paths.CHECKOUT is None:
        raise Failure("--save updates deploy/rbac, so it works only in a source checkout")
    if args.run or args.from_run or args.save:
        _, saved_run = _load_run(args)
        if saved_run.is_attempt:
            raise Failure(f"the run {saved_run.id} has no scenarios\n  to do: name another run")
        if args.save:
            rbac.save(saved_run)
            return CommandResult(str(rbac.FOLDER), {"folder": rbac.FOLDER})
        recorded, settings = rbac.collect_run_permissions(saved_run), saved_run.settings
    else:
        file = parsing.find_inventory_file(args)
        recorded, settings = rbac.load_recorded_permissions(), flatten_inventory(load(file)) if file else {}
    text = rbac.render_manifest(
        rbac.get_profile_permissions(recorded, args.profile), rbac.locate_credential_secrets(settings)
    )
    return CommandResult(text, {"profile": args.profile, "items": list(yaml.safe_load_all(text))})
