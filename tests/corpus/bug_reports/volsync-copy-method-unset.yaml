# Without copyMethod no mover starts, and VolSync reports no error. The backup has never succeeded.
# Rebuilt from https://github.com/backube/volsync/issues/1454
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
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: volsync, namespace: volsync-system, uid: e1847553-c6f1-56aa-ad31-f56bfa1f4746, creationTimestamp: '2030-03-01T12:00:00Z', generation: 1}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: volsync}
    template:
      metadata:
        labels: {app: volsync}
      spec:
        containers:
        - {name: main, image: 'example.org/volsync:1'}
  status:
    observedGeneration: 1
    replicas: 1
    readyReplicas: 1
    availableReplicas: 1
    updatedReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-03-01T12:00:00Z'}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: volsync-5d8f7c9b64
    namespace: volsync-system
    uid: 01a675a9-fe85-5ad5-89ef-a871fdb81dfa
    creationTimestamp: '2030-03-01T12:00:00Z'
    generation: 1
    labels: {app: volsync, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: volsync, uid: e1847553-c6f1-56aa-ad31-f56bfa1f4746, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: volsync}
    template:
      metadata:
        labels: {app: volsync}
      spec:
        containers:
        - {name: main, image: 'example.org/volsync:1'}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: volsync-5d8f7c9b64-k2x7q
    namespace: volsync-system
    uid: 36c9fd90-1360-53b4-a6cd-f1191e81bb06
    creationTimestamp: '2030-03-01T12:00:00Z'
    labels: {app: volsync, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: volsync-5d8f7c9b64, uid: 01a675a9-fe85-5ad5-89ef-a871fdb81dfa, controller: true}
  spec:
    nodeName: n1
    containers:
    - {name: main, image: 'example.org/volsync:1'}
  status:
    phase: Running
    startTime: '2030-03-01T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-01T12:00:00Z'}
    - {type: Initialized, status: 'True', lastTransitionTime: '2030-03-01T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-03-01T12:00:00Z'}
    containerStatuses:
    - name: main
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-03-01T12:00:00Z'}
    podIP: 10.42.0.3
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: wiki, namespace: apps, uid: 06ac732c-973a-5fbc-a393-d72cd488e5a1, creationTimestamp: '2030-03-01T12:00:00Z'}
  spec:
    accessModes: [ReadWriteOnce]
    storageClassName: longhorn
    volumeName: pvc-3c1f7a52-9d04-4b6e-8a17-5e2d90c4b7f1
    resources:
      requests: {storage: 5Gi}
  status:
    phase: Bound
    capacity: {storage: 5Gi}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: wiki, namespace: apps, uid: 11bbce72-2f52-5327-9a89-437746823989, creationTimestamp: '2030-03-01T12:00:00Z', generation: 1}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: wiki}
    template:
      metadata:
        labels: {app: wiki}
      spec:
        containers:
        - {name: main, image: 'example.org/wiki:1'}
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
    - {type: Available, status: 'True', lastTransitionTime: '2030-03-01T12:00:00Z'}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: wiki-5d8f7c9b64
    namespace: apps
    uid: d3b6c505-f024-5306-b02d-f80389a9999b
    creationTimestamp: '2030-03-01T12:00:00Z'
    generation: 1
    labels: {app: wiki, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: wiki, uid: 11bbce72-2f52-5327-9a89-437746823989, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: wiki}
    template:
      metadata:
        labels: {app: wiki}
      spec:
        containers:
        - {name: main, image: 'example.org/wiki:1'}
        volumes:
        - name: data
          persistentVolumeClaim: {claimName: wiki}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: wiki-5d8f7c9b64-k2x7q
    namespace: apps
    uid: 46d7bada-15bf-5f69-aaf5-d59e1788eb7b
    creationTimestamp: '2030-03-01T12:00:00Z'
    labels: {app: wiki, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: wiki-5d8f7c9b64, uid: d3b6c505-f024-5306-b02d-f80389a9999b, controller: true}
  spec:
    nodeName: n1
    containers:
    - {name: main, image: 'example.org/wiki:1'}
    volumes:
    - name: data
      persistentVolumeClaim: {claimName: wiki}
  status:
    phase: Running
    startTime: '2030-03-01T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-01T12:00:00Z'}
    - {type: Initialized, status: 'True', lastTransitionTime: '2030-03-01T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-03-01T12:00:00Z'}
    containerStatuses:
    - name: main
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-03-01T12:00:00Z'}
    podIP: 10.42.0.7
- apiVersion: volsync.backube/v1alpha1
  kind: ReplicationSource
  metadata: {name: wiki, namespace: apps, uid: 25764893-b820-5d7f-b013-b397b6b346fe, creationTimestamp: '2030-03-07T12:00:00Z', generation: 1}
  spec:
    sourcePVC: wiki
    trigger: {schedule: 0 3 * * *}
    restic: {repository: wiki-restic}
  status:
    lastSyncStartTime: '2030-03-07T12:00:00Z'
    latestMoverStatus: {}
    conditions:
    - {type: Synchronizing, status: 'True', reason: SyncInProgress, message: Synchronization in-progress, lastTransitionTime: '2030-03-07T12:00:00Z'}
