"""The rules about objects."""

from __future__ import annotations

from collections.abc import Mapping

from clusterspec.findings import catalogue
from clusterspec.findings.rule import Rule


def by_topic() -> Mapping[str, tuple[Rule, ...]]:
    """Return the rules of each subject."""
    return catalogue.by_topic("clusterspec.health")


def all_rules() -> Mapping[str, Rule]:
    """Return the rules by their reason."""
    return catalogue.all_rules("clusterspec.health")
