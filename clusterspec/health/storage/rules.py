"""The rules of this subject that several modules apply."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

CLAIM_PENDING = Rule(
    "ClaimPending",
    summary="A claim gets no volume.",
    remediation="Name a class that exists, mend its provisioner, or provide a volume that fits.",
    failing="The only free volume of a claim's class is too small.",
    harmless="Its class binds at the first pod, and no pod uses it yet.",
    check="conditions",
    grace=60,
    needs=("PersistentVolumeClaim",),
    own_reasons=("ProvisioningFailed", "FailedBinding", "VolumeMismatch"),
)
NO_STORAGE_CLASS = Rule(
    "NoStorageClass",
    summary="A claim names no StorageClass, and got no default one.",
    remediation="Name a class in the claim, or make one the default.",
    failing="A claim has no storageClassName in a cluster without a default class.",
    harmless="Its storageClassName is empty on purpose, and it is bound to a volume made by hand.",
    check="conditions",
    needs=("PersistentVolumeClaim",),
)
NO_NODE_SELECTED = Rule(
    "NoNodeSelected",
    summary="A claim waits for the scheduler to choose a node, and its pod skips the scheduler.",
    remediation="Replace nodeName by a nodeSelector.",
    failing="A pod with a nodeName uses a new claim of a class with WaitForFirstConsumer.",
    harmless="The claim was bound before.",
    check="conditions",
    needs=("PersistentVolumeClaim", "StorageClass", "Pod"),
)
CLAIM_LOST = Rule(
    "ClaimLost",
    summary="A claim has lost the volume to which it was bound.",
    remediation="Create the PersistentVolume again, under its name and with the same storage behind it.",
    failing="A claim has the phase Lost.",
    harmless="It is Bound.",
    check="conditions",
    needs=("PersistentVolumeClaim",),
    permanent=True,
)
VOLUME_FAILED = Rule(
    "VolumeFailed",
    summary="A released volume could not be reclaimed.",
    remediation="Read its status and Events: `kubectl describe`",
    failing="A volume has the phase Failed.",
    harmless="It is Released, and retained.",
    check="conditions",
    needs=("PersistentVolume",),
)
NO_NODE_AFFINITY = Rule(
    "NoNodeAffinity",
    summary="A volume is a folder of whichever node its pod starts on.",
    remediation="Unless all nodes share this folder, make it a local volume of the node that has the data.",
    failing="A hostPath volume has no nodeAffinity, and its pod may run on two nodes.",
    harmless="The pod selects one node.",
    check="references",
    level="warning",
    needs=("PersistentVolume", "Node"),
)
