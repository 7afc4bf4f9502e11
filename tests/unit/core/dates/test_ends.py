"""Certificates, tokens, backups, acceptances and waivers end at their second or on their day, on any day."""

import base64
from datetime import date

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

from clusterspec.bootstrap.repository.values import FileLocation
from clusterspec.bootstrap.repository.waivers import Waiver, Waivers
from clusterspec.check import health
from clusterspec.check.health.settings.expectations import Expectations
from clusterspec.core.findings.finding import Finding
from clusterspec.probes.capacity import credentials, levels
from clusterspec.target.inventory.cluster import Accepted
from tests.apiserver.site import Site
from tests.unit.check.health.backups import objects
from tests.unit.check.health.examples.certificates.validity import KEY, serves
from tests.unit.core.dates.year import DAY, HOUR, at, moments, written


def certificate(ends):
    name = x509.Name.from_rfc4514_string("CN=shop.example.org")
    builder = x509.CertificateBuilder(name, name, KEY.public_key(), 1, at(ends - 90 * DAY), at(ends))
    return builder.sign(KEY, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)


def token(ends):
    parts = (b'{"alg":"HS256"}', b'{"exp":%d}' % ends, b"signed")
    return b".".join(base64.urlsafe_b64encode(part).rstrip(b"=") for part in parts)


def reasons(site, now, **expectations):
    complete = {item["kind"]: "*" for item in site.items}
    snapshot = health.snapshot_from_objects(site.items, taken=at(now), complete=complete)
    return {
        finding.reason
        for finding in health.list_confirmed_findings(
            snapshot.with_expectations(Expectations(**expectations))
        )
    }


def test_certificate_expiry_is_evaluated_at_the_snapshot_time():
    for ends in moments(12)[::3]:
        site = Site("shop")
        serves(site, {"tls.crt": base64.b64encode(certificate(ends)).decode(), "tls.key": "AAECAwQF"})
        assert ["CertificateExpired" in reasons(site, ends + later) for later in (0, 1)] == [False, True], (
            ends
        )


@pytest.mark.parametrize("made", [certificate, token])
def test_credential_is_reported_as_expiring_soon_and_then_as_expired(made):
    expected = {-30 * DAY: [], 1 - 30 * DAY: ["ExpiresSoon"], -1: ["ExpiresSoon"], 0: ["Expired"]}
    for ends in moments(52):
        ((what, _, read),) = credentials._parse_lifetimes(made(ends))
        for later, wanted in expected.items():
            found = levels.find_expiring([levels.Expiry("Secret shop/key", what, read)], at(ends + later), 30)
            assert [finding.reason for finding in found] == wanted, (ends, later)
        assert written(ends, "%Y-%m-%d at %H:%M UTC") in found[0].message


@pytest.mark.parametrize(("offset", "hours"), [("Z", 0), ("+14:00", 14), ("-09:30", -9.5)])
def test_backup_age_is_independent_of_the_utc_offset(offset, hours):
    for last in moments(4)[int(hours) % 5 :: 5]:
        site = Site("shop")
        objects.stored(site)
        objects.volsync(
            site, status={"lastSyncTime": written(last + hours * HOUR, f"%Y-%m-%dT%H:%M:%S{offset}")}
        )
        for item in site.items:
            item["metadata"]["creationTimestamp"] = written(last - 90 * DAY)
        found = [
            reasons(site, last + age, promised_backups={"shop/data": 26 * HOUR})
            & {"BackupPromiseBroken", "Overdue"}
            for age in (26 * HOUR, 26 * HOUR + 1, 4 * DAY)
        ]
        assert found[:2] == [set(), {"BackupPromiseBroken"}], written(last)
        assert "Overdue" in found[2], written(last)


def days():
    """A last day, the day of a run, and whether that is later."""
    for moment in moments():
        for later in (-DAY, 0, 1, HOUR, DAY, 366 * DAY):
            last, today = (date.fromisoformat(written(each, "%Y-%m-%d")) for each in (moment, moment + later))
            yield last, today, (moment + later) // DAY > moment // DAY


def test_acceptance_is_valid_through_its_last_day():
    finding = Finding("Node laptop", "NotReady", "it is away", "")
    for last, today, has_ended in days():
        entry = Accepted(object="Node laptop", finding="NotReady", reason="it travels", expires=last)
        assert bool(health.apply_acceptances([finding], [entry], today).open) == has_ended, (last, today)


def test_waiver_is_valid_through_its_last_day():
    for last, today, has_ended in days():
        waiver = Waiver(FileLocation("waivers.toml", 1), "pinned", "Deployment shop/web", "soon", last)
        assert bool(Waivers((waiver,)).problems([waiver], ["pinned"], today)) == has_ended, (last, today)
