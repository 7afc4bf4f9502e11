"""A visitor without an account at one website, and what no website should show one."""

from __future__ import annotations

import json
import re
from base64 import b64encode
from collections.abc import Iterator
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path
from typing import Any
from urllib.parse import urljoin, urlsplit

from requests.cookies import RequestsCookieJar

from clusterspec.probes.findings import Finding
from clusterspec.probes.jsonobjects import ANY, Shape, shaped
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http

_HOPS = 5
_INTERNALS = {
    "/.env": r"\A(#.*\n|\n)*[A-Z][A-Z0-9_]*=",
    "/.git/HEAD": r"\Aref: refs/",
    "/debug/pprof/": r"Types of profiles available",
    "/metrics": r"\A# (HELP|TYPE) ",
    "/actuator/env": r'"propertySources"',
}
"""Paths for operators, each with a sign of its content: many websites answer every path with their first page."""


@dataclass(frozen=True, slots=True)
class Visitor:
    """Requests without a credential of the owner's. object: the website as findings name it."""

    object: str
    host: str
    vantage: Vantage
    roots: Path | None = None

    def ask(self, path: str, body: object = None, *, login: tuple[str, str] | None = None) -> http.Response:
        """Get a page, or post JSON or bytes of a form; redirects of a GET within the host are followed.

        login: a name and a password that the product's documentation publishes.

        Raises:
            CannotObserve: the website does not answer, which says nothing about what it would permit.

        """
        form = isinstance(body, bytes)
        headers = {"Content-Type": "application/x-www-form-urlencoded" if form else "application/json"}
        if login:
            headers["Authorization"] = f"Basic {b64encode(':'.join(login).encode()).decode()}"
        data = body if form or body is None else json.dumps(body).encode()
        url, jar = f"https://{self.host}{path}", RequestsCookieJar()
        for _ in range(_HOPS):
            method, verify = "GET" if data is None else "POST", self.roots or True
            reply = http.request(
                self.vantage, method, url, verify=verify, headers=headers, body=data, timeout=20.0, jar=jar
            )
            if isinstance(reply, NetworkFailure) or reply.status > HTTPStatus.NOT_IMPLEMENTED:
                raise CannotObserve(url, self.vantage.name, str(reply))
            url = urljoin(url, reply.headers.get("location", ""))
            if body is not None or reply.status not in http.REDIRECTS or urlsplit(url).netloc != self.host:
                return reply
        return http.Response(HTTPStatus.FOUND)

    def data(
        self, path: str, body: object = None, *, login: tuple[str, str] | None = None, shape: Shape = ANY
    ) -> Any:
        """Return the JSON of a successful answer; None for a refusal or a page, such as that of a login.

        Raises CannotObserve, also for JSON of another shape.
        """
        reply = self.ask(path, body, login=login)
        if reply.status != HTTPStatus.OK:
            return None
        try:
            found = reply.json()
        except ValueError:
            return None
        return self.checked(path, found, shape)

    def checked(self, path: str, found: object, shape: Shape) -> Any:
        """Return the JSON from a path. Raises CannotObserve if it has another shape."""
        try:
            return shaped(found, shape)
        except ValueError as error:
            raise CannotObserve(f"https://{self.host}{path}", self.vantage.name, str(error)) from None

    def may(self, reason: str, what: str, path: str, remediation: str) -> Finding:
        """Return the finding that a visitor may do something."""
        evidence = (f"https://{self.host}{path} from {self.vantage.name}",)
        return Finding(self.object, reason, f"a visitor without an account may {what}", remediation, evidence)

    def defaults(self, path: str, *logins: tuple[str, str]) -> Iterator[Finding]:
        """Try each published login once, at a path of the API that needs one."""
        if self.data(path) is None:
            for login in logins:
                if self.data(path, login=login) is not None:
                    what = f"sign in as {login[0]} with the product's default password"
                    yield self.may("DefaultPassword", what, path, "Change the password.")


def internals(visitor: Visitor) -> Iterator[Finding]:
    """Yield the pages for operators that a website shows to anybody. Raises CannotObserve."""
    for path, sign in _INTERNALS.items():
        reply = visitor.ask(path)
        if reply.status == HTTPStatus.OK and re.search(sign, reply.text[:5000]):
            yield visitor.may("InternalsPublic", f"read {path}", path, "Block the path at the Ingress.")
