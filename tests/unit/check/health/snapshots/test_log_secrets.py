"""What a log, an Event or a termination message repeats of a container's settings."""

import json

import pytest

from clusterspec.check import health
from clusterspec.check.health.snapshots import free_text
from clusterspec.core.redaction import shapes
from clusterspec.core.redaction.redactor import Redactor
from tests.apiserver.site import Site, ended
from tests.unit.check.health.rawlogs import log, with_log


def saved(text, app, **settings):
    site = Site("shop")
    site.add("ConfigMap", "settings", data=settings)
    site.workload("web", ended(message=text), app=app)
    site.warn("Unhealthy", text)
    return json.dumps(health.to_json(with_log(site, log(f"error: {text}", [20]))))


def variable(name, value):
    return {"env": [{"name": name, "value": value}]}


@pytest.mark.parametrize(
    ("secret", "app", "settings"),
    [
        ("CANARYarg05", {"args": ["-p", "CANARYarg05"]}, {}),
        ("Hunter2", {"command": ["sh", "-c", "exec mysql -uroot -pHunter2 shop"]}, {}),
        ("opensesamenow", {"args": ["-p", "opensesamenow"]}, {}),
        ("CANARYenv08", variable("LICENCE", "CANARYenv08"), {}),
        ("AB12-CD34-EF56", variable("SERIAL", "AB12-CD34-EF56"), {}),
        ("S3cr3t!pw", variable("LOGIN", "S3cr3t!pw"), {}),
        ("q83v/EjRWeJA9z+x/Yw==", variable("SEED", "q83v/EjRWeJA9z+x/Yw=="), {}),
        ("kQzXbTrWmNpLvYcDhJ", {"args": ["--join=kQzXbTrWmNpLvYcDhJ"]}, {}),
        ("9f8e7d6c5b4a", variable("FEED", "https://example.org/private/9f8e7d6c5b4a/all.ics"), {}),
        ("CANARYmap10", {}, {"app.yaml": "level: info\nlicence: CANARYmap10\n"}),
    ],
)
def test_a_secret_from_container_settings_is_redacted_from_logs_and_events(secret, app, settings):
    document = saved(f"cannot use {secret} here", app, **settings)
    assert secret not in document
    assert document.count("cannot use [redacted") == 3


@pytest.mark.parametrize(
    ("value", "app"),
    [
        ("db01primary.example.org", variable("DB", "postgres://db01primary.example.org/shop")),
        ("v1.2.3-alpha1", variable("RELEASE", "v1.2.3-alpha1")),
        ("production", variable("MODE", "production")),
        ("InvalidAccessKeyId", variable("RETRY_ON", "InvalidAccessKeyId")),
        ("port=8080", {"args": ["-port=8080", "-p", "8080"]}),
        ("/data/backups", {"command": ["sh", "-c", "mkdir -p /data/backups"]}),
        ("0a1b2c3d4e5f", {}),
    ],
)
def test_ordinary_setting_values_are_not_redacted(value, app):
    assert saved(f"cannot use {value} here", app).count(f"cannot use {value} here") == 3


@pytest.mark.parametrize(
    "url",
    [
        "https://discord.com/api/webhooks/1/CANARY09",
        "https://hooks.slack.com/services/T0/B0/CANARY09",
        "https://api.telegram.org/bot123:CANARY09/sendMessage",
        "https://shop.webhook.office.com/webhookb2/1@2/IncomingWebhook/CANARY09/3",
        "https://chat.googleapis.com/v1/spaces/A/messages?key=CANARY09&token=CANARY09",
        "https://hc-ping.com/CANARY09/fail",
        "https://chat.example.org/hooks/xxCANARY09xx",
        "http://home:8123/api/webhook/xxCANARY09xx",
        "https://status.example.org/api/push/xxCANARY09?status=up",
        "discord://CANARY09@123",
    ],
)
def test_the_token_in_a_webhook_url_path_is_redacted(url):
    assert "CANARY09" not in saved(f"POST {url} failed", {})


@pytest.mark.parametrize(
    "text", ["/etc/app/hooks/pre-receive", "https://shop/webhook/validate-v1-pod", "https://discord.com/api"]
)
def test_ordinary_paths_are_not_redacted(text):
    assert shapes.redact_patterns(text) == text


@pytest.mark.parametrize(
    ("password", "text", "shown"),
    [
        ("plum", "no route to db.plum-shop.svc:5432", "no route to db.plum-shop.svc:5432"),
        ("plum", "plum-shop/web-5d-gone has left", "plum-shop/web-5d-gone has left"),
        ("plum", "no route to plum.example.org.", "no route to [redacted]."),
        ("plum", "cannot log in with plum", "cannot log in with [redacted]"),
        ("postgres", "/var/lib/postgresql/data is full", "/var/lib/postgresql/data is full"),
        ("postgres", "see postgresql.conf and mypostgres", "see postgresql.conf and [redacted]"),
        ("postgres", "it sent cG9zdGdyZXM= twice", "it sent [redacted] twice"),
        (
            "orchard2024",
            "cannot pull example.org/orchard2024-web:1",
            "cannot pull example.org/orchard2024-web:1",
        ),
        ("password", "password authentication failed", "password authentication failed"),
        ("password", "with password=password", "with password=[redacted: credential]"),
    ],
)
def test_the_position_of_a_redaction_does_not_reveal_the_password(password, text, shown):
    site = Site("plum-shop")
    app = {
        **variable("DB_PASSWORD", password),
        "image": "example.org/orchard2024-web:1",
        "volumeMounts": [{"name": "data", "mountPath": "/var/lib/postgresql/data"}],
    }
    site.workload("web", ended(message=text), app=app)
    document = json.dumps(health.to_json(with_log(site, log(f"error: {text}", [20]))))
    assert document.count(shown) == 2


def test_a_hostname_that_contains_a_short_credential_is_redacted_entirely():
    redactor = Redactor([("wiki", "plum")])
    assert redactor.text("plum at db.plum-shop.svc:80.") == "[redacted: wiki] at [redacted]:80."


@pytest.mark.parametrize(
    "path", ["/up?token=CANARY", "/up?a=1&k=CANARY", "/up?CANARY", "/up;id=CANARY", "/up/CANARY0123456789ab"]
)
@pytest.mark.parametrize("where", ["livenessProbe", "startupProbe", "preStop"])
def test_secrets_in_probe_and_hook_urls_are_redacted(where, path):
    request = {where: {"httpGet": {"port": 80, "path": path}}}
    app = {"lifecycle": request} if where == "preStop" else request
    document = saved(f'Get "http://10.0.0.1:80{path}": EOF', app)
    assert "CANARY" not in document
    assert '"path": "/up' in document


def scrubbed(version, spec):
    item = {"apiVersion": version, "kind": "Thing", "metadata": {"name": "a"}, "spec": spec}
    return next(iter(health.snapshot_from_objects([item]).objects.values()))["spec"]


@pytest.mark.parametrize(
    ("version", "spec"),
    [
        ("route.openshift.io/v1", {"tls": {"key": "-----BEGIN PRIVATE KEY-----\nCANARY"}}),
        ("example.org/v1", {"licence": {"key": "CANARY0123456789ab"}}),
        ("example.org/v1", {"path": "/metrics?k=CANARY"}),
        ("example.org/v1", {"host": "me:CANARY@db"}),
        ("example.org/v1", {"addresses": ["amqp://me:CAN/ARY+CANARY@queue"]}),
        ("traefik.io/v1alpha1", {"match": "Host(`a.example.org`) && Header(`X-Key`, `CANARY`)"}),
        ("traefik.io/v1alpha1", {"match": "Query(`k=CANARY`)"}),
        ("gateway.networking.k8s.io/v1", {"matches": [{"headers": [{"name": "X-K", "value": "CANARY"}]}]}),
        (
            "gateway.networking.k8s.io/v1",
            {"requestHeaderModifier": {"set": [{"name": "A", "value": "CANARY"}]}},
        ),
        ("admissionregistration.k8s.io/v1", {"url": "https://hook.example.org/a?k=CANARY"}),
        ("v1", {"gitRepo": {"repository": "https://CANARY0123456789ab@example.org/a.git"}}),
    ],
)
def test_secrets_in_retained_spec_fields_are_redacted(version, spec):
    assert "CANARY" not in json.dumps(scrubbed(version, spec))


@pytest.mark.parametrize(
    "spec",
    [
        {"image": "web:1@sha256:" + "0a" * 32},
        {"path": "/api/?(.*)"},
        {"path": "s3://backups-of-the-whole-house@eu-west-1/"},
        {"name": "oidc:alice@example.org"},
        {"secretRef": {"name": "login", "key": "0123456789abcdef01"}},
        {"remoteRef": {"key": "shop/database"}},
        {"match": "Host(`a.example.org`) && PathPrefix(`/a`)"},
        {"host": "a.example.org", "to": {"kind": "Service", "name": "a"}, "port": {"targetPort": "http"}},
        {"duration": "2160h0m0s", "renewBefore": "2159h", "renewBeforePercentage": 99},
    ],
)
def test_spec_fields_that_the_rules_need_are_not_redacted(spec):
    assert scrubbed("example.org/v1", spec) == spec


@pytest.mark.parametrize(
    "subject",
    [
        "web: call it with token=CANARY",
        "Set DB_PASS=CANARY for now",
        "password: CANARY",
        "Change the password to CANARY123",
        "secrets: use CANARY123 now",
        "Pull from https://me:CANARY@example.org/a.git",
        "Merge branch 'main' of https://CANARY0123456789ab@example.org/a",
        "Ping https://example.org/up?k=CANARY",
        "Use sk_live_CANARY0123456789ab",
    ],
)
def test_secrets_in_a_commit_subject_are_redacted(subject):
    assert "CANARY" not in free_text.redact_git_text(subject)


@pytest.mark.parametrize(
    "subject",
    [
        "external-secret: raise the limit",
        "Update postgres16 to v16.2.1",
        f'Revert "{"0a1b" * 10}"',
        "Merge branch 'main' of ssh://git@example.org:2222/ops/cluster",
        "Rotate the token of the runner",
    ],
)
def test_ordinary_commit_subjects_are_not_redacted(subject):
    assert free_text.redact_git_text(subject) == subject
