"""`clusterspec init` with wrong arguments."""

from pathlib import Path

import pytest

from clusterspec.cli import main


@pytest.mark.parametrize("option", ["--kubeconfig=nowhere", "--repository=nowhere"])
def test_nonexistent_input_path_is_named_in_the_error(
    option: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "kubeconfig").write_text("what is this?")
    assert main(["init", str(tmp_path / "suite"), f"--kubeconfig={tmp_path / 'kubeconfig'}", option]) == 4
    assert "nowhere" in capsys.readouterr().err
