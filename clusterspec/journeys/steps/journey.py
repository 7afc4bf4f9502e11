"""The state that the library steps of one scenario share: values, the current user, sessions and clean-up."""

import re
import secrets
import unicodedata
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Protocol, cast
from urllib.parse import urlsplit

import pytest

from clusterspec.core.redaction import excerpts, index
from clusterspec.journeys.shared.sentences import Sentence
from clusterspec.journeys.steps import placeholders
from clusterspec.journeys.steps.comparisons import Comparison, parse_comparison
from clusterspec.probes.browser.data_record import DataRecord
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.inventory.users import get_origin, is_allowed

JOURNEY = pytest.StashKey["Journey"]()


class Secret(Protocol):
    """A value that is redacted in all output, and that its text form does not show."""

    name: str

    def reveal(self) -> str: ...


class NotSaved(LookupError):
    """A placeholder names a value that no step has saved."""


class SecretWithheld(CannotObserve):
    """A step would have sent a secret to a host that is not configured for it."""

    def __str__(self) -> str:
        return self.because


@dataclass(frozen=True, slots=True)
class Account:
    """A user from the inventory's `[users]`, with the secrets loaded."""

    name: str
    username: str
    password: Secret
    totp_seed: Secret | None
    hosts: tuple[str, ...]

    def allows(self, url: str) -> bool:
        """Return whether the password and one-time codes may be sent to a URL."""
        return is_allowed(url, self.hosts)


@dataclass(slots=True)
class Actor:
    """One user's state in a scenario.

    Attributes:
        name: The name in `[users]`, or "" for the anonymous user.
        base_url: The URL to which paths are appended.
        get_cookie_header: Takes a URL, and returns the Cookie header that the user's browser would send, or "".
        get_token_headers: Takes a URL, and returns the token headers that the user's page sends to its origin.

    """

    name: str
    base_url: str = ""
    get_cookie_header: Callable[[str], str] | None = field(default=None, repr=False)
    get_token_headers: Callable[[str], dict[str, str]] | None = field(default=None, repr=False)


@dataclass(frozen=True, slots=True)
class JourneyContext:
    """The current user, each user's base URL, and the request headers at one point of a scenario."""

    user: str
    base_urls: dict[str, str]
    headers: dict[tuple[str, str], str]

    def get_base_url(self, user: str) -> str:
        """Return a user's base URL. A user who has not acted yet inherits the current user's."""
        return self.base_urls.get(user, self.base_urls[self.user])


def get_credential_name(placeholder: str) -> str:
    """Return NAME for the placeholder `credentials.NAME`, and "" for any other."""
    table, _, name = placeholder.partition(".")
    return name if table == "credentials" and "." not in name else ""


class Journey:
    """Resolves the arguments of library steps, and holds the state that the steps of one scenario share."""

    def __init__(
        self,
        sentence: Sentence,
        read_credential: Callable[[str], str],
        make_secret: Callable[[str, str], Secret],
    ) -> None:
        self.sentence = sentence
        self.current = Actor("")
        self.cleanups: list[tuple[str, Callable[[], object]]] = []
        self.final_checks: list[Callable[[], None]] = []
        """Run after the last step. A failure counts as that of the step."""
        self.has_failed = False
        self.is_csrf_scenario = False
        self.may_sign_out = False
        """Whether the scenario may sign out, which would end a shared session for other scenarios too."""
        self.headers: dict[tuple[str, str], str] = {}
        """The request headers as written, by user ("" for all users) and lower-case name."""
        self.login_overrides: dict[str, Any] = {}
        """The fields of `LoginRequest` that the scenario has set for its later logins."""
        self._read_credential = read_credential
        self._make_secret = make_secret
        self._actors = {"": self.current}
        # The first character is a letter, so the value is valid as a DNS label and as an identifier.
        self._values: dict[str, object] = {"unique": f"u{secrets.token_hex(5)}"}
        sentence.values.update(self._values)
        self.record = DataRecord(str(self._values["unique"]))
        self._secret_hosts: dict[str, Sequence[str]] = {}
        self._saved_secrets: list[Secret] = []
        self._credentials: dict[str, Secret] = {}

    @property
    def is_cleaning_up(self) -> bool:
        """Whether the scenario's own steps have ended."""
        return self.record.is_cleaning_up

    def list_saved_values(self) -> list[str]:
        """Return the values that steps have saved, without secrets."""
        return [placeholders.format_value(value) for value in self.sentence.values.values()]

    def lend_credential(self, name: str, value: str, hosts: Sequence[str]) -> None:
        """Provide `{credentials.NAME}` from memory, for the replay of a recording."""
        self._credentials[name], self._secret_hosts[f"credentials.{name}"] = (
            self._make_secret(name, value),
            hosts,
        )

    def act_as(self, user: str | None) -> Actor:
        """Make a user the current one, and return their state. None keeps the current user."""
        if user is not None:
            self.current = self._actors.setdefault(user, Actor(user, self.current.base_url))
        return self.current

    def set_base_url(self, url: str) -> None:
        """Set the base URL of every user."""
        for actor in self._actors.values():
            actor.base_url = url

    def has_browser(self, user: str) -> bool:
        """Return whether a user's requests carry the cookies of a browser."""
        return user in self._actors and self._actors[user].get_cookie_header is not None

    def capture_context(self) -> JourneyContext:
        """Return the current user, base URLs and headers, for a deferred step."""
        base_urls = {name: actor.base_url for name, actor in self._actors.items()}
        return JourneyContext(self.current.name, base_urls, dict(self.headers))

    def restore_context(self, context: JourneyContext) -> None:
        """Return to a captured context. Headers and base URLs that it lacks keep their present values."""
        self.headers.update(context.headers)
        for name in (*self._actors, *context.base_urls):
            actor = self.act_as(name)
            actor.base_url = context.get_base_url(name) or actor.base_url
        self.act_as(context.user)

    def load_account(self, user: str) -> Account:
        """Load a user's secrets. Raises LeftOut if the inventory has no such user."""
        table = self.sentence.inventory.users[user]
        seed = self._load_credential(table.totp_credential) if table.totp_credential else None
        password = self._load_credential(table.password_credential)
        return Account(
            user, unicodedata.normalize("NFC", table.username or user), password, seed, table.hosts
        )

    def _load_credential(self, name: str) -> Secret:
        if name not in self._credentials:
            # Blank lines at the end are not part of a secret, but a space in its last line may be.
            if not (value := re.sub(r"[\r\n]\s*\Z", "", self._read_credential(name))):
                raise ValueError(f"the credential {name} is empty")
            self._credentials[name] = self._make_secret(name, value)
        return self._credentials[name]

    def save(self, name: str, value: object, *, secret_for: Sequence[str] | None = None) -> None:
        """Save a value as `{name}`. With `secret_for`, it is redacted and may only be sent to those hosts."""
        self._values[name] = value
        if name == "unique":  # a canary continues with the value of an earlier run
            self.record.unique = str(value)
        self._secret_hosts.pop(name, None)
        if secret_for is None:
            self.sentence.values[name] = value
        else:
            self.sentence.values.pop(name, None)
            self.redact_value(name, value)
            self._secret_hosts[name] = secret_for

    def redact_value(self, name: str, value: object) -> None:
        """Keep a value out of all output."""
        self._saved_secrets.append(self._make_secret(name, placeholders.format_value(value)))

    def is_secret(self, name: str) -> bool:
        """Return whether a placeholder stands for a credential or a saved secret."""
        return name in self._secret_hosts or bool(get_credential_name(name))

    def hide_secrets(self, text: str) -> str:
        """Return the beginning of a text that is about to be truncated, without the known secrets."""
        scenario_secrets = (*self._credentials.values(), *self._saved_secrets)
        # The run's secrets come first: they include this scenario's, and overlaps are only found together.
        text = excerpts.hide_known_secrets(text)
        return index.hide_secrets(text, [(secret.name, secret.reveal()) for secret in scenario_secrets])

    def get_value(self, name: str, destination: str = "") -> object:
        """Return a placeholder's value. A secret needs a `destination` URL that may receive it."""
        if credential := get_credential_name(name):
            hosts = (
                self._secret_hosts.get(name) or self.sentence.inventory.credentials[credential].hosts or ()
            )
            require_allowed(f"{{{name}}}", destination, hosts, f"{name}.hosts")
            return self._load_credential(credential).reveal()
        if "." in name:
            return self.sentence.text(f"{{{name}}}")
        if name not in self._values:
            raise NotSaved(f"no earlier step has saved {{{name}}}")
        if name in self._secret_hosts:
            require_allowed(f"{{{name}}}", destination, self._secret_hosts[name], "the step that saved it")
        return self._values[name]

    def expand_text(self, written: str, *, escape: Callable[[str], str] = str, destination: str = "") -> str:
        """Substitute placeholders. Secrets are only available if `destination` is a URL that may receive them."""
        return placeholders.expand_text(written, partial(self.get_value, destination=destination), escape)

    def expand_url(self, written: str) -> str:
        """Substitute placeholders in a URL. A path is appended to the current user's base URL."""
        url = placeholders.expand_url(written, self.get_value)
        if url.startswith("/"):
            if not self.current.base_url:
                raise ValueError(
                    f"{url} is a path, but no earlier step has set a base URL; write the whole URL"
                )
            url = self.current.base_url.rstrip("/") + url
        parts = urlsplit(url)
        if "@" in parts.netloc or "\\" in parts.netloc:
            raise ValueError("a URL must not contain a user name or a password; use [users] or [credentials]")
        if parts.scheme not in {"http", "https"} or not parts.hostname:
            raise ValueError(f"{url} is not a URL: it must begin with http://, https:// or /")
        return url

    def expand_argv(self, written: str) -> list[str]:
        """Split a command into arguments, and substitute placeholders in each."""
        return placeholders.expand_argv(written, self.get_value)

    def parse_comparison(self, written: str) -> Comparison:
        """Parse the text that `COMPARISON` captured, and substitute placeholders in its operand."""
        return parse_comparison(written, self.get_value)

    def add_cleanup(self, description: str, action: Callable[[], object]) -> None:
        """Run `action` after the last step, even after a failure. The action added last runs first."""
        self.cleanups.append((description, action))


def require_allowed(secret_name: str, url: str, hosts: Sequence[str], setting: str) -> None:
    """Raise ValueError unless a secret may be sent to a URL. `setting` says where `hosts` is configured."""
    if not url:
        raise ValueError(
            f"{secret_name} is a secret; use it only in a header, a request body or a form field"
        )
    if not is_allowed(url, hosts):
        raise SecretWithheld(
            get_origin(url),
            "this machine",
            f"{secret_name} was not sent to {get_origin(url)}: {setting} allows {', '.join(hosts) or 'no host'}",
        )


def get_item(request: pytest.FixtureRequest) -> pytest.Item:
    """Return the test that requested a fixture."""
    return cast("Any", request).node
