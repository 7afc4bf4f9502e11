"""Find Certificates that cert-manager reissues in a loop.

cert-manager renews at notAfter - renewBefore whenever renewBefore is shorter than the lifetime that the CA granted,
even by a second, and does not back off after a success (`pkg/util/pki/renewaltime.go`). When Certificates share a
Secret, only one is issued (`CertificateOwnsSecret`), so they do not loop; `WrittenTwice` covers that case.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from clusterspec.check.health.fields import get_creation_time
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core import text
from clusterspec.core.durations import extract_timedelta
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import KUBECTL_DESCRIBE, Rule
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty

RENEWAL_LOOP = Rule(
    "RenewalLoop",
    summary="A Certificate is due for renewal as soon as it is issued, or more often than the CA's rate limit allows.",
    remediation="Remove the Certificate's renewBefore. By default, renewal starts after two thirds of the lifetime.",
    failing="A Certificate requests one year with `renewBefore: 2159h`, and the CA grants 2160 hours.",
    harmless="`renewBefore` is longer than the granted lifetime, so cert-manager ignores it.",
    check="references",
    needs=("Certificate",),
    permanent=True,
)
REISSUED_OFTEN = Rule(
    "ReissuedOften",
    summary="A Certificate is reissued far more often than scheduled, for example because its Secret is overwritten.",
    remediation=f"Check its Events for the reason it is reissued: {KUBECTL_DESCRIBE}",
    failing="A two-day-old Certificate that renews every 60 days has just reached revision 40.",
    harmless="A Certificate that renews daily has reached revision 40 in 40 days.",
    check="references",
    level="warning",
    needs=("Certificate",),
)

_HOUR = 3600
_DAY = 24 * _HOUR
_BACKDATED_SECONDS = _HOUR
"""Let's Encrypt backdates notBefore by this much."""
_IMMEDIATE_RENEWAL_SECONDS = 300
_ISSUANCES_A_WEEK = 5
"""The Let's Encrypt rate limit for one set of hostnames."""
_MIN_RENEWAL_INTERVAL_SECONDS = 7 * _DAY / _ISSUANCES_A_WEEK
_MIN_LIFETIME_FRACTION = 0.05
"""Renewal before this fraction of the lifetime is assumed to be unintended. Short lifetimes are fine."""


@dataclass(frozen=True, slots=True)
class _Validity:
    """Seconds from the current certificate's notBefore to its notAfter, to its scheduled renewal, and to now."""

    lifetime: float
    due: float
    age: float


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report Certificates that are due for renewal as soon as they are issued, or are reissued too often."""
    for ref, certificate in snapshot.of("Certificate").items():
        if not certificate["metadata"].get("deletionTimestamp") and (
            period := _get_validity_period(snapshot, ref, certificate)
        ):
            yield from [*_check_renewal_loop(snapshot, ref, certificate, period)] or _check_reissue_rate(
                snapshot, ref, certificate, period
            )


def _get_validity_period(snapshot: Snapshot, ref: Ref, certificate: JsonObject) -> _Validity | None:
    spec, status = mapping_or_empty(certificate, "spec"), mapping_or_empty(certificate, "status")
    secret = snapshot.get(Ref("Secret", ref.namespace, str(spec.get("secretName"))))
    validity = status if status.get("notBefore") else mapping_or_empty(secret, "status")
    start, end = (text.parse_utc_time(str(validity.get(field))) for field in ("notBefore", "notAfter"))
    if not (start and end and start < end) or mapping_or_empty(spec, "renewal").get("policy") == "Disabled":
        return None
    lifetime = (end - start).total_seconds()
    renewal = text.parse_utc_time(str(status.get("renewalTime")))
    due = (renewal - start).total_seconds() if renewal else lifetime - _get_renew_before(spec, lifetime)
    return _Validity(lifetime, due, snapshot.age(validity["notBefore"]))


def _get_renew_before(spec: JsonObject, lifetime: float) -> float:
    before = extract_timedelta(spec.get("renewBefore")).total_seconds()
    percentage = spec.get("renewBeforePercentage")
    if 0 < before < lifetime:
        return before
    return lifetime * percentage / 100 if isinstance(percentage, int) else lifetime / 3


def _check_renewal_loop(
    snapshot: Snapshot, ref: Ref, certificate: JsonObject, period: _Validity
) -> Iterator[Finding]:
    """Report very early renewal: a problem if it is immediate or exceeds an ACME rate limit, otherwise a warning."""
    references = snapshot.derived(ReferenceIndex).of.get(ref, ())
    issuer = next((reference.target for reference in references if reference.role == "issuer"), None)
    issuer_spec = mapping_or_empty(snapshot.get(issuer), "spec") if issuer else {}
    is_acme, server = "acme" in issuer_spec, str(mapping_or_empty(issuer_spec, "acme").get("server"))
    renews_very_early = period.due <= _MIN_LIFETIME_FRACTION * period.lifetime
    renewal_interval = period.due - (_BACKDATED_SECONDS if is_acme or not issuer_spec else 0)
    is_rate_limited = (
        is_acme and "staging" not in server and (renews_very_early or "letsencrypt.org" in server)
    )
    exceeds_rate_limit = is_rate_limited and renewal_interval < _MIN_RENEWAL_INTERVAL_SECONDS
    renews_immediately = renews_very_early and renewal_interval <= _IMMEDIATE_RENEWAL_SECONDS
    # A private CA has no rate limit and daily renewal may be intended, so allow it if the issuer is known.
    if not (
        exceeds_rate_limit
        or renews_immediately
        or (renews_very_early and renewal_interval <= (_HOUR if issuer_spec else _DAY))
    ):
        return
    spec = mapping_or_empty(certificate, "spec")
    field = next((name for name in ("renewBefore", "renewBeforePercentage") if spec.get(name)), "")
    setting_note = f" ({field}: {spec[field]})" if field else ""
    limit = f", which exhausts the rate limit of {issuer}" if exceeds_rate_limit else ""
    yield Finding.of(
        RENEWAL_LOOP,
        ref,
        f"its certificate is valid for {_format_duration(period.lifetime)} and due for renewal "
        f"{_format_duration(period.due)} "
        f"into that period{setting_note}, so it is reissued continuously{limit}",
        remediation=f"Remove its {field}, so that the certificate is renewed after two thirds of its lifetime."
        if field
        else "",
        level="problem" if exceeds_rate_limit or renews_immediately else "warning",
        latent=True,
        aside=True,
    )


def _check_reissue_rate(
    snapshot: Snapshot, ref: Ref, certificate: JsonObject, period: _Validity
) -> Iterator[Finding]:
    """Report a just-issued Certificate that has more revisions than its edits and twice its renewals explain.

    Each issuance increments the revision. Each edit increments the generation and explains one issuance.
    """
    revision = mapping_or_empty(certificate, "status").get("revision")
    if (
        not (isinstance(revision, int) and get_creation_time(certificate))
        or period.age > _BACKDATED_SECONDS + _HOUR  # not issued within the last hour
    ):
        return
    age = snapshot.age(get_creation_time(certificate))
    unexplained = revision - (certificate["metadata"].get("generation") or 1) - 2 * age / max(period.due, 1)
    if unexplained > max(_ISSUANCES_A_WEEK, age / _MIN_RENEWAL_INTERVAL_SECONDS):
        yield Finding.of(
            REISSUED_OFTEN,
            ref,
            f"it was issued {revision:,} times in {_format_duration(age)}, and again just now, "
            f"although renewal is due only after {_format_duration(period.due)}",
            latent=True,
            aside=True,
        )


def _format_duration(seconds: float) -> str:
    return f"{seconds / _DAY:.0f} days" if seconds >= 2 * _DAY else text.format_duration(max(seconds, 0))
