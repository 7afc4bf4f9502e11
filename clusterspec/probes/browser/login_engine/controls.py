"""Choose the controls of a login page. The names in a request take precedence over the heuristics of `forms`."""

import re
from collections.abc import Collection, Iterable
from dataclasses import replace

from clusterspec.probes.browser import forms
from clusterspec.probes.browser.screens import Control
from clusterspec.probes.oidc import offers
from clusterspec.probes.web.barriers import is_login_endpoint
from clusterspec.probes.web.login_forms import LOGIN_WORDS, Form
from clusterspec.probes.web.login_labels import LOCAL_LOGIN
from clusterspec.probes.web.readings import simplify_typography
lazy from clusterspec.probes.browser.login_engine.request import LoginRequest
lazy from clusterspec.probes.browser.screens import Screen

TEXT_INDEX = -1
"""The index of a control that is only a line of text."""
_TOTP_DEVICE = re.compile(
    r"\b(?:t?otp|authenticat(?:or|ion app)|one-time (?:password|code)|code generator)", re.IGNORECASE
)
_OTHER_DEVICE = re.compile(
    r"\b(?:sms|e-?mail|push|recovery|backup|scratch|static|passkey|security key|webauthn|yubi"
    r"|set ?up|register|enrol|add|enable|disable|configure|remove|delete|lost|help|download)",
    re.IGNORECASE,
)
_DEVICE_LIST = re.compile(
    r"^methods$|\b(?:another|other|different) (?:\w+ )?(?:way|method|option|factor|device)", re.IGNORECASE
)
_MAX_TEXT_BUTTON_LENGTH = 40
_MAX_BARE_CONTROLS = 4
_HEADING_LINES = 5


def _normalize(label: str) -> str:
    return simplify_typography(label).casefold().strip(" *:.")


def find_named(controls: Iterable[Control], *names: str) -> Control | None:
    """Return the first control that has one of these labels, or a field with that `name` or `id`."""
    wanted = {_normalize(name) for name in names if name}
    for control in controls:
        has_hint = control.type != "button" and not wanted.isdisjoint(control.hints.casefold().split())
        if _normalize(control.label) in wanted or has_hint:
            return control
    return None


def find_code_fields(screen: Screen, request: LoginRequest) -> list[Control]:
    """Return the fields for a one-time code."""
    if request.code_field:
        return [field for field in screen.fields if find_named([field], request.code_field)]
    return forms.find_totp_fields(screen)


def classify_fields(screen: Screen, request: LoginRequest) -> forms.Fields:
    """Classify a page's fields. Fields that the request can fill in do not count as further input."""
    fields, code_fields = forms.classify_fields(screen), find_code_fields(screen, request)
    name, password = (None if field in code_fields else field for field in (fields.name, fields.password))
    if request.username_field:
        name = find_named(screen.fields, request.username_field)
    if request.password_field:
        password = find_named(screen.fields, request.password_field)
    if request.username_field or request.password_field:
        return forms.Fields(None if name == password else name, password, fields.code)
    further = (field for field in fields.further if not (request.totp_seed and field in code_fields))
    return replace(fields, name=name, password=password, further=tuple(further))


def add_text_buttons(screen: Screen, request: LoginRequest) -> Screen:
    """Add the text lines that look like login buttons as controls, since a script can make any element clickable."""
    labels = {control.label for control in screen.controls}
    buttons: list[Control] = []
    for line in screen.lines:
        button = Control(TEXT_INDEX, "button", line)
        is_likely = (
            len(line) <= _MAX_TEXT_BUTTON_LENGTH and not screen.fields and _looks_like_login_button(line)
        )
        if line not in labels and (is_likely or find_named([button], request.button, *request.buttons)):
            buttons.append(button)
    return replace(screen, controls=(*screen.controls, *buttons))


def _looks_like_login_button(line: str) -> bool:
    return bool(offers.SIGN_IN.fullmatch(line) or LOCAL_LOGIN.search(line) or _TOTP_DEVICE.search(line))


def is_bare(screen: Screen) -> bool:
    """Return whether a page has as few controls as an error page."""
    return len(screen.controls) <= _MAX_BARE_CONTROLS


def shows_sign_out(screen: Screen) -> bool:
    """Return whether a page has a visible control that ends a session, by its label or its link."""
    return any(offers.is_sign_out(button.label, button.url) for button in screen.buttons)


def may_start_login(button: Control, request: LoginRequest) -> bool:
    """Return whether a button looks like the start of a login, or the request names it."""
    is_named = find_named([button], *request.buttons) or (
        request.button and request.button.casefold() in button.label.casefold()
    )
    return bool(is_named or offers.rank_login_control(button.label, button.url))


def is_login_offer(screen: Screen, button: Control) -> bool:
    """Return whether a button that may start a login is shown to do so, unlike "Revoke OAuth token" in an application.

    Its label must name a login, or else the page must. A link changes nothing, and a single word names no change.
    """
    if LOGIN_WORDS.match(button.label):
        return True
    if shows_sign_out(screen):
        return False
    is_harmless = button.url.startswith("http") or " " not in button.label
    return is_harmless or bool(LOGIN_WORDS.search(button.label)) or names_login(screen)


def names_login(screen: Screen) -> bool:
    """Return whether a page's URL, title, first lines or password form say that it is part of a login."""
    has_form = forms.classify_fields(screen).password is not None and not stores_password(screen)
    heading = " ".join((screen.title, *screen.lines[:_HEADING_LINES]))
    return has_form or is_login_endpoint(screen.url) or bool(LOGIN_WORDS.search(heading))


def stores_password(screen: Screen) -> bool:
    """Return whether the button of a page's password form edits something, as "Add user" does."""
    password, form = forms.classify_fields(screen).password, Form()
    buttons = [button for button in screen.buttons if password and button.index > password.index]
    submit_labels = [button.label for button in buttons if button.submits]
    form.passwords, form.buttons = (
        [""],
        submit_labels or [button.label for button in buttons if not button.url],
    )
    return not form.may_check_password


def is_sso_button(button: Control) -> bool:
    """Return whether a button leads to an identity provider."""
    return offers.rank_login_control(button.label, button.url) == offers.SINGLE_SIGN_ON


def find_login_button(
    screen: Screen, pressed: Collection[str], *, prefers_form: bool, allows_sso: bool
) -> Control | None:
    """Return the application's button that starts a login or reveals its own form."""
    buttons = [
        button
        for button in screen.buttons
        if not forms.is_other_login_method(button) and forms.get_button_key(button) not in pressed
    ]
    local = [button for button in buttons if LOCAL_LOGIN.search(button.label) and not is_sso_button(button)]
    plain = [button for button in buttons if button not in local and not is_sso_button(button)]
    sso = [button for button in buttons if allows_sso and is_sso_button(button)]
    if prefers_form and local:
        return local[0]
    for group in (plain, sso) if prefers_form else (sso, plain, local):
        if button := forms.find_login_button(replace(screen, controls=(*screen.fields, *group)), ()):
            return button
    return None


def find_totp_device(screen: Screen, pressed: Collection[str]) -> Control | None:
    """Return the button that selects an authenticator app, or else the one that lists the other devices."""
    buttons = [
        button
        for button in screen.buttons
        if forms.get_button_key(button) not in pressed and not _OTHER_DEVICE.search(button.label)
    ]
    for words in (_TOTP_DEVICE, _DEVICE_LIST):
        for button in buttons:
            if words.search(button.label):
                return button
    return None
