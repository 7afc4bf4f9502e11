"""Settings for the project's own tests."""

import gc
import os
import signal
import sys

import pytest
from _pytest import pytester
from pytest_bdd.feature import features

from clusterspec.core.redaction import excerpts
from clusterspec.lab.artifacts import tools
from tests import unfinished

try:
    from hypothesis import HealthCheck, settings
    from hypothesis.internal.conjecture import providers
except ModuleNotFoundError as error:
    sys.stderr.write(
        f"error: the tests need {error.name}, which {sys.executable} lacks\n"
        "  to do: run `make test`, or with pip 25.1 or newer: pip install -e . --group dev\n"
    )
    sys.exit(pytest.ExitCode.USAGE_ERROR)  # pytest prints a traceback for any other exception of this file

pytest_plugins = ["pytester"]

# Debian leaves these out for users other than root; pdns_server and sysctl are there.
os.environ["PATH"] += f"{os.pathsep}/usr/sbin{os.pathsep}/sbin"
tools.use()

# A shell without job control starts its background commands with SIGINT ignored, and so would be every child.
if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
    signal.signal(signal.SIGINT, signal.default_int_handler)

# The duration of an example depends on the load of the machine.
settings.register_profile("unhurried", deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.load_profile("unhurried")
# Each process would parse all imported modules for literals to try. That takes seconds, and makes the examples of a
# seeded test depend on the tests before it. Hypothesis has no setting for it.
providers.is_local_module_file = lambda _path: False


def pytest_configure(config):
    """Hypothesis misses references from objects that `gc.freeze` has frozen, and would warn of its own generator."""
    config.addinivalue_line("filterwarnings", "ignore:It looks like `register_random` was passed")


def pytest_xdist_auto_num_workers():
    """Two more than there are processors: a third of the tests' time is waiting."""
    if "PYTEST_XDIST_AUTO_NUM_WORKERS" not in os.environ:
        return (len(os.sched_getaffinity(0)) if sys.platform == "linux" else os.cpu_count() or 1) + 2
    return None


@pytest.hookimpl(wrapper=True)
def pytest_collection():
    """Modules and tests stay until the end, so the garbage collector need not search them, now or later."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.enable()


class KeepingLibraries(pytester.SysModulesSnapshot):
    """After a run in this process, forget only the modules of its specification.

    Others would be imported again for each run, and caches that outlive it would hold classes of the earlier import.
    """

    def __init__(self, preserve=None):
        del preserve
        super().__init__(self._lasts)

    @staticmethod
    def _lasts(name):
        if name.startswith("clusterspec."):
            return not name.startswith("clusterspec.steps")
        file = getattr(sys.modules[name], "__dict__", {}).get("__file__") or ""
        return name.partition(".")[0] in sys.stdlib_module_names or "/site-packages/" in file


pytester.SysModulesSnapshot = KeepingLibraries


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Say what is left to do on a lab; `-q` would only count it."""
    for report in terminalreporter.stats.get("xfailed", ()):
        if unfinished.OPEN in report.wasxfail:
            terminalreporter.write_line(report.wasxfail.removeprefix("reason: "), yellow=True)


@pytest.fixture(scope="session", autouse=True)
def _keep_excerpts_independent():
    """The secrets of earlier tests are known to this process, but must not change the messages of later tests."""
    with excerpts.use_replacer(str):
        yield


@pytest.fixture(scope="module", autouse=True)
def _forget_parsed_features():
    """pytest-bdd keeps each feature for the whole process, with the rows of the inventory that first asked for it."""
    features.clear()
