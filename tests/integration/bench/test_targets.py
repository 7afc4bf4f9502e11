"""The comparison of two checkouts."""

from pathlib import Path

import pytest

from bench import targets


def checkout(folder: Path, recipe: str) -> Path:
    folder.mkdir()
    (folder / "Makefile").write_text(f"setup artifacts:\n\ttrue\nrun:\n\t{recipe}\n")
    return folder


def test_the_reported_ratio_is_the_median_of_the_pairwise_ratios() -> None:
    pairs = [
        ({"run": 50.0}, {"run": 100.0}),
        ({"run": 90.0}, {"run": 100.0}),
        ({"run": 120.0}, {"run": 200.0}),
    ]
    _, run, test = targets.table([*pairs, ({"test": 1.0}, {"test": 4.0})])
    assert (run.split(), test.split()) == (["run", "90", "100", "0.60"], ["test", "1", "4", "0.25"])


def test_a_cold_run_gets_an_empty_cache(tmp_path: Path) -> None:
    made = checkout(tmp_path / "one", 'ls -A "$$CLUSTERSPEC_CACHE" >found')
    assert list(targets.measure(made, "cold")) == ["cold"]
    assert (made / "found").read_text() == ""


def test_a_failed_run_prints_no_timing(
    tmp_path: Path, monkeypatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(targets.paths, "ROOT", checkout(tmp_path / "one", "false"))
    monkeypatch.setattr(targets.sys, "stderr", targets.sys.__stderr__)
    assert targets.main([str(checkout(tmp_path / "two", "true")), "cold"]) == 1
    assert capsys.readouterr().out == ""
