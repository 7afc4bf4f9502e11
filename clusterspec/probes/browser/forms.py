"""Choose the fields and buttons to use on the login page of an unknown identity provider.

Fields are recognized by their type and their password manager hints. Buttons are recognized by their labels, which
the browser requests in English. In other languages, a page's only submit button is used.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace

from clusterspec.probes.oidc import offers
from clusterspec.probes.web.csrf import is_csrf_message
from clusterspec.probes.web.readings import simplify_typography
lazy from clusterspec.probes.browser.screens import Control, Screen


def _compile_words(pattern: str) -> re.Pattern[str]:
    return re.compile(rf"(?<![a-z])(?:{pattern})(?![a-z])", re.IGNORECASE)


_USERNAME_WORDS = _compile_words(r"user\w*|login\w*|e-?mail|account|identifier|uid\w*")
_ONE_TIME_CODE_WORDS = _compile_words(r"one-time-code|t?otp|2fa|mfa|code|passcode|token|numeric")
_PASSKEY = _compile_words(r"passkeys?|security keys?|webauthn|fido2?")
_SECOND_FACTOR = _compile_words(
    r"(?:two|2|second|multi)[ -](?:factor|step)|2fa|mfa|t?otp|one-time (?:password|code)|authenticator"
)
_LOCAL_LOGIN_LABELS = _compile_words(r"password|e-?mail|username|ldap|local")
_SKIP_LABELS = _compile_words(r"skip|not now|later")
_CONTINUE_LABELS = _compile_words(
    r"accept|allow|approve|authori[sz]e|grant|agree|confirm|proceed|continue|next|yes|ok|submit|(?:sign|log) ?in"
)
_UNSAFE_LABELS = _compile_words(
    r"cancel|deny|decline|reject|no|don.?t|do not|back|return|again|forgot\w*|reset|recover\w*|change|delete|remove"
    r"|register|create|sign ?up|(?:sign|log) ?out|show|hide|toggle|another|different"
)
"""Labels of buttons that abandon the login or modify the account."""
_CODE_PROMPT = _compile_words(r"one-time-code|passcode|(?:verification|authentication|security|digit) code")
_DENIAL = _compile_words(
    r"(?:access|permission|request)(?: is| was| has been)? denied|not (?:authori[sz]ed|allowed|permitted|granted)"
    r"|(?:no|(?<!will )not have|don.t have|insufficient)(?: \w+){0,2} (?:access|permissions?|privileges?)"
    r"(?! (?:tokens?|keys?|logs?|points?|requests?|lists?|rules?)\b)"
    r"|(?:access|account|(?:sign|log)[ -]?in)(?: is)? (?:prohibited|forbidden)"
)
_BAD_CREDENTIALS = _compile_words(r"(?:invalid|wrong|incorrect|bad) (?:user\w*|password|credentials?|login)")
_FIELD_TOOLS = _compile_words(r"show|hide|toggle|clear|reveal|visibility\w*")
_SEARCH = _compile_words(r"search|filter|query")
_ENROLMENT = _compile_words(r"scan (?:\w+ ){0,3}(?:qr|bar)[ -]?code")
_MAX_LABEL_LENGTH = 60


@dataclass(frozen=True, slots=True)
class Fields:
    """The input fields of a page: the username or email (`name`), the first password and the one-time `code`.

    `new_password` means that the page asks the user to choose a new password. `further` holds any other required
    fields that are still empty.
    """

    name: Control | None = None
    password: Control | None = None
    code: Control | None = None
    new_password: bool = False
    further: tuple[Control, ...] = ()


def classify_fields(screen: Screen) -> Fields:
    """Classify the input fields of a page, or only those of its login form if it has several forms."""
    screen = _select_login_form(screen)
    masked_fields = [control for control in screen.fields if control.type == "password"]
    codes = [control for control in screen.fields if _is_one_time_code_field(control)]
    passwords = [control for control in masked_fields if control not in codes]
    password = passwords[0] if passwords else None
    text_fields = [
        control for control in screen.fields if control not in masked_fields and control not in codes
    ]
    name = _find_username_field(text_fields, password)
    others = (control for control in screen.fields if control not in (name, *passwords))
    other_required = tuple(control for control in others if control.required and not control.filled)
    # Some login forms say "new-password" only to keep a browser from filling them.
    asks_new_password = len(passwords) > 1 and any("new" in control.hints.lower() for control in passwords)
    return Fields(name, password, codes[0] if codes else None, asks_new_password, other_required)


def _select_login_form(screen: Screen) -> Screen:
    """Keep only the form with a single password field, dropping others such as a registration or a newsletter."""
    # A `Screen` does not say which form a control belongs to, so each submit button is taken to end a form.
    groups: list[list[Control]] = [[]]
    for control in screen.controls:
        groups[-1].append(control)
        is_submit_button = control.type == "button" and control.submits and control.label
        if is_submit_button and not _FIELD_TOOLS.search(control.label):
            groups.append([])
    logins = [group for group in groups if [control.type for control in group].count("password") == 1]
    labelled = [group for group in logins if offers.SIGN_IN.fullmatch(group[-1].label)]
    return replace(screen, controls=tuple((labelled or logins)[0])) if logins else screen


def submit_button(screen: Screen, last: Control) -> Control | None:
    """Return the submit button, or None if pressing Enter in the last field submits the form."""
    if last.submits:
        return None
    following_buttons = [
        button
        for button in _list_safe_buttons(screen)
        if button.index > last.index and not is_other_login_method(button)
    ]
    return next((button for button in following_buttons if _CONTINUE_LABELS.search(button.label)), None)


def find_login_button(screen: Screen, pressed: Collection[str]) -> Control | None:
    """Return a website's login button, preferring SSO.

    Buttons that were already clicked are skipped; `pressed` holds their keys (see `get_button_key`).
    """
    has_password = classify_fields(screen).password is not None
    min_rank = offers.SINGLE_SIGN_ON if has_password else offers.ANY_LOGIN
    ranked = [
        (offers.rank_login_control(button.label, button.url), button)
        for button in screen.buttons
        if get_button_key(button) not in pressed
    ]
    best = max(ranked, key=lambda entry: entry[0], default=None)
    return best[1] if best and best[0] >= min_rank else None


def asks_for_login(screen: Screen, offered: Collection[str]) -> bool:
    """Return whether a page looks as if the user is signed out.

    `offered` holds the keys of the website's login buttons that were used to start the login.
    """
    if any(offers.is_sign_out(button.label, button.url) for button in screen.buttons):
        return False
    return classify_fields(screen).password is not None or any(
        offers.SIGN_IN.fullmatch(button.label) or get_button_key(button) in offered
        for button in screen.buttons
    )


def find_password_button(screen: Screen, pressed: Collection[str]) -> Control | None:
    """Return the button that selects password login on a page without fields."""
    buttons = [button for button in _list_safe_buttons(screen) if get_button_key(button) not in pressed]
    candidates = [button for button in buttons if not is_other_login_method(button)]
    password_buttons = [button for button in candidates if _LOCAL_LOGIN_LABELS.search(button.label)]
    return next(iter(password_buttons), None) or _find_continue_button(candidates, buttons)


def find_consent_button(screen: Screen, pressed: Collection[str]) -> Control | None:
    """Return the button that skips a prompt or grants consent after the password was submitted."""
    buttons = [button for button in screen.buttons if get_button_key(button) not in pressed]
    if skip_button := next((button for button in buttons if _SKIP_LABELS.search(button.label)), None):
        return skip_button
    if screen.fields or _detect_second_factor(screen):
        return None
    safe_buttons = [button for button in _list_safe_buttons(screen) if button in buttons]
    non_links = [button for button in safe_buttons if not button.url]
    return _find_continue_button(non_links, buttons) or _find_continue_button(safe_buttons, [])


def describe_extra_input(screen: Screen, *, after_password: bool) -> str:
    """Describe any input that a page requires besides a username and password, or return ""."""
    fields = classify_fields(screen)
    if fields.new_password:
        return "a new password"
    extra_fields = (
        [control for control in screen.fields if not control.filled] if after_password else fields.further
    )
    if extra_fields and not fields.code:
        labels = ", ".join(repr(control.label or control.hints) for control in extra_fields)
        # After a wrong password, a provider may restart the login and ask for the username.
        return "" if screen.fields == [fields.name] else f"more than a name and a password ({labels})"
    return "" if fields.name and not fields.code else _detect_second_factor(screen)


def find_totp_fields(screen: Screen) -> list[Control]:
    """Return the fields for a one-time code: a single field, one field per digit, or none.

    The page must mention a second factor, since "code" alone could be a code search or a postal code.
    """
    fields = classify_fields(screen)
    if fields.password:
        candidates = [fields.code] if fields.code else []
    else:
        candidates = list(filter(_is_one_time_code_field, screen.fields))
    context = " ".join((*screen.lines, *(f"{control.hints} {control.label}" for control in candidates)))
    is_prompt = _SECOND_FACTOR.search(context) or _CODE_PROMPT.search(context)
    return candidates if is_prompt and not _ENROLMENT.search(context) else []


def shows_access_denied(screen: Screen) -> bool:
    """Return whether a page says that the user lacks access, as opposed to rejecting a password or a CSRF token."""
    text = simplify_typography(" ".join(screen.lines))
    return bool(_DENIAL.search(text)) and not (
        _BAD_CREDENTIALS.search(text) or is_csrf_message(None, text) or classify_fields(screen).password
    )


def _detect_second_factor(screen: Screen) -> str:
    text = " ".join(screen.lines)
    if screen.passkey:
        return "a passkey"
    if classify_fields(screen).code or _SECOND_FACTOR.search(text):
        return "a second factor"
    return "a passkey" if _PASSKEY.search(text) else ""


def get_button_key(button: Control) -> str:
    """Return a key that identifies a button across page loads."""
    return f"{button.label} {offers.path_of(button.url)}".strip()


def _is_one_time_code_field(control: Control) -> bool:
    description = f"{control.hints} {control.label}"
    if control.type == "password":
        return "one-time-code" in control.hints
    return bool(_ONE_TIME_CODE_WORDS.search(description)) and not _USERNAME_WORDS.search(control.hints)


def _find_username_field(text_fields: Sequence[Control], password: Control | None) -> Control | None:
    """Return the field labelled as a username, else the field before the password, else the only field."""
    text_fields = [
        control for control in text_fields if not _SEARCH.search(f"{control.hints} {control.label}")
    ]
    for control in text_fields:
        if control.type == "email" or _USERNAME_WORDS.search(f"{control.hints} {control.label}"):
            return control
    if password is None:
        return text_fields[0] if len(text_fields) == 1 else None
    return next((control for control in reversed(text_fields) if control.index < password.index), None)


def _list_safe_buttons(screen: Screen) -> list[Control]:
    return [
        button
        for button in screen.buttons
        if len(button.label) <= _MAX_LABEL_LENGTH and not _UNSAFE_LABELS.search(button.label)
    ]


def is_other_login_method(button: Control) -> bool:
    """Return whether a button selects a passkey or a second factor."""
    return bool(_PASSKEY.search(button.label) or _SECOND_FACTOR.search(button.label))


def _find_continue_button(candidates: Sequence[Control], buttons: Sequence[Control]) -> Control | None:
    """Return the first candidate with a label such as "Continue", or else one that alone among `buttons` submits."""
    for button in candidates:
        if _CONTINUE_LABELS.search(button.label):
            return button
    submit_buttons = [button for button in buttons if button.submits]
    return submit_buttons[0] if len(submit_buttons) == 1 and submit_buttons[0] in candidates else None
