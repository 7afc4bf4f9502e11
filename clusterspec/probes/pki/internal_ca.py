"""The internal certificate authority, for servers that only pods reach."""

from __future__ import annotations

from base64 import b64decode
from typing import TYPE_CHECKING

from clusterspec.jsonobjects import part
from clusterspec.probes.outcomes import CannotObserve

if TYPE_CHECKING:
    from clusterspec.probes.cluster.kubeapi import Api

_ISSUERS = "/apis/cert-manager.io/v1/clusterissuers"


def roots(api: Api, namespace: str, issuer: str) -> bytes:
    """Return the CA's certificate, PEM, from the Secret of its ClusterIssuer.

    namespace: cert-manager's, which has that Secret. The Secret of a server's certificate cannot be trusted for this:
    a wrong certificate has its own CA beside it.

    Raises:
        CannotObserve: the ClusterIssuer is not of kind CA, or its Secret is not readable.

    """
    what = f"the CA of the issuer {issuer}"
    cluster_issuer = api.get(what, f"{_ISSUERS}/{issuer}") or {}
    name = part(cluster_issuer, "spec", "ca").get("secretName")
    if not name:
        raise CannotObserve(what, api.vantage.name, "it is not of kind CA")
    secret = api.get(what, f"/api/v1/namespaces/{namespace}/secrets/{name}") or {}
    pem = part(secret, "data").get("tls.crt")
    if not pem:
        raise CannotObserve(what, api.vantage.name, f"the Secret {namespace}/{name} has no tls.crt")
    return b64decode(pem)
