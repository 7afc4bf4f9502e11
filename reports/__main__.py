"""Judge a saved run again, with the current rules and incidents, and write its documents.

    python -m reports                            the newest run of reports/out
    python -m reports reports/out/runs/<run id>  that run
    python -m reports out --forget-pins          without the pins that the run recorded
    python -m reports --require-finished         only the exit status: for the end of a CI recipe
    python -m reports compare [A [B]]            what changed between two runs
    python -m reports why SCENARIO               why a scenario is red, and the command that reproduces it
    python -m reports fleet                      a page with one row for each cluster
    python -m reports rights [RUN]               the least RBAC for a profile, as a manifest
    python -m reports import FOLDER              take runs that were recorded elsewhere into the history

Exit status: 0 green, 1 red, 2 no readable run.
"""

from __future__ import annotations

import argparse
import sys
from dataclasses import replace
from pathlib import Path

from clusterspec import paths
from clusterspec.diagnosis.causes import Naming, candidates, discover, name_of
from clusterspec.faults.fault import causes, relation
from clusterspec.redaction.redactor import Redactor
from clusterspec.reports import attachments, commands, publish, roots, store
from clusterspec.reports.judge import judge
from clusterspec.reports.model import Attachment, Incident, Run, Scenario

OUT = paths.runs()


def main(arguments: list[str] | None = None) -> int:
    """Run the command; returns its exit status."""
    given = sys.argv[1:] if arguments is None else arguments
    if given[:1] and given[0] in commands.COMMANDS:
        return _about_history(given)
    parser = argparse.ArgumentParser(
        prog="python -m reports",
        description=(__doc__ or "").partition("\n")[0],
        epilog=f"Commands about several runs, each with --help: {', '.join(commands.COMMANDS)}.",
    )
    parser.add_argument(
        "run", nargs="?", type=Path, default=OUT, help="a run's folder, its run.json, or a folder of runs"
    )
    parser.add_argument("--forget-pins", action="store_true", help="do not compare with the pinned scenarios")
    parser.add_argument(
        "--require-finished",
        action="store_true",
        help="write nothing; fail if the newest run ended without its verdict, which pytest cannot report itself",
    )
    chosen = parser.parse_args(given)
    try:
        folder = store.find(chosen.run)
        run = store.load(folder)
    except store.UnreadableRun as problem:
        print(problem, file=sys.stderr)
        return 2
    if chosen.forget_pins:
        run = replace(run, pins={})
    if chosen.require_finished:
        return _require_finished(_out_folder(folder), run)
    run = with_causes(run, folder)
    problems, judged = publish.publish(_out_folder(folder), folder, run, Redactor())
    for problem in problems:
        print(problem, file=sys.stderr)
    found = roots.roots(run, judged)
    print(f"{run.cluster}, {run.id}: {judged.sentence}")
    for reason in (*roots.own_reasons(judged, found), *judged.why_red[len(judged.run_reasons) :]):
        print(f"  red: {reason}")
    for root in found:
        print(f"  {len(root.results):>4}  {root.title if root.incident else f'no known cause: {root.title}'}")
    for note in judged.attention:
        print(f"  note: {note}")
    print(folder / publish.PAGE)
    return 1 if problems else judged.exit_code


def _about_history(arguments: list[str]) -> int:
    """Answer a question about several runs."""
    try:
        print(commands.answer(arguments, OUT, known_causes))
    except (commands.NoAnswer, store.UnreadableRun, OSError) as problem:
        print(problem, file=sys.stderr)
        return 2
    return 0


def _require_finished(out: Path, run: Run) -> int:
    """The exit status of the newest run, which is red if the run was killed."""
    if killed := store.unrecorded(out):
        print(f"The run {killed} was killed before it began its record.", file=sys.stderr)
        return 1
    judged = judge(run)
    for reason in judged.why_red:
        print(f"{run.cluster}, {run.id}: {reason}", file=sys.stderr)
    return judged.exit_code


def with_causes(run: Run, folder: Path) -> Run:
    """The run with the causes of its red scenarios identified again, in the order in which they started."""

    def read(attachment: Attachment) -> str:
        return (attachments.content(folder, attachment) or b"").decode("utf-8", "replace")

    naming = Naming(relation(), read)
    order = sorted(
        (each for each in run.scenarios if each.verdict.red), key=lambda each: (each.started, each.id)
    )
    again = {each.id: named(each, naming) for each in order}
    scenarios = tuple(again.get(each.id, each) for each in run.scenarios)
    return replace(run, scenarios=scenarios, incidents=known_causes())


def named(scenario: Scenario, naming: Naming) -> Scenario:
    """The red scenario with the causes that its facts identify, or with the one that it is a consequence of."""
    name, found = name_of(scenario), naming.causes(scenario)
    root = found[0] if found else naming.root(scenario)
    return replace(scenario, causes=found, root=root, incidents=candidates(name, causes(name)))


def known_causes() -> tuple[Incident, ...]:
    """All known causes, as in the record of a run."""
    return tuple(
        Incident(one.slug, one.symptom, one.cause, one.cure, one.reproduce) for one in discover().values()
    )


def _out_folder(folder: Path) -> Path:
    """The folder ``out`` of a run's folder; a run that was moved elsewhere is its own."""
    return folder.parent.parent if folder.parent.name == "runs" else folder


if __name__ == "__main__":
    sys.exit(main())
