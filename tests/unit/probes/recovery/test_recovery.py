"""What a next start or renewal would lack is named, and nothing of a healthy cluster."""

import json
from base64 import b64encode
from contextlib import ExitStack
from hashlib import sha256
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace

import pytest

from clusterspec.check.health.scenarios.selection import select_findings
from clusterspec.check.health.scheduling import rescheduling
from clusterspec.core.findings.order import sort_findings
from clusterspec.probes.cluster import snapshots
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.outcomes import CannotObserve, TimedOut
from clusterspec.probes.recovery import acme, admission, changes, databases, images, renewal
from clusterspec.probes.recovery.templates import WORKLOAD_KINDS, list_pod_templates
from clusterspec.probes.vantage import Completed
from clusterspec.probes.workloads.rollouts import NextPod
from tests.unit.probes.listings import (
    APP,
    api_of,
    item,
    named,
    node,
    objects_of,
    secret,
    snapshot_of,
    workload,
)
from tests.unit.probes.servers import Authority, serving

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
APART = {"podAntiAffinity": {REQUIRED: [{"topologyKey": "host", "labelSelector": {"matchLabels": APP}}]}}
ROLLING = {"strategy": {"rollingUpdate": {"maxSurge": "25%", "maxUnavailable": "25%"}}}
FROM_KEY = {"env": [{"name": "URL", "valueFrom": {"secretKeyRef": {"name": "login", "key": "url"}}}]}
DATA = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}
ON_A = {
    "required": {
        "nodeSelectorTerms": [{"matchExpressions": [{"key": "host", "operator": "In", "values": ["a"]}]}]
    }
}
CLAIM = item("PersistentVolumeClaim", "data", spec={"volumeName": "disk"})
NO_NODE = ["Deployment shop/wiki: NextPodUnschedulable"]


def judged(check, *objects):
    return sort_findings(select_findings(snapshot_of(*objects), check))


def next_pods(api):
    return list_pod_templates(snapshots.take_snapshot(api, *WORKLOAD_KINDS))


def asks(memory):
    return {"resources": {"requests": {"memory": memory}}}


@pytest.mark.parametrize(
    ("container", "pod", "expected"),
    [
        ({"envFrom": [{"configMapRef": {"name": "gone"}}]}, {}, ["ConfigMap shop/gone: NotFound"]),
        ({"envFrom": [{"configMapRef": {"name": "gone", "optional": True}}]}, {}, []),
        (
            {"volumeMounts": [{"name": "c", "mountPath": "/c", "subPath": "b"}]},
            {"volumes": [{"name": "c", "configMap": {"name": "settings"}}]},
            ["ConfigMap shop/settings: KeyNotFound"],
        ),
        (
            {"volumeMounts": [{"name": "c", "mountPath": "/c", "subPath": "a"}]},
            {"volumes": [{"name": "c", "configMap": {"name": "settings"}}]},
            [],
        ),
        (
            {},
            {"serviceAccountName": "gone", "priorityClassName": "gone"},
            ["PriorityClass gone: NotFound", "ServiceAccount shop/gone: NotFound"],
        ),
        ({}, DATA, ["PersistentVolumeClaim shop/data: NotFound"]),
        ({"env": [{"name": "DB", "value": "db.shop.svc:5432"}]}, {}, ["Service shop/db: NotFound"]),
        ({"env": [{"name": "ME", "value": "$(POD).shop.svc"}]}, {}, []),
    ],
)
def test_a_missing_object_that_a_pod_template_references_is_reported(container, pod, expected):
    settings = item("ConfigMap", "settings", data={"a": "1"})
    assert named(judged("next-pods", settings, *workload(container=container, **pod))) == expected


def test_a_missing_secret_key_is_reported_with_its_workload_and_without_values():
    (found,) = judged("next-secrets", secret("login", user="canary"), *workload(container=FROM_KEY))
    assert (found.object, found.reason) == ("Secret shop/login", "KeyNotFound")
    assert "it has only user" in found.message
    assert "canary" not in repr(found)
    assert "Deployment shop/wiki" in found.message
    assert judged("next-secrets", *workload(on=(), container=FROM_KEY)) == []


@pytest.mark.parametrize(
    ("objects", "expected", "words"),
    [
        ([node("a"), *workload(container=asks("3Gi"))], [], ""),
        ([node("a"), *workload(nodeSelector={"zone": "x"})], NO_NODE, "no label zone=x"),
        ([node("a", memory="2Gi"), *workload(container=asks("3Gi"))], NO_NODE, "insufficient memory"),
        ([node("a"), *workload(on="aa", affinity=APART)], NO_NODE, "anti-affinity"),
        (
            [node("a"), *workload(on="aa", container={"ports": [{"hostPort": 80}]})],
            NO_NODE,
            "host port 80/TCP",
        ),
        ([node("a", unschedulable=True), node("b"), *workload()], [], ""),
        (
            [
                node("a", unschedulable=True),
                node("b"),
                CLAIM,
                item("PersistentVolume", "disk", "", spec={"nodeAffinity": ON_A}),
                *workload(**DATA),
            ],
            ["Node a: NextPodUnschedulable"],
            "unschedulable",
        ),
        (
            [
                node("a"),
                item("CSINode", "a", "", spec={}),
                CLAIM,
                item("PersistentVolume", "disk", "", spec={"csi": {"driver": "pve"}}),
                *workload(**DATA),
            ],
            NO_NODE,
            "CSI driver pve",
        ),
        (
            [
                node("a", taints=[{"key": "k", "effect": "NoSchedule"}]),
                *workload(tolerations=[{"operator": "Exists"}]),
            ],
            [],
            "",
        ),
        ([node("a"), node("b"), *workload(on="ab", affinity=APART)], [], ""),
        (
            [node("a"), node("b"), *workload(on="ab", affinity=APART, own=ROLLING)],
            ["Deployment shop/wiki: NextRolloutBlocked"],
            "anti-affinity",
        ),
        ([*map(node, "abcd"), *workload(on="abcd", affinity=APART, own=ROLLING)], [], ""),
    ],
)
def test_a_workload_that_could_not_be_rescheduled_is_reported(objects, expected, words):
    found = sort_findings(rescheduling.check_rescheduling(snapshot_of(*objects)))
    assert named(found) == expected
    assert all(words in each.message for each in found)


@pytest.mark.parametrize(
    ("objects", "expected"),
    [
        (workload(on="ab"), []),
        (workload(on="a"), []),
        (workload(on="aa"), ["Deployment shop/wiki: AllOnOneNode"]),
        (workload(on="aab", kind="StatefulSet"), ["StatefulSet shop/wiki: QuorumOnOneNode"]),
        (workload(on="ab", container=asks("3Gi")), ["Node a: NoSpareCapacity", "Node b: NoSpareCapacity"]),
        (workload(on="a", container=asks("3Gi"), nodeSelector={"host": "a"}), []),
    ],
)
def test_workloads_and_capacity_that_would_not_survive_a_node_loss_are_reported(objects, expected):
    assert (
        named(sort_findings(rescheduling.check_node_loss(snapshot_of(node("a"), node("b"), *objects))))
        == expected
    )


@pytest.mark.parametrize(
    ("more", "blocks"),
    [
        ({}, True),
        ({"failurePolicy": "Ignore"}, False),
        ({"namespaceSelector": {"matchLabels": {"a": "b"}}}, False),
        (
            {
                "objectSelector": {
                    "matchExpressions": [{"key": "app", "operator": "NotIn", "values": ["wiki"]}]
                }
            },
            False,
        ),
    ],
)
def test_a_webhook_that_would_block_its_own_pods_is_reported(more, blocks):
    rule = {"operations": ["CREATE"], "apiGroups": [""], "resources": ["pods"]}
    hook = {
        "name": "h",
        "clientConfig": {"service": {"namespace": "shop", "name": "s"}},
        "rules": [rule],
        **more,
    }
    cluster = (
        item("MutatingWebhookConfiguration", "h", "", webhooks=[hook]),
        item("Namespace", "shop", ""),
        item("Service", "s", spec={"selector": APP}),
        *workload(),
    )
    assert bool(judged("webhooks", *cluster)) is blocks


@pytest.mark.parametrize(
    ("writers", "expected"), [(0, ["NotRenewed"]), (1, []), (2, ["SeveralCertificates"])]
)
def test_a_tls_secret_in_use_needs_exactly_one_certificate(writers, expected):
    issued = secret("tls", {"annotations": {"cert-manager.io/certificate-name": "c0"}})
    certificates = [item("Certificate", f"c{each}", spec={"secretName": "tls"}) for each in range(writers)]
    cluster = (issued, item("Ingress", "wiki", spec={"tls": [{"secretName": "tls"}]}), *certificates)
    assert [each.reason for each in judged("renewal", *cluster)] == expected


def place(stdout, status=0, ran=None):
    def run(argv, stdin=None):
        (ran if ran is not None else []).append((argv, stdin))
        return Completed(tuple(argv), status, stdout, "")

    return lambda _name: SimpleNamespace(name="there", run=run)


def values(content, written, container=FROM_KEY, **pod):
    cluster = api_of(
        secret("login", {"creationTimestamp": written}, url=content), *workload(container=container, **pod)
    )
    return list(changes.read_startup_values(cluster, next_pods(cluster)))


@pytest.mark.parametrize(
    ("environment", "expected"), [(b"A=1\0URL=old", 1), (b"URL=new", 0), (b"overwritten", 0)]
)
def test_a_secret_changed_after_pod_start_is_compared_with_the_process_environment(environment, expected):
    later = values("new", "2026-01-03T00:00:00Z")
    found = changes.find_untested_changes(
        later, changes.get_startup_fingerprints(later, {}), place(b64encode(environment).decode())
    )
    assert named(found) == ["Secret shop/login: ChangedSinceStart"] * expected
    assert "new" not in repr([later, found]).replace("renew", "")


def test_a_value_that_became_empty_is_reported_as_empty():
    (found,) = changes.find_untested_changes(
        values("", "2026-01-03T00:00:00Z"), {}, place(b64encode(b"URL=old").decode())
    )
    assert found.message.endswith("the current value, which is empty")


def test_fingerprints_from_an_earlier_run_distinguish_restored_from_changed_files():
    mounted = {
        "container": {"volumeMounts": [{"name": "s", "mountPath": "/s", "subPath": "url"}]},
        "volumes": [{"name": "s", "secret": {"secretName": "login"}}],
    }
    known = changes.get_startup_fingerprints(values("old", "2026-01-01T00:00:00Z", **mounted), {})
    restored, changed = (values(each, "2026-01-03T00:00:00Z", **mounted) for each in ("old", "new"))
    assert (
        changes.find_untested_changes(restored, changes.get_startup_fingerprints(restored, known), None) == []
    )
    assert (
        len(changes.find_untested_changes(changed, changes.get_startup_fingerprints(changed, known), None))
        == 1
    )
    for content, expected in ((b"new", 0), (b"old", 1)):
        said = f"{sha256(content).hexdigest()}  -\n"
        assert len(changes.find_untested_changes(changed, {}, place(said))) == expected


def test_a_changed_file_in_a_mounted_directory_does_not_prove_an_old_value():
    container = {"volumeMounts": [{"name": "s", "mountPath": "/s"}]}
    volumes = [{"name": "s", "secret": {"secretName": "login"}}]
    assert values("new", "2026-01-03T00:00:00Z", container, volumes=volumes) == []


def test_database_password_is_checked_through_stdin_and_not_the_command_line():
    variable = {"name": "POSTGRES_PASSWORD", "valueFrom": {"secretKeyRef": {"name": "login", "key": "p"}}}
    server = {"image": "docker.io/bitnami/postgresql:16", "env": [variable]}
    logins, ran = databases.list_logins(api_of(secret("login", p="canary"), *workload(container=server))), []
    refusal = place('FATAL:  password authentication failed for user "wiki"', 2, ran)
    assert named(databases.find_rejected_passwords(logins, refusal)) == [
        "Secret shop/login: PasswordRejected"
    ]
    assert [("canary" in str(argv), stdin) for argv, stdin in ran] == [(False, b"canary")]
    assert databases.find_rejected_passwords(logins, place("1")) == []
    assert databases.accepts_password(logins[0], b"another", place("1")(logins[0]))
    assert not databases.accepts_password(logins[0], b"another", refusal(logins[0]))
    with pytest.raises(CannotObserve):
        databases.find_rejected_passwords(logins, place("", 127))
    assert (
        databases.list_logins(api_of(secret("login", p="x"), *workload(container={"env": [variable]}))) == []
    )


@pytest.mark.parametrize(
    ("written", "parts"),
    [
        ("nginx", ("docker.io", "library/nginx", "latest")),
        ("a/b:1", ("docker.io", "a/b", "1")),
        ("r.example:5000/a:1@sha256:f", ("r.example:5000", "a", "sha256:f")),
    ],
)
def test_image_references_are_split_into_registry_repository_and_version(written, parts):
    assert images.Image.of(written) == images.Image(*parts)


@pytest.fixture
def registry(tmp_path):
    """A registry with tokens: anybody may pull public:1, and the login u:p also private:1."""
    authority = Authority.made(tmp_path, "registry")

    class Handler(BaseHTTPRequestHandler):
        def answer(self):
            sent, body = self.headers.get("Authorization"), b""
            if self.path.startswith("/token"):
                status, body = 200, json.dumps({"token": "all" if sent == "Basic dTpw" else "some"}).encode()
            elif not sent or ("private" in self.path and sent != "Bearer all"):
                status = 401
            else:
                status = 200 if self.path.endswith("/1") else 429 if self.path.endswith("/busy") else 404
            self.send_response(status)
            self.send_header("WWW-Authenticate", f'Bearer realm="https://{host}/token",service="s"')
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_HEAD = answer  # noqa: N815 - http.server's names

        def log_message(self, *_args):
            pass

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    server.socket = authority.server("127.0.0.1").wrap_socket(server.socket, server_side=True)
    with ExitStack() as stack:
        host = f"127.0.0.1:{stack.enter_context(serving(server))}"
        yield host, authority.file


def test_image_availability_is_checked_with_the_pull_secrets(registry, here):
    host, roots = registry

    def reasons(image, password=""):
        login = secret(
            "pull",
            **{".dockerconfigjson": json.dumps({"auths": {host: {"username": "u", "password": password}}})},
        )
        cluster = api_of(
            login,
            *workload(
                container={"image": f"{host}/{image}"}, imagePullSecrets=[{"name": "pull"}] * bool(password)
            ),
        )
        return [
            each.reason
            for each in images.find_unpullable(
                cluster, next_pods(cluster), images.Registries([here], lambda _: roots)
            )
        ]

    assert reasons("public:1") == reasons("private:1", "p") == []
    assert reasons("public:2") == ["ImageNotFound"]
    assert reasons("private:1") == reasons("private:1", "revoked") == ["ImagePullDenied"]
    with pytest.raises(CannotObserve, match="429"):
        reasons("public:busy")


def test_anonymously_denied_and_unreachable_images_may_be_pullable_only_by_nodes(registry, here):
    host, roots = registry
    public, absent, private = (
        images.Image.of(f"{host}/{name}") for name in ("public:1", "public:2", "private:1")
    )
    pulls = [*map(images.Pull, (public, absent, private)), images.Pull(private, ("cmV2b2tlZA==",))]
    answers = {pull: images.Registries([here], lambda _: roots).answer(pull) for pull in pulls}
    silent = images.Pull(images.Image.of("silent.example/app:1"))
    answers[silent] = TimedOut(5.0)
    assert images.list_served_repositories(answers) == {f"{host}/public"}
    assert images.find_node_only_pulls(answers) == {images.Pull(private), silent}


@pytest.mark.parametrize(
    ("on_b", "policy", "expected"),
    [(["wiki:1"], "IfNotPresent", 0), ([], "IfNotPresent", 1), (["wiki:1"], "Always", 1)],
)
def test_a_preloaded_image_must_be_on_every_node(on_b, policy, expected):
    cluster = api_of(
        node("a", images=["docker.io/library/wiki:1"]),
        node("b", images=on_b),
        *workload(container={"imagePullPolicy": policy}),
    )
    assert (
        len(
            images.find_unpullable(
                cluster, next_pods(cluster), images.Registries([], lambda _: None), ["wiki:*"]
            )
        )
        == expected
    )


@pytest.mark.parametrize(
    ("records", "wildcard", "permitted"),
    [
        (['0 issue "ca.example; accounturi=x"'], False, True),
        (['0 issue "other.example"'], False, False),
        (['0 issue "ca.example"', '0 issuewild ";"'], True, False),
        (['0 issuewild ";"', '0 iodef "mailto:a@example.org"'], False, True),
        (['128 future "x"'], False, False),
    ],
)
def test_caa_records_decide_whether_a_ca_may_issue(records, wildcard, permitted):
    assert acme.is_permitted(records, ["ca.example"], wildcard=wildcard) is permitted


def test_obstacles_to_renewal_through_the_powerdns_webhook_are_reported(web, here, tmp_path, monkeypatch):
    monkeypatch.setattr(acme, "look_up_account", lambda *_: acme.Account())
    zones = "/api/v1/servers/localhost/zones?zone=example.org."
    config = {"host": web.url, "apiKeySecretRef": {"name": "pdns", "key": "key"}}
    solver = {"selector": {"dnsZones": ["example.org"]}, "dns01": {"webhook": {"config": config}}}
    settings = {
        "server": "https://acme.ca.example/dir",
        "privateKeySecretRef": {"name": "account"},
        "solvers": [solver],
    }
    stored = [secret("account", **{"tls.key": "k"}), secret("pdns", key="canary-key")]

    def obstacles(name="wiki.example.org", records=(), secrets=stored):
        known = ("example.org. SOA a. b. 1 1 1 1 1", *records)

        def ask(name, rdtype):
            return Answer("NOERROR", tuple(each for each in known if each.startswith(f"{name}. {rdtype} ")))

        certificate = item("Certificate", "wiki", spec={"issuerRef": {"name": "ca"}, "dnsNames": [name]})
        cluster = objects_of(
            item("Issuer", "ca", spec={"acme": settings}), certificate, *secrets, kinds=renewal.KINDS
        )
        return named(
            renewal.find_blockers(cluster, renewal.Surroundings("cert-manager", here, here, ask, tmp_path))
        )

    web.replies[zones] = 200, [{"name": "example.org."}]
    assert obstacles() == obstacles(records=['example.org. CAA 0 issue "ca.example"']) == []
    assert web.asked[0][2]["X-API-Key"] == "canary-key"
    assert obstacles(records=['example.org. CAA 0 issue ";"']) == ["DNS record example.org CAA: CaaForbids"]
    assert obstacles(records=["_acme-challenge.wiki.example.org. CNAME else.example."]) == [
        "DNS record _acme-challenge.wiki.example.org CNAME: ChallengeDiverted"
    ]
    assert obstacles("wiki.example.com") == ["Certificate shop/wiki: NoSolver"]
    assert obstacles(secrets=stored[:1]) == ["Issuer shop/ca: SecretMissing"]
    web.replies[zones] = 401, b"Unauthorized"
    assert obstacles() == ["Issuer shop/ca: SolverRefused"]


def test_a_rejected_pod_is_attributed_to_its_quota_webhook_or_workload():
    hooks = api_of(item("ValidatingWebhookConfiguration", "policy", "", webhooks=[{"name": "h"}]))
    refused = (
        NextPod("Deployment shop/wiki", "no", **each) for each in ({"quota": "q"}, {"webhook": "h"}, {})
    )
    assert named(admission.report_rejected_pods(hooks, [NextPod("CronJob shop/fine"), *refused])) == [
        "ResourceQuota shop/q: QuotaExceeded",
        "ValidatingWebhookConfiguration policy: NextPodRefused",
        "Deployment shop/wiki: NextPodRefused",
    ]


def test_a_webhook_that_rejects_several_workloads_names_them_all():
    hooks = api_of(item("ValidatingWebhookConfiguration", "policy", "", webhooks=[{"name": "h"}]))
    workloads = ("Deployment shop/wiki", "CronJob mail/digest")
    (finding,) = admission.report_rejected_pods(
        hooks, (NextPod(name, "no", webhook="h") for name in workloads)
    )
    assert finding.effects == workloads
    assert finding.message.endswith("for the Deployment shop/wiki and CronJob mail/digest: no")


@pytest.mark.parametrize(
    ("refusal", "advice"),
    [
        ('failed calling webhook "h": service "absent" not found', "Bring back the server of the webhook h."),
        ('admission webhook "h" denied the request: no label', "Change the pod template as the webhook h"),
    ],
)
def test_an_unavailable_webhook_and_a_denying_webhook_get_different_advice(refusal, advice):
    hooks = api_of(item("ValidatingWebhookConfiguration", "policy", "", webhooks=[{"name": "h"}]))
    (finding,) = admission.report_rejected_pods(
        hooks, [NextPod("Deployment shop/wiki", refusal, webhook="h")]
    )
    assert finding.remediation.startswith(advice)
