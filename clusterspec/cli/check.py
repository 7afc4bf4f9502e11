"""``clusterspec check``: a verdict on a cluster without an inventory."""

from __future__ import annotations

import argparse
import tempfile
from pathlib import Path

from clusterspec.cli import parsing
from clusterspec.cli.answer import Answer


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parsing.command(
        commands,
        "check",
        "judge the cluster of your kubeconfig by the read-only scenarios; needs no inventory",
        _check,
        *("--kubeconfig", "--context", "--run-dir"),
    )


def _check(given: argparse.Namespace) -> Answer:
    from clusterspec.cli import init, session

    with tempfile.TemporaryDirectory(prefix="clusterspec-check-") as folder:
        file = Path(folder) / "discovered.toml"
        file.write_text(init.drafted(given, file).text, encoding="utf-8")
        out = [f"--run-dir={given.run_dir}"] if given.run_dir else []
        return session.run(["-q", "--no-header", "-m", "readonly", f"--inventory={file}", *out]).answer
