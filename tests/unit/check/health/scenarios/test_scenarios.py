"""Each scenario about objects reports its findings from the one snapshot, and only those."""

from datetime import UTC, datetime

import pytest
from pytest_bdd.parser import FeatureParser

from clusterspec.check import health
from clusterspec.check.health.scenarios import coverage, facts
from clusterspec.check.health.scenarios.definitions import EXTRA_SCENARIOS, SCENARIOS
from clusterspec.journeys.rules.nodes import compare_nodes_with_inventory
from tests.apiserver.objects import READY, condition, crashing
from tests.apiserver.site import Site, ago, said
from tests.architecture.code import features
from tests.unit.check.health import objects
from tests.unit.check.health.examples.pods import memory_kills
from tests.unit.check.health.examples.scheduling import rescheduling


@pytest.fixture
def site():
    return Site("shop")


def snapshot_of(site, **expectations):
    return objects.expecting(site, **expectations)


def judged(snapshot, check):
    return health.evaluate_scenario(snapshot, check, (), datetime.now(UTC).date())


def problems(site, check, **expectations):
    found = judged(snapshot_of(site, **expectations), check).open
    return [f"{finding.object}: {finding.reason}" for finding in found]


def test_health_scenario_ids_and_titles_match_the_features():
    titles, tagged = {}, set()
    for path in features():
        feature = FeatureParser(str(path.parent), path.name).parse()
        for scenario in feature.scenarios.values():
            (name,) = (tag.removeprefix("id:") for tag in scenario.tags if tag.startswith("id:"))
            titles[name] = scenario.name
            if "health" in scenario.tags | feature.tags:
                tagged.add(name)
    assert sorted(subject.id for subject in SCENARIOS.values()) == sorted(tagged)
    every = (*SCENARIOS.values(), *EXTRA_SCENARIOS.values())
    assert [subject.id for subject in every if titles[subject.id] != subject.title] == []


def test_disk_pressure_fails_the_conditions_scenario_but_not_the_readiness_scenario(site):
    objects.node(site, "a", condition("DiskPressure", "True", "KubeletHasDiskPressure"))
    objects.node(site, "b", ready="Unknown")
    assert problems(site, "nodes") == ["Node b: NotReady"]
    assert problems(site, "node-conditions") == ["Node a: DiskPressure", "Node b: NotReady"]


@pytest.mark.parametrize("check", ["nodes", "node-conditions", "scheduling", "addresses"])
def test_an_offline_optional_node_is_not_reported(site, check):
    objects.node(site)
    objects.node(site, "laptop", condition("DiskPressure", "Unknown"), ready="Unknown")
    found = judged(snapshot_of(site, optional_nodes=("lap*",)), check)
    assert (found.open, found.warnings) == ((), ())


def test_only_optional_nodes_may_differ_from_the_inventory(site):
    for name in ("a", "stray", "laptop-1"):
        objects.node(site, name)
    found = compare_nodes_with_inventory(
        snapshot_of(site, optional_nodes=("laptop-*",)), ["a", "lost", "laptop-2"]
    )
    assert [(finding.object, finding.reason) for finding in found] == [
        ("Node lost", "NodeMissing"),
        ("Node stray", "NodeUnplanned"),
    ]


def test_the_flux_scenario_reports_only_flux_controllers(site):
    site.workload("source-controller", replicas=0)
    site.workload("kustomize-controller", crashing())
    site.workload("wiki", crashing())
    site.workload("idle", replicas=0)
    assert problems(site, "flux") == [
        "Deployment shop/kustomize-controller: CrashLoopBackOff",
        "Deployment shop/source-controller: ScaledToZero",
    ]
    assert problems(site, "replicas", idle_workloads=("shop/source-*",)) == [
        "Deployment shop/idle: ScaledToZero"
    ]


def test_the_stores_scenario_reports_only_secret_stores(site):
    site.add("SecretStore", "vault", said("Ready", "False", "InvalidProviderConfig", "403"), spec={})
    site.add("Widget", "other", said("Ready", "False", "Broken"), spec={})
    assert problems(site, "stores") == ["SecretStore shop/vault: InvalidProviderConfig"]


def test_a_terminating_pvc_in_use_is_reported_as_stuck_and_listed_as_terminating(site):
    deleted = {"deletionTimestamp": ago(5), "finalizers": ["kubernetes.io/pvc-protection"]}
    site.add("PersistentVolumeClaim", "data", {"phase": "Bound"}, deleted, spec={})
    site.workload("web", READY, volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}])
    assert problems(site, "claims") == ["PersistentVolumeClaim shop/data: StuckTerminating"]
    assert [(claim.name, claim.deleting) for claim in facts.list_terminating_pvcs(snapshot_of(site))] == [
        ("data", True)
    ]


def test_an_unavailable_api_service_is_traced_to_its_missing_service(site):
    site.service("other")
    objects.of_cluster(
        site,
        "apiregistration.k8s.io/v1",
        "APIService",
        "v1.example.org",
        spec={"service": {"namespace": "shop", "name": "gone"}},
        status=said("Available", "False", "ServiceNotFound", 'service/gone in "shop" is not present'),
    )
    assert problems(site, "apis") == ["Service shop/gone: NotFound"]


@pytest.mark.parametrize(("hours", "expected"), [(0.01, 1), (10, 1), (25, 0)])
def test_an_oom_kill_is_reported_for_one_day(site, hours, expected):
    memory_kills.killed_today(site, hours)
    assert problems(site, "memory") == ["Deployment shop/web: OOMKilled"] * expected


def test_an_infeasible_resize_does_not_make_other_pods_unschedulable(site):
    rescheduling.resized(site)
    assert problems(site, "scheduling") == ["Deployment shop/web: ResizeInfeasible"]


def test_the_node_selector_of_a_runtime_class_is_applied(site):
    objects.node(site)
    objects.of_cluster(
        site, "node.k8s.io/v1", "RuntimeClass", "gpu", scheduling={"nodeSelector": {"gpu": "yes"}}
    )
    objects.placed(site, "a", runtimeClassName="gpu")
    assert problems(site, "scheduling") == ["Deployment shop/web: NextPodUnschedulable"]


def test_an_unschedulable_next_pod_is_only_a_warning_with_a_node_autoscaler(site):
    rescheduling.label_gone(site)
    objects.of_cluster(site, "karpenter.sh/v1", "NodePool", "spot", spec={})
    found = judged(snapshot_of(site), "scheduling")
    assert (found.open, [finding.reason for finding in found.warnings]) == ((), ["NextPodUnschedulable"])


def test_a_rescheduling_risk_is_not_a_root_cause_of_a_failed_website(site):
    rescheduling.label_gone(site)
    site.service()
    site.ingress()
    assert problems(site, "scheduling")
    assert health.trace_root_cause(snapshot_of(site), site.host, "http").finding is None


def test_missing_secrets_and_other_missing_references_belong_to_separate_scenarios(site):
    site.add("ConfigMap", "other", data={})
    site.add("Secret", "other", data={})
    site.service("other")
    sources = [{"configMapRef": {"name": "settings"}}, {"secretRef": {"name": "login"}}]
    site.workload(
        "web", READY, app={"envFrom": sources, "env": [{"name": "DB", "value": "db.shop.svc:5432"}]}
    )
    assert problems(site, "next-pods") == ["ConfigMap shop/settings: NotFound"]
    assert [finding.object for finding in judged(snapshot_of(site), "next-pods").warnings] == [
        "Service shop/db"
    ]
    assert problems(site, "next-secrets") == ["Secret shop/login: NotFound"]


def test_blocking_pdbs_and_paused_deployments_are_problems_only_in_their_scenarios(site):
    site.workload("web", READY)
    site.item("Deployment")["spec"]["paused"] = True
    status = {"expectedPods": 1, "desiredHealthy": 1, "currentHealthy": 1, "disruptionsAllowed": 0}
    site.add("PodDisruptionBudget", "web", status, spec={"selector": {"matchLabels": {"app": "web"}}})
    assert problems(site, "budgets") == ["PodDisruptionBudget shop/web: BlocksEviction"]
    assert problems(site, "paused") == ["Deployment shop/web: Paused"]
    assert health.list_confirmed_findings(snapshot_of(site)) == ()


def test_the_availability_summary_lists_unavailable_workloads_and_their_causes(site):
    site.workload("web", READY, crashing())
    site.workload("wiki", READY)
    (workload,) = facts.summarize_availability(snapshot_of(site)).unavailable
    assert workload.headline == "Deployment shop/web: 1 of 2 ready"
    assert [(trouble.kind, trouble.reason, trouble.pod) for trouble in workload.troubles] == [
        ("crash", "CrashLoopBackOff", "web-1")
    ]


@pytest.mark.parametrize("check", [*list(SCENARIOS)[6:], *EXTRA_SCENARIOS])
def test_a_scenario_neither_fails_nor_passes_if_the_snapshot_lacks_its_kinds(site, check):
    snapshot = health.snapshot_from_objects(site.items)
    assert judged(snapshot, check).open == ()
    assert coverage.measure_coverage(snapshot, check).extent in {"none", "refused"}
