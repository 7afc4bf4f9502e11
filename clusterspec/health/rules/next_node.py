"""The next node of an upgrade."""

from __future__ import annotations

from clusterspec.health.rule import DESCRIBE, Rule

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
WEBHOOK_STOPS_PODS = Rule(
    "WebhookStopsPods",
    summary="An admission webhook that fails closed has no ready pod, so no evicted pod would be created again.",
    remediation="Get its pods ready, or delete the webhook if its program is gone.",
    failing="The program behind a webhook for all new pods was uninstalled.",
    harmless="That webhook has `failurePolicy: Ignore`.",
    check="admission",
    needs=("Namespace", "Pod", "Service"),
)
STORAGE_DEGRADED = Rule(
    "StorageDegraded",
    summary="Replicated storage has fewer copies than it should, so the next node may have the last one.",
    remediation=f"Wait until it has recovered: {DESCRIBE}",
    failing="Ceph reports `PG_DEGRADED`.",
    harmless="Ceph only warns of a daemon that crashed last week.",
    check="redundancy",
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
