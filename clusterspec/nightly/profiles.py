"""The profiles of a nightly run."""

from collections.abc import Mapping

PROFILES: Mapping[str, tuple[str, ...]] = {
    "smoke": ("-m", "smoke"),
    "readonly": ("-m", "readonly"),
    "conformance": ("-m", "conformance"),
    "all": (),
    "next-node": ("-m", "next-node"),
}
"""The options that select the scenarios of each profile."""
FREQUENT_PROFILES = ("readonly", "smoke", "next-node")
"""The profiles that may run many times a day. The others order certificates, which CAs rate-limit."""
_INCLUDED_PROFILES = {"conformance": ("smoke", "readonly"), "all": ("smoke", "readonly", "conformance")}
"""The smaller profiles that each profile includes."""


def list_covered_profiles(profile: str) -> tuple[str, ...]:
    """Return a profile together with the profiles that it includes."""
    return (*_INCLUDED_PROFILES.get(profile, ()), profile)
