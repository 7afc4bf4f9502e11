"""Read the certificate of the internal CA, which signs the certificates of cluster-internal servers."""

from base64 import b64decode

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.cluster.kubeapi import Api

_ISSUERS = "/apis/cert-manager.io/v1/clusterissuers"


def read_ca_pem(api: Api, namespace: str, issuer: str) -> bytes:
    """Return the CA certificate in PEM format, from the Secret of a CA ClusterIssuer.

    `namespace` is cert-manager's namespace, which holds that Secret. The CA in a server's own TLS Secret is not used:
    a certificate from the wrong issuer is stored with that issuer's CA, so it would always verify.

    Raises:
        CannotObserve: the ClusterIssuer is not of kind CA, or its Secret is not readable.

    """
    what = f"the CA of the issuer {issuer}"
    cluster_issuer = api.get(what, f"{_ISSUERS}/{issuer}") or {}
    name = get_mapping(cluster_issuer, "spec", "ca").get("secretName")
    if not name:
        raise CannotObserve(what, api.vantage.name, "the issuer is not of kind CA")
    secret = api.get(what, f"/api/v1/namespaces/{namespace}/secrets/{name}") or {}
    pem = get_mapping(secret, "data").get("tls.crt")
    if not pem:
        raise CannotObserve(what, api.vantage.name, f"the Secret {namespace}/{name} has no tls.crt")
    return b64decode(pem)
