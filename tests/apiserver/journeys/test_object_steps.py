"""The library steps for objects and CronJobs, in a suite that `init` created."""

import base64
import os

import pytest

from clusterspec.core.findings.ref import Ref
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.resources import workload_actions
from clusterspec.target.resources.cron_jobs import run_cron_job_once
from tests import warm
from tests.step_cases import run_cases

BATCH, CORE = "/apis/batch/v1/namespaces/default", "/api/v1/namespaces/default"
VALUE = "violet-otter-lantern"
POD = {"containers": [{"name": "app", "image": "example.org/app:1"}]}
ONCE = Timeouts(within=0.0)
SETTINGS, SECRET = 'the ConfigMap "default/settings"', 'the Secret "default/login"'
CASES = {
    f'the field "data.\\"app.version\\"" of {SETTINGS} is "1.10"': "pass",
    f'the field "data.\\"app.version\\"" of {SETTINGS} is "1.1"': "fail: 1.10",
    f'the field "data.absent" of {SETTINGS} is not "x"': "fail: the field is missing",
    f'the field "data.absent" of {SETTINGS} does not exist': "pass",
    'the field "data" of the ConfigMap "default/setting" does not exist': "fail: default/setting does not exist",
    f'the field "metadata.namespace" of {SETTINGS} is saved as "name" ; '
    'the field "status.phase" of the Namespace "{name}" is "Active"': "pass",
    f'the field "length(data.phrase)" of {SECRET} is {len(VALUE)}': "pass",
    f'the field "@" of {SECRET} is empty': "fail: not shown",
    f'the field "abs(data.phrase)" of {SECRET} is 1': "fail: an unexpected type",
    'the CronJob "default/absent" runs successfully': "fail: does not exist",
    'the CronJob "default/slow" runs successfully': "fail: has not finished",
    'the command "true" succeeds in the Deployment "default/absent"': "fail: has a ready pod",
    'the sysctl "vm.swappiness" is 0 on every node': "not-run: probe",
    'the Vault secret "kv/a" has the key "b"': "not-run: vault-token",
    'the PromQL query "up" is 1': "not-run: metrics",
}


@pytest.fixture
def api(apiserver):
    return Api(apiserver.kubeconfig, LocalVantage("here"))


def create_cron_job(server, name, **spec):
    pod = {"metadata": {"labels": {"app": name}}, "spec": POD | {"restartPolicy": "Never"}}
    spec |= {"schedule": "@daily", "jobTemplate": {"metadata": pod["metadata"], "spec": {"template": pod}}}
    server.request("POST", f"{BATCH}/cronjobs", {"metadata": {"name": name}, "spec": spec})


def list_jobs(server, name):
    return server.request("GET", f"{BATCH}/jobs?labelSelector=app={name}")["items"]


def test_object_steps_get_the_expected_verdicts_without_showing_a_secret(apiserver, tmp_path, monkeypatch):
    for name, value in {"KUBECONFIG": apiserver.kubeconfig, "CLUSTERSPEC_CACHE": tmp_path / "cache"}.items():
        monkeypatch.setenv(name, str(value))
    assert warm.run(("clusterspec", "init", "suite"), cwd=tmp_path, env=dict(os.environ)).returncode == 0
    apiserver.request("POST", "/api/v1/nodes", {"metadata": {"name": "worker"}})
    apiserver.request(
        "POST", f"{CORE}/configmaps", {"metadata": {"name": "settings"}, "data": {"app.version": "1.10"}}
    )
    apiserver.request(
        "POST", f"{CORE}/secrets", {"metadata": {"name": "login"}, "stringData": {"phrase": VALUE}}
    )
    create_cron_job(apiserver, "slow")
    written = run_cases(tmp_path / "suite", {f"{steps} within 0 seconds": CASES[steps] for steps in CASES})
    assert VALUE not in written
    assert base64.b64encode(VALUE.encode()).decode() not in written
    (job,) = list_jobs(apiserver, "slow")
    assert job["spec"]["template"]["metadata"]["labels"]["app"] == "slow"
    assert job["spec"]["activeDeadlineSeconds"] == 3600


def test_a_suspended_cron_job_is_not_run_by_default(apiserver, api):
    create_cron_job(apiserver, "restore", suspend=True)
    with pytest.raises(CannotObserve, match="suspended"):
        run_cron_job_once(api, "default", "restore", ONCE)
    assert list_jobs(apiserver, "restore") == []


def test_an_unfinished_job_blocks_the_next_until_the_cron_job_changes(apiserver, api):
    create_cron_job(apiserver, "backup", concurrencyPolicy="Forbid")
    assert run_cron_job_once(api, "default", "backup", ONCE).state == "Unfinished"
    with pytest.raises(CannotObserve, match="allows only one"):
        run_cron_job_once(api, "default", "backup", ONCE)
    patch = {"spec": {"jobTemplate": {"spec": {"backoffLimit": 1}}}}
    apiserver.request("PATCH", f"{BATCH}/cronjobs/backup", patch, content_type="application/merge-patch+json")
    result = run_cron_job_once(api, "default", "backup", ONCE)
    assert [job["metadata"]["name"] for job in list_jobs(apiserver, "backup")] == [result.job.name]


def test_a_triggered_job_is_not_subject_to_the_history_limit_of_its_cron_job(apiserver, api):
    create_cron_job(apiserver, "quiet", successfulJobsHistoryLimit=0)
    run_cron_job_once(api, "default", "quiet", ONCE)
    (job,) = list_jobs(apiserver, "quiet")
    assert job["metadata"]["ownerReferences"][0]["controller"] is False
    assert job["spec"]["ttlSecondsAfterFinished"] == 300


def test_a_workload_that_would_not_restart_is_left_unchanged(apiserver, api):
    path, labels = "/apis/apps/v1/namespaces/default/statefulsets", {"app": "vault"}
    spec = {
        "updateStrategy": {"type": "OnDelete"},
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": POD},
    }
    apiserver.request("POST", path, {"metadata": {"name": "vault"}, "spec": spec})
    with pytest.raises(CannotObserve, match="OnDelete"):
        workload_actions.restart(api, Ref("StatefulSet", "default", "vault"))
    assert apiserver.request("GET", f"{path}/vault")["metadata"]["generation"] == 1
