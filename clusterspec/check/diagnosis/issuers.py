"""Formats cert-manager issuers as object names for findings."""

from clusterspec.probes.pki.cert_manager import CertificateResource


def format_issuer(namespace: str, name: str) -> str:
    """Return "Issuer NAMESPACE/NAME", or "ClusterIssuer NAME" if there is no namespace."""
    return f"Issuer {namespace}/{name}" if namespace else f"ClusterIssuer {name}"


def find_host_issuer(host: str, resources: tuple[CertificateResource, ...]) -> str:
    """Return the issuer of the Certificate for a host, falling back to a wildcard Certificate; "" if none exists."""
    for name in (host, f"*.{host.partition('.')[2]}"):
        for certificate in resources:
            if name in certificate.names:
                kind, _, issuer = certificate.issuer.partition("/")
                return format_issuer(certificate.namespace if kind == "Issuer" else "", issuer)
    return ""
