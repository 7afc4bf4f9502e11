# open-iscsi is not installed on the node.
# Rebuilt from https://github.com/longhorn/longhorn/issues/4258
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
  kind: DaemonSet
  metadata: {name: longhorn-manager, namespace: longhorn-system, uid: 21850cea-4adc-5d79-a5a1-92fcf5bd1e90, creationTimestamp: '2030-03-10T11:00:00Z', generation: 1}
  spec:
    selector:
      matchLabels: {app: longhorn-manager}
    template:
      metadata:
        labels: {app: longhorn-manager}
      spec:
        containers:
        - {name: main, image: 'example.org/longhorn-manager:1'}
  status: {observedGeneration: 1, desiredNumberScheduled: 1, currentNumberScheduled: 1, updatedNumberScheduled: 1, numberReady: 0, numberAvailable: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: longhorn-manager-k2x7q
    namespace: longhorn-system
    uid: c539ae15-e4f8-5d62-bebd-6a979345944a
    creationTimestamp: '2030-03-10T11:00:00Z'
    labels: {app: longhorn-manager}
    ownerReferences:
    - {apiVersion: apps/v1, kind: DaemonSet, name: longhorn-manager, uid: 21850cea-4adc-5d79-a5a1-92fcf5bd1e90, controller: true}
  spec:
    nodeName: n1
    containers:
    - {name: main, image: 'example.org/longhorn-manager:1'}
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
        terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:58Z', finishedAt: '2030-03-10T11:59:00Z'}
    podIP: 10.42.0.2
- apiVersion: v1
  kind: Service
  metadata: {name: longhorn-backend, namespace: longhorn-system, uid: 7af02fa7-375f-5649-ab92-a6129ebba021, creationTimestamp: '2030-03-10T11:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.3
    selector: {app: longhorn-manager}
    ports:
    - {port: 9500, targetPort: 9500, protocol: TCP}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: longhorn-driver-deployer, namespace: longhorn-system, uid: 52e8aafe-0a2b-5d43-bbb2-95c3f819bc3c, creationTimestamp: '2030-03-10T11:00:00Z', generation: 1}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: longhorn-driver-deployer}
    template:
      metadata:
        labels: {app: longhorn-driver-deployer}
      spec:
        containers:
        - {name: main, image: 'example.org/longhorn-driver-deployer:1'}
        initContainers:
        - image: example.org/longhorn-driver-deployer:1
          name: wait-longhorn-manager
          command: [sh, -c, 'until curl -sf http://longhorn-backend:9500/v1; do echo waiting; sleep 2; done']
  status:
    observedGeneration: 1
    replicas: 1
    readyReplicas: 0
    availableReplicas: 0
    updatedReplicas: 1
    conditions:
    - {type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:00:00Z'}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: longhorn-driver-deployer-5d8f7c9b64
    namespace: longhorn-system
    uid: e93a808c-4ab5-5361-8321-707607bfaf51
    creationTimestamp: '2030-03-10T11:00:00Z'
    generation: 1
    labels: {app: longhorn-driver-deployer, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: longhorn-driver-deployer, uid: 52e8aafe-0a2b-5d43-bbb2-95c3f819bc3c, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: longhorn-driver-deployer}
    template:
      metadata:
        labels: {app: longhorn-driver-deployer}
      spec:
        containers:
        - {name: main, image: 'example.org/longhorn-driver-deployer:1'}
        initContainers:
        - image: example.org/longhorn-driver-deployer:1
          name: wait-longhorn-manager
          command: [sh, -c, 'until curl -sf http://longhorn-backend:9500/v1; do echo waiting; sleep 2; done']
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 0, availableReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: longhorn-driver-deployer-5d8f7c9b64-k2x7q
    namespace: longhorn-system
    uid: cb21bb8e-27a6-5cbe-8b19-a170674cdafb
    creationTimestamp: '2030-03-10T11:00:00Z'
    labels: {app: longhorn-driver-deployer, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: longhorn-driver-deployer-5d8f7c9b64, uid: e93a808c-4ab5-5361-8321-707607bfaf51, controller: true}
  spec:
    nodeName: n1
    containers:
    - {name: main, image: 'example.org/longhorn-driver-deployer:1'}
    initContainers:
    - image: example.org/longhorn-driver-deployer:1
      name: wait-longhorn-manager
      command: [sh, -c, 'until curl -sf http://longhorn-backend:9500/v1; do echo waiting; sleep 2; done']
  status:
    phase: Pending
    startTime: '2030-03-10T11:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Initialized, status: 'False', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Ready, status: 'False', reason: ContainersNotReady, lastTransitionTime: '2030-03-10T11:00:00Z'}
    containerStatuses:
    - name: main
      ready: false
      started: false
      restartCount: 0
      state:
        waiting: {reason: PodInitializing}
    podIP: 10.42.0.6
    initContainerStatuses:
    - name: wait-longhorn-manager
      ready: false
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-03-10T11:00:00Z'}
==== START logs for container main of pod longhorn-system/longhorn-manager-k2x7q ====
time="2030-03-10T11:59:00Z" level=error msg="Failed environment check, please make sure you have iscsiadm/open-iscsi installed on the host"
time="2030-03-10T11:59:00Z" level=fatal msg="Error starting manager: environment check failed: failed to execute: nsenter [--mount=/host/proc/1/ns/mnt --net=/host/proc/1/ns/net iscsiadm --version], output , stderr nsenter: failed to execute iscsiadm: No such file or directory\n: exit status 127"
==== END logs for container main of pod longhorn-system/longhorn-manager-k2x7q ====
==== START logs for container wait-longhorn-manager of pod longhorn-system/longhorn-driver-deployer-5d8f7c9b64-k2x7q ====
waiting
waiting
waiting
waiting
waiting
==== END logs for container wait-longhorn-manager of pod longhorn-system/longhorn-driver-deployer-5d8f7c9b64-k2x7q ====
