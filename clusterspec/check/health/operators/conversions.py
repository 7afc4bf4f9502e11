"""Finds custom resource kinds that the API cannot list because their conversion webhook fails."""

from collections.abc import Iterator

from clusterspec.check.health.fields import to_single_line
from clusterspec.check.health.references import messages
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule

CONVERSION_FAILS = Rule(
    "ConversionFails",
    summary="Custom resources cannot be listed because their CRD's conversion webhook fails.",
    remediation="Fix the CRD's conversion webhook.",
    failing="The Service of the webhook has no endpoints.",
    harmless="The user lacks RBAC permission to list the custom resources.",
    check="conditions",
)


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield a finding for each CRD whose conversion webhook fails."""
    for kind, error in snapshot.unread.items():
        if "conversion webhook" not in error:
            continue
        # The plural may change the last letter: Policy, policies.example.org.
        stem = kind.lower()[:-1]
        definitions = (ref for ref in snapshot.of("CustomResourceDefinition") if ref.name.startswith(stem))
        definition = next(definitions, Ref("CustomResourceDefinition", "", kind))
        yield Finding.of(
            CONVERSION_FAILS,
            definition,
            to_single_line(error),
            because=messages.find_unreachable_services(snapshot, error, ""),
        )
