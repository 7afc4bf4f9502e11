"""`clusterspec verify` of commits that leave every pod Ready, with a real API server and websites on loopback.

The test stands in for Flux: it applies each commit, and writes the status.
"""

import contextlib
import json
import os
import time
from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec.core import suites
from tests import warm
from tests.apiserver import site
from tests.apiserver.objects import READY, condition, define, k3s_node
from tests.architecture.code import ROOT
from tests.unit.check.websites.routes import gateway, listener, route, rule
from tests.unit.check.websites.shop import AUTH, Shop
from tests.unit.check.websites.world import World
from tests.unit.probes.servers import Authority
from tests.unit.verify.story import APPLIED_BY, Repository

GATEWAYS, FLUX = "gateway.networking.k8s.io", "toolkit.fluxcd.io"
PLACES = {
    "ConfigMap": "/api/v1/namespaces/shop/configmaps",
    "HTTPRoute": f"/apis/{GATEWAYS}/v1/namespaces/shop/httproutes",
}


class Home:
    """The cluster, its repository, and what its proxy serves."""

    def __init__(self, server, folder, world):
        self.server, self.folder, self.authority, self.shop = server, folder, world.authority, Shop()
        world.proxy(lambda request: self.shop(request), "127.0.0.1")  # noqa: PLW0108 - commits replace it
        self.port = world.workstation.ports["127.0.0.1", 443]
        (folder / "git").mkdir()
        self.repository = Repository(folder / "git")
        self._pushed_at = 0.0
        k3s_node(server)
        site.define(server, "HTTPRoute")
        schema = server.request(
            "GET", f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/httproutes.{GATEWAYS}"
        )
        server.request(
            "POST",
            "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
            {
                "metadata": {
                    "name": f"gateways.{GATEWAYS}",
                    "annotations": schema["metadata"]["annotations"],
                },
                "spec": {**schema["spec"], "names": {"kind": "Gateway", "plural": "gateways"}},
            },
        )
        define(server, f"source.{FLUX}", "v1", "GitRepository", "gitrepositories")
        define(server, f"kustomize.{FLUX}", "v1", "Kustomization")
        own = site.Site("shop")
        for name in ("wiki", "auth"):
            settings = {"envFrom": [{"configMapRef": {"name": name}}]}
            own.workload(name, READY, app=settings, status={"observedGeneration": 1, "updatedReplicas": 1})
            own.service(name)
        own.create(server)
        site.Site("network").create(server)
        edge = gateway("edge", listener(port=self.port), addresses=["127.0.0.1"])
        self._apply(f"/apis/{GATEWAYS}/v1/namespaces/network/gateways", edge)

    def _apply(self, collection, item):
        item["metadata"].pop("creationTimestamp", None)
        path = f"{collection}/{item['metadata']['name']}?fieldManager=kustomize-controller&force=true"
        return self.server.request("PATCH", path, item, content_type="application/apply-patch+yaml")

    def push(self, shop, title, **others):
        """Commit the manifests of a shop, and apply them. others: settings of an object that is on no path."""
        self.shop = shop
        rules = (
            rule(path.lstrip("="), how="Exact" if path[0] == "=" else "PathPrefix") for path in shop.paths
        )
        settings = {
            "wiki": {"url": shop.callback},
            "auth": {"uri": shop.registered},
            "other": {"a": "b", **others},
        }
        items = [
            route("wiki", *rules),
            route("auth", rule(service="auth"), hosts=(AUTH,)),
            *(
                {
                    "apiVersion": "v1",
                    "kind": "ConfigMap",
                    "metadata": {"name": name, "namespace": "shop"},
                    "data": data,
                }
                for name, data in settings.items()
            ),
        ]
        files = {f"apps/{item['kind']}-{item['metadata']['name']}.yaml": json.dumps(item) for item in items}
        commit = self.repository.commit(files, title)
        # Without a key, only the write time shows that a hidden value has changed, and the API has whole seconds.
        time.sleep(max(0, int(self._pushed_at) + 1 - time.time()))
        for item in items:
            item["metadata"]["labels"] = APPLIED_BY
            self._apply(PLACES[item["kind"]], item)
        self._pushed_at = time.time()
        revision, ready = f"main@sha1:{commit}", {"conditions": [condition("Ready", "True")]}
        source = {"url": "ssh://git/x", "ref": {"branch": "main"}}
        self._of_flux(
            "source",
            "GitRepository",
            "gitrepositories",
            "git",
            source,
            {"artifact": {"revision": revision}, **ready},
        )
        applier = {"sourceRef": {"kind": "GitRepository", "name": "git"}, "path": "apps"}
        applied = {"lastAppliedRevision": revision, "lastAttemptedRevision": revision, **ready}
        self._of_flux("kustomize", "Kustomization", "kustomizations", "apps", applier, applied)
        return commit

    def _of_flux(self, group, kind, plural, name, spec, status):
        version = f"{group}.{FLUX}/v1"
        item = {
            "apiVersion": version,
            "kind": kind,
            "metadata": {"name": name},
            "spec": spec,
            "status": status,
        }
        collection = f"/apis/{version}/namespaces/shop/{plural}"
        # Without a subresource for it, a change of the status makes a new generation too.
        status["observedGeneration"] = self._apply(collection, item)["metadata"]["generation"] + 1
        self._apply(collection, item)

    def run(self, *words):
        options = [f"--kubeconfig={self.server.kubeconfig}", f"--ca-file={self.authority.file}", "--short"]
        environment = {**os.environ, "PYTHONPATH": str(ROOT)}
        done = warm.run(
            ["tests.apiserver.on_loopback", self.server.url.rpartition(":")[2], self.port, *words, *options],
            cwd=self.folder,
            env=environment,
        )
        assert done.stdout, done.stderr
        answer = {**json.loads(done.stdout), "progress": done.stderr}
        assert "error" not in answer, answer
        return answer

    def verify(self, *options):
        return self.run("verify", "--revision=HEAD", "--repository=git", "--timeout=3m", *options)


@pytest.fixture(scope="module")
def cluster(apiserver, tmp_path_factory):
    folder = tmp_path_factory.mktemp("home")
    with contextlib.ExitStack() as stack:
        yield Home(apiserver, folder, World(Authority.made(folder, "own"), stack))


@pytest.fixture
def home(cluster):
    cluster.push(Shop(("/", "/api")), "as it should be")
    checked = cluster.run("check", "--network=websites")
    assert checked["verdict"] == "green", checked
    return cluster


def test_a_rejected_login_is_attributed_to_the_changed_object_and_its_commit(home):
    wrong = replace(home.shop, callback="http://{wiki}/callback")
    commit = home.push(wrong, "set the URL")
    home.push(wrong, "another change", level="debug")
    answer = home.verify("--network=websites")
    (problem,) = answer["problems"]
    assert (problem["object"], problem["reason"], problem["commit"]) == (
        "ConfigMap shop/wiki",
        "LoginRejected",
        commit,
    )
    assert problem["next"].startswith("Correct or revert the change to ConfigMap shop/wiki.")


def test_website_failure_caused_by_an_object_outside_its_path_is_attributed_to_the_commit(home):
    commit = home.push(
        replace(home.shop, answers=(("/api", (404, {}, b"")),)), "tune the proxy", level="debug"
    )
    (problem,) = home.verify("--network=websites")["problems"]
    assert (problem["reason"], problem["commit"]) == ("NoLongerServed", commit)
    assert "ConfigMap shop/other" in problem["change"]


def test_a_deliberately_removed_path_is_only_a_warning_in_a_full_network_check(home):
    home.push(Shop(answers=(("/api", (404, {}, b"")),)), "retire the API")
    answer = home.verify("--network")
    assert answer["verdict"] == "green", answer
    assert [warning["reason"] for warning in answer["warnings"]] == ["Unpublished"]
    assert " objects, 2 hosts, 1 login and " in answer["observed"]
    results = json.loads(Path(answer["report"]).with_name("results.json").read_text())
    passed = {scenario["id"] for scenario in results["scenarios"] if scenario["verdict"] == "pass"}
    assert passed >= {"hosts-answer", "logins-lead-back", "still-served", "logins-reach-provider"}


def test_with_an_inventory_the_first_new_problem_ends_the_run(home):
    step = 'Then the Deployment "shop/wiki" is available with at least 2 pods'
    written = [f"  @id:two-{number}\n  Scenario: Two pods, {number}\n    {step}\n" for number in range(8)]
    suite = home.folder / "suite"
    (suite / "features").mkdir(parents=True)
    (suite / "conftest.py").write_text(f'pytest_plugins = ["{suites.PLUGIN}"]\n')
    (suite / "features/shop.feature").write_text(
        f"@conformance @smoke\nFeature: The shop\n{''.join(written)}"
    )
    (suite / "inventory.toml").write_text(
        '[cluster]\nname = "home"\nprovider = "existing"\nkubeconfig = "admin"\n'
        f'[credentials.admin]\nfile = "{home.server.kubeconfig}"\n[timeouts.workload]\nwithin = "1s"\n'
    )
    commit = home.push(Shop(("/", "/api"), *["https://{wiki}/callback?"] * 2), "set the URL")
    answer = home.verify("--network=websites", "--inventory=suite/inventory.toml", "--profile=smoke")
    assert (answer["verdict"], answer["problems"][0]["commit"]) == ("red", commit)
    early = answer["progress"].partition("a new problem: ")[2].partition("cleaning up")
    assert (answer["problems"][0]["reason"] in early[0], early[1]) == (True, "cleaning up")
    assert "git revert" not in answer["progress"]
    assert answer["undecided"] == []
    assert "the run stopped at a new problem" in answer["not_judged"][0]
