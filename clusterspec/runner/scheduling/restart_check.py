"""A throwaway run checks restarts after the conformance scenarios, which so run while it would only wait."""

import pytest

RESTART_CHECK = "bootstrap-without-crash-loop"
PHASE_HERE = pytest.StashKey[str]()
"""The phase in which this run needs a scenario, if that is not the phase of its marker."""
