# Expected: red, "failing". It has had 30 days for 5Gi, and there is no Job or pod of a mover.
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata:
    name: n1
    uid: 27385023-4eee-5955-b41b-47142642a6a4
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/hostname: n1}
  spec: {}
  status:
    allocatable: {cpu: '8', memory: 32Gi, pods: '110'}
    conditions:
    - {type: Ready, status: 'True', reason: KubeletReady, lastTransitionTime: '2030-02-08T12:00:00Z', lastHeartbeatTime: '2030-03-10T12:00:00Z'}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: wiki, namespace: media, uid: ba4ab52f-ef79-55c2-aa44-ddbea1e5be43, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    accessModes: [ReadWriteOnce]
    volumeName: pvc-wiki
    resources:
      requests: {storage: 5Gi}
  status:
    phase: Bound
    capacity: {storage: 5Gi}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: pvc-wiki, uid: aa074763-3533-58e1-a84c-9c239446c47e, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    capacity: {storage: 5Gi}
    accessModes: [ReadWriteOnce]
    persistentVolumeReclaimPolicy: Retain
    csi: {driver: disk.example.org, volumeHandle: pvc-wiki}
    claimRef: {namespace: media, name: wiki, uid: ba4ab52f-ef79-55c2-aa44-ddbea1e5be43}
  status: {phase: Bound}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: wiki, namespace: media, uid: 1e8221e7-2b39-5fd4-a37e-057206669823, creationTimestamp: '2030-02-08T12:00:00Z', generation: 1}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: wiki}
    template:
      metadata:
        labels: {app: wiki}
      spec:
        containers:
        - name: main
          image: example.org/wiki:1
          volumeMounts:
          - {name: data, mountPath: /data}
        volumes:
        - name: data
          persistentVolumeClaim: {claimName: wiki}
  status:
    observedGeneration: 1
    replicas: 1
    readyReplicas: 1
    availableReplicas: 1
    updatedReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: wiki-5d8f7c9b64
    namespace: media
    uid: 923d3c51-155f-5e76-9af1-0eeeb050bfef
    creationTimestamp: '2030-02-08T12:00:00Z'
    generation: 1
    labels: {app: wiki, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: wiki, uid: 1e8221e7-2b39-5fd4-a37e-057206669823, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: wiki}
    template:
      metadata:
        labels: {app: wiki}
      spec:
        containers:
        - name: main
          image: example.org/wiki:1
          volumeMounts:
          - {name: data, mountPath: /data}
        volumes:
        - name: data
          persistentVolumeClaim: {claimName: wiki}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: wiki-5d8f7c9b64-k2x7q
    namespace: media
    uid: b77c643d-f7d4-5721-9b05-874a3d585aef
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: wiki, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: wiki-5d8f7c9b64, uid: 923d3c51-155f-5e76-9af1-0eeeb050bfef, controller: true}
  spec:
    nodeName: n1
    containers:
    - name: main
      image: example.org/wiki:1
      volumeMounts:
      - {name: data, mountPath: /data}
    volumes:
    - name: data
      persistentVolumeClaim: {claimName: wiki}
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    podIP: 10.42.0.242
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: main
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
- apiVersion: volsync.backube/v1alpha1
  kind: ReplicationSource
  metadata: {name: wiki, namespace: media, uid: 6d4289e1-99c4-5e32-a643-8e9de4e13edf, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    sourcePVC: wiki
    trigger: {schedule: 0 7 * * *}
    restic: {repository: wiki-restic, copyMethod: Snapshot}
  status:
    conditions:
    - {type: Synchronizing, status: 'True', reason: SyncInProgress, message: Synchronization in-progress, lastTransitionTime: '2030-02-08T12:00:00Z'}
    lastSyncStartTime: '2030-02-08T12:00:00Z'
    nextSyncTime: '2030-02-08T12:00:00Z'
    latestMoverStatus: {}
- apiVersion: batch/v1
  kind: Job
  metadata: {name: other, namespace: media, uid: 1a5bd02b-b707-5c18-9a4e-5c3d9ca3aa60, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    template:
      spec:
        containers: []
  status:
    succeeded: 1
    conditions:
    - {type: Complete, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
