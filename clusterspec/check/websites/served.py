"""Record what each host served, so that the next run can detect regressions."""

import hashlib
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import asdict, dataclass, fields
from http import HTTPStatus
from typing import Literal

from clusterspec.check.websites.browser import PageResult, has_internal_redirect
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.probes.web.http import REDIRECTS
from clusterspec.probes.web.pages import Page
from clusterspec.reports.record.model import Observation, Scenario

State = Literal["open", "login", "refused", "answers", "missing", "fails", "unclear"]
"""The state of a URL.

"open": served without a login. "login": HTTP 401 or a redirect to a login. "refused": HTTP 403. "missing": HTTP 404.
"answers": an application error, such as for a missing parameter. "fails": no response, a broken redirect, or HTTP 502
and above. "unclear": a result that proves nothing, such as HTTP 429.
"""
UrlAspect = Literal["page", "files", "login", "callback"]
"""The checked aspect of a URL. "files" means the page's scripts and style sheets, "callback" its OIDC callback."""
_TITLE = re.compile(rb"(?is)<title[^>]*>(.{1,300}?)</title>")
_STATES: Mapping[int, State] = {
    HTTPStatus.UNAUTHORIZED: "login",
    HTTPStatus.FORBIDDEN: "refused",
    HTTPStatus.NOT_FOUND: "missing",
    # HTTP 410 is always deliberate.
    HTTPStatus.GONE: "unclear",
    HTTPStatus.TOO_MANY_REQUESTS: "unclear",
}


@dataclass(frozen=True, slots=True)
class Served:
    """The observed state of one aspect of a URL.

    Attributes:
        seen: A description of the response or, for a login, of the authorization request.
        services: The route's backend Services.
        title: A digest of the page title; "" if there is none.
        lost: The time, in ISO 8601, at which a run no longer observed this state; "" if the state still holds.
    """

    host: str
    path: str
    part: UrlAspect
    state: State
    seen: str = ""
    services: str = ""
    title: str = ""
    lost: str = ""

    @property
    def key(self) -> tuple[str, str, UrlAspect]:
        """The key that identifies this entry across runs."""
        return self.host, self.path, self.part

    def observation(self) -> Observation:
        """Return this entry as an observation for the run's record."""
        description = f"{self.seen}; lost since {self.lost}" if self.lost else self.seen
        return Observation(self.host, f"{self.part} at {self.path}: {description}", fact=asdict(self))


def load_served_entries(scenario: Scenario | None) -> Iterator[Served]:
    """Yield the entries stored in an earlier run's scenario record."""
    names = {member.name for member in fields(Served)}
    for step in scenario.steps if scenario else ():
        for observation in step.observations:
            with suppress(TypeError):
                stored = mapping_or_empty(observation.fact)
                yield Served(**{name: value for name, value in stored.items() if name in names})


def classify_response(answer: PageResult) -> State:
    """Classify a response from a visitor's point of view."""
    if not isinstance(answer, Page) or answer.loops or has_internal_redirect(answer):
        return "fails"
    # Only a redirect counts as "login": a page with a password field is still the application's own page.
    redirects_to_login = answer.asks and answer.response.status in REDIRECTS
    return "login" if redirects_to_login else classify_status(answer.response.status)


def classify_status(status: int) -> State:
    """Classify an HTTP status code."""
    if status < HTTPStatus.BAD_REQUEST:
        return "open"
    return _STATES.get(status, "fails" if status >= HTTPStatus.BAD_GATEWAY else "answers")


def hash_title(answer: PageResult) -> str:
    """Return a digest of the page title, because page content may be private."""
    title_match = _TITLE.search(answer.response.body) if isinstance(answer, Page) and answer.served else None
    return hashlib.sha256(title_match[1]).hexdigest()[:8] if title_match else ""
