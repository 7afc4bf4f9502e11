"""`deploy/kubernetes/gate` ends whatever becomes of its Job; `tests/apiserver` has its usual course."""

import subprocess

import pytest

from clusterspec.core import paths


@pytest.mark.parametrize(
    ("get_job", "variables", "error"),
    [
        ("true", {}, "was deleted"),
        ("sleep 1; exit 1", {"GATE_PATIENCE": "0"}, "kubectl has failed"),
        ("sleep 1; echo 'gate  '", {"GATE_DEADLINE": "0"}, "has not ended within 0 seconds"),
        ("echo 'gate FailureTarget Failed '", {}, "is gone"),
        ("true", {"GATE_DEADLINE": "1h"}, "whole numbers of seconds"),
    ],
)
def test_gate_exits_with_status_2_if_the_job_result_is_unknown(tmp_path, get_job, variables, error):
    (tmp_path / "kubectl").write_text(f'#!/bin/sh\ncase "$3 $4" in "get job") {get_job} ;; esac\n')
    (tmp_path / "kubectl").chmod(0o755)
    environment = {"PATH": f"{tmp_path}:/usr/bin:/bin", **variables}
    argv = [paths.DEPLOY / "kubernetes/gate", "after"]
    done = subprocess.run(argv, env=environment, capture_output=True, text=True, check=False)
    assert (done.returncode, error in done.stderr) == (2, True), done.stderr
