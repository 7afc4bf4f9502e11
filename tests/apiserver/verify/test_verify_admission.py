"""`clusterspec verify` after a change to admission control, with a real API server."""

import contextlib

import pytest

from clusterspec.probes.waiting import eventually
from clusterspec.verify.changes import key
from tests.apiserver import site
from tests.apiserver.objects import READY
from tests.apiserver.server import SOON
from tests.apiserver.verify.test_verify_network import Home
from tests.unit.check.websites.shop import Shop
from tests.unit.check.websites.world import World
from tests.unit.probes.servers import Authority

REJECTED_BEFORE = {
    "ResourceQuota full/pods: QuotaExceeded",
    "Deployment strict/app: NextPodRefused",
    "ValidatingWebhookConfiguration policy: NextPodRefused",
}
POD_CREATION = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}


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
        "rules": [POD_CREATION],
    }
    server.request(
        "POST",
        "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
        {"metadata": {"name": "policy"}, "webhooks": [webhook]},
    )


def deny_pods(server, namespace):
    """Create a ValidatingAdmissionPolicy that denies a namespace's pods, and wait until it is enforced."""
    api = "/apis/admissionregistration.k8s.io/v1"
    policy = {
        "matchConstraints": {"resourceRules": [POD_CREATION]},
        "validations": [{"expression": f"request.namespace != '{namespace}'"}],
    }
    binding = {"policyName": "no-pods", "validationActions": ["Deny"]}
    for resource, spec in (("policies", policy), ("policybindings", binding)):
        server.request(
            "POST", f"{api}/validatingadmission{resource}", {"metadata": {"name": "no-pods"}, "spec": spec}
        )

    def read_rejection():
        try:
            server.kubectl("-n", namespace, "run", "probe", "--image=probe", "--dry-run=server")
        except AssertionError as error:
            return str(error)
        return ""

    eventually(
        read_rejection, lambda error: "no-pods" in error, expected="the policy denies pods", timeouts=SOON
    )


@pytest.fixture
def home(empty_apiserver, tmp_path, monkeypatch):
    monkeypatch.setenv(key.KEY_ENV_VAR, "k" * key.MIN_KEY_LENGTH)
    (tmp_path / "plain.toml").write_text(
        '[cluster]\nname = "home"\nprovider = "existing"\nkubeconfig = "admin"\n'
        f'[credentials.admin]\nfile = "{empty_apiserver.kubeconfig}"\n'
    )
    with contextlib.ExitStack() as stack:
        home = Home(empty_apiserver, tmp_path, World(Authority.made(tmp_path, "own"), stack))
        home.push(Shop(), "create the shop")
        create_rejected_workloads(empty_apiserver)
        yield home


def verify_label(home, label):
    home.server.kubectl("label", "namespace/shop", label)
    return home.run("verify", "--network=websites", "--inventory=plain.toml")


def test_only_pods_rejected_because_of_the_new_namespace_label_are_new_problems(home):
    # A check does not dry-run pods, so this baseline has none of the old rejections.
    home.run("check", "--network=websites")
    harmless = verify_label(home, "team=web")
    assert (harmless["verdict"], set(harmless["unrelated"])) == ("green", REJECTED_BEFORE), harmless

    (problem,) = verify_label(home, "policy=on")["problems"]
    assert (problem["object"], problem["reason"]) == (
        "ValidatingWebhookConfiguration policy",
        "NextPodRefused",
    )
    assert "Deployment shop/wiki" in problem["message"]
    assert problem["change"].startswith("Namespace shop")


def test_only_the_pods_that_a_new_policy_denies_are_new_problems(home):
    objects = site.Site("governed")
    objects.workload("app", READY, status={"observedGeneration": 1, "updatedReplicas": 1})
    objects.create(home.server)
    home.run("check", "--network=websites")

    deny_pods(home.server, "governed")
    result = home.run("verify", "--network=websites", "--inventory=plain.toml")
    problems = {f"{problem['object']}: {problem['reason']}" for problem in result["problems"]}
    assert problems == {"Deployment governed/app: NextPodRefused"}, result
    assert set(result["unrelated"]) == REJECTED_BEFORE
