from clusterspec.check.health.logs.causes import INIT_CONTAINER_HANGS
from clusterspec.check.health.pods.containers import CRASH_LOOP_BACK_OFF, CREATE_CONTAINER_ERROR
from clusterspec.check.health.pods.image_pulls import IMAGE_PULL_BACK_OFF, INVALID_IMAGE_NAME
from clusterspec.check.health.pods.memory_kills import OOM_KILLED
from clusterspec.check.health.pods.probes import (
    LIVENESS_PROBE_FAILED,
    READINESS_FLAPS,
    READINESS_PROBE_FAILED,
    STARTUP_PROBE_FAILED,
)
from clusterspec.core.findings.rules import NOT_READY
from tests.apiserver import failures
from tests.apiserver.objects import READY, container, waiting
from tests.apiserver.site import ago, as_init, ended, running
from tests.unit.check.health.examples import failing, harmless

PROBE = {"httpGet": {"port": "http"}}


def restarted(restarts, *, since, lived=1, pause=0, ready=True, code=1, reason="Error"):
    """The status of a pod whose container has run again for `since` seconds, after a back-off of `pause`."""
    last = {
        "reason": reason,
        "exitCode": code,
        "startedAt": ago(since + pause + lived),
        "finishedAt": ago(since + pause),
    }
    status = container({"running": {"startedAt": ago(since)}}, ready=ready, restarts=restarts, last=last)
    return {**(READY if ready else running(since + pause)), "containerStatuses": [status]}


failing(CRASH_LOOP_BACK_OFF)(failures.FAILURES["unset-variable"].build)
harmless(CRASH_LOOP_BACK_OFF)(failures.HEALTHY["recovered"])
failing(LIVENESS_PROBE_FAILED)(failures.FAILURES["probe-on-another-port"].build)
failing(READINESS_PROBE_FAILED)(failures.FAILURES["never-ready"].build)
failing(IMAGE_PULL_BACK_OFF)(failures.FAILURES["absent-image"].build)
failing(INIT_CONTAINER_HANGS)(failures.FAILURES["awaited-service"].build)


@failing(OOM_KILLED)
def killed_for_memory_at_each_start(site):
    site.workload("web", ended(137, "OOMKilled"), app={"resources": {"limits": {"memory": "32Mi"}}})


@harmless(OOM_KILLED)
def killed_for_memory_yesterday(site):
    site.workload("web", restarted(1, since=86400, code=137, reason="OOMKilled"))


@harmless(LIVENESS_PROBE_FAILED)
def killed_once_by_its_probe(site):
    site.workload("web", restarted(1, since=600, lived=30, code=137), app={"livenessProbe": PROBE})
    site.warn("Unhealthy", "Liveness probe failed: context deadline exceeded", count=3)
    site.item("Event")["lastTimestamp"] = ago(630)


@failing(STARTUP_PROBE_FAILED)
def killed_by_its_startup_probe(site):
    site.workload("web", ended(137, lived=30), app={"startupProbe": PROBE})
    site.warn("Unhealthy", "Startup probe failed: connect: connection refused")


@harmless(STARTUP_PROBE_FAILED)
def slow_start_within_its_probe(site):
    status = running(180)
    status["containerStatuses"][0]["started"] = False
    site.workload("web", status, app={"startupProbe": {**PROBE, "periodSeconds": 10, "failureThreshold": 60}})
    site.warn("Unhealthy", "Startup probe failed: connect: connection refused")


@harmless(READINESS_PROBE_FAILED)
def just_started(site):
    site.workload("web", running(20), app={"readinessProbe": PROBE})
    site.warn("Unhealthy", "Readiness probe failed: connect: connection refused", count=2)


@failing(NOT_READY)
def closed_readiness_gate(site):
    status = {**running(300), "containerStatuses": [container(ready=True)], "startTime": ago(300)}
    site.workload("web", status, readinessGates=[{"conditionType": "example.org/registered"}])


@harmless(NOT_READY)
def task_that_is_not_ready(site):
    site.add("Pod", "task", running(300), spec={"restartPolicy": "Never", "containers": [{"name": "app"}]})


@harmless(INIT_CONTAINER_HANGS)
def init_container_just_started(site):
    site.workload("web", as_init(running(20)), initContainers=failures.INIT)


@harmless(IMAGE_PULL_BACK_OFF)
def pulled_at_the_second_attempt(site):
    site.workload("web", READY)
    site.warn("Failed", 'Failed to pull image "example.org/app:1": i/o timeout', count=1)


@failing(INVALID_IMAGE_NAME)
def capital_letters(site):
    site.workload("web", waiting("InvalidImageName", "repository name must be lowercase"))


@harmless(INVALID_IMAGE_NAME)
def image_on_the_node(site):
    site.workload("web", READY, app={"imagePullPolicy": "Never"})


@failing(CREATE_CONTAINER_ERROR)
def image_runs_as_root(site):
    message = "container has runAsNonRoot and image will run as root"
    site.workload("web", waiting("CreateContainerConfigError", message))


@harmless(CREATE_CONTAINER_ERROR)
def being_created(site):
    site.workload("web", {**waiting("ContainerCreating"), "startTime": ago(5)})


def failed_probes(site, *, first, last, count=80):
    status = {
        **READY,
        "containerStatuses": [container({"running": {"startedAt": ago(first + 5)}}, ready=True)],
    }
    site.workload("web", status, app={"readinessProbe": PROBE})
    site.warn("Unhealthy", "Readiness probe failed: context deadline exceeded", count=count)
    site.item("Event").update(firstTimestamp=ago(first), lastTimestamp=ago(last))


@failing(READINESS_FLAPS)
def probe_fails_now_and_then(site):
    failed_probes(site, first=36000, last=300)


@harmless(READINESS_FLAPS)
def probe_failed_during_a_slow_start(site):
    failed_probes(site, first=1000, last=200)


@harmless(READINESS_FLAPS)
def probe_has_missed_a_few_times(site):
    failed_probes(site, first=36000, last=300, count=6)


@failing(CRASH_LOOP_BACK_OFF)
def running_again_after_a_back_off(site):
    site.workload("web", restarted(5, since=4, lived=12, pause=160, ready=False))


@harmless(CRASH_LOOP_BACK_OFF)
def node_restarted_twice(site):
    for name in ("web", "wiki"):
        site.workload(name, restarted(4, since=1500, lived=2400, pause=20, code=255), nodeName="east")
