"""Perform the next action on a login page. Each `try_…` method returns whether it acted.

`Actions.try_page` chooses the action from where the browser is and from what `Progress` has recorded:

* At the application, before the login: fill in the application's own form, or click its login or SSO button.
* At the identity provider: enter the username and password, then a one-time code, then grant consent.
* Back at the application: enter a one-time code if the application's own form asks for one.
* At any other host: start again with the application's own form, or click a login button. No password is entered.

A click or a submission needs evidence that the page belongs to the login, and not to an application.
"""

from contextlib import suppress
from dataclasses import replace
from http import HTTPStatus

from clusterspec.probes.browser import forms, page_checks
from clusterspec.probes.browser.content import find_way_forward
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.login_engine import controls
from clusterspec.probes.browser.screens import Control, Screen
from clusterspec.probes.browser.session import host_and_port_of, host_of, strip_query
from clusterspec.probes.oidc import offers
from clusterspec.probes.web.login_labels import LOCAL_LOGIN
lazy from clusterspec.probes.browser.login_engine.credentials import Credentials
lazy from clusterspec.probes.browser.login_engine.driver import Driver
lazy from clusterspec.probes.browser.login_engine.progress import Progress


class Actions:
    """Fills in forms and clicks buttons, each at most once unless it had no effect.

    `may_have_proxy` is true while the login so far could belong to a proxy in front of the application.
    """

    def __init__(self, driver: Driver, progress: Progress, credentials: Credentials) -> None:
        self._driver, self._request = driver, progress.request
        self._progress, self._credentials = progress, credentials
        self.may_have_proxy = True
        self._clicked_keys: set[str] = set()  # the keys of the choices clicked since the last credential
        self._clicked_named_buttons: set[tuple[str, str, int]] = set()  # (label, URL, number of fields)
        self._challenged_hosts: set[str] = set()
        self._has_retried = self._is_second_login = False

    def try_challenge(self, screen: Screen) -> bool:
        """Respond to an HTTP authentication prompt of one of the user's hosts."""
        progress, url = self._progress, self._progress.seen.challenge_url
        if not self._request.is_allowed(url) or host_and_port_of(url) in self._challenged_hosts:
            return False
        self._challenged_hosts.add(host_and_port_of(url))
        self.finish_stage()
        self._credentials.track_attempt(url)
        self._begin_action(screen)
        progress.note_password(url)
        progress.uses_prompt = True
        self._driver.answer_challenge(url)
        return True

    def finish_stage(self) -> None:
        """Record that the password was accepted, because another login follows."""
        if self._progress.sent_password:
            self._credentials.record_result(self._progress.password_url, accepted=True)
        self._clicked_keys.clear()

    def try_page(self, screen: Screen) -> bool:
        """Click a button that the request names, or else perform the next action of the current stage."""
        progress = self._progress
        if progress.status >= HTTPStatus.INTERNAL_SERVER_ERROR or progress.seen.challenge_url:
            return False
        if self._may_continue_login(screen) and self._try_named_button(screen):
            return True
        if progress.is_at_provider(screen):
            return not self.bypasses_form(screen) and self._try_provider_page(screen)
        if progress.is_back(screen):
            is_login = progress.uses_form and progress.asks_for_credentials(screen)
            return is_login and self._request.is_allowed(screen.url) and self._try_second_factor(screen)
        if progress.sent_password:
            return False
        is_on_application = progress.is_on_application(screen.url)
        return self._try_starting_login(screen) if is_on_application else self._try_foreign_host(screen)

    def try_link(self, screen: Screen) -> bool:
        """Follow the application's link to SSO or to its login page. A link works before the scripts have loaded."""
        progress = self._progress
        if self._request.buttons or progress.prefers_form or not progress.is_on_application(screen.url):
            return False
        if progress.is_back(screen) or progress.is_at_provider(screen) or progress.username_host:
            return False
        button = self._find_login_button(screen)
        is_link = (
            button and button.url.startswith("http") and strip_query(button.url) != strip_query(screen.url)
        )
        return bool(is_link) and self._try_login_button(screen, button)

    def try_again(self, screen: Screen) -> bool:
        """Repeat the last action once if the page has sent nothing, as happens before its scripts are ready."""
        progress = self._progress
        # The Vault UI may load the provider's page a second time while the form is being filled in.
        has_effect = progress.seen.has_sent or progress.redirects
        if self._has_retried or (has_effect and not self._driver.is_built_in):
            return False
        if progress.last_screen is progress.last_form and progress.last_form.fields:  # submit the form again
            if progress.sent_code or not progress.shows_last_form(screen):
                return False
            progress.forget_credentials()
        elif progress.is_unanswered(screen):  # click the button again
            del progress.login_buttons[-1:]
            progress.clicked_sso_button = False
            self._clicked_keys.clear()
            self._clicked_named_buttons.clear()
        else:
            return False
        self._has_retried = True
        first_attempt_lines = progress.last_form.lines
        has_acted = self.try_page(screen)
        # An error message from the first attempt is still evidence.
        progress.last_form = replace(progress.last_form, lines=first_attempt_lines)
        return has_acted

    def bypasses_form(self, screen: Screen) -> bool:
        """Return whether the application has sent the user to a provider, although its own form is required."""
        is_elsewhere = not self._progress.is_on_application(screen.url)
        return self._request.requires_form and is_elsewhere and not self.may_have_proxy

    def _may_continue_login(self, screen: Screen) -> bool:
        """Return whether the login is shown to be unfinished. An application may have a button with the same name."""
        progress = self._progress
        if not progress.is_back(screen) or progress.asks_for_credentials(screen):
            return True
        if self._request.success_text and progress.sent_password:  # the page would have shown it by now
            return (
                self._request.success_text not in progress.seen.texts
                and not progress.seen.is_awaiting_content
            )
        return bool(progress.comparison and progress.comparison.problem)

    def _try_named_button(self, screen: Screen) -> bool:
        """Click a button that the request names, unless it follows a form and so submits it."""
        fields = controls.classify_fields(screen, self._request)
        inputs = (fields.name, fields.password, *controls.find_code_fields(screen, self._request))
        first_input = min((field.index for field in inputs if field), default=len(screen.controls))
        for name in self._request.buttons:
            key = (name, strip_query(screen.url), len(screen.fields))
            button = controls.find_named(screen.buttons, name)
            if button and button.index < first_input and key not in self._clicked_named_buttons:
                self._clicked_named_buttons.add(key)
                return self._try_click(screen, button)
        return False

    def _try_starting_login(self, screen: Screen) -> bool:
        """Use the application's own form, or click the button that leads to a login."""
        progress, fields = self._progress, controls.classify_fields(screen, self._request)
        button = self._find_login_button(screen)
        has_form = self._has_login_form(screen, fields, is_login_page=progress.asks_for_credentials(screen))
        prefers_sso = not (progress.prefers_form or progress.username_host) and (
            button is not None and controls.is_sso_button(button)
        )
        if progress.may_use_form and self._request.is_allowed(screen.url) and not prefers_sso:
            if has_form:
                # A script may still add the SSO button.
                is_ready = progress.prefers_form or not progress.seen.is_awaiting_content
                return is_ready and self._try_credentials(screen, fields)
            if progress.username_host:  # the form's first page took only the username
                choice = forms.find_password_button(screen, self._clicked_keys)
                is_login = controls.names_login(screen) or (choice and "password" in choice.label.lower())
                return self._try_second_factor(screen) or self._try_choice(
                    screen, choice if is_login else None
                )
        return self._try_login_button(screen, button)

    def _has_login_form(self, screen: Screen, fields: forms.Fields, *, is_login_page: bool) -> bool:
        request = self._request
        if fields.password:
            return bool(request.password_field or request.buttons) or not controls.stores_password(screen)
        # A field without a password could also be a search box or a newsletter form.
        return fields.name is not None and (is_login_page or bool(request.username_field))

    def _find_login_button(self, screen: Screen) -> Control | None:
        progress = self._progress
        label = "" if progress.clicked_sso_button else self._request.button.casefold()
        if named := [button for button in screen.buttons if label and label in button.label.casefold()]:
            return min(named, key=lambda button: (button.index == controls.TEXT_INDEX, len(button.label)))
        # A proxy's own page has an error status.
        allows_sso = not label and (
            not self._request.requires_form or progress.status >= HTTPStatus.BAD_REQUEST
        )
        # A link to another website is documentation, even if its address mentions OAuth.
        candidates = (
            control
            for control in screen.controls
            if not control.url.startswith("http")
            or host_of(control.url) == screen.host
            or self._request.is_allowed(control.url)
            or offers.SIGN_IN.match(control.label)
        )
        is_refused = progress.status in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}
        login_controls = (
            control
            for control in candidates
            if control.type != "button"
            or (is_refused and not screen.has_sign_out)
            or not (controls.is_sso_button(control) or LOCAL_LOGIN.search(control.label))
            or controls.is_login_offer(screen, control)
        )
        return controls.find_login_button(
            replace(screen, controls=tuple(login_controls)),
            progress.login_buttons,
            prefers_form=progress.prefers_form,
            allows_sso=allows_sso,
        )

    def _try_login_button(self, screen: Screen, button: Control | None) -> bool:
        if button is None:
            return False
        progress, label = self._progress, self._request.button.casefold()
        progress.login_buttons.append(forms.get_button_key(button))
        progress.clicked_sso_button |= bool(label) and label in button.label.casefold()
        # A proxy's page has an error status, so this is the application itself, seen without a session.
        if progress.is_on_application(screen.url) and progress.status < HTTPStatus.BAD_REQUEST:
            self.may_have_proxy = False
        return self._try_click(screen, button)

    def _try_foreign_host(self, screen: Screen) -> bool:
        """Act on a host that may not receive the password."""
        progress = self._progress
        if screen.fields and progress.may_use_form and not progress.prefers_form:
            # SSO leads to a provider that is not among the user's hosts, so this is a local account.
            progress.prefers_form = True
            progress.restart()
            self._begin_action(screen)
            self._driver.open(self._request.url)
            return True
        return not progress.callback and self._try_login_button(screen, self._find_login_button(screen))

    def _try_provider_page(self, screen: Screen) -> bool:
        """Enter the credentials or select password login. After the password, enter a code or grant consent."""
        progress, fields = self._progress, controls.classify_fields(screen, self._request)
        is_step = progress.is_login_step(screen)
        is_login_page = is_step or page_checks.is_login_page(screen, progress.redirects)
        has_form = self._has_login_form(screen, fields, is_login_page=is_login_page)
        if progress.is_accepted and has_form and is_login_page and not self._is_second_login:
            # The application starts a second login behind a proxy, and the provider has kept no session.
            self.finish_stage()
            progress.forget_credentials()
            self._is_second_login = True
        if not progress.sent_password and has_form and self._try_credentials(screen, fields):
            return True
        if not (is_step or (is_login_page and not progress.sent_password)):
            return bool(progress.username_host) and self._try_code(screen)
        if progress.sent_password and not fields.password:
            consent = forms.find_consent_button(screen, self._clicked_keys)
            # On an "access denied" page, click only a button such as "Proceed", which shows that it is a prompt.
            is_denial_page = forms.shows_access_denied(screen) and consent != find_way_forward(screen)
            if not is_denial_page and self._try_code(screen):
                return True
            if self._try_choice(screen, None if is_denial_page else consent):
                return True
        elif not (progress.sent_password or screen.fields):  # a choice of login methods
            password_button = forms.find_password_button(screen, self._clicked_keys)
            if self._try_choice(screen, password_button):
                return True
        return self._try_second_factor(screen)

    def _try_second_factor(self, screen: Screen) -> bool:
        """Enter a one-time code, or choose it among the user's devices."""
        progress = self._progress
        if not self._request.totp_seed or progress.sent_code:
            return False
        if not (progress.username_host or progress.sent_password):
            return False
        if self._try_code(screen):
            return True
        has_password = controls.classify_fields(screen, self._request).password is not None
        return not has_password and self._try_choice(
            screen, controls.find_totp_device(screen, self._clicked_keys)
        )

    def _try_code(self, screen: Screen) -> bool:
        progress, code_fields = self._progress, controls.find_code_fields(screen, self._request)
        if not (code_fields and self._request.totp_seed) or progress.sent_code:
            return False
        # Some forms add the field after the first submission, and send the password again with the code.
        password = controls.classify_fields(screen, self._request).password
        if password and not password.filled:
            self._driver.fill(password, self._credentials.release_password(screen.url))
        code = self._credentials.release_code(screen.url)
        self._begin_action(screen)
        progress.last_form = screen
        last_field = self._enter_code(code_fields, code)
        # Many pages submit the code as soon as it is complete, and a second submission would be rejected.
        current = self._driver.observe()
        # Inline validation may have rendered the field again, with other hints.
        is_unchanged = current.screen is not None and any(
            replace(control, hints=last_field.hints) == last_field for control in current.screen.fields
        )
        if is_unchanged and not current.is_changing:
            self._submit_form(screen, last_field)
        return True

    def _enter_code(self, code_fields: list[Control], code: str) -> Control:
        """Type a code into one field or one field per digit, and return the last field."""
        self._progress.sent_code = True
        parts = list(code) if len(code_fields) == len(code) else [code]
        with suppress(BrowserError):  # the page has submitted the code by itself
            for control, part in zip(code_fields, parts, strict=False):
                self._driver.fill(control, part)
        return replace(code_fields[len(parts) - 1], filled=True)

    def _try_credentials(self, screen: Screen, fields: forms.Fields) -> bool:
        """Fill in and submit the fields that this page has. The username and the password may be on separate pages."""
        progress, host = self._progress, host_and_port_of(screen.url)
        has_username = progress.username_host == host
        last_field = fields.password or (None if has_username else fields.name)
        if last_field is None or fields.further or fields.new_password:
            return False
        progress.uses_form = not progress.is_at_provider(screen)
        was_validated = False
        try:
            password = self._credentials.release_password(screen.url) if fields.password else ""
            if fields.name and not (has_username and fields.name.filled):
                was_validated |= self._driver.fill(fields.name, self._request.username)
            code_fields = controls.find_code_fields(screen, self._request)
            if fields.password and code_fields and self._request.totp_seed:
                self._enter_code(code_fields, self._credentials.release_code(screen.url))
            if fields.password:
                was_validated |= self._driver.fill(fields.password, password)
        except BrowserError:
            return True  # the page was rendered again, and nothing has been sent
        if was_validated:
            # The response may have replaced the field, so read the page again.
            screen = self._driver.observe().screen or Screen(screen.url)
            current_fields = controls.classify_fields(screen, self._request)
            last_field = current_fields.password if fields.password else current_fields.name
        self._begin_action(screen)
        progress.username_host, progress.last_form = host, screen
        if fields.password:
            progress.note_password(screen.url)
        self._clicked_keys.clear()
        if last_field:
            self._submit_form(screen, last_field)
        return True

    def _submit_form(self, screen: Screen, last_field: Control) -> None:
        """Submit the form by either a click or Enter. Doing both could count as two login attempts."""
        with suppress(BrowserError):  # the next poll shows the result
            press_enter, button = self._driver.prepare_enter(last_field), None
            uses_enter = last_field.submits and not (self._has_retried or self._request.buttons)
            # Typing may have enabled the button.
            if not uses_enter and (current := self._driver.observe().screen) and current.url == screen.url:
                following = [button for button in current.buttons if button.index > last_field.index]
                button = controls.find_named(following, *self._request.buttons) or forms.submit_button(
                    current, replace(last_field, submits=last_field.submits and not self._has_retried)
                )
            if button:
                self._driver.click(button)
            else:
                press_enter()

    def _try_choice(self, screen: Screen, button: Control | None) -> bool:
        if button:
            self._clicked_keys.add(forms.get_button_key(button))
        return self._try_click(screen, button)

    def _try_click(self, screen: Screen, button: Control | None) -> bool:
        if button is not None:
            self._begin_action(screen)
            with suppress(BrowserError):  # the next poll shows the result
                self._driver.click(button)
        return button is not None

    def _begin_action(self, screen: Screen) -> None:
        self._progress.note_action(screen, self._driver.begin_action())
