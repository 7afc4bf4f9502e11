"""When a bootstrap counts as complete, blocked or still under way, on a scripted cluster and a simulated clock."""

import pytest

from clusterspec.bootstrap.throwaway import settings
from clusterspec.bootstrap.throwaway.cluster import routing
from clusterspec.bootstrap.throwaway.verdicts import states
from clusterspec.bootstrap.throwaway.verdicts.containers import Uptime
from clusterspec.bootstrap.throwaway.workspace import Workspace
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.inventory.load import validate_document
from clusterspec.target.inventory.problem import UserError
from tests.unit.bootstrap.throwaway.scripted import (
    CREATING,
    EPOCH,
    QUIET,
    RUNNING,
    START,
    Cluster,
    build,
    checking,
    crashing,
    dependent,
    exited,
    join,
    kustomization,
    pod,
    running,
    service,
    stamp,
    wait,
    warning,
    workload,
)

QUIET_WAIT = "nothing has made progress for 50 s; throwaway.quiet extends this wait"
UPTIME = Uptime(120.0, EPOCH - START)
ESO = "external-secrets.io/v1"


def measure(script, **options):
    """Return whether the wait succeeds, and its seconds. Polls are 2 s apart, and checks for a standstill 10 s."""
    result, cluster = wait(script, **options)
    return not result.why, cluster.seconds


def becomes_ready(name, seconds, at):
    return {"kustomizations": [kustomization(name, str(seconds >= at), "Progressing")]}


def test_ready_cluster_is_complete_after_two_equal_polls():
    assert measure(lambda _: join()) == (True, 2)
    assert measure(lambda seconds: join(workload(RUNNING, ready=True) if seconds else {})) == (True, 4)


def test_cluster_without_the_root_object_is_never_complete():
    result, cluster = wait(lambda _: {"kustomizations": [kustomization("other")]})
    assert (result.why, cluster.seconds) == (QUIET_WAIT, 50)


def test_unready_custom_resource_blocks_a_cluster_that_is_otherwise_ready():
    result, _ = wait(lambda _: join({"widgets": [build("Widget", "shop/clock", ("Ready", "False"))]}))
    assert ([*map(str, result.observation.pending)], result.why) == (
        ["Widget shop/clock: it is not Ready"],
        QUIET_WAIT,
    )


def test_kustomization_that_is_being_retried_keeps_its_error():
    failed = kustomization("root", "False", "ReconciliationFailed", 'namespaces "reports" not found')
    retried = kustomization("root", "Unknown", "Progressing", "Building manifests")
    result, _ = wait(lambda seconds: {"kustomizations": [failed if seconds < QUIET - 5 else retried]})
    assert [state.message for state in result.observation.pending] == ['namespaces "reports" not found']


def test_dependency_cycle_ends_the_wait_at_once():
    result, cluster = wait(
        lambda _: join({"kustomizations": [dependent("b", "c"), dependent("c", "b"), dependent("a", "b")]})
    )
    assert (result.observation.pending[0].ref.name, result.why) == ("b", "no retry will get past this")
    assert (cluster.seconds, cluster.patches) == (2, [])


@pytest.mark.parametrize(
    ("message", "seconds"),
    [
        ("kustomization path not found: stat /tmp/apps: no such file or directory", 2),
        ("kustomize build failed: accumulating resources: missing.yaml", 2),
        ("kustomize build failed: accumulating resources from 'https://example.org/a.yaml': timeout", 50),
        ("post build failed: substitute from 'ConfigMap/settings' error: not found", 50),
        ('dry-run failed: no matches for kind "Certificate"', 50),
    ],
)
def test_only_an_error_that_depends_on_the_files_alone_ends_the_run_at_once(message, seconds):
    assert measure(lambda _: {"kustomizations": [kustomization("root", "False", "Failed", message)]}) == (
        False,
        seconds,
    )


@pytest.mark.parametrize(
    ("error", "why"),
    [
        ("context deadline exceeded", "Flux will not try again; the release's spec.timeout extends its wait"),
        ("template: nil pointer", "no retry will get past this"),
    ],
)
def test_release_that_has_timed_out_names_its_timeout(error, why):
    release = build(
        "HelmRelease", "shop/web", ("Ready", "False", "InstallFailed", error), ("Stalled", "True")
    )
    assert wait(lambda _: join({"helmreleases": [release]}))[0].why == why


def test_deadline_ends_a_bootstrap_that_keeps_making_progress():
    result, cluster = wait(lambda _: join(workload(CREATING)), deadline=100)
    assert (result.why, cluster.seconds) == ("the wait has reached throwaway.deadline", 100)


def test_wait_goes_on_while_the_caller_can_change_something():
    answers, seen = [True, False], []

    def rescue(observation):
        seen.append(observation.pending[0].ref.name)
        return answers.pop(0)

    assert measure(lambda _: {"kustomizations": [checking("root")]}, before_giving_up=rescue) == (False, 100)
    assert seen == ["root", "root"]


def test_exempt_object_does_not_block():
    assert measure(lambda _: {"kustomizations": [checking("root")]}, exempt=lambda _: "left out") == (True, 2)


def test_api_server_may_be_unavailable_for_two_minutes():
    def script(seconds, outage):
        if 10 <= seconds < 10 + outage:
            raise CannotObserve("the pods", "the workstation", "refused")
        return {"kustomizations": [kustomization("root", str(seconds >= 10), "Progressing")]}

    assert measure(lambda seconds: script(seconds, 120)) == (True, 132)
    with pytest.raises(CannotObserve):
        wait(lambda seconds: script(seconds, 122))


def list_patches(script):
    return [(seconds, path.rpartition("/")[2], body) for seconds, path, body in wait(script)[1].patches]


def test_failed_kustomization_is_retried_once_after_its_dependency_becomes_ready():
    def script(seconds):
        return join(
            {
                "kustomizations": [
                    dependent("apps", "db"),
                    checking("db") if seconds < 20 else kustomization("db"),
                ]
            }
        )

    ((seconds, name, body),) = list_patches(script)
    assert (seconds, name, body["metadata"]["annotations"][states.REQUESTED_AT].isdigit()) == (
        20,
        "apps",
        True,
    )


def with_open_request(item):
    item["metadata"]["annotations"] = {states.REQUESTED_AT: "1"}
    return item


def failing_source():
    return build("OCIRepository", "shop/it", ("Ready", "False"), api="source.toolkit.fluxcd.io/v1")


def application(error):
    return build(
        "Application", "argocd/it", (error, "True", "", "refused"), spec={"syncPolicy": {"automated": {}}}
    )


@pytest.mark.parametrize(
    ("objects", "annotation"),
    [
        ({"ocirepositories": [failing_source()]}, states.REQUESTED_AT),
        ({"helmreleases": [build("HelmRelease", "shop/it", ("Ready", "False"))]}, states.REQUESTED_AT),
        (
            {"externalsecrets": [build("ExternalSecret", "shop/it", ("Ready", "False"), api=ESO)]},
            "force-sync",
        ),
        ({"applications": [application("ComparisonError")]}, "argocd.argoproj.io/refresh"),
        ({"applications": [application("InvalidSpecError")]}, "argocd.argoproj.io/refresh"),
        (
            {"applicationsets": [build("ApplicationSet", "argocd/it")]},
            "argocd.argoproj.io/application-set-refresh",
        ),
        ({"applications": [application("OrphanedResourceWarning")]}, None),
        ({"ocirepositories": [with_open_request(failing_source())]}, None),
        ({"kustomizations": [with_open_request(kustomization("it", "False"))]}, None),
        ({"widgets": [build("Widget", "shop/it", ("Ready", "False"))]}, None),
    ],
)
def test_retry_is_requested_only_where_the_controller_allows_it(objects, annotation):
    patches = list_patches(lambda seconds: join(objects, workload(RUNNING, ready=seconds >= 20)))
    retries = [(name, [*body["metadata"]["annotations"]]) for seconds, name, body in patches if seconds >= 20]
    assert retries == ([("it", [annotation])] if annotation else [])


@pytest.mark.parametrize(
    ("policy", "status", "expected"),
    [
        ({}, {}, {"sync": {"syncOptions": []}, "retry": {"limit": 5}}),
        (
            {"syncOptions": ["A=b"], "retry": {"limit": 1}},
            {},
            {"sync": {"syncOptions": ["A=b"]}, "retry": {"limit": 1}},
        ),
        ({"automated": {}}, {}, None),
        ({}, {"operationState": {"phase": "Running"}}, None),
        ({}, {"sync": {"status": "Unknown"}}, None),
    ],
)
def test_first_sync_is_started_only_for_a_manual_application(policy, status, expected):
    item = build(
        "Application", "argocd/it", spec={"syncPolicy": policy}, **{"sync": {"status": "OutOfSync"}, **status}
    )
    patches = list_patches(
        lambda seconds: join({"applications": [item | {"operation": {"sync": {}}} if seconds else item]})
    )
    operation = expected and {"operation": {"initiatedBy": {"username": "clusterspec"}, **expected}}
    assert patches == ([(0, "it", operation)] if expected else [])


@pytest.mark.parametrize(
    ("fields", "seconds"),
    [
        ({}, 600),
        ({"spec": {"progressDeadlineSeconds": 90}}, 90),
        ({"spec": {"activeDeadlineSeconds": 70}}, 70),
        ({"startupProbe": {"initialDelaySeconds": 100, "failureThreshold": 60, "periodSeconds": 10}}, 700),
        ({"readinessProbe": {"initialDelaySeconds": 800, "periodSeconds": 10}}, 810),
        ({"is_init": True, "ready": False}, 600),
    ],
)
def test_silent_container_gets_its_own_timeout(fields, seconds):
    assert measure(lambda _: join(workload(RUNNING, **fields))) == (False, seconds + 10)
    assert measure(lambda now: join(workload(RUNNING, **fields | {"ready": now >= seconds - 4}))) == (
        True,
        seconds - 2,
    )


@pytest.mark.parametrize(
    ("line", "is_progress"),
    [
        ("Applying migration {0} of 450", True),
        ("{0}/450 done", True),
        ("indexed {0}%", True),
        ("Applying 00{0}_{1}", True),
        ("12:00:{0} waiting, attempt {0}, request ab-{0}-{1}", False),
    ],
)
def test_new_log_line_is_progress_unless_only_a_time_or_an_endless_counter_differs(line, is_progress):
    def script(seconds):
        number = int(seconds // 10)
        objects = workload(RUNNING, ready=seconds >= 200, spec={"progressDeadlineSeconds": 60})
        return join(objects, {"log": line.format(number, "x" * number)})

    assert measure(script) == ((True, 202) if is_progress else (False, 80))


@pytest.mark.parametrize(
    ("nanocores", "restarts", "is_progress"),
    [(30_000_001, 1, True), (30_000_000, 0, False), (10**9, 2, False)],
)
def test_cpu_use_is_progress_unless_the_container_keeps_restarting(nanocores, restarts, is_progress):
    usage = [{"name": "app", "cpu": {"usageNanoCores": nanocores}}, {"name": "new"}]
    stuck = workload(RUNNING, restarts=restarts, spec={"progressDeadlineSeconds": 60})
    result, cluster = wait(
        lambda _: join(stuck, {"cpu": {"pods": [{"podRef": {"uid": "web-1"}, "containers": usage}]}}), 200
    )
    assert ("deadline" in result.why) is is_progress
    assert cluster.reads["/api/v1/nodes/node/proxy/stats/summary?only_cpu_and_memory=true"] == "the CPU use"
    log = "/api/v1/namespaces/shop/pods/web-1/log?container=app&previous=false&tailLines=20&limitBytes=65536"
    assert cluster.reads[log] == "the log of web-1"


def event(version, reason, **fields):
    return warning("web-1", reason, metadata={"resourceVersion": str(version)}, **fields)


@pytest.mark.parametrize(
    ("events", "is_progress"),
    [
        ([event(10, "Pulling"), event(9, "FailedMount")], True),
        ([event(9, "Pulling"), event(10, "FailedMount")], False),
        ([event(10, "Pulling", count=2)], False),
    ],
)
def test_pod_with_a_warning_only_progresses_during_its_first_image_pull(events, is_progress):
    objects = join(workload(CREATING), {"warnings": [warning("web-1", "FailedScheduling")], "events": events})
    result, cluster = wait(lambda _: objects, 200)
    assert ("deadline" in result.why) is is_progress
    assert cluster.reads["/api/v1/events fieldSelector=involvedObject.kind=Pod"] == "the Events of pods"


def change_pod(state, **changes):
    objects = workload(state)
    for section, fields in changes.items():
        objects["pods"][0][section] |= fields
    return objects


@pytest.mark.parametrize(
    ("objects", "seconds"),
    [
        (workload({"waiting": {"reason": "PodInitializing"}}), 200),
        (change_pod({}, status={"containerStatuses": [], "phase": "Pending"}), 200),
        (change_pod({}, status={"containerStatuses": [], "phase": "Pending"}, spec={"nodeName": ""}), 50),
        (change_pod(CREATING, metadata={"deletionTimestamp": "now"}), 50),
        (change_pod(RUNNING, metadata={"labels": {"job-name": "backup-29876543"}}), 50),
        (workload({"waiting": {"reason": "CreateContainerConfigError"}}), 50),
        (workload({"waiting": {"reason": "ImagePullBackOff"}}), 130),
        (workload({"waiting": {"reason": "ErrImagePull"}}), 130),
        (workload(exited(0, 1), phase="Failed"), 50),
        (workload(exited(0, 1, 0), phase="Succeeded"), 50),
        (workload(exited(0, 1, 0), is_init=True), 50),
        (workload(RUNNING, spec={"paused": True}) | {"kustomizations": [checking("other")]}, 50),
    ],
)
def test_wait_lasts_only_while_the_kubelet_works_on_a_deployed_pod(objects, seconds):
    assert measure(lambda _: join(objects), deadline=200) == (False, seconds)


LOOP = "waiting for db\nretrying\nwaiting for db"
CALL = {"command": ["wget"], "args": ["http://db/"]}
STUCK_DATABASE = workload({"waiting": {"reason": "CreateContainerConfigError"}}, name="db") | {
    "services": [service("db")]
}


@pytest.mark.parametrize(
    ("client", "others", "awaits"),
    [
        ({}, STUCK_DATABASE | {"log": LOOP}, "Deployment shop/db"),
        ({}, {"services": [service("db")], "log": LOOP}, "Service shop/db"),
        ({}, {"services": [service("db", "data")], "log": LOOP.replace("db", "db.data")}, "Service data/db"),
        ({"is_init": True, **CALL}, {}, "Service shop/db"),
        ({"is_init": True, "command": ["nc", "-z", "db-0.db.data.svc.cluster.local"]}, {}, "Service data/db"),
        ({"readinessProbe": {"exec": CALL}}, STUCK_DATABASE, "Deployment shop/db"),
        ({"startupProbe": {"exec": CALL}}, {}, "Service shop/db"),
        (CALL, STUCK_DATABASE, None),  # a server's command may name anything
        ({"kind": "Job", **CALL}, {"jobs": [build("Job", "shop/web")]}, None),
        (
            {"is_init": True, "command": ["wget http://localhost http://10.0.0.1 http://example.org"]},
            {},
            None,
        ),
        ({}, STUCK_DATABASE | {"log": "creating the user db"}, None),
        ({}, STUCK_DATABASE | {"log": f"{LOOP}\nconnected\nloading\nindexing"}, None),
        ({}, {"log": "cannot reach http://collector\n" * 2}, None),
        ({}, {"services": [service("db", selector=None)], "log": LOOP}, None),
        ({}, {"services": [service("db", selector={"app": "web"})], "log": LOOP}, None),
        ({}, workload(RUNNING, name="db", ready=True) | {"services": [service("db")], "log": LOOP}, None),
    ],
)
def test_container_that_waits_for_an_unavailable_service_does_not_run_toward_readiness(
    client, others, awaits
):
    result, cluster = wait(lambda _: join(workload(RUNNING, **client), others))
    awaited = [ref for state in result.observation.pending for ref in state.awaits]
    assert (awaited, cluster.seconds < 100) == (([awaits], True) if awaits else ([], False))


@pytest.mark.parametrize(
    ("error", "awaits"), [("dial db:5432: refused", ("Deployment shop/db",)), ("bad key db", ())]
)
def test_container_that_has_exited_waits_for_the_address_in_its_error(error, awaits):
    result, _ = wait(lambda seconds: join(crashing(seconds), STUCK_DATABASE, {"log": error}))
    assert [state.awaits for state in result.observation.pending if state.ref.name == "web"] == [awaits]


@pytest.mark.parametrize(("first_success", "expected"), [(150, (True, 154)), (152, (False, 160))])
def test_container_gets_six_attempts_even_if_nothing_else_changes(first_success, expected):
    assert (
        measure(lambda seconds: join(crashing(seconds, recovers=lambda start: start >= first_success)))
        == expected
    )


@pytest.mark.parametrize(("recovers", "expected"), [(True, (True, 314)), (False, (False, 320))])
def test_container_in_a_long_back_off_gets_one_attempt_after_its_dependency_is_ready(recovers, expected):
    def script(seconds):
        client = crashing(seconds, recovers=lambda start: recovers and start > 200)
        return join(client, workload(RUNNING, name="db", ready=seconds >= 148))

    assert measure(script) == expected


@pytest.mark.parametrize(
    ("outcome", "expected"),
    [(("Complete", "True"), (True, 152)), (None, (False, 160)), ("limit", (False, 50))],
)
def test_job_gets_five_attempts_unless_it_reaches_its_limit(outcome, expected):
    def script(seconds):
        starts = [start for start in (0, 10, 30, 70, 150) if start <= seconds]
        pods = [
            pod(exited(start, start), kind="Job", number=start, phase="Failed") for start in reversed(starts)
        ]
        conditions = [outcome] if outcome and seconds >= 150 else []
        conditions = [("Failed", "True", "BackoffLimitExceeded")] if outcome == "limit" else conditions
        return join({"jobs": [build("Job", "shop/web", *conditions)], "pods": pods})

    assert measure(script) == expected


def test_each_pod_of_a_stateful_set_makes_progress_of_its_own():
    def script(seconds):
        pods = [
            pod(RUNNING, kind="StatefulSet", number=number, ready=True)
            for number in range(int(seconds // 40))
        ]
        return join(
            {
                "statefulsets": [build("StatefulSet", "shop/web", readyReplicas=int(seconds >= 200))],
                "pods": pods,
            }
        )

    assert measure(script) == (True, 202)


@pytest.mark.parametrize(("retried_at", "seconds"), [(100, 112), (1000, 142)])
def test_failed_mount_gets_one_attempt_after_another_object_is_ready(retried_at, seconds):
    def script(now):
        events = [
            warning("web-1", "FailedMount", count=1 + (now >= retried_at)),
            warning("gone", "FailedMount"),
        ]
        return join(workload(CREATING), {"warnings": events}, becomes_ready("secrets", now, 20))

    assert measure(script) == (False, seconds)


@pytest.mark.parametrize(("finished", "end"), [({"finishedAt": "2026-01-01T00:00:00Z"}, 412), ({}, 72)])
def test_failed_sync_gets_one_retry_after_another_object_is_ready_unless_it_already_runs(finished, end):
    def script(seconds):
        operation = {"phase": "Running", "retryCount": 1 + (seconds >= 400), **finished}
        item = build("Application", "argocd/shop", operationState=operation)
        return join({"applications": [item]}, becomes_ready("crds", seconds, 20))

    assert measure(script) == (False, end)


@pytest.mark.parametrize(("synced_at", "expected"), [(255, (True, 264)), (1000, (False, 292))])
def test_custom_resource_gets_the_next_attempt_of_an_exponential_back_off(synced_at, expected):
    def script(seconds):
        secret = build("ExternalSecret", "shop/wiki", ("Ready", str(seconds >= synced_at)), api=ESO)
        return join({"externalsecrets": [secret]}, workload(RUNNING, name="store", ready=seconds >= 140))

    assert measure(script) == expected


def installing(name, **spec):
    return build("HelmRelease", f"shop/{name}", ("Ready", "Unknown"), spec=spec)


@pytest.mark.parametrize(
    ("objects", "seconds"),
    [
        ({"helmreleases": [installing("web")]}, 310),
        ({"helmreleases": [installing("web", timeout="10m")]}, 610),
        ({"helmreleases": [installing("web")], **workload({}, owner="HelmRelease shop/web")}, 50),
        ({"applications": [build("Application", "argocd/shop")]}, 50),
        ({"applicationsets": [build("ApplicationSet", "argocd/shop")]}, 50),
    ],
)
def test_release_gets_its_timeout_unless_it_waits_for_a_blocked_workload(objects, seconds):
    assert measure(lambda now: join(objects, becomes_ready("late", now, 0))) == (False, seconds)


@pytest.mark.parametrize(
    ("busy", "arguments", "queued", "has_to_wait"),
    [
        (4, [], build("HelmRelease", "shop/storage"), True),
        (4, [], with_open_request(build("HelmRelease", "shop/storage", ("Ready", "False"))), True),
        (4, [], build("HelmRelease", "shop/storage", ("Ready", "False")), False),
        (3, [], build("HelmRelease", "shop/storage"), False),
        (4, ["--concurrent=2", "--concurrent=10"], build("HelmRelease", "shop/storage"), False),
        (2, ["--concurrent=2"], build("HelmRelease", "shop/storage"), True),
    ],
)
def test_release_gets_a_free_worker_before_the_wait_ends(busy, arguments, queued, has_to_wait):
    controller = workload(RUNNING, name="helm-controller", ready=True, spec={"args": arguments})
    releases = [*(installing(f"app-{number}", timeout="1m") for number in range(busy)), queued]
    assert measure(lambda _: join(controller, {"helmreleases": releases}), deadline=200) == (
        False,
        200 if has_to_wait else 70,
    )


def test_container_is_watched_until_it_has_run_for_the_minimum_time():
    assert measure(lambda _: join(workload(running(-100), ready=True)), uptime=UPTIME) == (True, 22)
    assert measure(lambda _: join(workload(running(0), ready=True)), uptime=UPTIME) == (True, 122)
    result, _ = wait(lambda _: join(workload(running(0), ready=True)), 10, uptime=UPTIME)
    assert [*map(str, result.observation.pending)] == [
        "Deployment shop/web: container app has not yet run for throwaway.min_uptime"
    ]


@pytest.mark.parametrize(("lifetime", "code", "seconds"), [(30, 1, 160), (30, 0, 160), (100, 1, 320)])
def test_container_that_always_exits_late_passes_the_bootstrap_but_not_the_watch(lifetime, code, seconds):
    def script(now):
        return join(crashing(now, lifetime, code=code))

    result, cluster = wait(script, uptime=UPTIME)
    assert (measure(script), cluster.seconds) == ((True, 2), seconds)
    assert [(str(state), state.reason) for state in result.observation.pending] == [
        ("Deployment shop/web: container app keeps exiting", "CrashLoopBackOff")
    ]


@pytest.mark.parametrize(("lifetime", "seconds"), [(30, 154), (116, 274)])
def test_container_that_exits_once_must_outlive_its_first_run(lifetime, seconds):
    assert measure(lambda now: join(crashing(now, lifetime, recovers=bool)), uptime=UPTIME) == (True, seconds)


@pytest.mark.parametrize(
    ("events", "seconds"),
    [
        ([], 222),
        ([warning("web-1", "Unhealthy", message="Liveness probe failed: 404")], 282),
        ([warning("db-1", "Unhealthy", message="Liveness probe failed"), warning("web-1", "Unhealthy")], 222),
    ],
)
def test_container_is_watched_until_its_liveness_probe_has_decided(events, seconds):
    probe = {"initialDelaySeconds": 200, "periodSeconds": 10, "failureThreshold": 3}
    objects = workload(
        running(0), ready=True, livenessProbe=probe, pod_spec={"terminationGracePeriodSeconds": 30}
    )
    assert measure(lambda _: join(objects, {"warnings": events}), uptime=UPTIME) == (True, seconds)


@pytest.mark.parametrize(
    ("fields", "seconds"),
    [
        ({"state": exited(0, 1, 0), "is_init": True}, 2),
        ({"state": exited(0, 1), "phase": "Failed"}, 2),
        ({"state": exited(0, 1, 0), "phase": "Succeeded"}, 2),
        ({"state": running(0), "is_init": True, "restartPolicy": "Always"}, 122),
    ],
)
def test_only_servers_and_sidecars_must_stay_up(fields, seconds):
    assert measure(lambda _: join(workload(ready=True, **fields)), uptime=UPTIME) == (True, seconds)


def test_container_is_inspected_although_an_earlier_one_is_ready_and_the_kubelet_has_no_statistics(
    monkeypatch,
):
    def get(cluster, what, path, **options):
        if "/stats/" in path:
            raise CannotObserve(what, "the workstation", "forbidden")
        return original(cluster, what, path, **options)

    original = Cluster.get
    monkeypatch.setattr(Cluster, "get", get)
    client = workload(RUNNING, name="web-shop", is_init=True, **CALL)
    result, _ = wait(lambda _: join(workload(RUNNING, name="admin", ready=True), client))
    assert [(state.ref.name, state.awaits) for state in result.observation.pending] == [
        ("web-shop", ("Service shop/db",))
    ]


def test_time_that_a_container_needs_to_become_ready_does_not_count_as_uptime():
    objects = workload(running(-300), ready=True)
    objects["pods"][0]["status"]["conditions"][0]["lastTransitionTime"] = stamp(-20)
    assert measure(lambda _: join(objects), uptime=UPTIME) == (True, 102)


def test_recovery_of_a_container_without_a_probe_is_followed_by_a_retry_of_its_kustomization():
    def script(seconds):
        failed = kustomization("app", "False", "HealthCheckFailed")
        return join(crashing(seconds, 20, lambda start: start > 60), {"kustomizations": [failed]})

    assert [seconds for seconds, _, _ in list_patches(script)] == [0, 128]


def test_status_that_lags_behind_the_pods_does_not_end_the_wait():
    def script(seconds):
        objects = workload(RUNNING, ready=not 2 <= seconds < 100)
        return join(objects, {"kustomizations": [kustomization("app", str(seconds >= 106), "Progressing")]})

    assert measure(script) == (True, 108)


def test_pods_that_are_replaced_without_a_failure_do_not_extend_the_watch():
    assert measure(lambda now: join(workload(running(now), number=now, ready=True)), uptime=UPTIME) == (
        True,
        122,
    )


def typed_service(name, kind, *ports):
    namespace, _, name = name.partition("/")
    spec = {"type": kind, "selector": {"app": name}, "ports": [{"port": port} for port in ports]}
    return {"metadata": {"namespace": namespace, "name": name}, "spec": spec}


def test_the_ingress_controller_is_preferred_to_its_webhook_and_to_other_load_balancers():
    services = [
        typed_service("ingress-nginx/controller-admission", "ClusterIP", 443),
        typed_service("apps/pihole", "LoadBalancer", 53, 80, 443),
        typed_service("apps/wiki", "ClusterIP", 80),
        typed_service(f"ingress-nginx/{routing.MIRROR_NAME}", "ClusterIP", 80, 443),
        typed_service("ingress-nginx/controller", "LoadBalancer", 80, 443),
    ]
    ranked = routing.rank_ingress_services(services, None)
    assert [*map(routing.name_of, ranked)] == ["ingress-nginx/controller", "apps/pihole"]
    assert [*map(routing.name_of, routing.rank_ingress_services(services, "apps/wiki"))] == ["apps/wiki"]


def test_the_derived_inventory_has_no_access_to_production(tmp_path):
    in_cluster = {"kubernetes_secret": {"namespace": "git", "name": "admin", "key": "password"}}
    document = {
        "cluster": {"name": "home", "context": "home", "domain": "home.example", "ca_file": "ca.pem"},
        "vantages": {"vps": {"kind": "ssh", "host": "vps.example"}},
        "credentials": {
            "admin": in_cluster,
            "token": {"command": ["pass", "token"]},
            "alice": {"file": "alice", "hosts": ["git.home.example"]},
        },
        "extra": {"url": "https://git.home.example"},
        "throwaway": {"credentials": {"alice": in_cluster}},
    }
    production = validate_document(document, tmp_path / "inventory.toml", destroyed=True)
    derived = settings.derive_inventory(production, Workspace(tmp_path))
    assert (derived.cluster.context, derived.cluster.ca_file, [*derived.vantages]) == (
        None,
        None,
        ["workstation"],
    )
    assert {*derived.credentials} == {"admin", "alice", "kubeconfig"}
    assert (derived.credentials["alice"].file, derived.credentials["alice"].hosts) == (
        None,
        ("git.home.example",),
    )
    assert derived.credentials["kubeconfig"].file == tmp_path / "kubeconfig"
    assert (derived.extra["url"], settings.list_withheld_credentials(production)) == (
        "https://git.home.example",
        ["token"],
    )


def test_a_repository_that_is_no_folder_is_refused(tmp_path):
    inventory = validate_document({}, tmp_path / "inventory.toml")
    with pytest.raises(UserError, match="is not a folder"):
        settings.find_checkout(tmp_path / "absent", inventory, tmp_path / "inventory.toml")
