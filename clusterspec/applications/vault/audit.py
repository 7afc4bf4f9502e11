"""What a visitor may do at Vault's public name. Its settings are those of `probes.settings.platform`."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.findings.finding import Finding
from clusterspec.probes.strangers.visitor import INTERNALS_PUBLIC, SETUP_OPEN, Visitor


def open_to(visitor: Visitor) -> Iterator[Finding]:
    """See `Application.open_to`."""
    if visitor.data("/v1/sys/init") == {"initialized": False}:
        # A server that has lost its volume, or has not joined the others, says the same as a new one.
        advice = (
            "Block the path at the Ingress. Initialize it only if it never had data; else check its storage."
        )
        yield visitor.may(SETUP_OPEN, "initialize Vault, and get its keys", "/v1/sys/init", advice)
    for path in ("/v1/sys/metrics", "/v1/sys/in-flight-req"):
        if visitor.data(path) is not None:
            yield visitor.may(
                INTERNALS_PUBLIC, f"read {path}", path, "Turn the listener's unauthenticated access off."
            )
