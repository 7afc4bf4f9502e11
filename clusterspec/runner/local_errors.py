"""Distinguishes errors on the machine that runs clusterspec from errors that the cluster may have caused."""

import subprocess

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import NeverObserved
from clusterspec.target.inventory.problem import UserError

_THIS_MACHINE = "this machine"
_CLIENT_PACKAGES = frozenset(
    {"dns", "http", "httpx", "kubernetes", "playwright", "requests", "subprocess", "urllib", "urllib3"}
)
"""Client libraries whose uncaught exceptions may be caused by a server's response, or by a missing response."""


def is_local_error(error: BaseException, *, is_unexpected: bool) -> bool:
    """Return whether an error is a missing program or file, an unreadable credential, or a bug in a step.

    `is_unexpected` is true for an exception that does not represent a test result, such as a KeyError.
    """
    if isinstance(error, NeverObserved) and isinstance(last := error.history[-1].value, CannotObserve):
        error = last
    if isinstance(error, CannotObserve):
        return _has_local_cause(error)
    return is_unexpected and not any(map(_may_come_from_network, filter(None, (error, error.__cause__))))


def _has_local_cause(error: CannotObserve) -> bool:
    if isinstance(error.__cause__, UserError) or _is_file_error(error.__cause__):
        return True
    # A local program can time out on a server, and a login is held back because a server refused earlier ones.
    depends_on_server = isinstance(error.__cause__, subprocess.TimeoutExpired) or error.what.startswith(
        "a login at "
    )
    return error.vantage == _THIS_MACHINE and not depends_on_server


def _is_file_error(error: BaseException | None) -> bool:
    return isinstance(error, OSError) and error.filename is not None


def _may_come_from_network(error: BaseException) -> bool:
    if isinstance(error, OSError):
        return not _is_file_error(error)
    return any(
        error_type.__module__.partition(".")[0] in _CLIENT_PACKAGES for error_type in type(error).__mro__
    )
