"""Tests that start programs; the related unit tests are in tests/unit/nightly/test_judgement.py."""

import signal
from pathlib import Path

import pytest

from clusterspec.nightly import session


def test_a_run_that_ignores_sigterm_is_killed_after_the_deadline(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(session, "GRACE_SECONDS", 0.2)
    monkeypatch.setenv("PYTEST_ADDOPTS", "--no-such-option")
    (tmp_path / "conftest.py").write_text("import time\ntime.sleep(600)\n")
    before = signal.signal(signal.SIGTERM, signal.SIG_IGN)  # which the run inherits
    try:
        ended = session.run([], tmp_path, 1.0)
    finally:
        signal.signal(signal.SIGTERM, before)
    assert (ended.code, ended.late) == (-signal.SIGKILL, True)
