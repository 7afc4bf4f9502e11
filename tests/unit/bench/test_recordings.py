"""A recording answers as the server did, and holds no credential."""

import base64
import json
from pathlib import Path

import pytest

from bench.corpus import disguise, recorder, recording
from bench.corpus.recording import CORPUS, Recording
from bench.corpus.replay import NotRecorded, RecordedApi
from clusterspec.check import health
from clusterspec.target.inventory.problem import UserError

PASSWORD = "Xk3fQ9vT2mLp7wZ4"
KEY_BODY = "MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQg7Zp1"
KEY = f"-----BEGIN EC PRIVATE KEY-----\n{KEY_BODY}\n{KEY_BODY}\n-----END EC PRIVATE KEY-----\n"
SIGNATURE = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"
CLAIMS = "eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJ3aWtpIn0"
LOG = "".join(f"2030-01-02T03:0{minute}:00.123456789Z line {minute}\n" for minute in range(5))


def secret(namespace, name, **data):
    encoded = {key: base64.b64encode(value.encode()).decode() for key, value in data.items()}
    return {"metadata": {"namespace": namespace, "name": name}, "type": "Opaque", "data": encoded}


def crashing(namespace):
    ended = {"terminated": {"exitCode": 3, "finishedAt": "2030-01-02T03:04:00Z"}}
    waiting = {"waiting": {"reason": "CrashLoopBackOff"}}
    status = {"name": "web", "ready": False, "restartCount": 5, "state": waiting, "lastState": ended}
    return {
        "metadata": {"namespace": namespace, "name": "web", "creationTimestamp": "2030-01-02T02:00:00Z"},
        "spec": {"containers": [{"name": "web", "image": "web"}]},
        "status": {"phase": "Running", "containerStatuses": [status]},
    }


def cluster(*secrets, log=LOG):
    resources = [
        {"resource": plural, "responseKind": {"kind": kind}, "scope": "Namespaced", "verbs": ["list"]}
        for plural, kind in (("pods", "Pod"), ("secrets", "Secret"))
    ]
    core = {"metadata": {}, "versions": [{"version": "v1", "resources": resources}]}
    return Recording(
        "Wed, 02 Jan 2030 03:05:00 GMT",
        {
            "/api": {"kind": "APIGroupDiscoveryList", "items": [core]},
            "/apis": {"kind": "APIGroupDiscoveryList", "items": []},
            "/version": {"gitVersion": "v1.34.0"},
        },
        {"/api/v1/secrets": list(secrets), "/api/v1/pods": [crashing("kavu"), crashing("mite")]},
        {f"{space}/web/web/{run}": log for space in ("kavu", "mite") for run in ("current", "previous")},
    )


def log_of(recorded, query):
    path = f"/api/v1/namespaces/kavu/pods/web/log?container=web&{query}"
    return RecordedApi(recorded).request("GET", path, what="a log").data.decode()


def values(recorded):
    return [
        base64.b64decode(value).decode()
        for item in recorded.lists["/api/v1/secrets"]
        for value in item["data"].values()
    ]


@pytest.mark.parametrize(
    ("query", "expected"),
    [
        ("tailLines=2", "line 3\nline 4\n"),
        ("tailLines=0", ""),
        ("tailLines=2&limitBytes=9", "line 3\nli"),
        ("sinceSeconds=90", "line 4\n"),
        ("sinceTime=2030-01-02T03:03:00Z&previous=true", "line 3\nline 4\n"),
        ("tailLines=1&timestamps=true", "2030-01-02T03:04:00.123456789Z line 4\n"),
    ],
)
def test_recorded_log_honours_the_kubelet_log_query_options(query, expected):
    assert log_of(cluster(), query) == expected


def test_snapshot_of_a_recording_has_the_recorded_time_and_logs():
    snapshot = health.capture_snapshot(RecordedApi(cluster()))
    assert snapshot.taken.isoformat() == "2030-01-02T03:05:00+00:00"
    assert "line 4" in snapshot.log(health.Ref("Pod", "kavu", "web"), "web", previous=True)


def test_recording_a_replayed_cluster_gives_the_same_recording():
    assert recorder.record_unredacted(RecordedApi(cluster())) == cluster()


def test_request_for_an_unrecorded_path_raises():
    with pytest.raises(NotRecorded, match="/readyz"):
        RecordedApi(cluster()).get("the readiness", "/readyz")


def test_removing_a_namespace_also_removes_log_lines_that_mention_it():
    rest = cluster(log="calling mite\nready\n").without(["mite"])
    assert [pod["metadata"]["namespace"] for pod in rest.lists["/api/v1/pods"]] == ["kavu"]
    assert rest.logs == {"kavu/web/web/current": "ready\n", "kavu/web/web/previous": "ready\n"}


def test_saved_recording_loads_unchanged_and_an_invalid_file_is_rejected(tmp_path):
    recording.save(cluster(), tmp_path / "one.json.xz")
    assert recording.load(tmp_path / "one.json.xz") == cluster()
    (tmp_path / "one.json.xz").write_text("{}")
    with pytest.raises(UserError, match="is not a recording"):
        recording.load(tmp_path / "one.json.xz")


@pytest.mark.parametrize(
    ("leaky", "value"),
    [
        (cluster(secret("vault", "login", password=PASSWORD), log=f"refused {PASSWORD}\n"), PASSWORD),
        (cluster(secret("vault", "db", url=f"postgres://wiki:{PASSWORD}@db/wiki")), PASSWORD),
        (cluster(secret("vault", "app", settings=f"port: 80\nclient_secret: {PASSWORD}\n")), PASSWORD),
        (cluster(secret("vault", "a", token=PASSWORD), secret("kavu", "copy", token=PASSWORD)), PASSWORD),
        (cluster(secret("kavu", "tls", key=KEY)), KEY_BODY),
        (cluster(log=json.dumps({"key": KEY})), KEY_BODY),
        (cluster(log=f"Bearer {CLAIMS}.{SIGNATURE}\n"), SIGNATURE),
        (cluster(log=f"cannot open {CORPUS}\n"), str(CORPUS)),
        (cluster(log="GET https://" + "py" + "pi.org/simple\n"), "pi.org"),
    ],
)
def test_credentials_and_local_machine_names_are_detected_and_redacted(leaky, value):
    clean = disguise.redact_recording(leaky, ["kavu"])
    assert disguise.leaks(leaky)
    assert disguise.leaks(clean) == []
    assert value not in recording.to_json(clean) + "".join(values(clean))
    assert list(map(len, values(clean))) == list(map(len, values(leaky)))


@pytest.mark.parametrize(
    ("checkout", "found"), [("/srv/c", False), ("/srv/checkout", False), ("/srv/c2", True)]
)
def test_leak_check_ignores_longer_paths_and_the_checkout_placeholder(monkeypatch, checkout, found):
    monkeypatch.setattr(disguise, "CORPUS", Path(checkout, "tests/corpus"))
    assert bool(disguise.leaks(cluster(log="cannot open /srv/checkout/a or /srv/c2/b\n"))) == found


def test_redaction_keeps_the_values_that_rules_read():
    certificate = KEY.replace("EC PRIVATE KEY", "CERTIFICATE")
    original = cluster(
        secret("kavu", "login", password=f"{PASSWORD}\n"),
        secret("vault", "tls", certificate=certificate, username="administrator"),
    )
    assert values(disguise.redact_recording(original, ["kavu"])) == values(original)
