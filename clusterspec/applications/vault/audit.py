"""What a visitor may do at Vault's public name. Its settings are those of `probes.settings.platform`."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.probes.findings import Finding
from clusterspec.probes.strangers.visitor import Visitor


def open_to(visitor: Visitor) -> Iterator[Finding]:
    """See `Application.open_to`."""
    if visitor.data("/v1/sys/init") == {"initialized": False}:
        yield visitor.may("SetupOpen", "initialize Vault, and get its keys", "/v1/sys/init", "Initialize it.")
    for path in ("/v1/sys/metrics", "/v1/sys/in-flight-req"):
        if visitor.data(path) is not None:
            yield visitor.may(
                "InternalsPublic", f"read {path}", path, "Turn the listener's unauthenticated access off."
            )
