"""Rules reported only on a throwaway cluster."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

APPLICATION_NOT_SERVED = Rule(
    "ApplicationNotServed",
    summary="On a throwaway cluster, no request through the ingress reaches a selected application.",
    remediation="Compare the route's class, Service and port with the Service's selector and the container's port.",
)
