"""The lab with the oldest Kubernetes that is pinned."""

import json
import os
import subprocess
import sys

from clusterspec.lab.artifacts import pins
from tests import shared_lab as labs


def test_node_and_workload_scenarios_pass_on_the_oldest_kubernetes(tmp_path):
    newest, *_, oldest = (one.version for one in pins.load().condas if one.name == "kubernetes")
    inventory = tmp_path / "oldest.toml"
    inventory.write_text(labs.INVENTORY.read_text().replace(f'"{newest}"', f'"{oldest}"'))
    command = [
        sys.executable,
        "-m",
        "clusterspec",
        "lab",
        "run",
        "--profile=conformance",
        "nodes",
        "platform/workloads",
    ]
    done = subprocess.run(
        [*command, f"--inventory={inventory}", f"--run-dir={tmp_path}/out", "--output=json"],
        cwd=labs.ROOT,
        env={**os.environ, "CLUSTERSPEC_LAB_NAME": f"old-{labs.CHECKOUT}"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr[-4000:]
    results = json.loads(done.stdout)
    verdicts = {each["id"]: each["verdict"] for each in results["scenarios"]}
    assert verdicts["nodes-have-version"] == "pass"
    assert oldest in done.stdout
