"""Failures in a real API server, all at the same time: each is found, and traced to its own object and no other."""

import json
from datetime import UTC, date, datetime, timedelta

import pytest

from clusterspec.check import health
from clusterspec.check.health import Ref
from clusterspec.cli import main
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.waiting import eventually
from clusterspec.target.inventory.cluster import Accepted
from tests.apiserver.failures import FAILURES, HEALTHY, variable
from tests.apiserver.objects import READY, let_read
from tests.apiserver.server import SOON
from tests.apiserver.site import OF_THE_CLUSTER, Site, define, ended, said

CUSTOM = (
    "Certificate",
    "ExternalSecret",
    "HTTPRoute",
    "HelmRelease",
    "Issuer",
    "Kustomization",
    "SecretStore",
    "Widget",
)
SCRATCH = "clusterspec-0123abcd-web"
CANARIES = (
    "in-env",
    "in-url",
    "in-args",
    "in-script",
    "in-map",
    "in-note",
    "in-secret",
    "in-values",
    "in-header",
    "in-spec",
)


def built(name, build):
    site = Site(name)
    build(site)
    return site


def secretive(site):
    note = {
        "annotations": {
            "example.org/note": "canary-in-note",
            "kubectl.kubernetes.io/last-applied-configuration": "canary-in-secret",
        }
    }
    site.add("Secret", "login", metadata=note, stringData={"key": "canary-in-secret"})
    site.add("ConfigMap", "settings", data={"app.ini": "[db]\nX = canary-in-map"})
    env = [
        {"name": "X", "value": "canary-in-env"},
        {"name": "DB", "value": "postgres://app:canary-in-url@db:5432/x"},
    ]
    probe = {"httpGet": {"port": 9090, "httpHeaders": [{"name": "X", "value": "canary-in-header"}]}}
    app = {
        "env": env,
        "command": ["sh", "-c", "login canary-in-script"],
        "args": ["--x=canary-in-args", "-p", "canary-in-args"],
    }
    site.workload("web", ended(message="it was canary-in-secret"), app={**app, "readinessProbe": probe})
    site.warn("Failed", "cannot use canary-in-secret")
    site.add("HelmRelease", "web", spec={"values": {"name": "canary-in-values"}})
    site.add("Widget", "web", spec={"anything": ["canary-in-spec"], "deep": {"x": "canary-in-spec"}})


def unfinished(site):
    site.add("Widget", "held", metadata={"finalizers": ["unknown.example/clean-up"]})
    site.add("Widget", "broken", said("Degraded", "True", "DiskFailed", "disk 2 is gone"))


SITES = [
    built(
        "shared", lambda site: site.add("IngressClass", "public", spec={"controller": "example.org/proxy"})
    ),
    *(built(name, truth.build) for name, truth in FAILURES.items()),
    *(built(name, build) for name, build in HEALTHY.items()),
    built(SCRATCH, lambda site: site.web(ended(), app=variable("secret", "absent", "key"))),
    built("secretive", secretive),
    built("unfinished", unfinished),
]
NOW = datetime.now(UTC)
"""When the times in their statuses were made."""


def api_of(server, user="admin"):
    return Api(server.kubeconfig_of(user), LocalVantage("here"), timeout=120)


@pytest.fixture(scope="module")
def server(apiserver):
    for kind in CUSTOM:
        define(apiserver, kind)
    path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    eventually(
        lambda: json.dumps(apiserver.request("GET", path)).count("InitialNamesAccepted"),
        lambda found: found == len(CUSTOM),
        expected="the kinds are served",
        timeouts=SOON,
    )
    for site in SITES:
        site.create(apiserver)
    apiserver.request("DELETE", "/apis/unknown.example/v1/namespaces/unfinished/widgets/held")
    return apiserver


def at(taken, moment):
    """No kubelet serves logs here, so they are added."""
    document = health.to_json(taken)
    logs = [one for site in SITES for one in site.logs]
    return health.Snapshot(document["items"], moment, taken.complete, namespace=taken.namespace, logs=logs)


@pytest.fixture(scope="module")
def snapshot(server):
    return at(health.capture_snapshot(api_of(server), logs=False), NOW)


def ref(text, namespace):
    kind, name = text.split()
    return Ref(kind, "" if kind in OF_THE_CLUSTER else namespace, name)


@pytest.mark.parametrize("name", FAILURES)
def test_a_failure_is_traced_to_its_object(snapshot, name):
    truth = FAILURES[name]
    cause = health.trace_root_cause(
        snapshot, ref(truth.start, name) if truth.start else f"https://{name}.example.org/"
    )
    assert cause.finding, cause.path
    assert (cause.finding.object, cause.finding.reason, cause.certainty) == (
        ref(truth.object, name),
        truth.reason,
        truth.certainty,
    )
    assert truth.words in cause.finding.message
    assert cause.finding.remediation
    assert (cause.path[0], cause.path[-1], cause.others) == (cause.start, cause.finding.object, ())
    assert len(cause.apart) > len(FAILURES)
    assert (cause.finding in {one.finding for one in health.find_root_causes(snapshot)}) == (
        truth.certainty == "cause"
    )


@pytest.mark.parametrize("name", [*HEALTHY, SCRATCH, "default", "kube-system"])
def test_healthy_and_scenario_namespaces_have_no_findings(snapshot, name):
    assert [
        str(one) for one in health.list_confirmed_findings(snapshot) if one.object.namespace == name
    ] == []


def test_tracing_finds_no_cause_on_a_healthy_path_but_finds_one_in_a_scenario_namespace(snapshot):
    cause = health.trace_root_cause(snapshot, "recovered.example.org")
    assert (cause.certainty, [one.kind for one in cause.path]) == (
        "unknown",
        ["Host", "Ingress", "Service", "Deployment"],
    )
    assert health.trace_root_cause(snapshot, f"{SCRATCH}.example.org").finding.reason == "CrashLoopBackOff"


def test_traced_path_includes_every_dependency_and_the_symptom_narrows_it(snapshot):
    kinds = [one.kind for one in health.trace_root_cause(snapshot, "sealed-store.example.org").path]
    assert kinds == [
        "Host",
        "Ingress",
        "Service",
        "Deployment",
        "Secret",
        "ExternalSecret",
        "SecretStore",
        "Service",
        "Deployment",
    ]
    for host, symptom in (("sealed-store", "tls"), ("sealed-store", "dns"), ("no-certificate", "http")):
        assert health.trace_root_cause(snapshot, f"{host}.example.org", symptom).certainty == "unknown"


def test_stuck_deletion_and_rollout_become_findings_after_the_grace_period(snapshot):
    def reasons(moment, namespace):
        return {
            one.reason
            for one in health.list_confirmed_findings(at(snapshot, moment))
            if one.object.namespace == namespace
        }

    later = datetime.now(UTC) + timedelta(minutes=20)
    assert reasons(NOW, "unfinished") == {"DiskFailed"}
    assert reasons(later, "unfinished") == {"DiskFailed", "StuckTerminating"}
    assert reasons(later, "rolling-out") == {"ReadinessProbeFailed", "Progressing"}


def test_unobserved_generation_becomes_a_finding_after_the_grace_period(server):
    site = built("unobserved", lambda made: made.web(READY, status={"observedGeneration": 1}))
    site.create(server)
    path = "/apis/apps/v1/namespaces/unobserved/deployments/web"

    def reasons(seconds):
        taken = health.capture_snapshot(api_of(server), site.name, logs=False)
        later = at(taken, datetime.now(UTC) + timedelta(seconds=seconds))
        return [
            one.reason for one in health.list_confirmed_findings(later) if one.object.namespace == site.name
        ]

    assert reasons(600) == []
    server.request(
        "PATCH", path, {"spec": {"minReadySeconds": 5}}, content_type="application/merge-patch+json"
    )
    assert (reasons(0), reasons(600)) == ([], ["NotReconciled"])
    server.set_status(path, {"observedGeneration": 2})
    assert reasons(600) == []


def test_accepting_a_finding_suppresses_its_effects_until_it_expires(snapshot):
    accepted = [Accepted("Secret misnamed-secret/logn", "NotFound", "it comes tomorrow", date(2030, 6, 30))]

    def still(today):
        every = (
            health.evaluate_scenario(snapshot, check, accepted, today)
            for check in ("workloads", "services", "references")
        )
        return [one.message for found in every for one in found.open if "misnamed-secret" in one.object]

    assert still(date(2030, 6, 30)) == []
    assert [one.endswith("(accepted only until 2030-06-30)") for one in still(date(2030, 7, 1))] == [True] * 3


def test_references_to_unreadable_kinds_are_not_reported_as_missing(server):
    let_read(server, "bob", ["pods", "deployments", "services", "ingresses"], "misnamed-secret")
    taken = health.capture_snapshot(api_of(server, "bob"), "misnamed-secret", logs=False)
    assert {"Secret", "IngressClass", "Node"} <= taken.unread.keys()
    assert (
        not {"CertificateSigningRequest", "ControllerRevision"} & taken.unread.keys()
    )  # no check needs them
    assert [one.finding.reason for one in health.find_root_causes(taken)] == ["CreateContainerConfigError"]


def test_snapshot_file_contains_no_secret_and_can_be_checked_offline(server, tmp_path, capsys, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert main(["snapshot", f"--kubeconfig={server.kubeconfig}", "--no-logs"]) == 0
    written = (tmp_path / "snapshot.json").read_text()
    assert [one for one in CANARIES if one in written] == []
    assert "//db:5432" in written
    assert main(["check", "--snapshot=snapshot.json", "-n", "missing-key"]) == 1
    assert "Secret missing-key/login  KeyNotFound" in (shown := capsys.readouterr().out)
    assert "\n  it has no key password" in shown
    assert main(["check", "--snapshot=snapshot.json", "-n", "optional-and-idle"]) == 0


@pytest.mark.parametrize("form", ["json", "yaml"])
def test_a_kind_missing_from_a_kubectl_dump_is_unknown(server, tmp_path, capsys, form):
    file = tmp_path / "dump"
    file.write_text(
        server.kubectl("get", "deployments,pods,services,ingresses", "-n", "misnamed-secret", "-o", form)
    )
    assert main(["check", f"--snapshot={file}", "--output=json"]) == 1
    answer = json.loads(capsys.readouterr().out)
    assert {one["reason"] for each in answer["scenarios"] for one in each["diagnosis"]} == {
        "CreateContainerConfigError"
    }
    assert answer["unknown_kinds"] == ["IngressClass", "Secret"]
