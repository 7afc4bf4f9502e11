# Expected: red. For five hours some of the data can be neither read nor written, although Ceph calls that HEALTH_WARN.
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
        - {name: main, image: 'example.org/wiki:1'}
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
        - {name: main, image: 'example.org/wiki:1'}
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
    - {name: main, image: 'example.org/wiki:1'}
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
- apiVersion: ceph.rook.io/v1
  kind: CephCluster
  metadata: {name: rook-ceph, namespace: rook-ceph, uid: 46c28d7e-0bd9-5a48-9961-bf98d223ea73, creationTimestamp: '2030-02-08T12:00:00Z', generation: 2}
  spec:
    mon: {count: 3}
  status:
    observedGeneration: 2
    phase: Ready
    state: Created
    message: Cluster created successfully
    conditions:
    - {type: Ready, status: 'True', reason: ClusterCreated, message: Cluster created successfully, lastTransitionTime: '2030-02-08T12:00:00Z', lastHeartbeatTime: '2030-03-10T11:59:30Z'}
    ceph:
      health: HEALTH_WARN
      lastChanged: '2030-03-10T07:00:00Z'
      lastChecked: '2030-03-10T11:59:30Z'
      previousHealth: HEALTH_OK
      details:
        PG_AVAILABILITY: {message: 'Reduced data availability: 12 pgs inactive', severity: HEALTH_WARN}
