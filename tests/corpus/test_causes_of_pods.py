"""The samples about pods and nodes get one cause, and the advice that fits it."""

from pathlib import Path

import pytest

from clusterspec.check import health

CAUSES = {
    "red-selector-beside-tainted-control-plane": (
        "Deployment shop/web: Unschedulable",
        "no node has the label disk=nvme",
        "Correct its nodeSelector",
    ),
    "red-workers-tainted-beside-cordoned-master": (
        "Deployment shop/web: Unschedulable",
        "n1 and n2 have the untolerated taint reserved=yes:NoSchedule",
        "let it tolerate",
    ),
    "red-database-refuses-and-registry-is-blamed": (
        "Namespace shop: ClientsRefused",
        "3 workloads are refused by an unknown MySQL server: Caused by",
        "Find out which server they use",
    ),
    "red-pull-needs-authentication": ("Secret shop/pull-login: NotFound", "its imagePullSecrets", "Create"),
    "red-old-and-new-image-both-fail": (
        "Deployment shop/api: ImagePullBackOff",
        "cannot pull example.org/api:2",
        "pod/api-7bbb-x",
    ),
    "red-exit-0-within-reach-of-a-liveness-probe": (
        "Pod monitoring/operator: CrashLoopBackOff",
        "after 50 s; suspect: its liveness probe (port 8080/healthz",
        "describe pod/",
    ),
}


@pytest.mark.parametrize("name", CAUSES)
def test_each_sample_gets_the_expected_root_cause_and_advice(name):
    named, words, advice = CAUSES[name]
    (root,) = health.find_root_causes(health.load(Path(__file__).with_name("samples") / f"{name}.yaml"))
    assert f"{root.finding.object}: {root.finding.reason}" == named
    assert words in root.finding.message
    assert advice in root.finding.remediation
