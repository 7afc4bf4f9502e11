"""Collect observations of the tailnet, which `rules` turns into findings."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime

from clusterspec.core.findings.finding import Finding
from clusterspec.probes.network import tcp
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.tailnet import rules
from clusterspec.probes.tailnet.client import Client, Pong
from clusterspec.probes.tailnet.headscale import Headscale, Member
from clusterspec.probes.tailnet.rules import Plan
from clusterspec.probes.vantage import Vantage

Findings = tuple[Finding, ...]
TcpEndpoint = tuple[str, int]
"""An address and a TCP port."""
_CONNECT_TIMEOUT = 2.0
_RETRY_PINGS = 12
"""The number of pings, one per second. A client retries direct paths every 5 s."""


@dataclass(frozen=True, slots=True)
class Survey:
    """The tailnet checks. Each returns its findings and may raise CannotObserve."""

    plan: Plan
    control: Headscale
    vps: Client

    def membership(self) -> Findings:
        """Check that each machine has exactly one node."""
        return self._check_members(lambda members: rules.check_membership(self.plan, members))

    def connections(self) -> Findings:
        """Check that each machine is connected to the control server."""
        return self._check_members(
            lambda members: rules.check_connections(self.plan, members, self.vps.status())
        )

    def routers(self) -> Findings:
        """Check that the route is advertised by the routers only, and approved."""
        return self._check_members(lambda members: rules.check_routers(self.plan, members))

    def holder(self) -> Findings:
        """Check that a working node serves the route."""
        return self._check_members(
            lambda members: rules.check_primary_router(self.plan, members, datetime.now(UTC))
        )

    def keys(self) -> Findings:
        """Check that no key expires soon."""
        key = self.control.own_key()
        if isinstance(key, NetworkFailure):
            return (rules.report_unreachable(key),)
        return self._check_members(
            lambda members: rules.check_key_expiry(self.plan, members, key, datetime.now(UTC))
        )

    def certificate(self) -> Findings:
        """Check that the control server's certificate is trusted and does not expire soon."""
        return tuple(rules.check_certificate(self.plan, self.control.certificate(), datetime.now(UTC)))

    def acceptance(self) -> Findings:
        """Check that the VPS has the route. This does not need the control server."""
        return tuple(rules.check_vps(self.plan, self.vps.status()))

    def paths(self) -> Findings:
        """Check that the VPS has a direct path to each router."""
        return self._check_members(self._paths)

    def forwarding(self, places: Iterable[TcpEndpoint], *, all_of_them: bool = True) -> Findings:
        """Check that the VPS can connect to all endpoints, or to one. This does not need the control server."""
        places = tuple(places)
        failed = _find_unreachable(self.vps.vantage, places)
        if not failed or (not all_of_them and len(failed) < len(places)):
            return ()
        status = self.vps.status()
        router = status.router(self.plan.route)
        if (vps_findings := tuple(rules.check_vps(self.plan, status))) or router is None:
            return vps_findings
        return tuple(rules.check_forwarding(router.name, self.vps.ping(router.addresses[0]), failed))

    def failover(self, lost: str, places: Iterable[TcpEndpoint]) -> Findings:
        """Check that another router took over from `lost`, and that the VPS reaches an endpoint through it."""
        return (
            self._check_members(
                lambda members: rules.check_failover(self.plan, members, lost, datetime.now(UTC))
            )
            or tuple(rules.check_vps(self.plan, self.vps.status(), lost))
            # One endpoint is enough, because a VIP held by the failed node may take longer to move.
            or self.forwarding(places, all_of_them=False)
        )

    def without_control(self, places: Iterable[TcpEndpoint]) -> Findings:
        """Run `forwarding` while the control server is down, to find routers that depend on its relay."""
        return tuple(map(rules.attribute_to_control_outage, self.forwarding(places)))

    def whole(self) -> Findings:
        """Check connections, routers and the route; return the findings of the first check that fails."""
        return self.connections() or self.routers() or self.holder() or self.acceptance()

    def _paths(self, members: tuple[Member, ...]) -> Iterable[Finding]:
        current = self.plan.current(members)
        return rules.check_direct_paths(
            {
                name: self._best_path(current[name].addresses[0]) if name in current else None
                for name in self.plan.routers
            }
        )

    def _best_path(self, address: str) -> Pong | None:
        """Ping a peer, and retry if the reply was relayed: the first packets are, until NAT traversal succeeds."""
        first = self.vps.ping(address)
        return first if first is None or first.direct else self.vps.ping(address, _RETRY_PINGS)

    def _check_members(self, rule: Callable[[tuple[Member, ...]], Iterable[Finding]]) -> Findings:
        members = self.control.members()
        return (
            (rules.report_unreachable(members),)
            if isinstance(members, NetworkFailure)
            else tuple(rule(members))
        )


def filter_reachable(home: Vantage, places: Iterable[TcpEndpoint]) -> tuple[TcpEndpoint, ...]:
    """Return the endpoints reachable from `home`, a machine on the nodes' LAN. Raises CannotObserve if none is."""
    places = tuple(places)
    failed = _find_unreachable(home, places)
    if reachable := tuple(endpoint for endpoint in places if _format_endpoint(endpoint) not in failed):
        return reachable
    failures = "; ".join(f"{endpoint}: {failure}" for endpoint, failure in failed.items())
    raise CannotObserve(
        "forwarding through the tailnet", home.name, f"no VIP answers even on the LAN: {failures}"
    )


def _find_unreachable(vantage: Vantage, endpoints: Iterable[TcpEndpoint]) -> Mapping[str, NetworkFailure]:
    outcomes = {
        _format_endpoint(endpoint): tcp.connect(vantage, *endpoint, _CONNECT_TIMEOUT)
        for endpoint in endpoints
    }
    return {name: outcome for name, outcome in outcomes.items() if isinstance(outcome, NetworkFailure)}


def _format_endpoint(endpoint: TcpEndpoint) -> str:
    return f"{endpoint[0]}:{endpoint[1]}"
