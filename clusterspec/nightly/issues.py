"""Keeps one Gitea or Forgejo issue open for as long as the nightly runs are red."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from http import HTTPStatus
from typing import Any, cast

import requests

from clusterspec.inventory import Issues
from clusterspec.nightly import messages
from clusterspec.nightly.delivery import NotDelivered, Rejected, once, retried
from clusterspec.nightly.outcome import Night, Outcome
from clusterspec.nightly.profiles import covered
from clusterspec.provisioning.secret import Secret

_BODY_BYTES = 60_000
_PAGES = 200
"""The maximum number of pages to read, with 50 open issues per page."""


def update(issues: Issues, token: Secret, night: Night, news: Night | None = None) -> None:
    """Open an issue after a red run if none is open, and close it after a green run.

    A run without a verdict changes nothing. A green run also closes the issues of the profiles that it covers.
    ``news`` is posted as a comment if an issue is already open. Raises ``NotDelivered``.
    """
    title = _title(night.cluster, night.tier)
    body = messages.fenced(messages.fitted(night.text, _BODY_BYTES)) if night.reasons else night.text
    if night.outcome is Outcome.RED:
        if news and (numbers := opened(issues, token, title)):
            comment = {"body": messages.fenced(messages.fitted(news.text, _BODY_BYTES))}
            _created(retried(lambda: _ask(issues, token, "POST", f"/{numbers[0]}/comments", comment)))
        else:
            keep_open(issues, token, title, body)
    if night.outcome is Outcome.GREEN:
        close(issues, token, [_title(night.cluster, profile) for profile in covered(night.tier)], body)


def keep_open(issues: Issues, token: Secret, title: str, body: str) -> None:
    """Open an issue unless one with this title is open. Raises ``NotDelivered``."""
    # Each attempt searches first, because the previous request may have succeeded with its response lost.
    retried(lambda: _open(issues, token, title, body))


def close(issues: Issues, token: Secret, titles: Collection[str], comment: str) -> None:
    """Close the open issues with these titles. Raises ``NotDelivered``."""
    for number in retried(lambda: [*_numbers(issues, token, titles)]):
        _close(issues, token, number, comment)


def opened(issues: Issues, token: Secret, title: str) -> list[int]:
    """Return the numbers of the open issues with exactly this title. Raises ``NotDelivered``."""
    return retried(lambda: [*_numbers(issues, token, [title])])


def test(issues: Issues, token: Secret) -> None:
    """Check that the token may list issues and open one, and change nothing. Raises ``NotDelivered``."""
    opened(issues, token, "")
    try:
        # Gitea checks permissions before it validates the form, which is invalid without a title.
        retried(lambda: _ask(issues, token, "POST", "", {"title": ""}))
    except Rejected as rejected:
        if rejected.status == HTTPStatus.UNPROCESSABLE_ENTITY:
            return
        hint = ": the token needs the scope write:issue" if rejected.status == HTTPStatus.FORBIDDEN else ""
        raise NotDelivered(f"no issue can be opened, as {rejected}{hint}") from None
    raise NotDelivered("the response is not from Gitea, which refuses an issue without a title")


def _title(cluster: str, profile: str) -> str:
    return f"The nights of {cluster} are red ({profile})"


def _open(issues: Issues, token: Secret, title: str, body: str) -> None:
    if next(_numbers(issues, token, [title]), None) is None:
        made = _created(_ask(issues, token, "POST", "", {"title": title, "body": body}))
        if made.get("title") != title:
            raise NotDelivered("the response is not the new issue")


def _close(issues: Issues, token: Secret, number: int, comment: str) -> None:
    # Close before commenting. Otherwise an issue that cannot be closed would get a comment on every run.
    changed = retried(lambda: _ask(issues, token, "PATCH", f"/{number}", {"state": "closed"}))
    if _created(changed).get("state") != "closed":
        raise NotDelivered(f"issue {number} is still open")
    _created(retried(lambda: _ask(issues, token, "POST", f"/{number}/comments", {"body": comment})))


def _numbers(issues: Issues, token: Secret, titles: Collection[str]) -> Iterator[int]:
    """Yield the numbers of open issues with these titles. The search API is avoided: its index lags."""
    for page in range(1, _PAGES + 1):
        query = {"state": "open", "type": "issues", "limit": "50", "page": str(page)}
        answer = _ask(issues, token, "GET", "", query=query)
        found = _json(answer)
        if not isinstance(found, list) or not all(
            isinstance(each, dict) for each in cast("list[Any]", found)
        ):
            raise NotDelivered("the response is not a list of issues")
        listed = cast("list[dict[str, Any]]", found)
        yield from (int(each["number"]) for each in listed if each.get("title") in titles)
        if "next" not in answer.links:
            return
    raise NotDelivered(f"the repository has more than {_PAGES} pages of open issues")


def _created(answer: requests.Response) -> dict[str, Any]:
    """Return the object that a request wrote. Gitea also responds with 201 to an update."""
    found = _json(answer)
    if answer.status_code != HTTPStatus.CREATED or not isinstance(found, dict):
        raise NotDelivered(f"the response is {answer.status_code}, and does not contain the written object")
    return cast("dict[str, Any]", found)


def _json(answer: requests.Response) -> object:
    try:
        return answer.json()
    except ValueError:
        raise NotDelivered("the response is not JSON") from None


def _ask(
    issues: Issues,
    token: Secret,
    method: str,
    path: str,
    body: dict[str, str] | None = None,
    query: dict[str, str] | None = None,
) -> requests.Response:
    url = f"{issues.url.rstrip('/')}/api/v1/repos/{issues.repository}/issues{path}"
    headers = {"Authorization": f"token {token.reveal().strip()}"}
    return once(method, url, headers=headers, query=query, json=body)
