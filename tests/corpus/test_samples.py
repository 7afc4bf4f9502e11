"""Snapshots, dumps and bundles in the shapes of real clusters. The name of each begins with its right verdict."""

from pathlib import Path

import pytest

from clusterspec.cli import main

STATUSES = {"green": {0}, "red": {1}, "notgreen": {1, 2}}


@pytest.mark.parametrize(
    "file", sorted(Path(__file__).with_name("samples").iterdir()), ids=lambda file: file.name
)
def test_each_sample_gets_the_verdict_in_its_file_name(file, capsys):
    status = main(["check", f"--snapshot={file}"])
    assert status in STATUSES[file.name.partition("-")[0]], "".join(capsys.readouterr())
