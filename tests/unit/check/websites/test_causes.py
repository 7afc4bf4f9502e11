"""A website's failure names its true cause, with advice that fits."""

from clusterspec.check.websites import checking, promises, sign_in
from clusterspec.check.websites.survey import WebsiteSurvey
from clusterspec.cli.results import check_result
from clusterspec.reports.evaluation.digest import DigestEntry, build_digest
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record.model import Cause, Run
from tests.unit.check.websites.routes import ingress, item, snapshot
from tests.unit.check.websites.world import WIKI, backend, wiki


def test_a_secret_with_two_writers_is_the_only_cause_of_a_wrong_certificate(world):
    world.proxy(wiki, names=("copy.example.org",))
    ready = {"conditions": [{"type": "Ready", "status": "True"}]}
    certificates = (
        item(
            "cert-manager.io/v1",
            "Certificate",
            f"shop/{name}",
            status=ready,
            secretName="tls",
            dnsNames=[f"{name}.example.org"],
        )
        for name in ("wiki", "copy")
    )
    objects = snapshot(ingress(tls=[{"hosts": [WIKI], "secretName": "tls"}]), *backend(), *certificates)
    scenarios = [*checking.check_websites(WebsiteSurvey(objects, world.visitor()), ())]
    run = check_result.evaluate_snapshot(
        objects, (), Run("20260101T000000Z-0000", "home", "", "2026-01-01T00:00:00Z"), scenarios
    )
    causes = [entry.cause for entry in build_digest(run, evaluate_run(run)).problems]
    assert [(cause.reason, cause.affects, cause.latent) for cause in causes] == [
        ("WrittenTwice", (WIKI,), False)
    ]
    assert "cmctl renew" in causes[0].remediation


def test_advice_for_a_missing_dns_record_names_external_dns(world):
    world.workstation.names.clear()
    (finding,) = world.outcome(
        promises.HOSTS_RESOLVE, ingress(), *backend(), *backend("external-dns")
    ).findings
    assert "filters and log of Deployment shop/external-dns" in finding.remediation


def test_a_login_failure_is_described_as_a_sign_in_outage_and_not_as_a_down_host():
    cause = Cause("Client wiki", sign_in.LOGIN_REJECTED.reason, affects=(WIKI,))
    assert DigestEntry(cause, ()).outage == f"nobody can sign in to {WIKI}"
