"""Steps that check that the Sealed Secrets key pair is strong and its certificate is valid."""

from datetime import UTC, datetime, timedelta

from pytest_bdd import parsers, scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.secrets import SEALING_KEY_UNFIT
from clusterspec.journeys.shared.record import Recorder
from clusterspec.probes.pki.certificates import Pair

scenarios("secrets/sealing_key.feature")

_CERTIFICATE = Ref("Credential", "", "sealing_certificate")


@then(parsers.parse("the sealing certificate has a {bits:d}-bit RSA key that matches the private key"))
def key_is_strong(sealing_pair_before: Pair, record: Recorder, bits: int) -> None:
    pair = record("the sealing key pair", sealing_pair_before)
    with blaming(SEALING_KEY_UNFIT, _CERTIFICATE):
        assert (pair.certificate.key, pair.whole) == (f"RSA {bits}", True), (
            f"the sealing certificate's key is {pair.certificate.key} and "
            f"{'matches' if pair.whole else 'does not match'} the private key; expected a matching RSA "
            f"{bits} key"
        )


@then(parsers.parse("the sealing certificate is valid for the next {days:d} days"))
def certificate_is_valid(sealing_pair_before: Pair, record: Recorder, days: int) -> None:
    certificate = record("the sealing certificate", sealing_pair_before.certificate)
    with blaming(SEALING_KEY_UNFIT, _CERTIFICATE):
        assert certificate.not_before <= datetime.now(UTC), (
            f"the sealing certificate is not valid before {certificate.not_before}"
        )
        assert certificate.not_after >= datetime.now(UTC) + timedelta(days=days), (
            f"the sealing certificate expires at {certificate.not_after}, in less than {days} days"
        )
