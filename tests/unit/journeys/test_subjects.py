"""A step that asks about many objects blames the one that is wrong."""

from types import SimpleNamespace

import pytest

from clusterspec.core.findings.blame import get_attached_finding
from clusterspec.probes import waiting
from clusterspec.probes.cluster import storage
from clusterspec.probes.cluster.storage import Claim, Deployment
from clusterspec.probes.gitops.ownership import Held, Holdings
from clusterspec.probes.pki.cert_manager import Issuer
from clusterspec.probes.secret_stores import literals
from clusterspec.steps.certificates import issuance
from clusterspec.steps.gitops import ownership
from clusterspec.steps.secrets import no_literals
from clusterspec.steps.storage import volumes


def record(_what, value):
    return value


def blame(step, *arguments):
    with pytest.raises(AssertionError) as failure:
        step(*arguments)
    finding = get_attached_finding(failure.value)
    assert finding.remediation
    return finding.object.kind, finding.object.namespace, finding.object.name, finding.reason


def test_an_assertion_blames_the_first_wrong_object():
    right, wrong = (
        Deployment("shop", name, 1, how, ()) for name, how in (("db", "Recreate"), ("wiki", "RollingUpdate"))
    )
    assert blame(volumes.deployments_are_recreated, (right, wrong)) == (
        "Deployment",
        "shop",
        "wiki",
        "StrategyNotRecreate",
    )
    volumes.deployments_are_recreated((right,))


def test_a_wait_blames_the_object_of_its_last_observation(monkeypatch):
    claim = Claim("shop", "data", "Pending", ("ReadWriteOnce",), "local", "")
    monkeypatch.setattr(storage, "list_pvcs", lambda *_, **__: (claim,))
    monkeypatch.setattr(storage, "find_unbound_pvcs", lambda *_: (claim,))

    def eventually(observe, until, *, expected, **_):
        return waiting.eventually(observe, until, expected=expected, timeouts=waiting.Timeouts(0.01, 0.01))

    found = blame(volumes.claims_are_bound, None, eventually, record, record)
    assert found == ("PersistentVolumeClaim", "shop", "data", "ClaimPending")


@pytest.mark.parametrize(("namespace", "kind"), [("", "ClusterIssuer"), ("shop", "Issuer")])
def test_unready_issuer_is_blamed_as_issuer_or_cluster_issuer(monkeypatch, namespace, kind):
    issuer = Issuer("acme", ready=False, reason="", directory="", solvers=(), namespace=namespace)
    monkeypatch.setattr(issuance.cert_manager, "list_issuers", lambda _api: (issuer,))
    assert blame(issuance.issuers_are_ready, None, record) == (kind, namespace, "acme", "IssuerNotReady")


def test_object_that_is_not_in_git_is_blamed_without_its_api_group():
    flux = SimpleNamespace(beside_git=lambda: Holdings(9, (Held("Deployment.apps shop/wiki"),)))
    assert blame(ownership.nothing_is_unowned, flux, record) == ("Deployment", "shop", "wiki", "NotInGit")


def test_plain_text_secret_is_blamed_on_the_object_that_holds_it(monkeypatch):
    found = literals.Search(1, 1, (literals.Literal("ConfigMap shop/wiki: data.url", "password of shop/db"),))
    monkeypatch.setattr(literals, "find_secret_values", lambda _api: found)
    assert blame(no_literals.no_secret_value_elsewhere, None, record) == (
        "ConfigMap",
        "shop",
        "wiki",
        "SecretInPlainText",
    )
