"""``python -m bench.blind HALF [INCIDENT …]``: injects incidents into the running lab, and scores the suite.

HALF is a set of the collection, `collection` with the numbers of incidents, or a folder. Incidents with a namespace
of their own are injected at once, those that disturb a shared component in a second round; each round has an unrelated
broken pod. Exit status 1: an incident has not taken effect, or the suite has not run.
An incident that the suite misses lowers the score but is not an error.
"""

from __future__ import annotations

import argparse
import json
import os
import signal
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import asdict
from pathlib import Path

from bench.blind import incidents, scoring
from bench.blind.incidents import Incident
from bench.blind.lab import Failed, RunningLab
from clusterspec import paths
from clusterspec.inventory import InventoryErrors
from clusterspec.inventory.problem import UserError


def _parse_args() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m bench.blind", description=__doc__)
    parser.add_argument("half", help=f"{', '.join(incidents.HALVES)}, collection, or a folder")
    parser.add_argument("incident", nargs="*", help="only these, by name or number")
    parser.add_argument(
        "--suite",
        action="append",
        choices=("check", "readonly", "none"),
        help="what to run, repeatable (check and readonly); none only tries the injections",
    )
    parser.add_argument(
        "--scenario", action="append", default=[], help="also run this id, feature or category (repeatable)"
    )
    parser.add_argument("--round", choices=("isolated", "shared"), help="only this round")
    parser.add_argument(
        "--before", metavar="COMMAND", help="command to run before the applications are built"
    )
    parser.add_argument(
        "--during", metavar="COMMAND", help="command to run while the incidents are in the lab"
    )
    parser.add_argument(
        "--patience", type=int, default=300, metavar="SECONDS", help="timeout per wait (default: 300)"
    )
    parser.add_argument("-n", type=int, default=2, dest="workers", help="processes for scenarios (2)")
    parser.add_argument(
        "--run-dir", type=Path, default=paths.ROOT / "reports/out/blind", help="for runs and scores.json"
    )
    parser.add_argument("--remove", action="store_true", help="only remove what a killed run left")
    return parser.parse_args()


def _build_commands(lab: RunningLab, args: argparse.Namespace) -> Mapping[str, Sequence[str]]:
    """Return the commands to score, by name. `check` has no inventory, so it runs on the lab workstation."""
    program = (sys.executable, "-m", "clusterspec")
    parallel = ("-n", str(args.workers)) if args.workers > 1 else ()
    run = (*program, "run", f"--inventory={lab.inventory}", "--without-refresh", *parallel)
    commands = {
        "check": (*lab.workstation, *program, "check", f"--kubeconfig={lab.kubeconfig}"),
        "readonly": (*run, "--profile=readonly"),
    }
    selected = {name: commands[name] for name in args.suite or commands if name in commands}
    return {**selected, "scenarios": (*run, *args.scenario)} if args.scenario else selected


def _run_suite(command: Sequence[str], folder: Path, log: Path) -> scoring.Document:
    start_time = time.time()
    with log.open("wb") as output:
        subprocess.run(
            [*command, f"--run-dir={folder}"], cwd=paths.ROOT, stdout=output, stderr=output, check=False
        )
    for file in folder.rglob("results.json"):
        if file.stat().st_mtime >= start_time:
            return json.loads(file.read_text(encoding="utf-8"))
    raise UserError("the suite has left no results", f"read {log}")


def _run_hook(command: str | None, lab: RunningLab) -> None:
    if command:
        environment = {**os.environ, "KUBECONFIG": str(lab.kubeconfig)}
        if status := subprocess.run(["bash", "-c", command], env=environment, check=False).returncode:
            _log(f"{command}: exit status {status}")


def _log(text: str) -> None:
    print(f"{time.strftime('%H:%M:%S')} {text}", flush=True)


def _run_round(
    name: str, selected: Sequence[Incident], lab: RunningLab, args: argparse.Namespace
) -> tuple[list[scoring.Score], dict[str, str]]:
    """Return the scores of one round, and its errors by name."""
    injected = [
        member.bind(incidents.random_name(), lab.domain) for member in (*selected, incidents.BYSTANDER)
    ]
    _log(f"{name}: injecting " + ", ".join(f"{member.name} as {member.app}" for member in injected))
    errors = lab.inject(injected)
    _log(f"{name}: {len(injected) - len(errors)} of {len(injected)} have taken effect")
    for incident, error in errors.items():
        print(f"ERROR {incident}: {error}", flush=True)
    _run_hook(args.during, lab)
    results: list[scoring.Document] = []
    for suite, command in _build_commands(lab, args).items():
        try:
            results.append(_run_suite(command, args.run_dir / suite, args.run_dir / f"{name}-{suite}.log"))
        except UserError as problem:
            errors[f"{name} {suite}"] = str(problem)
            print(f"ERROR {suite}: {problem}", flush=True)
        _log(f"{name}: {suite} has ended")
    if not results:
        return [], errors
    scores = [
        scoring.score(member, injected, results) for member in injected[:-1] if member.name not in errors
    ]
    for score in scores:
        incident = score.incident
        print(
            f"{'red' if score.red else 'NOT RED':<8}{score.cause:<6}{incident.name} ({incident.app}, {incident.harm})"
        )
        if score.cause != "right":
            print(f"    expected {' or '.join(incident.objects)} with {' and '.join(incident.reason)}")
        for line in score.said or [f"red without a cause: {scenario_id}" for scenario_id in score.red]:
            print(f"    {line[:300]}")
    for line in scoring.find_unrelated_causes(injected, results):
        print(f"unrelated to any incident: {line[:300]}")
    return scores, errors


def _format_summary(scores: Sequence[scoring.Score]) -> str:
    counts = Counter(score.cause for score in scores)
    figures = {"red": sum(bool(score.red) for score in scores)}
    figures |= {cause: counts[cause] for cause in ("right", "wrong", "none")}
    shares = ", ".join(f"{count} {name} ({count / len(scores):.0%})" for name, count in figures.items())
    return f"{len(scores)} incidents (model-labelled): {shares}"


def _measure(args: argparse.Namespace) -> int:
    folder = {**incidents.HALVES, "collection": incidents.COLLECTION}.get(args.half, Path(args.half))
    selected = incidents.load(folder, args.incident)
    rounds = {
        "isolated": [incident for incident in selected if not incident.shared],
        "shared": [incident for incident in selected if incident.shared],
    }
    lab = RunningLab(args.patience)
    args.run_dir = args.run_dir.resolve()
    args.run_dir.mkdir(parents=True, exist_ok=True)
    scores: list[scoring.Score] = []
    errors: dict[str, str] = {}
    with lab.lock():
        lab.remove()
        if args.remove:
            return 0
        _run_hook(args.before, lab)
        for name, members in rounds.items():
            if not members or args.round not in {None, name}:
                continue
            try:
                scored, failed = _run_round(name, members, lab, args)
                scores += scored
                errors |= failed
                saved = {"scores": [asdict(score) for score in scores], "errors": errors}
                (args.run_dir / "scores.json").write_text(json.dumps(saved, indent=1), encoding="utf-8")
            finally:
                lab.remove()
                _log(f"{name}: removed")
    if scores:
        print(_format_summary(scores))
    if errors:
        print(f"errors of the harness, not counted: {', '.join(errors)}")
    return 1 if errors else 0


def main() -> int:
    """Run the benchmark. Return 1 if the results are incomplete."""
    args = _parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        return _measure(args)
    except (UserError, InventoryErrors, Failed, OSError) as problem:
        print(f"error: {problem}", file=sys.stderr)
        return 1


if __name__ == "__main__":
    sys.exit(main())
