"""`clusterspec verify` after a change to admission control, with a real API server."""

import contextlib

import pytest

from clusterspec.changes import key
from tests.apiserver import site
from tests.apiserver.objects import READY
from tests.apiserver.test_verify_network import Home
from tests.unit.probes.servers import Authority
from tests.unit.websites.shop import Shop
from tests.unit.websites.world import World

REJECTED_BEFORE = {
    "ResourceQuota full/pods: QuotaExceeded",
    "Deployment strict/app: NextPodRefused",
    "ValidatingWebhookConfiguration policy: NextPodRefused",
}


def create_rejected_workloads(server):
    """Create running workloads whose next pods a quota, Pod Security and a webhook reject."""
    for namespace in ("full", "strict", "guarded"):
        objects = site.Site(namespace)
        objects.workload("app", READY, status={"observedGeneration": 1, "updatedReplicas": 1})
        objects.create(server)
    server.kubectl("-n", "full", "create", "quota", "pods", "--hard=pods=1")
    server.set_status(
        "/api/v1/namespaces/full/resourcequotas/pods", {"hard": {"pods": "1"}, "used": {"pods": "1"}}
    )
    server.kubectl("label", "namespace/strict", "pod-security.kubernetes.io/enforce=restricted")
    server.kubectl("label", "namespace/guarded", "policy=on")
    webhook = {
        "name": "policy.example.org",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "clientConfig": {"url": "https://127.0.0.1:1/"},
        "namespaceSelector": {"matchLabels": {"policy": "on"}},
        "rules": [
            {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}
        ],
    }
    server.request(
        "POST",
        "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
        {"metadata": {"name": "policy"}, "webhooks": [webhook]},
    )


@pytest.fixture
def home(apiserver, tmp_path, monkeypatch):
    monkeypatch.setenv(key.KEY_ENV_VAR, "k" * key.MIN_KEY_LENGTH)
    (tmp_path / "plain.toml").write_text(
        '[cluster]\nname = "home"\nprovider = "existing"\nkubeconfig = "admin"\n'
        f'[credentials.admin]\nfile = "{apiserver.kubeconfig}"\n'
    )
    with contextlib.ExitStack() as stack:
        home = Home(apiserver, tmp_path, World(Authority.made(tmp_path, "own"), stack))
        home.push(Shop(), "create the shop")
        create_rejected_workloads(apiserver)
        yield home


def test_only_the_pods_that_a_label_makes_the_api_server_reject_are_new_problems(home):
    def verify_label(label):
        home.server.kubectl("label", "namespace/shop", label)
        return home.run("verify", "--network=websites", "--inventory=plain.toml")

    # A check does not dry-run pods, so this baseline has none of the old rejections.
    home.run("check", "--network=websites")
    harmless = verify_label("team=web")
    assert (harmless["verdict"], set(harmless["unrelated"])) == ("green", REJECTED_BEFORE), harmless

    (problem,) = verify_label("policy=on")["problems"]
    assert (problem["object"], problem["reason"]) == (
        "ValidatingWebhookConfiguration policy",
        "NextPodRefused",
    )
    assert "Deployment shop/wiki" in problem["message"]
    assert problem["change"].startswith("Namespace shop")
