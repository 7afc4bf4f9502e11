"""Rules (types of problem) that are shared by the checks of cluster objects and the probes of live services."""

from clusterspec.core.findings.rule import Rule

NOT_FOUND = Rule(
    "NotFound",
    summary="A referenced object does not exist.",
    remediation="Create the missing object, or correct the reference to it.",
    failing="A Deployment reads environment variables from a Secret that does not exist.",
    harmless="The reference to the missing Secret is marked `optional`.",
    check="references",
    repeats=True,
)
NOT_READY = Rule(
    "NotReady",
    summary="An object is not ready, and its status reports no reason.",
    remediation="",
    failing="A pod has run for five minutes, and one of its readiness gates is still false.",
    harmless="A Job's pod is running but not ready.",
    check="workloads",
    grace=45,
    symptom=True,
)
CORDONED = Rule(
    "Cordoned",
    summary="A node is cordoned. This is reported if a pod or a volume cannot use any other node.",
    remediation="Uncordon a worker when its maintenance is over. A control-plane node may be cordoned on purpose.",
    failing="The only node of a local volume is cordoned.",
    harmless="The node has been uncordoned.",
    needs=("Node",),
)
QUOTA_NEARLY_FULL = Rule(
    "QuotaNearlyFull",
    summary="A ResourceQuota is at least 90% used.",
    remediation="Raise the quota.",
    failing="A namespace uses all 11 Services that its ResourceQuota allows.",
    harmless="A quota of 0 forbids load balancers, and there is none.",
    check="quotas",
    needs=("ResourceQuota",),
    permanent=True,
)
TOO_MANY_PODS = Rule(
    "TooManyPods",
    summary="A node runs 90% or more of the pods that its kubelet allows.",
    remediation="Raise maxPods, or add a node.",
    failing="A node with `maxPods: 3` runs three pods.",
    harmless="A node with `maxPods: 3` has three pods, but two have completed.",
    check="addresses",
    needs=("Node", "Pod"),
    permanent=True,
)
POD_RANGE_NEARLY_FULL = Rule(
    "PodRangeNearlyFull",
    summary="Pods use at least 90% of the addresses in a node's pod CIDR.",
    remediation="Give nodes larger pod CIDRs, or add a node.",
    failing="Five pods run on a node with a /29 pod CIDR.",
    harmless="Cilium ignores the node's pod CIDR and has allocated a larger range.",
    check="addresses",
    needs=("Node", "Pod"),
    permanent=True,
)
POOL_NEARLY_FULL = Rule(
    "PoolNearlyFull",
    summary="Services use at least 90% of a MetalLB address pool or of the NodePort range.",
    remediation="Add addresses to the pool.",
    failing="Both addresses of a pool are taken.",
    harmless="A single-address pool is in use, as intended.",
    check="addresses",
    needs=("Service",),
    permanent=True,
)
OBJECT_NEARLY_TOO_LARGE = Rule(
    "ObjectNearlyTooLarge",
    summary="A ConfigMap has reached at least 90% of the API server's size limit.",
    remediation="Split the ConfigMap into smaller ones.",
    failing="A ConfigMap has a million bytes.",
    harmless="A ConfigMap has half a million bytes.",
    check="addresses",
    needs=("ConfigMap",),
    permanent=True,
)
QUOTA_EXCEEDED = Rule(
    "QuotaExceeded",
    summary="The API server rejects an object because a ResourceQuota is exhausted.",
    remediation="Raise the quota, or request fewer resources.",
    failing="The third pod of a Deployment would exceed `requests.cpu`.",
    harmless="The quota rejected a pod earlier, but the workload now has all its pods.",
)
