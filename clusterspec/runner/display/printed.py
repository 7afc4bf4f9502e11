"""Tells the summary of a run which failures the progress display has already printed in full."""

import pytest

PRINTED_FAILURES = pytest.StashKey[set[str]]()
"""The ids of the scenarios."""
