"""Benchmark fleet reporting by simulating nightly runs of many clusters from one recorded run."""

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
from clusterspec.core import text
from clusterspec.core.state import atomic
from clusterspec.probes.browser.session import CHROMIUM_FLAGS
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.exports import results
from clusterspec.reports.pages import fleet
from clusterspec.reports.record import clusters as grouping
from clusterspec.reports.record import history, store
from clusterspec.reports.record.model import Run, Scenario, Verdict
from clusterspec.reports.record.past import PastRun

_FAILURE_RATE = 0.0003
"""Probability that a scenario that passed in the recorded run fails in a simulated one."""
_CAUSES = 5
"""The number of distinct causes that simulated failures are drawn from."""


def measure(args: argparse.Namespace) -> Iterator[Mapping[str, float]]:
    """Evaluate the latest runs in two processes, index them with earlier runs, and render the page."""
    recorded = store.find(args.recorded or ROOT / "reports/out")
    run = store.load(recorded)
    for _ in range(args.runs):
        with tempfile.TemporaryDirectory() as folder:
            yield _measure_fleet(Path(folder), recorded, run, args.clusters, args.nights)


def _measure_fleet(out: Path, recorded: Path, run: Run, clusters: int, nights: int) -> Mapping[str, float]:
    start_time = time.perf_counter()
    with ProcessPoolExecutor(2) as pool:
        folders = list(pool.map(partial(_simulate_run, out, recorded), range(clusters), chunksize=16))
    evaluated = time.perf_counter()
    rng = random.Random(clusters)  # noqa: S311 - a simulation
    with closing(history.History(out, str(out / history.FILE))) as index:
        index.refresh()
        merged = time.perf_counter()
        for folder in folders:
            last = history.load_summary(folder)
            for back in range(1, nights):
                index.add(_simulate_earlier_run(last, back, rng))
        indexed = time.perf_counter()
        page = fleet.render(
            out,
            grouping.group_by_cluster(index.runs()),
            {incident.slug: incident for incident in run.incidents},
        )
    rendered = time.perf_counter()
    (out / fleet.PAGE).write_text(page, encoding="utf-8")
    own_memory, children = (
        resource.getrusage(which).ru_maxrss for which in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN)
    )
    return {
        f"judging a night of {clusters} clusters with {len(run.scenarios)} scenarios each in 2 processes, s": evaluated
        - start_time,
        "taking it into the index, s": merged - evaluated,
        f"indexing the {nights - 1} nights before, s": indexed - merged,
        "rendering the fleet page, s": rendered - indexed,
        "opening it in Chromium, s": _time_page_load(out / fleet.PAGE),
        "size of the page, MiB": len(page) / 2**20,
        "size of the index, MiB": (out / history.FILE).stat().st_size / 2**20,
        "peak memory of the largest process, MiB": max(own_memory, children) / 1024,
    }


def _simulate_run(out: Path, recorded: Path, number: int) -> Path:
    """Simulate one cluster's run with random failures, save its results, and return their folder."""
    rng = random.Random(number)  # noqa: S311 - a simulation
    start_time = datetime.now(UTC) - timedelta(seconds=rng.randrange(3600))
    run = store.load(recorded)
    name = f"{start_time:%Y%m%dT%H%M%SZ}-{number:06x}"
    causes = [incident.slug for incident in run.incidents[:_CAUSES]]
    scenarios = tuple(fail_randomly(scenario, causes, rng) for scenario in run.scenarios)
    simulated = replace(
        run,
        id=name,
        cluster=f"cluster-{number:04}",
        started=text.format_timestamp(start_time),
        identity=f"identity-{number}",
        scenarios=scenarios,
    )
    return write_results(store.run_folder(out, name), simulated)


def write_results(folder: Path, run: Run) -> Path:
    """Save only the results of a run, and return the folder."""
    document = json.dumps(results.build_document(run, evaluate_run(run)), ensure_ascii=False)
    atomic.write(folder / store.RESULTS_FILE, document.encode("utf-8", "backslashreplace"))
    return folder


def fail_randomly(scenario: Scenario, causes: list[str], rng: random.Random) -> Scenario:
    """Return the scenario, or rarely a failed copy."""
    if scenario.verdict is not Verdict.PASS or rng.random() >= _FAILURE_RATE:
        return scenario
    selected_causes = (rng.choice(causes),) if causes else ()
    return replace(scenario, verdict=Verdict.FAIL, reason="simulated", causes=selected_causes)


def _simulate_earlier_run(last: PastRun, back: int, rng: random.Random) -> PastRun:
    """Simulate the same cluster's run from `back` days earlier."""
    moment = (text.parse_utc_time(last.started) or datetime.now(UTC)) - timedelta(days=back)
    return replace(
        last,
        id=f"{moment:%Y%m%dT%H%M%SZ}-{last.id[-6:]}",
        started=text.format_timestamp(moment),
        verdict=Verdict.FAIL if rng.random() < _FAILURE_RATE * len(last.verdicts) else Verdict.PASS,
    )


def _time_page_load(page: Path) -> float:
    """Seconds from the request until the page is drawn, in a browser that runs already."""
    with (
        sync_playwright() as playwright,
        playwright.chromium.launch(
            executable_path=shutil.which("chromium"), args=list(CHROMIUM_FLAGS)
        ) as browser,
    ):
        window = browser.new_page()
        start_time = time.perf_counter()
        window.goto(page.as_uri())
        window.evaluate("() => new Promise(drawn => requestAnimationFrame(() => setTimeout(drawn)))")
        return time.perf_counter() - start_time
