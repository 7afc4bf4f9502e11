"""Steps that check that PowerDNS sends no DNS NOTIFY messages, by its settings, a packet capture and metrics."""

from collections.abc import Callable, Mapping

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.dns import NOTIFY_NOT_OFF
from clusterspec.journeys.rules.shared import UNEXPECTED_DNS_ANSWER
from clusterspec.journeys.shared.names import (
    NameServers,
    PublishedIngress,
    PublishIngress,
    await_at_vps,
    find_unresolved_hosts,
    new_ingress_at_primary,
)
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.wiring import StopAsUnsupported, Wait
from clusterspec.probes.nameservers import notify, powerdns
from clusterspec.probes.nameservers.notify import Capture
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import Inventory

scenarios("dns/notify_is_off.feature")

UDP, TCP, NOTIFICATIONS = "udp_queries", "tcp_queries", "incoming_notifications"
NOTIFY_OFF_SETTINGS = {"primary": "no", "master": "no", "also-notify": ""}
"""The settings by which PowerDNS sends NOTIFY, each with the value that turns it off."""
NOTIFY_DELAY, MAX_CAPTURE_SECONDS = 3.0, 300.0
"""In seconds: the extra time PowerDNS needs to send NOTIFY, and the maximum duration of a packet capture."""
_RECORD_LOST_ADVICE = "Read the logs of PowerDNS and of external-dns from the time when the record was lost."


@then(parsers.parse('PowerDNS has no NOTIFY settings, and the zone\'s kind is "{kind}"'))
def notify_is_off(
    in_powerdns: Callable[[], Vantage], names: NameServers, record: Recorder, kind: str
) -> None:
    pod = in_powerdns()
    settings, zone_kind = record(
        "PowerDNS' settings and the zone's kind",
        (powerdns.read_settings(pod), powerdns.zone_kind(pod, names.domain)),
    )
    with blaming(NOTIFY_NOT_OFF, names.zone):
        assert (
            actual := (
                {name: settings.get(name, off) for name, off in NOTIFY_OFF_SETTINGS.items()},
                zone_kind,
            )
        ) == (
            NOTIFY_OFF_SETTINGS,
            kind,
        ), (
            f"PowerDNS has the settings {format_value(actual[0])} and zone kind {zone_kind}; expected "
            f"{format_value(NOTIFY_OFF_SETTINGS)} and kind {kind}"
        )


@given("a capture of the VPS' DNS packets", target_fixture="capture")
def capture_packets(vps: Vantage, eventually: Wait) -> Capture:
    capture = notify.start_capture(vps, MAX_CAPTURE_SECONDS)
    eventually(
        lambda: _require_capture_started(capture, vps),
        lambda _: True,
        expected="tcpdump listens on the VPS",
        timeouts="service_answers",
    )
    return capture


def _require_capture_started(capture: Capture, vps: Vantage) -> str:
    """Raise CannotObserve while tcpdump starts. A later step reports a capture that has ended."""
    if capture.is_over:
        return "the capture has ended"
    if not capture.listens:
        raise CannotObserve("DNS packets", vps.name, "tcpdump is not listening yet")
    return "tcpdump is listening"


@when("the interval in which PowerDNS would send a NOTIFY has passed")
def notify_interval_passes(
    in_powerdns: Callable[[], Vantage], eventually: Wait, names: NameServers, ingress: PublishedIngress
) -> None:
    seconds = powerdns.notify_interval(in_powerdns()) + NOTIFY_DELAY
    with blaming(UNEXPECTED_DNS_ANSWER, subjects.host_ref(names.primary), _RECORD_LOST_ADVICE):
        eventually(
            lambda: find_unresolved_hosts(names.workstation, names.primary, ingress.hosts, names.vps),
            lambda missing: not missing,
            expected="the primary name server keeps the A record",
            timeouts=Timeouts(within=seconds, every=1.0, hold=seconds),
        )


@then("the capture has DNS packets but no NOTIFY")
def no_notify_captured(capture: Capture, names: NameServers, vps: Vantage, record: Recorder) -> None:
    _require_capture_running(capture, vps)
    response, traffic = names.at_vps(names.domain, "SOA"), record("DNS packets", capture.traffic(), vps)
    with blaming(NOTIFY_NOT_OFF, names.zone):
        assert (traffic.notifications, traffic.others > 0) == ((), True), (
            f"the VPS saw {traffic}" if traffic.notifications else f"the VPS saw no DNS packet; {response}"
        )


def _require_capture_running(capture: Capture, vps: Vantage) -> None:
    """Raise CannotObserve if the capture ended before the zone had changed."""
    if capture.is_over:
        raise CannotObserve(
            "packets during the change", vps.name, "the packet capture ended before the zone changed"
        )


@given("the VPS' DNS counters", target_fixture="before")
def counters_before(vps: Vantage, inventory: Inventory, unsupported: StopAsUnsupported) -> Mapping[str, int]:
    port = inventory.vps.metrics_port or unsupported("the inventory has no vps.metrics_port")
    return powerdns.read_counters(vps, port)


@when("a new Ingress has its A record at the VPS", target_fixture="ingress")
def new_ingress_at_vps(
    eventually: Wait, names: NameServers, publish_ingress: PublishIngress, within_refresh: Timeouts
) -> PublishedIngress:
    ingress = new_ingress_at_primary(eventually, names, publish_ingress)
    await_at_vps(eventually, names, ingress.hosts, within_refresh)
    return ingress


@then("the VPS has counted queries but no NOTIFY")
def no_notify_counted(
    vps: Vantage, inventory: Inventory, before: Mapping[str, int], record: Recorder
) -> None:
    counters = powerdns.read_counters(vps, inventory.vps.metrics_port or 0)
    increase = {name: counters.get(name, 0) - before.get(name, 0) for name in (UDP, TCP, NOTIFICATIONS)}
    with blaming(NOTIFY_NOT_OFF, Ref("Zone", "", inventory.cluster.domain)):
        assert (  # noqa: PT018
            record("counted since", increase, vps) == {**increase, NOTIFICATIONS: 0}
            and increase[UDP] + increase[TCP] > 0
        ), (
            f"the VPS received {increase[UDP] + increase[TCP]} DNS queries and "
            f"{increase[NOTIFICATIONS]} NOTIFY messages; expected at least one query and no NOTIFY"
        )
