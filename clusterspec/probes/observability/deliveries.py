"""Track one alert from its Prometheus rule to a receiver."""

import contextlib
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, cast

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.json_limits import load_json
from clusterspec.probes.observability import alertmanager
from clusterspec.probes.observability.notifications import NOT_DELIVERED
from clusterspec.probes.observability.servers import Failed, Server, sum_samples
lazy from clusterspec.probes.vantage import Vantage

NOT_RESOLVED = Rule(
    "NotResolved",
    summary="An alert keeps firing after its cause is gone.",
    remediation="Check the lookback range of the rule's expression.",
    failing="An alert keeps firing for a deleted pod because its query covers the last day.",
    harmless="The alert resolves at the next evaluation.",
)


FIRING = "firing"


@dataclass(frozen=True, slots=True)
class Sent:
    """The requests that all replicas have made to all receivers; Alertmanager does not count by receiver."""

    delivered: float = 0.0
    failed: float = 0.0


def count_notifications(servers: Iterable[Server]) -> Sent:
    """Return the notification counters, summed over all replicas."""
    replica_metrics = [server.metrics() for server in servers]
    attempts = sum(
        sum_samples(metrics.get("alertmanager_notification_requests_total")) for metrics in replica_metrics
    )
    failed = sum(
        sum_samples(metrics.get("alertmanager_notification_requests_failed_total"))
        for metrics in replica_metrics
    )
    return Sent(attempts - failed, failed)


def inbox(vantage: Vantage, url: str) -> Server:
    """Return the server that lists the notifications a receiver got."""
    return Server(Ref("Inbox", "", ""), vantage, url)


@dataclass(slots=True)
class Followed:
    """A tracked alert, identified by name and labels, that must reach a receiver.

    Steps poll each method until it reports nothing: `misrouted`, `not_firing`, `undelivered("firing")`, `still_firing`
    and `undelivered("resolved")`. All but `undelivered` update `before`, so that only later notifications count.

    Attributes:
        prometheus: Returns an HTTP client for Prometheus.
        alertmanagers: Returns an HTTP client for each Alertmanager replica.
        inbox: A server that lists the notifications that the receiver got. Without an inbox, the alert counts as
            delivered if Alertmanager's counters show a success and no failure since `before`.
        before: The notification counters when the alert was last seen in its previous state.

    """

    prometheus: Callable[[], Server]
    alertmanagers: Callable[[], Sequence[Server]]
    name: str
    labels: Mapping[str, str]
    receiver: str
    inbox: Server | None = None
    before: Sent = Sent()

    def misrouted(self, extra_labels: Mapping[str, str]) -> Iterator[Finding]:
        """Yield findings if the alert, with the extra labels, would miss the receiver or page someone else."""
        servers = self.alertmanagers()
        self.before = count_notifications(servers)
        labels = {**self.labels, **extra_labels}
        return alertmanager.check_route(self.prometheus(), servers[0], self.name, labels, self.receiver)

    def not_firing(self) -> tuple[Finding, ...]:
        """Return a finding if the alert is not firing."""
        counters = count_notifications(self.alertmanagers())
        if findings := tuple(alertmanager.check_firing(self.prometheus(), self.name, self.labels)):
            self.before = counters
        return findings

    def still_firing(self) -> Iterator[Finding]:
        """Yield a finding if the alert is still firing."""
        counters = count_notifications(self.alertmanagers())
        if not any(alertmanager.check_firing(self.prometheus(), self.name, self.labels)):
            self.before = counters
            yield Finding.of(
                NOT_RESOLVED, Ref("Alert", "", self.name), "the alert still fires although its cause is gone"
            )

    def undelivered(self, state: str) -> Iterable[Finding]:
        """Return findings if the receiver was not notified that the alert is "firing" or "resolved"."""
        servers = self.alertmanagers()
        if state == FIRING:
            blockers = tuple(alertmanager.check_active(self.prometheus(), servers[0], self.name, self.labels))
            if blockers:
                return blockers
        counters, evidence = count_notifications(servers), ()
        failed = counters.failed > self.before.failed
        if self.inbox:
            try:
                if state in self._list_received_states(self.inbox):
                    return ()
            except Failed as error:
                evidence = (f"its inbox{error.finding.message}",)
        elif counters.delivered > self.before.delivered and not failed:
            return ()
        if failed:
            cause, advice = "Alertmanager's requests fail", "Read the error in Alertmanager's log."
        else:
            cause = "no Alertmanager request has failed"
            advice = "Check the Alertmanager route's group_wait and group_interval, and the receiver's URL."
        receiver = Ref("Receiver", "", self.receiver)
        message = f"the receiver was not notified that the alert is {state}; {cause}"
        return (Finding.of(NOT_DELIVERED, receiver, message, *evidence, remediation=advice),)

    def _list_received_states(self, listing: Server) -> set[str]:
        wanted = {**self.labels, "alertname": self.name}.items()
        return {
            str(alert["status"])
            for alert in _extract_alerts(listing.text(""))
            if wanted <= alert["labels"].items()
        }


def _extract_alerts(value: object) -> Iterator[dict[str, Any]]:
    """Yield the alerts at any depth, also in texts: a service such as ntfy wraps the body as its message."""
    if isinstance(value, str):
        yield from _extract_alerts(_parse_json_documents(value))
    elif isinstance(value, list):
        for element in cast("list[object]", value):
            yield from _extract_alerts(element)
    elif isinstance(value, dict):
        item = cast("dict[str, Any]", value)
        if isinstance(item.get("labels"), dict) and "status" in item:
            yield item
        else:
            yield from _extract_alerts(list(item.values()))


def _parse_json_documents(text: str) -> list[object]:
    """Return the JSON in a text: one document, or one in each line."""
    if not text.lstrip().startswith(("{", "[")):
        return []
    with contextlib.suppress(ValueError):
        return [load_json(text)]
    documents = list[object]()
    for line in text.splitlines():
        with contextlib.suppress(ValueError):
            documents.append(load_json(line))
    return documents
