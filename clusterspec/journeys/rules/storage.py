"""PersistentVolumes and the data in them."""

from clusterspec.core.findings.rule import Rule

_CSI_DRIVER_ADVICE = (
    "Read the logs of the CSI driver, and compare the volume's node affinity with the workers' labels."
)

VOLUME_NOT_PROVIDED = Rule(
    "VolumeNotProvided",
    summary="A test pod does not become Ready with a new volume.",
    remediation=_CSI_DRIVER_ADVICE,
    former_reasons=("VolumeNotMounted",),
)
VOLUME_NOT_MOVED = Rule(
    "VolumeNotMoved",
    summary="A test pod does not become Ready with a volume that was previously mounted on another node.",
    remediation=_CSI_DRIVER_ADVICE,
)
DATA_LEFT_BEHIND = Rule(
    "DataLeftBehind",
    summary="A pod cannot read the data that a pod on another node wrote to the same volume.",
    remediation="Configure the StorageClass so that its volumes use the same backing storage on every node.",
)
DATA_NOT_KEPT = Rule(
    "DataNotKept",
    summary="A test pod cannot write to its volume, or its replacement pod cannot read the data back.",
    remediation="Read the log of the StorageClass's provisioner, and check the free space and permissions of the "
    "backing storage.",
)
DEFAULT_CLASS_DIFFERS = Rule(
    "DefaultStorageClassDiffers",
    summary="The StorageClass named in the inventory is not the default, or another class is also marked as default.",
    remediation="Set the annotation `storageclass.kubernetes.io/is-default-class` to true on the StorageClass that "
    "the inventory names, and on no other.",
)
VOLUME_NOT_RETAINED = Rule(
    "VolumeNotRetained",
    summary="A PersistentVolume would be deleted with its PVC, or does not become Released after the PVC is deleted.",
    remediation="Check `reclaimPolicy` of the StorageClass. A volume that exists keeps its own "
    "`persistentVolumeReclaimPolicy`; both must be Retain.",
)
VOLUME_NOT_RWO = Rule(
    "VolumeNotRwo",
    summary="A volume of the inventory's StorageClass can be mounted on several nodes at once; expected ReadWriteOnce.",
    remediation="Check whether the application needs shared access. Access modes are immutable, so changing them "
    "requires a new PVC and a copy of the data.",
)
STRATEGY_NOT_RECREATE = Rule(
    "StrategyNotRecreate",
    summary="A single-replica Deployment with a ReadWriteOnce volume starts its new pod while the old pod "
    "still mounts the volume.",
    remediation="Set `strategy.type` to Recreate, and remove `strategy.rollingUpdate`.",
)
