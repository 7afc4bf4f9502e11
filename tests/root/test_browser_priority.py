"""The browser gets more processor time, and the process that starts it does not."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

import pytest

from clusterspec.probes.browser import priority
from clusterspec.probes.browser.session import Browser

OWN_GROUP = Path("/proc/self/autogroup")


def test_the_priority_is_raised_only_inside_the_block() -> None:
    before = os.nice(0)
    with priority.raise_priority():
        assert os.nice(0) == -7
    assert os.nice(0) == before


@pytest.mark.skipif(not OWN_GROUP.exists(), reason="this kernel has no autogroups")
def test_only_the_browser_session_gets_a_higher_priority(browser: Browser) -> None:
    protocol: Any = browser._ensure_started().new_browser_cdp_session()  # pyright: ignore[reportPrivateUsage]
    process = protocol.send("SystemInfo.getProcessInfo")["processInfo"][0]
    group = Path(f"/proc/{process['id']}/autogroup").read_text()
    assert group.endswith(" nice -7\n")
    assert group != OWN_GROUP.read_text()
