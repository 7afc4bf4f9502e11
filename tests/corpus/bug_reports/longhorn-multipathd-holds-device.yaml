# multipathd on the node holds the block device of a healthy volume.
# Rebuilt from https://github.com/longhorn/longhorn/issues/1819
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
  status: {observedGeneration: 1, desiredNumberScheduled: 1, currentNumberScheduled: 1, updatedNumberScheduled: 1, numberReady: 1, numberAvailable: 1}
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
    - {type: Ready, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    containerStatuses:
    - name: main
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-03-10T11:00:00Z'}
    podIP: 10.42.0.2
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: wiki, namespace: apps, uid: 06ac732c-973a-5fbc-a393-d72cd488e5a1, creationTimestamp: '2030-03-10T11:00:00Z'}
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
  metadata: {name: wiki, namespace: apps, uid: 11bbce72-2f52-5327-9a89-437746823989, creationTimestamp: '2030-03-10T11:00:00Z', generation: 1}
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
    readyReplicas: 0
    availableReplicas: 0
    updatedReplicas: 1
    conditions:
    - {type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:00:00Z'}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: wiki-5d8f7c9b64
    namespace: apps
    uid: d3b6c505-f024-5306-b02d-f80389a9999b
    creationTimestamp: '2030-03-10T11:00:00Z'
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
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 0, availableReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: wiki-5d8f7c9b64-k2x7q
    namespace: apps
    uid: 46d7bada-15bf-5f69-aaf5-d59e1788eb7b
    creationTimestamp: '2030-03-10T11:00:00Z'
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
    phase: Pending
    startTime: '2030-03-10T11:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Initialized, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Ready, status: 'False', reason: ContainersNotReady, lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: PodReadyToStartContainers, status: 'False', lastTransitionTime: '2030-03-10T11:00:00Z'}
    containerStatuses:
    - name: main
      ready: false
      started: false
      restartCount: 0
      state:
        waiting: {reason: ContainerCreating}
- apiVersion: longhorn.io/v1beta2
  kind: Volume
  metadata: {name: pvc-3c1f7a52-9d04-4b6e-8a17-5e2d90c4b7f1, namespace: longhorn-system, uid: 785b93a7-3947-552f-b438-8c707206d6fe, creationTimestamp: '2030-03-10T11:00:00Z',
    generation: 1}
  spec: {numberOfReplicas: 1}
  status: {state: attached, robustness: healthy}
- apiVersion: v1
  kind: Event
  metadata: {name: wiki-5d8f7c9b64-k2x7q.8, namespace: apps, uid: 9cc62f44-e450-5589-b3f7-e13438fc07cb, creationTimestamp: '2030-03-10T11:00:00Z'}
  type: Warning
  reason: FailedMount
  message: 'MountVolume.MountDevice failed for volume "pvc-3c1f7a52-9d04-4b6e-8a17-5e2d90c4b7f1" : rpc error: code = Internal desc = mount failed: exit status 32

    Mounting command: mount

    Mounting arguments: -t ext4 -o defaults /dev/longhorn/pvc-3c1f7a52-9d04-4b6e-8a17-5e2d90c4b7f1 /var/lib/kubelet/plugins/kubernetes.io/csi/pv/pvc-3c1f7a52-9d04-4b6e-8a17-5e2d90c4b7f1/globalmount

    Output: mount: /var/lib/kubelet/plugins/kubernetes.io/csi/pv/pvc-3c1f7a52-9d04-4b6e-8a17-5e2d90c4b7f1/globalmount: /dev/longhorn/pvc-3c1f7a52-9d04-4b6e-8a17-5e2d90c4b7f1
    already mounted or mount point busy.'
  count: 30
  firstTimestamp: '2030-03-10T11:00:00Z'
  lastTimestamp: '2030-03-10T11:58:50Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: wiki-5d8f7c9b64-k2x7q, namespace: apps, uid: 46d7bada-15bf-5f69-aaf5-d59e1788eb7b}
- apiVersion: v1
  kind: Event
  metadata: {name: wiki-5d8f7c9b64-k2x7q.9, namespace: apps, uid: af8bcd61-18dd-5dca-b944-8c6a603956a8, creationTimestamp: '2030-03-10T11:00:00Z'}
  type: Warning
  reason: FailedMount
  message: 'Unable to attach or mount volumes: unmounted volumes=[data], unattached volumes=[data kube-api-access-x7k2p]: timed out waiting for the condition'
  count: 20
  firstTimestamp: '2030-03-10T11:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: wiki-5d8f7c9b64-k2x7q, namespace: apps, uid: 46d7bada-15bf-5f69-aaf5-d59e1788eb7b}
