from clusterspec.check.health.operators.events import EVENT_REPEATS, FAILED_UPDATE
from clusterspec.check.health.operators.overdue import OVERDUE
from clusterspec.check.health.operators.reconciliation import (
    NOT_RECONCILED,
    RENEWAL_OVERDUE,
    ROUTE_NOT_ACCEPTED,
)
from clusterspec.check.health.operators.rules import SUSPENDED
from clusterspec.check.health.operators.status_conditions import CONDITION_FAILED, NODE_UNHEALTHY
from clusterspec.check.health.operators.status_fields import KNOWN_STATE, STATUS_FAILED
from clusterspec.check.health.references.policy_targets import TARGET_NOT_FOUND
from clusterspec.check.health.workloads.stalled_rollouts import PAUSED
from tests.apiserver.objects import READY, condition
from tests.apiserver.site import ago, said
from tests.unit.check.health.examples import failing, harmless

HOUR, DAY = 3600, 86400


@failing(CONDITION_FAILED)
def certificate_not_ready(site):
    site.add("Certificate", "web", said("Ready", "False", "Failed", "the order has failed"))


@harmless(CONDITION_FAILED)
def hibernated(site):
    site.add("Widget", "db", said("Ready", "False", "Hibernated"))


def backup(site, day, phase):
    metadata = {"creationTimestamp": ago(DAY * (9 - day) + HOUR)}
    site.add("Backup", f"daily-2030010{day}", {"phase": phase}, metadata)["apiVersion"] = "velero.io/v1"


@failing(STATUS_FAILED)
def last_backup_failed(site):
    backup(site, 8, "Completed")
    backup(site, 9, "PartiallyFailed")


@harmless(STATUS_FAILED)
def earlier_backup_failed(site):
    backup(site, 8, "PartiallyFailed")
    backup(site, 9, "Completed")


@failing(NODE_UNHEALTHY)
def disk_pressure(site):
    site.add("Node", "one", {"conditions": [condition("Ready", "True"), condition("DiskPressure", "True")]})


@harmless(NODE_UNHEALTHY)
def etcd_voter(site):
    site.add("Node", "one", {"conditions": [condition("Ready", "True"), condition("EtcdIsVoter", "True")]})


def changed(site, seconds):
    metadata = {"generation": 2, "managedFields": [{"manager": "kubectl", "time": ago(seconds)}]}
    site.add("Kustomization", "apps", {**said("Ready", "True"), "observedGeneration": 1}, metadata)


@failing(NOT_RECONCILED)
def changed_an_hour_ago(site):
    changed(site, HOUR)


@harmless(NOT_RECONCILED)
def changed_just_now(site):
    changed(site, 5)


@failing(RENEWAL_OVERDUE)
def renewal_yesterday(site):
    site.add("Certificate", "web", {**said("Ready", "True"), "renewalTime": ago(DAY), "notAfter": ago(-DAY)})


@harmless(RENEWAL_OVERDUE)
def renewal_tomorrow(site):
    site.add("Certificate", "web", {**said("Ready", "True"), "renewalTime": ago(-DAY)})


def switched(item, switch, manager, *other_fields):
    fields = {f"f:{name}": {} for name in (switch, *other_fields)}
    item.setdefault("spec", {})[switch] = True
    item["metadata"]["managedFields"] = [
        {"manager": manager, "time": ago(HOUR), "fieldsV1": {"f:spec": fields}}
    ]


@failing(SUSPENDED)
def suspended_by_hand(site):
    switched(site.add("Kustomization", "apps"), "suspend", "flux")


@harmless(SUSPENDED)
def suspended_in_git(site):
    switched(site.add("Kustomization", "apps"), "suspend", "kustomize-controller", "path")


@failing(PAUSED)
def paused_by_hand(site):
    site.workload("web", READY)
    switched(site.item("Deployment"), "paused", "kubectl-rollout")


@harmless(PAUSED)
def paused_in_its_manifest(site):
    site.workload("web", READY)
    switched(site.item("Deployment"), "paused", "kubectl-client-side-apply", "template")


def warned(site, last):
    site.workload("web", READY)
    site.service()
    site.warn("SyncLoadBalancerFailed", "the quota is used up", "Service", "web")
    site.item("Event").update(firstTimestamp=ago(last + 600), lastTimestamp=ago(last))


@failing(EVENT_REPEATS)
def events_go_on(site):
    warned(site, 5)


@harmless(EVENT_REPEATS)
def events_have_ended(site):
    warned(site, HOUR)


def not_replaced(site, updated):
    site.add("StatefulSet", "db", {"replicas": 1, "readyReplicas": 1, "updatedReplicas": updated}, spec={})
    site.warn("FailedUpdate", "pod updates may not change fields", "StatefulSet", "db")


@failing(FAILED_UPDATE)
def pods_outdated(site):
    not_replaced(site, 0)


@harmless(FAILED_UPDATE)
def pods_up_to_date(site):
    not_replaced(site, 1)


def missing_application(site, **policy):
    status = {"health": {"status": "Missing", "lastTransitionTime": ago(2 * DAY)}}
    site.add("Application", "wiki", status, spec={"syncPolicy": policy})["apiVersion"] = (
        "argoproj.io/v1alpha1"
    )


@failing(KNOWN_STATE)
def missing_despite_automatic_sync(site):
    missing_application(site, automated={})


@harmless(KNOWN_STATE)
def not_yet_synced_by_hand(site):
    missing_application(site)


def hourly_sync(site, seconds):
    status = {**said("Synchronizing", "True", "SyncInProgress"), "lastSyncTime": ago(seconds)}
    source = site.add("ReplicationSource", "wiki", status, spec={"trigger": {"schedule": "0 * * * *"}})
    source["apiVersion"] = "volsync.backube/v1alpha1"


@failing(OVERDUE)
def synced_five_days_ago(site):
    hourly_sync(site, 5 * DAY)


@harmless(OVERDUE)
def next_sync_under_way(site):
    hourly_sync(site, 1.5 * HOUR)


def route(site, **metadata):
    site.add("HTTPRoute", "shop", metadata=metadata, spec={"parentRefs": [{"name": "main"}]})


@failing(ROUTE_NOT_ACCEPTED)
def route_without_status(site):
    site.workload("web", READY)
    route(site, creationTimestamp=ago(HOUR))


@harmless(ROUTE_NOT_ACCEPTED)
def manifest_of_a_route(site):
    route(site)


def login_policy(site):
    target = {"group": "gateway.networking.k8s.io", "kind": "HTTPRoute", "name": "shop-app"}
    site.add("SecurityPolicy", "login", spec={"targetRefs": [target]})["apiVersion"] = (
        "gateway.envoyproxy.io/v1"
    )


@failing(TARGET_NOT_FOUND)
def misnamed_route(site):
    route(site)
    login_policy(site)


@harmless(TARGET_NOT_FOUND)
def routes_unknown(site):
    login_policy(site)
