"""The headline of a blocked bootstrap, and the findings about restarts, on a scripted cluster."""

import base64
import json
from types import SimpleNamespace

import pytest

from clusterspec.bootstrap.throwaway.cluster import admission, restrictions
from clusterspec.bootstrap.throwaway.verdicts import blockers
from clusterspec.bootstrap.throwaway.verdicts.timeline import Timeline
from clusterspec.bootstrap.throwaway.verdicts.verdict import Verdict
from clusterspec.bootstrap.throwaway.workspace import Workspace
from clusterspec.check import health
from clusterspec.core.findings.ref import Ref
from clusterspec.target.inventory.throwaway import Throwaway
from clusterspec.target.provider import ProviderOptions
from tests.unit.bootstrap.throwaway.scripted import (
    ROOT,
    RUNNING,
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
    wait,
    workload,
)

NO_SECRET = {"waiting": {"reason": "CreateContainerConfigError", "message": 'secret "store" not found'}}
NEEDS_SECRET = {"envFrom": [{"secretRef": {"name": "store"}}]}
OWNERS = {"Secret shop/store": "Kustomization flux-system/secrets"}


def take_snapshot(cluster):
    objects = cluster.script(cluster.seconds)
    items = [item for value in objects.values() if isinstance(value, list) for item in value]
    for item in objects.get("pods", ()):
        for owner in (
            owner for owner in item["metadata"]["ownerReferences"] if owner["kind"] == "ReplicaSet"
        ):
            items.append(build("ReplicaSet", f"shop/{owner['name']}", api="apps/v1"))
            items[-1]["metadata"]["ownerReferences"] = [
                {"kind": "Deployment", "name": owner["name"][:-5], "controller": True}
            ]
    return health.snapshot_from_objects(
        items, complete={kind: ["shop"] for kind in ("Secret", "Service", "Pod")}
    )


def explain(script, owners=OWNERS):
    result, cluster = wait(script)
    return blockers.explain_pending(result.observation.pending, take_snapshot(cluster), owners)


def waiting_for(name, other):
    client = workload(RUNNING, name=name, is_init=True, command=["wget", f"http://{other}"])
    return client | {"services": [service(name)]}


def test_headline_is_the_cause_of_the_server_and_not_the_first_client_in_the_alphabet():
    def script(seconds):
        store = workload(NO_SECRET, name="store", **NEEDS_SECRET) | {"services": [service("store")]}
        bystander = {"widgets": [build("Widget", "shop/abacus", ("Ready", "False", "Jammed", "stuck"))]}
        clients = join(
            crashing(seconds, name="accounts"),
            waiting_for("billing", "accounts"),
            {"services": [service("accounts")]},
        )
        return join(clients, store, bystander, {"logs": {"accounts-1": "cannot connect to store:8080"}})

    causes = explain(script)
    assert [(cause.object, cause.level, cause.change) for cause in causes] == [
        ("Secret shop/store", "problem", ""),
        ("Widget shop/abacus", "problem", ""),
    ]


def test_cycle_is_the_only_cause_of_the_objects_that_wait_for_it():
    members = [dependent("albums", "proxy"), dependent("proxy", "routes"), dependent("routes", "proxy")]
    (cause,) = explain(lambda _: join({"kustomizations": members}, workload(RUNNING)))
    assert (cause.object, cause.reason, cause.remediation) == (
        "Kustomization flux-system/proxy",
        "DependencyCycle",
        "Remove one of these dependencies.",
    )


def test_workloads_that_wait_for_each_other_are_called_a_cycle():
    (cause,) = explain(
        lambda _: join(waiting_for("portal", "auth"), waiting_for("auth", "portal"), waiting_for("a", "auth"))
    )
    assert str(cause) == (
        "Deployment shop/auth: DependencyCycle: it is in a dependency cycle: it waits for Deployment shop/portal, "
        "which waits for Deployment shop/auth"
    )


def test_missing_service_is_the_cause_of_the_container_that_waits_for_it():
    assert [(cause.object, cause.reason) for cause in explain(lambda _: join(waiting_for("web", "db")))] == [
        ("Service shop/db", "NotFound")
    ]


def explain_missing_secret(secrets):
    web = workload(NO_SECRET, owner="Kustomization flux-system/app", **NEEDS_SECRET)
    return explain(lambda _: join(web, {"kustomizations": [checking("app", wait=True), secrets]}))


def test_object_whose_kustomization_waits_for_its_consumer_gets_advice_to_change_depends_on():
    (cause,) = explain_missing_secret(dependent("secrets", "app"))
    assert cause.message.endswith("would create it, but waits for Deployment shop/web: a dependency cycle")
    assert cause.remediation == (
        "Change dependsOn so that Kustomization flux-system/secrets is applied before what needs Secret shop/store."
    )


def test_object_whose_kustomization_waits_for_another_one_gets_no_advice_to_reorder():
    (cause,) = explain_missing_secret(dependent("secrets", "other"))
    assert cause.message.endswith("would create it, but its dependency 'other' is not ready")
    assert cause.remediation == "Fix that dependency of Kustomization flux-system/secrets first."


def test_dependency_that_does_not_exist_is_listed_before_the_object_that_it_holds_up():
    message, entries = "dependency 'flux-system/vault' not found", [{"name": "vault"}]
    causes = explain_missing_secret(
        kustomization("secrets", "False", "DependencyNotReady", message, dependsOn=entries)
    )
    assert "vault" in causes[0].object + causes[0].message
    assert [cause.object for cause in causes][1:] == ["Secret shop/store"]


@pytest.mark.parametrize("secrets", [checking("secrets"), dependent("unrelated", "app")])
def test_object_whose_kustomization_does_not_wait_keeps_its_own_advice(secrets):
    (cause,) = explain_missing_secret(secrets)
    assert "Kustomization flux-system/secrets" not in cause.message + cause.remediation


def test_object_that_the_diagnosis_cannot_explain_is_reported_with_its_own_message():
    (cause,) = explain(
        lambda _: join(
            {
                "kustomizations": [
                    build("Kustomization", "shop/new"),
                    dependent("a", "new") | {"spec": {"dependsOn": [{"name": "new", "namespace": "shop"}]}},
                ]
            }
        )
    )
    assert (str(cause), cause.remediation) == (
        "Kustomization shop/new: UnitNotReady: its controller has not reconciled it",
        f"Run again with --keep, then `{cause.object.kubectl('describe')}`.",
    )


def test_job_that_keeps_failing_below_its_limit_is_reported_with_its_last_error():
    def script(seconds):
        starts = [start for start in (0, 10, 30, 70, 150) if start <= seconds]
        pods = [pod(exited(start, start), kind="Job", number=start, phase="Failed") for start in starts]
        return join({"jobs": [build("Job", "shop/web", api="batch/v1")], "pods": pods})

    result, cluster = wait(script)
    snapshot = take_snapshot(cluster)
    snapshot.logs = tuple(
        health.Log(Ref("Pod", "shop", name), "app", text)
        for name, text in (
            ("other-1", "error: other"),
            ("web-70", ""),
            ("web-150", "error: malformed key\nbye"),
        )
    )
    (cause,) = blockers.explain_pending(result.observation.pending, snapshot, {})
    assert str(cause) == "Job shop/web: CrashLoopBackOff: container app keeps exiting: error: malformed key"


@pytest.fixture
def create_verdict(tmp_path, monkeypatch):
    monkeypatch.setattr("clusterspec.bootstrap.throwaway.verdicts.verdict.capture_snapshot", take_snapshot)

    def create(script, **settings):
        cluster = Cluster(script)
        return Verdict(Workspace(tmp_path), Throwaway(**settings), cluster), cluster

    return create


def restrict(verdict, name):
    (verdict.workspace.folder / admission.LOG_FILE).write_text(json.dumps([name, ["privileged"]]) + "\n")


def test_timeline_fails_at_the_cause_and_does_not_show_a_suspended_object_as_ready(create_verdict):
    web = workload(NO_SECRET, owner="Kustomization flux-system/app", **NEEDS_SECRET)
    others = [checking("app", wait=True), dependent("secrets", "app"), kustomization("media", suspend=True)]
    verdict, cluster = create_verdict(lambda _: join(web, {"kustomizations": others}))
    verdict.workspace.owners_file.write_text(json.dumps(OWNERS))
    phases = []
    timeline = Timeline(
        ProviderOptions(listener=SimpleNamespace(finished=phases.append, waiting=lambda _: None)), verdict
    )

    timeline.report_result(
        cluster,
        "02-Flux",
        timeline.create_watcher(cluster, "02-Flux", lambda _: None, lambda _: False).wait(),
    )

    assert [(phase.unit, str(phase.outcome)) for phase in phases] == [
        (ROOT, "ready"),
        ("Secret shop/store", "failed"),
        ("Kustomization flux-system/app", "abandoned"),
        ("Kustomization flux-system/secrets", "abandoned"),
    ]
    assert phases[1].detail.endswith(
        "a dependency cycle (nothing has made progress for 50 s; throwaway.quiet extends this wait)"
    )
    assert [cause.object for cause in verdict.read_findings()] == ["Secret shop/store"]
    assert verdict.read_untested() == {"Kustomization flux-system/media": "it is suspended"}


def test_container_that_keeps_exiting_late_fails_the_watch(create_verdict):
    verdict, cluster = create_verdict(lambda seconds: join(crashing(seconds, 30)))
    (cause,) = verdict.watch_containers(cluster)
    assert (cause.object, cause.level) == ("Deployment shop/web", "problem")
    assert cause.evidence[-1] == "nothing has made progress for 160 s; throwaway.quiet extends this wait"


def test_watch_lasts_for_the_configured_minimum_time_and_ends_at_the_deadline(create_verdict):
    verdict, cluster = create_verdict(lambda _: join(workload(running(0), ready=True)), min_uptime=300)
    assert (verdict.watch_containers(cluster), cluster.seconds) == ([], 302)
    verdict, cluster = create_verdict(lambda _: join(workload(running(0), ready=True)), deadline=60)
    assert (len(verdict.watch_containers(cluster)), cluster.seconds) == (1, 60)


RECOVERED = workload(running(-500), ready=True, restarts=2, last=exited(-520, -510))
RECOVERY = "container app recovered after 2 restarts; it last exited with code 1 (Error)"


@pytest.mark.parametrize(
    ("log", "ending", "advice"),
    [
        ("", "", "No action is needed if this is expected. To fail on restarts, set throwaway.max_restarts."),
        (
            "starting\nerror: cannot connect to db:5432 or http://gone\nbye",
            ": error: cannot connect to db:5432 or http://gone; it waited for Service shop/db",
            "To avoid the restarts, let it start after that Service is ready, with dependsOn or a sync wave.",
        ),
    ],
)
def test_recovered_restarts_are_a_warning_with_the_last_error_and_the_dependency(
    create_verdict, log, ending, advice
):
    verdict, cluster = create_verdict(lambda _: join(RECOVERED, {"log": log, "services": [service("db")]}))
    (finding,) = verdict.watch_containers(cluster)
    assert (str(finding), finding.level) == (
        f"Deployment shop/web: StartNotClean: {RECOVERY}{ending}",
        "warning",
    )
    assert finding.remediation == advice
    assert any("previous=true" in path for path in cluster.reads)


@pytest.mark.parametrize(
    ("limit", "level", "ending"), [(2, "warning", ""), (1, "problem", "; throwaway.max_restarts is 1")]
)
def test_more_restarts_than_the_setting_allows_fail(create_verdict, limit, level, ending):
    verdict, cluster = create_verdict(lambda _: join(RECOVERED), max_restarts=limit)
    assert [(finding.level, finding.message) for finding in verdict.watch_containers(cluster)] == [
        (level, RECOVERY + ending)
    ]


def test_failed_pods_of_a_completed_job_count_as_restarts_and_secrets_stay_out_of_the_warning(create_verdict):
    ends = [
        pod(exited(0, end, code), kind="Job", number=end, phase="Failed")
        for end, code in ((1, 2), (9, 1), (20, 0))
    ]
    secret = build("Secret", "shop/db") | {"data": {"word": base64.b64encode(b"k7Qm2xVz9LpT4w").decode()}}
    del secret["apiVersion"], secret["kind"]  # as in a list
    objects = {"jobs": [build("Job", "shop/web", ("Complete", "True"))], "pods": ends, "secrets": [secret]}
    verdict, cluster = create_verdict(lambda _: join(objects, {"logs": {"web-9": "refused k7Qm2xVz9LpT4w"}}))
    (finding,) = verdict.watch_containers(cluster)
    assert finding.message.startswith(f"{RECOVERY}: refused ")
    assert "k7Qm2xVz9LpT4w" not in finding.message
    assert cluster.reads["/api/v1/secrets fieldSelector=type!=helm.sh/release.v1"] == "the Secrets"


def test_restarts_of_the_control_plane_are_not_reported(create_verdict):
    etcd = json.loads(json.dumps(RECOVERED).replace('"shop"', '"kube-system"').replace('"app"', '"etcd"'))
    verdict, cluster = create_verdict(lambda _: join(etcd))
    assert verdict.watch_containers(cluster) == []


def test_restricted_workload_that_crashes_during_the_watch_is_not_tested(create_verdict):
    verdict, cluster = create_verdict(lambda seconds: join(crashing(seconds + 40, 30)))
    restrict(verdict, "Deployment shop/web")
    assert verdict.watch_containers(cluster) == []
    assert verdict.read_untested() == {"Deployment shop/web": "it runs without its access to this machine"}


@pytest.mark.parametrize(
    ("conditions", "is_blocked"), [([("Failed", "True", "BackoffLimitExceeded")], False), ([], True)]
)
def test_restricted_job_stops_blocking_the_bootstrap_only_once_it_has_failed(
    create_verdict, conditions, is_blocked
):
    verdict, cluster = create_verdict(lambda _: join({"jobs": [build("Job", "shop/scan", *conditions)]}))
    restrict(verdict, "Job shop/scan")
    rescued = []
    result = verdict.create_watcher(cluster, lambda _: None, rescued.append).wait()
    assert (bool(result.why), bool(rescued)) == (is_blocked, is_blocked)


def test_dropped_request_is_the_cause_of_the_workload_that_fails(create_verdict, monkeypatch):
    verdict, cluster = create_verdict(lambda seconds: join(crashing(seconds), crashing(seconds, name="wiki")))
    enforced = restrictions.Restrictions(
        {}, frozenset(), {"Deployment shop/web": "dropped"}, {"Deployment shop/web": "Allow."}
    )
    monkeypatch.setattr(restrictions, "read", lambda _: enforced)
    web, wiki = verdict.watch_containers(cluster)
    assert (web.reason, web.message, web.remediation) == (
        "RequestsDropped",
        f"dropped; {wiki.message}",
        "Allow.",
    )


@pytest.mark.parametrize(("namespace", "is_awaited"), [("kube-system", False), ("shop", True)])
def test_watch_waits_for_the_liveness_probe_of_coredns_only_if_the_repository_deploys_it(
    create_verdict, namespace, is_awaited
):
    objects = workload(running(0), ready=True, livenessProbe={"initialDelaySeconds": 60, "periodSeconds": 10})
    objects = json.loads(
        json.dumps(objects).replace('"shop"', f'"{namespace}"').replace('"name": "app"', '"name": "coredns"')
    )
    verdict, cluster = create_verdict(lambda _: join(objects), min_uptime=1)
    assert verdict.watch_containers(cluster) == []
    assert (cluster.seconds >= 80) == is_awaited


def test_failed_dry_run_of_argo_cd_is_reported_with_the_error_of_its_object():
    task = {
        "kind": "Middleware",
        "name": "auth",
        "status": "SyncFailed",
        "message": "could not find traefik.io/Middleware",
    }
    operation = {"phase": "Failed", "message": "tasks are not valid", "syncResult": {"resources": [task]}}
    status = {"sync": {"status": "OutOfSync"}, "health": {"status": "Missing"}, "operationState": operation}
    application = build("Application", "argocd/wiki", api="argoproj.io/v1alpha1", **status)
    (cause,) = explain(lambda _: join({"applications": [application]}))
    assert cause.message == "tasks are not valid; Middleware auth: could not find traefik.io/Middleware"
