"""Known issues name the right object, also from redacted evidence."""

from types import SimpleNamespace

import pytest

from clusterspec.check.diagnosis import facts
from clusterspec.check.diagnosis.chapters import certificates, control_plane_issues, ingress, ingress_issues
from clusterspec.check.diagnosis.known_issue import Evidence
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.probes.cluster import access
from clusterspec.probes.pki.cert_manager import CertificateResource
from clusterspec.probes.web.ingresses import Ingress
from clusterspec.probes.web.sessions import Announced

ISSUES = {each.slug: each for each in ingress_issues.KNOWN_ISSUES}
INGRESSES = (Ingress("git", "web", ("git.example",)), Ingress("shop", "web", ("shop.example",)))


def test_the_upload_limit_issue_names_the_ingress_of_the_refusing_host():
    observed = facts.encode({"git.example": Announced(413), "shop.example": Announced(100)})
    evidence = Evidence(None, (observed,), {ingress.Observations: ingress.Observations((), INGRESSES, ())})
    assert [each.object for each in ISSUES["upload-limit"].findings(evidence, {})] == ["Ingress git/web"]


@pytest.mark.parametrize("ready", [False, True])
def test_a_tls_secret_is_not_reported_as_missing_while_its_certificate_is_pending(ready):
    made = CertificateResource("shop", "web", "[redacted: value]", ("shop.example",), "Issuer/own", ready)
    snapshots = {
        ingress.Observations: ingress.Observations((), INGRESSES, (), {"shop.example": "shop/tls"}),
        certificates.Observations: SimpleNamespace(certificates=(made,)),
    }
    assert ISSUES["tls-secret-missing"].matches(Evidence(None, (), snapshots)) == ready


def test_a_permanent_bootstrap_token_is_reported_on_its_secret():
    token = access._parse_token({"metadata": {"name": "bootstrap-token-abcdef"}})
    (issue,) = (
        each for each in control_plane_issues.KNOWN_ISSUES if each.slug == "bootstrap-token-permanent"
    )
    (found,) = issue.findings(Evidence(None, (Redactor().data(facts.encode(token)),)), {})
    assert found.object == "Secret kube-system/bootstrap-token-abcdef"
