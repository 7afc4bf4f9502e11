"""Steps that check that the Metrics API and `kubectl top` report resource usage."""

from pytest_bdd import scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.observability import USAGE_NOT_REPORTED
from clusterspec.journeys.shared.pods import EchoPods
from clusterspec.journeys.wiring import Target, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import usage
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory

scenarios("observability/metrics_server.feature")

METRICS_API = Ref("APIService", "", "v1beta1.metrics.k8s.io")


@then('the Metrics API and "kubectl top nodes" list every node of the inventory')
def nodes_have_metrics(
    eventually: Wait, api: Api, workstation: Vantage, target: Target, inventory: Inventory
) -> None:
    planned = sorted(node.name for node in inventory.nodes)
    with blaming(USAGE_NOT_REPORTED, METRICS_API):
        eventually(
            lambda: kubernetes.node_metrics(api),
            lambda samples: (
                [sample.name for sample in samples if sample.cpu_cores > 0 and sample.memory_bytes > 0]
                == planned
            ),
            expected=f"the Metrics API reports CPU and memory usage for {', '.join(planned)}",
            timeouts="metrics",
        )
        # metrics-server leaves out a node whose kubelet answered late, until its next scrape.
        eventually(
            lambda: usage.top_nodes(workstation, target.kubeconfig),
            lambda node_names: list(node_names) == planned,
            expected=f"kubectl top nodes lists {', '.join(planned)}",
            timeouts="metrics",
            vantage=workstation.name,
        )


@then("the Metrics API has the memory use of these pods")
def pods_have_metrics(eventually: Wait, api: Api, greeters: EchoPods) -> None:
    pod_names = {pod.name for pod in greeters.pods.values()}
    with blaming(USAGE_NOT_REPORTED, METRICS_API):
        eventually(
            lambda: usage.list_pod_usage(api, greeters.namespace),
            lambda samples: {sample.name for sample in samples if sample.memory_bytes > 0} >= pod_names,
            expected=f"the Metrics API reports memory usage for {', '.join(sorted(pod_names))}",
            timeouts="metrics",
        )
