"""The sets of scenarios that a night can run."""

from __future__ import annotations

from collections.abc import Mapping

PROFILES: Mapping[str, tuple[str, ...]] = {
    "smoke": ("-m", "smoke"),
    "conformance": ("-m", "conformance"),
    "all": (),
}
"""The options that select the scenarios of each profile. Each has the scenarios of those before it."""


def covered(profile: str) -> tuple[str, ...]:
    """The profile, and those whose scenarios it has."""
    names = tuple(PROFILES)
    return names[: names.index(profile) + 1] if profile in names else (profile,)
