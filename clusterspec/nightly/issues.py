"""Keeps one issue in Gitea open while nights are red."""

from __future__ import annotations

from typing import Any, cast

from clusterspec.inventory import Issues
from clusterspec.nightly.outcome import Night, Outcome
from clusterspec.nightly.sending import NotDelivered, request
from clusterspec.provisioning.secret import Secret


def update(issues: Issues, token: Secret, night: Night) -> None:
    """Open an issue for a red night if none is open, and close it after a green one. Raises ``NotDelivered``.

    A night without a verdict changes nothing.
    """
    title = f"The nights of {night.cluster} are red ({night.tier})"
    if night.outcome is Outcome.RED and not opened(issues, token, title):
        _ask(issues, token, "POST", "", {"title": title, "body": night.text})
    if night.outcome is Outcome.GREEN:
        for number in opened(issues, token, title):
            _ask(issues, token, "POST", f"/{number}/comments", {"body": night.text})
            _ask(issues, token, "PATCH", f"/{number}", {"state": "closed"})


def opened(issues: Issues, token: Secret, title: str) -> list[int]:
    """Return the numbers of the open issues with exactly this title. Raises ``NotDelivered``."""
    query = {"state": "open", "type": "issues", "q": title, "limit": "50"}
    found = _ask(issues, token, "GET", "", query=query)
    if not isinstance(found, list):
        raise NotDelivered("the answer is no list of issues")
    each_has = cast("list[dict[str, Any]]", found)
    return [int(each["number"]) for each in each_has if each.get("title") == title]


def _ask(
    issues: Issues,
    token: Secret,
    method: str,
    path: str,
    body: dict[str, str] | None = None,
    query: dict[str, str] | None = None,
) -> object:
    url = f"{issues.url.rstrip('/')}/api/v1/repos/{issues.repository}/issues{path}"
    headers = {"Authorization": f"token {token.reveal()}"}
    answer = request(method, url, headers=headers, query=query, json=body)
    try:
        return answer.json()
    except ValueError:
        raise NotDelivered("the answer is not JSON") from None
