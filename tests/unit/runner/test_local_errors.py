"""Which errors of a step are on the user's machine, and so are not traced into the cluster."""

import subprocess

import pytest
import requests

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.runner.local_errors import is_local_error
from clusterspec.target.inventory.problem import UserError

NO_PROGRAM = FileNotFoundError(2, "No such file or directory", "kubectl")


def caused(error, cause):
    error.__cause__ = cause
    return error


@pytest.mark.parametrize(
    ("error", "is_local"),
    [
        (RecursionError(), True),
        (ValueError("photo.jpg is not a file in the suite's folder"), True),
        (PermissionError(13, "Permission denied", "token"), True),
        (CannotObserve("anything in a browser", "this machine", "certutil is not installed"), True),
        (caused(CannotObserve("`kubectl`", "a pod", "not found"), NO_PROGRAM), True),
        (
            caused(CannotObserve("a login", "the workstation", "unreadable"), UserError("unreadable", "")),
            True,
        ),
        (CannotObserve("the pods", "the workstation", "connection refused"), False),
        (caused(CannotObserve("`git`", "this machine", "late"), subprocess.TimeoutExpired("git", 1)), False),
        (CannotObserve("a login at wiki", "this machine", "more could lock the account"), False),
        (ConnectionRefusedError(), False),
        (requests.HTTPError("503"), False),
        (caused(RuntimeError("no page"), TimeoutError()), False),
    ],
)
def test_error_is_local_unless_a_server_can_have_caused_it(error, is_local):
    assert is_local_error(error, is_unexpected=not isinstance(error, CannotObserve)) is is_local
