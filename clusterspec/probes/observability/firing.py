"""List firing alerts without an inventory, by discovering the Alertmanager or Prometheus pods.

The temporary namespaces of scenarios are ignored.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any
from urllib.parse import parse_qs, urlsplit

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.order import deduplicate_findings, sort_findings
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, JsonShape, get_list, get_mapping, require_shape
from clusterspec.core.kube.pods import is_pod_ready
from clusterspec.probes.cluster.forwarding import Forwarded
from clusterspec.probes.observability import rules
from clusterspec.probes.observability.servers import TEST_NAMESPACE_PATTERN, Failed, Server
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
lazy from clusterspec.probes.cluster.kubeapi import Api

_ALERTMANAGER, _PROMETHEUS = "alertmanager", "prometheus"
_PORTS = {_ALERTMANAGER: 9093, _PROMETHEUS: 9090}
_URGENT_SEVERITIES = frozenset({"critical", "page", "emergency", "fatal", "error", "high"})
_INFORMATIONAL_SEVERITIES = frozenset({"none", "info", "debug"})
"""The severities of alerts that need no action."""
_HEARTBEATS = frozenset({"watchdog", "deadmansswitch", "deadmanssnitch", "infoinhibitor"})
_ALERT_LIST_SHAPE: JsonShape = [{"labels": dict}]


class Refused(CannotObserve):
    """The user may neither use the API server's proxy for the pod nor forward a port to it."""


@dataclass(frozen=True, slots=True)
class Firing:
    """The pods that were queried, and one finding per firing alert: a problem if it is urgent, else a warning."""

    sources: tuple[str, ...]
    findings: tuple[Finding, ...]


@dataclass(frozen=True, slots=True)
class _Pod:
    """An Alertmanager or Prometheus pod. Replicas share their `owner`; `prefix` is the URL path prefix of the API."""

    namespace: str
    name: str
    owner: str
    port: int
    prefix: str

    def __str__(self) -> str:
        return f"Pod {self.namespace}/{self.name}"


def read_firing_alerts(api: Api) -> Firing | None:
    """Return the firing, unsuppressed alerts; None if neither Alertmanager nor Prometheus runs.

    Queries one pod of each Alertmanager or, if there is none, of each Prometheus. Raises CannotObserve if a pod does
    not respond, and `Refused` if the user lacks permission.
    """
    running = api.list("the running pods", "/api/v1/pods", fieldSelector="status.phase=Running")
    if pods := _find_pods(_ALERTMANAGER, running):
        alerts = [
            alert for pod in pods for alert in _query_pod(api, pod, "/api/v2/alerts", _ALERT_LIST_SHAPE)
        ]
        alerts = [alert for alert in alerts if get_mapping(alert, "status").get("state") != "suppressed"]
    elif pods := _find_pods(_PROMETHEUS, running):
        responses = (
            _query_pod(api, pod, "/api/v1/alerts", {"data": {"alerts": _ALERT_LIST_SHAPE}}) for pod in pods
        )
        alerts = [alert for response in responses for alert in response["data"]["alerts"]]
        alerts = [alert for alert in alerts if alert.get("state") == "firing"]
    else:
        return None
    return Firing(
        tuple(map(str, pods)), tuple(sort_findings(deduplicate_findings(alerts_to_findings(alerts))))
    )


def alerts_to_findings(alerts: Iterable[JsonObject]) -> Iterator[Finding]:
    """Yield a finding for each actionable alert in an Alertmanager or Prometheus response."""
    for item in alerts:
        annotations = get_mapping(item, "annotations")
        description = next(filter(None, map(annotations.get, ("description", "message", "summary"))), "")
        alert = rules.Alert(item["labels"], " ".join(description.split()))
        severity = alert.labels.get("severity", "").lower()
        expressions = parse_qs(urlsplit(str(item.get("generatorURL", ""))).query).get("g0.expr", ())
        is_heartbeat = alert.name.lower() in _HEARTBEATS or any(map(rules.is_constant, expressions))
        if (
            is_heartbeat
            or severity in _INFORMATIONAL_SEVERITIES
            or TEST_NAMESPACE_PATTERN.fullmatch(alert.labels.get("namespace", ""))
        ):
            continue
        runbook = annotations.get("runbook_url")
        yield Finding.of(
            rules.ALERT_FIRING,
            alert.object,
            alert.says or "this alert fires",
            reason=alert.name,
            remediation=f"Follow its runbook: {runbook}" if runbook else "",
            level="problem" if severity in _URGENT_SEVERITIES else "warning",
            since=str(item.get("startsAt") or item.get("activeAt") or ""),
        )


def _find_pods(program: str, pods: Iterable[JsonObject]) -> list[_Pod]:
    by_owner = dict[tuple[str, str], _Pod]()
    for pod in filter(is_pod_ready, pods):
        metadata = pod["metadata"]
        for container in get_list(pod, "spec", "containers"):
            image = str(container.get("image", "")).partition("@")[0].rpartition("/")[2].partition(":")[0]
            flags = _parse_flags(container)
            # Prometheus in agent mode evaluates no rules.
            is_agent = "agent" in flags or "agent" in flags.get("enable-feature", "").split(",")
            is_program = image == program or (image.endswith(f"-{program}") and "config.file" in flags)
            if is_program and not is_agent:
                port = flags.get("web.listen-address", "").rpartition(":")[2]
                prefix = flags.get("web.route-prefix", urlsplit(flags.get("web.external-url", "")).path)
                owners = get_list(metadata, "ownerReferences")
                candidate = _Pod(
                    namespace=metadata["namespace"],
                    name=metadata["name"],
                    owner=owners[0]["name"] if owners else metadata["name"],
                    port=int(port) if port.isdigit() else _PORTS[program],
                    prefix=f"/{prefix.strip('/')}".rstrip("/"),
                )
                by_owner.setdefault((candidate.namespace, candidate.owner), candidate)
    return list(by_owner.values())


def _parse_flags(container: JsonObject) -> dict[str, str]:
    words = [str(word) for key in ("command", "args") for word in container.get(key) or ()]
    flags = dict[str, str]()
    for word, following in zip(words, [*words[1:], ""], strict=False):
        if word.startswith("--"):
            name, is_joined, value = word[2:].partition("=")
            flags[name] = value if is_joined else following
    return flags


def find_prometheus_servers(api: Api) -> list[Server]:
    """Return a client for one ready pod of each Prometheus. Raises CannotObserve."""
    running = api.list("the running pods", "/api/v1/pods", fieldSelector="status.phase=Running")
    return [_create_client(api, pod) for pod in _find_pods(_PROMETHEUS, running)]


def _create_client(api: Api, pod: _Pod) -> Server:
    return Server(
        Ref("Pod", pod.namespace, pod.name),
        Forwarded(api, pod.namespace, pod.name),
        f"http://localhost:{pod.port}{pod.prefix}",
    )


def _query_pod(api: Api, pod: _Pod, path: str, shape: JsonShape) -> Any:
    """Query a pod by port forwarding, which NetworkPolicies allow, or else by the proxy (`get` only)."""
    what = f"the alerts of {pod}"
    server = _create_client(api, pod)
    try:
        try:
            return require_shape(server.json(path), shape)
        except CannotObserve:
            return require_shape(_query_by_proxy(api, pod, path), shape)
    except Failed as failed:
        raise CannotObserve(what, api.vantage.name, failed.finding.message) from None
    except ValueError as error:
        raise CannotObserve(
            what, api.vantage.name, f"the response is not a list of alerts: {error}"
        ) from None


def _query_by_proxy(api: Api, pod: _Pod, path: str) -> object:
    what = f"the alerts of {pod}"
    proxy = f"/api/v1/namespaces/{pod.namespace}/pods/{pod.name}:{pod.port}/proxy{pod.prefix}{path}"
    reply = api.request("GET", proxy, what=what)
    if isinstance(reply, NetworkFailure):
        raise CannotObserve(what, api.vantage.name, str(reply))
    if reply.status == HTTPStatus.FORBIDDEN:
        reason = (
            f"this requires permission to get pods/proxy, or to create pods/portforward, in {pod.namespace}"
        )
        raise Refused(what, api.vantage.name, reason)
    if reply.status != HTTPStatus.OK:
        raise CannotObserve(what, api.vantage.name, f"HTTP {reply.status} through the API server's proxy")
    return reply.json()
