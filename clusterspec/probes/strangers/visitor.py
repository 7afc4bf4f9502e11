"""A visitor without an account at one website, and what no website should show one."""

from __future__ import annotations

import json
import re
from base64 import b64encode
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from functools import partial
from http import HTTPStatus
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from requests.cookies import RequestsCookieJar

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.jsonobjects import ANY, Shape, shaped
from clusterspec.probes import refusals
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http, redirects

SIGN_UP_OPEN = Rule(
    "SignUpOpen",
    summary="A visitor can make an account.",
    remediation="Turn registration off.",
    failing="Gitea shows its form for signing up.",
    harmless="Registration needs an invitation.",
)
SETUP_OPEN = Rule(
    "SetupOpen",
    summary="A visitor can set a product up, and so become its administrator.",
    remediation="Complete the initial setup.",
    failing="Vault says at its public name that it is not initialized.",
    harmless="A proxy answers every path with a page of its own.",
)
DEFAULT_PASSWORD = Rule(
    "DefaultPassword",
    summary="An administrator has the password of the product's examples.",
    remediation="Change the password.",
    failing="Grafana accepts `admin` with `prom-operator`.",
    harmless="The account is called `admin`, and has the inventory's password.",
)
ANONYMOUS_READ = Rule(
    "AnonymousRead",
    summary="A visitor without an account can read an application's data.",
    remediation="Require a login for it.",
    failing="Harbor has a public project with images.",
    harmless="Harbor's only public project is a proxy cache.",
)
INTERNALS_PUBLIC = Rule(
    "InternalsPublic",
    summary="A website shows a visitor its metrics, profiles, environment or Git folder.",
    remediation="Block the path at the Ingress.",
    failing="`/metrics` answers with metrics.",
    harmless="`/metrics` answers with the website's first page.",
)


_HOPS = 5
_INTERNALS = {
    "/.env": r"\A(#.*\n|\n)*[A-Z][A-Z0-9_]*=",
    "/.git/HEAD": r"\Aref: refs/",
    "/debug/pprof/": r"Types of profiles available",
    "/metrics": r"\A# (HELP|TYPE) ",
    "/actuator/env": r'"propertySources"',
}
"""Paths for operators, each with a sign of its content: many websites answer every path with their first page."""


def no_password(_account: str) -> str:
    """Know the password of no account."""
    return ""


@dataclass(frozen=True, slots=True)
class Visitor:
    """Requests without a credential of the owner's, except in `has_password`.

    object: the website as findings name it. password_of: returns the inventory's password of an account, or "".
    """

    object: Ref
    host: str
    vantage: Vantage
    roots: Path | None = None
    password_of: Callable[[str], str] = field(default=no_password, repr=False, compare=False)

    def status_of(self, path: str) -> int:
        """Return the status of a HEAD request, which starts nothing. Raises CannotObserve without an answer."""
        url = f"https://{self.host}{path}"
        reply = http.request(self.vantage, "HEAD", url, verify=self.roots, headers={}, timeout=20.0)
        if isinstance(reply, NetworkFailure):
            raise CannotObserve(url, self.vantage.name, str(reply))
        return reply.status

    def ask(self, path: str, body: object = None, *, login: tuple[str, str] | None = None) -> http.Response:
        """Get a page, or post JSON or bytes of a form; redirects of a GET within the host are followed.

        login: a name and a password, for Basic authentication.

        Raises:
            CannotObserve: the website does not answer, which says nothing about what it would permit.

        """
        form = isinstance(body, bytes)
        headers = {"Content-Type": "application/x-www-form-urlencoded" if form else "application/json"}
        if login:
            headers["Authorization"] = f"Basic {b64encode(':'.join(login).encode()).decode()}"
        data = body if form or body is None else json.dumps(body).encode()
        method, jar = "GET" if data is None else "POST", RequestsCookieJar()

        def send(url: str) -> http.Response:
            reply = http.request(
                self.vantage,
                method,
                url,
                verify=self.roots,
                headers=headers,
                body=data,
                timeout=20.0,
                jar=jar,
            )
            if isinstance(reply, NetworkFailure) or reply.status > HTTPStatus.NOT_IMPLEMENTED:
                raise CannotObserve(url, self.vantage.name, str(reply))
            return reply

        def may_follow(hop: redirects.Hop[http.Response]) -> bool:
            target = urlsplit(hop.target)
            return body is None and target.netloc == self.host and (login is None or target.scheme == "https")

        last = redirects.follow(f"https://{self.host}{path}", send, may_follow, requests=_HOPS)
        return http.Response(HTTPStatus.FOUND) if isinstance(last, NetworkFailure) else last.answer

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

    def may(self, rule: Rule, what: str, path: str, remediation: str | None = None) -> Finding:
        """Return the finding that a visitor may do something."""
        evidence = f"https://{self.host}{path} from {self.vantage.name}"
        return Finding.of(
            rule, self.object, f"a visitor without an account may {what}", evidence, remediation=remediation
        )

    def defaults(self, path: str, *logins: tuple[str, str]) -> Iterator[Finding]:
        """Yield the first published login that works at a path of the API that needs one."""
        if self.data(path) is not None:
            return

        def works(account: str, password: str) -> bool:
            return self.data(path, login=(account, password)) is not None

        for account, published in logins:
            if self.has_password(account, published, partial(works, account)):
                what = f"sign in as {account} with the product's default password"
                yield self.may(DEFAULT_PASSWORD, what, path)
                return

    def has_password(self, account: str, published: str, works: Callable[[str], bool]) -> bool:
        """Return whether an account has a published password. works: signs in to it with a password.

        A refused login counts towards a lock, so nothing is guessed if the inventory's password is the real one.
        """
        own = self.password_of(account)
        if own and works(own):
            return own == published
        return own != published and refusals.guess(self.host, account, published, lambda: works(published))


def internals(visitor: Visitor) -> Iterator[Finding]:
    """Yield the pages for operators that a website shows to anybody. Raises CannotObserve."""
    for path, sign in _INTERNALS.items():
        reply = visitor.ask(path)
        if reply.status == HTTPStatus.OK and re.search(sign, reply.text[:5000]):
            yield visitor.may(INTERNALS_PUBLIC, f"read {path}", path)
