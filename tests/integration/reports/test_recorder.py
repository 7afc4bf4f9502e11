"""Tests that start programs; the related unit tests are in tests/unit/reports/test_recorder.py."""

import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record.model import Verdict
from tests.unit.reports.test_recorder import ROOT, saved

KILLED = """
import sys
from pathlib import Path
from clusterspec.reports.record.recorder import Recorder
from tests.unit.reports.made import run, scenario
recorder = Recorder(Path(sys.argv[1]))
recorder.run_started(run(id="20251210T210411Z-00bb", finished=""))
recorder.collected([scenario(f"s{i}") for i in range(400)])
for i in range(400):
    recorder.scenario_started(scenario(f"s{i}"))
    recorder.scenario_finished(scenario(f"s{i}"))
    print(i, flush=True)
"""


@pytest.mark.parametrize("after", [0, 3, 57])
def test_a_run_killed_at_any_moment_is_readable_and_red(tmp_path: Path, after: int) -> None:
    program = [sys.executable, "-c", KILLED, str(tmp_path)]
    with subprocess.Popen(
        program, cwd=ROOT, stdout=subprocess.PIPE, env={**os.environ, "PYTHONPATH": str(ROOT)}
    ) as child:
        assert child.stdout
        for line in child.stdout:
            if int(line) >= after:
                break
        time.sleep(after / 20_000)
        child.send_signal(signal.SIGKILL)
        done = int(line) + 1 + len(child.stdout.read().split())
    left = saved(tmp_path, "20251210T210411Z-00bb")
    assert len(left.scenarios) == 400
    passed = [each for each in left.scenarios if each.verdict is Verdict.PASS]
    assert done <= len(passed) <= done + 1
    judged = evaluate_run(left)
    assert judged.red
    assert "The run did not finish" in judged.why_red[0]
