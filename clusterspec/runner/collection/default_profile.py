"""Makes ``conformance`` the default profile of pytest in a user's suite, as it is for ``clusterspec run``."""

import pytest

from clusterspec.core import suites
from clusterspec.runner import options
from clusterspec.runner.collection import layout

_OVERRIDING_OPTIONS = (
    "markexpr",
    "scenario",
    "confirm_target",
    "lab_variants",
    "pin",
    "pin_from_run",
    "needs",
)
"""Options that select scenarios themselves, allow disruption, or need every scenario."""


def pytest_configure(config: pytest.Config) -> None:
    """Select the conformance profile, unless the command line says what to run."""
    arguments = options.get_user_arguments(config)
    # clusterspec's commands choose the profile themselves, and pass no marker for the profile "all".
    is_started_by_user = len(arguments) == len(config.invocation_params.args)
    if (
        is_started_by_user
        and layout.get_suites(config)[-1].own
        and not suites.is_checkout(config.rootpath)
        and config.args_source is not config.ArgsSource.ARGS
        and config.getoption("target") in {None, "existing"}
        and not any(map(config.getoption, _OVERRIDING_OPTIONS))
        and "-m" not in arguments  # -m "" selects everything
    ):
        config.option.markexpr = "conformance"
