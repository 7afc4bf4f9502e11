"""The page while a run goes on, and what a killed run leaves of it."""

import os
import re
import subprocess
import sys

import pytest

from clusterspec.cli import main
from clusterspec.probes.waiting import Timeouts, eventually
from tests.collection.conftest import FEATURE, STEPS, Suite

SMOKE = FEATURE.replace("@conformance", "@conformance @smoke")
NAMED = "live report: reports/out/index.html"
DECIDED = re.compile(r"\d:\d\d the page has the bootstrap and smoke decided, at \d{4}-\S+Z$", re.MULTILINE)
HOT = 'assert kettle["degrees"] > 90'


@pytest.mark.parametrize("workers", ["0", "2"])
def test_a_killed_run_leaves_a_page_that_is_marked_as_unfinished_and_shows_its_verdicts(
    suite: Suite, workers: str
) -> None:
    suite.add("a/kettle", SMOKE)
    assert NAMED in suite.run().stdout.lines
    out = suite.root / "reports/out"
    (first,) = out.glob("runs/*")
    suite.add(
        "b/slow",
        FEATURE.replace("conformance", "disruptive"),
        STEPS.replace(HOT, f"__import__('time').sleep(600); {HOT}"),
    )
    with subprocess.Popen(
        [sys.executable, "-m", "pytest", "-n", workers],
        cwd=suite.root,
        env=os.environ | suite.environment,
        stdout=subprocess.DEVNULL,
    ) as process:
        try:
            eventually(
                lambda: [
                    each for each in out.glob("runs/*/progress.log") if DECIDED.search(each.read_text())
                ],
                lambda logs: len(logs) == 2,
                expected="smoke is decided in both runs",
                timeouts=Timeouts(within=120.0, every=0.1),
            )
        finally:
            process.kill()
    page = (out / "index.html").read_text()
    assert "<title>Unfinished: 1 of 2 scenarios decided" in page
    assert "3 units ready in" in page
    assert "Smoke</b> <span>1 of 1 decided" in page
    assert "If that time is more than a minute ago after a reload, the run was killed" in page
    assert f'href="./runs/{first.name}/index.html"' in page
    assert "<title>Green" in (first / "index.html").read_text()
    assert main(["report", str(out), "--require-finished"]) == 2
    assert main(["report", str(out)]) == 2
    assert "The run did not finish" in (out / "index.html").read_text()


def test_a_failed_bootstrap_is_shown_on_the_page_before_any_scenario_runs(suite: Suite) -> None:
    suite.add("water/kettle")
    suite.write(
        "conftest.py",
        (suite.root / "conftest.py").read_text()
        + "def pytest_runtest_logstart():\n"
        + "    __import__('shutil').copy('reports/out/index.html', 'seen.html')\n",
    )
    suite.run("--trouble=broken")
    seen = (suite.root / "seen.html").read_text()
    assert "<title>Unfinished: 0 of 1 scenario decided" in seen
    assert "failed: unit &#39;etcd&#39; (layer 01-infrastructure) did not become ready" in seen
    assert "<title>Unknown" in (suite.root / "reports/out/index.html").read_text()


@pytest.mark.parametrize("option", ["--no-report", "--as-check"])
def test_live_page_is_not_announced_with_no_report_or_as_check(suite: Suite, option: str) -> None:
    suite.add("water/kettle", SMOKE)
    result = suite.run(option)
    assert result.ret == 0
    assert "the page" not in result.stdout.str()
