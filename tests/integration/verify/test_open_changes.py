"""Changes whose effect is delayed, or shows only in an Event or a log."""

import copy
from dataclasses import replace
from types import SimpleNamespace

import pytest
import yaml

from clusterspec.reports.record.model import Cause, Scenario, Step, Verdict
from clusterspec.verify.settling import cron_runs
from tests.apiserver.objects import READY, condition
from tests.apiserver.site import Site, ago
from tests.integration.verify.workstation import Workstation
from tests.unit.verify.story import APPLIED_BY, Repository, flux, named, verified

HOST = ("Host shop.example.org",)
JOURNEY = Scenario(
    "journey", "", "", Verdict.PASS, steps=(Step("Then", "", Verdict.PASS),), is_custom=True, contacted=HOST
)
WARNING = (
    "2030/01/02 03:04:05 unit.go:152:LoadUnitConfig() [W] Invalid keys in default repo units: repo.issue"
)


def build_site(*, image="backup:1", units="repo.code", note="a", team="shop"):
    site = Site("shop")
    site.web(copy.deepcopy(READY), app={"envFrom": [{"configMapRef": {"name": "web"}}]})
    site.add("ConfigMap", "web", data={"app.ini": f"[repository]\nUNITS = {units}\n"})
    site.add("ConfigMap", "note", data={"text": note})
    template = {"template": {"spec": {"containers": [{"name": "backup", "image": image}]}}}
    site.add("CronJob", "backup", spec={"schedule": "0 3 * * *", "jobTemplate": {"spec": template}})
    for item in site.items:
        if item["kind"] in {"ConfigMap", "CronJob"}:
            item["metadata"]["labels"] = {
                **APPLIED_BY,
                **({"team": team} if item["kind"] == "CronJob" else {}),
            }
    return site


class Pusher:
    def __init__(self, folder):
        self.repository, self.workstation = Repository(folder), Workstation(folder)
        self.workstation.out = folder / ".git/out"
        self.workstation.check(self.commit(build_site()))

    def commit(self, site):
        declared = (item for item in site.items if item["kind"] in {"ConfigMap", "CronJob"})
        manifests = {
            f"apps/{item['metadata']['name']}.yaml": yaml.safe_dump(
                {**item, "metadata": {key: item["metadata"][key] for key in ("name", "labels")}},
                default_style="|",
            )
            for item in declared
        }
        self.head = self.repository.commit(manifests)
        flux(site, self.head)
        self.site = site
        return site

    def verify(self, *results, **options):
        return self.workstation.verify(self.site, *results, commit=self.head, **options)


@pytest.fixture
def pusher(tmp_path):
    return Pusher(tmp_path)


def run_job(state, monkeypatch):
    job = SimpleNamespace(state=state, job=SimpleNamespace(kubectl=lambda *_: "kubectl logs"))
    monkeypatch.setattr(cron_runs, "run_cron_job_once", lambda *_, **__: job)
    return lambda ref: cron_runs.run_cron_jobs(None, [ref], 1, None)[0]


def test_the_cron_job_of_an_earlier_push_runs_and_its_failure_has_that_commit(pusher, monkeypatch):
    pusher.commit(build_site(image="backup:2"))
    edit = pusher.head
    assert any("--run-cronjobs" in line for line in pusher.verify().remarks())
    pusher.commit(build_site(image="backup:2", note="b"))
    (problem,) = pusher.verify(run_job=run_job("Failed", monkeypatch)).problems
    assert (problem.cause.object, problem.cause.commit) == ("CronJob shop/backup", edit)
    pusher.commit(build_site(image="backup:3", note="b"))
    assert "--run-cronjobs" in pusher.verify().problems[0].cause.remediation
    assert pusher.verify(run_job=run_job("Complete", monkeypatch)).colour == "green"


@pytest.mark.parametrize("edit", [{"image": "backup:2"}, {"team": "other"}], ids=str)
def test_running_cron_jobs_is_advised_exactly_if_it_would_run_one(edit, pusher, monkeypatch):
    pusher.commit(build_site(**edit))
    is_advised = any("--run-cronjobs" in line for line in pusher.verify().remarks())
    (coverage,) = pusher.verify(run_job=run_job("Complete", monkeypatch)).coverage.objects
    assert is_advised == (coverage.level == "exercised") == ("image" in edit)


@pytest.mark.parametrize(
    ("line", "is_reported"),
    [
        (WARNING, True),
        (f"{WARNING} password=hunter2 key aB3xK9mQ7zR2pL5vN8wT", True),
        (WARNING.replace("[W]", "[I]"), False),
        (WARNING.replace("repo.issue", "repo.code"), False),
        (WARNING.replace("repo.issue", "repo.issues"), False),
        ("WARN the wiki is slow", False),
        ('WARN unknown unit "wiki"', True),
    ],
)
def test_a_logged_warning_is_reported_if_it_quotes_a_value_that_the_commit_added(line, is_reported, pusher):
    pusher.commit(build_site(units="repo.code,repo.issue,wiki"))
    result = pusher.verify(logs=SimpleNamespace(read=lambda *_, **__: f"{ago(0)} {line}"))
    assert (result.colour, named(result.warnings)) == (
        "green",
        ["Deployment shop/web: NewValueWarned"] * is_reported,
    )
    for cause in (entry.cause for entry in result.warnings):
        assert (cause.commit, cause.revert) == (pusher.head, "")
        assert line.partition(" password")[0].rpartition("] ")[2] in cause.message
        assert "hunter2" not in cause.message
        assert "aB3x" not in cause.message


def with_certificate(algorithm, *, issuing=None, requested=None, event=None):
    """Return a site with a Ready Certificate. The other arguments are the ages of what follows a change."""
    site = build_site()
    site.item("Ingress")["spec"]["tls"] = [{"hosts": ["shop.example.org"], "secretName": "tls"}]
    site.add("Secret", "tls", type="kubernetes.io/tls")
    conditions = [{**condition("Ready", "True"), "lastTransitionTime": ago(9000)}]
    if issuing is not None:
        conditions.append(
            {**condition("Issuing", "True", "SecretMismatch"), "lastTransitionTime": ago(issuing)}
        )
    spec = {"secretName": "tls", "dnsNames": ["shop.example.org"], "privateKey": {"algorithm": algorithm}}
    write = {
        "manager": "kubectl",
        "time": ago(9000 if algorithm == "RSA" else 600),
        "fieldsV1": {"f:spec": {"f:privateKey": {}}},
    }
    status = {"conditions": conditions, "notBefore": ago(9000)}
    site.add("Certificate", "tls", status, {"managedFields": [write]}, spec=spec)["apiVersion"] = (
        "cert-manager.io/v1"
    )
    if requested is not None:
        metadata = {"creationTimestamp": ago(requested), **site.owned("Certificate", "tls")}
        metadata["ownerReferences"][0]["apiVersion"] = "cert-manager.io/v1"
        request = site.add(
            "CertificateRequest", "tls-2", {"conditions": [condition("Ready", "True")]}, metadata
        )
        request["apiVersion"] = "cert-manager.io/v1"
    if event is not None:
        involved = {
            "kind": "Certificate",
            "apiVersion": "cert-manager.io/v1",
            "namespace": "shop",
            "name": "tls",
        }
        times = {"firstTimestamp": ago(event), "lastTimestamp": ago(event)}
        site.add(
            "Event",
            "tls",
            type="Warning",
            reason="KeyRefused",
            message="no",
            involvedObject=involved,
            **times,
        )
    return site


@pytest.mark.parametrize(
    ("state", "level"),
    [
        ({"issuing": 10}, "not-run"),
        ({}, "not-run"),
        ({"requested": 700}, "not-run"),
        ({"requested": 5}, "exercised"),
    ],
    ids=str,
)
def test_a_changed_certificate_is_exercised_only_after_it_was_issued_again(state, level, tmp_path):
    workstation = Workstation(tmp_path)
    workstation.check(with_certificate("RSA"))
    result = workstation.verify(with_certificate("ECDSA", **state), JOURNEY)
    assert [entry.level for entry in result.coverage.objects if entry.object.kind == "Certificate"] == [level]


@pytest.mark.parametrize(("age", "is_recovered", "count"), [(20, False, 1), (700, False, 0), (20, True, 0)])
def test_a_warning_event_is_shown_if_it_began_after_the_change_and_still_applies(
    age, is_recovered, count, tmp_path
):
    workstation, site = Workstation(tmp_path), with_certificate("ECDSA", event=age)
    workstation.check(with_certificate("RSA"))
    if is_recovered:
        site.item("Certificate")["status"]["conditions"][0]["lastTransitionTime"] = ago(10)
    assert [entry.cause.message for entry in workstation.verify(site).warnings] == ["KeyRefused: no"] * count
    site.item("ConfigMap")["data"]["text"] = "a later change"
    assert named(workstation.verify(site).warnings) == ["Certificate shop/tls: WarningEvent"] * count


def test_the_wait_lasts_until_a_changed_certificate_is_issued(tmp_path):
    moments = {0: with_certificate("ECDSA", issuing=1), 60: with_certificate("ECDSA", requested=1)}
    result, seconds = verified(with_certificate("RSA"), moments, tmp_path, revision=None)
    assert (result.colour, seconds >= 60) == ("green", True)


def test_a_logged_warning_is_omitted_if_its_change_has_a_problem(pusher):
    pusher.workstation.check(pusher.site, JOURNEY)
    pusher.commit(build_site(units="repo.issue"))
    site = pusher.site
    failure = replace(JOURNEY, verdict=Verdict.FAIL, diagnosis=(Cause("Deployment shop/web", "ErrorAnswer"),))
    result = pusher.workstation.verify(
        site, failure, commit=pusher.head, logs=SimpleNamespace(read=lambda *_, **__: f"{ago(0)} {WARNING}")
    )
    assert (len(result.problems), result.warnings) == (1, ())
