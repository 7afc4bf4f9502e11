"""Prints each root cause once, as soon as any process of the run identifies it.

The pytest-xdist workers record the printed causes in a shared file to avoid duplicates. Suspects and accepted causes
are not printed.
"""

import contextlib
import hashlib
import time
from collections.abc import Iterable

import pytest

from clusterspec.core.text import join_with_and, sanitize_text
from clusterspec.reports.record.model import Cause
from clusterspec.runner import check_mode
from clusterspec.runner.display.progress import print_progress
from clusterspec.runner.scheduling.shared import SharedRunState

_TOPIC = "causes"
_MAX_ANNOUNCEMENTS = 10


def print_new_causes(config: pytest.Config, shared_state: SharedRunState, causes: Iterable[Cause]) -> None:
    """Print newly confirmed root causes, except in `clusterspec check`, which has its own output."""
    for cause in () if check_mode.is_check(config) else causes:
        # Store only a hash, because secrets are not redacted from the shared file.
        key = hashlib.sha256(f"{cause.object} {cause.reason}".encode(errors="replace")).hexdigest()
        announced_keys = {record["key"] for record in shared_state.records(_TOPIC)}
        if (
            cause.suspect
            or cause.accepted
            or key in announced_keys
            or len(announced_keys) >= _MAX_ANNOUNCEMENTS
        ):
            continue
        with contextlib.suppress(OSError):  # progress is optional
            shared_state.add_record(_TOPIC, {"key": key, "at": time.time()})
        outage_prefix = f"{join_with_and(list(cause.affects))} down: " if cause.affects else ""
        print_progress(config, sanitize_text(f"CAUSE {outage_prefix}{cause.headline}"))


def get_first_cause_time(shared_state: SharedRunState) -> float:
    """Return the Unix time at which the first root cause was printed, or 0 if there was none."""
    return min((record["at"] for record in shared_state.records(_TOPIC)), default=0.0)
