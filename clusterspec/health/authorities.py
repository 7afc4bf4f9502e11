"""Certificates whose private authority has got a new key. cert-manager leaves them Ready until they are due."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.health.model import Defect, Evidence, Ref
from clusterspec.health.reading import table
from clusterspec.health.references import References
from clusterspec.health.snapshot import Snapshot


def analyze(snapshot: Snapshot) -> Iterator[Defect]:
    """Yield each Certificate that another key has signed than the one that its issuer has."""
    for ref, item in snapshot.of("Certificate").items():
        secret = Ref("Secret", ref.namespace, str(table(item, "spec").get("secretName")))
        signer = table(snapshot.get(secret), "status").get("authorityKeyId")
        for issuer in _targets(snapshot, ref, "its issuerRef") if signer else ():
            for authority in _targets(snapshot, issuer, "its ca"):
                present = table(snapshot.get(authority), "status").get("subjectKeyId")
                if present and present != signer:
                    yield Defect(
                        ref,
                        "AuthorityReplaced",
                        f"it is signed by an earlier key of {issuer}, so whoever trusts {authority} rejects it",
                        (
                            Evidence(f"certificate in {secret}", f"authority key identifier {signer}…"),
                            Evidence(f"certificate in {authority}", f"subject key identifier {present}…"),
                        ),
                        f"Have it issued again: `cmctl renew -n {ref.namespace} {ref.name}`.",
                        "references",
                        (secret, issuer, authority),
                        latent=True,
                    )


def _targets(snapshot: Snapshot, ref: Ref, where: str) -> list[Ref]:
    return [one.target for one in snapshot.derived(References).of.get(ref, ()) if one.where == where]
