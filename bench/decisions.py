"""Benchmark `clusterspec decisions` against plain Kustomize and Helm rendering of the same sources."""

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
from clusterspec.bootstrap.repository.read import read
from clusterspec.bootstrap.repository.reading.programs import ProgramRunner, RenderOutput


def measure(args: argparse.Namespace) -> Iterator[Mapping[str, float]]:
    """Render and check, alternately."""
    if args.repository is None:
        raise OSError("--repository is missing")
    root = args.repository.absolute()
    for _ in range(args.runs):
        before = _read_child_cpu_seconds()
        _render(root)
        after_render, start_time = _read_child_cpu_seconds(), time.perf_counter()
        command = [sys.executable, "-m", "clusterspec", "decisions", "--output=json", str(root)]
        process = subprocess.run(command, cwd=ROOT, capture_output=True, check=False)
        render_cpu, check_cpu = after_render - before, _read_child_cpu_seconds() - after_render
        if process.stderr:
            raise OSError(process.stderr.decode(errors="replace"))
        verdicts = [verdict for verdict in json.loads(process.stdout)["rules"].values() if verdict != "off"]
        yield {
            "kustomize and helm alone, processor s": render_cpu,
            "the command, processor s": check_cpu,
            "the second as a multiple of the first (aim: at most 1.2)": check_cpu / render_cpu,
            "the command, s": time.perf_counter() - start_time,
            "rules that are on": len(verdicts),
            "of which unknown (aim: at most 15 %)": verdicts.count("unknown"),
        }


def _render(root: Path) -> None:
    """Render as the checks do, with Go's defaults and without origin annotations.

    This uses the checks' own runner, because Kustomize would fetch remote resources if it ran in the checkout.
    """
    run, environment = ProgramRunner.run, ProgramRunner._environment  # noqa: SLF001

    def run_without_origins(runner: ProgramRunner, program: str, arguments: Sequence[str]) -> RenderOutput:
        if program == "kustomize":
            wrapper_file = Path(arguments[-1], "kustomization.yaml")
            kept = {
                key: value
                for key, value in json.loads(wrapper_file.read_bytes()).items()
                if key != "buildMetadata"
            }
            wrapper_file.write_text(json.dumps(kept))
        return run(runner, program, arguments)

    def default_go_environment(runner: ProgramRunner) -> dict[str, str]:
        return {name: value for name, value in environment(runner).items() if name != "GOMAXPROCS"}

    with mock.patch.multiple(ProgramRunner, run=run_without_origins, _environment=default_go_environment):
        read(root)


def _read_child_cpu_seconds() -> float:
    """Return the CPU seconds used by all child processes that have exited."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime
