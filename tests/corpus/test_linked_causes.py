"""Variations of the bug reports whose cause is in another object."""

import json
import re
from pathlib import Path

import pytest
import yaml

from clusterspec.check import health
from clusterspec.cli import main
from tests.unit.check.health.verdicts import causes, names, only_cause

REPORTS = Path(__file__).with_name("bug_reports")
DNS = "cluster-dns-cannot-reach-its-upstream"
CSI = "csi-driver-is-not-registered-on-a-node"
DETACH = "volume-cannot-be-detached"
METALLB = "metallb-every-node-is-excluded"
LOOKUP = "lookup git.example.org on 10.96.0.10:53: server misbehaving"


class Report:
    """A sample whose objects and logs can be changed before it is loaded."""

    def __init__(self, name, folder):
        objects, marker, logs = (REPORTS / f"{name}.yaml").read_text().partition("==== START")
        self.items, self.logs = yaml.load(objects, yaml.CSafeLoader)["items"], marker + logs
        self.file = folder / "dump.json"

    def find(self, kind, prefix=""):
        return [
            item
            for item in self.items
            if item["kind"] == kind and item["metadata"]["name"].startswith(prefix)
        ]

    def replace(self, old, new):
        text = json.dumps(self.items)
        assert old in text
        self.items = json.loads(text.replace(old, new))

    def remove(self, items):
        self.items = [item for item in self.items if item not in items]

    def load(self):
        document = {"apiVersion": "v1", "kind": "List", "items": self.items}
        self.file.write_text(f"{json.dumps(document)}\n{self.logs}")
        return health.load(self.file)


@pytest.mark.parametrize("has_times", [True, False])
@pytest.mark.parametrize(
    ("error", "is_linked"),
    [
        (LOOKUP, True),
        ("lookup other.example.org: i/o timeout", True),
        ("getaddrinfo EAI_AGAIN other.example.org", True),
        ("Temporary failure in name resolution", True),
        ("lookup other.example.org on 10.96.0.10:53: no such host", False),
        ("lookup git.example.org on 192.0.2.53:53: server misbehaving", False),
        ("connection refused", False),
    ],
)
def test_a_failed_lookup_is_traced_to_the_cluster_dns_only_if_the_errors_match(
    error, is_linked, has_times, tmp_path
):
    report = Report(DNS, tmp_path)
    report.replace(LOOKUP, error)
    report.replace("https://git.example.org", "https://forge.example.org")
    if not has_times:
        report.logs = re.sub(r"(?m)^2030\S+ ", "", report.logs)
    kinds = [cause.object.kind for cause in causes(report.load())]
    assert (kinds == ["Deployment"]) if is_linked else ("GitRepository" in kinds)


def test_a_failed_lookup_is_traced_to_the_cluster_dns_if_no_dns_pod_is_ready(tmp_path):
    report = Report(DNS, tmp_path)
    report.replace(LOOKUP, "Temporary failure in name resolution")
    pod = report.find("Pod")[0]
    pod["status"]["conditions"] = [{"type": "Ready", "status": "False"}]
    pod["status"]["containerStatuses"][0].update(
        ready=False, state={"waiting": {"reason": "InvalidImageName"}}
    )
    assert names(report.load()) == ["Deployment kube-system/coredns: InvalidImageName"]


def test_a_client_is_not_traced_to_a_server_that_it_does_not_name(tmp_path):
    report = Report("every-push-fails-at-warn-level", tmp_path)
    report.logs = report.logs.replace("loki.logs.svc", "logs.example.org")
    assert len(causes(report.load())) == 2


def test_a_volume_is_not_traced_to_another_driver(tmp_path):
    report = Report(CSI, tmp_path)
    report.find("PersistentVolume")[0]["spec"]["csi"]["driver"] = "nfs.csi.k8s.io"
    assert len(causes(report.load())) == 2


def test_advice_names_the_node_that_lacks_the_csi_node_plugin(tmp_path):
    report = Report(CSI, tmp_path)
    report.remove(
        [pod for pod in report.find("Pod", "proxmox-csi-plugin-node") if pod["spec"]["nodeName"] == "w3"]
    )
    report.find("DaemonSet")[0]["status"].update(desiredNumberScheduled=1, numberUnavailable=0)
    assert "has no pod on Node w3" in only_cause(report.load()).remediation


def test_failed_volume_attachment_is_the_root_cause_of_a_stuck_pod(tmp_path):
    report = Report(DETACH, tmp_path)
    (attachment,) = report.find("VolumeAttachment")
    del attachment["metadata"]["deletionTimestamp"]
    attachment["status"] = {"attached": False, "attachError": {"message": "no free LUN"}}
    assert "no free LUN" in only_cause(report.load()).message


def test_a_volume_on_a_lost_node_is_traced_to_that_node(tmp_path):
    report = Report(DETACH, tmp_path)
    report.replace("volume attachment is being deleted", "Multi-Attach error")
    lost = json.loads(json.dumps(report.find("Node")[0]).replace("w1", "w2"))
    lost["metadata"]["uid"], lost["status"]["conditions"][0]["status"] = "w2", "Unknown"
    report.items.append(lost)
    report.find("VolumeAttachment")[0]["spec"]["nodeName"] = "w2"
    assert only_cause(report.load()).object == "Node w2"


@pytest.mark.parametrize(
    ("old", "new", "count"),
    [
        ("--log-level=info", "--ignore-exclude-lb", 0),
        ("--log-level=info", "--ignore-exclude-lb=true", 0),
        ("--log-level=info", "--ignore-exclude-lb=false", 1),
        ("speaker:v0.15.2", "speaker:v0.13.12", 0),
        ("exclude-from-external-load-balancers", "other", 0),
    ],
)
def test_an_excluded_node_counts_only_if_the_speaker_honours_the_label(old, new, count, tmp_path):
    report = Report(METALLB, tmp_path)
    report.replace(old, new)
    assert len(causes(report.load())) == count


def test_a_failing_speaker_is_the_cause_of_an_unannounced_address(tmp_path):
    report = Report(METALLB, tmp_path)
    report.replace("exclude-from-external-load-balancers", "other")
    (pod,) = report.find("Pod", "metallb-speaker")
    pod["status"]["conditions"] = [{"type": "Ready", "status": "False"}]
    pod["status"]["containerStatuses"][0].update(
        ready=False, state={"waiting": {"reason": "InvalidImageName"}}
    )
    (cause,) = health.find_root_causes(report.load())
    assert [symptom.reason for symptom in cause.symptoms] == ["NotAdvertised"]


@pytest.mark.parametrize(
    ("violation", "advice"),
    [
        ("runAsNonRoot != true", "securityContext"),
        ("restricted volume types (volume uses nfs)", "enforce=baseline"),
        ("hostPort (8080), runAsNonRoot != true", "enforce=privileged"),
    ],
)
def test_the_advice_for_pod_security_depends_on_the_violation(violation, advice, tmp_path):
    report = Report("pod-security-refuses-host-access", tmp_path)
    report.find("Event")[0]["message"] = (
        f'pods "a" is forbidden: violates PodSecurity "restricted:latest": {violation}'
    )
    assert any(advice in cause.remediation for cause in causes(report.load()))


@pytest.mark.parametrize(
    ("created", "status", "count"),
    [("11:00:00", {}, 1), ("11:59:50", {}, 0), ("11:00:00", {"readyToUse": True}, 0)],
)
def test_a_volume_snapshot_without_a_status_is_reported_after_the_grace_period(
    created, status, count, tmp_path
):
    report = Report("service-is-reported-twice", tmp_path)
    report.remove(report.find("Service", "gitea-tailnet"))
    metadata = {"name": "daily", "namespace": "forge", "creationTimestamp": f"2030-03-10T{created}Z"}
    spec = {"source": {"persistentVolumeClaimName": "gitea"}}
    kind = {"apiVersion": "snapshot.storage.k8s.io/v1", "kind": "VolumeSnapshot"}
    report.items.append({**kind, "metadata": metadata, "spec": spec, "status": status})
    assert names(report.load()) == ["VolumeSnapshot forge/daily: NotReconciled"] * count


def test_constant_limits_appear_only_with_verbose(capsys):
    for options, is_shown in (([], False), (["-v"], True)):
        main(["check", f"--snapshot={REPORTS / METALLB}.yaml", *options])
        output = capsys.readouterr().out
        assert ("there is no " in output, "no node was probed" in output) == (is_shown, is_shown)


def test_short_json_output_includes_the_log_lines_of_a_problem(capsys):
    main(["check", f"--snapshot={REPORTS}/cause-precedes-the-fatal-line.yaml", "--short"])
    assert "unable to lock level db" in json.loads(capsys.readouterr().out)["problems"][0]["log"][0]
