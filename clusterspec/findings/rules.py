"""The rules that both the analyzers of a snapshot and probes apply."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

NOT_FOUND = Rule(
    "NotFound",
    summary="An object that another one needs does not exist.",
    remediation="Create it, or correct the name.",
    failing="A Deployment takes its variables from a Secret that is absent.",
    harmless="The reference to the absent Secret is marked `optional`.",
    check="references",
    repeats=True,
)
NOT_READY = Rule(
    "NotReady",
    summary="An object is not ready, and gives no reason of its own.",
    remediation="",
    failing="A pod has run for five minutes, and one of its readiness gates is closed.",
    harmless="The pod of a Job runs, and is not ready.",
    check="workloads",
    grace=45,
    symptom=True,
)
CORDONED = Rule(
    "Cordoned",
    summary="A node takes no new pods. It counts where a pod or a volume has no other node.",
    remediation="Uncordon a worker when its maintenance is over. A control-plane node may be closed on purpose.",
    failing="The only node of a local volume is cordoned.",
    harmless="The node has been uncordoned.",
    needs=("Node",),
)
QUOTA_NEARLY_FULL = Rule(
    "QuotaNearlyFull",
    summary="A ResourceQuota is used to 90 % or more.",
    remediation="Raise the quota.",
    failing="A namespace has 11 of 11 Services.",
    harmless="A quota of 0 forbids load balancers, and there is none.",
    check="quotas",
    needs=("ResourceQuota",),
    permanent=True,
)
TOO_MANY_PODS = Rule(
    "TooManyPods",
    summary="A node runs 90 % or more of the pods that its kubelet allows.",
    remediation="Raise maxPods, or add a node.",
    failing="A node runs 3 of 3 pods.",
    harmless="Two of these pods have ended.",
    check="addresses",
    needs=("Node", "Pod"),
    permanent=True,
)
POD_RANGE_NEARLY_FULL = Rule(
    "PodRangeNearlyFull",
    summary="Pods have 90 % or more of the addresses of a node's range.",
    remediation="Give nodes larger ranges, or add a node.",
    failing="Five pods run on a node with a range of /29.",
    harmless="Cilium ignores that range, and has given the node a larger one.",
    check="addresses",
    needs=("Node", "Pod"),
    permanent=True,
)
POOL_NEARLY_FULL = Rule(
    "PoolNearlyFull",
    summary="Services have 90 % or more of the addresses of a pool of MetalLB, or of the node ports.",
    remediation="Add addresses to the pool.",
    failing="Both addresses of a pool are taken.",
    harmless="The only address of a pool is taken, as is meant.",
    check="addresses",
    needs=("Service",),
    permanent=True,
)
OBJECT_NEARLY_TOO_LARGE = Rule(
    "ObjectNearlyTooLarge",
    summary="A ConfigMap has 90 % or more of the size that the API accepts.",
    remediation="Split it.",
    failing="A ConfigMap has a million bytes.",
    harmless="A ConfigMap has half a million bytes.",
    check="addresses",
    needs=("ConfigMap",),
    permanent=True,
)
QUOTA_EXCEEDED = Rule(
    "QuotaExceeded",
    summary="A ResourceQuota is used up, and the API refuses an object for it.",
    remediation="Raise the quota, or ask for less.",
    failing="The third pod of a Deployment would exceed `requests.cpu`.",
    harmless="It refused a pod once, and the workload has all its pods now.",
)
