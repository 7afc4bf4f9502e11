"""Benchmark fleet reporting by simulating nightly runs of many clusters from one recorded run."""

from __future__ import annotations

import argparse
import json
import random
import resource
import shutil
import tempfile
import time
from collections.abc import Iterator, Mapping
from concurrent.futures import ProcessPoolExecutor
from contextlib import closing
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

from playwright.sync_api import sync_playwright

from bench.builds import ROOT
from clusterspec import text
from clusterspec.probes.browser.session import FLAGS
from clusterspec.reports import fleet, history, results, store
from clusterspec.reports.judge import judge
from clusterspec.reports.model import Run, Scenario, Verdict
from clusterspec.reports.past import Past
from clusterspec.state import atomic

_RED = 0.0003
"""Probability that a scenario that passed in the recorded run fails in a simulated one."""
_CAUSES = 5
"""The number of distinct causes that simulated failures are drawn from."""


def measure(given: argparse.Namespace) -> Iterator[Mapping[str, float]]:
    """Evaluate the latest runs in two processes, index them with earlier runs, and render the page."""
    recorded = store.find(given.recorded or ROOT / "reports/out")
    run = store.load(recorded)
    for _ in range(given.runs):
        with tempfile.TemporaryDirectory() as folder:
            yield _night(Path(folder), recorded, run, given.clusters, given.nights)


def _night(out: Path, recorded: Path, run: Run, clusters: int, nights: int) -> Mapping[str, float]:
    begun = time.perf_counter()
    with ProcessPoolExecutor(2) as pool:
        folders = list(pool.map(partial(_judged, out, recorded), range(clusters), chunksize=16))
    judged = time.perf_counter()
    chance = random.Random(clusters)  # noqa: S311 - a simulation
    with closing(history.History(out, str(out / history.FILE))) as index:
        index.refresh()
        merged = time.perf_counter()
        for folder in folders:
            last = history.summary(folder)
            for back in range(1, nights):
                index.add(_earlier(last, back, chance))
        indexed = time.perf_counter()
        page = fleet.render(out, index, {each.slug: each for each in run.incidents})
    rendered = time.perf_counter()
    (out / fleet.PAGE).write_text(page, encoding="utf-8")
    mine, children = (
        resource.getrusage(which).ru_maxrss for which in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN)
    )
    return {
        f"judging a night of {clusters} clusters with {len(run.scenarios)} scenarios each in 2 processes, s": judged
        - begun,
        "taking it into the index, s": merged - judged,
        f"indexing the {nights - 1} nights before, s": indexed - merged,
        "rendering the fleet page, s": rendered - indexed,
        "opening it in Chromium, s": _opened(out / fleet.PAGE),
        "size of the page, MiB": len(page) / 2**20,
        "size of the index, MiB": (out / history.FILE).stat().st_size / 2**20,
        "peak memory of the largest process, MiB": max(mine, children) / 1024,
    }


def _judged(out: Path, recorded: Path, number: int) -> Path:
    """Simulate one cluster's run with random failures, save its results, and return their folder."""
    chance = random.Random(number)  # noqa: S311 - a simulation
    began = datetime.now(UTC) - timedelta(seconds=chance.randrange(3600))
    run = store.load(recorded)
    name = f"{began:%Y%m%dT%H%M%SZ}-{number:06x}"
    causes = [each.slug for each in run.incidents[:_CAUSES]]
    scenarios = tuple(_changed(each, causes, chance) for each in run.scenarios)
    simulated = replace(
        run, id=name, cluster=f"cluster-{number:04}", started=text.timestamp(began), scenarios=scenarios
    )
    return _written(store.run_folder(out, name), simulated)


def _written(folder: Path, run: Run) -> Path:
    document = json.dumps(results.results(run, judge(run)), ensure_ascii=False)
    atomic.write(folder / store.RESULTS_FILE, document.encode("utf-8", "backslashreplace"))
    return folder


def _changed(one: Scenario, causes: list[str], chance: random.Random) -> Scenario:
    if one.verdict is not Verdict.PASS or chance.random() >= _RED:
        return one
    found = (chance.choice(causes),) if causes else ()
    return replace(one, verdict=Verdict.FAIL, reason="simulated", causes=found)


def _earlier(last: Past, back: int, chance: random.Random) -> Past:
    """Simulate the same cluster's run from `back` days earlier."""
    moment = (text.moment(last.started) or datetime.now(UTC)) - timedelta(days=back)
    return replace(
        last,
        id=f"{moment:%Y%m%dT%H%M%SZ}-{last.id[-6:]}",
        started=text.timestamp(moment),
        verdict=Verdict.FAIL if chance.random() < _RED * len(last.verdicts) else Verdict.PASS,
    )


def _opened(page: Path) -> float:
    """Seconds from the request until the page is drawn, in a browser that runs already."""
    with (
        sync_playwright() as playwright,
        playwright.chromium.launch(executable_path=shutil.which("chromium"), args=list(FLAGS)) as browser,
    ):
        window = browser.new_page()
        begun = time.perf_counter()
        window.goto(page.as_uri())
        window.evaluate("() => new Promise(drawn => requestAnimationFrame(() => setTimeout(drawn)))")
        return time.perf_counter() - begun
