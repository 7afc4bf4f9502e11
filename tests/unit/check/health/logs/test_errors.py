"""Failures that only a log, an Event or the value of a Secret or a setting shows."""

import json
from datetime import UTC, datetime

import pytest

from clusterspec.check import health
from clusterspec.check.health.logs import excerpts
from clusterspec.check.health.logs import lines as loglines
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ago, ended, running, said

REFUSED = "upload of part 17 failed: InvalidAccessKeyId"
GOES_ON = (125, 95, 65, 35, 5)


def log(text, ages=GOES_ON, others=()):
    lines = sorted([*((age, text) for age in ages), *others], reverse=True)
    return "\n".join(f"{ago(age)} {one}" for age, one in lines)


def excerpt(*given):
    return loglines.excerpt_errors(loglines.parse_timestamped(log(*given)), datetime.now(UTC))


def saved(site):
    return json.dumps(
        health.to_json(health.snapshot_from_objects(site.items, logs=site.logs, taken=datetime.now(UTC)))
    )


def causes(site):
    roots = health.find_root_causes(health.from_json(json.loads(saved(site))))
    return [f"{one.finding.object}: {one.finding.reason}" for one in roots]


def logging(*given, **more):
    site = Site("shop")
    site.workload("web", READY, **more)
    site.log("", errors=excerpt(*given))
    return site


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        (REFUSED, "CredentialsRefused"),
        ('level=warn msg="push" err="x509: certificate signed by unknown authority"', "CertificateRejected"),
        ("sh: can't create /data/state: Read-only file system", "PermissionDenied"),
        ("dd: /dev/shm/session_12: No space left on device", "NoSpaceLeft"),
        ("E0102 10:00:00.1 1 main.go:3] accept: too many open files", "ResourceExhausted"),
        ("sqlite3.DatabaseError: database disk image is malformed", "DataUnusable"),
        ("\x1b[31mERR\x1b[0m dial tcp 192.0.2.1:25: connection refused", "CannotConnect"),
        ('{"level":"error","msg":"the queue is gone"}', "ErrorLogged"),
        ('level=info msg="retry" err="connection refused"', "CannotConnect"),
        ("error: write tcp 10.0.0.1:41722->10.0.0.2:5432: write: broken pipe", "ErrorLogged"),
        ("error: write tcp 10.0.0.1:8080->10.0.0.2:41722: write: broken pipe", None),
        ("WARN could not find an optional plug-in", None),
        ("sync ended: 12 copied, 0 failed, error=null", None),
        ('10.0.0.1 - - "GET /unauthorized HTTP/1.1" 401 12', None),
        ('WARN type="USER_INFO_REQUEST_ERROR", ipAddress="10.0.1.2", error="invalid_token"', None),
        ("E0102 10:00:00.1 1 controller.go:208] challenge in work queue no longer exists", None),
        ('{"level":"warn","msg":"memberlist: Failed to resolve : lookup : no such host"}', None),
        ("http: TLS handshake error from 10.0.0.1:4000: EOF", None),
        ("error: Ingress clusterspec-0123abcd-x/new has no Secret", None),
    ],
)
def test_an_ongoing_log_error_is_reported_with_a_specific_reason(text, reason):
    assert causes(logging(text)) == [f"Deployment shop/web: {reason}"] * bool(reason)


@pytest.mark.parametrize(
    ("ages", "others"),
    [
        pytest.param((95, 5), (), id="twice"),
        pytest.param((45, 35, 25, 15, 5), (), id="briefly"),
        pytest.param((925, 915, 905, 25, 15, 5), (), id="two brief outages"),
        pytest.param((330, 300, 270, 240, 210), (), id="ended"),
        pytest.param(GOES_ON, [(2, "uploaded")], id="recovered"),
        pytest.param(GOES_ON, [(age, "uploaded") for age in range(6, 90, 2)], id="mostly works"),
    ],
)
def test_rare_brief_or_ended_log_errors_are_not_reported(ages, others):
    assert causes(logging(REFUSED, ages, others)) == []


def test_a_client_is_not_blamed_when_its_server_crashes():
    site = logging("dial tcp store:80: connection refused")
    site.workload("store", ended())
    site.service("store")
    assert causes(site) == ["Deployment shop/store: CrashLoopBackOff"]


@pytest.mark.parametrize(
    ("text", "count"),
    [
        ("error: cannot sync shop/chat", 1),
        ("error: cannot reach chat.shop.svc", 1),
        ("error: cannot sync shop/chat-x2x9q", 1),
        ("error: the bucket for the old messages has no room left", 1),
        ("error: cannot sync shop/chat-admin", 2),
        ("error: cannot sync blog/login", 2),
        ("error: the record chat.home.example conflicts", 2),
    ],
)
def test_a_controller_error_is_dropped_only_if_another_finding_reports_it(text, count):
    site = controller(text, GOES_ON)
    site.add("Namespace", "blog")
    site.add(
        "Widget", "chat", said("Ready", "False", "Failed", "the bucket for the old messages has no room")
    )
    assert len(causes(site)) == count


@pytest.mark.parametrize(
    ("kind", "name", "count"), [("Deployment", "web", 1), ("Deployment", "deleted", 0), ("Unread", "one", 1)]
)
def test_controller_errors_about_a_deleted_object_are_ignored(kind, name, count):
    text = json.dumps({"level": "error", "controllerKind": kind, kind: {"name": name}})
    assert len(causes(logging(text))) == count


def test_a_snapshot_keeps_error_lines_but_no_secrets_or_other_log_lines():
    site = logging("error: hunter2-hunter2 is refused", GOES_ON, [(50, "a private line")])
    site.add("Secret", "login", stringData={"password": "hunter2-hunter2"})
    assert [each in saved(site) for each in ("is refused", "hunter2", "private")] == [True, False, False]


@pytest.mark.parametrize(
    ("text", "age", "count"),
    [
        ("pg_dump: error: server version mismatch", 900, 1),
        ("sh: mysqldump: not found", 600, 1),
        ("curl: (7) connection refused", 600, 1),
        ("curl: (7) connection refused", 610, 0),
        ("Fatal: repository master key and config already initialized", 600, 0),
        ("no errors were found", 600, 0),
    ],
)
def test_a_succeeded_job_whose_log_has_an_unrecovered_error_is_reported(text, age, count):
    site = Site("shop")
    site.add("CronJob", "dump", spec={"schedule": "@daily"})
    site.add("Job", "dump-1", metadata=site.owned("CronJob", "dump"))
    site.add("Pod", "web-0", {"phase": "Succeeded"}, site.owned("Job", "dump-1"))
    site.log(
        "", errors=excerpts.extract_last_errors(log(text, [age], [(600, "all done")]), datetime.now(UTC))
    )
    assert causes(site) == ["CronJob shop/dump: JobHidesError"] * count


@pytest.mark.parametrize(
    ("value", "text", "found"),
    [
        ("ENC[AES256_GCM,data:abc,type:str]", "fine", ["Secret shop/login: NotDecrypted"]),
        ("${DB_PASSWORD}", "fine", ["Secret shop/login: NotRendered"]),
        ("postgres://app:<no value>@db", "fine", ["Secret shop/login: NotRendered"]),
        ("hunter2\n", REFUSED, ["Secret shop/login: TrailingNewline"]),
        ("", "error: API_KEY is not set", ["Secret shop/login: EmptyValue"]),
        ("hunter2\n", "fine", []),
        ("aHVudGVyMg==", REFUSED, ["Secret shop/login: EncodedTwice"]),
        ("aHVudGVyMg==", "fine", []),
        ("q83vEjRWeJA=", REFUSED, ["Deployment shop/web: CredentialsRefused"]),
        ("", "error: the queue is gone", ["Deployment shop/web: ErrorLogged"]),
    ],
)
def test_an_undecrypted_unrendered_or_malformed_secret_value_is_reported(value, text, found):
    site = logging(text, app={"envFrom": [{"secretRef": {"name": "login"}}]})
    site.add("Secret", "login", stringData={"API_KEY": value})
    assert causes(site) == found


@pytest.mark.parametrize(
    ("count", "first", "last", "found"), [(9, 600, 5, 1), (2, 600, 5, 0), (9, 20, 5, 0), (9, 900, 600, 0)]
)
def test_a_warning_event_is_reported_only_if_it_is_frequent_and_ongoing(count, first, last, found):
    site = Site("shop")
    site.add("Widget", "chat")
    site.warn("NotificationDispatchFailed", "status 404", "Widget", "chat", count)
    site.item("Event").update(firstTimestamp=ago(first), lastTimestamp=ago(last))
    assert causes(site) == ["Widget shop/chat: NotificationDispatchFailed"] * found


@pytest.mark.parametrize(
    ("text", "seconds", "requests", "goes_on"),
    [(REFUSED, 600, 2, True), (REFUSED, 30, 2, False), ("uploaded part 17", 600, 1, False)],
)
def test_more_log_lines_are_requested_if_errors_fill_the_first_response(text, seconds, requests, goes_on):
    asked = []

    def read(**query):
        asked.append(query)
        ages = [tenth // 10 for tenth in range(10 * min(seconds, query["sinceSeconds"]))]
        return log(text, ages[: query["tailLines"]])

    now = datetime.now(UTC)
    assert any(loglines.find_ongoing_errors(loglines.read_tail(read, now), now)) is goes_on
    assert len(asked) == requests


@pytest.mark.parametrize(
    ("setting", "claim_at", "lost"),
    [
        ("PGDATA=/srv/private/18", "/srv/private/data", True),
        ("DATA_DIR=/private-2", "/private", True),
        ("--data-dir /private", "/data", True),
        ("--storage.tsdb.path=/private", "", True),
        ("MB_DB_FILE=/tmp/private.db", "", True),
        ("DATABASE_URL=sqlite:////private/app.db?timeout=5", "/data", True),
        ("DATABASE_URL=sqlite:///relative.db", "/data", False),
        ("DATABASE_URL=postgres://db.example/shop", "/data", False),
        ("PGDATA=/data/pg", "/data/", False),
        ("DATA_DIR=/app/.", "/app/state", False),
        ("DATA_DIR=/private", "", False),
        ("DATA_DIR=/$(ROOT)/state", "/data", False),
        ("GEOIP_DB_PATH=/app/cities", "/data", False),
        ("DATABASE_URL_FILE=/vault/url", "/data", False),
    ],
)
def test_a_data_path_setting_outside_any_pvc_is_reported(setting, claim_at, lost):
    site = Site("shop")
    name, _, value = setting.partition("=")
    app = {"args": setting.split()} if name.startswith("--") else {"env": [{"name": name, "value": value}]}
    volumes = []
    if claim_at:
        site.add("PersistentVolumeClaim", "store", {"phase": "Bound"})
        volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "store"}}]
        app["volumeMounts"] = [{"name": "data", "mountPath": claim_at}]
    site.workload("web", READY, volumes=volumes, app=app)
    assert causes(site) == ["Deployment shop/web: DataNotPersistent"] * lost
    assert (value or setting.split()[-1]) not in saved(site)


@pytest.mark.parametrize(
    "form",
    [
        '10.0.0.7 - - "POST /upload HTTP/1.1" {} 500',
        "[I] router: completed POST /upload for 10.0.0.7:0, {} in 2ms",
        "level=info method=POST path=/upload status={} remote_addr=10.0.0.7",
    ],
)
@pytest.mark.parametrize(
    ("status", "served", "count"), [(500, 5, 1), (500, 120, 0), (503, 0, 0), (404, 0, 0)]
)
def test_failing_requests_are_reported_only_if_they_are_a_large_share_of_traffic(form, status, served, count):
    site = logging(form.format(status), GOES_ON, [(age + 6, form.format(200)) for age in range(served)])
    assert causes(site) == ["Deployment shop/web: RequestsFail"] * count


def test_a_logged_request_is_stored_without_its_query_string():
    assert excerpt('"GET /callback?code=abc&s=x HTTP/1.1" 500').endswith('"GET /callback HTTP/1.1" 500')


def test_an_error_line_with_an_http_status_is_stored_like_any_other():
    assert excerpt('level=error msg="upload failed" status=500', [5]).endswith("status=500")


def test_errors_with_different_query_strings_are_not_one_ongoing_error():
    assert (
        causes(logging("error: cannot get /find?q=cat", [5], [(900, "error: cannot get /find?q=dog")])) == []
    )


@pytest.mark.parametrize(
    ("silent", "operator", "goes_on"), [(200, False, True), (300, False, False), (200, True, False)]
)
def test_an_error_with_backoff_counts_as_ongoing_until_the_next_retry(silent, operator, goes_on):
    lines = loglines.parse_timestamped(log(REFUSED, [silent + 256 - 2**power for power in range(9)]))
    assert any(loglines.find_ongoing_errors(lines, datetime.now(UTC), operator=operator)) is goes_on


@pytest.mark.parametrize(
    ("operator", "second", "goes_on"), [(True, 1100, True), (True, 1400, False), (False, 1100, False)]
)
def test_a_rare_regular_error_among_other_lines_is_ongoing_only_for_an_operator(operator, second, goes_on):
    others = [(age, "reconciled") for age in range(10, 2100, 50)]
    lines = loglines.parse_timestamped(log(REFUSED, (2100, second, 100), others))
    assert any(loglines.find_ongoing_errors(lines, datetime.now(UTC), operator=operator)) is goes_on


def controller(text, ages=(50,)):
    site = logging(text, ages)
    subjects, role = [{"name": "default", "namespace": "shop"}], {"kind": "ClusterRole", "name": "view"}
    site.add("ClusterRoleBinding", "web", subjects=subjects, roleRef=role)["apiVersion"] = (
        "rbac.authorization.k8s.io/v1"
    )
    return site


def only_cause(site):
    (cause,) = health.find_root_causes(health.from_json(json.loads(saved(site))))
    return cause.finding


@pytest.mark.parametrize(
    ("kind", "name", "quoted"),
    [("Widget", "chat", True), ("Widget", "chat-2", False), ("Gadget", "chat", False)],
)
def test_a_controller_log_line_is_evidence_only_for_the_object_that_it_names(kind, name, quoted):
    site = controller(
        json.dumps({"level": "error", kind: {"name": name, "namespace": "shop"}, "error": "no room"})
    )
    site.add("Widget", "chat", said("Ready", "False", "Failed"))
    assert ("no room" in str(only_cause(site).evidence)) is quoted


@pytest.mark.parametrize("asks", [True, False])
def test_a_certificate_that_ingress_shim_did_not_create_is_reported_with_its_error(asks):
    site = controller('E0102 ingress-shim "error"="commonName: Too long" "key"="shop/web"')
    site.service()
    site.add("Secret", "other")
    site.add("Certificate", "other", said("Ready", "True"), spec={"secretName": "other"})
    ingress = site.ingress(tls=[{"hosts": [site.host], "secretName": "tls"}])
    ingress["metadata"]["annotations"] = {"cert-manager.io/issuer": "own"} if asks else {}
    found = only_cause(site)
    assert (found.reason, "Too long" in found.message) == (
        "CertificateNotCreated" if asks else "NotFound",
        asks,
    )


@pytest.mark.parametrize(("path", "sealed"), [("/v1/sys/health?standbyok=true", True), ("/health", False)])
def test_a_503_from_the_vault_health_probe_is_reported_as_sealed(path, sealed):
    site = Site("shop")
    site.workload("web", running(600), app={"readinessProbe": {"httpGet": {"port": "http", "path": path}}})
    site.warn("Unhealthy", "Readiness probe failed: HTTP probe failed with statuscode: 503")
    assert ("sealed" in only_cause(site).message) is sealed


@pytest.mark.parametrize(
    ("key", "value", "count"),
    [("store.p12", "MIIK" * 20, 1), ("session.key", "MIIK" * 20, 0), ("app.yaml", "level: info", 0)],
)
def test_a_binary_secret_file_that_is_still_base64_encoded_is_reported(key, value, count):
    site = logging("fine", volumes=[{"name": "files", "secret": {"secretName": "files"}}])
    site.add("Secret", "files", stringData={key: value})
    assert causes(site) == ["Secret shop/files: NotDecoded"] * count


@pytest.mark.parametrize(
    ("image", "status", "cause"),
    [
        ("example.org/agent:1", 404, "Service shop/store: SelectorTooWide"),
        ("example.org/agent:1", 413, "Deployment shop/web: ErrorLogged"),
        ("example.org/app:2", 404, "Deployment shop/web: ErrorLogged"),
    ],
)
def test_a_404_from_a_service_that_selects_different_programs_blames_the_selector(image, status, cause):
    site = logging(f"error: http://store/push answers {status}")
    for name, app in (("store", {}), ("other", {"image": image})):
        site.workload(name, READY, app=app)
        site.item("Pod")["metadata"]["labels"]["release"] = "logs"
    site.service("store")["spec"]["selector"] = {"release": "logs"}
    assert causes(site) == [cause]


@pytest.mark.parametrize(
    ("members", "ready", "absent"), [(2, False, True), (1, False, False), (2, True, False)]
)
def test_a_failing_stateful_set_that_lists_more_members_than_replicas_is_reported(members, ready, absent):
    site = Site("shop")
    names = " ".join(f"web-{one}.web.shop.svc" for one in range(members))
    app = {"env": [{"name": "NODES", "value": names}], "readinessProbe": {"tcpSocket": {"port": "http"}}}
    site.workload("web", READY if ready else running(600), app=app)
    site.item("Deployment")["kind"] = "StatefulSet"
    site.item("Pod")["metadata"].update(site.owned("StatefulSet", "web"))
    assert ("StatefulSet shop/web: MemberAbsent" in causes(site)) is absent
