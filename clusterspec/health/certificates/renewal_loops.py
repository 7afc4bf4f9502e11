"""Certificates that cert-manager issues again and again.

It renews at notAfter - renewBefore whenever renewBefore is shorter than the lifetime that the authority has granted,
even by a second, and does not slow down after a success (`pkg/util/pki/renewaltime.go`). Of Certificates that share a
Secret it issues only one (`CertificateOwnsSecret`), so they do not loop: that is `WrittenTwice`.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from clusterspec import text
from clusterspec.durations import duration
from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import DESCRIBE, Rule
from clusterspec.health.fields import created
from clusterspec.health.references.index import References
from clusterspec.health.snapshot import Snapshot
from clusterspec.jsonobjects import JsonObject, table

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

_HOUR = 3600
_DAY = 24 * _HOUR
_BACKDATED_SECONDS = _HOUR
"""By so much the notBefore of Let's Encrypt precedes the issuance."""
_AT_ONCE_SECONDS = 300
_ISSUANCES_A_WEEK = 5
"""The limit of Let's Encrypt for one set of names."""
_WITHIN_THE_LIMIT_SECONDS = 7 * _DAY / _ISSUANCES_A_WEEK
_HARDLY_USED = 0.05
"""The share of its lifetime before which nobody means to replace a certificate. Short lifetimes are no mistake."""


@dataclass(frozen=True, slots=True)
class _Term:
    """Seconds from the notBefore of the present certificate: to its end, to its renewal, and until now."""

    lifetime: float
    due: float
    age: float


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield the Certificates that are due as soon as they are issued, and those that are issued far more often."""
    for ref, item in snapshot.of("Certificate").items():
        if not item["metadata"].get("deletionTimestamp") and (term := _term(snapshot, ref, item)):
            yield from [*_due_at_once(snapshot, ref, item, term)] or _reissued(snapshot, ref, item, term)


def _term(snapshot: Snapshot, ref: Ref, item: JsonObject) -> _Term | None:
    spec, status = table(item, "spec"), table(item, "status")
    secret = snapshot.get(Ref("Secret", ref.namespace, str(spec.get("secretName"))))
    validity = status if status.get("notBefore") else table(secret, "status")
    start, end = (text.moment(str(validity.get(field))) for field in ("notBefore", "notAfter"))
    if not (start and end and start < end) or table(spec, "renewal").get("policy") == "Disabled":
        return None
    lifetime = (end - start).total_seconds()
    renewal = text.moment(str(status.get("renewalTime")))
    due = (renewal - start).total_seconds() if renewal else lifetime - _renew_before(spec, lifetime)
    return _Term(lifetime, due, snapshot.age(validity["notBefore"]))


def _renew_before(spec: JsonObject, lifetime: float) -> float:
    before, percentage = duration(spec.get("renewBefore")).total_seconds(), spec.get("renewBeforePercentage")
    if 0 < before < lifetime:
        return before
    return lifetime * percentage / 100 if isinstance(percentage, int) else lifetime / 3


def _due_at_once(snapshot: Snapshot, ref: Ref, item: JsonObject, term: _Term) -> Iterator[Finding]:
    references = snapshot.derived(References).of.get(ref, ())
    issuer = next((found.target for found in references if found.role == "issuer"), None)
    settings = table(snapshot.get(issuer), "spec") if issuer else {}
    is_acme, server = "acme" in settings, str(table(settings, "acme").get("server"))
    is_hardly_used = term.due <= _HARDLY_USED * term.lifetime
    rest = term.due - (_BACKDATED_SECONDS if is_acme or not settings else 0)
    is_limited = is_acme and "staging" not in server and (is_hardly_used or "letsencrypt.org" in server)
    exhausts = is_limited and rest < _WITHIN_THE_LIMIT_SECONDS
    loops = is_hardly_used and rest <= _AT_ONCE_SECONDS
    # An authority of one's own has no limit, and a daily renewal may be meant.
    if not (exhausts or loops or (is_hardly_used and rest <= (_HOUR if settings else _DAY))):
        return
    spec = table(item, "spec")
    field = next((name for name in ("renewBefore", "renewBeforePercentage") if spec.get(name)), "")
    by = f", by its {field} of {spec[field]}" if field else ""
    limit = f", which uses up the limit of {issuer}" if exhausts else ""
    yield Finding.of(
        RENEWAL_LOOP,
        ref,
        f"its certificate is valid for {_span(term.lifetime)}, and due for renewal {_span(term.due)} "
        f"after that begins{by}; so it is issued again and again{limit}",
        remediation=f"Remove its {field}: it is then renewed after two thirds of its lifetime."
        if field
        else "",
        level="problem" if exhausts or loops else "warning",
        latent=True,
        aside=True,
    )


def _reissued(snapshot: Snapshot, ref: Ref, item: JsonObject, term: _Term) -> Iterator[Finding]:
    """Each issuance raises the revision. An edit of the Certificate, which raises its generation, explains one."""
    revision = table(item, "status").get("revision")
    if not (isinstance(revision, int) and created(item)) or term.age > _BACKDATED_SECONDS + _HOUR:
        return
    age = snapshot.age(created(item))
    unexplained = revision - (item["metadata"].get("generation") or 1) - 2 * age / max(term.due, 1)
    if unexplained > max(_ISSUANCES_A_WEEK, age / _WITHIN_THE_LIMIT_SECONDS):
        yield Finding.of(
            REISSUED_OFTEN,
            ref,
            f"it was issued {revision:,} times in {_span(age)}, and again just now, "
            f"although it is due only after {_span(term.due)}",
            latent=True,
            aside=True,
        )


def _span(seconds: float) -> str:
    return f"{seconds / _DAY:.0f} days" if seconds >= 2 * _DAY else text.duration(max(seconds, 0))
