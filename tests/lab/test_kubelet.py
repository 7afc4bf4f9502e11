"""The lab's kubelets take no part in a resize, which would crash them."""

import json

from tests.lab.test_readonly import kubectl


def test_no_node_resizes_a_pod_in_place(kept):
    target = kept.target()
    probes = "--namespace=clusterspec-probe"
    pods = json.loads(kubectl(target, "get", "pods", probes, "--selector=app=node-probe", "--output=json"))[
        "items"
    ]
    assert len(pods) == len(target.inventory.nodes)
    larger = {"spec": {"containers": [{"name": "probe", "resources": {"requests": {"cpu": "2m"}}}]}}
    for pod in pods:
        command = (
            *(
                "kubectl",
                f"--kubeconfig={target.kubeconfig}",
                "patch",
                "pod",
                pod["metadata"]["name"],
                probes,
            ),
            *("--subresource=resize", "--dry-run=server", f"--patch={json.dumps(larger)}"),
        )
        assert "without support for resize" in target.vantages["workstation"].run(command).stderr
