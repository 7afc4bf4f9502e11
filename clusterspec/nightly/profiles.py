"""The sets of scenarios that a night can run."""

from __future__ import annotations

from collections.abc import Mapping

PROFILES: Mapping[str, tuple[str, ...]] = {
    "smoke": ("-m", "smoke"),
    "conformance": ("-m", "conformance"),
    "all": (),
    "next-node": ("-m", "next-node"),
}
"""The options that select the scenarios of each profile."""
_NESTED = ("smoke", "conformance", "all")
"""Each of these has the scenarios of those before it."""


def covered(profile: str) -> tuple[str, ...]:
    """The profile, and those whose scenarios it has."""
    return _NESTED[: _NESTED.index(profile) + 1] if profile in _NESTED else (profile,)
