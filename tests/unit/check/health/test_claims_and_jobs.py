"""Claims, deletions, quotas and Jobs are reported once, in words that lead to the right place."""

import pytest

from tests.apiserver import failures
from tests.apiserver.objects import READY, container
from tests.apiserver.site import Site, ago, said
from tests.unit.check.health.examples.workloads.jobs import failed_job
from tests.unit.check.health.objects import deleted
from tests.unit.check.health.verdicts import causes, names, only_cause

FLUX = {"labels": {"kustomize.toolkit.fluxcd.io/name": "apps"}}


def bound_volume(site, claim, **metadata):
    failures.volume(site, "east")
    site.items.pop()
    volume = site.item("PersistentVolume")
    volume["spec"]["claimRef"] = {"namespace": "shop", "name": claim}
    volume["status"] = {"phase": "Bound"}
    volume["metadata"] |= metadata


def test_a_pending_pvc_without_a_class_names_the_pvc_that_the_matching_pv_is_bound_to():
    site = Site("shop")
    bound_volume(site, "other")
    failures.claim(site, "Pending", storageClassName="")
    cause = only_cause(site)
    assert cause.reason == "ClaimPending"
    assert cause.message.endswith(
        "PersistentVolume shop would fit, but is already bound to PersistentVolumeClaim shop/other"
    )


def test_the_pv_of_a_pvc_stuck_terminating_is_not_reported_separately():
    site = Site("shop")
    bound_volume(site, "data", **deleted(600, "kubernetes.io/pv-protection"))
    site.add("PersistentVolumeClaim", "data", {"phase": "Bound"}, deleted(600, "example.org/snapshot"))
    cause = only_cause(site)
    assert str(cause.object) == "PersistentVolumeClaim shop/data"
    assert (
        cause.remediation
        == "Check that the controller behind example.org/snapshot runs: `kubectl get pods --all-namespaces`"
    )


@pytest.mark.parametrize(
    ("resource", "used", "hard", "suspect"),
    [
        ("persistentvolumeclaims", "2", "2", True),
        ("count/persistentvolumeclaims", "1", "2", False),
        ("requests.storage", "9Gi", "10Gi", True),
        ("services", "11", "11", False),
    ],
)
def test_an_exhausted_quota_for_the_kind_of_a_missing_object_is_suspected(resource, used, hard, suspect):
    site = Site("shop")
    site.add("ResourceQuota", "team", {"hard": {resource: hard}, "used": {resource: used}})
    site.add("PersistentVolumeClaim", "other", {"phase": "Bound"})
    site.workload("web", READY, **failures.mounts())
    (absent,) = (cause for cause in causes(site) if cause.reason == "NotFound")
    words = f"suspect: ResourceQuota shop/team may refuse it ({resource}: {used} of {hard} used)"
    assert absent.message.endswith(words) == suspect


@pytest.mark.parametrize(
    ("metadata", "counts"),
    [
        (FLUX, True),
        ({"annotations": {"argocd.argoproj.io/tracking-id": "shop:batch/Job:shop/migrate"}}, True),
        ({"labels": {"app.kubernetes.io/managed-by": "Helm"}}, False),
        ({**FLUX, "annotations": {"helm.sh/hook": "pre-upgrade"}}, False),
        ({**FLUX, **Site("shop").owned("Widget", "scanner")}, False),
    ],
)
def test_an_old_job_failure_is_reported_only_if_gitops_manages_the_job(metadata, counts):
    site = Site("shop")
    failed_job(site, "migrate", 3 * 86400, **metadata)
    assert names(site) == ["Job shop/migrate: JobFailed"] * counts


@pytest.mark.parametrize(
    ("failed", "later", "mended"),
    [
        ("migrate-x7k2p", "migrate-b9zzq", True),
        ("migrate", "migrate-again", True),
        ("db-migrate", "db-backup", False),
    ],
)
def test_a_job_failure_is_cleared_only_by_a_later_job_with_the_same_base_name(failed, later, mended):
    site = Site("shop")
    failed_job(site, failed, 600)
    site.add("Job", later, said("Complete", "True"), {"creationTimestamp": ago(60)})
    assert names(site) == [f"Job shop/{failed}: JobFailed"] * (not mended)


@pytest.mark.parametrize(("code", "words"), [(1, "container app exited with code 1"), (0, "container proxy")])
def test_a_failed_job_is_blamed_on_its_sidecar_only_if_nothing_else_failed(code, words):
    site = Site("shop")
    failed_job(site, "migrate", 600)
    status = {
        "phase": "Failed",
        "initContainerStatuses": [{**container({"terminated": {"exitCode": 143}}), "name": "proxy"}],
        "containerStatuses": [container({"terminated": {"exitCode": code}})],
    }
    spec = {"containers": [{"name": "app"}], "initContainers": [{"name": "proxy", "restartPolicy": "Always"}]}
    site.add("Pod", "migrate-x", status, site.owned("Job", "migrate"), spec=spec)
    assert words in only_cause(site).message


@pytest.mark.parametrize("schedule", ["0 3 * * *", "0 3 ? * *", "@every 24h"])
def test_a_missed_run_is_detected_for_every_schedule_syntax(schedule):
    site = Site("shop")
    status = {"lastScheduleTime": ago(20 * 86400), "lastSuccessfulTime": ago(20 * 86400 - 9)}
    site.add("CronJob", "backup", status, spec={"schedule": schedule})
    assert names(site) == ["CronJob shop/backup: ScheduleMissed"]


def test_skipped_starts_are_not_reported_for_a_cron_job_whose_jobs_always_take_hours():
    site = Site("shop")
    done = {**said("Complete", "True"), "startTime": ago(20000), "completionTime": ago(9000)}
    site.add("Job", "sync-1", done, site.owned("CronJob", "sync"))
    status = {"active": [{"name": "sync-2"}], "lastScheduleTime": ago(9000)}
    site.add("CronJob", "sync", status, spec={"schedule": "*/5 * * * *", "concurrencyPolicy": "Forbid"})
    assert names(site) == []
