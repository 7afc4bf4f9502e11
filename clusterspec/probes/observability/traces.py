"""Send a trace by OTLP over HTTP, and look it up in Jaeger or Tempo."""

import base64
import json
import re
import secrets
import time
from collections.abc import Iterator
from dataclasses import dataclass
from http import HTTPStatus

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import read_json_object
lazy from clusterspec.probes.observability.servers import Server
lazy from clusterspec.probes.vantage import Vantage

OTLP_CLOSED = Rule(
    "OtlpClosed",
    summary="A pod cannot connect to the collector's OTLP port.",
    remediation=(
        "Check that the collector's OTLP receiver listens on the pod's address, and "
        "that no NetworkPolicy blocks the port."
    ),
    failing="The receiver listens only on localhost.",
    harmless="The OTLP receiver is reachable but rejects the spans.",
)
SPANS_REJECTED = Rule(
    "SpansRejected",
    summary="The collector does not accept all the spans of a trace.",
    remediation="Read the collector's log.",
    failing="The collector's response reports rejected spans.",
    harmless="The response has an empty `partialSuccess`.",
)
TRACE_NOT_FOUND = Rule(
    "TraceNotFound",
    summary="The collector accepted a trace, but the trace is missing from the trace store.",
    remediation="Check the collector's sampling settings and its exporter for this trace store.",
    failing="The collector exports to a store that is gone.",
    harmless="The trace appears after some seconds.",
)
TRACE_INCOMPLETE = Rule(
    "TraceIncomplete",
    summary="The store has a trace with missing or changed spans.",
    remediation="Check the collector's processors, and the store's limits.",
    failing="A processor removes the spans' attributes.",
    harmless="The store lists the spans in another order.",
)


_NOTE_ATTRIBUTE = "clusterspec.note"


@dataclass(frozen=True, slots=True)
class Span:
    """A span of a test trace.

    IDs are hexadecimal, and the root span's `parent` is "". `duration` is in microseconds. `note` is the value of a
    test attribute, which shows whether attributes are preserved.
    """

    id: str
    parent: str
    name: str
    duration: int
    note: str


@dataclass(frozen=True, slots=True)
class Trace:
    """A test trace. `began` is its start, as Unix time in nanoseconds."""

    id: str
    began: int
    spans: tuple[Span, ...]

    @classmethod
    def new(cls) -> Trace:
        """Return a trace of three spans, each a child of the one before."""
        # IDs start with "c" because stores strip leading zeros.
        ids = [f"c{secrets.token_hex(8)[1:]}" for _ in range(3)]
        spans = (
            Span(span_id, parent, f"step {number}", 1000 * (3 - number), f"note {number}")
            for number, (parent, span_id) in enumerate(zip(["", *ids], ids, strict=False))
        )
        return cls(f"c{secrets.token_hex(16)[1:]}", time.time_ns(), tuple(spans))

    def __str__(self) -> str:
        return f"the trace {self.id} with {len(self.spans)} spans"


def send_trace(vantage: Vantage, collector: Ref, url: str, trace: Trace) -> Iterator[Finding]:
    """Send a trace from the client `vantage` to the collector at `url`. Yield a finding unless it is fully accepted."""
    service = {"key": "service.name", "value": {"stringValue": "clusterspec"}}
    spans = [_encode_span(trace, span) for span in trace.spans]
    body = json.dumps(
        {"resourceSpans": [{"resource": {"attributes": [service]}, "scopeSpans": [{"spans": spans}]}]}
    )
    headers = {"Content-Type": "application/json"}
    reply = http.request(vantage, "POST", f"{url}/v1/traces", headers=headers, body=body.encode())
    if isinstance(reply, NetworkFailure):
        yield Finding.of(OTLP_CLOSED, collector, f"{url} from {vantage.name}: {reply}")
    elif reply.status != HTTPStatus.OK or int(
        get_mapping(read_json_object(reply) or {}, "partialSuccess").get("rejectedSpans", 0)
    ):
        yield Finding.of(SPANS_REJECTED, collector, str(reply))


def check_stored_trace(kind: str, server: Server, trace: Trace) -> Iterator[Finding]:
    """Yield a finding if the store lacks the trace or its spans differ from those sent."""
    path = f"/api/traces/{trace.id}"
    reply = server.ask(path)
    if reply.status == HTTPStatus.NOT_FOUND:
        yield Finding.of(TRACE_NOT_FOUND, server.object, f"the store does not have {trace}")
        return
    stored_spans = set(
        (_parse_jaeger_spans if kind == "jaeger" else _parse_tempo_spans)(server.parsed(path, reply))
    )
    if differing_spans := [span.name for span in trace.spans if span not in stored_spans]:
        message = f"{trace} has missing or changed spans: {', '.join(differing_spans)}"
        yield Finding.of(TRACE_INCOMPLETE, server.object, message)


def _encode_span(trace: Trace, span: Span) -> JsonObject:
    return {
        "traceId": trace.id,
        "spanId": span.id,
        "parentSpanId": span.parent,
        "name": span.name,
        "kind": 1,
        "startTimeUnixNano": str(trace.began),
        "endTimeUnixNano": str(trace.began + 1000 * span.duration),
        "attributes": [{"key": _NOTE_ATTRIBUTE, "value": {"stringValue": span.note}}],
    }


def _parse_jaeger_spans(response: JsonObject) -> Iterator[Span]:
    for span in (span for trace in get_list(response, "data") for span in get_list(trace, "spans")):
        parent = next((reference["spanID"] for reference in get_list(span, "references")), "")
        note = next((tag["value"] for tag in get_list(span, "tags") if tag["key"] == _NOTE_ATTRIBUTE), "")
        yield Span(span["spanID"], parent, span["operationName"], span["duration"], note)


def _parse_tempo_spans(response: JsonObject) -> Iterator[Span]:
    batches = get_list(response, "batches") or get_list(response, "resourceSpans")
    scopes = (
        scope
        for batch in batches
        for key in ("scopeSpans", "instrumentationLibrarySpans")
        for scope in get_list(batch, key)
    )
    for span in (span for scope in scopes for span in get_list(scope, "spans")):
        notes = (
            get_mapping(attribute, "value").get("stringValue", "")
            for attribute in get_list(span, "attributes")
            if attribute["key"] == _NOTE_ATTRIBUTE
        )
        duration = (int(span["endTimeUnixNano"]) - int(span["startTimeUnixNano"])) // 1000
        yield Span(
            _hex(span["spanId"]), _hex(span.get("parentSpanId", "")), span["name"], duration, next(notes, "")
        )


def _hex(text: str) -> str:
    """Tempo prints the bytes of an ID in base64."""
    return text if re.fullmatch(r"[0-9a-f]{16}", text) else base64.b64decode(text).hex()
