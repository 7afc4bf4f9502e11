"""The rules of this subject that several modules apply."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

NOT_FOUND = Rule(
    "NotFound",
    summary="An object that another one needs does not exist.",
    remediation="Create it, or correct the name.",
    failing="A Deployment takes its variables from a Secret that is absent.",
    harmless="The reference to the absent Secret is marked `optional`.",
    check="references",
    repeats=True,
)
