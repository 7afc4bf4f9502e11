# The plugin cannot load the rbd kernel module. The image has the right architecture.
# Rebuilt from https://github.com/canonical/microk8s/issues/4362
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
  kind: DaemonSet
  metadata: {name: csi-rbdplugin, namespace: rook-ceph, uid: a9b6cb42-664b-5fd2-ac2a-65308e4c59ca, creationTimestamp: '2030-03-10T11:00:00Z', generation: 1}
  spec:
    selector:
      matchLabels: {app: csi-rbdplugin}
    template:
      metadata:
        labels: {app: csi-rbdplugin}
      spec:
        containers:
        - {name: main, image: 'example.org/csi-rbdplugin:1'}
  status: {observedGeneration: 1, desiredNumberScheduled: 1, currentNumberScheduled: 1, updatedNumberScheduled: 1, numberReady: 0, numberAvailable: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: csi-rbdplugin-k2x7q
    namespace: rook-ceph
    uid: cf00546b-f204-518c-82ba-616af4d704d5
    creationTimestamp: '2030-03-10T11:00:00Z'
    labels: {app: csi-rbdplugin}
    ownerReferences:
    - {apiVersion: apps/v1, kind: DaemonSet, name: csi-rbdplugin, uid: a9b6cb42-664b-5fd2-ac2a-65308e4c59ca, controller: true}
  spec:
    nodeName: n1
    containers:
    - {name: main, image: 'example.org/csi-rbdplugin:1'}
  status:
    phase: Running
    startTime: '2030-03-10T11:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Initialized, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Ready, status: 'False', reason: ContainersNotReady, lastTransitionTime: '2030-03-10T11:00:00Z'}
    containerStatuses:
    - name: main
      ready: false
      started: false
      restartCount: 14
      state:
        waiting: {reason: CrashLoopBackOff}
      lastState:
        terminated: {exitCode: 255, reason: Error, startedAt: '2030-03-10T11:58:58Z', finishedAt: '2030-03-10T11:59:00Z'}
    podIP: 10.42.0.5
==== START logs for container main of pod rook-ceph/csi-rbdplugin-k2x7q ====
E0310 11:59:00.259532       7 rbd_util.go:303] modprobe failed (an error (exit status 1) occurred while running modprobe args: [rbd]): "modprobe: ERROR: could not insert 'rbd': Exec format error\n"
==== END logs for container main of pod rook-ceph/csi-rbdplugin-k2x7q ====
