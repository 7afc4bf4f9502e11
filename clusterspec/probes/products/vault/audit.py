"""Audits anonymous access to Vault's public hostname. Its settings are read by `probes.settings.platform`."""

from collections.abc import Iterator

from clusterspec.core.findings.finding import Finding
from clusterspec.probes.strangers.visitor import INTERNALS_PUBLIC, SETUP_OPEN, Visitor


def open_to(visitor: Visitor) -> Iterator[Finding]:
    """Yield a finding for each action that an anonymous user can perform in Vault."""
    if visitor.data("/v1/sys/init") == {"initialized": False}:
        # A server that has lost its volume or has not joined the cluster also reports that it is uninitialized.
        advice = (
            "Block the path at the Ingress. Initialize Vault only if it never had data; otherwise check "
            "its storage."
        )
        yield visitor.may(SETUP_OPEN, "initialize Vault, and get its keys", "/v1/sys/init", advice)
    for path in ("/v1/sys/metrics", "/v1/sys/in-flight-req"):
        if visitor.data(path) is not None:
            yield visitor.may(
                INTERNALS_PUBLIC,
                f"read {path}",
                path,
                "Disable unauthenticated access in Vault's listener configuration.",
            )
