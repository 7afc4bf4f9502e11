# Three monitors do not fit on one node. The missing CSI Secret is only a consequence.
# Rebuilt from https://github.com/rook/rook/issues/9115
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
- apiVersion: ceph.rook.io/v1
  kind: CephCluster
  metadata: {name: rook-ceph, namespace: rook-ceph, uid: 46c28d7e-0bd9-5a48-9961-bf98d223ea73, creationTimestamp: '2030-03-10T11:00:00Z', generation: 1}
  spec:
    mon: {count: 3, allowMultiplePerNode: false}
  status:
    phase: Progressing
    state: Error
    message: 'failed to perform validation before cluster creation: cannot start 3 mons on 1 node(s) when allowMultiplePerNode is false'
    conditions:
    - {type: Progressing, status: 'False', reason: ClusterProgressing, message: 'failed to perform validation before cluster creation: cannot start 3 mons on 1 node(s)
        when allowMultiplePerNode is false', lastTransitionTime: '2030-03-10T11:00:00Z'}
- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata: {name: ceph-block, uid: 89a44d2a-51f0-5734-b438-f461c798dda3, creationTimestamp: '2030-03-10T11:00:00Z', generation: 1}
  provisioner: rook-ceph.rbd.csi.ceph.com
  volumeBindingMode: Immediate
  parameters: {clusterID: rook-ceph}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: wiki, namespace: apps, uid: 06ac732c-973a-5fbc-a393-d72cd488e5a1, creationTimestamp: '2030-03-10T11:00:00Z'}
  spec:
    accessModes: [ReadWriteOnce]
    storageClassName: ceph-block
    resources:
      requests: {storage: 1Gi}
  status: {phase: Pending}
- apiVersion: v1
  kind: Event
  metadata: {name: wiki.7, namespace: apps, uid: 122ea7d3-1324-55d6-afb0-872c6b8ca2de, creationTimestamp: '2030-03-10T11:00:00Z'}
  type: Warning
  reason: ProvisioningFailed
  message: 'failed to provision volume with StorageClass "ceph-block": error getting secret rook-csi-rbd-provisioner in namespace rook-ceph: secrets "rook-csi-rbd-provisioner"
    not found'
  count: 30
  firstTimestamp: '2030-03-10T11:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: PersistentVolumeClaim, name: wiki, namespace: apps, uid: 06ac732c-973a-5fbc-a393-d72cd488e5a1}
==== START logs for container main of pod rook-ceph/rook-ceph-operator-5d8f7c9b64-k2x7q ====
2030-03-10 11:03:20.067418 E | ceph-cluster-controller: failed to reconcile CephCluster "rook-ceph/rook-ceph". failed to reconcile cluster "rook-ceph": failed to configure local ceph cluster: failed to perform validation before cluster creation: cannot start 3 mons on 1 node(s) when allowMultiplePerNode is false
2030-03-10 11:05:50.067418 E | ceph-cluster-controller: failed to reconcile CephCluster "rook-ceph/rook-ceph". failed to reconcile cluster "rook-ceph": failed to configure local ceph cluster: failed to perform validation before cluster creation: cannot start 3 mons on 1 node(s) when allowMultiplePerNode is false
2030-03-10 11:11:40.067418 E | ceph-cluster-controller: failed to reconcile CephCluster "rook-ceph/rook-ceph". failed to reconcile cluster "rook-ceph": failed to configure local ceph cluster: failed to perform validation before cluster creation: cannot start 3 mons on 1 node(s) when allowMultiplePerNode is false
2030-03-10 11:22:30.067418 E | ceph-cluster-controller: failed to reconcile CephCluster "rook-ceph/rook-ceph". failed to reconcile cluster "rook-ceph": failed to configure local ceph cluster: failed to perform validation before cluster creation: cannot start 3 mons on 1 node(s) when allowMultiplePerNode is false
2030-03-10 11:39:10.067418 E | ceph-cluster-controller: failed to reconcile CephCluster "rook-ceph/rook-ceph". failed to reconcile cluster "rook-ceph": failed to configure local ceph cluster: failed to perform validation before cluster creation: cannot start 3 mons on 1 node(s) when allowMultiplePerNode is false
2030-03-10 11:55:50.067418 E | ceph-cluster-controller: failed to reconcile CephCluster "rook-ceph/rook-ceph". failed to reconcile cluster "rook-ceph": failed to configure local ceph cluster: failed to perform validation before cluster creation: cannot start 3 mons on 1 node(s) when allowMultiplePerNode is false
==== END logs for container main of pod rook-ceph/rook-ceph-operator-5d8f7c9b64-k2x7q ====
