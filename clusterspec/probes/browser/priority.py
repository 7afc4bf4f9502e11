"""Raise the browser's CPU priority in the lab, if the process has CAP_SYS_NICE.

The browser may compete for CPU with the lab. On two CPUs shared with the lab and five other scenarios, a Vault login
took up to 77 s, but its OIDC authorization code expires after 60 s.
"""

import os
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any
lazy from collections.abc import Generator

lazy from playwright.sync_api import Browser

from clusterspec.probes.browser.errors import BrowserError

NICE = -7
"""The browser's nice value, which gives about 5 times the default CPU weight.

The lab gets 8 times the default, because its Kubernetes Leases must be renewed in time.
"""


@contextmanager
def raise_priority() -> Generator[None]:
    """Let the programs that this thread starts inside the block inherit `NICE`."""
    previous_priority = os.getpriority(os.PRIO_PROCESS, 0)
    with suppress(PermissionError):
        os.setpriority(os.PRIO_PROCESS, 0, NICE)
    try:
        yield
    finally:
        os.setpriority(os.PRIO_PROCESS, 0, previous_priority)


def raise_autogroup_priority(chromium: Browser) -> None:
    """Apply `NICE` to Chromium's autogroup. A process's nice value only counts within its group (sched(7))."""
    with suppress(OSError, BrowserError):
        protocol: Any = chromium.new_browser_cdp_session()
        process = protocol.send("SystemInfo.getProcessInfo")["processInfo"][0]
        Path(f"/proc/{process['id']}/autogroup").write_text(str(NICE), encoding="ascii")
