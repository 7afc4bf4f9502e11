"""Read the ACME settings of a cert-manager ClusterIssuer, and check its account registration."""

from urllib.parse import urlsplit

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube.conditions import get_condition
lazy from clusterspec.probes.cluster.kubeapi import Api

ACCOUNT_NOT_REGISTERED = Rule(
    "AccountNotRegistered",
    summary="A ClusterIssuer cannot register an ACME account.",
    remediation=(
        "Check that cert-manager can reach the ACME directory and trusts its certificate, "
        "and that the CA accepts the account."
    ),
    failing="cert-manager does not trust the ACME server's certificate.",
    harmless="The issuer is Ready and has an account on the configured ACME server.",
)


def read_acme_settings(api: Api, name: str) -> JsonObject:
    """Return a ClusterIssuer's `spec.acme`, which refers to Secrets but holds no secret. Raises CannotObserve."""
    return get_mapping(_get_issuer(api, name), "spec", "acme")


def check_registration(api: Api, name: str, directory: str, shown_as: str) -> tuple[Finding, ...]:
    """Return a finding unless a ClusterIssuer is Ready and has an account at the ACME `directory` URL.

    `shown_as` is the issuer name to use in the finding.
    """
    issuer = _get_issuer(api, name)
    ready = get_condition(issuer, "Ready")
    current = ready.get("observedGeneration") == get_mapping(issuer, "metadata").get("generation")
    account = str(get_mapping(issuer, "status", "acme").get("uri", ""))
    if current and ready.get("status") == "True" and urlsplit(account).netloc == urlsplit(directory).netloc:
        return ()
    reason = ready.get("message") if current else "cert-manager has not finished registering the ACME account"
    return (
        Finding.of(ACCOUNT_NOT_REGISTERED, Ref("ClusterIssuer", "", shown_as), f"at {directory}: {reason}"),
    )


def _get_issuer(api: Api, name: str) -> JsonObject:
    return api.get(f"the ClusterIssuer {name}", f"/apis/cert-manager.io/v1/clusterissuers/{name}") or {}
