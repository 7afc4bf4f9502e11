"""Generated credentials are refreshed at most once a year."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.durations import parse_go
from clusterspec.repository.decision import Decision, Unsure, Violation
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _parked, _secrets

YEAR = 8760 * 3600.0
DEFAULT = 3600.0
"""The default refreshInterval of an ExternalSecret, in seconds."""
RANDOM = {"Password", "SSHKey", "UUID"}
"""Generators of random values; others request a token that expires."""
SATISFIES = "a refreshInterval of 8760h or more (or 0), refreshPolicy CreatedOnce, or the value kept in Vault"


def check(repo: Repository) -> Iterator[Violation | Unsure]:
    """Report ExternalSecrets that regenerate a random value more often than once a year."""
    for one in _secrets.external(repo):
        spec = _secrets.spec_path(one)
        random = [use for use in _secrets.generators(one) if use.kind in RANDOM]
        if not random or one.get(*spec, "refreshPolicy") in ("CreatedOnce", "OnChange"):
            continue
        given = one.get(*spec, "refreshInterval")
        interval = DEFAULT if given is None else 0.0 if str(given) == "0" else parse_go(str(given))
        place = one.at(*spec, "refreshInterval")
        if interval is None:
            yield Unsure(place, str(one), f"how long {given} is")
        elif 0 < interval < YEAR:
            said = f"every {given}" if given else "every hour, which is the default"
            yield Violation(
                place, str(one), f"{random[0].kind} {random[0].name} makes a new value {said}", SATISFIES
            )


DECISION = Decision(
    slug="generators-do-not-rotate",
    signs="generatorRef",
    incident="eso-generator-rotates",
    applies=lambda repo: (
        ""
        if any(True for secret in _secrets.external(repo) for _ in _secrets.generators(secret))
        else "no ExternalSecret takes its value from a generator"
    ),
    check=_parked.only_applied(check),
)
