"""Parse the arguments of the reusable Gherkin steps: texts, URLs, clients, time limits and trusted CAs.

A parameter named `written` is an argument exactly as it appears in the feature file.
"""

import difflib
import re
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import quote, urlsplit

import pytest
from pytest_bdd import given, parsers

from clusterspec.core import suites
from clusterspec.journeys.steps import placeholders
from clusterspec.journeys.wiring import Target
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import Inventory, LeftOut, ParsedInventory, needs
from clusterspec.target.inventory.views import to_plain_inventory
from clusterspec.target.inventory.write import flatten_inventory

VANTAGE_BY_PHRASE = {
    "the workstation": "workstation",
    "the operator's workstation": "workstation",
    "the internet": "internet",
    "the public internet": "internet",
    "the VPS": "vps",
}
"""Maps the wording in a step to the name of a vantage point in the inventory."""
WITHIN_SUFFIX = r"(?: within (?P<within>\d+ (?:second|minute)s?))?"
FROM_WITHIN_SUFFIX = rf"(?: from (?P<place>{'|'.join(VANTAGE_BY_PHRASE)}))?{WITHIN_SUFFIX}"
"""Patterns for the optional "from …" and "within …" suffixes of a step."""
INVENTORY_REFERENCE = re.compile(r"\{([a-z_]+(?:\.[\w-]+)+)\}")
_SECONDS_PER_MINUTE = 60


def capture_argument(name: str) -> str:
    """Return a regular expression that captures a double-quoted step argument in the group `name`."""
    return rf'"(?P<{name}>[^"]+)"'


@dataclass(frozen=True, slots=True)
class Sentence:
    """Resolves a step's arguments against this cluster's inventory."""

    inventory: Inventory
    target: Target
    values: dict[str, object] = field(default_factory=dict[str, object], compare=False)
    """The values that the scenario's library steps have saved, and `unique`. It contains no secrets."""

    def text(self, written: str) -> str:
        """Replace inventory keys in braces with their values, as in "https://wiki.{cluster.domain}/".

        Raises:
            LeftOut: The inventory omits the key or, for a user-defined key under `[extra]`, the key's whole table.
            LookupError: The table under `[extra]` exists but lacks the key, which suggests a typo.

        """
        return self._expand(written, lambda _position, name: placeholders.format_value(self.values[name]))

    def _expand(self, written: str, format_saved: Callable[[int, str], str]) -> str:
        def substitute(match: re.Match[str]) -> str:
            if match[1]:
                return get_inventory_value(self.inventory, match[1])
            return format_saved(match.start(), match[2]) if match[2] in self.values else match[0]

        return re.sub(
            rf"{INVENTORY_REFERENCE.pattern}|\{{({placeholders.VALUE_NAME})\}}", substitute, written
        )

    def _format_for_url(self, position: int, name: str) -> str:
        value = placeholders.format_value(self.values[name])
        return quote(value, safe="") if position else value

    def expand_nonempty(self, written: str | None) -> str:
        """Expand an optional argument with `text()`, or return "" if the step omits it.

        Raises ValueError if it is blank, because a blank expected value would match anything.
        """
        text = self.text(written or "")
        if written and not text.strip():
            raise ValueError(f'the argument "{written}" is empty; the step needs a value')
        return text

    def url(self, written: str) -> str:
        """Expand a URL like `text`. Raise ValueError if it is not an HTTP or HTTPS URL."""
        url = self._expand(written, self._format_for_url)
        if urlsplit(url).scheme not in {"http", "https"} or not urlsplit(url).hostname:
            raise ValueError(f"{url} is not a URL: it must begin with http:// or https:// and a host")
        return url.replace(urlsplit(url).netloc, _lowercase_host(urlsplit(url).netloc), 1)

    def address(self, written: str, port: int) -> tuple[str, int]:
        """Expand "HOST", "HOST:PORT" or a URL, and return (host, port). `port` is the default port."""
        text = self.text(written)
        parts = urlsplit(text if "//" in text else f"//{text}")
        return parts.hostname or text, parts.port or port

    def named(self, written: str) -> tuple[str, str]:
        """Expand "NAMESPACE/NAME" or "NAME", and return (namespace, name). A missing namespace is empty."""
        namespace, _, name = self.text(written).rpartition("/")
        return namespace, name

    def vantage(self, place: str | None) -> Vantage:
        """Return the vantage point that a step's "from …" clause names, or the workstation if `place` is None.

        Raises LeftOut if the inventory does not define that vantage point.
        """
        name = VANTAGE_BY_PHRASE[place] if place else "workstation"
        if name not in self.target.vantages:
            raise LeftOut(f"[vantages.{name}]")
        return self.target.vantages[name]

    def timeouts(self, within: str | None, usual: str) -> Timeouts | str:
        """Return the time limit of a step's "within …" clause, or else `usual`, the name of an inventory timeout."""
        if within is None:
            return usual
        number, unit = within.split()
        return Timeouts(
            within=int(number) * (_SECONDS_PER_MINUTE if unit.startswith("minute") else 1), every=0.5
        )


def get_inventory_value(inventory: ParsedInventory, key: str) -> str:
    """Return the value of a dotted key as text. Raises as `Sentence.text`."""
    plain_inventory = to_plain_inventory(inventory)
    values = {f"users.{name}.username": name for name in inventory.users}
    values.update(flatten_inventory(plain_inventory))
    if key in values:
        return values[key]
    if not key.startswith("extra.") and (missing := needs.explain_first_unmet(plain_inventory, [key])):
        raise LeftOut(missing.removeprefix("the inventory has no "))
    table = key.rpartition(".")[0]
    table_keys = [other for other in values if other.startswith(f"{table}.")]
    if not table_keys:
        raise LeftOut(f"[{table}]")
    suggestions = difflib.get_close_matches(key, table_keys, n=1)
    hint = f"; did you mean {suggestions[0]}?" if suggestions else ""
    raise LookupError(f"the inventory has no key {key}{hint}")


def _lowercase_host(authority: str) -> str:
    """Lowercase the host in "USER@HOST:PORT", to match DNS and Kubernetes objects."""
    user, at, host = authority.rpartition("@")
    return f"{user}{at}{host.lower()}"


@pytest.fixture
def sentence(inventory: Inventory, target: Target) -> Sentence:
    """Return the resolver for step arguments."""
    return Sentence(inventory, target)


@pytest.fixture
def trusted_roots(inventory: Inventory) -> Path | None:
    """The CA file for verifying websites, from the inventory's `[acme]` table, or None for the system trust store."""
    try:
        return inventory.acme.chosen.roots
    except LeftOut:
        return None


@given(
    parsers.re(rf"the certificate authority in {capture_argument('file')}"),
    target_fixture="trusted_roots",
)
def certificate_authority(request: pytest.FixtureRequest, sentence: Sentence, file: str) -> Path:
    """Given the certificate authority in "ca.pem"."""
    root = next(filter(suites.is_own, request.path.parents), request.config.rootpath)
    return _validate_ca_file((root / Path(sentence.expand_nonempty(file)).expanduser()).resolve(strict=True))


def _validate_ca_file(ca_file: Path) -> Path:
    if ca_file.is_file() and b"CERTIFICATE-----" not in ca_file.read_bytes():
        raise ValueError(f"{ca_file} contains no PEM certificate")
    return ca_file
