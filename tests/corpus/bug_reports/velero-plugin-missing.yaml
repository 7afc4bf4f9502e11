# Velero was installed without the plugin for its object store.
# Rebuilt from https://github.com/velero-io/velero/issues/6691
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata:
    name: w1
    uid: u11
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}
  spec: {podCIDR: 10.244.0.0/24}
  status:
    allocatable: {cpu: '8', memory: 32Gi, pods: '110'}
    addresses:
    - {type: InternalIP, address: 192.0.2.11}
    nodeInfo: {kubeletVersion: v1.34.3}
    conditions:
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}
- apiVersion: velero.io/v1
  kind: BackupStorageLocation
  metadata: {name: minio, namespace: velero, uid: u12, creationTimestamp: '2030-03-10T10:00:00Z'}
  spec:
    provider: aws
    default: true
    objectStorage: {bucket: velero}
  status: {phase: Unavailable, lastValidationTime: '2030-03-10T11:59:20Z', message: 'BackupStorageLocation "minio" is unavailable: unable to locate ObjectStore plugin named velero.io/aws'}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: velero
    namespace: velero
    uid: u13
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: velero}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: velero}
    template:
      metadata:
        labels: {app: velero}
      spec:
        containers:
        - {name: velero, image: 'velero:v1.11.1'}
  status:
    replicas: 1
    updatedReplicas: 1
    readyReplicas: 1
    availableReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: velero-6d5f8b7c9
    namespace: velero
    uid: u14
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: velero}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: velero, uid: u13, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: velero}
    template:
      metadata:
        labels: {app: velero}
      spec:
        containers:
        - {name: velero, image: 'velero:v1.11.1'}
  status: {replicas: 1, readyReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: velero-6d5f8b7c9-x7k2p
    namespace: velero
    uid: u15
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: velero}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: velero-6d5f8b7c9, uid: u14, controller: true}
  spec:
    containers:
    - {name: velero, image: 'velero:v1.11.1'}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: velero
      image: velero:v1.11.1
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.14
==== START logs for container velero of pod velero/velero-6d5f8b7c9-x7k2p ====
time="2030-03-10T11:52:50Z" level=error msg="Error getting backup store for this location" backupLocation=velero/minio controller=backup-sync error="unable to locate ObjectStore plugin named velero.io/aws" logSource="pkg/controller/backup_sync_controller.go:100"
time="2030-03-10T11:52:50Z" level=info msg="BackupStorageLocation is invalid, marking as unavailable" backup-storage-location=velero/minio controller=backup-storage-location
time="2030-03-10T11:53:50Z" level=error msg="Error getting backup store for this location" backupLocation=velero/minio controller=backup-sync error="unable to locate ObjectStore plugin named velero.io/aws" logSource="pkg/controller/backup_sync_controller.go:100"
time="2030-03-10T11:53:50Z" level=info msg="BackupStorageLocation is invalid, marking as unavailable" backup-storage-location=velero/minio controller=backup-storage-location
time="2030-03-10T11:54:50Z" level=error msg="Error getting backup store for this location" backupLocation=velero/minio controller=backup-sync error="unable to locate ObjectStore plugin named velero.io/aws" logSource="pkg/controller/backup_sync_controller.go:100"
time="2030-03-10T11:54:50Z" level=info msg="BackupStorageLocation is invalid, marking as unavailable" backup-storage-location=velero/minio controller=backup-storage-location
time="2030-03-10T11:55:50Z" level=error msg="Error getting backup store for this location" backupLocation=velero/minio controller=backup-sync error="unable to locate ObjectStore plugin named velero.io/aws" logSource="pkg/controller/backup_sync_controller.go:100"
time="2030-03-10T11:55:50Z" level=info msg="BackupStorageLocation is invalid, marking as unavailable" backup-storage-location=velero/minio controller=backup-storage-location
time="2030-03-10T11:56:50Z" level=error msg="Error getting backup store for this location" backupLocation=velero/minio controller=backup-sync error="unable to locate ObjectStore plugin named velero.io/aws" logSource="pkg/controller/backup_sync_controller.go:100"
time="2030-03-10T11:56:50Z" level=info msg="BackupStorageLocation is invalid, marking as unavailable" backup-storage-location=velero/minio controller=backup-storage-location
time="2030-03-10T11:57:50Z" level=error msg="Error getting backup store for this location" backupLocation=velero/minio controller=backup-sync error="unable to locate ObjectStore plugin named velero.io/aws" logSource="pkg/controller/backup_sync_controller.go:100"
time="2030-03-10T11:57:50Z" level=info msg="BackupStorageLocation is invalid, marking as unavailable" backup-storage-location=velero/minio controller=backup-storage-location
time="2030-03-10T11:58:50Z" level=error msg="Error getting backup store for this location" backupLocation=velero/minio controller=backup-sync error="unable to locate ObjectStore plugin named velero.io/aws" logSource="pkg/controller/backup_sync_controller.go:100"
time="2030-03-10T11:58:50Z" level=info msg="BackupStorageLocation is invalid, marking as unavailable" backup-storage-location=velero/minio controller=backup-storage-location
time="2030-03-10T11:59:50Z" level=error msg="Error getting backup store for this location" backupLocation=velero/minio controller=backup-sync error="unable to locate ObjectStore plugin named velero.io/aws" logSource="pkg/controller/backup_sync_controller.go:100"
time="2030-03-10T11:59:50Z" level=info msg="BackupStorageLocation is invalid, marking as unavailable" backup-storage-location=velero/minio controller=backup-storage-location
==== END logs for container velero of pod velero/velero-6d5f8b7c9-x7k2p ====
