"""Keeps one Gitea or Forgejo issue open for as long as the nightly runs fail (are red).

There is one issue for each cluster and profile.
"""

from collections.abc import Collection, Iterator
from dataclasses import replace
from http import HTTPStatus
from typing import Any, cast

import requests

from clusterspec.core.json_limits import load_json
from clusterspec.core.jsonobjects import require_object_list
from clusterspec.core.text import wrap_in_code_fence
from clusterspec.nightly import messages
from clusterspec.nightly.delivery import NotDelivered, Rejected, request_once, run_with_retries
from clusterspec.nightly.outcome import NightlyRun, Outcome
from clusterspec.nightly.profiles import list_covered_profiles
from clusterspec.target.inventory import Issues
from clusterspec.target.secret import Secret

_MAX_BODY_BYTES = 60_000
_MAX_PAGES = 200
"""The maximum number of pages to read, with 50 open issues per page."""


def open_or_close_issue(
    issues: Issues, token: Secret, nightly_run: NightlyRun, news: NightlyRun | None = None
) -> None:
    """Open an issue after a failed run if none is open, and close it after a passing run.

    A run that neither passed nor failed changes nothing. A passing run also closes the issues of the smaller profiles
    that its profile includes. `news` is a copy of the run whose text begins with the new and resolved problems; it is
    posted as a comment if an issue is already open. Raises ``NotDelivered``.
    """
    title = _format_title(nightly_run.cluster, nightly_run.profile)
    body = _format_report(nightly_run) if nightly_run.reasons else nightly_run.text
    if nightly_run.outcome is Outcome.RED:
        if news and (numbers := find_open_issues(issues, token, title)):
            _add_comment(issues, token, numbers[0], _format_report(news))
        else:
            ensure_open_issue(issues, token, title, body)
    if nightly_run.outcome is Outcome.GREEN:
        profiles = list_covered_profiles(nightly_run.profile)
        close(issues, token, [_format_title(nightly_run.cluster, profile) for profile in profiles], body)


def ensure_open_issue(issues: Issues, token: Secret, title: str, body: str) -> None:
    """Open an issue unless one with this title is open. Raises ``NotDelivered``."""
    # Each attempt searches first, because the previous request may have succeeded with its response lost.
    run_with_retries(lambda: _open_issue(issues, token, title, body))


def close(issues: Issues, token: Secret, titles: Collection[str], comment: str) -> None:
    """Close the open issues with these titles. Raises ``NotDelivered``."""
    for number in run_with_retries(lambda: [*_iter_issue_numbers(issues, token, titles)]):
        _close_issue(issues, token, number, comment)


def find_open_issues(issues: Issues, token: Secret, title: str) -> list[int]:
    """Return the numbers of the open issues with exactly this title. Raises ``NotDelivered``."""
    return run_with_retries(lambda: [*_iter_issue_numbers(issues, token, [title])])


def check_access(issues: Issues, token: Secret) -> None:
    """Check that the token may list issues and open one, and change nothing. Raises ``NotDelivered``."""
    find_open_issues(issues, token, "")
    try:
        # Gitea checks permissions before it validates the form, which is invalid without a title.
        run_with_retries(lambda: _call_api(issues, token, "POST", "", {"title": ""}))
    except Rejected as rejected:
        if rejected.status == HTTPStatus.UNPROCESSABLE_ENTITY:
            return
        hint = ": the token needs the scope write:issue" if rejected.status == HTTPStatus.FORBIDDEN else ""
        raise NotDelivered(f"cannot open an issue: {rejected}{hint}") from None
    raise NotDelivered(
        "the response is not from Gitea: the server accepted an issue without a title, which Gitea rejects"
    )


def _format_title(cluster: str, profile: str) -> str:
    return f"The nights of {cluster} are red ({profile})"


def _format_report(nightly_run: NightlyRun) -> str:
    """Quote the run's text, and put its link outside the code block, where it can be followed."""
    block = wrap_in_code_fence(messages.truncate_message(replace(nightly_run, link="").text, _MAX_BODY_BYTES))
    return f"{block}\n\n{nightly_run.link}" if nightly_run.link else block


def _open_issue(issues: Issues, token: Secret, title: str, body: str) -> None:
    if next(_iter_issue_numbers(issues, token, [title]), None) is None:
        issue = _require_created(_call_api(issues, token, "POST", "", {"title": title, "body": body}))
        if issue.get("title") != title:
            raise NotDelivered("the server's response does not contain the newly created issue")


def _close_issue(issues: Issues, token: Secret, number: int, comment: str) -> None:
    # Close before commenting. Otherwise an issue that cannot be closed would get a comment on every run.
    response = run_with_retries(lambda: _call_api(issues, token, "PATCH", f"/{number}", {"state": "closed"}))
    if _require_created(response).get("state") != "closed":
        raise NotDelivered(f"issue {number} is still open")
    _add_comment(issues, token, number, comment)


def _add_comment(issues: Issues, token: Secret, number: int, comment: str) -> None:
    _require_created(
        run_with_retries(lambda: _call_api(issues, token, "POST", f"/{number}/comments", {"body": comment}))
    )


def _iter_issue_numbers(issues: Issues, token: Secret, titles: Collection[str]) -> Iterator[int]:
    """Yield the numbers of open issues with these titles. The search API is avoided: its index lags."""
    for page in range(1, _MAX_PAGES + 1):
        query = {"state": "open", "type": "issues", "limit": "50", "page": str(page)}
        response = _call_api(issues, token, "GET", "", query=query)
        try:
            open_issues = require_object_list(_parse_json(response))
        except ValueError:
            raise NotDelivered("the response is not a list of issues") from None
        yield from (int(issue["number"]) for issue in open_issues if issue.get("title") in titles)
        if "next" not in response.links:
            return
    raise NotDelivered(f"the repository has more than {_MAX_PAGES} pages of open issues")


def _require_created(response: requests.Response) -> dict[str, Any]:
    """Return the object that a request wrote. Gitea also responds with 201 to an update."""
    payload = _parse_json(response)
    if response.status_code != HTTPStatus.CREATED or not isinstance(payload, dict):
        raise NotDelivered(
            f"the response is {response.status_code}, and does not contain the created or updated object"
        )
    return cast("dict[str, Any]", payload)


def _parse_json(response: requests.Response) -> object:
    try:
        return load_json(response.content)
    except ValueError:
        raise NotDelivered("the response is not JSON") from None


def _call_api(
    issues: Issues,
    token: Secret,
    method: str,
    path: str,
    body: dict[str, str] | None = None,
    query: dict[str, str] | None = None,
) -> requests.Response:
    url = f"{issues.url.rstrip('/')}/api/v1/repos/{issues.repository}/issues{path}"
    headers = {"Authorization": f"token {token.reveal().strip()}"}
    return request_once(method, url, headers=headers, query=query, json=body)
