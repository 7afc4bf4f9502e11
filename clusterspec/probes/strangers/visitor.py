"""An anonymous client for one website, and the rules for content that must not be public."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from functools import partial
from http import HTTPStatus
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from requests.cookies import RequestsCookieJar

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import ANY_SHAPE, JsonShape, require_shape
from clusterspec.core.text import encode_base64
from clusterspec.probes import refusals
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http, redirects
from clusterspec.probes.web.bodies import MAX_BODY_BYTES, read_excerpt
from clusterspec.probes.web.csrf import CSRF_EXPLANATION, is_csrf_rejection

SIGN_UP_OPEN = Rule(
    "SignUpOpen",
    summary="Anonymous users can create an account.",
    remediation="Turn registration off.",
    failing="Gitea shows its sign-up form.",
    harmless="Registration needs an invitation.",
)
SETUP_OPEN = Rule(
    "SetupOpen",
    summary="Anonymous users can run a product's initial setup and become its administrator.",
    remediation="Complete the initial setup.",
    failing="Vault reports at its public hostname that it is not initialized.",
    harmless="A proxy returns its own page for every path.",
)
DEFAULT_PASSWORD = Rule(
    "DefaultPassword",
    summary="An administrator account uses the product's default or example password.",
    remediation="Change the password.",
    failing="Grafana accepts `admin` with `prom-operator`.",
    harmless="The account is called `admin`, and has the inventory's password.",
)
ANONYMOUS_READ = Rule(
    "AnonymousRead",
    summary="Anonymous users can read an application's data.",
    remediation="Require a login to read this data.",
    failing="Harbor has a public project with images.",
    harmless="Harbor's only public project is a proxy cache.",
)
INTERNALS_PUBLIC = Rule(
    "InternalsPublic",
    summary="A website exposes its metrics, profiles, environment or Git directory to anonymous users.",
    remediation="Block the path at the Ingress.",
    failing="`/metrics` returns metrics.",
    harmless="`/metrics` returns the website's front page.",
)


_MAX_REDIRECT_REQUESTS = 5
_INTERNALS = {
    "/.env": r"\A(#.*\n|\n)*[A-Z][A-Z0-9_]*=",
    "/.git/HEAD": r"\Aref: refs/",
    "/debug/pprof/": r"Types of profiles available",
    "/metrics": r"\A# (HELP|TYPE) ",
    "/actuator/env": r'"propertySources"',
}
"""Internal paths with a pattern for their content, since many websites return their front page for any path."""


def no_password(_account: str) -> str:
    """Return "" for every account. The default for `Visitor.password_of`."""
    return ""


@dataclass(frozen=True, slots=True)
class Visitor:
    """An anonymous HTTP client for one website. Only `has_password` uses the operator's credentials.

    Findings are reported on `object`. `password_of` returns the inventory's password for a username, or "".
    """

    object: Ref
    host: str
    vantage: Vantage
    roots: Path | None = None
    password_of: Callable[[str], str] = field(default=no_password, repr=False, compare=False)

    def status_of(self, path: str) -> int:
        """Return the status of a HEAD request, which has no side effects. Raises CannotObserve on network failure."""
        url = f"https://{self.host}{path}"
        reply = http.request(self.vantage, "HEAD", url, verify=self.roots, headers={}, timeout=20.0)
        if isinstance(reply, NetworkFailure):
            raise CannotObserve(url, self.vantage.name, str(reply))
        return reply.status

    def ask(self, path: str, body: object = None, *, login: tuple[str, str] | None = None) -> http.Response:
        """Send a GET request, following redirects within the host, or a POST request if there is a body.

        A `body` of bytes is sent as a URL-encoded form, and any other value as JSON. `login` is the username and
        password for Basic authentication.

        Raises:
            CannotObserve: the website does not answer, which says nothing about what it would permit.

        """
        is_form = isinstance(body, bytes)
        headers = {"Content-Type": "application/x-www-form-urlencoded" if is_form else "application/json"}
        if login:
            headers["Authorization"] = f"Basic {encode_base64(':'.join(login))}"
        data = body if is_form or body is None else json.dumps(body).encode()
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
                max_bytes=MAX_BODY_BYTES,
            )
            if isinstance(reply, NetworkFailure) or reply.status > HTTPStatus.NOT_IMPLEMENTED:
                raise CannotObserve(url, self.vantage.name, str(reply))
            if (login or body is not None) and is_csrf_rejection(reply):
                raise CannotObserve(url, self.vantage.name, CSRF_EXPLANATION)
            return reply

        def may_follow(hop: redirects.Hop[http.Response]) -> bool:
            target = urlsplit(hop.target)
            return body is None and target.netloc == self.host and (login is None or target.scheme == "https")

        last_hop = redirects.follow(
            f"https://{self.host}{path}", send, may_follow, requests=_MAX_REDIRECT_REQUESTS
        )
        return http.Response(HTTPStatus.FOUND) if isinstance(last_hop, NetworkFailure) else last_hop.answer

    def data(
        self,
        path: str,
        body: object = None,
        *,
        login: tuple[str, str] | None = None,
        shape: JsonShape = ANY_SHAPE,
    ) -> Any:
        """Send a request and return its JSON, or None for a status other than 200 or a body such as a login page.

        Raises CannotObserve if the website does not respond or the JSON does not have the structure `shape`.
        """
        reply = self.ask(path, body, login=login)
        if reply.status != HTTPStatus.OK:
            return None
        try:
            document = reply.json()
        except ValueError:
            return None
        return self.validate_shape(path, document, shape)

    def validate_shape(self, path: str, found: object, shape: JsonShape) -> Any:
        """Return `found`, the JSON received from `path`. Raises CannotObserve if it does not match `shape`."""
        try:
            return require_shape(found, shape)
        except ValueError as error:
            raise CannotObserve(f"https://{self.host}{path}", self.vantage.name, str(error)) from None

    def may(self, rule: Rule, what: str, path: str, remediation: str | None = None) -> Finding:
        """Return a finding that an anonymous user can perform an action."""
        evidence = f"https://{self.host}{path} from {self.vantage.name}"
        return Finding.of(
            rule, self.object, f"a visitor without an account may {what}", evidence, remediation=remediation
        )

    def defaults(self, path: str, *logins: tuple[str, str]) -> Iterator[Finding]:
        """Yield a finding for the first default login that works on a protected API path."""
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
        """Return whether an account still has the product's default password, `published`.

        `works` tries to log in with a password. Failed logins count towards an account lockout, so the default
        password is not tried if the password from the inventory works.
        """
        configured_password = self.password_of(account)
        if configured_password and works(configured_password):
            return configured_password == published
        return configured_password != published and refusals.try_default_password(
            self.host, account, published, lambda: works(published)
        )


def find_exposed_internals(visitor: Visitor) -> Iterator[Finding]:
    """Yield findings for internal endpoints that a website exposes publicly. Raises CannotObserve."""
    for path, pattern in _INTERNALS.items():
        reply = visitor.ask(path)
        if reply.status == HTTPStatus.OK and re.search(pattern, read_excerpt(reply)[:5000]):
            yield visitor.may(INTERNALS_PUBLIC, f"read {path}", path)
