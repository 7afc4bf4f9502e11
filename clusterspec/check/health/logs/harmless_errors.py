"""Recognizes logged errors that the pod's spec shows to be harmless."""

import re
from collections.abc import Sequence

from clusterspec.check.health.fields import get_containers
from clusterspec.check.health.logs import origins
from clusterspec.check.health.logs.lines import Line
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty

_PROBES = ("readinessProbe", "livenessProbe")
_DEFAULT_PERIOD_SECONDS = 10
_JITTER_SECONDS = 2
# dial tcp [::1]:4318    Failed to connect to localhost/127.0.0.1:4317    (host='localhost', port=4318)
_LOOPBACK = re.compile(r"(?:localhost|127\.0\.0\.1|::1\]?|(?:0:){7}1\]?|0\.0\.0\.0)(?::|', port=)(\d{2,5})\b")
_TELEMETRY_PORTS = frozenset({4317, 4318, 5778, 6831, 6832, 8125, 8126, 9411, 14250, 14268})
"""The defaults of OTLP, Jaeger, StatsD, Datadog's agent and Zipkin."""
_TELEMETRY = re.compile(r"(?i)\b(?:traces|tracing|spans?|otlp|telemetry|apm)\b")
_EXPORT_VARIABLE = re.compile(r"OTEL_EXPORTER_\w*ENDPOINT")


def is_harmless(pod: JsonObject, container: str, times: Sequence[Line]) -> bool:
    """Whether an error comes from the container's probes or from unconfigured default telemetry.

    `times` lists the occurrences of the error.
    """
    spec = next((spec for spec in get_containers(pod) if spec["name"] == container), JsonObject())
    return _recurs_with_probe(spec, times) or _is_default_telemetry(pod, spec, times[-1].text)


def _recurs_with_probe(spec: JsonObject, errors: Sequence[Line]) -> bool:
    """Whether an error recurs with a probe. TCP probes drop connections; exec probes often fail logins."""
    if len(errors) <= 1:
        return False
    text, gap_seconds = errors[-1].text, (errors[-1].at - errors[-2].at).total_seconds()
    for probe in (mapping_or_empty(spec, name) for name in _PROBES):
        probe_can_cause_error = (probe.get("tcpSocket") and origins.may_be_inbound(text)) or (
            probe.get("exec") and origins.may_be_local_login(text)
        )
        # Readiness and liveness probes interleave, so errors can be less than one period apart.
        if (
            probe_can_cause_error
            and gap_seconds <= probe.get("periodSeconds", _DEFAULT_PERIOD_SECONDS) + _JITTER_SECONDS
        ):
            return True
    return False


def _is_default_telemetry(pod: JsonObject, spec: JsonObject, text: str) -> bool:
    """Whether the error is a telemetry export to a default localhost port that nothing configures."""
    loopback_match = _LOOPBACK.search(text)
    if not loopback_match or not (int(loopback_match[1]) in _TELEMETRY_PORTS or _TELEMETRY.search(text)):
        return False
    variables = filter_mappings(spec.get("env"))
    settings = [*(variable.get("value", "") for variable in variables), *(spec.get("args") or ())]
    ports = (
        port.get("containerPort")
        for sidecar in get_containers(pod)
        for port in filter_mappings(sidecar.get("ports"))
    )
    return not (
        int(loopback_match[1]) in ports
        or any(re.search(rf":{loopback_match[1]}\b", str(setting)) for setting in settings)
        or any(_EXPORT_VARIABLE.fullmatch(variable.get("name", "")) for variable in variables)
    )
