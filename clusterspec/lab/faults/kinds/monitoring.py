"""Fault kinds for Prometheus and Alertmanager, and symptoms (`detect_*`) that are observed through monitoring."""

import json
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from http import HTTPStatus
from typing import Any

from clusterspec.core.findings.catalogue import list_former_reasons
from clusterspec.core.findings.finding import Finding
from clusterspec.core.jsonobjects import get_list, get_mapping
from clusterspec.lab.faults import target_access
from clusterspec.lab.faults.kinds.base import FaultKind
from clusterspec.lab.faults.kinds.kubernetes import NOT_FOUND, ObjectChanged, get_object, send_write_request
from clusterspec.lab.faults.placeholders import expand_text
from clusterspec.probes.network import tcp
from clusterspec.probes.observability import rules, servers
from clusterspec.probes.observability.servers import Backend, Failed, Server
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.web import http
from clusterspec.target.gates import Gate
from clusterspec.target.inventory import Inventory
from clusterspec.target.target import Target

_AUTHOR = "clusterspec"


@dataclass(frozen=True, slots=True)
class Reconfigured(ObjectChanged):
    """Change a ConfigMap that a program reloads at runtime.

    The inherited field `rolls` is the API path of the workload that mounts the ConfigMap. Unlike the base
    class, this class does not restart the workload's pods.
    """

    def _roll(self, target: Target, why: str | None) -> None:
        """Annotate the pods, so that the kubelet refreshes their volumes now rather than within minutes."""
        workload = get_object(target, expand_text(target, self.rolls)) or {}
        pods = f"/api/v1/namespaces/{workload['metadata']['namespace']}/pods"
        selector = ",".join(map("=".join, get_mapping(workload, "spec", "selector", "matchLabels").items()))
        patch = {"metadata": {"annotations": {"clusterspec/reloaded-for": why}}}
        for pod in target_access.connect_api(target).list("pods", pods, labelSelector=selector):
            send_write_request(target, "PATCH", f"{pods}/{pod['metadata']['name']}", patch, fine=(NOT_FOUND,))


@dataclass(frozen=True, slots=True)
class Silenced(FaultKind):
    """Create an Alertmanager silence that lasts for `days`.

    `matchers` maps alert labels to regular expressions. `comment` also identifies the silence on revert.
    """

    matchers: Mapping[str, str]
    days: int
    comment: str

    def _inject(self, target: Target, _place: str, _saved: None) -> None:
        now = datetime.now(UTC)
        silence = {
            "matchers": [
                {"name": name, "value": value, "isRegex": True} for name, value in self.matchers.items()
            ],
            "startsAt": now.isoformat(),
            "endsAt": (now + timedelta(days=self.days)).isoformat(),
            "createdBy": _AUTHOR,
            "comment": self.comment,
        }
        if not self._list_own_silence_ids(target):
            call_alertmanager(target, "POST", "/api/v2/silences", silence)

    def _revert(self, target: Target, _place: str, _saved: None) -> None:
        for silence_id in self._list_own_silence_ids(target):
            call_alertmanager(target, "DELETE", f"/api/v2/silence/{silence_id}")

    def _is_reverted(self, target: Target, _place: str, _saved: None) -> bool:
        return not self._list_own_silence_ids(target)

    def _list_own_silence_ids(self, target: Target) -> list[str]:
        return [
            silence["id"]
            for silence in call_alertmanager(target, "GET", "/api/v2/silences")
            if (silence["createdBy"], silence["comment"]) == (_AUTHOR, self.comment)
            and silence["status"]["state"] != "expired"
        ]


def connect_prometheus(target: Target) -> Server:
    """Return the target's Prometheus. Raises `Failed`."""
    settings = Inventory.of(target.inventory).metrics
    return Backend(target_access.connect_api(target), settings.service, settings.port, settings.path)()


def connect_alertmanager(target: Target) -> Server:
    """Return the target's Alertmanager. Raises `Failed`."""
    settings = Inventory.of(target.inventory).alerts
    return Backend(target_access.connect_api(target), settings.service, settings.port, settings.path)()


def detect_firing_alert(alert: str) -> Gate[Target]:
    """Return a gate that detects a firing alert. Waiting for the gate also tests the alerting rule."""

    def observe(target: Target) -> bool:
        try:
            return any(
                firing_alert.name == alert
                for firing_alert in rules.list_firing_alerts(connect_prometheus(target))
            )
        except Failed:
            return False

    return Gate(observe, f"the alert {alert} fires", bool)


def detect_finding(reason: str, check: Callable[[Target], Iterable[Finding]]) -> Gate[Target]:
    """Return a condition that is true when a check reports a finding with the given reason."""
    return Gate(
        lambda target: servers.collect_findings(lambda: check(target)),
        f"a {reason} finding is reported",
        lambda findings: any(
            reason in (finding.reason, *list_former_reasons(finding.reason)) for finding in findings
        ),
    )


def detect_open_node_port(namespace: str, name: str) -> Gate[Target]:
    """Return a condition that is true when a Service's NodePort accepts connections on the first node."""

    def observe(target: Target) -> object:
        service = (
            get_object(target, expand_text(target, f"/api/v1/namespaces/{namespace}/services/{name}")) or {}
        )
        workstation, node = target.vantages["workstation"], str(target.inventory.nodes[0].address)
        ports = get_list(service, "spec", "ports")
        return ports and tcp.connect(workstation, node, ports[0]["nodePort"])

    return Gate(
        observe, f"the node port of {name} is open", lambda connection: isinstance(connection, tcp.Connected)
    )


def call_alertmanager(target: Target, method: str, path: str, body: object = None) -> Any:
    """Send a request to Alertmanager and return the JSON. Raises CannotObserve, or OSError if it is rejected."""
    try:
        server = connect_alertmanager(target)
    except Failed as error:
        raise CannotObserve(path, "the operator's workstation", str(error.finding)) from None
    data, headers = None if body is None else json.dumps(body).encode(), {"Content-Type": "application/json"}
    reply = http.request(server.vantage, method, server.url + path, headers=headers, body=data)
    if not isinstance(reply, http.Response) or reply.status != HTTPStatus.OK:
        raise OSError(f"{method} {path}: {reply}")
    return reply.json() if reply.body else None
