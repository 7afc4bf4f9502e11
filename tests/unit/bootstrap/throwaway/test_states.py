"""Which objects of a new cluster count as ready, and which wait for which."""

import pytest

from clusterspec.bootstrap.throwaway.verdicts import omissions, states, waits
from clusterspec.bootstrap.throwaway.verdicts.states import Blame
from tests.unit.bootstrap.throwaway.scripted import (
    RUNNING,
    Cluster,
    build,
    checking,
    dependent,
    kustomization,
    pod,
    workload,
)

GATEWAY_API = "gateway.networking.k8s.io/v1"
SYNCED = {"sync": {"status": "Synced"}, "health": {"status": "Healthy"}}
FAILED_HOOK = {
    "kind": "Job",
    "name": "smoke",
    "hookType": "PostSync",
    "hookPhase": "Failed",
    "message": "limit",
}
NOT_RECONCILED = "its controller has not reconciled it"


def observe(**objects):
    return states.observe(Cluster(lambda _: objects))


def read_custom(**objects):
    return [*states.read_custom_states(Cluster(lambda _: objects))]


def summarize(state):
    return (state.message, state.reason, state.blame) if state.message else None


def link(exempt=lambda _: "", **objects):
    return {state.ref.name: state for state in waits.link_states(observe(**objects).states, exempt)}


def test_observation_reads_only_the_kinds_that_the_cluster_serves():
    objects = {"namespaces": [build("Namespace", "shop")], "warnings": ["event"], "services": ["service"]}
    cluster = Cluster(lambda _: objects, {"argoproj.io": ["applications"]})

    assert states.observe(cluster) == states.Observation([], [], ["event"], ["service"], frozenset({"shop"}))
    assert cluster.reads == {
        "/apis/apiextensions.k8s.io/v1/customresourcedefinitions metadata=True": "the CRDs",
        "/apis/argoproj.io/v1/applications": "the applications",
        "/apis/apps/v1/deployments": "the deployments",
        "/apis/apps/v1/statefulsets": "the statefulsets",
        "/apis/apps/v1/daemonsets": "the daemonsets",
        "/apis/batch/v1/jobs": "the Jobs",
        "/api/v1/pods": "the pods",
        "/api/v1/namespaces metadata=True": "the namespaces",
        "/api/v1/events fieldSelector=type=Warning": "the warnings",
        "/api/v1/services": "the Services",
    }


@pytest.mark.parametrize(
    ("conditions", "expected"),
    [
        ([("Ready", "True")], None),
        ([], (NOT_RECONCILED, "", Blame.WAITING)),
        ([("Ready", "Unknown", "Progressing", "begun")], ("begun", "Progressing", Blame.WAITING)),
        (
            [
                ("Ready", "Unknown", "Progressing", "begun"),
                ("Reconciling", "True", "Progressing", "checking"),
            ],
            ("checking", "Progressing", Blame.WAITING),
        ),
        ([("Ready", "False", "DependencyNotReady", "waits")], ("waits", "DependencyNotReady", Blame.WAITING)),
        (
            [("Ready", "False", "HealthCheckFailed", "timeout")],
            ("timeout", "HealthCheckFailed", Blame.WAITING),
        ),
        (
            [("Ready", "False", "DependencyNotReady", "x not found")],
            ("x not found", "DependencyNotReady", Blame.FAILING),
        ),
        ([("Ready", "False", "InstallFailed", "no CRD")], ("no CRD", "InstallFailed", Blame.FAILING)),
        (
            [
                ("Ready", "False", "InstallFailed", "no CRD"),
                ("Stalled", "True", "RetriesExceeded", "1 attempt"),
            ],
            ("1 attempt; no CRD", "RetriesExceeded", Blame.PERMANENT),
        ),
    ],
)
def test_flux_object_has_the_message_and_blame_of_its_conditions(conditions, expected):
    (state,) = observe(helmreleases=[build("HelmRelease", "shop/web", *conditions)]).states
    assert (summarize(state), state.is_ready, state.is_gitops) == (expected, expected is None, True)
    assert state.path == "/apis/helm.toolkit.fluxcd.io/v1/namespaces/shop/helmreleases/web"


@pytest.mark.parametrize(("handled", "is_ready"), [("1", False), ("2", True)])
def test_flux_object_is_ready_only_once_it_has_handled_the_last_request(handled, is_ready):
    item = build("Kustomization", "shop/web", ("Ready", "True"), lastHandledReconcileAt=handled)
    item["metadata"]["annotations"] = {states.REQUESTED_AT: "2"}
    assert observe(kustomizations=[item]).states[0].is_ready is is_ready


def failed_sync(phase="Failed", *tasks, **fields):
    return {"operationState": {"phase": phase, "syncResult": {"resources": [*tasks]}, **fields}}


@pytest.mark.parametrize(
    ("status", "expected"),
    [
        (SYNCED, None),
        (SYNCED | {"health": {"status": "Suspended"}}, None),
        (
            SYNCED | {"health": {"status": "Degraded"}},
            ("it is Synced and Degraded", "Degraded", Blame.WAITING),
        ),
        (
            {},
            (
                "it is Unknown and Unknown: it has not been compared with its spec yet",
                "Unknown",
                Blame.WAITING,
            ),
        ),
        (SYNCED | failed_sync(message="tasks failed"), ("tasks failed", "SyncFailed", Blame.PERMANENT)),
        (SYNCED | failed_sync("Error"), ("its sync has failed", "SyncFailed", Blame.PERMANENT)),
        (
            SYNCED
            | failed_sync(
                "Failed", FAILED_HOOK, FAILED_HOOK | {"hookPhase": "Error"}, {"name": "web"}, message="no"
            )
            | {"conditions": [{"type": "SyncError", "message": "failed attempt"}]},
            ("no; Job smoke: limit; Job smoke: limit", "SyncFailed", Blame.PERMANENT),
        ),
        (SYNCED | failed_sync("Failed", {"name": "web", "status": "SyncFailed"}), None),  # it matches by now
        (
            SYNCED | failed_sync("Running", retryCount=1, message="no CRD"),
            ("no CRD", "SyncFailed", Blame.FAILING),
        ),
        (
            {"sync": {"status": "OutOfSync"}} | failed_sync("Running", message="waiting for wave 1"),
            ("it is OutOfSync and Unknown: waiting for wave 1", "OutOfSync", Blame.WAITING),
        ),
        (
            SYNCED
            | {
                "conditions": [{"type": "OrphanedWarning"}, {"type": "ComparisonError", "message": "refused"}]
            },
            ("refused", "ComparisonError", Blame.FAILING),
        ),
    ],
)
def test_application_is_ready_only_if_it_is_synced_and_healthy_and_no_operation_has_failed(status, expected):
    (state,) = observe(applications=[build("Application", "argocd/shop", **status)]).states
    assert summarize(state) == expected


@pytest.mark.parametrize(
    ("conditions", "owner", "expected"),
    [
        ([("ResourcesUpToDate", "True")], "addons", None),
        (
            [("ResourcesUpToDate", "True")],
            "other",
            (
                "its generators match nothing in a new cluster, so it has no Application",
                "NoApplications",
                Blame.UNREADY,
            ),
        ),
        (
            [("ResourcesUpToDate", "False", "RenderError", "bad")],
            "addons",
            ("bad", "RenderError", Blame.FAILING),
        ),
        ([], "addons", (NOT_RECONCILED, "", Blame.WAITING)),
    ],
)
def test_application_set_is_ready_only_if_it_has_generated_an_application(conditions, owner, expected):
    application = build("Application", "argocd/shop", **SYNCED)
    application["metadata"]["ownerReferences"] = [{"kind": "ApplicationSet", "name": owner}]
    sets = [build("ApplicationSet", "argocd/addons", *conditions)]
    assert summarize(observe(applications=[application], applicationsets=sets).states[1]) == expected


def test_workloads_jobs_and_standalone_servers_must_be_ready_or_complete():
    owned, deleted, unobserved = (
        build("Job", "shop/owned"),
        pod(RUNNING, kind=""),
        workload(RUNNING, name="new", ready=True),
    )
    owned["metadata"]["ownerReferences"] = [{"kind": "CronJob"}]
    deleted["metadata"]["deletionTimestamp"] = "now"
    unobserved["deployments"][0]["metadata"]["generation"] = 1
    observation = observe(
        deployments=[*workload(RUNNING)["deployments"], *unobserved["deployments"]],
        daemonsets=[build("DaemonSet", "shop/agent", desiredNumberScheduled=2, numberReady=2)],
        jobs=[
            owned,
            build("Job", "shop/done", ("Complete", "True")),
            build("Job", "shop/active"),
            build("Job", "shop/failed", ("Failed", "True", "BackoffLimitExceeded", "at its limit")),
        ],
        pods=[
            *(deleted, pod(RUNNING), pod(RUNNING, kind="", pod_spec={"restartPolicy": "Never"})),
            pod(RUNNING, name="db", kind="Cluster"),
            pod(RUNNING, name="bare", kind="", ready=True, pod_spec={"restartPolicy": "Always"}),
        ],
    )
    assert [(str(state), state.reason, state.path, state.item["kind"]) for state in observation.states] == [
        ("Deployment shop/web: 0 of 1 pods are ready", "", "", "Deployment"),
        ("Deployment shop/new: 1 of 1 pods are ready", "", "", "Deployment"),
        ("DaemonSet shop/agent: ", "", "", "DaemonSet"),
        ("Job shop/done: ", "", "", "Job"),
        ("Job shop/active: it has not completed", "", "", "Job"),
        ("Job shop/failed: at its limit", "BackoffLimitExceeded", "", "Job"),
        ("Pod shop/db-1: it is not Ready", "", "", "Pod"),
        ("Pod shop/bare-1: ", "", "", "Pod"),
    ]


def test_suspended_objects_are_neither_ready_nor_pending():
    spec = {"suspend": True}
    observation = observe(
        kustomizations=[kustomization("media", **spec)], jobs=[build("Job", "shop/manual", spec=spec)]
    )
    found = [
        *observation.states,
        *read_custom(widgets=[build("Widget", "shop/clock", ("Ready", "False"), spec=spec)]),
    ]
    assert [(state.is_ready, state.message, state.untested) for state in found] == [
        (False, "", "it is suspended")
    ] * 3


def route(*parents):
    reports = [{"parentRef": {"name": name}, "conditions": [condition]} for name, condition in parents]
    spec = {"parentRefs": [{"name": "public"}]}
    return {"httproutes": [build("HTTPRoute", "shop/web", api=GATEWAY_API, spec=spec, parents=reports)]}


ACCEPTED = {"type": "Accepted", "status": "True"}
REJECTED = {
    "type": "Accepted",
    "status": "False",
    "reason": "NotAllowedByListeners",
    "message": "other namespace",
}


@pytest.mark.parametrize(
    ("objects", "expected"),
    [
        ({"widgets": [build("Widget", "shop/clock")]}, ("", "")),
        ({"widgets": [build("Widget", "shop/clock", ("Ready", "True"))]}, ("", "")),
        (
            {"widgets": [build("Widget", "shop/clock", ("Ready", "Unknown", "New", "soon"))]},
            ("it is not Ready: soon", "New"),
        ),
        ({"gatewayclasses": [build("GatewayClass", "envoy", api=GATEWAY_API)]}, ("it is not Accepted", "")),
        (
            {"gateways": [build("Gateway", "shop/public", ("Accepted", "True"), api=GATEWAY_API)]},
            ("it is not Programmed", ""),
        ),
        (
            {
                "gateways": [
                    build(
                        "Gateway",
                        "shop/public",
                        ("Accepted", "True"),
                        ("Programmed", "True"),
                        api=GATEWAY_API,
                    )
                ]
            },
            ("", ""),
        ),
        (route(("public", ACCEPTED)), ("", "")),
        (route(("private", ACCEPTED)), ("it is not accepted by Gateway shop/public", "")),
        (
            route(("public", REJECTED)),
            ("it is not accepted by Gateway shop/public: other namespace", "NotAllowedByListeners"),
        ),
    ],
)
def test_custom_resource_is_ready_only_if_its_conditions_are_true(objects, expected):
    (state,) = read_custom(**objects)
    assert (state.message, state.reason) == expected


def test_custom_resource_without_a_ready_condition_is_blocked_by_a_failure_that_check_reports():
    failed, working = (
        build("Widget", f"shop/{phase.lower()}", phase=phase) for phase in ("Failed", "Running")
    )
    assert [
        (state.ref.name, "Failed" in state.message, state.is_ready)
        for state in read_custom(widgets=[failed, working])
    ] == [
        ("failed", True, False),
        ("running", False, True),
    ]


def test_owned_custom_resources_are_left_to_their_owners_except_certificates():
    owned = [build("Widget", "shop/old"), build("Certificate", "shop/web", api="cert-manager.io/v1")]
    for item in owned:
        item["metadata"]["ownerReferences"] = [{"kind": "Ingress", "name": "web"}]
    found = read_custom(
        widgets=[owned[0], build("Widget", "global")],
        certificates=owned[1:],
        kustomizations=[dependent("a", "b")],
    )
    assert sorted((state.path, state.is_gitops) for state in found) == [
        ("/apis/cert-manager.io/v1/namespaces/shop/certificates/web", False),
        ("/apis/home.example/v1/widgets/global", False),
    ]


@pytest.mark.parametrize(
    ("left_out", "restricted", "expected"),
    [
        ({"Gateway shop/public"}, (), "Gateway shop/public is left out"),
        ({"Gateway shop/private"}, (), ""),
        ((), {"HTTPRoute shop/web"}, "it runs without its access to this machine"),
    ],
)
def test_route_is_not_tested_only_if_its_own_gateway_is_left_out(left_out, restricted, expected):
    (state,) = read_custom(**route())
    assert omissions.explain_exemption(state, left_out, restricted) == expected


@pytest.mark.parametrize(
    ("retry", "is_kept"),
    [
        (kustomization("apps", "Unknown", "Progressing", "Building manifests"), True),
        (checking("apps"), False),
        (kustomization("apps"), False),
        (dependent("apps", "db"), False),
        (kustomization("other", "Unknown", "Progressing", "Building manifests"), False),
    ],
)
def test_kustomization_keeps_its_error_only_while_it_is_being_applied_again(retry, is_kept):
    earlier = observe(kustomizations=[kustomization("apps", "False", "ReconciliationFailed", "no namespace")])
    (state,) = states.keep_failures(earlier, observe(kustomizations=[retry])).states
    assert (state.message == "no namespace", state.item) == (is_kept, retry)


def test_cycle_is_a_permanent_failure_of_its_first_member_only():
    members = [
        dependent("albums", "routes"),
        dependent("routes", "dns"),
        dependent("dns", "proxy"),
        dependent("proxy", "routes"),
    ]
    linked = link(kustomizations=members)
    assert [state.blame for state in linked.values()].count(Blame.PERMANENT) == 1
    assert summarize(linked["dns"]) == (
        (
            "it is in a dependency cycle: it waits for Kustomization flux-system/proxy, which waits for "
            "Kustomization flux-system/routes, which waits for Kustomization flux-system/dns"
        ),
        "DependencyCycle",
        Blame.PERMANENT,
    )


CHILD = dependent("child", "parent", owner="Kustomization flux-system/parent")
CHECK = {"kind": "Kustomization", "name": "child"}


@pytest.mark.parametrize(
    ("parent", "is_cycle"),
    [
        (checking("parent", wait=True), True),
        (checking("parent", healthChecks=[CHECK]), True),
        (checking("parent"), False),
        (checking("parent", healthChecks=[CHECK | {"name": "other"}]), False),
        (kustomization("parent", "False", "ReconciliationFailed", "no CRD", wait=True), False),
        (kustomization("parent", wait=True), False),
        (
            dependent("parent", "child") | {"spec": {"dependsOn": [{"name": "child", "readyExpr": "true"}]}},
            False,
        ),
    ],
)
def test_child_that_depends_on_its_parent_is_a_cycle_only_if_the_parent_waits_for_it(parent, is_cycle):
    assert (link(kustomizations=[parent, CHILD])["child"].reason == "DependencyCycle") is is_cycle


def test_kustomization_that_applies_itself_does_not_wait_for_itself():
    assert (
        link(kustomizations=[checking("root", wait=True, owner="Kustomization flux-system/root")])[
            "root"
        ].awaits
        == ()
    )


def test_release_waits_for_its_workloads_but_not_for_its_custom_resources():
    owner = "HelmRelease shop/chart"
    linked = link(
        helmreleases=[build("HelmRelease", "shop/chart", ("Ready", "Unknown"))],
        kustomizations=[checking("extra", owner=owner)],
        deployments=[
            *workload(RUNNING, owner=owner)["deployments"],
            *workload(RUNNING, name="other")["deployments"],
        ],
    )
    assert linked["chart"].awaits == ("Deployment shop/web",)


def test_dependency_on_a_suspended_kustomization_fails():
    linked = link(
        kustomizations=[
            kustomization("db"),
            kustomization("media", suspend=True),
            dependent("app", "db", "media"),
        ]
    )
    assert summarize(linked["app"]) == (
        "it depends on Kustomization flux-system/media, which is suspended and so never becomes ready",
        "DependencySuspended",
        Blame.FAILING,
    )


def test_exemption_extends_to_the_objects_that_wait_for_nothing_else():
    linked = link(
        lambda state: "restricted" if state.ref.kind == "Job" else "",
        jobs=[build("Job", "shop/scan", owner="Kustomization flux-system/disks")],
        kustomizations=[
            checking("disks", wait=True),
            dependent("app", "disks"),
            dependent("both", "disks", "db"),
            checking("db"),
        ],
    )
    assert {name: (state.untested, bool(state.message)) for name, state in linked.items()} == {
        "scan": ("restricted", False),
        "disks": ("it waits for Job shop/scan", False),
        "app": ("it waits for Kustomization flux-system/disks", False),
        "both": ("", True),
        "db": ("", True),
    }
