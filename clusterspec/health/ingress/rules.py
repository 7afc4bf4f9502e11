"""The rules of this subject that several modules apply."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

HOST_NOT_ROUTED = Rule(
    "NoRoute",
    summary="No Ingress and no route names a host that has failed, while they name its neighbours.",
    remediation="Add a rule for this host.",
    failing="`wiki.example.org` answers 404, and only `shop.example.org` has an Ingress.",
    harmless="A host of another domain fails, which the cluster does not serve.",
    level="warning",
    needs=("Ingress",),
    shallow=True,
)
