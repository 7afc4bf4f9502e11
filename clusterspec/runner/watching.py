"""The stash keys through which ``run --watch`` replaces parts of a pytest session."""

from typing import Any

import pytest

BROWSERS = pytest.StashKey[Any]()
"""The `Browsers` that outlive the session."""
WINDOWS_TYPE = pytest.StashKey[Any]()
"""The subclass of `UserWindows` that keeps signed-in windows."""


def is_watching(config: pytest.Config) -> bool:
    """Return whether this session is a rerun of ``run --watch``."""
    return BROWSERS in config.stash
