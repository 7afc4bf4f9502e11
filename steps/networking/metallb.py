"""Steps that check how MetalLB assigns and announces the addresses of LoadBalancer Services."""

from collections.abc import Mapping
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv6Address

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import describe_mismatch, format_value
from clusterspec.journeys.rules.networking import ADDRESS_NOT_AS_PLANNED, POOL_DIFFERS
from clusterspec.journeys.rules.shared import POWER_NOT_SWITCHED, SERVICE_NOT_ANSWERING
from clusterspec.journeys.shared.load_balancers import AUTO_ASSIGNED_POOL, INGRESS_POOL, LoadBalancers
from clusterspec.journeys.shared.names import TimeoutsByName
from clusterspec.journeys.shared.pods import EchoPods, StartEchoPods
from clusterspec.journeys.shared.power import switch_power
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.wiring import Power, Scratch, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import AddressPool, Api
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import Inventory, Node

scenarios("networking/metallb.feature")

Ranges = frozenset[tuple[IPv4Address | IPv6Address, IPv4Address | IPv6Address]]
AUTO_ASSIGN = {"only on request": False, "automatically": True}
# Names of the test Services. NEXT is created after the pool has been exhausted.
FIRST, SECOND, NEXT = "first", "second", "next"
_METALLB = Ref("MetalLB", "", "")


@dataclass(frozen=True, slots=True)
class AnnouncedService:
    """A working LoadBalancer Service: its external IP, its echo pods, and the node that first announced the IP."""

    address: str
    greeters: EchoPods
    announcer: Node


@then("MetalLB has exactly the pools and ranges in the inventory")
def pools_are_planned(api: Api, inventory: Inventory, record: Recorder) -> None:
    pools = _keep_ipv4_ranges(
        record("MetalLB's pools", {pool.name: pool.ranges for pool in kubernetes.address_pools(api)})
    )
    planned = {
        pool.name: AddressPool(pool.name, tuple(map(str, pool.addresses))).ranges for pool in inventory.pools
    }
    with blaming(POOL_DIFFERS, subjects.first_mismatch_ref("IPAddressPool", pools, planned)):
        assert pools == planned, describe_mismatch(
            "the first and last addresses of MetalLB's pools differ from the inventory", pools, planned
        )


def _keep_ipv4_ranges(pools: Mapping[str, Ranges]) -> Mapping[str, Ranges]:
    """Drop IPv6 ranges and IPv6-only pools, which the inventory does not list."""
    ipv4_pools = {
        name: frozenset(bounds for bounds in ranges if isinstance(bounds[0], IPv4Address))
        for name, ranges in pools.items()
    }
    return {name: ranges for name, ranges in ipv4_pools.items() if ranges or not pools[name]}


@then(parsers.re(rf"(?P<pool>\S+) assigns addresses (?P<how>{'|'.join(AUTO_ASSIGN)})"))
def pool_assigns(api: Api, record: Recorder, pool: str, how: str) -> None:
    pools = record(
        "MetalLB's pools", {address_pool.name: address_pool for address_pool in kubernetes.address_pools(api)}
    )
    with blaming(POOL_DIFFERS, Ref("IPAddressPool", "", pool)):
        assert pool in pools, f"MetalLB has no pool {pool}; its pools are {format_value(list(pools))}"
        assert pools[pool].auto_assign is AUTO_ASSIGN[how], (
            f"pool {pool} has autoAssign: {str(pools[pool].auto_assign).lower()}; it should assign addresses {how}"
        )


@when("a LoadBalancer Service is created", target_fixture="greeters")
def create_first(
    start_greeters: StartEchoPods, load_balancers: LoadBalancers, inventory: Inventory
) -> EchoPods:
    greeters = start_greeters([node.name for node in inventory.pod_nodes])
    load_balancers.create(FIRST, pods=greeters.service)
    return greeters


@when("a second Service requests the ingress pool")
def create_second(load_balancers: LoadBalancers, greeters: EchoPods) -> None:
    load_balancers.create(SECOND, pods=greeters.service, pool=INGRESS_POOL)


@then("it has an address of the auto-assigned pool", target_fixture="address")
def has_auto_assigned_address(load_balancers: LoadBalancers) -> str:
    address = load_balancers.address(FIRST)
    with blaming(ADDRESS_NOT_AS_PLANNED, _METALLB):
        assert load_balancers.contains(AUTO_ASSIGNED_POOL, address), (
            f"{address} is not in {AUTO_ASSIGNED_POOL}"
        )
    return address


@then("every pod of the Service answers the operator's workstation and the VPS at that address")
def answers_inside_and_outside(
    load_balancers: LoadBalancers, workstation: Vantage, vps: Vantage, address: str, greeters: EchoPods
) -> None:
    for vantage in (workstation, vps):
        with blaming(SERVICE_NOT_ANSWERING, subjects.host_ref(address)):
            failure = load_balancers.balances(vantage, address, greeters).failure
            assert failure is None, (
                f"requests from {vantage.name} to {address} failed: {format_value(failure)}"
            )


@then("only Services that requested the ingress pool have its addresses")
def addresses_were_requested(eventually: Wait, load_balancers: LoadBalancers) -> None:
    with blaming(ADDRESS_NOT_AS_PLANNED, _METALLB):
        eventually(
            lambda: load_balancers.holders(INGRESS_POOL),
            lambda holders: bool(holders) and all(holder.requested for holder in holders.values()),
            expected=f"the addresses of {INGRESS_POOL} are assigned to Services that requested them",
            timeouts="address_assigned",
        )
        assert load_balancers.contains(AUTO_ASSIGNED_POOL, load_balancers.address(FIRST)), (
            f"a Service that requested no pool has an address outside {AUTO_ASSIGNED_POOL}"
        )


@when("the auto-assigned pool is exhausted", target_fixture="taken")
def exhaust(load_balancers: LoadBalancers) -> tuple[str, ...]:
    return load_balancers.exhaust(AUTO_ASSIGNED_POOL)


@then(parsers.parse("the next Service has no address and an event {reason}"))
def next_has_none(
    eventually: Wait, load_balancers: LoadBalancers, api: Api, scratch: Scratch, reason: str
) -> None:
    load_balancers.create(NEXT, pods="none")
    with blaming(ADDRESS_NOT_AS_PLANNED, _METALLB):
        eventually(
            lambda: [
                event.reason for event in kubernetes.events(api, scratch.namespace) if NEXT in event.subject
            ],
            lambda reasons: reason in reasons,
            expected=f"the Service {NEXT} has an Event with the reason {reason}",
            timeouts="address_assigned",
        )
        assert (addresses := load_balancers.addresses(NEXT)) == (), (
            f"a new Service was assigned {format_value(addresses)} although the pool is exhausted"
        )


@when("another Service is deleted")
def delete_one(scratch: Scratch, taken: tuple[str, ...]) -> None:
    scratch.delete("Service", taken[0])


@then("the next Service gets an address")
def next_has_an_address(load_balancers: LoadBalancers) -> None:
    with blaming(ADDRESS_NOT_AS_PLANNED, _METALLB):
        assert load_balancers.contains(AUTO_ASSIGNED_POOL, load_balancers.address(NEXT)), (
            f"the new Service has an address outside {AUTO_ASSIGNED_POOL}"
        )


@given("a LoadBalancer Service answers the operator's workstation", target_fixture="announced")
def announced_service(
    start_greeters: StartEchoPods, load_balancers: LoadBalancers, inventory: Inventory, workstation: Vantage
) -> AnnouncedService:
    greeters = create_first(start_greeters, load_balancers, inventory)
    load_balancers.answered(workstation, load_balancers.address(FIRST), greeters)
    return AnnouncedService(load_balancers.address(FIRST), greeters, load_balancers.announcer(FIRST))


@when("the node that announces its address is powered off")
def announcer_off(power: Power, announced: AnnouncedService) -> None:
    switch_power(power, (announced.announcer,), "off")


@then("the Service answers again in time")
def answers_again(
    load_balancers: LoadBalancers, workstation: Vantage, announced: AnnouncedService, timeouts: TimeoutsByName
) -> None:
    recovery_timeouts = Timeouts(within=timeouts["balancer_recovers"].within, every=0.25)
    answer = load_balancers.answered(workstation, announced.address, announced.greeters, recovery_timeouts)
    with blaming(POWER_NOT_SWITCHED, Ref("Node", "", announced.announcer.name)):
        assert getattr(answer, "node", None) != announced.announcer.name, (
            "the response came from a pod on the failed node"
        )


@then("another node announces its address")
def another_announces(load_balancers: LoadBalancers, announced: AnnouncedService) -> None:
    load_balancers.announcer(FIRST, other_than=[announced.announcer])
    with blaming(ADDRESS_NOT_AS_PLANNED, _METALLB):
        address = load_balancers.address(FIRST)
        assert address == announced.address, (
            f"the Service's address changed from {announced.address} to {address}"
        )
