@decision
Feature: Storage: Proxmox CSI with ReadWriteOnce volumes only
  When this fails, updates hang between two pods with one volume, or a PersistentVolumeClaim stays Pending.
  Not covered: undocumented settings of charts outside the repository.

  @id:decision-rwo-recreate @rule:rwo-means-recreate
  Scenario: Deployments with an RWO volume use strategy Recreate
    RollingUpdate starts the new pod while the old one holds the volume.
    Then every Deployment in the repository that mounts a ReadWriteOnce volume has the strategy Recreate

  @id:decision-no-shared-volumes @rule:no-shared-volumes
  Scenario: No PVC requests ReadWriteMany from a StorageClass that does not support it
    Proxmox CSI supports ReadWriteOnce only.
    Then no PVC in the repository requests ReadWriteMany from a StorageClass that lacks it

  @id:decision-no-rejected-storage @rule:no-rejected-storage
  Scenario: Longhorn V2, OpenEBS LocalPV and Rook-Ceph are not used
    They need CPU cores, mounts or disks that the nodes lack.
    Then the repository installs none of Longhorn V2, OpenEBS LocalPV and Rook-Ceph

  @id:decision-storage-classes-exist @rule:storage-classes-exist
  Scenario: Every referenced StorageClass exists
    A PVC with a missing StorageClass stays Pending.
    Then the repository provides every StorageClass that its manifests request
