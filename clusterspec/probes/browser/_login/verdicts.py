"""Decide how a login ends if the current page stays as it is.

Rejected credentials and denied access need positive evidence. Without evidence, the login uses the longest wait, and
then ends as `Stuck` with the condition that was not met.
"""

from __future__ import annotations

import re
from contextlib import suppress
from http import HTTPStatus
from typing import TYPE_CHECKING, NamedTuple
from urllib.parse import parse_qs, urlsplit

from clusterspec.probes.browser import elements, forms
from clusterspec.probes.browser._content import find_way_forward, format_excerpt, read_content
from clusterspec.probes.browser._login import controls
from clusterspec.probes.browser._login.request import IDENTITY_PROVIDER_LABEL, Outcome
from clusterspec.probes.browser._page_text import has_words
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.outcomes import Arrived, NeedsPerson, Refused, Stuck
from clusterspec.probes.browser.session import host_and_port_of, strip_query
from clusterspec.probes.web._csrf import is_csrf_message

if TYPE_CHECKING:
    from clusterspec.probes.browser._login.progress import Progress
    from clusterspec.probes.browser.screens import Screen

NOW, BRIEF, NORMAL, LONG, UNTIL_TIMEOUT = 0.0, 0.2, 1.0, 3.0, float("inf")
"""How long a page must be idle before a verdict is final, as multiples of `Engine`'s `patience`."""
_ERROR_WORDS = re.compile(
    r"\b(?:invalid|incorrect|wrong|fail(?:ed|ure)|error|unable to|could(?: not|n.t)|unauthori[sz]ed|denied|disabled"
    r"|locked|expired|too many|bad credentials|unknown (?:user|account)|(?:not|n.t) (?:found|match|valid|recogni))",
    re.IGNORECASE,
)
_LOGIN_FAILURE = re.compile(
    r"\b(?:(?:invalid|wrong|incorrect|bad) (?:user|password|credential|login)"
    r"|(?:(?:sign|log)[ -]?in|authentication) (?:has )?(?:failed|error|unsuccessful))",
    re.IGNORECASE,
)
_WAITING = re.compile(
    r"\W*(?:loading|please wait|connecting|redirecting|authenticating|initiali[sz]ing|(?:sign|logg)ing (?:you )?in)\b",
    re.IGNORECASE,
)
_MAX_MESSAGE_LENGTH = 300
_SUCCESS_ADVICE = 'if the login has succeeded, add `until she sees "TEXT"`'


class Verdict(NamedTuple):
    """An outcome, and how long the page must be idle before it is final."""

    outcome: Outcome
    wait: float


def is_placeholder(screen: Screen) -> bool:
    """Return whether a page is blank, or says little more than that it is loading."""
    is_waiting = controls.is_bare(screen) and not screen.fields and any(map(_WAITING.match, screen.lines))
    return is_waiting or not (screen.lines or screen.controls)


def assess(progress: Progress, screen: Screen) -> Verdict:
    """Return the verdict for a page on which there is nothing more to do.

    The first match decides: an HTTP authentication prompt, a text named in the request, a denial, or the login's stage.
    """
    # The page behind a repeated prompt often says "Access denied", although it is the password that was rejected.
    if url := progress.traffic.challenge_url:
        return Verdict(_explain_challenge(progress, url), NOW)
    if verdict := match_requested_texts(progress, screen):
        return verdict
    if denial := _detect_denial(progress, screen):
        if progress.request.denial_text:
            return _stuck_verdict(
                screen, f"{denial}, but without the text {progress.request.denial_text!r}", NORMAL
            )
        return Verdict(denial, BRIEF)
    return _assess_page(progress, screen)


def _assess_page(progress: Progress, screen: Screen) -> Verdict:
    window = progress.window
    if window.failure:
        return Verdict(Stuck(strip_query(window.visited[-1]), "", window.failure), NOW)
    if progress.is_back(screen):
        return _assess_landing_page(progress, screen)
    if progress.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
        return _stuck_verdict(screen, f"HTTP {progress.status}: {format_excerpt(screen.lines)}", BRIEF)
    if progress.is_at_provider(screen) or (progress.uses_form and progress.is_on_application(screen.url)):
        return _assess_login_page(progress, screen)
    wait = NORMAL if progress.status >= HTTPStatus.BAD_REQUEST or screen.fields else LONG
    return _stuck_verdict(screen, _explain_no_login(progress, screen), wait)


def match_requested_texts(progress: Progress, screen: Screen) -> Verdict | None:
    """Return a verdict if the page shows one of the texts that the request names."""
    request = progress.request

    def shows(text: str) -> bool:
        with suppress(BrowserError):  # the page is navigating
            return bool(text) and elements.shows_text(progress.window.page, text)
        return False

    for text, is_denial in ((request.refusal_text, False), (request.denial_text, True)):
        is_applicable = progress.sent_password or (bool(progress.username_host) and not is_denial)
        if is_applicable and shows(text) and not has_words("\n".join(progress.last_form.lines), text):
            return Verdict(Refused(progress.name_server(screen), text, access_denied=is_denial), NOW)
    has_left_login = progress.is_back(screen) or (
        progress.sent_password and not request.is_allowed(screen.url)
    )
    if (
        has_left_login
        and progress.status < HTTPStatus.INTERNAL_SERVER_ERROR
        and shows(request.success_text)
        and not (progress.is_unanswered(screen) or progress.asks_for_credentials(screen))
    ):
        return Verdict(Arrived(strip_query(screen.url), screen.title), NOW)
    return None


def find_errors(progress: Progress, screen: Screen) -> str:
    """Return the error messages that have appeared since the last credential was submitted, or ""."""
    labels = {control.label for control in screen.controls}
    lines = [
        line
        for line in _list_new_lines(progress, screen)
        if line not in labels and len(line) <= _MAX_MESSAGE_LENGTH and not line.endswith("?")
    ]
    styled = read_content(progress.window.page).errors if lines else ()
    return format_excerpt(
        tuple(line for line in lines if _ERROR_WORDS.search(line) or any(line in text for text in styled))
    )


def _list_new_lines(progress: Progress, screen: Screen) -> tuple[str, ...]:
    return tuple(dict.fromkeys(line for line in screen.lines if line not in progress.last_form.lines))


def _stuck_verdict(screen: Screen, reason: str, wait: float) -> Verdict:
    return Verdict(Stuck(strip_query(screen.url), screen.title, reason), wait)


def _detect_denial(progress: Progress, screen: Screen) -> Refused | None:
    """Return a refusal if the user was authenticated but lacks access."""
    status = progress.status
    if not progress.sent_password or status >= HTTPStatus.INTERNAL_SERVER_ERROR:
        return None
    for parts in map(urlsplit, (*progress.urls_after_password, screen.url)):
        if "access_denied" in parse_qs(f"{parts.query}&{parts.fragment}").get("error", ()):
            return Refused(IDENTITY_PROVIDER_LABEL, "access_denied", access_denied=True)
    if is_csrf_message(status, " ".join(screen.lines)):
        return None
    is_consent_prompt = status != HTTPStatus.FORBIDDEN and find_way_forward(screen)
    if is_consent_prompt or not _is_denial_page(progress, screen, status):
        return None
    return Refused(progress.name_server(screen), format_excerpt(screen.lines), access_denied=True)


def _is_denial_page(progress: Progress, screen: Screen, status: int) -> bool:
    is_at_callback = progress.is_at_callback(screen)
    # A proxy also shows its login button with the status 403.
    is_forbidden = status == HTTPStatus.FORBIDDEN and (
        is_at_callback or not progress.looks_signed_out(screen)
    )
    if is_forbidden and progress.is_accepted:
        return True
    if not forms.shows_access_denied(screen):
        return False
    is_error_page = progress.is_at_provider(screen) or is_at_callback or status >= HTTPStatus.BAD_REQUEST
    return is_error_page or read_content(progress.window.page).has_denial_heading


def _explain_challenge(progress: Progress, url: str) -> Outcome:
    if progress.request.is_allowed(url):
        return Refused(
            host_and_port_of(url), "HTTP 401: the password was rejected at the HTTP authentication prompt"
        )
    return Stuck(
        strip_query(url), "", f"HTTP authentication is requested by {_describe_foreign_host(progress, url)}"
    )


def _describe_foreign_host(progress: Progress, url: str) -> str:
    origin, provider = f"{urlsplit(url).scheme}://{host_and_port_of(url)}", progress.request.provider
    if provider:
        return f"{origin}, but the password is only entered at https://{provider}"
    return f"{origin}, which is not among the user's hosts"


def _assess_landing_page(progress: Progress, screen: Screen) -> Verdict:
    """Assess a page of the application after the credentials were sent, or with a saved session."""
    url, text, status = strip_query(screen.url), format_excerpt(screen.lines), progress.status
    if progress.uses_form and progress.asks_for_credentials(screen):
        return _assess_login_page(progress, screen)
    if status >= HTTPStatus.BAD_REQUEST:
        wait = NORMAL if status == HTTPStatus.NOT_FOUND else BRIEF
        return Verdict(Refused(screen.host, f"HTTP {status} at {url}: {text}"), wait)
    is_signed_out = progress.looks_signed_out(screen)
    is_failure = any(map(_LOGIN_FAILURE.search, screen.lines))
    may_show_errors = is_signed_out or (is_failure and controls.is_bare(screen))
    if may_show_errors and (errors := find_errors(progress, screen)):
        wait = BRIEF if is_failure or progress.asks_for_credentials(screen) else NORMAL
        return Verdict(Refused(host_and_port_of(url), errors), wait)
    if is_signed_out:
        advice = "" if progress.asks_for_credentials(screen) else f"; {_SUCCESS_ADVICE}"
        reason = f"the application asks for a login again, and shows no error: {text}{advice}"
        return _stuck_verdict(screen, reason, LONG)
    return _assess_arrival(progress, screen)


def _assess_arrival(progress: Progress, screen: Screen) -> Verdict:
    """Assess a page of the application that does not ask for a login."""
    url, text = strip_query(screen.url), format_excerpt(screen.lines)
    if progress.request.success_text:
        return _stuck_verdict(
            screen, f"the page does not show {progress.request.success_text!r}: {text}", UNTIL_TIMEOUT
        )
    if progress.is_at_callback(screen) and controls.is_bare(screen):
        return _stuck_verdict(screen, f"the website stays on its callback page: {text}", LONG)
    if is_placeholder(screen) or progress.is_unanswered(screen):
        return _stuck_verdict(
            screen, f"the page does not finish loading: {text or 'it is empty'}", UNTIL_TIMEOUT
        )
    # The denial may take longer to appear than the rest of the page.
    wait = NORMAL if progress.request.denial_text else _choose_arrival_wait(progress, screen)
    return Verdict(Arrived(url, screen.title), wait)


def _choose_arrival_wait(progress: Progress, screen: Screen) -> float:
    if progress.is_at_callback(screen):
        return NORMAL
    if progress.has_new_sign_out(screen):
        return BRIEF if "code=" in screen.url else NOW  # a script may still be redeeming the code
    # A script may hide the form while it checks the password, or redirect to the login once it has loaded.
    is_same_page = progress.uses_form and not progress.urls_after_password
    is_similar = 2 * len(_list_new_lines(progress, screen)) < len(screen.lines)
    return NORMAL if is_same_page and (is_similar or not screen.controls) else BRIEF


def _assess_login_page(progress: Progress, screen: Screen) -> Verdict:
    """Assess a page of the provider or of the application's own form."""
    if progress.is_accepted:
        application = host_and_port_of(progress.request.url)
        reason = f"the password is accepted, and {application} sends the browser to the login again"
        return _stuck_verdict(screen, reason, NORMAL)
    if missing_input := _describe_missing_input(progress, screen):
        return Verdict(NeedsPerson(strip_query(screen.url), missing_input, progress.sent_password), NORMAL)
    new_text = format_excerpt(_list_new_lines(progress, screen))
    if not (progress.username_host or progress.sent_password):
        reason = f"the page has no {_name_missing_field(progress)} (HTTP {progress.status}): {new_text}"
        return _stuck_verdict(screen, reason, BRIEF if progress.status >= HTTPStatus.BAD_REQUEST else LONG)
    return _assess_submitted_form(progress, screen, new_text)


def _assess_submitted_form(progress: Progress, screen: Screen, new_text: str) -> Verdict:
    is_code = progress.sent_code and bool(controls.find_code_fields(screen, progress.request))
    prefix = "the one-time code was rejected: " if is_code else ""
    server = progress.name_server(screen)
    if errors := find_errors(progress, screen):
        return Verdict(Refused(server, prefix + errors), BRIEF)
    # In any language, a server rejects a form with an error status, or by sending the same form again.
    shows_form_again = (
        bool(progress.redirects) and progress.traffic.has_sent and progress.shows_last_form(screen)
    )
    if progress.traffic.rejection or shows_form_again:
        message = new_text or progress.traffic.rejection or "the server shows the same form again"
        return Verdict(Refused(server, prefix + message), NORMAL)
    if not progress.sent_password:
        return _stuck_verdict(
            screen, f"no {_name_missing_field(progress)} follows the username: {new_text}", LONG
        )
    reason = "the login is neither accepted nor rejected: the page shows no error and no known way forward"
    advice = 'name a button with `the login uses the button "LABEL"`'
    return _stuck_verdict(screen, f"{reason} ({new_text or 'it has not changed'}); {advice}", LONG)


def _describe_missing_input(progress: Progress, screen: Screen) -> str:
    """Describe the input that a page needs and that the request does not have, or return ""."""
    request, fields = progress.request, controls.classify_fields(screen, progress.request)
    code_fields = controls.find_code_fields(screen, request)
    if code_fields and progress.sent_code:
        return ""
    if fields.password and not fields.new_password and progress.sent_password:
        has_new_code_field = bool(code_fields) and not controls.find_code_fields(progress.last_form, request)
        return "a second factor" if has_new_code_field else ""
    if not (code_fields or fields.further) and any(map(_LOGIN_FAILURE.search, screen.lines)):
        return ""
    is_after_password = progress.sent_password and not fields.password
    return forms.describe_extra_input(screen, after_password=is_after_password) or (
        "a second factor" if code_fields else ""
    )


def _name_missing_field(progress: Progress) -> str:
    request = progress.request
    names = [request.password_field]
    if not progress.username_host:
        names.insert(0, request.username_field)
    return f"field {' or '.join(map(repr, filter(None, names)))}" if any(names) else "password form"


def _explain_no_login(progress: Progress, screen: Screen) -> str:
    request, is_application = progress.request, progress.is_on_application(screen.url)
    if progress.sent_password:
        return f"the login does not lead back to {host_and_port_of(request.url)}; {_SUCCESS_ADVICE}"
    if request.button and not progress.clicked_sso_button and is_application:
        return f"the page has no login button {request.button!r}"
    if is_application and request.provider:
        return f"it offers no login at {request.provider} (HTTP {progress.status})"
    if not request.is_allowed(screen.url) and (not is_application or progress.asks_for_credentials(screen)):
        return f"the login continues at {_describe_foreign_host(progress, screen.url)}"
    if forms.classify_fields(screen).password:
        extra_input = forms.describe_extra_input(screen, after_password=False)
        reason = (
            f"the form asks for {extra_input}"
            if extra_input
            else f"the page has no {_name_missing_field(progress)}"
        )
        return f'{reason}; name its fields with `the login uses the password field "LABEL"`'
    labels = ", ".join(map(repr, dict.fromkeys(button.label for button in screen.buttons if button.label)))
    return (
        f"the page offers no login (HTTP {progress.status}): it has no {_name_missing_field(progress)}, and no login "
        f"button among {format_excerpt((labels,)) or 'its controls'}; start at the login page, or name a button with "
        '`the login uses the button "LABEL"`'
    )
