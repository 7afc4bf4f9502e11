# After an outage the monitor pods run, but Ceph does not respond.
# Rebuilt from https://github.com/rook/rook/issues/13048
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
  metadata: {name: rook-ceph-operator, namespace: rook-ceph, uid: 6b66c3c3-4516-5282-b245-c2cc7a566b0c, creationTimestamp: '2030-03-10T11:00:00Z', generation: 1}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: rook-ceph-operator}
    template:
      metadata:
        labels: {app: rook-ceph-operator}
      spec:
        containers:
        - {name: main, image: 'example.org/rook-ceph-operator:1'}
  status:
    observedGeneration: 1
    replicas: 1
    readyReplicas: 1
    availableReplicas: 1
    updatedReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: rook-ceph-operator-5d8f7c9b64
    namespace: rook-ceph
    uid: 4a20873f-98df-5e9e-82a5-dfdc728ccb28
    creationTimestamp: '2030-03-10T11:00:00Z'
    generation: 1
    labels: {app: rook-ceph-operator, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: rook-ceph-operator, uid: 6b66c3c3-4516-5282-b245-c2cc7a566b0c, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: rook-ceph-operator}
    template:
      metadata:
        labels: {app: rook-ceph-operator}
      spec:
        containers:
        - {name: main, image: 'example.org/rook-ceph-operator:1'}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: rook-ceph-operator-5d8f7c9b64-k2x7q
    namespace: rook-ceph
    uid: 55510cfe-13b2-5ef0-b3a1-c5eea88343af
    creationTimestamp: '2030-03-10T11:00:00Z'
    labels: {app: rook-ceph-operator, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: rook-ceph-operator-5d8f7c9b64, uid: 4a20873f-98df-5e9e-82a5-dfdc728ccb28, controller: true}
  spec:
    nodeName: n1
    containers:
    - {name: main, image: 'example.org/rook-ceph-operator:1'}
  status:
    phase: Running
    startTime: '2030-03-10T11:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Initialized, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    containerStatuses:
    - name: main
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-03-10T11:00:00Z'}
    podIP: 10.42.0.3
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: rook-ceph-mon-a, namespace: rook-ceph, uid: 5a050cd2-ff52-5db2-9fca-1f87a86ee335, creationTimestamp: '2030-03-10T11:00:00Z', generation: 1}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: rook-ceph-mon-a}
    template:
      metadata:
        labels: {app: rook-ceph-mon-a}
      spec:
        containers:
        - {name: main, image: 'example.org/rook-ceph-mon-a:1'}
  status:
    observedGeneration: 1
    replicas: 1
    readyReplicas: 1
    availableReplicas: 1
    updatedReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: rook-ceph-mon-a-5d8f7c9b64
    namespace: rook-ceph
    uid: d6436a05-d794-5d45-bfdd-327701d6e73d
    creationTimestamp: '2030-03-10T11:00:00Z'
    generation: 1
    labels: {app: rook-ceph-mon-a, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: rook-ceph-mon-a, uid: 5a050cd2-ff52-5db2-9fca-1f87a86ee335, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: rook-ceph-mon-a}
    template:
      metadata:
        labels: {app: rook-ceph-mon-a}
      spec:
        containers:
        - {name: main, image: 'example.org/rook-ceph-mon-a:1'}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: rook-ceph-mon-a-5d8f7c9b64-k2x7q
    namespace: rook-ceph
    uid: 26d1cb9f-6eb4-589b-a17c-4680d99ae433
    creationTimestamp: '2030-03-10T11:00:00Z'
    labels: {app: rook-ceph-mon-a, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: rook-ceph-mon-a-5d8f7c9b64, uid: d6436a05-d794-5d45-bfdd-327701d6e73d, controller: true}
  spec:
    nodeName: n1
    containers:
    - {name: main, image: 'example.org/rook-ceph-mon-a:1'}
  status:
    phase: Running
    startTime: '2030-03-10T11:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Initialized, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    containerStatuses:
    - name: main
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-03-10T11:00:00Z'}
    podIP: 10.42.0.6
- apiVersion: ceph.rook.io/v1
  kind: CephCluster
  metadata: {name: rook-ceph, namespace: rook-ceph, uid: 46c28d7e-0bd9-5a48-9961-bf98d223ea73, creationTimestamp: '2030-02-08T12:00:00Z', generation: 1}
  spec:
    mon: {count: 1}
  status:
    phase: Progressing
    state: Creating
    message: Configuring Ceph Mons
    conditions:
    - {type: Ready, status: 'False', reason: ClusterCreated, message: Failed to configure ceph cluster, lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Progressing, status: 'True', reason: ClusterProgressing, message: Configuring Ceph Mons, lastTransitionTime: '2030-03-10T11:00:00Z'}
    ceph:
      health: HEALTH_ERR
      previousHealth: HEALTH_WARN
      lastChanged: '2030-03-10T11:00:00Z'
      lastChecked: '2030-03-10T11:59:40Z'
      details:
        error: {severity: Urgent, message: 'failed to get status. . timed out: exit status 1'}
==== START logs for container main of pod rook-ceph/rook-ceph-operator-5d8f7c9b64-k2x7q ====
2030-03-10 11:50:40.067418 E | ceph-cluster-controller: failed to get ceph status. failed to get status. . timed out: exit status 1
2030-03-10 11:52:10.067418 E | ceph-cluster-controller: failed to get ceph status. failed to get status. . timed out: exit status 1
2030-03-10 11:53:40.067418 E | ceph-cluster-controller: failed to get ceph status. failed to get status. . timed out: exit status 1
2030-03-10 11:55:10.067418 E | ceph-cluster-controller: failed to get ceph status. failed to get status. . timed out: exit status 1
2030-03-10 11:56:40.067418 E | ceph-cluster-controller: failed to get ceph status. failed to get status. . timed out: exit status 1
2030-03-10 11:58:10.067418 E | ceph-cluster-controller: failed to get ceph status. failed to get status. . timed out: exit status 1
2030-03-10 11:59:40.067418 E | ceph-cluster-controller: failed to get ceph status. failed to get status. . timed out: exit status 1
==== END logs for container main of pod rook-ceph/rook-ceph-operator-5d8f7c9b64-k2x7q ====
