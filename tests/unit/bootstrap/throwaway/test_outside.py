"""Each class of outside writer, and the most similar harmless object."""

import base64

import pytest
import yaml

from clusterspec.bootstrap.throwaway.rewrite import outside, yaml_files
from clusterspec.bootstrap.throwaway.rewrite.trimming import Trimmer
from tests.unit.bootstrap.throwaway.samples import manifest, workload

ARGO, FLUX = "argoproj.io/v1alpha1", "kustomize.toolkit.fluxcd.io/v1"
TRIMMER = Trimmer(hosts={"s3.home.example"}, namespaces={"monitoring"})


def build_webhook(url):
    return manifest("ValidatingWebhookConfiguration", "a", webhooks=[{"clientConfig": {"url": url}}])


def build_application(server, api=ARGO):
    return manifest("Application", "a", api, spec={"destination": {"server": server}})


@pytest.mark.parametrize(
    ("writer", "harmless", "word"),
    [
        (workload("a", "r.example:5000/external-dns:1"), workload("a", "external-dns/web:1"), "DNS"),
        (workload("a", "restic/restic@sha256:0"), workload("a", "postgres:16"), "backups"),
        (workload("raft-snapshot", kind="CronJob"), workload("snapshot-controller"), "backups"),
        (workload("db-backup", kind="CronJob"), workload("db-vacuum", kind="CronJob"), "backups"),
        (manifest("Schedule", "a", "velero.io/v1"), manifest("Schedule", "a", "chaos.example/v1"), "backups"),
        (
            manifest("Alert", "a", "notification.toolkit.fluxcd.io/v1"),
            manifest("Receiver", "a", "notification.toolkit.fluxcd.io/v1"),
            "notifications",
        ),
        (workload("a", "cloudflared:1"), workload("a", "web:1", "cloudflared:1"), "tunnel"),
        (
            workload("act-runner", "act_runner:1", "docker:dind"),
            workload("act-runner", "docker:dind"),
            "Git server",
        ),
        (
            manifest("Terraform", "a", "infra.contrib.fluxcd.io/v1"),
            manifest("ConfigMap", "terraform"),
            "Terraform",
        ),
        (
            manifest("ImageUpdateAutomation", "a", "image.toolkit.fluxcd.io/v1"),
            manifest("CustomResourceDefinition", "imagepolicies.image.toolkit.fluxcd.io"),
            "commits",
        ),
        (
            manifest("PushSecret", "a", "external-secrets.io/v1"),
            manifest("ExternalSecret", "a", "external-secrets.io/v1"),
            "writes",
        ),
        (
            manifest("StorageClass", "a", provisioner="nfs.csi.k8s.io"),
            manifest("StorageClass", "nfs", provisioner="rancher.io/local-path"),
            "storage",
        ),
        (
            build_application("https://a.example"),
            build_application("https://kubernetes.default.svc/"),
            "cluster",
        ),
        (build_application("https://a.example"), build_application("a.example", "app.example/v1"), "cluster"),
        (
            manifest("Kustomization", "a", FLUX, spec={"kubeConfig": {"secretRef": {}}}),
            manifest("Kustomization", "a", FLUX, spec={}),
            "cluster",
        ),
        (
            manifest("ApplicationSet", "a", ARGO, spec={"generators": [{"pullRequest": {}}]}),
            manifest("ApplicationSet", "a", ARGO, spec={"generators": [{"list": {}}]}),
            "Git server",
        ),
        (build_webhook("https://a.example/x"), build_webhook("https://a.apps.svc:8443/x"), "webhook"),
        (manifest("ConfigMap", "coredns"), manifest("ConfigMap", "coredns-dashboard"), "DNS"),
        (
            manifest("ConfigMap", "argocd-notifications-cm", data={"service.slack": "a"}),
            manifest("ConfigMap", "argocd-notifications-cm"),
            "notifications",
        ),
    ],
)
def test_object_that_writes_outside_the_cluster_is_distinguished_from_a_similar_one(writer, harmless, word):
    assert word in outside.explain_writer(writer)
    assert outside.explain_writer(harmless) == ""


@pytest.mark.parametrize(
    ("table", "listed", "other"),
    [
        ("outside", "csi-driver-nfs", "local-path-provisioner"),
        ("outside", "flux-instance", "influxdb2"),
        ("outside", "connect", "kafka-connect"),
        ("outside", "cert-manager-webhook-ovh", "cert-manager"),
        ("unavailable", "rook-ceph-cluster", "openebs"),
        ("unavailable", "cilium", "traefik"),
    ],
)
def test_a_chart_is_recognized_by_its_whole_name(table, listed, other):
    assert outside.classify_name(table, listed)
    assert not outside.classify_name(table, other)


CNPG = "apiVersion: postgresql.cnpg.io/v1, kind: Cluster"
SLACK = base64.b64encode(b"https://hooks.slack.com/services/real").decode()


@pytest.mark.parametrize(
    ("text", "what", "expected"),
    [
        ("{name: a, nfs: {server: real, path: /}}", "network volume", "{name: a, emptyDir: {}}"),
        ("{name: a, csi: {driver: smb.csi.k8s.io}}", "network volume", "{name: a, emptyDir: {}}"),
        ("{type: nfs, server: real, path: /}", "network volume", "{type: emptyDir}"),
        (
            "{kind: PersistentVolume, metadata: {name: a}, spec: {iscsi: {targetPortal: real}}}",
            "network volume",
            (
                "{kind: PersistentVolume, metadata: {name: a},"
                " spec: {hostPath: {path: /var/local/clusterspec/a, type: DirectoryOrCreate}}}"
            ),
        ),
        ("{dataSourceRef: {apiGroup: volsync.backube}}", "recovery from a backup", "{}"),
        (
            f"{{{CNPG}, spec: {{plugins: [{{name: barman-cloud}}]}}}}",
            "backup store",
            f"{{{CNPG}, spec: {{}}}}",
        ),
        (
            f"{{{CNPG}, spec: {{bootstrap: {{recovery: {{source: a, owner: b}}}}}}}}",
            "recovery from a backup",
            f"{{{CNPG}, spec: {{bootstrap: {{initdb: {{owner: b}}}}}}}}",
        ),
        (
            "{containers: {app: {image: web}, vpn: {image: {repository: a/gluetun}}}}",
            "container that opens a tunnel or joins a VPN",
            "{containers: {app: {image: web}}}",
        ),
        ("{remoteWrite: [{url: 'https://a.example'}]}", "remote write", "{}"),
        ("{remoteWrite: [{url: 'https://user:pass@a.example'}]}", "remote write", "{}"),
        ("{remoteWrite: [{url: '${URL}'}]}", "remote write", "{}"),
        ("{remoteWrite: [{url: 'http://[2001:db8::1]/'}]}", "remote write", "{}"),
        ("{certResolvers: {acme: {email: a}}}", "ACME resolver", "{}"),
        ("{receivers: [{name: a, email_configs: [{to: b}]}]}", "alert receiver", "{receivers: [{name: a}]}"),
        ("{alerting: {pushover: {user-key: a}}}", "alert receiver", "{}"),
        (
            "{name: PING_URL, value: 'https://a.example/1'}",
            "webhook URL",
            "{name: PING_URL, value: 'https://left-out.invalid'}",
        ),
        ("[curl https://hc-ping.com/1; true]", "webhook URL", "['curl http://left-out.invalid/; true']"),
        ("{s3: {endpoint: '192.0.2.1:9000'}}", "object store", "{s3: {endpoint: 'left-out.invalid:9000'}}"),
        ("{literals: [SMTP_HOST=a.example]}", "mail server", "{literals: [SMTP_HOST=left-out.invalid]}"),
        ("{address: 'smtp://a.example:587'}", "mail server", "{address: 'smtp://left-out.invalid:587'}"),
        (
            '{values.yaml: "a: on\\nremoteWrite: [{url: a.example}]"}',
            "remote write",
            '{values.yaml: "a: on\\n"}',
        ),
        (
            f"{{kind: Secret, data: {{url: {SLACK}}}}}",
            "webhook URL",
            "{kind: Secret, data: {url: aHR0cDovL2xlZnQtb3V0LmludmFsaWQv}}",
        ),
    ],
)
def test_a_setting_that_points_outside_the_cluster_is_removed_idempotently(text, what, expected):
    (body,) = yaml_files.parse(text)
    assert TRIMMER.trim(body) == [what]
    assert body == yaml.safe_load(expected)
    assert TRIMMER.trim(body) == []


@pytest.mark.parametrize(
    "text",
    [
        "{nfs: {enabled: false}, csi: {driver: secrets-store.csi.k8s.io}}",
        "{dataSourceRef: {apiGroup: snapshot.storage.k8s.io}}",
        f"{{{CNPG}, spec: {{backup: {{volumeSnapshot: {{}}}}}}}}",
        "{containers: [{image: web}, {image: oauth2-proxy}]}",
        "{remoteWrite: [{url: 'http://mimir:80/push'}, {url: 'http://a.b.svc.cluster.local'}]}",
        "{remoteWrite: [{url: 'http://vmsingle.monitoring:8428/write'}]}",
        "{remoteWrite: {enabled: false}, notifiers: false}",
        "{receivers: {otlp: {}}, alerting: {alertmanagers: [{name: a}]}}",
        "{WEBHOOK_URL: 'http://n8n.apps.svc/', homepage: 'https://ntfy.shop/', issuer: 'https://a.example'}",
        "{s3: {endpoint: 'https://s3.home.example', region: a.b}, smtp: {host: mailpit, from: a@b.example}}",
        '{a.yaml: "# https://hooks.slack.com/services/example\\na: b"}',
        "{kind: CustomResourceDefinition, spec: {remoteWrite: {type: array}}}",
    ],
)
def test_a_similar_setting_that_stays_inside_is_kept(text):
    (body,) = yaml_files.parse(text)
    assert TRIMMER.trim(body) == []
    assert [body] == yaml_files.parse(text)


def test_external_addresses_in_a_text_file_are_replaced_unless_accepted():
    text = "S3_ENDPOINT=http://192.0.2.1\nA=https://hc-ping.com/1\nB=https://hc-ping.com/2\nC=https://a.example\n"
    assert TRIMMER.trim_file("a.env", text, keep="https://hc-ping.com/2").splitlines() == [
        "S3_ENDPOINT=http://left-out.invalid",
        "A=http://left-out.invalid/",
        "B=https://hc-ping.com/2",
        "C=https://a.example",
    ]


def test_alert_receivers_are_removed_from_a_template_that_is_not_valid_yaml():
    receiver = "  pushover_configs:\n  - token: {{ .token }}\n    title: a\n"
    body = {"alertmanager.yaml": f"receivers:\n- name: a\n{receiver}- name: b\n"}
    assert TRIMMER.trim(body) == ["alert receiver"]
    assert body == {"alertmanager.yaml": "receivers:\n- name: a\n- name: b\n"}
