"""What only a lab can finish. `make quick` and `make test` say that it is open, and CI refuses it."""

import os

import pytest

IN_CI = "CLUSTERSPEC_DEMAND_PROOF"
"""`.ci/run` sets this variable."""
OPEN = "CI will refuse this: "


def allow_until_ci(scenarios: set[str], lack: str) -> None:
    """End the test if there are such scenarios. Call it after all assertions."""
    if scenarios:
        message = f"{', '.join(sorted(scenarios))}: {lack}"
        if os.environ.get(IN_CI):
            pytest.fail(message, pytrace=False)
        pytest.xfail(OPEN + message)
