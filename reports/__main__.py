"""``python -m reports``, the former name of ``clusterspec report``.

Exit status: 0 green, 1 red, 2 no readable run.
"""

import argparse
import sys

from clusterspec import paths
from clusterspec.cli import parsing, report
from clusterspec.cli import saved_runs as commands
from clusterspec.cli.output import Status, run_handler
from clusterspec.reports import store
from clusterspec.runner.causes import assign_causes, known_causes, reanalyze_causes

__all__ = ["OUT", "assign_causes", "known_causes", "main", "reanalyze_causes"]

OUT = paths.default_runs_dir()


def main(arguments: list[str] | None = None) -> int:
    """Run the command; returns its exit status."""
    argv = sys.argv[1:] if arguments is None else arguments
    if argv[:1] and argv[0] in commands.COMMANDS:
        try:
            print(commands.run_command(argv, OUT, known_causes))
        except (commands.NoAnswer, store.UnreadableRun, OSError) as problem:
            print(problem, file=sys.stderr)
            return 2
        return 0
    parser = argparse.ArgumentParser(
        prog="python -m reports",
        description=__doc__,
        epilog=f"Commands about several runs, each with --help: {', '.join(commands.COMMANDS)}.",
    )
    parser.add_argument(
        "run",
        nargs="?",
        type=parsing.parse_path,
        default=OUT,
        help="a run's folder, its run.json, or a folder of runs",
    )
    report.add_judge_options(parser)
    status = run_handler(report.reevaluate_run, parser.parse_args(argv))
    return {Status.UNKNOWN: 1, Status.USAGE: 2}.get(Status(status), status)


if __name__ == "__main__":
    sys.exit(main())
