"""Distinguish tests of CSRF protection from permission tests, which must not pass on a CSRF rejection.

Both can expect HTTP 403. `http_responses` lets a CSRF rejection pass only if `is_csrf_scenario` or `is_csrf_check`
is true; otherwise the result is unknown.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from clusterspec.probes.web.csrf import is_csrf_message
lazy from clusterspec.journeys.steps.comparisons import Comparison

CSRF_ADVICE = (
    "send a CSRF token, or use basic authentication or an API token. To expect this rejection, check its message "
    "in the body before the status"
)
_PAGE_EXPIRED = "419"
"""Laravel uses this status only for CSRF rejections."""
_CSRF = re.compile(r"(?i)(?<![\w-])[cx]srf(?: token)?$")
"""Matches the bare term, but no field name such as `_csrf` or `csrf_token`, which indicates a form."""
_CSRF_TITLE = re.compile(
    r"(?i)\b(?:without|no|lacks?|lacking|missing|wrong|invalid|bad|forged|expired|needs?|requires?|against)"
    r"(?: (?:an?|the|its|valid))* [cx]srf|[cx]srf (?:protection|check|attack)|cross-site request"
    r"|[cx]srf token is (?:missing|required)"
)
_STATUS_STEP = re.compile(r"the response status is (?:at least )?4\d\d")
_MESSAGE_STEP = re.compile(r'the response (?:body|field ".*?") (?:contains|is|matches) "(.*)"')


def _is_csrf_text(text: str) -> bool:
    return bool(_CSRF.search(text)) or is_csrf_message(None, text)


def is_csrf_scenario(title: str, steps: Sequence[str]) -> bool:
    """Return whether a scenario expects one rejection, and its title or an expected message names CSRF as the cause.

    With several rejections, one of them may be about permissions.
    """
    messages = (match[1] for match in map(_MESSAGE_STEP.match, steps) if match)
    names_csrf = bool(_CSRF_TITLE.search(title)) or any(map(_is_csrf_text, messages))
    return names_csrf and sum(1 for step in steps if _STATUS_STEP.match(step)) == 1


def is_csrf_check(kind: str, comparison: Comparison) -> bool:
    """Return whether the check of a part of a response is about the CSRF protection itself."""
    if kind == "status":
        return (comparison.verb, comparison.operand) == ("is", _PAGE_EXPIRED)
    return not comparison.is_negative and _is_csrf_text(str(comparison.operand))
