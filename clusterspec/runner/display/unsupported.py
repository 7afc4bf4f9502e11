"""Skips traceback formatting for unsupported scenarios, whose report shows only the reason.

On a generic cluster most scenarios are unsupported, and formatting their tracebacks would take a tenth of the run's CPU
time.
"""

from collections.abc import Generator
from typing import Any

import pytest

from clusterspec.reports.record.model import Verdict
from clusterspec.runner import verdicts
from clusterspec.runner.collection import scenarios


@pytest.hookimpl(wrapper=True, trylast=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> Generator[None, Any, Any]:
    """Replace the traceback with the reason, except for errors during teardown."""
    error = call.excinfo.value if call.excinfo and call.when != "teardown" else None
    if (
        error is None
        or verdicts.classify_error(error) is not Verdict.UNSUPPORTED
        or scenarios.template(item) is None
    ):
        return (yield)
    with pytest.MonkeyPatch.context() as patch:
        for method in ("repr_failure", "_repr_failure_py"):  # for the call, and for the setup
            patch.setitem(vars(item), method, lambda *_, **__: verdicts.describe_error(error))
        return (yield)
