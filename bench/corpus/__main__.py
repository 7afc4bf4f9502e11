"""``python -m bench.corpus``: replay the recordings in tests/corpus; print total and per-rule scores.

With ``--record``, record the running lab instead. A miss lowers the score but is not an error.
"""

import argparse
import signal
import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from bench.blind import incidents
from bench.blind.lab import Failed, RunningLab
from bench.corpus import disguise, figures, injecting, recorder, recording
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.inventory import InventoryErrors
from clusterspec.target.inventory.problem import UserError

_TIMEOUT_SECONDS = 300


def _parse_args() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m bench.corpus", description=__doc__)
    parser.add_argument(
        "-v", "--verbose", action="store_true", help="also list each miss and each false alarm"
    )
    parser.add_argument("--only", choices=("incidents", "healthy"), help="replay only these recordings")
    parser.add_argument(
        "--record",
        type=Path,
        metavar=f"FILE{recording.SUFFIX}",
        help="inject the named incidents and record the lab; without any, record the healthy lab",
    )
    parser.add_argument(
        "incident", nargs="*", help="with --record: numbers, or sets (without those of shared components)"
    )
    args = parser.parse_args()
    if args.incident and not args.record:
        parser.error("incidents are named only with --record")
    return args


def _load_groups(names: Sequence[str]) -> list[list[incidents.Incident]]:
    """Return a group for each set, and one of the single incidents."""
    sets = [incidents.of_set(name) for name in names if name in incidents.SETS]
    groups = [[incident for incident in members if not incident.shared] for members in sets]
    single = [name for name in names if name not in incidents.SETS]
    return [*groups, incidents.load(single)] if single else groups


def _record(file: Path, names: Sequence[str]) -> None:
    groups = _load_groups(names)
    lab, api = RunningLab(_TIMEOUT_SECONDS), recorder.api_of_lab()
    with lab.lock():
        lab.remove()
        if not groups:
            recording.save(recorder.record(api, whole_logs=True), file)
            return
        try:
            notes = injecting.inject(lab, api, groups)
            subjects = injecting.subjects(notes)
            recorded = recorder.record_unredacted(api, subjects, without=notes["left_out"])
            recording.save(disguise.redact_recording(replace(recorded, notes=notes), subjects), file)
        finally:
            lab.remove()
    for name, reason in notes["errors"].items():
        print(f"not counted: {name}: {reason}")


def _replay(args: argparse.Namespace) -> None:
    measured = figures.measure(
        recording.files(recording.INCIDENTS) if args.only != "healthy" else (),
        recording.files(recording.HEALTHY) if args.only != "incidents" else (),
    )
    sections = [figures.details] if args.verbose else []
    print("\n\n".join("\n".join(section(measured)) for section in (*sections, figures.table, figures.totals)))


def main() -> int:
    """Run the command. Return 1 on failure."""
    args = _parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        if args.record:
            _record(args.record, args.incident)
        else:
            _replay(args)
    except (UserError, InventoryErrors, Failed, CannotObserve, OSError) as problem:
        print(f"error: {problem}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
