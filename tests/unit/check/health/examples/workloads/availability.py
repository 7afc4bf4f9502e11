from datetime import UTC, datetime

from clusterspec.check import health
from clusterspec.check.health.admission.refusals import (
    ADMISSION_DENIED,
    FAILED_CREATE,
    POD_SECURITY_VIOLATION,
    QUOTA_NEEDS_RESOURCES,
    WEBHOOK_FAILS,
)
from clusterspec.check.health.nodes.memory_pressure import NODE_STARVED
from clusterspec.check.health.pods.starts import (
    CONTAINER_CREATING,
    EVICTED,
    FAILED_ATTACH_VOLUME,
    FAILED_CREATE_POD_SAND_BOX,
    FAILED_MOUNT,
)
from clusterspec.check.health.settings.expectations import Expectations
from clusterspec.check.health.workloads.availability import (
    NODE_NOT_READY,
    PROGRESS_DEADLINE_EXCEEDED,
    SELECTS_NO_NODE,
    START_RETRIED,
    UNAVAILABLE,
)
from clusterspec.check.health.workloads.rollouts import ROLLOUT_BLOCKED
from clusterspec.check.health.workloads.shared_servers import CLIENTS_REFUSED
from clusterspec.check.health.workloads.stalled_rollouts import SCALED_TO_ZERO
from clusterspec.core.findings.rules import QUOTA_EXCEEDED
from tests.apiserver import failures
from tests.apiserver.objects import READY, waiting
from tests.apiserver.site import ago, ended, said
from tests.unit.check.health.examples import failing, harmless
from tests.unit.check.health.examples.pods.containers import PROBE, restarted

for rule, name in {
    UNAVAILABLE: "agent-missing-on-a-node",
    PROGRESS_DEADLINE_EXCEEDED: "rollout-stuck",
    SCALED_TO_ZERO: "database-scaled-down",
    FAILED_ATTACH_VOLUME: "attached-elsewhere",
    FAILED_CREATE_POD_SAND_BOX: "no-sandbox",
    FAILED_CREATE: "account-missing",
    QUOTA_NEEDS_RESOURCES: "limit-missing",
    POD_SECURITY_VIOLATION: "restricted",
    QUOTA_EXCEEDED: "quota-used-up",
    WEBHOOK_FAILS: "dead-webhook",
}.items():
    failing(rule)(failures.FAILURES[name].build)


def daemon_set(site, pods, *, spec=None, status=None, **pod_spec):
    """A DaemonSet "agent". pods: the status of its pod on each node, by the node's name."""
    labels = {"app": "agent"}
    pod = {"containers": [{"name": "app", "image": "example.org/app:1"}], **pod_spec}
    ready = sum(own["conditions"][0]["status"] == "True" for own in pods.values())
    counts = {
        "desiredNumberScheduled": len(pods),
        "updatedNumberScheduled": len(pods),
        "numberReady": ready,
        **(status or {}),
    }
    template = {"metadata": {"labels": labels}, "spec": pod}
    site.add(
        "DaemonSet",
        "agent",
        counts,
        spec={"selector": {"matchLabels": labels}, "template": template, **(spec or {})},
    )
    for node, own in pods.items():
        metadata = {"labels": dict(labels), **site.owned("DaemonSet", "agent")}
        site.add("Pod", f"agent-{node}", own, metadata, spec={**pod, "nodeName": node})


def creating(seconds):
    return {**waiting("ContainerCreating"), "startTime": ago(seconds)}


@harmless(UNAVAILABLE, PROGRESS_DEADLINE_EXCEEDED, SCALED_TO_ZERO)
def just_scaled_up(site):
    status = said("Progressing", "True", "ReplicaSetUpdated", since=5)
    status["conditions"][0]["lastUpdateTime"] = ago(5)
    site.workload("web", READY, replicas=2, status=status)


@failing(SELECTS_NO_NODE)
def daemon_set_without_nodes(site):
    daemon_set(site, {}, nodeSelector={"gpu": "yes"})


@harmless(SELECTS_NO_NODE, NODE_NOT_READY)
def daemon_set_on_a_ready_node(site):
    failures.node(site, "east")
    daemon_set(site, {"east": READY})


@failing(CONTAINER_CREATING)
def creating_for_ten_minutes(site):
    site.workload("web", creating(600))


@harmless(CONTAINER_CREATING)
def pulling_a_large_image(site):
    site.workload("web", creating(120))


@failing(FAILED_MOUNT)
def mount_refused(site):
    site.workload("web", creating(120))
    site.warn("FailedMount", 'MountVolume.SetUp failed for volume "media" : access denied by server')


@harmless(FAILED_MOUNT, FAILED_ATTACH_VOLUME, FAILED_CREATE_POD_SAND_BOX)
def started_at_the_second_attempt(site):
    site.workload("web", READY)
    for reason in ("FailedMount", "FailedAttachVolume", "FailedCreatePodSandBox"):
        site.warn(reason, "context deadline exceeded", count=1)


@failing(NODE_NOT_READY)
def pod_on_a_lost_node(site):
    failures.node(site, "lost", "Unknown")
    site.workload("web", {**READY, **said("Ready", "False")}, nodeName="lost")


@failing(ADMISSION_DENIED)
def denied_by_a_policy(site):
    failures.refused(site, 'admission webhook "tags.example.org" denied the request: the tag is latest')


@harmless(
    FAILED_CREATE,
    QUOTA_NEEDS_RESOURCES,
    POD_SECURITY_VIOLATION,
    ADMISSION_DENIED,
    QUOTA_EXCEEDED,
    WEBHOOK_FAILS,
)
def refused_once(site):
    site.workload("web", READY)
    site.warn("FailedCreate", 'pods "web-x" is forbidden: exceeded quota: cpu', "Deployment", "web", count=1)


def evicted(site, times):
    site.workload(
        "web", READY, *[{**failures.EVICTED, **said("Ready", "False", since=60)}] * times, replicas=1
    )


@failing(EVICTED)
def evicted_twice(site):
    evicted(site, 2)


@harmless(EVICTED)
def evicted_once(site):
    evicted(site, 1)


LOST = {**READY, **said("Ready", "False")}


def with_laptops(site):
    """The snapshot of a cluster whose owner says that the laptops may be away."""
    snapshot = health.snapshot_from_objects(site.items, site.logs, taken=datetime.now(UTC))
    return snapshot.with_expectations(Expectations(optional_nodes=("laptop*",)))


def agents_and_a_laptop(site, updated, **spec):
    for name, status in {"east": "True", "west": "True", "laptop": "Unknown"}.items():
        failures.node(site, name, status)
    pods = {"east": READY, "west": READY, "laptop": LOST}
    daemon_set(
        site,
        pods,
        status={"updatedNumberScheduled": updated},
        spec=spec,
        tolerations=[{"operator": "Exists"}],
    )
    return with_laptops(site)


@failing(ROLLOUT_BLOCKED)
def laptop_uses_up_what_may_be_unavailable(site):
    return agents_and_a_laptop(site, 0)


@harmless(ROLLOUT_BLOCKED, NODE_NOT_READY, UNAVAILABLE)
def only_the_laptop_is_outdated(site):
    return agents_and_a_laptop(site, 2)


@harmless(ROLLOUT_BLOCKED)
def rollout_has_room_beside_the_laptop(site):
    return agents_and_a_laptop(site, 0, updateStrategy={"rollingUpdate": {"maxUnavailable": "50%"}})


def clients_of_a_database(site, status, log, count=3):
    site.workload("mysql", READY)
    site.service("mysql")
    site.workload("registry", READY)
    site.service("registry")
    env = [{"name": "DATABASE", "value": "mysql:80"}, {"name": "REGISTRY", "value": "http://registry"}]
    for number in range(count):
        site.workload(f"client{number}", status, app={"env": env})
        site.log(log, pod=f"client{number}-0")


TOO_MANY_CONNECTIONS = """org.springframework.beans.factory.BeanCreationException: Error creating bean with name 'pool'
Caused by: java.sql.SQLNonTransientConnectionException: Too many connections
\tat com.mysql.cj.jdbc.exceptions.SQLError.createSQLException(SQLError.java:110)
\tat com.zaxxer.hikari.pool.HikariPool.checkFailFast(HikariPool.java:561)"""


@failing(CLIENTS_REFUSED)
def database_has_no_connection_left(site):
    clients_of_a_database(site, ended(), TOO_MANY_CONNECTIONS)


@harmless(CLIENTS_REFUSED)
def clients_work(site):
    clients_of_a_database(site, READY, "connected to mysql:80")


@failing(START_RETRIED)
def registry_does_not_resolve_yet(site):
    error = "dial tcp: lookup example.org: no such host"
    site.workload("web", {**waiting("ErrImagePull", error), "startTime": ago(30)})


@harmless(START_RETRIED)
def first_mount_has_failed(site):
    site.workload("web", creating(5))
    site.warn("FailedMount", "failed to sync secret cache: timed out waiting for the condition", count=1)


def starved(site, *, since=None, limit=None):
    """One container was OOMKilled, and two ended as their probes would end them. since: they have run again."""
    probed = {"livenessProbe": PROBE}
    ends = {
        "cache": (137, "OOMKilled", {"resources": {"limits": limit or {}}}),
        "web": (137, "Error", probed),
        "operator": (0, "Completed", probed),
    }
    for name, (code, reason, app) in ends.items():
        again = since and restarted(5, since=since, lived=50, code=code, reason=reason)
        site.workload(name, again or ended(code, reason, lived=50), app=app, nodeName="east")


failing(NODE_STARVED)(starved)


@harmless(NODE_STARVED)
def starved_yesterday(site):
    starved(site, since=86400)
