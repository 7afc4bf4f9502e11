"""Switch machines off for a scenario, and on again afterwards."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import UTC, datetime

from clusterspec.probes.cluster import stale_status
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import Timeouts
from clusterspec.provisioning.target import Power
from clusterspec.resources.base import Named
from clusterspec.resources.run import Run

_ROUTER = "gateway"


class RestoringPower(Named[None]):
    """The power of machines. After an outage it switches them on, and waits until their status is current.

    Otherwise the next scenario would see dead pods with the condition Ready.
    """

    gone = "the API has no status from before the power cut"

    def __init__(self, power: Power, api: Api, timeouts: Timeouts, run: Run) -> None:
        """timeouts: how long a machine may take until its status is current."""
        super().__init__(run)
        self._power, self._api, self._within = power, api, timeouts
        self._cut: dict[str, datetime] = {}

    def make(self, node: str) -> None:
        """Cut the power of a host."""
        if node not in self.made:
            self._note(node)
        self._cut[node] = datetime.now(UTC)
        self._power.off(node)
        self._cut[node] = datetime.now(UTC)

    off = make

    def on(self, node: str) -> None:
        """Restore the power."""
        self._power.on(node)

    def is_on(self, node: str) -> bool:
        """Return whether the host has power."""
        return self._power.is_on(node)

    def outdated(self) -> tuple[str, ...]:
        """Return the outdated status of the hosts that were switched off. Raises ``CannotObserve``."""
        return tuple(each for node in self._cut for each in self._stale(node))

    def _begin(self, names: list[str]) -> None:
        for node in names:
            self._power.on(node)

    def _take_away(self, name: str) -> None:
        if stale := self._stale(name):
            raise CannotObserve("the status after a power cut", self._api.vantage.name, ", ".join(stale))

    def _timeouts(self) -> Timeouts:
        return self._within

    def _stale(self, node: str) -> tuple[str, ...]:
        return stale_status.of(self._api, node, self._cut[node])


@dataclass(frozen=True, slots=True)
class Router:
    """The lab's router, without which the cluster reaches neither the internet nor the VPS."""

    power: Power

    def off(self) -> None:
        """Cut its power."""
        self.power.off(_ROUTER)

    def on(self) -> None:
        """Restore its power."""
        self.power.on(_ROUTER)
