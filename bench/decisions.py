"""Benchmark `clusterspec decisions` against plain Kustomize and Helm rendering of the same sources."""

from __future__ import annotations

import argparse
import json
import resource
import subprocess
import sys
import time
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from unittest import mock

from bench.builds import ROOT
from clusterspec.repository.read import read
from clusterspec.repository.reading.programs import Rendered, Runner


def measure(given: argparse.Namespace) -> Iterator[Mapping[str, float]]:
    """Render and check, alternately."""
    if given.repository is None:
        raise OSError("--repository is missing")
    root = given.repository.absolute()
    for _ in range(given.runs):
        before = _of_children()
        _render(root)
        rendered, begun = _of_children(), time.perf_counter()
        command = [sys.executable, "-m", "clusterspec", "decisions", "--output=json", str(root)]
        done = subprocess.run(command, cwd=ROOT, capture_output=True, check=False)
        bare, ours = rendered - before, _of_children() - rendered
        if done.stderr:
            raise OSError(done.stderr.decode(errors="replace"))
        verdicts = [each for each in json.loads(done.stdout)["rules"].values() if each != "off"]
        yield {
            "kustomize and helm alone, processor s": bare,
            "the command, processor s": ours,
            "the second as a multiple of the first (aim: at most 1.2)": ours / bare,
            "the command, s": time.perf_counter() - begun,
            "rules that are on": len(verdicts),
            "of which unknown (aim: at most 15 %)": verdicts.count("unknown"),
        }


def _render(root: Path) -> None:
    """Run the renders of a check with Go's defaults and without origins. In the checkout, Kustomize would fetch."""
    run, environment = Runner.run, Runner._environment  # noqa: SLF001

    def bare(runner: Runner, program: str, arguments: Sequence[str]) -> Rendered:
        if program == "kustomize":
            around = Path(arguments[-1], "kustomization.yaml")
            kept = {
                key: value for key, value in json.loads(around.read_bytes()).items() if key != "buildMetadata"
            }
            around.write_text(json.dumps(kept))
        return run(runner, program, arguments)

    def usual(runner: Runner) -> dict[str, str]:
        return {name: value for name, value in environment(runner).items() if name != "GOMAXPROCS"}

    with mock.patch.multiple(Runner, run=bare, _environment=usual):
        read(root)


def _of_children() -> float:
    """Return the CPU seconds used by all child processes that have exited."""
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime
