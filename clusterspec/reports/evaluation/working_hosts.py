"""Keeps a host that passed one of the user's scenarios from being reported as down."""

import re
from collections.abc import Iterable
from dataclasses import replace

from clusterspec.reports.record.model import Cause, Scenario, Verdict

LOGIN_FAILURES = frozenset({"LoginRejected", "LoginUnavailable", "LoginAddressInternal", "CallbackNotServed"})
"""The reasons for which a host's login fails although its pages may load."""
_HOST_PREFIX = "Host "
_SUCCESS = re.compile(r"\bHTTP 2\d\d\b")
_DISRUPTING_TAGS = frozenset({"bootstrap", "disruptive"})


def list_working_hosts(scenarios: Iterable[Scenario]) -> frozenset[str]:
    """Return the hosts from which a passing scenario of the user's suite got a page or a successful response.

    Built-in scenarios do not count, because they test parts of the path, such as the VIP without the public proxy.
    """
    return frozenset(
        contact.removeprefix(_HOST_PREFIX)
        for scenario in scenarios
        if scenario.verdict is Verdict.PASS and scenario.is_custom and _got_content(scenario)
        for contact in scenario.contacted
        if contact.startswith(_HOST_PREFIX)
    )


def _got_content(scenario: Scenario) -> bool:
    """Passing is not enough: a dead site can still serve a redirect, a valid certificate or an expected error."""
    observations = (observation for step in scenario.steps for observation in step.observations)
    return "browser" in scenario.tags or any(_SUCCESS.search(observed.value) for observed in observations)


def drop_working_hosts(cause: Cause, failed: Iterable[Scenario], working_hosts: frozenset[str]) -> Cause:
    """Return a cause without the working hosts, unless one of its failed scenarios may have stopped them."""
    if cause.reason in LOGIN_FAILURES or any(
        _DISRUPTING_TAGS.intersection(scenario.tags) for scenario in failed
    ):
        return cause
    return replace(cause, affects=tuple(host for host in cause.affects if host not in working_hosts))
