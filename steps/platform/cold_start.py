"""Steps that check that the platform recovers from a power failure without intervention.

The router connects the cluster to the internet, and may come back later than the nodes.
"""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import partial

from pytest_bdd import parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.platform import NOT_STARTED_AFTER_POWER_CUT
from clusterspec.journeys.shared.flux import INTERVAL, ScratchFlux, build_reconcile_timeouts, filter_by_name
from clusterspec.journeys.shared.names import TimeoutsByName
from clusterspec.journeys.shared.people import SsoUser
from clusterspec.journeys.shared.power import Outages, switch_power
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.relying_parties import GetSsoApplication, SsoApplication
from clusterspec.journeys.shared.services import NamespacesOf
from clusterspec.journeys.subjects import CLUSTER, blaming_last_poll, first_name_ref
from clusterspec.journeys.wiring import GetNodeVantage, Router, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import stale_status
from clusterspec.probes.cluster.kubeapi import TEST_OBJECTS_SELECTOR
from clusterspec.probes.gitops import flux
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.nameservers import resolvers
from clusterspec.probes.oidc import codes
from clusterspec.probes.oidc.relying_party import SignedIn, Start
from clusterspec.probes.oidc.signin import Callback
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import Acme, Inventory

scenarios("platform/cold_start.feature")

HOLD_SECONDS = 10.0
"""Seconds for which pods must stay ready, because a pod may crash while a dependency is still starting."""
TEST_SOURCE_NAME = "after-the-cut"


@dataclass(slots=True)
class ColdStart:
    """Tracks the cluster's recovery since power returned (`began`).

    `power` also lists API statuses that predate the outage. `logins` maps each application to the seconds until its
    first successful login.
    """

    api: Api
    power: Outages
    began: datetime = field(default_factory=lambda: datetime.now(UTC))
    logins: dict[str, int] = field(default_factory=dict[str, int])

    def compute_remaining(self, bound: Timeouts, hold: float = 0.0) -> Timeouts:
        """Return the part of a time limit that remains since power returned."""
        return Timeouts(within=max(bound.within - self.seconds(datetime.now(UTC)), 1), every=2.0, hold=hold)

    def seconds(self, until: datetime) -> int:
        """Return the seconds from the return of power until this time."""
        return round((until - self.began).total_seconds())

    def pending(self, namespaces: Collection[str] = ()) -> list[str]:
        """Describe everything that has not restarted yet, optionally limiting workloads to these namespaces."""
        workloads = [workload for workload in kubernetes.workloads(self.api) if not workload.complete]
        selected = (workload for workload in workloads if not namespaces or workload.namespace in namespaces)
        return [*self.power.outdated(), *map(str, selected)]

    def order(self) -> Mapping[str, int]:
        """Return the seconds that each namespace took until all its pods were ready, fastest first."""
        ready_times = sorted(stale_status.ready_since(self.api).items(), key=lambda entry: entry[1])
        return {namespace: self.seconds(since) for namespace, since in ready_times}

    def sign_in(self, party: SsoApplication, kind: str, person: SsoUser) -> object:
        """Try to sign in to the application, unless an earlier attempt succeeded, and return the result.

        `kind` names the identity provider product, such as "keycloak".
        """
        if party.name in self.logins:
            return SignedIn(party.username_of(person))
        visitor = party.visitor()
        outcome: object = party.begin(visitor)
        if isinstance(outcome, Start):
            outcome = codes.sign_in(visitor, kind, outcome.location, person.username, person.password)
        if isinstance(outcome, Callback):
            outcome = party.finish(visitor, outcome.url)
        if isinstance(outcome, SignedIn):
            self.logins[party.name] = self.seconds(datetime.now(UTC))
        return outcome


@when("the router is off")
def router_off(router: Router) -> None:
    router.off()


@when("all nodes lose power, and it returns", target_fixture="cold")
def power_is_cut(
    api: Api, power: Outages, inventory: Inventory, at_node: GetNodeVantage, acme: Acme, record: Recorder
) -> ColdStart:
    record(
        "the resolvers before the power cut",
        resolvers.resolvers(at_node(first := inventory.nodes[0].name), acme.chosen.host),
        first,
    )
    switch_power(power, switch_power(power, tuple(inventory.nodes), "off"), "on")
    return ColdStart(api, power)


@then(parsers.parse("these services have new, ready pods in time: {services}"))
def services_start(
    cold: ColdStart,
    namespaces_of: NamespacesOf,
    eventually: Wait,
    record: Recorder,
    timeouts: TimeoutsByName,
    services: str,
) -> None:
    namespaces = set(namespaces_of(*services.split(", ")).values())
    with blaming(NOT_STARTED_AFTER_POWER_CUT, CLUSTER):
        eventually(
            lambda: cold.pending(namespaces),
            lambda pending: not pending,
            expected=f"every workload of {services} has new, ready pods",
            timeouts=cold.compute_remaining(timeouts["cold_start"], HOLD_SECONDS),
        )
    record("what has not started without the internet", cold.pending())


@when("the router is on again")
def router_on(router: Router, cold: ColdStart, record: Recorder) -> None:
    router.on()
    record("seconds from power-on until the internet", cold.seconds(datetime.now(UTC)))


@then("the user signs in to every application in time")
def user_signs_in(
    cold: ColdStart,
    relying_party: GetSsoApplication,
    inventory: Inventory,
    person: SsoUser,
    eventually: Wait,
    record: Recorder,
    timeouts: TimeoutsByName,
) -> None:
    parties = [relying_party(name) for name in inventory.relying_parties]
    with blaming_last_poll(NOT_STARTED_AFTER_POWER_CUT, partial(_get_first_failed_host, parties)):
        eventually(
            lambda: {party.name: cold.sign_in(party, inventory.identity.kind, person) for party in parties},
            lambda outcomes: (
                bool(outcomes) and all(isinstance(outcome, SignedIn) for outcome in outcomes.values())
            ),
            expected="the user has signed in to every application",
            timeouts=cold.compute_remaining(timeouts["cold_start"]),
            vantage="the public internet",
        )
    record("seconds from power-on until the first login", cold.logins, "the public internet")


def _get_first_failed_host(parties: Collection[SsoApplication], outcomes: Mapping[str, object]) -> Ref:
    return first_name_ref(
        "Host", (party.host for party in parties if not isinstance(outcomes[party.name], SignedIn))
    )


@then("every workload has new, ready pods in time")
def workloads_start(cold: ColdStart, eventually: Wait, record: Recorder, timeouts: TimeoutsByName) -> None:
    with blaming(NOT_STARTED_AFTER_POWER_CUT, CLUSTER):
        eventually(
            cold.pending,
            lambda pending: not pending,
            expected="every workload has new, ready pods",
            timeouts=cold.compute_remaining(timeouts["cold_start"], HOLD_SECONDS),
        )
    record("seconds from power-on until each namespace was ready", cold.order())


@then("Flux fetches the platform's repository")
def flux_fetches(own_flux: ScratchFlux, eventually: Wait) -> None:
    with blaming_last_poll(
        NOT_STARTED_AFTER_POWER_CUT, lambda source: Ref("GitRepository", source.namespace, source.name)
    ):
        eventually(
            own_flux.platform.source,
            lambda source: source.ready,
            expected="the platform's Flux source is Ready",
            timeouts=build_reconcile_timeouts(INTERVAL),
        )
    # The Ready condition may predate the power cut, so test with a new source too.
    own_flux.source(TEST_SOURCE_NAME)
    with blaming(NOT_STARTED_AFTER_POWER_CUT, Ref("GitRepository", *own_flux.place(TEST_SOURCE_NAME))):
        eventually(
            lambda: filter_by_name(
                flux.list_sources(own_flux.platform.api, TEST_OBJECTS_SELECTOR),
                *own_flux.place(TEST_SOURCE_NAME),
            ),
            lambda sources: any(source.ready for source in sources),
            expected="a new GitRepository of the platform's branch is Ready",
            timeouts=build_reconcile_timeouts(INTERVAL),
        )
