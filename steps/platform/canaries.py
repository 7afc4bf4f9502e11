"""Steps that store one item in each stateful application, and require it in later runs."""

from collections.abc import Callable
from typing import Protocol

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.steps.canaries import CANARY_CHECK_FAILED
from clusterspec.journeys.wiring import Wait
from clusterspec.probes.waiting import Timeouts

scenarios("platform/canaries.feature")

_APPLICATION = "(?P<application>Gitea|authentik|Matrix|Vault|PowerDNS|Harbor|Prometheus|Alertmanager|Loki)"
_READ_TIMEOUTS = Timeouts(within=15.0, every=2.0)
"""Lost data does not return, so this only allows for a new item to become visible and for a failed request."""


class CanaryData(Protocol):
    """The canary's data in one application; see `resources.canaries`."""

    @property
    def subject(self) -> Ref: ...
    def write(self) -> None: ...
    def describe_loss(self) -> str | None: ...


@given(parsers.re(f"{_APPLICATION} (?:stores|receives) .+"))
@when(parsers.re(f"the canary in {_APPLICATION} is renewed, so that it does not expire"))
def write_canary(canary_data: Callable[[str], CanaryData], application: str) -> None:
    canary_data(application).write()


@then(parsers.re(f"{_APPLICATION} still has the canary"))
def require_canary(canary_data: Callable[[str], CanaryData], eventually: Wait, application: str) -> None:
    data = canary_data(application)
    with blaming(CANARY_CHECK_FAILED, data.subject):
        eventually(
            data.describe_loss,
            lambda loss: loss is None,
            expected=f"{application} still has the canary data",
            timeouts=_READ_TIMEOUTS,
        )
