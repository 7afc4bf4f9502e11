"""The rules of this subject that several modules apply."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

NEXT_ROLLOUT_BLOCKED = Rule(
    "NextRolloutBlocked",
    summary="A Deployment starts a new pod before it stops an old one, and no node would accept one more.",
    remediation="Set maxUnavailable to 1, or the strategy to Recreate.",
    failing="The only pod of a Deployment has a host port on the only node.",
    harmless="The same Deployment has the strategy Recreate.",
    check="scheduling",
    needs=("Node", "Pod"),
    permanent=True,
)
RESIZE_INFEASIBLE = Rule(
    "ResizeInfeasible",
    summary="The kubelet refuses to resize a pod in place, so it keeps its former resources.",
    remediation="Ask for less, or set the resources in the pod template and let the pod move.",
    failing="A pod was resized to more memory than its node has.",
    harmless="A resize is only deferred until its node has room.",
    check="scheduling",
    needs=("Pod",),
    permanent=True,
)
ALL_ON_ONE_NODE = Rule(
    "AllOnOneNode",
    summary="All pods of a replicated workload, or of the cluster's DNS, are on one of several nodes.",
    remediation="Spread its pods by topologySpreadConstraints, and restart it.",
    failing="Both pods of a Deployment are on the same of two nodes.",
    harmless="Both pods of a Deployment are on the only node.",
    check="spreading",
    needs=("Node", "Pod"),
    permanent=True,
)
QUORUM_ON_ONE_NODE = Rule(
    "QuorumOnOneNode",
    summary="One node has so many pods of a StatefulSet that the others are no majority.",
    remediation="Spread its pods by topologySpreadConstraints, and restart it.",
    failing="Two of three pods are on one node.",
    harmless="Three pods are on three nodes.",
    check="spreading",
    needs=("Node", "Pod"),
    permanent=True,
)
UNSCHEDULABLE = Rule(
    "Unschedulable",
    summary="The scheduler finds no node for a pod.",
    remediation="",
    failing="Every node that takes pods lacks the memory that a pod requests.",
    harmless="A pod has waited for its new volume for ten seconds.",
    check="workloads",
    grace=45,
    needs=("Pod",),
    repeats=True,
)
VOLUME_NODE_CONFLICT = Rule(
    "VolumeNodeConflict",
    summary="A pod may not run on any node that has its volume.",
    remediation="Let the pod run on the node of its volume, or move the data.",
    failing="A pod selects the node `west`, and its local volume is on `east`.",
    harmless="It runs on the node of its volume.",
    check="workloads",
    needs=("Pod",),
    permanent=True,
)
NOT_SCHEDULED = Rule(
    "NotScheduled",
    summary="A pod has no node, and its scheduler has said nothing of it.",
    remediation="Start this scheduler, or correct schedulerName.",
    failing="A pod names a scheduler that does not run.",
    harmless="The pod is five seconds old.",
    check="workloads",
    grace=45,
    needs=("Pod",),
)
SCHEDULING_GATED = Rule(
    "SchedulingGated",
    summary="A scheduling gate has held back a pod of a workload for an hour.",
    remediation="Look at the controller that is to remove the gate.",
    failing="The pod of a Deployment has been gated since yesterday.",
    harmless="The pod of a Job waits in a queue.",
    check="workloads",
    level="warning",
    grace=3600,
    needs=("Pod",),
)
SCHEDULER_DOWN = Rule(
    "SchedulerDown",
    summary="The cluster's scheduler looks at no new pod.",
    remediation="Check that kube-scheduler runs and leads: `kubectl get lease kube-scheduler -n kube-system -o yaml`",
    failing="The pods of two Deployments have had no condition PodScheduled for ten minutes.",
    harmless="The only such pod is five seconds old.",
    check="workloads",
    grace=45,
    needs=("Pod",),
)
NEXT_POD_UNSCHEDULABLE = Rule(
    "NextPodUnschedulable",
    summary="No node would accept the next pod of a workload, by the filters of the scheduler.",
    remediation="Give a node what the pod asks for, or change its template.",
    failing="A CronJob selects a label that no node has.",
    harmless="A workload runs on tainted nodes, and its RuntimeClass adds the toleration.",
    check="scheduling",
    needs=("Node", "Pod"),
    permanent=True,
)
NO_SPARE_CAPACITY = Rule(
    "NoSpareCapacity",
    summary="The other nodes have no room for the pods of a node.",
    remediation="Add capacity, or lower the requests.",
    failing="Each of two nodes has a pod that asks for three quarters of its memory.",
    harmless="Such a pod is tied to its node, and was never promised another.",
    check="spreading",
    needs=("Node", "Pod"),
    permanent=True,
)
