"""Find certificates in use that have expired, do not match their host, or will fail despite being Ready.

Cluster snapshots contain no Secret values. Instead, the public fields of a Secret's certificate (names, dates and
key IDs) are stored in a synthetic `status` of the Secret.
"""

from collections.abc import Iterator, Sequence

from clusterspec.check.health.fields import PodIndex
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.references.missing import KEY_NOT_FOUND
from clusterspec.check.health.references.model import Reference, ReferenceRole
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.routes import matches_hostname
from clusterspec.core.text import join_with_and

CERTIFICATE_EXPIRED = Rule(
    "CertificateExpired",
    summary="A certificate that is in use has expired.",
    remediation="Replace the certificate.",
    failing="An Ingress serves a Secret whose certificate expired a day ago.",
    harmless="An expired certificate is in a Secret that nothing uses.",
    check="references",
    needs=("Secret",),
    permanent=True,
)
CERTIFICATE_FOR_OTHER_NAMES = Rule(
    "CertificateForOtherNames",
    summary="The certificate of an Ingress does not cover its host.",
    remediation="Add the host to the Certificate's dnsNames, or use a Secret whose certificate covers the host.",
    failing="`shop.example.org` is served with a certificate for `wiki.example.org`.",
    harmless="`shop.example.org` is served with a certificate for `*.example.org`.",
    check="references",
    needs=("Secret",),
)
NOT_RENEWED = Rule(
    "NotRenewed",
    summary="A certificate issued by cert-manager is in use, but its Certificate resource no longer exists.",
    remediation="Create the Certificate again.",
    failing="The Certificate was pruned, and the Ingress still serves its Secret.",
    harmless="The Secret was copied from another namespace, where its Certificate exists.",
    check="references",
    needs=("Secret", "Certificate"),
)
AUTHORITY_REPLACED = Rule(
    "AuthorityReplaced",
    summary="A certificate was signed with a previous key or name of its private CA.",
    remediation="Reissue the certificate: `cmctl renew`.",
    failing="The CA's Secret was recreated, and its Certificates are still Ready with the old signature.",
    harmless="The CA was renewed with the same key and name.",
    check="references",
    needs=("Secret", "Certificate"),
)
AUTHORITY_ENDS_FIRST = Rule(
    "AuthorityEndsFirst",
    summary="A private CA expires within a month, before one of the certificates it issued is due for renewal.",
    remediation="Renew the CA, then reissue its certificates.",
    failing="The CA expires in 9 days, but a certificate that it signed is not due for renewal for 200 days.",
    harmless="The CA expires in 9 days, and the certificate that it signed is due for renewal in 5 days.",
    check="references",
    needs=("Secret", "Certificate"),
)
STALE_CERTIFICATE = Rule(
    "StaleCertificate",
    summary="A container mounts a certificate with subPath and has not restarted since the renewal.",
    remediation="Mount the Secret as a directory, without subPath.",
    failing="`tls.crt` is mounted by subPath into a container that is older than the certificate.",
    harmless="The whole Secret is mounted, so the kubelet updates the file.",
    check="references",
    level="warning",
    # Something like Reloader may replace the pods.
    grace=120,
    needs=("Secret", "Pod"),
)

_MONTH_SECONDS = 30 * 86400
Uses = Sequence[tuple[Ref, Reference]]
"""The objects that use a Secret, each with its reference to the Secret."""


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield the certificate validity findings. Most rules require Secrets in the snapshot."""
    for secret, uses in snapshot.derived(ReferenceIndex).to.items():
        if secret.kind in {"Secret", "ConfigMap"} and "data" in snapshot.get(secret):
            yield from _check_used_certificate(snapshot, secret, uses)
    for certificate, item in snapshot.of("Certificate").items():
        secret = Ref("Secret", certificate.namespace, str(mapping_or_empty(item, "spec").get("secretName")))
        for issuer in _get_reference_targets(snapshot, certificate, "issuer"):
            for ca_secret in _get_reference_targets(snapshot, issuer, "authority"):
                replaced = list(_check_ca_replaced(snapshot, certificate, secret, issuer, ca_secret))
                yield from replaced or _check_ca_expiry(snapshot, certificate, ca_secret)
    for secret, item in snapshot.of("Secret").items():
        if not_before := mapping_or_empty(item, "status").get("notBefore"):
            yield from _check_stale_mounts(snapshot, secret, not_before)


def _get_reference_targets(snapshot: Snapshot, ref: Ref, role: ReferenceRole) -> list[Ref]:
    references = snapshot.derived(ReferenceIndex).of.get(ref, ())
    return [reference.target for reference in references if reference.role == role]


def _check_used_certificate(snapshot: Snapshot, secret: Ref, uses: Uses) -> Iterator[Finding]:
    """Yield the most severe problem of a Secret's certificate."""
    item = snapshot.get(secret)
    certificate = mapping_or_empty(item, "status")
    names: list[str] = certificate.get("dnsNames") or []
    required = [(user, reference) for user, reference in uses if reference.need != "perhaps"]
    served = [(user, reference) for user, reference in uses if reference.role == "certificate"]
    uncovered = [
        (user, reference)
        for user, reference in served
        if reference.host and not any(matches_hostname(name, reference.host) for name in names)
    ]
    issued_for = mapping_or_empty(item, "metadata", "annotations").get("cert-manager.io/certificate-name")
    if certificate and required and snapshot.age(certificate["notAfter"]) > 0:
        message = f"its certificate expired at {certificate['notAfter']}"
        yield _build_secret_finding(snapshot, CERTIFICATE_EXPIRED, secret, message, required)
    elif names and uncovered:
        message = f"its certificate does not cover {uncovered[0][1].host}, only {join_with_and(names)}"
        yield _build_secret_finding(snapshot, CERTIFICATE_FOR_OTHER_NAMES, secret, message, uncovered)
    elif (
        issued_for
        and not snapshot.derived(ReferenceIndex).makers.get(secret)
        and _is_orphan(snapshot, secret, issued_for)
    ):
        message = f"nothing renews it, because its Certificate {issued_for} is gone or writes another Secret"
        yield _build_secret_finding(snapshot, NOT_RENEWED, secret, message, uses)
    elif served and not all(mapping_or_empty(item, "data").get(key) for key in ("tls.crt", "tls.key")):
        yield _build_secret_finding(snapshot, KEY_NOT_FOUND, secret, "it lacks tls.crt or tls.key", served)


def _build_secret_finding(snapshot: Snapshot, rule: Rule, secret: Ref, message: str, uses: Uses) -> Finding:
    users = tuple(dict.fromkeys(user for user, _ in uses))
    producers = snapshot.derived(ReferenceIndex).makers.get(secret, ())
    return Finding.of(
        rule,
        secret,
        f"{message}; {users[0]} uses it",
        remediation=f"`{producers[0].kubectl('describe')}`"
        if producers and rule is not CERTIFICATE_FOR_OTHER_NAMES
        else None,
        related=users,
        because=producers,
        needed_by=users,
        latent=rule is NOT_RENEWED,
    )


def _is_orphan(snapshot: Snapshot, secret: Ref, certificate: str) -> bool:
    """Whether a Secret without a Certificate is orphaned, rather than copied from another namespace."""
    originals = (ref for ref in snapshot.of("Certificate") if ref.name == certificate)
    return snapshot.knows("Certificate") and all(ref.namespace == secret.namespace for ref in originals)


def _check_ca_replaced(
    snapshot: Snapshot, certificate: Ref, secret: Ref, issuer: Ref, ca_secret: Ref
) -> Iterator[Finding]:
    leaf = mapping_or_empty(snapshot.get(secret), "status")
    root = mapping_or_empty(snapshot.get(ca_secret), "status")
    for attribute, signer, current in (
        ("key", leaf.get("authorityKeyId"), root.get("subjectKeyId")),
        ("name", leaf.get("issuer"), root.get("subject")),
    ):
        if signer and current and current != signer:
            yield Finding.of(
                AUTHORITY_REPLACED,
                certificate,
                f"it was signed with a previous {attribute} of {issuer}, so clients that trust {ca_secret} reject it",
                Evidence(f"certificate in {secret}", f"{attribute} of the previous CA: {signer}"),
                Evidence(f"certificate in {ca_secret}", f"its {attribute}: {current}"),
                remediation=f"Reissue the certificate: `cmctl renew -n {certificate.namespace} {certificate.name}`",
                related=(secret, issuer, ca_secret),
                latent=True,
            )
            return


def _check_ca_expiry(snapshot: Snapshot, certificate: Ref, ca_secret: Ref) -> Iterator[Finding]:
    """Report a CA that expires before a certificate that it signed is renewed.

    cert-manager schedules renewal from the leaf certificate's expiry alone. `CertificateExpired` covers a CA that has
    already expired.
    """
    expiry = mapping_or_empty(snapshot.get(ca_secret), "status").get("notAfter")
    renewal = mapping_or_empty(snapshot.get(certificate), "status").get("renewalTime")
    if expiry and renewal and expiry < renewal and -_MONTH_SECONDS < snapshot.age(expiry) <= 0:
        message = (
            f"its certificate expires at {expiry}, "
            f"and {certificate}, which it has signed, is not renewed before {renewal}"
        )
        yield Finding.of(AUTHORITY_ENDS_FIRST, ca_secret, message, related=(certificate,), latent=True)


def _check_stale_mounts(snapshot: Snapshot, secret: Ref, issued: str) -> Iterator[Finding]:
    """Report containers that still have an old certificate: the kubelet never updates subPath mounts."""
    for workload in dict.fromkeys(user for user, _ in snapshot.derived(ReferenceIndex).to.get(secret, ())):
        for pod, item in snapshot.derived(PodIndex).alive(workload):
            started = {
                status["name"]: mapping_or_empty(status, "state", "running").get("startedAt", issued)
                for status in filter_mappings(mapping_or_empty(item, "status").get("containerStatuses"))
            }
            for container in filter_mappings(mapping_or_empty(item, "spec").get("containers")):
                files = _list_subpath_mounts(item, container, secret)
                if files and started.get(container["name"], issued) < issued:
                    yield Finding.of(
                        STALE_CERTIFICATE,
                        workload,
                        f"container {container['name']} mounts {files[0]} by subPath, so it still has an older "
                        f"certificate than {secret}, which was renewed at {issued}",
                        related=(pod, secret),
                        latent=True,
                        young=snapshot.age(issued) < STALE_CERTIFICATE.grace,
                        since=issued,
                    )


def _list_subpath_mounts(pod: JsonObject, container: JsonObject, secret: Ref) -> list[str]:
    """Return the subPath mount paths of a Secret, except ca.crt, which a renewal does not change."""
    volumes = {
        volume["name"]
        for volume in filter_mappings(mapping_or_empty(pod, "spec").get("volumes"))
        if mapping_or_empty(volume, "secret").get("secretName") == secret.name
    }
    return [
        mount["mountPath"]
        for mount in filter_mappings(container.get("volumeMounts"))
        if mount["name"] in volumes and mount.get("subPath", "ca.crt") != "ca.crt"
    ]
