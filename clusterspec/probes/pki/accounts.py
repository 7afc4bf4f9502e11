"""The ACME settings and the account of a ClusterIssuer of cert-manager."""

from __future__ import annotations

from typing import TYPE_CHECKING
from urllib.parse import urlsplit

from clusterspec.findings.finding import Finding
from clusterspec.probes.jsonobjects import JsonObject, part, parts

if TYPE_CHECKING:
    from clusterspec.probes.cluster.kubeapi import Api

_CURE = "cert-manager must reach that directory and trust its certificate, and the authority must accept the account"


def settings(api: Api, name: str) -> JsonObject:
    """Return `spec.acme`, which names Secrets and contains none. Raises CannotObserve."""
    return part(_issuer(api, name), "spec", "acme")


def lacking(api: Api, name: str, directory: str, shown_as: str) -> tuple[Finding, ...]:
    """Return why an issuer is not Ready with an account at this directory. shown_as: its name in the finding."""
    found = _issuer(api, name)
    ready = part({each["type"]: each for each in parts(found, "status", "conditions")}, "Ready")
    current = ready.get("observedGeneration") == part(found, "metadata").get("generation")
    account = str(part(found, "status", "acme").get("uri", ""))
    if current and ready.get("status") == "True" and urlsplit(account).netloc == urlsplit(directory).netloc:
        return ()
    why = ready.get("message") if current else "cert-manager has not finished its attempt"
    return (Finding(f"ClusterIssuer {shown_as}", "AccountNotRegistered", f"at {directory}: {why}", _CURE),)


def _issuer(api: Api, name: str) -> JsonObject:
    return api.get(f"the ClusterIssuer {name}", f"/apis/cert-manager.io/v1/clusterissuers/{name}") or {}
