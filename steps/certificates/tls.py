"""Steps that scan a website with testssl.sh for TLS weaknesses, and cross-check clusterspec's own TLS probe.

Both connect from the internet to the VPS.
"""

from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from pytest_bdd import parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import describe_mismatch, format_value
from clusterspec.journeys.rules.certificates import TESTSSL_DISAGREES, TLS_WEAKNESS
from clusterspec.journeys.shared.certificates import collect_handshakes
from clusterspec.journeys.shared.node_addresses import RequireProgram
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.shared.websites import Websites
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import testssl
from clusterspec.probes.pki.testssl import Report
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Acme, Inventory

scenarios("certificates/tls.feature")

_NO_EXPIRY = datetime.max.replace(tzinfo=UTC)
_IGNORED_CHECKS = {"BREACH", "cert_expirationStatus"}
"""Ignored checks: compression is up to the website, and the inventory has its own expiry limit."""
_COMPARED_CHECKS = ("cert_fingerprintSHA256", "cert_subjectAltName", "cert_chain_of_trust", "TLS1_3")


@dataclass(frozen=True, slots=True)
class Scan:
    """The results for one website: clusterspec's own TLS `handshake`, and the `report` of testssl.sh."""

    handshake: Handshake | NetworkFailure
    report: Report
    host: str = ""


@when("testssl.sh scans the website whose certificate expires first", target_fixture="scan")
def scan_with_testssl(
    internet: Vantage,
    inventory: Inventory,
    websites: Websites,
    acme: Acme,
    record: Recorder,
    having: RequireProgram,
) -> Scan:
    host, handshake = _find_first_to_expire(internet, inventory, websites, acme.chosen.roots)
    report = testssl.scan(having(internet, "testssl"), host, inventory.address_of("vps"), acme.chosen.roots)
    return Scan(
        record(f"{host} in our own probe", handshake, internet),
        record(f"{host} in testssl.sh", report, internet),
        host,
    )


def _find_first_to_expire(
    internet: Vantage, inventory: Inventory, websites: Websites, roots: Path | None
) -> tuple[str, Handshake | NetworkFailure]:
    """Return the website whose certificate expires first, and its handshake; one without a certificate comes last."""
    handshakes = collect_handshakes(internet, inventory.address_of("vps"), websites.hosts, roots)
    host = min(handshakes, key=lambda host: (getattr(handshakes[host], "not_after", _NO_EXPIRY), host))
    return host, handshakes[host]


@then("the scan reports the same certificate as clusterspec's TLS probe")
def reports_agree(scan: Scan) -> None:
    with blaming(TESTSSL_DISAGREES, subjects.host_ref(scan.host)):
        probe_results = _convert_to_testssl(scan.handshake)
        expected = {check: sorted(scan.report.of(check).split()) for check in _COMPARED_CHECKS}
        assert probe_results == expected, describe_mismatch(
            "clusterspec's TLS results differ from the testssl.sh results", probe_results, expected
        )


def _convert_to_testssl(handshake: object) -> dict[str, list[str]]:
    """Convert a handshake to testssl.sh's wording, sorted because a certificate's SANs have no order."""
    if not isinstance(handshake, Handshake):
        return {"our own probe": [str(handshake)]}
    trusted = "passed." if handshake.verified else "failed"
    version = "offered with final" if handshake.version == "TLSv1.3" else "not offered"
    check_values = (handshake.fingerprints[0].upper(), " ".join(handshake.sans), trusted, version)
    return {check: sorted(words.split()) for check, words in zip(_COMPARED_CHECKS, check_values, strict=True)}


@then(parsers.parse("it reports no findings of severity {severity:w} or above, except these:"))
def findings_are_known(scan: Scan, severity: str, datatable: list[list[str]]) -> None:
    allowed_checks = _IGNORED_CHECKS | {finding for finding, _why in datatable[1:]}
    with blaming(TLS_WEAKNESS, subjects.host_ref(scan.host)):
        weaknesses = [
            str(finding)
            for finding in scan.report.of_severity(severity)
            if finding.check not in allowed_checks
        ]
        assert weaknesses == [], f"testssl.sh reports weaknesses: {format_value(weaknesses)}"
