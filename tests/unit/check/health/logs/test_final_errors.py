"""One line of a log is a finding only with a second fact."""

import json
from datetime import UTC, datetime

import pytest

from clusterspec.check import health
from clusterspec.check.health import Log, Ref
from clusterspec.check.health.logs import lines as loglines
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ago, said

ERROR = 'level=error msg="the user has no mail address"'
UNTRUSTED = "Get https://login.example.org: x509: certificate signed by unknown authority"


def reasons(site, *lines):
    return [one.reason for one in findings(site, *lines)]


def findings(site, *lines):
    now, log = (
        datetime.now(UTC),
        loglines.parse_timestamped("\n".join(f"{ago(age)} {text}" for age, text in lines)),
    )
    kept = (
        loglines.find_omitted_data_line(log),
        False,
        loglines.excerpt_errors(log, now),
        loglines.ends_in_error(log),
    )
    taken = health.snapshot_from_objects(
        site.items, logs=[Log(Ref("Pod", "shop", "web-0"), "app", *kept)], taken=now
    )
    saved = json.loads(json.dumps(health.to_json(taken)))
    return health.list_confirmed_findings(health.from_json(saved))


def server():
    site = Site("shop")
    site.workload("web", {**READY, **said("Ready", "True", since=600)}, status={"readyReplicas": 1})
    return site


@pytest.mark.parametrize(
    ("lines", "found"),
    [
        ([(90, UNTRUSTED)], ["CertificateRejected"]),
        ([(90, UNTRUSTED), (5, '10.0.0.1 - - "GET / HTTP/1.1" 200 9')], ["CertificateRejected"]),
        ([(90, "open /data/photo.jpg: permission denied")], ["PermissionDenied"]),
        ([(90, "error: user ada: permission denied")], []),
        ([(90, UNTRUSTED), (5, "signed in")], []),
        ([(90, UNTRUSTED), (50, "signed in"), (5, ERROR)], []),
        ([(610, UNTRUSTED)], []),
        ([(90, ERROR)], []),
    ],
)
def test_a_single_permanent_error_is_reported_unless_the_program_recovered(lines, found):
    assert reasons(server(), *lines) == found


@pytest.mark.parametrize(
    ("versions", "text", "count"),
    [
        ((9000, 700), ERROR, 1),
        ((9000, 4000), ERROR, 0),
        ((700,), ERROR, 0),
        ((9000, 700), "error: connection refused", 0),
        ((9000, 700), "error: wrong password", 0),
    ],
)
def test_a_single_error_is_reported_if_it_follows_a_recent_rollout(versions, text, count):
    site = server()
    for age in versions:
        metadata = {**site.owned("Deployment", "web"), "creationTimestamp": ago(age)}
        site.add("ReplicaSet", f"web-{age}", metadata=metadata)["apiVersion"] = "apps/v1"
    site.item("Pod")["metadata"].update(site.owned("ReplicaSet", f"web-{versions[-1]}"))
    assert reasons(site, (90, text)) == ["ErrorLogged"] * count


@pytest.mark.parametrize(("host", "age", "count"), [("web", 295, 1), ("web", 90, 0), ("example.org", 295, 0)])
def test_a_single_server_error_is_reported_if_it_coincides_with_a_job_that_calls_it(host, age, count):
    site = server()
    site.service()
    pod = {"spec": {"containers": [{"name": "ask", "args": [f"http://{host}/backups"]}]}}
    status = {**said("Complete", "True"), "startTime": ago(300), "completionTime": ago(298)}
    site.add("Job", "backup", status, spec={"template": pod})
    assert reasons(site, (age, ERROR)) == ["ErrorLogged"] * count


@pytest.mark.parametrize(("client", "is_named"), [("10.244.0.7", True), ("10.244.0.70", False)])
def test_a_job_is_named_as_the_caller_only_if_the_error_has_its_address(client, is_named):
    site = server()
    site.service()
    pod = {"spec": {"containers": [{"name": "ask", "args": ["http://web/backups"]}]}}
    status = {**said("Complete", "True"), "startTime": ago(300), "completionTime": ago(298)}
    site.add("Job", "backup", status, spec={"template": pod})
    site.add("Pod", "backup-0", {"phase": "Succeeded", "podIP": "10.244.0.7"}, site.owned("Job", "backup"))
    (finding,) = findings(site, (295, f"{ERROR} ip={client}"))
    assert ("Job shop/backup" in finding.message) == is_named


def job(name, pod, status=None, **spec):
    site = Site("shop")
    site.add("CronJob", name, status, spec={"schedule": "* * * * *", **spec})
    site.add("Job", "last", metadata=site.owned("CronJob", name))
    site.add("Pod", "web-0", pod, site.owned("Job", "last"))
    return site


@pytest.mark.parametrize(
    ("policy", "line", "count"),
    [
        ("Forbid", (120, ERROR), 1),
        ("Forbid", (9, ERROR), 0),
        ("Forbid", (120, "copying"), 0),
        ("Allow", (120, ERROR), 0),
    ],
)
def test_a_job_that_is_silent_after_an_error_and_blocks_the_next_run_is_reported(policy, line, count):
    status = {"active": [{"name": "last"}], "lastScheduleTime": ago(130)}
    assert reasons(job("sweep", READY, status, concurrencyPolicy=policy), line) == ["JobHangs"] * count


@pytest.mark.parametrize(
    ("name", "text", "count"),
    [
        ("backup", "/data/photos does not exist, skipping", 1),
        ("backup", "level=warning Volume data is not supported, skipping", 1),
        ("restic", "processed 0 files, 0 B in 0:00", 1),
        ("restic", "processed 10 files, 2 MiB in 0:00", 0),
        ("backup", "the repository exists, skipping its creation", 0),
        ("import", "processed 0 files", 0),
    ],
)
def test_a_succeeded_backup_job_that_skipped_its_data_is_incomplete(name, text, count):
    assert (
        reasons(job(name, {"phase": "Succeeded"}), (90, text), (80, "done")) == ["BackupIncomplete"] * count
    )


@pytest.mark.parametrize(
    ("app", "text"),
    [
        ({"image": "example.org/restic:1"}, "processed 0 files"),
        ({"command": ["borg"]}, "processed 0 files"),
        ({}, "Nothing to back up"),
    ],
)
def test_a_backup_job_is_recognized_by_its_image_command_or_log(app, text):
    site = job("offsite", {"phase": "Succeeded"})
    site.item("Pod")["spec"] = {"containers": [{"name": "app", **app}]}
    assert reasons(site, (90, text)) == ["BackupIncomplete"]
