"""Known causes of records that external-dns does not publish, or publishes wrongly.

The zone's records are read from the zone transfers in the snapshot.
"""

from clusterspec.check.diagnosis.chapters.dns import Observations
from clusterspec.check.diagnosis.known_issue import Evidence, KnownIssue, define_issues, match_snapshot
from clusterspec.check.diagnosis.snapshot import value_or
from clusterspec.probes.nameservers.published import ownership_records
from clusterspec.probes.nameservers.transfer import Record, Transferred
from clusterspec.probes.nameservers.zone import find_private_records


def _find_private_targets(evidence: Evidence) -> frozenset[str]:
    """Return the hostnames in the zone that point to a private address."""
    snapshot = evidence.snapshot(Observations)
    transfers = value_or(snapshot.transfers, {}).values() if snapshot else ()
    records = (
        record for transfer in transfers if isinstance(transfer, Transferred) for record in transfer.records
    )
    return frozenset(
        record.name.rstrip(".") for record in find_private_records((*records, *evidence.facts(Record)))
    )


def _has_multiple_owner_ids(snapshot: Observations) -> bool:
    """Return whether the zone has ownership TXT records with more than one owner ID."""
    transfers = (
        transfer
        for transfer in value_or(snapshot.transfers, {}).values()
        if isinstance(transfer, Transferred)
    )
    return any(
        len({record.owner for record in ownership_records(transfer.records)}) > 1 for transfer in transfers
    )


KNOWN_ISSUES = define_issues(
    "Zone {cluster.domain}",
    KnownIssue(
        slug="external-dns-owner-changed",
        symptom="DNS records of deleted Ingresses remain, and external-dns does not update existing records.",
        observation="The zone contains ownership TXT records with more than one owner ID.",
        cause="The --txt-owner-id of external-dns was changed.",
        remediation=(
            "Find out whether a second cluster uses the other owner ID. If it is unused, set external-dns back to "
            "its previous owner ID."
        ),
        matches=match_snapshot(Observations, _has_multiple_owner_ids),
        about=("ingress-hosts-have-records",),
        reproduce="clusterspec lab run --profile conformance --fault owner_id_changed",
    ),
    KnownIssue(
        slug="external-dns-private-target",
        symptom="A website resolves but is unreachable from the public internet.",
        observation="The record in the public zone contains a private address.",
        cause="external-dns published the Ingress address instead of its default target.",
        remediation="Set --default-targets and --force-default-targets to the VPS' address.",
        finds=lambda evidence: sorted(_find_private_targets(evidence)),
        object="Name *",
        closes=_find_private_targets,
        about=("ingress-hosts-have-records",),
        host="*",
        reproduce="clusterspec lab run --profile conformance --fault private_address_published",
    ),
    inspection="Read the arguments and the log of external-dns.",
)
