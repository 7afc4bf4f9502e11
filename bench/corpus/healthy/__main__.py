"""``python -m bench.corpus.healthy [STEP …]``: records real programs as healthy pods in the running lab.

By default, all steps run in order, and the programs are removed even after a failure. Requires root and Debian 12's apt
package lists. The recordings replace tests/corpus/healthy/programs-*.
"""

import argparse
import signal
import sys
import time

from bench.corpus.healthy import catalogue
from bench.corpus.healthy.stage import Stage
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import NeverHappened, pause
from clusterspec.target.inventory.problem import UserError

_STEPS = {
    "deploy": "start the programs and their test clients",
    "steady": "wait, and record",
    "rollout": "replace every pod, and record",
    "reboot": "cut the node's power, and record when all is ready again",
    "second-reboot": "repeat the power cut, and record",
    "settled": "wait, and record",
    "remove": "remove the programs, also what a killed run left",
}


def _parse_args() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m bench.corpus.healthy", description=__doc__)
    parser.add_argument("steps", nargs="*", metavar="STEP", help="; ".join(map(": ".join, _STEPS.items())))
    parser.add_argument(
        "--node", default="worker0", help="the worker that runs the programs (default: worker0)"
    )
    parser.add_argument(
        "--wait",
        type=int,
        default=420,
        metavar="SECONDS",
        help="how long `steady` and `settled` wait (default: 420)",
    )
    args = parser.parse_args()
    if unknown := [step for step in args.steps if step not in _STEPS]:
        parser.error(f"{unknown[0]} is not a step; choose from {', '.join(_STEPS)}")
    return args


def _run_step(step: str, stage: Stage, wait_seconds: int) -> None:
    print(f"{time.strftime('%H:%M:%S')} {step}: {_STEPS[step]}", flush=True)
    match step:
        case "deploy":
            stage.deploy()
            return
        case "remove":
            stage.remove()
            return
        case "rollout":
            stage.roll_out()
        case "reboot" | "second-reboot":
            stage.reboot()
        case _:
            pause(wait_seconds)
    print(f"{time.strftime('%H:%M:%S')} wrote {stage.record(step)}", flush=True)


def main() -> int:
    """Run the command; 1 if a step has failed."""
    args = _parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        stage = Stage(catalogue.load(), args.node)
        try:
            for step in args.steps or [step for step in _STEPS if step != "remove"]:
                _run_step(step, stage, args.wait)
        finally:
            if not args.steps:
                _run_step("remove", stage, args.wait)
    except (UserError, NeverHappened, CannotObserve, OSError) as problem:
        print(f"error: {problem}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
