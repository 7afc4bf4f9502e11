"""Causes as typed values, and the names that traced ones get."""

import pytest

from clusterspec.check.diagnosis import request_rules, traced_issues
from clusterspec.check.diagnosis.signatures import SIGNATURES
from clusterspec.check.health import Ref
from clusterspec.reports.record.causes import cause_to_finding, finding_to_cause
from clusterspec.reports.record.model import Cause, Hop


@pytest.mark.parametrize(
    "name",
    [
        "Resolver",
        "Node a",
        "Deployment a/b",
        "Certificate of a/b",
        "Network 10.0.0.0/8",
        "File a/b/c.yaml",
        "A /b",
        "",
    ],
)
@pytest.mark.parametrize("detail", ["", "0 ready", "2 ready; OOMKilled", "HTTP 503; 0 ready"])
def test_a_cause_round_trips_through_a_finding(name, detail):
    cause = Cause(
        name, "Why", "so", "Do.", ("seen",), path=(Hop(name, "ok", detail),), latent=True, since="then"
    )
    assert finding_to_cause(cause_to_finding(cause)) == cause


def test_a_stored_cause_converts_to_a_finding_with_its_object_and_rule():
    read = cause_to_finding(Cause("Service shop/web", "ErrorAnswer"))
    assert (read.object, read.rule, read.shallow) == (
        Ref("Service", "shop", "web"),
        request_rules.ERROR_ANSWER,
        True,
    )


def test_every_signature_has_a_known_issue():
    assert {sign.slug for sign in SIGNATURES} <= {issue.slug for issue in traced_issues.load_issues()}


@pytest.mark.parametrize(
    ("cause", "slug"),
    [
        (
            Cause("Node a", "NotReady", path=(Hop("Deployment dns/coredns", "affected", "0 ready"),)),
            "coredns-down",
        ),
        (Cause("Node a", "NotReady", path=(Hop("Deployment dns/coredns", "affected", "10 ready"),)), ""),
        (Cause("Secret gitea/db", "KeyNotFound"), "gitea-crashloop-10h"),
        (Cause("Secret shop/db", "KeyNotFound"), "workload-lacks-configuration"),
        (Cause("Secret shop/db", "KeyNotFound", suspect=True), ""),
        (
            Cause("GitRepository a/b", "GitOperationFailed", "knownhosts: key mismatch"),
            "git-host-key-changed",
        ),
        (Cause("Deployment a/b", "ErrorLogged", "knownhosts: key mismatch"), ""),
        (
            Cause("Node a", "NotReady", path=(Hop("APIService v1.a", "affected", "Gone"),)),
            "aggregated-api-dead",
        ),
        (
            Cause(
                "Node a", "NotReady", path=(Hop("Deployment a/b", "affected", "0 ready; CrashLoopBackOff"),)
            ),
            "",
        ),
    ],
)
def test_a_traced_cause_gets_the_slug_of_its_signature(cause, slug):
    assert traced_issues.attach_slug(cause).slug == slug
