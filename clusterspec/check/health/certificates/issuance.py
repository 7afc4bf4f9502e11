"""Finds Certificates that are Ready with their old certificate, although cert-manager cannot issue the next one."""

from collections.abc import Collection, Iterator

from clusterspec.check.health.fields import PodIndex, quote_condition, quote_event, to_single_line
from clusterspec.check.health.operators import reconciliation
from clusterspec.check.health.snapshot import Snapshot, last_seen
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.status import is_condition_true

ISSUANCE_STUCK = Rule(
    "IssuanceStuck",
    summary="A Certificate is Ready with its old certificate, but the issuance of the next one does not finish.",
    remediation="`kubectl describe`",
    failing="The key algorithm was changed, and the rotation policy forbids a new private key.",
    harmless="A renewal began a minute ago.",
    check="conditions",
    grace=3600,
    needs=("Certificate",),
)

_NEXT_KEY_SECONDS = 300
"""Preparing the private key is the first step of an issuance, and normally takes a second."""


def analyze_further(snapshot: Snapshot, known: Collection[Finding]) -> Iterator[Finding]:
    """Report Certificates that stay at Issuing=True, unless their status has already given a finding."""
    reported = {finding.object for finding in known if finding.check == "conditions" and not finding.young}
    for ref, item in snapshot.of("Certificate").items():
        is_issuing = is_condition_true(item, "Ready") and is_condition_true(item, "Issuing")
        if is_issuing and "deletionTimestamp" not in item["metadata"]:
            yield from (
                found for found in _check_issuance(snapshot, ref) if found.permanent or ref not in reported
            )


def _check_issuance(snapshot: Snapshot, ref: Ref) -> Iterator[Finding]:
    item = snapshot.get(ref)
    issuing = get_condition(item, "Issuing")
    since = str(issuing.get("lastTransitionTime") or "")
    lacks_key = not mapping_or_empty(item, "status").get("nextPrivateKeySecretName")
    keeps_key = mapping_or_empty(item, "spec", "privateKey").get("rotationPolicy") != "Always"
    last_change = max(since, reconciliation.get_spec_write_time(item))
    events = [event for event in snapshot.events(ref)[:1] if last_seen(event) >= last_change]
    is_refused = any(event.get("reason") == "CannotRegenerateKey" for event in events)
    # The Event expires after an hour, whereas the state lasts.
    is_key_overdue = (
        issuing.get("reason") == "SecretMismatch" and snapshot.age(last_change) > _NEXT_KEY_SECONDS
    )
    needs_new_key = lacks_key and keeps_key and (is_refused or is_key_overdue)
    if not since or not (needs_new_key or snapshot.age(since) > ISSUANCE_STUCK.grace):
        return
    advice = (
        "Set its privateKey.rotationPolicy to Always (on an Ingress or Gateway, the annotation "
        "cert-manager.io/private-key-rotation-policy), or revert the change to its key."
    )
    yield Finding.of(
        ISSUANCE_STUCK,
        ref,
        "it is Ready with its old certificate, but the next one is not issued: "
        + to_single_line((events[0] if events else issuing).get("message")),
        quote_condition(ref, issuing),
        *(quote_event(ref, event) for event in events),
        remediation=advice if needs_new_key else None,
        because=()
        if is_refused
        else (*snapshot.derived(PodIndex).owned.get(ref, ()), *reconciliation.controllers_of(snapshot, ref)),
        since=since,
        # Nothing fails yet, but the Certificate's spec is not in effect, and waiting does not help.
        latent=not needs_new_key,
        aside=needs_new_key,
        permanent=needs_new_key,
    )
