"""Decide how a login ends if the current page stays as it is.

Every outcome needs evidence. A login succeeds if no request with the password was rejected, and the page has the user's
success text or a new sign-out control, or a comparison proves the session. A denial also needs evidence that the
password was accepted. Without evidence, the login ends as `Stuck` with the condition that was not met.

These are pure functions of the observations and actions in `Progress`.
"""

import re
from http import HTTPStatus
from typing import NamedTuple
from urllib.parse import parse_qs, urlsplit

from clusterspec.probes.browser import forms
from clusterspec.probes.browser.content import find_way_forward, format_excerpt, is_malfunction, states_denial
from clusterspec.probes.browser.login_engine import controls
from clusterspec.probes.browser.login_engine.request import IDENTITY_PROVIDER_LABEL, Outcome
from clusterspec.probes.browser.login_engine.waits import (
    BRIEF,
    LONG,
    NORMAL,
    NOW,
    UNTIL_TIMEOUT,
    is_placeholder,
)
from clusterspec.probes.browser.outcomes import Arrived, NeedsPerson, Refused, Stuck
from clusterspec.probes.browser.page_text import has_words
from clusterspec.probes.browser.session import host_and_port_of, strip_query
from clusterspec.probes.oidc.entrances import is_authorization_request
from clusterspec.probes.web.csrf import is_csrf_message
lazy from clusterspec.probes.browser.login_engine.progress import Progress
lazy from clusterspec.probes.browser.screens import Screen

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
_MAX_MESSAGE_LENGTH = 300
_SUCCESS_ADVICE = 'if the login has succeeded, add `until she sees "TEXT"`'


class Verdict(NamedTuple):
    """An outcome, and how long the page must be idle before it is final.

    With `needs_comparison`, the login then compares the start URL without and with the session, and decides again.
    """

    outcome: Outcome
    wait: float
    needs_comparison: bool = False


def assess(progress: Progress, screen: Screen) -> Verdict:
    """Return the verdict for a page on which there is nothing more to do.

    The first match decides: an HTTP authentication prompt, a text named in the request, a denial, or the login's stage.
    """
    # The page behind a repeated prompt often says "Access denied", although it is the password that was rejected.
    if url := progress.seen.challenge_url:
        return Verdict(_explain_challenge(progress, url), NOW)
    if verdict := match_requested_texts(progress, screen):
        return verdict
    if verdict := _assess_denial(progress, screen):
        outcome, text = verdict.outcome, progress.request.denial_text
        if text and isinstance(outcome, Refused):
            return _stuck_verdict(screen, f"{outcome}, but without the text {text!r}", NORMAL)
        return verdict
    return _assess_page(progress, screen)


def _assess_page(progress: Progress, screen: Screen) -> Verdict:
    if failure := progress.seen.failure:
        return Verdict(Stuck(strip_query(progress.seen.visited[-1]), "", failure), NOW)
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
    request, seen = progress.request, progress.seen
    new_texts = {text for text in seen.texts if not has_words("\n".join(progress.last_form.lines), text)}
    if request.refusal_text in new_texts and (progress.sent_password or progress.username_host):
        return Verdict(Refused(progress.name_server(screen), request.refusal_text), NOW)
    if request.denial_text in new_texts and progress.sent_password:
        if is_malfunction(progress.status, screen, seen.content, request.denial_text):
            return Verdict(Refused(progress.name_server(screen), format_excerpt(screen.lines)), NOW)
        return Verdict(Refused(progress.name_server(screen), request.denial_text, access_denied=True), NOW)
    if _shows_success_text(progress, screen):
        return Verdict(Arrived(strip_query(screen.url), screen.title), NOW)
    return None


def _shows_success_text(progress: Progress, screen: Screen) -> bool:
    """Whether the success text has appeared. A text that the application showed before the login proves nothing."""
    text, seen, before = progress.request.success_text, progress.seen, progress.signed_out_page
    if text not in seen.texts or (before and text in before.texts):
        return False
    if seen.credential_rejection or progress.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
        return False
    if not (progress.sent_password or progress.is_back(screen)):
        return False
    is_in_error = any(_LOGIN_FAILURE.search(line) and has_words(line, text) for line in screen.lines)
    if is_in_error or controls.find_code_fields(screen, progress.request) or progress.is_unanswered(screen):
        return False
    if progress.asks_for_credentials(screen):  # only a script's own page may keep the form after a success
        return not (progress.redirects or find_errors(progress, screen))
    return progress.is_on_application(screen.url) or not progress.is_login_step(screen)


def find_errors(progress: Progress, screen: Screen) -> str:
    """Return the error messages that have appeared since the last credential was submitted, or ""."""
    labels = {control.label for control in screen.controls}
    lines = [
        line
        for line in _list_new_lines(progress, screen)
        if line not in labels and len(line) <= _MAX_MESSAGE_LENGTH and not line.endswith("?")
    ]
    styled = progress.seen.content.errors
    return format_excerpt(
        tuple(line for line in lines if _ERROR_WORDS.search(line) or any(line in text for text in styled))
    )


def _list_new_lines(progress: Progress, screen: Screen) -> tuple[str, ...]:
    return tuple(dict.fromkeys(line for line in screen.lines if line not in progress.last_form.lines))


def _stuck_verdict(screen: Screen, reason: str, wait: float) -> Verdict:
    return Verdict(Stuck(strip_query(screen.url), screen.title, reason), wait)


def _assess_denial(progress: Progress, screen: Screen) -> Verdict | None:
    """Return a verdict if the page refuses the user after the password. Only evidence makes that a denial."""
    status, content = progress.status, progress.seen.content
    if not progress.sent_password or status >= HTTPStatus.INTERNAL_SERVER_ERROR:
        return None
    for parts in map(urlsplit, (*progress.urls_after_password, screen.url)):
        if "access_denied" in parse_qs(f"{parts.query}&{parts.fragment}").get("error", ()):
            return Verdict(Refused(IDENTITY_PROVIDER_LABEL, "access_denied", access_denied=True), BRIEF)
    is_consent_prompt = status != HTTPStatus.FORBIDDEN and find_way_forward(screen)
    if is_consent_prompt or is_csrf_message(status, " ".join(screen.lines)):
        return None
    is_at_callback = progress.is_at_callback(screen)
    is_error_page = progress.is_at_provider(screen) or is_at_callback or status >= HTTPStatus.BAD_REQUEST
    mentions_denial = forms.shows_access_denied(screen) and (is_error_page or content.has_denial_heading)
    # A proxy also shows its login button with the status 403.
    is_forbidden = status == HTTPStatus.FORBIDDEN and (
        is_at_callback or not progress.looks_signed_out(screen)
    )
    server, text = progress.name_server(screen), format_excerpt(screen.lines)
    if (mentions_denial or is_forbidden) and states_denial(status, screen, content):
        if _is_password_proven(progress):
            return Verdict(Refused(server, text, access_denied=True), BRIEF)
        if progress.request.url and not (progress.comparison or progress.uses_prompt):
            return Verdict(Refused(server, text), BRIEF, needs_comparison=True)
    return Verdict(Refused(server, text), BRIEF) if mentions_denial else None


def _is_password_proven(progress: Progress) -> bool:
    """Whether the provider went on after the password, or the server now recognizes a session that it refuses."""
    seen = progress.seen
    has_resumed = any(map(is_authorization_request, progress.urls_after_password)) and not seen.is_submission
    has_moved_on = (progress.is_accepted or has_resumed) and not seen.credential_rejection
    return has_moved_on or bool(progress.comparison and progress.comparison.is_denied)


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
    if rejection := progress.seen.credential_rejection:
        return Verdict(Refused(host_and_port_of(url), f"{rejection}: {text}"), BRIEF)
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
    text = format_excerpt(screen.lines)
    if progress.request.success_text not in {"", *progress.seen.texts}:
        return _stuck_verdict(
            screen, f"the page does not show {progress.request.success_text!r}: {text}", UNTIL_TIMEOUT
        )
    if progress.is_at_callback(screen) and controls.is_bare(screen):
        return _stuck_verdict(screen, f"the website stays on its callback page: {text}", LONG)
    if is_placeholder(screen) or progress.is_unanswered(screen):
        return _stuck_verdict(
            screen, f"the page does not finish loading: {text or 'it is empty'}", UNTIL_TIMEOUT
        )
    return _weigh_evidence(progress, screen)


def _weigh_evidence(progress: Progress, screen: Screen) -> Verdict:
    """Require evidence of a session, since an error page does not ask for a login either."""
    url, text = strip_query(screen.url), format_excerpt(screen.lines)
    wait, comparison = _choose_arrival_wait(progress, screen), progress.comparison
    if _has_own_evidence(progress, screen) or (comparison and not comparison.problem):
        return Verdict(Arrived(url, screen.title), wait)
    reason = "nothing shows that the user is signed in: the page has no new sign-out control"
    if success_text := progress.request.success_text:
        reason += f", {success_text!r} also appears without a session"
    if comparison is None:
        stuck = Stuck(url, screen.title, f"{reason}; it reads {text!r}; {_SUCCESS_ADVICE}")
        return Verdict(stuck, max(wait, BRIEF), needs_comparison=True)
    if errors := find_errors(progress, screen):
        return Verdict(Refused(host_and_port_of(url), errors), BRIEF)
    return _stuck_verdict(
        screen, f"{reason}, and {comparison.problem}; it reads {text!r}; {_SUCCESS_ADVICE}", LONG
    )


def _has_own_evidence(progress: Progress, screen: Screen) -> bool:
    """Whether a page proves the session without a comparison. An error page may have a layout with a sign-out link."""
    if progress.uses_prompt:  # the same URL has asked for a password, and no longer does
        return True
    if progress.relies_on_saved_session and progress.signed_out_page is None:
        return False  # the application may show its sign-out control to everyone
    may_be_error = (
        progress.seen.is_submission
        or progress.seen.content.errors
        or any(map(_LOGIN_FAILURE.search, screen.lines))
    )
    return progress.has_new_sign_out(screen) and not may_be_error


def _choose_arrival_wait(progress: Progress, screen: Screen) -> float:
    if progress.comparison:
        return NOW
    # A denial may take longer to appear than the rest of the page.
    if progress.is_at_callback(screen) or progress.request.denial_text:
        return NORMAL
    # With a code in the URL, a script may still be redeeming it.
    return NOW if progress.has_new_sign_out(screen) and "code=" not in screen.url else BRIEF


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
        bool(progress.redirects) and progress.seen.has_sent and progress.shows_last_form(screen)
    )
    if (rejection := progress.seen.credential_rejection or progress.seen.rejection) or shows_form_again:
        message = new_text or rejection or "the server shows the same form again"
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
