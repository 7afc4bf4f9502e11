"""The comparison with the verdicts of Argo CD."""

import pytest

from bench import argo

TESTS = """
tests:
- {healthStatus: {status: Healthy}, inputPath: up.yaml}
- {healthStatus: {status: Degraded}, inputPath: down.yaml}
- {healthStatus: {status: Degraded}, inputPath: odd.yaml}
"""


def test_argo_benchmark_counts_verdicts_and_lists_disagreements(tmp_path, capsys):
    folder = tmp_path / "resource_customizations/a.example/Widget"
    folder.mkdir(parents=True)
    (folder / "health_test.yaml").write_text(TESTS)
    for name, phase in (("up", "Running"), ("down", "Failed"), ("odd", "Sideways")):
        (folder / f"{name}.yaml").write_text(
            "apiVersion: a.example/v1\nkind: Widget\nmetadata: {name: one, creationTimestamp: 2030-01-01T00:00:00Z}\n"
            f"status: {{phase: {phase}}}\n"
        )
    assert argo.main([str(tmp_path), "--list"]) == 0
    lines = [" ".join(line.split()) for line in capsys.readouterr().out.splitlines()]
    assert lines[:3] == ["Argo CD says red warning green", "Degraded 1 0 1", "Healthy 0 0 1"]
    assert lines[4].startswith("Degraded: 50.0% red in all scenarios")
    assert lines[-1] == "Degraded, green: a.example/Widget/odd.yaml"


def test_folder_that_is_not_an_argo_cd_checkout_is_rejected(tmp_path, capsys):
    with pytest.raises(SystemExit):
        argo.main([str(tmp_path)])
    assert "name a checkout of argoproj/argo-cd" in capsys.readouterr().err
