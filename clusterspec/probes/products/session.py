"""Sends a user's requests to an application's API at its public hostname."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from http import HTTPStatus
from typing import Any
lazy from pathlib import Path

from clusterspec.core.findings.finding import Finding, Found
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, parse_json_object
from clusterspec.core.redaction.excerpts import redact_and_truncate
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, TlsFailed, Untrusted
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import fail_if_stalled, read_available, read_excerpt, read_json_object
from clusterspec.probes.web.csrf import CSRF_EXPLANATION, is_csrf_rejection
from clusterspec.probes.web.rules import UNANSWERED
lazy from clusterspec.probes.vantage import Vantage

REQUEST_REFUSED = Rule(
    "RequestRefused",
    summary="An application or its proxy rejects an ordinary user request.",
    remediation="Read the logs of the proxy and the application.",
    failing="The proxy returns HTTP 413 for an upload.",
    harmless="The application rejects the same request from an anonymous user.",
)
NOT_REFUSED = Rule(
    "NotRefused",
    summary="An unauthorized user can access another user's private repository or room.",
    remediation="Review the access permissions of the repository or room.",
    failing="An anonymous user can clone a private repository.",
    harmless="The anonymous user is redirected to the login page.",
)


_TIMEOUT_SECONDS = 30.0
_DENIAL_STATUSES = frozenset(
    {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND, *http.REDIRECTS}
)


@dataclass(frozen=True, slots=True)
class Login:
    """A signed-in user, and the HTTP headers that carry the session token."""

    user: str
    headers: Mapping[str, str] = field(repr=False)


@dataclass(frozen=True, slots=True)
class Session:
    """An API session with one application.

    Requests time out after 30 s. A failed request raises `Found`. The `act` argument of each method describes the
    action, completing the sentence "a user cannot …". `application` is a key in the inventory, such as "gitea".
    """

    application: str
    host: str
    vantage: Vantage
    roots: Path | None
    headers: Mapping[str, str] = field(default_factory=dict[str, str], repr=False)

    def request_ok(
        self, act: str, method: str, path: str, body: JsonObject | bytes | None = None
    ) -> http.Response:
        """Send a request that must succeed, and return the response."""
        reply = self.send_request(act, method, path, body)
        if not HTTPStatus.OK <= reply.status < HTTPStatus.MULTIPLE_CHOICES:
            raise self._build_request_error(act, method, path, reply)
        return reply

    def request_json(
        self, act: str, method: str, path: str, body: JsonObject | bytes | None = None
    ) -> dict[str, Any]:
        """Send a request that must succeed, and return the JSON object in the response."""
        reply = self.request_ok(act, method, path, body)
        if (document := read_json_object(reply)) is None:
            raise self._build_request_error(act, method, path, reply)
        return document

    def check_denied(self, who: str, act: str, method: str, path: str, remediation: str) -> Iterator[Finding]:
        """Send a request that must be denied, and yield a finding if it succeeds. A server error is not a denial."""
        reply = self.send_request(act, method, path, None if method == "GET" else {})
        if HTTPStatus.OK <= reply.status < HTTPStatus.MULTIPLE_CHOICES:
            yield self.finding(NOT_REFUSED, f"{who} can {act}", remediation)
        elif is_csrf_rejection(reply):
            raise CannotObserve(f"whether {who} can {act}", self.vantage.name, CSRF_EXPLANATION)
        elif reply.status not in _DENIAL_STATUSES:
            raise self._build_request_error(act, method, path, reply)

    def send_request(
        self, act: str, method: str, path: str, body: JsonObject | bytes | None = None
    ) -> http.Response:
        """Send a request, and return the response regardless of its status."""
        content_type = "application/octet-stream" if isinstance(body, bytes) else "application/json"
        reply = http.request(
            self.vantage,
            method,
            f"https://{self.host}{path}",
            verify=self.roots,
            headers={"Content-Type": content_type, **self.headers},
            body=body if body is None or isinstance(body, bytes) else json.dumps(body).encode(),
            timeout=_TIMEOUT_SECONDS,
        )
        if not isinstance(reply := fail_if_stalled(reply), NetworkFailure):
            return reply
        if isinstance(body, bytes):
            # A proxy may close the connection before its 413 can be read.
            message = f"a user cannot {act} of {len(body)} bytes: {reply}"
            finding = self.finding(REQUEST_REFUSED, message, "Check the request size limit of the proxy.")
        else:
            finding = self.finding(UNANSWERED, f"a user cannot {act}: {reply}")
        # The "tls" symptom lets a finding about the host's certificate explain this failure.
        is_tls_failure = isinstance(reply, Untrusted | TlsFailed)
        raise Found([replace(finding, symptom="tls", hosts=(self.host,)) if is_tls_failure else finding])

    def finding(self, rule: Rule, message: str, remediation: str | None = None) -> Finding:
        """Return a finding about the application."""
        return Finding.of(rule, Ref("Application", "", self.application), message, remediation=remediation)

    def build_error(self, rule: Rule, message: str, remediation: str | None = None) -> Found:
        """Return an exception that carries one finding about the application."""
        return Found([self.finding(rule, message, remediation)])

    def _build_request_error(self, act: str, method: str, path: str, reply: http.Response) -> Found:
        bare_path = path.partition("?")[0]
        # The applications' own errors are JSON.
        is_from_application = parse_json_object(read_available(reply)) is not None
        encoded = [code for code in ("%23", "%2F") if code in bare_path]
        if reply.status == HTTPStatus.REQUEST_ENTITY_TOO_LARGE:
            advice = f"Raise the request size limit of {'the application' if is_from_application else 'the proxy'}."
        elif reply.status == HTTPStatus.BAD_REQUEST and encoded and not is_from_application:
            advice = f"Configure the proxy to allow {' and '.join(encoded)} in URL paths."
        elif is_from_application:
            advice = "Read the application's log."
        else:
            advice = "Read the logs of the proxy and the application."
        excerpt = " ".join(redact_and_truncate(read_excerpt(reply), 200).split())
        message = f"{method} {bare_path} returned HTTP {reply.status} {excerpt}"
        return self.build_error(REQUEST_REFUSED, f"a user cannot {act}: {message.strip()}", advice)
