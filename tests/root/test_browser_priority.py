"""The browser gets more processor time, and the process that starts it does not."""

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
@pytest.mark.parametrize("shares_lab", [True, False])
def test_the_browser_session_gets_a_higher_priority_only_in_the_lab(
    tmp_path: Path, *, shares_lab: bool
) -> None:
    with Browser(tmp_path, None, shares_lab=shares_lab) as browser:
        protocol: Any = browser._ensure_started().new_browser_cdp_session()  # pyright: ignore[reportPrivateUsage]
        process = protocol.send("SystemInfo.getProcessInfo")["processInfo"][0]
        group = Path(f"/proc/{process['id']}/autogroup").read_text()
    assert group.endswith(" nice -7\n") is shares_lab
    assert group != OWN_GROUP.read_text()
