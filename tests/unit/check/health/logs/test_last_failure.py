"""The lines of a log that are shown without -v, and the advice that follows them."""

from datetime import UTC, datetime

import pytest

from clusterspec.check.health import Ref
from clusterspec.check.health.logs.sources import Run
from clusterspec.check.health.snapshots.files import snapshot_from_raw_logs
from clusterspec.reports.text import console
from tests.apiserver.objects import READY, container
from tests.apiserver.site import Site, ago, ended, running
from tests.unit.check.health.rawlogs import log, with_log
from tests.unit.check.health.verdicts import causes, names

FRAMES = "\tat org.example.Pool.open(Pool.java:12)\n" * 60
CRASHES = {
    "postgres": (
        (
            "2030-01-02 03:04:05.678 UTC [1] FATAL:  database files are incompatible with server\n"
            "2030-01-02 03:04:05.678 UTC [1] DETAIL:  The data directory was initialized by version 15."
        ),
        "initialized by version 15",
    ),
    "dotnet": (
        (
            "fail: Microsoft.Extensions.Hosting[11]\n      Hosting failed to start\n"
            "      System.InvalidOperationException: The storage could not be opened.\n"
            '       ---> Npgsql.PostgresException (0x80004005): 3D000: database "media" is absent\n'
            "         at Npgsql.Connector.Open()"
        ),
        'database "media" is absent',
    ),
    "rust": (
        "Error: cannot start\n\nCaused by:\n    0: reading the settings\n    1: expected a table at line 3",
        "line 3",
    ),
    "ruby": (
        (
            "bundler: failed to load command: puma\nKeyring::Blank: secret_key_base is empty\n"
            "\tfrom /app/boot.rb:3:in `load'"
        ),
        "secret_key_base is empty",
    ),
    "python": (
        (
            'Traceback (most recent call last):\n  File "/app/main.py", line 9, in <module>\n    check()\n'
            "Misconfigured: the time zone Europe/Nowhere has no data"
        ),
        "Europe/Nowhere",
    ),
    "java": (
        f"03:04:05 ERROR Schema 41 is newer than this release\njava.lang.IllegalStateException: aborted\n{FRAMES}",
        "Schema 41 is newer",
    ),
    "json": (
        (
            '{"level":"error","msg":"bucket photos is in another region"}\n{"level":"info","msg":"closing"}\n'
            '{"level":"fatal","msg":"startup failed"}'
        ),
        "another region",
    ),
    "warning": ('level=warn msg="the licence ended in May"\nlevel=fatal msg="cannot start"', "ended in May"),
    "plain": ("The option storage.path was renamed to storage.dir\nExiting.", "was renamed"),
    "list": (
        "ERROR The configuration has 2 errors:\n  - session: domain is a public suffix\n  - no notifier",
        "public suffix",
    ),
    "repeated": (
        "ERROR index 7 has a gap\n" + "ERROR worker 3 stopped\n" * 9 + "FATAL giving up",
        "has a gap",
    ),
    "spring": (
        (
            "***************\nAPPLICATION FAILED TO START\n***************\n\nDescription:\n\n"
            "The property app.mode has no value.\n\nAction:\n\nUpdate the configuration"
        ),
        "app.mode has no value",
    ),
}


def snapshot_with(site, **logs):
    texts = {Run(Ref("Pod", "shop", "web-0"), name): text for name, text in logs.items()}
    return snapshot_from_raw_logs(site.items, texts, datetime.now(UTC))


def show(snapshot):
    """The only root cause, as `check` prints it."""
    (cause,) = causes(snapshot)
    lines = console._Writer(console.Style(), datetime.now(UTC), scenarios=False).entry(
        console.DigestEntry(console.finding_to_cause(cause), ()), "problem", "red"
    )
    return "\n".join(lines)


def crashing(**more):
    site = Site("shop")
    site.workload("web", ended(), **more)
    return site


@pytest.mark.parametrize(("text", "cause"), CRASHES.values(), ids=CRASHES)
def test_a_crash_shows_its_cause_in_three_lines_and_advises_the_log_only_if_it_has_more(text, cause):
    output = show(snapshot_with(crashing(), app=text))
    assert output.count(cause) == 1, output
    assert output.count("\n  | ") <= 3
    assert (" logs " in output) == ('"closing"' in text)  # the only log with a line that is left out


def test_a_rejected_probe_is_shown_with_the_reason_in_the_log():
    site = Site("shop")
    site.workload("web", running(600), app={"readinessProbe": {"httpGet": {"port": "http", "path": "/"}}})
    site.warn("Unhealthy", "Readiness probe failed: HTTP probe failed with statuscode: 400")
    output = show(snapshot_with(site, app="ERROR Invalid HTTP_HOST header: '10.42.0.7:9090'"))
    assert "| ERROR Invalid HTTP_HOST" in output
    assert "Host header" in output


def test_reading_the_log_is_advised_if_a_long_log_has_no_error_line():
    text = "\n".join(f"INFO loaded module {name}" for name in "abcde")
    assert "logs pod/web-0 -c app" in show(snapshot_with(crashing(), app=text))


@pytest.mark.parametrize("field", ["containerStatuses", "initContainerStatuses"])
@pytest.mark.parametrize(("later_lines", "is_shown"), [(1, True), (30, False)])
def test_a_recent_error_of_a_healthy_container_is_shown_with_its_failing_pod(field, later_lines, is_shown):
    status, site = running(600), Site("shop")
    state = (
        {"running": {"startedAt": ago(600)}}
        if field == "containerStatuses"
        else {"terminated": {"exitCode": 0}}
    )
    status.setdefault(field, []).append({**container(state), "name": "sync", "ready": True})
    site.workload("web", status, sidecars=[{"name": "sync", "image": "example.org/sync:1"}])
    text = "ERROR branch trunk is gone\n" + "INFO synced\n" * later_lines
    output = show(snapshot_with(site, app="INFO started", sync=text))
    assert ("container sync: ERROR branch trunk is gone" in output) is is_shown


def test_an_unready_container_beside_a_crashing_one_is_not_a_second_problem():
    status, site = ended(), Site("shop")
    status["containerStatuses"].append({**running(600)["containerStatuses"][0], "name": "proxy"})
    site.workload("web", status, sidecars=[{"name": "proxy", "image": "example.org/proxy:1"}])
    assert names(site) == ["Deployment shop/web: CrashLoopBackOff"]


DATA = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}
PVC = {"name": "data", "persistentVolumeClaim": {"claimName": "data"}}


@pytest.mark.parametrize(
    ("text", "app", "volume", "advice"),
    [
        (
            "mkdir /tmp/run: read-only file system",
            {"securityContext": {"readOnlyRootFilesystem": True}},
            PVC,
            "contains /tmp/run",
        ),
        (
            "chown /data/app.ini: read-only file system",
            {},
            {"name": "data", "configMap": {"name": "data"}},
            "always read-only",
        ),
        (
            "open /data/db: permission denied",
            {"securityContext": {"runAsUser": 568}},
            PVC,
            "Give user 568 access",
        ),
        (
            "open /etc/db: permission denied",
            {"securityContext": {"runAsUser": 568}},
            PVC,
            "Check the file's owner",
        ),
        ("FATAL unable to lock /data/db", {}, PVC, "describe pod/web-0"),
    ],
)
def test_a_fix_is_advised_only_if_the_pod_confirms_the_cause(text, app, volume, advice):
    site = crashing(app={**DATA, **app}, volumes=[volume])
    assert advice in show(snapshot_with(site, app=text))


@pytest.mark.parametrize(
    ("text", "replicas", "advice"),
    [
        ("ERROR opening storage failed: lock DB directory: resource temporarily unavailable", 1, "Recreate"),
        ("Error: the database is locked", 1, "Recreate"),
        ("FATAL another instance is already running", 2, "Run one replica"),
        ("ERROR could not acquire the migration lock", 1, "describe pod/"),
        ("ERROR unknown option", 1, "describe pod/"),
    ],
)
def test_a_lock_on_a_shared_volume_is_traced_to_the_other_pod(text, replicas, advice):
    site = Site("shop")
    site.workload("web", ended(), READY, replicas=replicas, app=DATA, volumes=[PVC])
    for pod, revision in zip(site.items[-2:], ("web-new", "web-old"), strict=True):
        pod["metadata"].update(site.owned("ReplicaSet", revision))
        site.add("ReplicaSet", revision, metadata=site.owned("Deployment", "web"))["apiVersion"] = "apps/v1"
        pod["metadata"]["ownerReferences"][0]["apiVersion"] = "apps/v1"
    assert advice in show(snapshot_with(site, app=text))


@pytest.mark.parametrize(
    ("text", "counts"),
    [
        ('level=warn msg="cannot send the batch" status=500', True),
        ('{"level":"warn","msg":"rule evaluation","err":"many-to-many matching"}', True),
        ("WARNING Failed to post the event: unexpected status code 403", True),
        ("W0102 03:04:05.678901 1 sync.go:3] upload failed, retrying in 30s", True),
        ("INFO request failed: 502 Bad Gateway", True),
        ('level=warn msg="PUT /api/push (500) 2ms"', True),
        ('level=warn msg="the option retry is deprecated"', False),
        ('level=warn msg="slow query" err=null', False),
        ('level=warn msg="login failed" err="wrong password" remote_addr=192.0.2.7', False),
        ('level=info msg="lookup failed" status=404', False),
        ('level=info msg="no update" err="nothing to do"', False),
        ('level=warn msg="GET /ready (503) 2ms"', False),
        (
            'WARN failed to connect. Err: "dial tcp 127.0.0.1:2379: operation was canceled"',
            False,
        ),
    ],
)
def test_a_repeatedly_failing_request_is_reported_even_at_warning_level(text, counts):
    site = Site("shop")
    site.workload("web", READY)
    assert bool(causes(with_log(site, log(text)))) is counts
    assert not causes(with_log(site, log(text, [5])))


@pytest.mark.parametrize(
    "entry",
    [
        ["fail: Media.Scanner[13]", "      The folder Films has no owner"],
        [
            "ERROR scan",
            "Traceback (most recent call last):",
            '  File "a.py", line 1',
            "media.Orphan: Films has no owner",
        ],
    ],
)
def test_a_recurring_multiline_error_is_quoted_with_its_reason(entry):
    site = Site("shop")
    site.workload("web", READY)
    text = "\n".join(f"{stamp} {line}" for stamp in map(ago, (125, 95, 65, 35, 5)) for line in entry)
    assert "Films has no owner" in show(with_log(site, text))
