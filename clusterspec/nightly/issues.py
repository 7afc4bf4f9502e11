"""Keeps one issue in Gitea or Forgejo open while nights are red."""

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
"""The most pages of 50 open issues that are read."""


def update(issues: Issues, token: Secret, night: Night, news: Night | None = None) -> None:
    """Open an issue for a red night if none is open, and close it after a green one. Raises ``NotDelivered``.

    A night without a verdict changes nothing. A green one also closes the issues of the profiles that it covers.
    news: the night as it is told in a comment to an issue that is open already.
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
    # Each attempt looks first: the answer to the one before may have been lost, and not its request.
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
        # The rights are checked before the form, which is invalid without a title.
        retried(lambda: _ask(issues, token, "POST", "", {"title": ""}))
    except Rejected as rejected:
        if rejected.status == HTTPStatus.UNPROCESSABLE_ENTITY:
            return
        hint = ": the token needs the scope write:issue" if rejected.status == HTTPStatus.FORBIDDEN else ""
        raise NotDelivered(f"no issue can be opened, as {rejected}{hint}") from None
    raise NotDelivered("the answer is not that of Gitea, which refuses an issue without a title")


def _title(cluster: str, profile: str) -> str:
    return f"The nights of {cluster} are red ({profile})"


def _open(issues: Issues, token: Secret, title: str, body: str) -> None:
    if next(_numbers(issues, token, [title]), None) is None:
        made = _created(_ask(issues, token, "POST", "", {"title": title, "body": body}))
        if made.get("title") != title:
            raise NotDelivered("the answer is not the new issue")


def _close(issues: Issues, token: Secret, number: int, comment: str) -> None:
    # Closed first: an issue that cannot be closed would get a comment each night.
    changed = retried(lambda: _ask(issues, token, "PATCH", f"/{number}", {"state": "closed"}))
    if _created(changed).get("state") != "closed":
        raise NotDelivered(f"issue {number} is still open")
    _created(retried(lambda: _ask(issues, token, "POST", f"/{number}/comments", {"body": comment})))


def _numbers(issues: Issues, token: Secret, titles: Collection[str]) -> Iterator[int]:
    """The open issues with one of these titles. Not by the search, whose index lags behind."""
    for page in range(1, _PAGES + 1):
        query = {"state": "open", "type": "issues", "limit": "50", "page": str(page)}
        answer = _ask(issues, token, "GET", "", query=query)
        found = _json(answer)
        if not isinstance(found, list) or not all(
            isinstance(each, dict) for each in cast("list[Any]", found)
        ):
            raise NotDelivered("the answer is no list of issues")
        listed = cast("list[dict[str, Any]]", found)
        yield from (int(each["number"]) for each in listed if each.get("title") in titles)
        if "next" not in answer.links:
            return
    raise NotDelivered(f"the repository has more than {_PAGES} pages of open issues")


def _created(answer: requests.Response) -> dict[str, Any]:
    """The object that a request has written; Gitea answers 201 also to a change."""
    found = _json(answer)
    if answer.status_code != HTTPStatus.CREATED or not isinstance(found, dict):
        raise NotDelivered(f"the answer is {answer.status_code}, and does not have what was written")
    return cast("dict[str, Any]", found)


def _json(answer: requests.Response) -> object:
    try:
        return answer.json()
    except ValueError:
        raise NotDelivered("the answer is not JSON") from None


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
