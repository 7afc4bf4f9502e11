"""Change coverage of `clusterspec verify`, with a real API server and websites on loopback.

The tests stand in for Flux, the kubelet and the Job controller.
"""

import contextlib
import json
import threading
import time
from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec.core import suites
from clusterspec.verify.changes import key
from tests.apiserver.objects import condition
from tests.apiserver.site import ago
from tests.apiserver.verify.test_verify_network import Home
from tests.unit.check.websites.shop import AUTH, Shop
from tests.unit.check.websites.world import WIKI, World
from tests.unit.probes.servers import Authority

JOBS = "/apis/batch/v1/namespaces/shop/jobs"
FEATURE = f"""\
@conformance @smoke
Feature: The shop
  @id:wiki-journey
  Scenario: An article can be read
    Given the base URL is "{{extra.site.url}}"
    When the client sends GET to "/article"
    Then the response body contains "Welcome"

  @id:wiki-runs
  Scenario: The pods run
    Then the Deployment "shop/wiki" is available

  @id:other-journey
  Scenario: The other application responds
    When the client sends GET to "https://{AUTH}/"
    Then the response status is 200
"""
HEALTHY = Shop(answers=(("/article", (200, {}, b"Welcome")),))


@pytest.fixture(scope="module")
def cluster(apiserver, tmp_path_factory):
    folder = tmp_path_factory.mktemp("coverage")
    with contextlib.ExitStack() as stack:
        home = Home(apiserver, folder, World(Authority.made(folder, "own"), stack))
        time.sleep(1)  # The API has whole seconds, and the pods must be older than every change.
        yield home


@pytest.fixture
def home(cluster, monkeypatch):
    monkeypatch.setenv(key.KEY_ENV_VAR, "k" * key.MIN_KEY_LENGTH)
    cluster.push(HEALTHY, "restore the shop")
    cluster.run("check", "--network=websites")
    return cluster


def index_coverage(result):
    return {entry["object"]: entry for entry in result["coverage"]["objects"]}


@contextlib.contextmanager
def finish_jobs(server, *conditions, **status):
    """Give every new Job a final status."""
    stop = threading.Event()
    status |= {"startTime": ago(2), "conditions": [condition(name, "True") for name in conditions]}

    def reconcile():
        while not stop.wait(0.5):
            for job in server.request("GET", JOBS)["items"]:
                if not job["status"]:
                    server.set_status(f"{JOBS}/{job['metadata']['name']}", status)

    controller = threading.Thread(target=reconcile)
    controller.start()
    try:
        yield
    finally:
        stop.set()
        controller.join()


def test_anonymous_requests_and_unrestarted_pods_are_coverage_gaps(home):
    callback = "https://{wiki}/callback?"
    home.push(replace(HEALTHY, paths=("/", "/api"), callback=callback, registered=callback), "add an API")
    result = home.verify("--network=websites")
    assert (result["exit_status"], result["coverage"]["summary"]) == (
        2,
        "3 of 3 changed objects were not exercised",
    )
    coverage = index_coverage(result)
    assert coverage["HTTPRoute shop/wiki"]["evidence"] == "answered"
    assert coverage["ConfigMap shop/wiki"]["evidence"] == "not-run"
    assert "rollout restart deployment/wiki" in coverage["ConfigMap shop/wiki"]["next"]


def test_a_changed_cron_job_runs_only_on_request(home):
    server = home.server
    server.kubectl("-n", "shop", "create", "cronjob", "report", "--image=app:1", "--schedule=0 0 29 2 *")
    untested = home.run("verify", "--network=websites", "--require-coverage")
    assert (untested["exit_status"], server.request("GET", JOBS)["items"]) == (2, [])
    assert "--run-cronjobs" in index_coverage(untested)["CronJob shop/report"]["next"]

    with finish_jobs(server, "FailureTarget", "Failed", failed=1):
        (problem,) = home.run("verify", "--network=websites", "--run-cronjobs")["problems"]
    assert (problem["object"], problem["reason"]) == ("CronJob shop/report", "ChangedCronJobFailed")

    server.kubectl("-n", "shop", "set", "image", "cronjob/report", "report=app:2")
    with finish_jobs(server, "SuccessCriteriaMet", "Complete", succeeded=1, completionTime=ago(0)):
        fixed = home.run("verify", "--network=websites", "--run-cronjobs", "--require-coverage")
    assert (fixed["verdict"], fixed["coverage"]["complete"]) == ("green", True), fixed
    assert len(server.request("GET", JOBS)["items"]) == 2


def test_a_pod_security_level_that_rejects_the_next_pod_is_red(home):
    (home.folder / "plain.toml").write_text(
        '[cluster]\nname = "home"\nprovider = "existing"\nkubeconfig = "admin"\n'
        f'[credentials.admin]\nfile = "{home.server.kubeconfig}"\n'
    )
    label = "pod-security.kubernetes.io/enforce"

    def verify_level(level):
        home.server.kubectl("label", "--overwrite", "namespace/shop", f"{label}={level}")
        return home.run("verify", "--network=websites", "--inventory=plain.toml")

    rejected, admitted = verify_level("restricted"), verify_level("baseline")
    (problem,) = rejected["problems"]
    assert (problem["reason"], "Namespace shop" in problem["change"]) == ("NextPodRefused", True)
    rejected_workloads = {problem["object"], *(effect.partition(" (")[0] for effect in problem["effects"])}
    assert rejected_workloads >= {"Deployment shop/auth", "Deployment shop/wiki"}
    assert admitted["verdict"] == "green", admitted


def test_only_the_changed_applications_journey_runs_and_its_failure_names_the_commit(home):
    suite = home.folder / "suite"
    (suite / "features").mkdir(parents=True)
    (suite / "conftest.py").write_text(f'pytest_plugins = ["{suites.PLUGIN}"]\n')
    (suite / "features/shop.feature").write_text(FEATURE)
    (suite / "inventory.toml").write_text(
        f'[cluster]\nname = "home"\nprovider = "existing"\nkubeconfig = "admin"\nca_file = "{home.authority.file}"\n'
        f'[credentials.admin]\nfile = "{home.server.kubeconfig}"\n[extra.site]\nurl = "https://{WIKI}"\n'
    )
    options = "--network=websites", "--inventory=suite/inventory.toml", "--profile=smoke"
    home.push(replace(HEALTHY, paths=("/", "/api")), "add an API")
    home.server.kubectl("-n", "shop", "label", "deployment/wiki", "team=docs")
    result = home.verify(*options, "--require-coverage", "--accept-changes")
    assert result["verdict"] == "green", result
    assert [entry["scenarios"] for entry in result["coverage"]["objects"]] == [["wiki-journey"]] * 2
    results = json.loads(Path(result["report"]).with_name("run.json").read_text())
    contacted = {scenario["id"]: scenario["contacted"] for scenario in results["scenarios"]}
    assert (contacted["wiki-runs"], "other-journey" in contacted) == ([], False)

    broken = Shop(("/", "/api", "/v2"), answers=(("/article", (200, {}, b"Empty")),))
    commit = home.push(broken, "add a second API")
    home.push(broken, "another change", level="debug")
    (problem,) = home.verify(*options)["problems"]
    assert problem["commit"] == commit, problem
    assert "HTTPRoute shop/wiki" in problem["change"]
