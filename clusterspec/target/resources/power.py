"""Switch machines off for a scenario, and on again afterwards."""

from dataclasses import dataclass
from datetime import UTC, datetime

from clusterspec.probes.cluster import stale_status
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.resources.base import NamedResourceFactory
from clusterspec.target.resources.run import RunIdentity
from clusterspec.target.target import PowerControl

_ROUTER = "gateway"


class RestoringPower(NamedResourceFactory[None]):
    """Powers machines off. Cleanup powers them on and waits until their status in the API is up to date.

    Without that wait, the next scenario would see dead pods that are still reported as Ready.
    """

    gone = "the API server no longer reports stale statuses from before the power cut"

    def __init__(self, power: PowerControl, api: Api, timeouts: Timeouts, run: RunIdentity) -> None:
        """`timeouts` limits the wait for a machine's status to be updated after it is powered on."""
        super().__init__(run)
        self._power, self._api, self._recovery_timeouts = power, api, timeouts
        self._powered_off_at: dict[str, datetime] = {}

    def make(self, node: str) -> None:
        """Power a host off, and register it to be powered on during cleanup."""
        if node not in self.made:
            self._note(node)
        self._powered_off_at[node] = datetime.now(UTC)
        self._power.off(node)
        self._powered_off_at[node] = datetime.now(UTC)

    off = make

    def on(self, node: str) -> None:
        """Restore the power."""
        self._power.on(node)

    def is_on(self, node: str) -> bool:
        """Return whether the host has power."""
        return self._power.is_on(node)

    def outdated(self) -> tuple[str, ...]:
        """Return the stale status entries of the hosts that were powered off. Raises ``CannotObserve``."""
        return tuple(status for node in self._powered_off_at for status in self._find_stale_status(node))

    def _begin(self, names: list[str]) -> None:
        """Start the cleanup by powering all the hosts on."""
        for node in names:
            self._power.on(node)

    def _take_away(self, name: str) -> None:
        """Raise CannotObserve, so that cleanup retries, while the API shows a status from before the power cut."""
        if stale := self._find_stale_status(name):
            raise CannotObserve("the status after a power cut", self._api.vantage.name, ", ".join(stale))

    def _timeouts(self) -> Timeouts:
        return self._recovery_timeouts

    def _find_stale_status(self, node: str) -> tuple[str, ...]:
        return stale_status.find_stale_status(self._api, node, self._powered_off_at[node])


@dataclass(frozen=True, slots=True)
class Router:
    """The lab's router. Without it, the cluster reaches neither the internet nor the VPS."""

    power: PowerControl

    def off(self) -> None:
        """Power the router off."""
        self.power.off(_ROUTER)

    def on(self) -> None:
        """Power the router on."""
        self.power.on(_ROUTER)
