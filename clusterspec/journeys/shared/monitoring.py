"""Fixtures for querying the metrics, alerts, logs, traces and dashboard servers, and for polling checks."""

import contextlib
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from functools import partial
from typing import Any

import pytest

from clusterspec.core.findings.finding import Finding
from clusterspec.core.text import encode_base64
from clusterspec.journeys.shared.accepted import DropAccepted
from clusterspec.journeys.shared.record import nothing_found
from clusterspec.journeys.wiring import CredentialFile, StopAsUnsupported, Wait
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.observability import logs, servers
from clusterspec.probes.observability.history import HistoryCache, VolumeReading
from clusterspec.probes.observability.servers import Backend, Failed
from clusterspec.probes.oidc.walk import host_of
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import Inventory

CONFIG_CHECK_TIMEOUTS = Timeouts(within=10.0, every=2.0)
"""Short timeouts for configuration checks. Waiting for a scrape would not help, so they only allow for a reload."""


@dataclass(frozen=True, slots=True)
class Monitoring:
    """The monitoring Services in the inventory. Using one that is not listed makes the scenario unsupported."""

    api: Api
    inventory: Inventory
    credential: CredentialFile

    @property
    def metrics(self) -> Backend:
        """Prometheus."""
        settings = self.inventory.metrics
        return Backend(self.api, settings.service, settings.port, settings.path)

    @property
    def alerts(self) -> Backend:
        """Alertmanager."""
        settings = self.inventory.alerts
        return Backend(self.api, settings.service, settings.port, settings.path)

    @property
    def logs(self) -> Backend:
        """The log store."""
        settings = self.inventory.logs
        return Backend(
            self.api,
            settings.service,
            settings.port,
            headers=logs.tenant_headers(settings.kind, settings.tenant),
        )

    @property
    def traces(self) -> Backend:
        """The trace store."""
        settings = self.inventory.traces
        return Backend(
            self.api,
            settings.service,
            settings.port,
            headers=logs.tenant_headers(settings.kind, settings.tenant),
        )

    @property
    def dashboards(self) -> Backend:
        """Grafana, authenticated as the administrator."""
        settings = self.inventory.dashboards
        user, _ = settings.administrator, self.inventory.credentials["grafana-admin"]
        login = f"{user}:{self.credential('grafana-admin').read_text(encoding='utf-8').strip()}"
        headers = {"Authorization": f"Basic {encode_base64(login)}"}
        party = self.inventory.relying_parties.get("grafana")
        public_host = host_of(party.login_start) if party else ""
        return Backend(self.api, settings.service, settings.port, headers=headers, public_host=public_host)

    @property
    def nodes(self) -> dict[str, str]:
        """The address of each node of the inventory, by name."""
        return {node.name: str(node.address) for node in self.inventory.nodes}


@pytest.fixture
def monitoring(api: Api, inventory: Inventory, credential: CredentialFile) -> Monitoring:
    """The Services for metrics, alerts, logs, traces and dashboards."""
    return Monitoring(api, inventory, credential)


@pytest.fixture
def past(remembered: Callable[..., Any]) -> HistoryCache:
    """Earlier measurements for trend checks, saved by previous runs or read from the monitoring server's history."""
    return HistoryCache(partial(remembered, VolumeReading))


@dataclass(frozen=True, slots=True)
class RequirePrerequisite:
    """Checks a prerequisite that the reference platform has but other clusters may lack."""

    inventory: Inventory
    unsupported: StopAsUnsupported

    def __call__(self, has: Callable[[], object], lack: str, *, promised: bool = False) -> None:
        """Mark the scenario as unsupported, with the reason `lack`, if `has()` returns a false value.

        The prerequisite is mandatory, and the scenario continues, if the user configured it (`promised`) or on the
        reference platform (`inventory.conventions`). Server errors are ignored, because the step's own check reports
        them.
        """
        with contextlib.suppress(Failed):
            if not (promised or self.inventory.conventions or has()):
                self.unsupported(lack)


@pytest.fixture
def requires(inventory: Inventory, unsupported: StopAsUnsupported) -> RequirePrerequisite:
    """Return a function that marks the scenario as unsupported if the cluster lacks an optional prerequisite."""
    return RequirePrerequisite(inventory, unsupported)


@dataclass(frozen=True, slots=True)
class AwaitNoFindings:
    """Polls a check until it returns no findings. Findings that remain at the timeout fail the scenario.

    `unaccepted` drops the findings that the user has accepted. The default drops nothing.
    """

    eventually: Wait
    unaccepted: Callable[[Iterable[Finding]], list[Finding]] = list

    def __call__(
        self, look: Callable[[], Iterable[Finding]], expected: str, *, timeouts: str | Timeouts = "scraped"
    ) -> None:
        """Call `look` until it returns no findings. An unresponsive server counts as a finding.

        `expected` describes the awaited state for the report. `timeouts` may name a timeout in the inventory.
        """
        self.eventually(
            lambda: self.unaccepted(servers.collect_findings(look)),
            nothing_found,
            expected=expected,
            timeouts=timeouts,
        )


@pytest.fixture
def settles(eventually: Wait, unaccepted: DropAccepted) -> AwaitNoFindings:
    """Return a function that waits until a check has no findings except accepted ones."""
    return AwaitNoFindings(eventually, unaccepted)
