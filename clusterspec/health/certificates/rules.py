"""The rules of this subject that several modules apply."""

from __future__ import annotations

from clusterspec.findings.rule import DESCRIBE, Rule

CERTIFICATE_EXPIRED = Rule(
    "CertificateExpired",
    summary="A certificate that is in use has expired.",
    remediation="Replace the certificate.",
    failing="An Ingress serves a Secret whose certificate ended yesterday.",
    harmless="An expired certificate lies in a Secret that nothing uses.",
    check="references",
    needs=("Secret",),
    permanent=True,
)
CERTIFICATE_FOR_OTHER_NAMES = Rule(
    "CertificateForOtherNames",
    summary="The certificate of an Ingress does not cover its host.",
    remediation="Add the host to its Certificate, or name a Secret whose certificate covers it.",
    failing="`shop.example.org` is served with a certificate for `wiki.example.org`.",
    harmless="It is served with a certificate for `*.example.org`.",
    check="references",
    needs=("Secret",),
)
NOT_RENEWED = Rule(
    "NotRenewed",
    summary="A certificate that cert-manager has issued is in use, and its Certificate is gone.",
    remediation="Create the Certificate again.",
    failing="The Certificate was pruned, and the Ingress still serves its Secret.",
    harmless="The Secret is a copy of one whose Certificate is in another namespace.",
    check="references",
    needs=("Secret", "Certificate"),
)
AUTHORITY_REPLACED = Rule(
    "AuthorityReplaced",
    summary="A certificate is signed by an earlier key or name of its private authority.",
    remediation="Have it issued again: `cmctl renew`.",
    failing="The authority's Secret was made anew, and its Certificates are still Ready with the old signature.",
    harmless="The authority was renewed with the same key and name.",
    check="references",
    needs=("Secret", "Certificate"),
)
AUTHORITY_ENDS_FIRST = Rule(
    "AuthorityEndsFirst",
    summary="A private authority expires within a month, before a certificate that it has signed is renewed.",
    remediation="Renew the authority, and then have its certificates issued again.",
    failing="The authority ends in 9 days, and its certificate is renewed in 200.",
    harmless="The authority ends in 9 days, and its certificate is renewed in 5.",
    check="references",
    needs=("Secret", "Certificate"),
)
STALE_CERTIFICATE = Rule(
    "StaleCertificate",
    summary="A container mounts a certificate by subPath, and has run since before its renewal.",
    remediation="Mount the Secret as a folder, without subPath.",
    failing="`tls.crt` is mounted by subPath into a container that is older than the certificate.",
    harmless="The whole Secret is mounted, so the kubelet updates the file.",
    check="references",
    level="warning",
    # Something like Reloader may replace the pods.
    grace=120,
    needs=("Secret", "Pod"),
)
RENEWAL_LOOP = Rule(
    "RenewalLoop",
    summary="A Certificate is due again as soon as it is issued, or more often than its authority's limit allows.",
    remediation="Remove its renewBefore: it is then renewed after two thirds of its lifetime.",
    failing="It asks for a year with `renewBefore: 2159h`, and the authority grants 2160 hours.",
    harmless="`renewBefore` is longer than the granted lifetime, so cert-manager ignores it.",
    check="references",
    needs=("Certificate",),
    permanent=True,
)
REISSUED_OFTEN = Rule(
    "ReissuedOften",
    summary="A Certificate is issued far more often than it is due, as when something else replaces its Secret.",
    remediation=f"Read in its Events why it is issued: {DESCRIBE}",
    failing="It is two days old, is due after 60, and has just reached revision 40.",
    harmless="It has reached revision 40 in as many days, and is due every day.",
    check="references",
    level="warning",
    needs=("Certificate",),
)
