"""What depends on the products is no failure of a cluster, and no reason to call it healthy either."""

import re
from ipaddress import IPv4Network
from types import SimpleNamespace

import pytest

from clusterspec.core import paths
from clusterspec.journeys.shared.rate_limits import retry_rate_limited
from clusterspec.probes.nameservers import dns, resolvers
from clusterspec.probes.nodes import talos
from clusterspec.probes.oidc.relying_party import Refusal, SignedIn, build_admin_error
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.pki.testssl import Report, Result
from clusterspec.probes.products.matrix.api import retry_after
from clusterspec.steps.certificates.tls import Scan, findings_are_known
from clusterspec.steps.nodes.nodes import has_only_resolvers_in
from clusterspec.target.inventory import timeouts
from tests.unit.probes.blinding.outcomes import END

LIMITED = Refusal(429, "", retry_after=retry_after({"errcode": "M_LIMIT_EXCEEDED", "retry_after_ms": 332000}))


def test_no_feature_hardcodes_a_wait_timeout():
    features = paths.FEATURES.rglob("*.feature")
    bound = re.compile(r"^ *(?:Then|And) within \d+ (?:seconds|minutes).*", re.MULTILINE)
    assert [line for file in features for line in bound.findall(file.read_text())] == []


def test_dns_record_timeout_covers_the_ingress_controller_and_external_dns_intervals():
    assert timeouts.DEFAULT_TIMEOUTS["record_written"].within > 60 + 60


def test_rate_limited_login_is_retried_after_waiting():
    holds, answers = [], iter([LIMITED, SignedIn("anna")])

    def eventually(*_, timeouts, **__):
        holds.append(timeouts.hold)

    assert retry_rate_limited(LIMITED, lambda: next(answers), eventually) == SignedIn("anna")
    assert holds == [333, 333]
    refused = Refusal(403, "", retry_after=retry_after({"errcode": "M_FORBIDDEN"}))
    assert retry_rate_limited(refused, pytest.fail, pytest.fail) == refused
    with pytest.raises(CannotObserve, match="a rate limit refuses it"):
        retry_rate_limited(LIMITED, lambda: LIMITED, eventually)


@pytest.mark.parametrize("left", [0.0, 0.1, 0.5, 0.9, 1.1, 1.5, 1.9])
def test_two_consecutive_logins_succeed_whatever_rate_limit_budget_remains(left):
    """Synapse admits one login more every 333 s, and tells only the time until the next one."""
    bucket, holds = [left], []

    def eventually(*_, timeouts, **__):
        holds.append(timeouts.hold)
        bucket[0] += timeouts.hold / 333

    def twice():
        for _ in range(2):
            if bucket[0] < 1:
                return Refusal(429, "", retry_after=(1 - bucket[0]) * 333)
            bucket[0] -= 1
        return SignedIn("anna")

    assert retry_rate_limited(twice(), twice, eventually, logins=2) == SignedIn("anna")
    assert len(holds) <= 2


def test_admin_error_blames_the_credential_on_401_but_not_on_502():
    here = SimpleNamespace(name="here")
    assert (
        "credential is refused" in build_admin_error("an account", here, SimpleNamespace(status=401)).because
    )
    assert "credential" not in build_admin_error("an account", here, SimpleNamespace(status=502)).because


def test_known_testssl_finding_is_optional_and_an_unknown_one_fails():
    def judge(*checks):
        report = Report(tuple(Result(check, "HIGH", "") for check in checks))
        findings_are_known(Scan(None, report), "MEDIUM", [["finding", "because"], ["cert_revocation", ""]])

    judge()
    judge("cert_revocation")
    with pytest.raises(AssertionError):
        judge("heartbleed")


def machine(**outputs):
    """Its commands print the output whose name is in their last word."""

    def run(argv, **_):
        found = [text for word, text in outputs.items() if word in argv[-1]]
        last_line = f"\n{END} {int(not found)}\n" if END in " ".join(argv) else ""
        return SimpleNamespace(returncode=int(not found), stdout="".join(found) + last_line, stderr="")

    return SimpleNamespace(name="node", run=run)


@pytest.mark.parametrize(("behind", "inside"), [("10.96.0.10", True), ("1.1.1.1", False)])
def test_upstream_resolvers_behind_a_node_dns_cache_are_checked(monkeypatch, behind, inside):
    monkeypatch.setattr(dns, "query", lambda *_, **__: None)
    own, stub = (IPv4Network("10.96.0.0/12"),), "nameserver 127.0.0.53\n"
    upstream = talos.dns_servers(machine(json=f'{{"spec": {{"dnsServers": ["{behind}"]}}}}'), "node", None)
    assert has_only_resolvers_in(own, "node", resolvers.resolvers(machine(etc=stub), "a", upstream)) is inside
    resolved = machine(etc=stub, systemd=f"nameserver {behind}\n")
    assert has_only_resolvers_in(own, "node", resolvers.resolvers(resolved, "a")) is inside
    with pytest.raises(CannotObserve, match=r"upstream servers of 127\.0\.0\.53"):
        has_only_resolvers_in(own, "node", resolvers.resolvers(machine(etc=stub), "a"))
