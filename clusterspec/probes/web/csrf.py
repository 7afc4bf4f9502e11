"""Recognize the responses of CSRF protection, which rejects a request before any permission is checked."""

import html
import re
from http import HTTPStatus

from clusterspec.probes.web.bodies import read_excerpt
lazy from clusterspec.probes.web.http import Response

CSRF_EXPLANATION = "the server's CSRF protection rejected the request, which says nothing about permissions"
_PAGE_EXPIRED = 419
"""Laravel's status for a token mismatch."""
_MAX_CHARACTERS = 65_536
_MARKUP = re.compile(
    r"(?is)<(script|style|template)\b.*?(?:</\1\s*>|\Z)|<!--.*?(?:-->|\Z)|<[a-z/!?](?:[^<>\"']|\"[^\"<]*\"|'[^'<]*')*>"
)
_TOKEN_MEMBER = re.compile(
    r"""(?i)["'][\w.-]{0,30}[cx]srf[\w.-]{0,30}["']\s*:\s*(?:"[^"\s]*"|null|true|false)"""
)
"""A JSON member that only supplies a token."""
_SUBJECT = r"(?:[cx]srf|cross.site.request.forgery|anti.?forgery|authenticity.?token)"
_PROBLEM = (
    r"(?:invalid|incorrect|mismatch|missing|fail|expired|error|exception|violation|detected|required|reject|wrong"
    r"|\bbad\b|\bnot?\b|n't\b)"
)
_SAME_CLAUSE = r'(?:(?![.!?]\s)[^"\n]){0,40}?'
_MESSAGES = re.compile(
    "|".join(
        (
            # Harbor and gorilla/csrf, Django, Laravel, Spring, Gitea, Nextcloud, Rails in development, and others.
            rf"{_SUBJECT}{_SAME_CLAUSE}{_PROBLEM}|{_PROBLEM}{_SAME_CLAUSE}{_SUBJECT}",
            r"\b(?:referer|origin) (?:not supplied|invalid)",  # gorilla/csrf, before it looks at the token
            r"\borigin not allowed",  # Grafana
            r"cross-origin request detected",  # Go's http.CrossOriginProtection
            r"cross-site \w+ form submissions are forbidden",  # SvelteKit and Astro
            r"no valid crumb",  # Jenkins
            r"strict cookie has not been found",  # Nextcloud
            r"\bCSRF.{0,1500}DEBUG ?= ?True",  # Django's page in any language
        )
    ),
    re.IGNORECASE,
)
_RAILS_PAGE = "the change you wanted was rejected"
"""Rails' page for the status 422, which does not name the cause in production."""


def is_csrf_rejection(response: Response) -> bool:
    """Return whether a response is a CSRF rejection. The body may be truncated."""
    return is_csrf_message(response.status, read_excerpt(response, _MAX_CHARACTERS))


def is_csrf_message(status: int | None, text: str) -> bool:
    """Return whether a body or a page's text states a CSRF rejection. `status` is None if it is unknown.

    Only visible text counts, so a token in a form field, a meta tag or a script does not.
    """
    if status == _PAGE_EXPIRED:
        return True
    if status is not None and status < HTTPStatus.BAD_REQUEST:
        return False
    text = html.unescape(_MARKUP.sub('"', _TOKEN_MEMBER.sub('"', text[:_MAX_CHARACTERS])))
    text = " ".join(text.split())
    if status == HTTPStatus.UNPROCESSABLE_ENTITY and _RAILS_PAGE in text.lower():
        return True
    return _MESSAGES.search(text) is not None
