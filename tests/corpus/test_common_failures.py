"""Each common failure is one entry that shows its cause without -v. An edited twin must not show the same."""

from pathlib import Path

import pytest

from clusterspec.cli import main

SAMPLES = Path(__file__).with_name("common_failures")
EXPECTED = {
    "ended-pod-is-not-replaced": ["StatefulSet home/mqtt", "imminent node shutdown", "delete pod/mqtt-0"],
    "failure-began-with-a-new-image": ["Deployment forge/forge", "revision 2: image 1.20.5 → 1.21.0"],
    "first-error-of-a-cascade": ["cloud/database", "Upgrade after a crash", "3 other errors", "logs pod/"],
    "injected-variable-replaces-a-setting": [
        "search/finder",
        "is Service search/finder",
        "enableServiceLinks",
    ],
    "launcher-logs-after-the-error": ["Deployment home/bridge", "Failed to connect to the adapter"],
    "operator-knows-why-its-pods-fail": ["Cluster metrics/db", "until the PVC group is enlarged"],
    "probe-fails-in-maintenance-mode": [
        "photos/gallery",
        "in maintenance mode",
        "Next: kubectl -n photos logs",
    ],
    "ready-agent-gives-no-pod-a-network": ["DaemonSet kube-system/cilium", "no BTF found", "queue/queue"],
    "serving-certificate-is-not-approved": ["Node w1", "are pending", "kube-system/metrics-server"],
    "three-secrets-share-one-error": ["ExternalSecret", "Same for 2 more", "share ClusterSecretStore vaults"],
}


def check(file, capsys):
    main(["check", f"--snapshot={file}"])
    return [" ".join(block.split()) for block in capsys.readouterr().out.split("\n\n")]


@pytest.mark.parametrize("file", sorted(SAMPLES.glob("*.yaml")), ids=lambda file: file.stem)
def test_a_failure_is_one_entry_with_its_cause(file, capsys):
    headline, entry, *_ = check(file, capsys)
    subject, *details = EXPECTED[file.stem]
    assert headline.endswith(": 1 problem")
    assert subject in entry.partition("(")[0]
    assert [detail for detail in details if detail not in entry] == [], entry


@pytest.mark.parametrize(
    ("name", "old", "new", "absent"),
    [
        ("injected-variable-replaces-a-setting", "tcp://10.96.1.21", "tcp://192.0.2.9", "enableServiceLinks"),
        ("ready-agent-gives-no-pod-a-network", "cilium-cni", "portmap", "It causes: StatefulSet"),
        ("serving-certificate-is-not-approved", "system:node:w1", "alice", "NodeCertificateNotApproved"),
        ("serving-certificate-is-not-approved", "192.0.2.11:10250", "192.0.2.99:10250", "✖ Node w1"),
    ],
)
def test_a_cause_is_not_linked_without_its_evidence(name, old, new, absent, tmp_path, capsys):
    text = (SAMPLES / f"{name}.yaml").read_text()
    assert old in text
    (tmp_path / "twin.yaml").write_text(text.replace(old, new))
    assert absent in " ".join(check(SAMPLES / f"{name}.yaml", capsys))
    assert absent not in " ".join(check(tmp_path / "twin.yaml", capsys))
