"""The evidence that `verify` reports for a changed object, and the scenarios that it must not leave out."""

import copy
from types import SimpleNamespace

import pytest

from clusterspec.check import health
from clusterspec.check.tracing import failed_step
from clusterspec.check.websites.served import Served
from clusterspec.probes import contacts
from clusterspec.reports.record.model import Run, Scenario, Step, Verdict
from clusterspec.runner.collection import change_selection
from clusterspec.verify import changes
from clusterspec.verify.memory.earlier import BaselineRun
from clusterspec.verify.scenario_dependencies import ScenarioDependencies
from clusterspec.verify.verdicts.comparison import Comparison
from clusterspec.verify.verdicts.coverage_analysis import measure_coverage
from tests.apiserver.objects import READY, condition
from tests.apiserver.site import Site
from tests.unit.verify.changes.objects import EARLIER, KEY, container, write

LATER = "2030-01-02T12:00:05Z"
HOST = "Host shop.example.org"


def make_site():
    site = Site("shop")
    site.web(
        copy.deepcopy(READY),
        app={
            "envFrom": [{"configMapRef": {"name": "web"}}],
            "volumeMounts": [{"name": "data", "mountPath": "/d"}],
        },
        status={"updatedReplicas": 1},
        volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
        securityContext={"runAsUser": 1000, "runAsGroup": 1000},
    )
    site.add("ConfigMap", "web", data={"mode": "a"})
    site.add("PersistentVolumeClaim", "data", spec={"accessModes": ["ReadWriteOnce"]})
    job = {"template": {"spec": copy.deepcopy(site.item("Pod")["spec"])}}
    site.add("CronJob", "backup", spec={"schedule": "0 3 * * *", "jobTemplate": {"spec": job}})
    for item in site.items:
        write(item, at=EARLIER)["metadata"]["creationTimestamp"] = EARLIER
    return site


def make_scenario(verdict=Verdict.PASS, text="it works", **fields):
    return Scenario("journey", "Own", "A test", verdict, steps=(Step("Then", text),), **fields)


def make_page_check(state):
    observation = Served("shop.example.org", "/", "page", state).observation()
    return Scenario(
        "still-served", "", "", Verdict.PASS, steps=(Step("Then", "", observations=(observation,)),)
    )


def compare(site, original=None):
    before = changes.build_from_objects((original or make_site()).items, KEY)
    return Comparison(
        BaselineRun(Run("1", "home", "", EARLIER), before), changes.build_from_objects(site.items, KEY)
    )


def measure_levels(site, *scenarios, original=None):
    comparison = compare(site, original)
    starts = ScenarioDependencies(comparison.now, {}).starts
    coverage = measure_coverage(health.snapshot_from_objects(site.items), comparison, scenarios, starts)
    assert all(bool(entry.next_step) == (entry.level != "exercised") for entry in coverage.objects)
    return {entry.object.kind: entry.level for entry in coverage.objects}


JOURNEY = make_scenario(is_custom=True, contacted=(HOST,))


@pytest.mark.parametrize(
    ("scenario", "level"),
    [
        pytest.param(JOURNEY, "exercised", id="journey"),
        pytest.param(
            make_scenario(is_custom=True, contacted=("Host web.shop.svc",)), "exercised", id="Service"
        ),
        pytest.param(make_scenario(is_custom=True, contacted=("Pod shop/web-0",)), "exercised", id="pod"),
        pytest.param(
            make_scenario(is_custom=True, subjects=("Deployment shop/web",)), "ready", id="only read"
        ),
        pytest.param(
            make_scenario(is_custom=True, contacted=("Host a.example.org",)), "ready", id="other host"
        ),
        pytest.param(
            make_scenario(Verdict.FAIL, is_custom=True, contacted=(HOST,)), "ready", id="old failure"
        ),
        pytest.param(make_scenario(text=HOST, contacted=(HOST,)), "exercised", id="built-in journey"),
        pytest.param(make_scenario(contacted=(HOST,)), "ready", id="incidental request"),
        pytest.param(
            make_scenario(text=HOST, contacted=(HOST,), tags=("readonly",)), "ready", id="anonymous"
        ),
        pytest.param(make_page_check("open"), "answered", id="page"),
        pytest.param(make_page_check("login"), "ready", id="login at the proxy"),
        pytest.param(make_page_check("fails"), "ready", id="broken page"),
    ],
)
def test_coverage_level_of_a_new_image_depends_on_the_scenario_and_the_rollout(scenario, level):
    site = make_site()
    container(write(site.item("Deployment")))["image"] = "example.org/app:2"
    assert measure_levels(site, scenario) == {"Deployment": level}
    site.item("Deployment")["status"]["updatedReplicas"] = 0
    assert measure_levels(site, scenario) == {"Deployment": "not-run"}


def test_a_changed_configmap_counts_as_exercised_only_after_its_pods_restart():
    site = make_site()
    write(site.item("ConfigMap"))["metadata"]["labels"] = {"team": "shop"}
    assert measure_levels(site, JOURNEY) == {"ConfigMap": "exercised"}
    site.item("ConfigMap")["data"]["mode"] = "b"
    assert measure_levels(site, JOURNEY) == {"ConfigMap": "not-run"}
    site.item("Pod")["status"]["containerStatuses"][0]["state"] = {"running": {"startedAt": LATER}}
    assert measure_levels(site, JOURNEY) == {"ConfigMap": "exercised"}


@pytest.mark.parametrize(
    ("created", "state", "level"),
    [(EARLIER, "Complete", "not-run"), (LATER, "Suspended", "not-run"), (LATER, "Complete", "exercised")],
)
def test_a_changed_cron_job_counts_as_exercised_only_after_a_new_job_has_run(created, state, level):
    site = make_site()
    container(write(site.item("CronJob"))["spec"]["jobTemplate"])["image"] = "example.org/app:2"
    # Charts often give a CronJob's pods the labels that the application's Service selects.
    site.item("CronJob")["spec"]["jobTemplate"]["spec"]["template"]["metadata"] = {"labels": {"app": "web"}}
    metadata = {"creationTimestamp": created, **site.owned("CronJob", "backup")}
    site.add("Job", "backup-1", {"conditions": [condition(state, "True")]}, metadata)
    assert measure_levels(site, JOURNEY) == {"CronJob": level}


@pytest.mark.parametrize(
    ("status", "observed", "level"), [("True", 2, "ready"), ("True", 1, "not-run"), ("False", 2, "not-run")]
)
def test_a_disruption_budget_is_ready_if_its_new_version_allows_a_disruption(status, observed, level):
    original, site = make_site(), make_site()
    original.add("PodDisruptionBudget", "web", spec={"minAvailable": 2})
    conditions = [{"type": "DisruptionAllowed", "status": status, "observedGeneration": observed}]
    site.add(
        "PodDisruptionBudget", "web", {"conditions": conditions}, {"generation": 2}, spec={"minAvailable": 1}
    )
    assert measure_levels(site, original=original) == {"PodDisruptionBudget": level}


@pytest.mark.parametrize(("selector", "level"), [({"app": "web"}, "ready"), ({"app": "wbe"}, "not-run")])
def test_an_unused_service_is_ready_only_in_front_of_a_ready_workload(selector, level):
    site = make_site()
    site.add("Service", "metrics", spec={"selector": selector, "ports": [{"port": 80}]})
    assert measure_levels(site) == {"Service": level}


def test_a_helm_release_gets_the_lowest_coverage_level_of_its_changed_objects():
    sites = make_site(), make_site()
    labels = {"helm.toolkit.fluxcd.io/name": "web", "helm.toolkit.fluxcd.io/namespace": "shop"}
    for number, site in enumerate(sites):
        site.add("HelmRelease", "web", spec={"values": {"tag": number}})["apiVersion"] = (
            "helm.toolkit.fluxcd.io/v2"
        )
        site.item("Deployment")["metadata"]["labels"] = site.item("CronJob")["metadata"]["labels"] = labels
    assert measure_levels(sites[1], JOURNEY, original=sites[0]) == {"HelmRelease": "exercised"}
    write(sites[1].item("CronJob"))["spec"]["schedule"] = "0 4 * * *"
    assert measure_levels(sites[1], JOURNEY, original=sites[0])["HelmRelease"] == "not-run"


@pytest.mark.parametrize(
    ("fields", "shipped_seconds", "is_slow"),
    [
        ({}, 27, False),
        ({}, 64, True),
        ({"chapter": "platform"}, 64, False),
        ({"is_custom": True}, 64, False),
        ({"tags": ("canary",)}, 64, False),
        ({"chapter": "platform", "tags": ("needs:drills.gitea",)}, 30, True),
    ],
)
def test_scenario_is_slow_by_its_shipped_duration_and_not_by_one_slow_run(fields, shipped_seconds, is_slow):
    config = SimpleNamespace(stash=pytest.Stash(), workerinput={"clusterspec_durations": {"journey": 93}})
    assert change_selection._is_slow(config, make_scenario(**fields), shipped_seconds, 40) is is_slow


@pytest.mark.parametrize(
    ("authority", "path", "contact"),
    [
        ("Shop.example.org:8443", "/", HOST),
        ("[2001:db8::1]:53", "", "Host 2001:db8::1"),
        ("2001:db8::1", "", "Host 2001:db8::1"),
        ("api", "/api/v1/namespaces/shop/services/https:web:443/proxy/", "Service shop/web"),
        ("api", "/api/v1/namespaces/shop/pods/web-0", "Host api"),
    ],
)
def test_the_destination_of_a_request_is_recorded(authority, path, contact):
    contacts.take_contacts()
    contacts.record_request(authority, path)
    assert contact in map(str, contacts.take_contacts())


def test_a_failed_step_without_a_host_is_traced_from_the_host_of_its_journey():
    scenario = make_scenario(Verdict.FAIL, 'she sees "Saved"', subjects=(HOST,), contacted=(HOST,))
    failure = failed_step.Failure(scenario, scenario.steps[0], None, {})
    assert failed_step.list_failed_urls(failure, health.snapshot_from_objects(make_site().items)) == [
        "https://shop.example.org/"
    ]


def test_the_default_objects_of_a_namespace_count_only_when_edited():
    site, edited = make_site(), make_site()
    for version in (site, edited):
        version.add("ConfigMap", "kube-root-ca.crt", data={"ca.crt": "a"})
        version.add("ServiceAccount", "default")
    assert compare(site).differences
    assert measure_levels(site) == measure_levels(make_site(), original=site) == {}
    write(edited.item("ServiceAccount"))["automountServiceAccountToken"] = False
    assert measure_levels(edited, original=site).keys() == {"ServiceAccount"}
