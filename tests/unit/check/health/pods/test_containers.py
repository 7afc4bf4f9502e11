"""A container that fails is found between its restarts too, and one that starts or has lost its node is not."""

import pytest

from clusterspec.check import health
from tests.apiserver import failures
from tests.apiserver.objects import READY, waiting
from tests.apiserver.site import Site, ago, as_init, ended, running
from tests.unit.check.health.examples.pods.containers import PROBE, restarted
from tests.unit.check.health.examples.workloads.availability import TOO_MANY_CONNECTIONS, creating
from tests.unit.check.health.verdicts import causes, names, only_cause, starting, taken

IMAGE = "example.org/app:1"
OOM_AT_START = "runc create failed: container init was OOM-killed (memory limit too low?): unknown"


def web(*pods, **more):
    site = Site("shop")
    site.workload("web", *pods, **more)
    return site


@pytest.mark.parametrize(
    ("run", "reasons"),
    [
        ({"restarts": 5, "since": 4, "lived": 12, "pause": 160, "ready": False}, ["CrashLoopBackOff"]),
        ({"restarts": 5, "since": 4, "lived": 12, "pause": 160}, ["CrashLoopBackOff"]),
        ({"restarts": 5, "since": 40, "lived": 2, "pause": 160, "ready": False}, ["NotReady"]),
        ({"restarts": 5, "since": 40, "lived": 2, "pause": 160}, []),
        ({"restarts": 1, "since": 10, "lived": 5, "ready": False}, []),
        ({"restarts": 9, "since": 10, "lived": 86400, "ready": False}, []),
        (
            {
                "restarts": 9,
                "since": 10,
                "lived": 60,
                "pause": 600,
                "ready": False,
                "code": 255,
                "reason": "Unknown",
            },
            [],
        ),
    ],
)
def test_a_restart_does_not_reset_the_grace_period(run, reasons):
    status = restarted(**run)
    site = web(status)
    assert [cause.reason for cause in causes(site)] == reasons
    unready = not status["containerStatuses"][0]["ready"]
    assert starting(site) == ["Deployment shop/web"] * (unready and not reasons)


@pytest.mark.parametrize(("pause", "level"), [(0, "warning"), (40, "problem")])
def test_a_long_lived_container_that_exits_is_a_warning_unless_it_is_backing_off(pause, level):
    site = web(restarted(4, since=60, lived=400, pause=pause))
    site.item("Pod")["metadata"]["creationTimestamp"] = ago(90 * 86400)
    assert only_cause(site).level == level


@pytest.mark.parametrize(
    ("code", "lived", "survivors", "crashing"),
    [(255, 2400, 0, 0), (143, 2400, 1, 0), (255, 2400, 2, 2), (1, 2400, 0, 2), (255, 20, 0, 2)],
)
def test_containers_that_exited_together_in_a_node_reboot_are_not_crashing(code, lived, survivors, crashing):
    site = Site("shop")
    for name in ("web", "wiki"):
        site.workload(name, restarted(4, since=5, lived=lived, pause=20, code=code), nodeName="east")
    site.workload("other", *[READY] * survivors, replicas=survivors, nodeName="east")
    assert len(causes(site)) == crashing


@pytest.mark.parametrize(
    ("restarts", "lived", "since", "failed", "killed"),
    [
        (2, 30, 15, 1, True),
        (1, 30, 15, 1, True),
        (2, 30, 15, 25, False),
        (1, 900, 15, 1, False),
        (2, 30, 900, 1, False),
    ],
)
def test_a_liveness_probe_that_killed_the_container_and_still_fails_is_reported(
    restarts, lived, since, failed, killed
):
    site = web(restarted(restarts, since=since, lived=lived, code=143), app={"livenessProbe": PROBE})
    site.warn("Unhealthy", "Liveness probe failed: connect: connection refused")
    site.item("Event")["lastTimestamp"] = ago(failed)
    assert names(site) == ["Deployment shop/web: LivenessProbeFailed"] * killed


@pytest.mark.parametrize(("count", "fails"), [(2, False), (4, True)])
def test_a_few_refused_probes_on_an_undeclared_port_count_as_still_starting(count, fails):
    site = web(running(35), app={"readinessProbe": {"httpGet": {"port": 8181}}})
    site.warn("Unhealthy", "Readiness probe failed: connect: connection refused", count=count)
    assert (bool(causes(site)), bool(starting(site))) == (fails, not fails)


@pytest.mark.parametrize(
    ("seconds", "log", "hangs"),
    [
        (100, "applying migration 41", False),
        (400, "applying migration 41", True),
        (100, "waiting for db", True),
    ],
)
def test_an_init_container_that_makes_progress_gets_more_time_than_one_that_waits(seconds, log, hangs):
    site = web(as_init(running(seconds)), initContainers=failures.INIT)
    site.log(log, "init")
    assert names(site) == ["Deployment shop/web: InitContainerHangs"] * hangs


@pytest.mark.parametrize(
    ("app", "pod", "words"),
    [
        ({"resources": {"limits": {"memory": "32Mi"}}}, {}, "at its limit of 32Mi"),
        ({}, {"resources": {"limits": {"memory": "128Mi"}}}, "at its pod's limit of 128Mi"),
        ({}, {}, "when its node ran out of memory"),
    ],
)
def test_an_oom_kill_is_reported_with_the_limit_that_applied(app, pod, words):
    assert words in only_cause(web(ended(137, "OOMKilled"), app=app, **pod)).message


@pytest.mark.parametrize(
    "status",
    [
        creating(10),
        waiting("RunContainerError", OOM_AT_START),
        ended(128, "StartError", message=OOM_AT_START),
    ],
)
def test_a_memory_limit_too_low_to_start_gets_no_grace_period(status):
    site = web(status, app={"resources": {"limits": {"memory": "2Mi"}}})
    site.warn("FailedCreatePodSandBox", OOM_AT_START, count=3)
    cause = only_cause(site)
    assert "its limit of 2Mi" in cause.message
    assert "limit" in cause.remediation


@pytest.mark.parametrize(
    ("error", "words", "advice", "permanent"),
    [
        (f"{IMAGE}: not found", 'the registry answers "not found"', "Correct the name or the tag", True),
        ("no match for platform in manifest: not found", "architecture", "architecture", True),
        (
            "failed to authorize: unexpected status: 401 Unauthorized",
            "401 Unauthorized",
            "imagePullSecret",
            False,
        ),
        ("429 Too Many Requests - Server message: toomanyrequests", "limited", "mirror", False),
        ("tls: x509: certificate signed by unknown authority", "unknown authority", "certificate", False),
        ("dial tcp: lookup example.org: no such host", "(no such host)", "can resolve", False),
        ("unexpected media type text/html", "unexpected media type text/html", "describe", False),
    ],
)
def test_a_failed_pull_names_its_image_once_and_has_one_remedy(error, words, advice, permanent):
    site = web(waiting("ImagePullBackOff", f'Back-off pulling image "{IMAGE}"'))
    wrapping = f'rpc error: code = NotFound desc = failed to pull and unpack image "{IMAGE}"'
    site.warn(
        "Failed",
        f'Failed to pull image "{IMAGE}": {wrapping}: failed to resolve reference "{IMAGE}": {error}',
    )
    cause = only_cause(site)
    assert (cause.message.count(IMAGE), health.settled(cause)) == (1, permanent)
    assert words in cause.message
    assert advice in cause.remediation


def test_a_crash_message_quotes_the_error_and_not_a_stack_frame():
    site = web(ended())
    site.log(TOO_MANY_CONNECTIONS)
    assert only_cause(site).message.endswith(
        "with ResourceExhausted: Caused by: java.sql.SQLNonTransientConnectionException: Too many connections"
    )


OWN_SERVERS = {"dnsPolicy": "None", "dnsConfig": {"nameservers": ["192.0.2.53"]}}


@pytest.mark.parametrize(
    ("pod", "log", "words"),
    [
        (
            OWN_SERVERS,
            "Error: cannot connect to the registry",
            "possible cause: the pod queries its own name servers 192.0.2.53",
        ),
        (OWN_SERVERS, "Error: open /data/db: permission denied", None),
        ({"hostNetwork": True}, "Error: cannot connect to the registry", None),
        (
            {"hostNetwork": True},
            "wget: bad address 'db'",
            "Service shop/db exists, but the pod queries the resolver of",
        ),
        (
            {"dnsPolicy": "Default"},
            "Error: lookup a.example.org: no such host",
            "possible cause: the pod queries the resolver of",
        ),
        ({"hostNetwork": True, "dnsPolicy": "ClusterFirstWithHostNet"}, "wget: bad address 'db'", None),
    ],
)
def test_custom_pod_dns_settings_are_mentioned_only_for_a_connection_error(pod, log, words):
    site = web(ended(), **pod)
    site.log(log)
    site.workload("db", READY)
    site.service("db")
    message = only_cause(site).message
    assert words in message if words else "dnsPolicy" not in message


def test_the_grace_period_of_a_pod_restarts_when_its_node_recovers():
    site = web(creating(86400), nodeName="east")
    failures.node(site, "east")
    site.item("Node")["status"]["conditions"][0]["lastTransitionTime"] = ago(20)
    assert (causes(site), starting(site)) == ([], ["Deployment shop/web"])


def test_a_container_just_restarted_by_its_liveness_probe_counts_as_starting():
    site = web(restarted(2, since=2, lived=30, code=137), app={"livenessProbe": PROBE})
    site.warn("Unhealthy", "Liveness probe failed: connect: connection refused")
    assert (causes(site), starting(site)) == ([], ["Deployment shop/web"])


def test_a_single_liveness_failure_is_not_blamed_for_a_restart():
    site = web(restarted(1, since=5, lived=900, ready=False, code=0), app={"livenessProbe": PROBE})
    site.warn("Unhealthy", "Liveness probe failed: context deadline exceeded", count=1)
    assert (causes(site), starting(site)) == ([], ["Deployment shop/web"])


def test_a_backoff_just_after_a_reboot_counts_as_starting():
    site = web(ended(255, "Unknown", lived=9000))
    assert (causes(site), starting(site)) == ([], ["Deployment shop/web"])


def test_the_advice_for_a_missing_key_is_to_describe_the_unread_secret():
    status = waiting("CreateContainerConfigError", "couldn't find key password in Secret shop/login")
    site = web(status, app=failures.variable("secret", "login", "password"))
    assert only_cause(site).remediation == "See what the Secret has: `kubectl -n shop describe secret/login`"


@pytest.mark.parametrize(
    ("command", "named"),
    [
        (["/usr/bin/check", "--token", "hunter2"], "the command /usr/bin/check"),
        (["sh", "-c", "exec pg_isready -U shop -h 127.0.0.1"], "the command pg_isready"),
        (
            ["/bin/bash", "-ec", "set -u\nPGPASSWORD='a hunter2' timeout 5 /bin/psql -c 'select 1'"],
            "the command psql",
        ),
        (["sh", "-c", "KEY=`echo hunter2 x` check"], "the command sh"),
        (["sh", "-c", "check 'hunter2"], "the command sh"),
    ],
)
def test_a_failing_command_probe_names_its_program_and_quotes_the_log(command, named):
    site = web(running(300), app={"readinessProbe": {"exec": {"command": command}}})
    site.warn("Unhealthy", "Readiness probe failed: ")
    site.log("started\n" + "answer of the keeper: FORBIDDEN\n" * 3)
    snapshot = taken(site)
    assert only_cause(snapshot).message.endswith(
        f"({named}): Readiness probe failed; its log says: answer of the keeper: FORBIDDEN"
    )
    assert "hunter2" not in str(snapshot.objects)


def test_a_log_without_errors_is_not_quoted_in_the_message():
    site = web(running(300), app={"readinessProbe": {"exec": {"command": ["check"]}}})
    site.log("started\nlistening")
    assert only_cause(site).message.endswith("(the command check)")


@pytest.mark.parametrize(
    ("log", "quoted"),
    [
        ("", "fatal: the setting MODE is unknown"),
        ("unable to retrieve container logs for containerd://0a1b", "fatal: the setting MODE is unknown"),
        ("starting", "fatal: the setting MODE is unknown"),
        ("panic: no such table", "panic: no such table"),
    ],
)
def test_the_termination_message_is_quoted_if_the_log_has_no_error(log, quoted):
    site = web(ended(message="starting\nfatal: the setting MODE is unknown\nbye"))
    if log:
        site.log(log)
    assert only_cause(site).message.endswith(quoted)


@pytest.mark.parametrize(
    ("code", "lived", "probes", "log", "suspect"),
    [
        (0, 50, {"livenessProbe": PROBE}, "", "liveness"),
        (2, 31, {"livenessProbe": PROBE}, "shutting down", "liveness"),
        (0, 125, {"startupProbe": {**PROBE, "failureThreshold": 12}}, "", "startup"),
        (0, 150, {"livenessProbe": PROBE, "startupProbe": {**PROBE, "failureThreshold": 30}}, "", "liveness"),
        (0, 90, {"livenessProbe": {**PROBE, "timeoutSeconds": 30}}, "", "liveness"),
        (1, 50, {"livenessProbe": PROBE}, "fatal: no such table", ""),
        (0, 2, {"livenessProbe": PROBE}, "", ""),
        (0, 900, {"livenessProbe": PROBE}, "", ""),
        (0, 50, {"readinessProbe": PROBE}, "", ""),
    ],
)
def test_without_events_a_probe_whose_timing_matches_the_exit_is_suspected(code, lived, probes, log, suspect):
    site = web(ended(code, lived=lived), app=probes)
    site.log(log)
    cause = only_cause(site)
    assert (f"suspect: its {suspect}" in cause.message, cause.level) == (bool(suspect), "problem")
    assert ("foreground" in cause.remediation) == (code == 0 and (lived == 2 or "readinessProbe" in probes))


def test_a_probe_is_not_suspected_if_events_show_no_probe_failure():
    site = web(ended(0, lived=50), app={"livenessProbe": PROBE})
    site.warn("BackOff", "Back-off restarting failed container")
    assert "foreground" in only_cause(site).remediation
