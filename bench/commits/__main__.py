"""``python -m bench.commits``: pushes commits to the running lab, and scores ``clusterspec verify`` after each push.

Witnesses, scripts that use none of our code, confirm the effect of each commit. A miss only lowers the score; a witness
that contradicts the expected effect is reported as an error.
"""

import argparse
import json
import shutil
import signal
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from bench.blind.lab import Failed, RunningLab
from bench.commits import cases, repositories, results, series, unseen_table
from bench.commits.trials import Options, Trials
from bench.commits.unseen_trials import UnseenTrials
from bench.commits.workstation import Workstation
from clusterspec.core import paths
from clusterspec.lab.artifacts import tools
from clusterspec.lab.provider import LabProvider
from clusterspec.lab.units.layer_01_infrastructure import git_server
from clusterspec.target import provider
from clusterspec.target.inventory.problem import UserError


@contextmanager
def _create_private_folder(folder: Path) -> Iterator[Path]:
    """Provide an empty folder. It has a fixed name, so that a killed run leaves no password behind for long."""
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(mode=0o700)
    try:
        yield folder
    finally:
        shutil.rmtree(folder, ignore_errors=True)


def _run_cases(
    repository: repositories.Repository, selected: Sequence[cases.Case], args: argparse.Namespace
) -> None:
    scenarios = "none" if args.shared else args.scenarios
    options = Options(
        args.results.with_suffix(".runs"), scenarios, args.shared, args.witness_only, args.against
    )
    trials = (UnseenTrials if args.unseen else Trials)(repository, options)
    try:
        repository.open()
        for line in trials.begin():
            print(line, flush=True)
        for case in selected:
            for result in trials.run_case(case):
                results.append(args.results, result)
                print(result, flush=True)
                for verdict in result.verdicts.values() if args.verbose else ():
                    print(verdict.printed, json.dumps(verdict.answer), sep="", flush=True)
    finally:
        repository.close()
        trials.end()


def _measure(selected: Sequence[cases.Case], args: argparse.Namespace) -> bool:
    """Run the selected cases. Return whether every repository completed."""
    tools.offer()
    # A script's background job ignores SIGINT, and so would the commands that a trial has to interrupt.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    lab, is_complete = RunningLab(timeout=180), True
    with lab.lock(), _create_private_folder(lab.folder / "commits") as folder:
        workstation = Workstation(lab, folder)
        remote = git_server.repository(
            LabProvider(workstation.lab_inventory, provider.ProviderOptions(build="up")).lab()
        )
        all_repositories = [
            repositories.create_repository(name, workstation, remote) for name in cases.REPOSITORIES
        ]
        for repository in reversed(all_repositories):
            repository.close()
        _prepare_results_file(args.results, resume=args.resume)
        if args.series:
            series.measure(
                next(shop for shop in all_repositories if shop.name == cases.SHOP), args.results, args.series
            )
            return True
        completed = {result.name for result in results.read(args.results)}
        for repository in all_repositories:
            pending_cases = [
                case
                for case in selected
                if case.repository == repository.name and set(case.pushes) - completed
            ]
            try:
                if pending_cases:
                    _run_cases(repository, pending_cases, args)
            except Failed as failed:
                print(
                    f"error: the {repository.name} repository was aborted: {failed}",
                    file=sys.stderr,
                    flush=True,
                )
                is_complete = False
    return is_complete


def _prepare_results_file(file: Path, *, resume: bool) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    if file.exists() and not resume:
        timestamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(file.stat().st_mtime))
        file.rename(file.with_stem(f"{file.stem}-{timestamp}"))


def _build_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="python -m bench.commits", description=__doc__)
    add = parser.add_argument
    add("only", nargs="*", help="only these: a part of a name, a kind, or platform, shop or depot")
    add("--list", action="store_true", help="print the selected commits in their order, and push none")
    add("--table", action="store_true", help="print the table of the results so far, and push none")
    add(
        "--results",
        type=lambda name: Path(name).absolute(),
        metavar="FILE",
        help="file to append results to; an existing file is renamed "
        "(default: commits.jsonl, series[-N].jsonl, unseen.jsonl or unseen-witnesses.jsonl in reports/out)",
    )
    add("--resume", action="store_true", help="run only the commits that have no result yet")
    add(
        "--scenarios",
        choices=("none", "sample", "all"),
        default="sample",
        help="the pushes that are also verified with an inventory (sample: the harmful ones, and ten others)",
    )
    add("--seed", type=int, default=1, help="random seed for the commit order (default: 1)")
    add(
        "--shared",
        action="store_true",
        help="the lab is shared: check only the benchmark's namespaces and leave the platform unchanged",
    )
    add("--harmless", type=int, metavar="N", help="push this many harmless commits for each harmful one")
    add("-v", "--verbose", action="store_true", help="print the full output of each run")
    add(
        "--series",
        nargs="?",
        const="1",
        choices=series.FILES,
        help="run the 20 consecutive pushes of cases/series.yaml (1, the default) or series-N.yaml (2 or 3)",
    )
    add("--unseen", action="store_true", help="run the blind set, cases/unseen.yaml, in both modes")
    add(
        "--witness-only",
        action="store_true",
        help="with --unseen: validate the cases, and do not run `verify`",
    )
    add(
        "--against",
        type=lambda name: Path(name).absolute(),
        metavar="CHECKOUT",
        help="with --unseen: compare the time of the timed cases with this checkout of clusterspec",
    )
    return parser


def _parse_arguments(arguments: Sequence[str] | None) -> argparse.Namespace:
    parser = _build_parser()
    args = parser.parse_args(arguments)
    if (args.witness_only or args.against) and not args.unseen:
        parser.error("--witness-only and --against need --unseen")
    if args.unseen and (args.shared or args.scenarios == "none"):
        parser.error("--unseen cannot be combined with --shared or --scenarios=none")
    if args.against and not (args.against / "clusterspec/__main__.py").is_file():
        parser.error(f"{args.against} is not a checkout of clusterspec")
    if args.series and (args.only or args.list or args.resume or args.shared or args.unseen):
        parser.error("--series can only be combined with --results and --table")
    name = "unseen" if args.unseen else "commits"
    if args.series or args.witness_only:
        name = series.FILES[args.series] if args.series else "unseen-witnesses"
    args.results = args.results or paths.ROOT / f"reports/out/{name}.jsonl"
    return args


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark. Return 1 if the results are incomplete."""
    args, is_complete = _parse_arguments(arguments), True
    try:
        available_cases = [
            case
            for case in cases.load(unseen=args.unseen)
            if not (args.shared and case.repository == cases.PLATFORM)
        ]
        selected = cases.select(available_cases, args.only, args.harmless, args.seed)
        if args.list:
            print("\n".join(f"{case.repository:<10}{case.kind:<13}{case.name}" for case in selected))
            return 0
        if not args.table:
            is_complete = _measure(selected, args)
    except (UserError, Failed) as problem:
        print(f"error: {problem}", file=sys.stderr)
        is_complete = False
        if not args.series:
            return 1
    if args.series:
        print("\n".join(series.format_table(args.results, args.series)))
        return 0 if is_complete else 1
    saved_results = results.read(args.results)
    if args.witness_only:
        print("\n".join(map(str, saved_results)))
        is_complete &= not any(result.error for result in saved_results)
    elif args.unseen:
        print("\n".join(unseen_table.format_table(available_cases, saved_results)))
    else:
        print("\n".join(results.table(saved_results)))
    selected_pushes = {name for case in selected for name in case.pushes}
    if missing := selected_pushes - {result.name for result in saved_results}:
        print(f"{len(missing)} pushes have no result yet: go on with --resume")
        is_complete &= args.table
    return 0 if is_complete else 1


if __name__ == "__main__":
    sys.exit(main())
