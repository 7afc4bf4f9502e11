"""Tests that start programs; the related unit tests are in tests/unit/target/inventory/test_example.py."""

import base64
import os
from pathlib import Path

import pytest

from clusterspec.target import credentials
from tests.unit.target.inventory.test_example import EXAMPLE


@pytest.mark.parametrize("lines", [[], ["## Registration ##", ""]])
def test_registration_secret_is_extracted_from_its_line_in_the_settings(tmp_path: Path, monkeypatch, lines):
    settings = "\n".join(
        [*lines, 'registration_shared_secret: "Zq7word"', "database:", '  password: "other"']
    )
    (tmp_path / "kubectl").write_text(f"#!/bin/sh\nprintf {base64.b64encode(settings.encode()).decode()}\n")
    (tmp_path / "kubectl").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    assert credentials.load_secret_value(EXAMPLE, "matrix-registration", lambda *_: {}).reveal() == "Zq7word"
