"""The audit of a repository, compared with rendering its kustomizations by kubectl alone."""

from __future__ import annotations

import argparse
import os
import resource
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from bench.builds import ROOT
from clusterspec.repository.read import read

_AUDIT = """
import sys
from datetime import date
from pathlib import Path
from clusterspec.repository.audit import audit
from clusterspec.repository.read import read
from clusterspec.repository.rule import discover
from clusterspec.repository.waivers import Waivers
audit(read(Path(sys.argv[1])), discover().values(), Waivers(), date.today())
"""


def measure(given: argparse.Namespace) -> Iterator[Mapping[str, float]]:
    """Render and audit, alternately."""
    if given.repository is None:
        raise OSError("--repository is missing")
    root = given.repository.absolute()
    names = ("kustomization.yaml", "kustomization.yml", "Kustomization")
    found = sorted({root / each.path for each in read(root).renders})
    folders = [folder for folder in found if any((folder / name).is_file() for name in names)]

    def render(folder: Path) -> None:
        command = ["kubectl", "kustomize", "--load-restrictor=LoadRestrictionsNone", str(folder)]
        subprocess.run(command, capture_output=True, check=True)

    def render_all() -> None:
        with ThreadPoolExecutor(max_workers=os.cpu_count() or 2) as pool:
            list(pool.map(render, folders))

    def audit() -> None:
        subprocess.run([sys.executable, "-c", _AUDIT, str(root)], cwd=ROOT, capture_output=True, check=True)

    for _ in range(given.runs):
        (bare, bare_cpu), (ours, ours_cpu) = _timed(render_all), _timed(audit)
        yield {
            f"kubectl kustomize of {len(folders)} folders, s": bare,
            "reading the repository and judging all rules, s": ours,
            "the second as a multiple of the first (aim: at most 1.5)": ours / bare,
            "the same in CPU time": ours_cpu / bare_cpu,
        }


def _timed(call: Callable[[], None]) -> tuple[float, float]:
    """Wall-clock seconds, and CPU seconds of child processes."""
    before, begun = resource.getrusage(resource.RUSAGE_CHILDREN), time.perf_counter()
    call()
    seconds, after = time.perf_counter() - begun, resource.getrusage(resource.RUSAGE_CHILDREN)
    return seconds, after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
