"""A user's requests to an application's API, at its public name."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from http import HTTPStatus
from typing import TYPE_CHECKING, Any

from clusterspec.findings.finding import Finding, Found
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.jsonobjects import JsonObject, parsed
from clusterspec.probes.outcomes import NetworkFailure, TlsFailed, Untrusted
from clusterspec.probes.web import http
from clusterspec.probes.web.rules import UNANSWERED

if TYPE_CHECKING:
    from pathlib import Path

    from clusterspec.probes.vantage import Vantage

REQUEST_REFUSED = Rule(
    "RequestRefused",
    summary="An application, or its proxy, refuses what a user does every day.",
    remediation="Read the log of its proxy, and its own.",
    failing="The proxy answers an upload with 413.",
    harmless="The application refuses a stranger the same request.",
)
NOT_REFUSED = Rule(
    "NotRefused",
    summary="Somebody can read or join what is private to another user.",
    remediation="Check who has access to it.",
    failing="A visitor can clone a private repository.",
    harmless="The visitor is sent to the login.",
)


_TIMEOUT_SECONDS = 30.0
_REFUSING = frozenset({HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND, *http.REDIRECTS})


@dataclass(frozen=True, slots=True)
class Login:
    """A user who has signed in. headers: with the token of the session."""

    user: str
    headers: Mapping[str, str] = field(repr=False)


@dataclass(frozen=True, slots=True)
class Session:
    """Each request takes at most 30 s. application: its key, "gitea". headers: with the user's token, if any.

    `act` is what the user does, in words that follow "a user cannot". A request that fails raises `Found`.
    """

    application: str
    host: str
    vantage: Vantage
    roots: Path | None
    headers: Mapping[str, str] = field(default_factory=dict[str, str], repr=False)

    def does(self, act: str, method: str, path: str, body: JsonObject | bytes | None = None) -> http.Response:
        """Return the answer to a request that must succeed."""
        reply = self.ask(act, method, path, body)
        if not HTTPStatus.OK <= reply.status < HTTPStatus.MULTIPLE_CHOICES:
            raise self._refused(act, method, path, reply)
        return reply

    def reads(
        self, act: str, method: str, path: str, body: JsonObject | bytes | None = None
    ) -> dict[str, Any]:
        """Return the JSON object in such an answer."""
        reply = self.does(act, method, path, body)
        if (document := parsed(reply.body)) is None:
            raise self._refused(act, method, path, reply)
        return document

    def unrefused(self, who: str, act: str, method: str, path: str, remediation: str) -> Iterator[Finding]:
        """Yield that a request succeeds which must be refused. An error of the server is no refusal."""
        reply = self.ask(act, method, path, None if method == "GET" else {})
        if HTTPStatus.OK <= reply.status < HTTPStatus.MULTIPLE_CHOICES:
            yield self.finding(NOT_REFUSED, f"{who} can {act}", remediation)
        elif reply.status not in _REFUSING:
            raise self._refused(act, method, path, reply)

    def ask(self, act: str, method: str, path: str, body: JsonObject | bytes | None = None) -> http.Response:
        """Return the answer, with any status."""
        kind = "application/octet-stream" if isinstance(body, bytes) else "application/json"
        reply = http.request(
            self.vantage,
            method,
            f"https://{self.host}{path}",
            verify=self.roots,
            headers={"Content-Type": kind, **self.headers},
            body=body if body is None or isinstance(body, bytes) else json.dumps(body).encode(),
            timeout=_TIMEOUT_SECONDS,
        )
        if not isinstance(reply, NetworkFailure):
            return reply
        if isinstance(body, bytes):
            # A proxy may close the connection before its 413 can be read.
            said = f"a user cannot {act} of {len(body)} bytes: {reply}"
            finding = self.finding(REQUEST_REFUSED, said, "Check the size limit of its proxy.")
        else:
            finding = self.finding(UNANSWERED, f"a user cannot {act}: {reply}")
        # By this symptom, the host's broken certificate explains it.
        is_of_tls = isinstance(reply, Untrusted | TlsFailed)
        raise Found([replace(finding, symptom="tls", hosts=(self.host,)) if is_of_tls else finding])

    def finding(self, rule: Rule, message: str, remediation: str | None = None) -> Finding:
        """Return a finding about the application."""
        return Finding.of(rule, Ref("Application", "", self.application), message, remediation=remediation)

    def found(self, rule: Rule, message: str, remediation: str | None = None) -> Found:
        """Return the failure with such a finding."""
        return Found([self.finding(rule, message, remediation)])

    def _refused(self, act: str, method: str, path: str, reply: http.Response) -> Found:
        place = path.partition("?")[0]
        # The applications' own errors are JSON.
        is_own, encoded = parsed(reply.body) is not None, [code for code in ("%23", "%2F") if code in place]
        if reply.status == HTTPStatus.REQUEST_ENTITY_TOO_LARGE:
            advice = f"Raise the size limit of {'the application' if is_own else 'its proxy'}."
        elif reply.status == HTTPStatus.BAD_REQUEST and encoded and not is_own:
            advice = f"Let its proxy pass {' and '.join(encoded)} in a path."
        else:
            advice = "Read its log." if is_own else "Read the log of its proxy, and its own."
        said = f"{method} {place} is answered HTTP {reply.status} {' '.join(reply.text[:200].split())}"
        return self.found(REQUEST_REFUSED, f"a user cannot {act}: {said.strip()}", advice)
