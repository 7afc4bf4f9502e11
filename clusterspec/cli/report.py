"""``clusterspec report``: inspect, compare and re-evaluate saved runs."""

from __future__ import annotations

import argparse
import contextlib
import re
import sys
from collections.abc import Generator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from clusterspec import paths, suites
from clusterspec.cli import parsing, run
from clusterspec.cli.output import Answer, Failure, Status

if TYPE_CHECKING:
    from clusterspec.reports.model import Run

ROLES = ("readonly", "conformance", "disruptive")
"""The profiles that have their own RBAC roles."""
_RUN_ID = re.compile(r"\d{8}T\d{6}Z-[0-9a-f]+")


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser, below = parsing.group(commands, "report", "re-evaluate a saved run, compare runs, or record expected results")
    parser.implied = _implied
    parser.epilog = "The default command is `judge`: `clusterspec report RUN` re-evaluates that run."
    judging = parsing.command(
        below,
        "judge",
        "re-evaluate a run with the current rules, and write its report",
        judge,
        "--run-dir",
    )
    judging.add_argument(
        "run", nargs="?", type=parsing.path, metavar="RUN", help="the run's id or folder (default: the newest run)"
    )
    add_judging(judging)
    parser.default_command = judging

    comparing = parsing.command(below, "compare", "show what changed between two runs", _compare, "--run-dir")
    comparing.add_argument(
        "then", nargs="?", metavar="A", help="id or date of a run (default: the last green one, or else the previous)"
    )
    comparing.add_argument("now", nargs="?", metavar="B", help="id or date of a later run (default: the newest)")
    asking = parsing.command(below, "why", "show when a scenario started failing, and why", _why, "--run-dir")
    asking.add_argument("scenario", metavar="SCENARIO", help="the scenario's id, or words from its name")
    for each in (comparing, asking):
        each.add_argument("--cluster", metavar="NAME", help="the cluster (default: the one tested last)")
    parsing.command(
        below, "fleet", "write a page with one row for each cluster", _fleet, "--run-dir"
    ).add_argument(
        "--roadmap",
        nargs="*",
        type=parsing.path,
        metavar="FOLDER",
        help="write one row per roadmap item instead, using the newest results of every cluster and lab variant, "
        "including the runs in these folders",
    )
    parsing.command(
        below, "import", "import runs that were recorded elsewhere into the history", _import, "--run-dir"
    ).add_argument(
        "places", nargs="+", type=parsing.path, metavar="FOLDER", help="a run, or a folder with runs"
    )
    _add_pin(below)
    _add_rights(below)


def add_judging(parser: argparse.ArgumentParser) -> None:
    """Declare the options of ``judge``."""
    parser.add_argument("--forget-pins", action="store_true", help="do not compare with the expected results (the pins file)")
    parser.add_argument("--forget-expected", dest="forget_pins", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument(
        "--require-finished",
        action="store_true",
        help="write nothing; fail unless the run finished with a green verdict (detects killed runs)",
    )


def _add_pin(below: parsing.Commands) -> None:
    parser = parsing.command(
        below,
        "pin",
        "write the expected result of every scenario to a pins file next to the inventory",
        _pin,
        *("--inventory", "--run-dir"),
        more="From then on, a run fails if a scenario that has run before is missing or unsupported.",
    )
    run.add_suite(parser)
    parser.add_argument("--from-run", action="store_true", help="also record the scenarios that were unsupported in the newest run")


def _add_rights(below: parsing.Commands) -> None:
    parser = parsing.command(
        below, "rights", "print a ServiceAccount with least-privilege RBAC roles for a profile", rights, "--run-dir"
    )
    parsing.add(parser, "--inventory", help=f"grant access to this inventory's Secrets (default: {suites.INVENTORY})")
    parser.add_argument("--profile", choices=ROLES, default=ROLES[0], help=f"the scenarios to allow (default: {ROLES[0]})")
    parser.add_argument("run", nargs="?", type=parsing.path, metavar="RUN", help="like --from-run, but use this run")
    parser.add_argument(
        "--from-run", action="store_true", help="use the permissions that the newest run needed, including your own scenarios"
    )
    parser.add_argument("--save", action="store_true", help="in a checkout: update deploy/rbac from the run")


def _implied(words: Sequence[str]) -> str | None:
    """Return the default subcommand, unless the arguments request help or look like a misspelt command."""
    first = words[0] if words else "."
    named = first.startswith(("-", "~")) or "/" in first or _RUN_ID.fullmatch(first) or Path(first).exists()
    return "judge" if named and first not in {"-h", "--help"} else None


def _out(given: argparse.Namespace) -> Path:
    return getattr(given, "run_dir", None) or paths.runs(Path.cwd())


def _saved(given: argparse.Namespace) -> tuple[Path, Run]:
    """Load the run named on the command line, or else the newest run."""
    from clusterspec.reports import store

    place: Path = given.run or _out(given)
    if _RUN_ID.fullmatch(str(place)) and not place.exists():
        place = _out(given) / "runs" / place
    if given.run is None and not store.saved(place):
        raise Failure(
            f"no run is saved in {place}\n  to do: pass the folder of runs with --run-dir, or start a run"
        )
    with _asking():
        folder = store.find(place)
        return folder, store.load(folder)


@contextlib.contextmanager
def _asking() -> Generator[None]:
    from clusterspec.cli import saved_runs as commands
    from clusterspec.reports import store

    try:
        yield
    except (commands.NoAnswer, store.UnreadableRun) as problem:
        raise Failure(str(problem)) from problem


def judge(given: argparse.Namespace) -> Answer:
    """Re-evaluate a saved run and rewrite its reports."""
    from clusterspec.cli.verdict import status_of
    from clusterspec.redaction.redactor import Redactor
    from clusterspec.reports import publish, results, roots, summary
    from clusterspec.runner.causes import with_causes

    folder, saved = _saved(given)
    # A run that was moved elsewhere is its own folder of runs.
    out = folder.parent.parent if folder.parent.name == "runs" else folder
    if given.forget_pins:
        saved = replace(saved, pins={}, expected={})
    if given.require_finished:
        return _finished(out, saved)
    saved = with_causes(saved, folder)
    problems, judged = publish.publish(out, folder, saved, Redactor())
    for problem in problems:
        print(problem, file=sys.stderr)
    found = roots.roots(saved, judged)
    reasons = (*roots.own_reasons(judged, found), *judged.why_red[len(judged.run_reasons) :])
    lines = [
        f"{saved.cluster}, {saved.id}: {judged.sentence}",
        *(f"  {line}" for line in summary.lines(found, roots.also_broken(judged, found))),
        *(f"  red: {reason}" for reason in reasons),
        *(f"  note: {note}" for note in judged.attention),
        str(folder / publish.PAGE),
    ]
    data = {**results.results(saved, judged), "report": folder / publish.PAGE}
    return Answer("\n".join(lines), data, Status.RED if problems else status_of(data))


def _finished(out: Path, saved: Run) -> Answer:
    from clusterspec.cli.verdict import status_of
    from clusterspec.reports import judge, results, store

    if killed := store.unrecorded(out):
        raise Failure(f"The run {killed} was killed before it recorded anything.", Status.UNKNOWN)
    judged = judge.judge(saved)
    for reason in judged.why_red:
        print(f"{saved.cluster}, {saved.id}: {reason}", file=sys.stderr)
    data = results.results(saved, judged)
    return Answer(data=data, status=status_of(data))


def _compare(given: argparse.Namespace) -> Answer:
    from clusterspec.cli import saved_runs as commands
    from clusterspec.reports import terminal
    from clusterspec.runner.causes import known_causes

    with _asking():
        then, now = commands.two_runs(_out(given), given.cluster, given.then, given.now)
    objects = commands.changed_objects(_out(given), then, now)
    text = terminal.compared(then, now, {each.slug: each for each in known_causes()}, objects)
    return Answer(text, commands.differences(then, now, objects))


def _why(given: argparse.Namespace) -> Answer:
    from clusterspec.cli import saved_runs as commands
    from clusterspec.reports import terminal
    from clusterspec.runner.causes import known_causes

    with _asking():
        name, runs, results = commands.story(_out(given), given.cluster, given.scenario)
    history = [
        {
            "run_id": one.id,
            "start": one.started,
            "verdict": one.verdicts[name].value,
            "cause": one.causes.get(name),
        }
        for one in runs
        if name in one.verdicts
    ]
    shown = next((each for each in results["scenarios"] if each["id"] == name), None)
    text = terminal.explained(name, runs, results, {each.slug: each for each in known_causes()})
    return Answer(text, {"id": name, "history": history, "run_id": results["run_id"], "scenario": shown})


def _fleet(given: argparse.Namespace) -> Answer:
    from clusterspec.cli import saved_runs as commands
    from clusterspec.runner.causes import known_causes

    with _asking():
        if getattr(given, "roadmap", None) is not None:
            from clusterspec.cli import whole_roadmap

            return whole_roadmap.answer(_out(given), given.roadmap)
        page = commands.write_fleet(_out(given), {each.slug: each for each in known_causes()})
    return Answer(str(page), {"report": page})


def _import(given: argparse.Namespace) -> Answer:
    from clusterspec.cli import saved_runs as commands

    with _asking():
        text, new, known = commands.imported(_out(given), given.places)
    return Answer(text, {"imported": new, "known": known})


def _pin(given: argparse.Namespace) -> Answer:
    if parsing.inventory_file(given) is None and suites.is_checkout(Path()):
        given.inventory = Path("inventories/lab.toml")
    run.locate(given)
    from clusterspec.cli import session

    ended = session.run(["-qq", "--pin-from-run" if given.from_run else "--pin", *session.options_of(given)])
    return Answer(data=ended.pinned, status=ended.status)


def rights(given: argparse.Namespace) -> Answer:
    """Generate least-privilege RBAC roles from the permissions recorded in the lab or in a saved run."""
    import yaml

    from clusterspec import rbac
    from clusterspec.inventory import load
    from clusterspec.inventory.write import flattened

    if given.save and paths.CHECKOUT is None:
        raise Failure("--save updates deploy/rbac, so it works only in a source checkout")
    if given.run or given.from_run or given.save:
        _, saved = _saved(given)
        if given.save:
            rbac.save(saved)
            return Answer(str(rbac.FOLDER), {"folder": rbac.FOLDER})
        recorded, settings = rbac.of_run(saved), saved.settings
    else:
        file = parsing.inventory_file(given)
        recorded, settings = rbac.committed(), flattened(load(file)) if file else {}
    text = rbac.manifest(rbac.of_profile(recorded, given.profile), rbac.secrets(settings))
    return Answer(text, {"profile": given.profile, "items": list(yaml.safe_load_all(text))})
