"""The ways in which the scenarios about the roadmap fail."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

NOT_YET_BUILT = Rule(
    "NotYetBuilt",
    summary="Something that the roadmap plans is not there, or does not work as planned.",
    remediation="Read the feature for what is planned. If it is built already, look at this object.",
)
