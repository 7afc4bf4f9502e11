"""The rules of this subject that several modules apply."""

from __future__ import annotations

from clusterspec.findings.rule import DESCRIBE, Rule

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
STOPS_WITH_DOMAIN = Rule(
    "StopsWithDomain",
    summary="A workload or the control plane stays down without one of the places in `cluster.failure_domains`.",
    remediation="Give it a replica, or a node that accepts it, in another place.",
    failing="The only pod of a Deployment has its volume on a node of the zone `home`.",
    harmless="Its pod has no volume, and the zone `cloud` has room for it.",
    check="spreading",
    needs=("Node", "Pod"),
    permanent=True,
)
DATA_IN_ONE_DOMAIN = Rule(
    "DataInOneDomain",
    summary="A claim or a database is stored only in one of those places, and has no backup elsewhere.",
    remediation="Back it up to another place, or give it a replica there.",
    failing="A claim is a folder of a node in `home`, and its backup is on another node in `home`.",
    harmless="Its backup goes to a repository outside the cluster.",
    check="spreading",
    needs=("Node", "PersistentVolume", "PersistentVolumeClaim"),
    permanent=True,
)
CORDONED = Rule(
    "Cordoned",
    summary="A node takes no new pods. It counts where a pod or a volume has no other node.",
    remediation="Uncordon a worker when its maintenance is over. A control-plane node may be closed on purpose.",
    failing="The only node of a local volume is cordoned.",
    harmless="The node has been uncordoned.",
    needs=("Node",),
)
SYSTEM_POD_NOT_READY = Rule(
    "SystemPodNotReady",
    summary="Before a drain: a static pod of a node, such as etcd, or one of a critical DaemonSet is not ready.",
    remediation=f"Wait for it, or find out what it lacks: {DESCRIBE}",
    failing="The node that was upgraded last is Ready, and its member of etcd is not.",
    harmless="The pod of an ordinary DaemonSet is not ready.",
    check="in-service",
    needs=("Node", "Pod"),
)
LAST_REPLICA = Rule(
    "LastReplica",
    summary="Before a drain: a workload lacks ready pods, and one node has all others or their majority.",
    remediation="Get all its pods ready first.",
    failing="Two of the three pods of a StatefulSet are ready.",
    harmless="None of its pods is ready, so a drain changes nothing.",
    check="evictions",
    needs=("Pod",),
)
BACKUP_RUNNING = Rule(
    "BackupRunning",
    summary="Before a drain: a backup is in progress, and would be broken off.",
    remediation="Wait until it has ended.",
    failing="A Backup of Velero is in progress, and a node is about to be taken.",
    harmless="It is in progress during an ordinary night.",
    check="running-backups",
)
VERSION_SKEW = Rule(
    "VersionSkew",
    summary="A kubelet is newer than an API server or over three minor versions older, or API servers are two apart.",
    remediation="Upgrade the control plane first, by one minor version at a time.",
    failing="A worker was upgraded before the control plane.",
    harmless="One of three control-plane nodes is one minor version ahead.",
    check="skew",
    needs=("Node",),
    permanent=True,
)
BUDGETS_OVERLAP = Rule(
    "BudgetsOverlap",
    summary="Two PodDisruptionBudgets cover one pod, which the API therefore never evicts.",
    remediation="Narrow the selector of one of them.",
    failing="Two budgets select the same label.",
    harmless="The second selects no pod.",
    check="conditions",
    needs=("PodDisruptionBudget", "Pod"),
)
