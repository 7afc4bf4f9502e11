"""Certificates that stay Ready although their authority was replaced or ends first, or a pod has the earlier one."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.health.model import Defect, Evidence, Ref
from clusterspec.health.reading import Pods, table, tables
from clusterspec.health.references import References
from clusterspec.health.snapshot import Snapshot

_MONTH = 30 * 86400
_REPLACED = 120
"""Seconds in which something like Reloader may replace the pods of a renewed certificate."""


def analyze(snapshot: Snapshot) -> Iterator[Defect]:
    """Yield all these findings. They need the Secrets."""
    for ref, item in snapshot.of("Certificate").items():
        secret = Ref("Secret", ref.namespace, str(table(item, "spec").get("secretName")))
        for issuer in _targets(snapshot, ref, "its issuerRef"):
            for authority in _targets(snapshot, issuer, "its ca"):
                yield from [*_replaced(snapshot, ref, secret, issuer, authority)] or _ends_first(
                    snapshot, ref, authority
                )
    for ref, item in snapshot.of("Secret").items():
        if issued := table(item, "status").get("notBefore"):
            yield from _not_followed(snapshot, ref, issued)


def _targets(snapshot: Snapshot, ref: Ref, where: str) -> list[Ref]:
    return [one.target for one in snapshot.derived(References).of.get(ref, ()) if one.where == where]


def _replaced(snapshot: Snapshot, ref: Ref, secret: Ref, issuer: Ref, authority: Ref) -> Iterator[Defect]:
    own, above = (table(snapshot.get(one), "status") for one in (secret, authority))
    pairs = (
        ("key", own.get("authorityKeyId"), above.get("subjectKeyId")),
        ("name", own.get("issuer"), above.get("subject")),
    )
    for what, signer, present in pairs:
        if signer and present and present != signer:
            yield Defect(
                ref,
                "AuthorityReplaced",
                f"it is signed by an earlier {what} of {issuer}, so whoever trusts {authority} rejects it",
                (
                    Evidence(f"certificate in {secret}", f"{what} of the former authority: {signer}"),
                    Evidence(f"certificate in {authority}", f"its {what}: {present}"),
                ),
                f"Have it issued again: `cmctl renew -n {ref.namespace} {ref.name}`.",
                "references",
                (secret, issuer, authority),
                latent=True,
            )
            return


def _ends_first(snapshot: Snapshot, ref: Ref, authority: Ref) -> Iterator[Defect]:
    """cert-manager renews a certificate by its own end alone. An authority that has ended is reported as that."""
    end = table(snapshot.get(authority), "status").get("notAfter")
    due = table(snapshot.get(ref), "status").get("renewalTime")
    if end and due and end < due and -_MONTH < snapshot.age(end) <= 0:
        yield Defect(
            authority,
            "AuthorityEndsFirst",
            f"its certificate expires at {end}, and {ref}, which it has signed, is not renewed before {due}",
            remediation="Renew the authority, and then have its certificates issued again.",
            check="references",
            related=(ref,),
            latent=True,
        )


def _not_followed(snapshot: Snapshot, secret: Ref, issued: str) -> Iterator[Defect]:
    """The kubelet never updates a file that is mounted by subPath."""
    for user in dict.fromkeys(user for user, _ in snapshot.derived(References).to.get(secret, ())):
        for ref, pod in snapshot.derived(Pods).alive(user):
            spec = table(pod, "spec")
            volumes = {
                one["name"]
                for one in tables(spec.get("volumes"))
                if table(one, "secret").get("secretName") == secret.name
            }
            started = {
                one["name"]: table(one, "state", "running").get("startedAt", issued)
                for one in tables(table(pod, "status").get("containerStatuses"))
            }
            for container in tables(spec.get("containers")):
                files = [
                    one["mountPath"]
                    for one in tables(container.get("volumeMounts"))
                    if one["name"] in volumes and one.get("subPath", "ca.crt") != "ca.crt"
                ]
                if files and started.get(container["name"], issued) < issued:
                    yield Defect(
                        user,
                        "StaleCertificate",
                        f"container {container['name']} mounts {files[0]} by subPath, so it has an earlier "
                        f"certificate than {secret}, which was renewed at {issued}",
                        remediation="Restart it, and mount the Secret as a folder.",
                        check="references",
                        related=(ref, secret),
                        latent=True,
                        young=snapshot.age(issued) < _REPLACED,
                        since=issued,
                    )
