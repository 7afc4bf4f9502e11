# SELinux keeps the helper pod from creating the folder of a volume.
# Rebuilt from https://github.com/rancher/local-path-provisioner/issues/398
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
- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata: {name: local-path, uid: u12, creationTimestamp: '2030-02-08T12:00:00Z'}
  provisioner: rancher.io/local-path
  volumeBindingMode: WaitForFirstConsumer
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: data
    namespace: default
    uid: 7a3c3fd8-6564-4bd6-a655-8a967e000a4b
    creationTimestamp: '2030-03-10T10:00:00Z'
    annotations: {volume.kubernetes.io/storage-provisioner: rancher.io/local-path, volume.kubernetes.io/selected-node: w1}
  spec:
    storageClassName: local-path
    accessModes: [ReadWriteOnce]
    resources:
      requests: {storage: 1Gi}
  status: {phase: Pending}
- apiVersion: v1
  kind: Event
  metadata: {name: data.13, namespace: default, uid: u14, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: ProvisioningFailed
  message: 'failed to provision volume with StorageClass "local-path": failed to create volume pvc-7a3c3fd8-6564-4bd6-a655-8a967e000a4b: create process timeout after 120 seconds'
  count: 12
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: PersistentVolumeClaim, name: data, uid: 7a3c3fd8-6564-4bd6-a655-8a967e000a4b, namespace: default}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: wiki
    namespace: default
    uid: u15
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: wiki}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: wiki}
    template:
      metadata:
        labels: {app: wiki}
      spec:
        containers:
        - name: wiki
          image: wiki:2
          volumeMounts:
          - {name: data, mountPath: /data}
        volumes:
        - name: data
          persistentVolumeClaim: {claimName: data}
  status:
    replicas: 1
    updatedReplicas: 1
    readyReplicas: 0
    availableReplicas: 0
    conditions:
    - {type: Available, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: wiki-6d5f8b7c9
    namespace: default
    uid: u16
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: wiki}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: wiki, uid: u15, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: wiki}
    template:
      metadata:
        labels: {app: wiki}
      spec:
        containers:
        - name: wiki
          image: wiki:2
          volumeMounts:
          - {name: data, mountPath: /data}
        volumes:
        - name: data
          persistentVolumeClaim: {claimName: data}
  status: {replicas: 1, readyReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: wiki-6d5f8b7c9-x7k2p
    namespace: default
    uid: u17
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: wiki}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: wiki-6d5f8b7c9, uid: u16, controller: true}
  spec:
    containers:
    - name: wiki
      image: wiki:2
      volumeMounts:
      - {name: data, mountPath: /data}
    volumes:
    - name: data
      persistentVolumeClaim: {claimName: data}
  status:
    phase: Pending
    conditions:
    - {type: PodScheduled, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: Unschedulable, message: 'running PreBind plugin "VolumeBinding": binding volumes: context deadline exceeded'}
- apiVersion: v1
  kind: Event
  metadata: {name: wiki-6d5f8b7c9-x7k2p.17, namespace: default, uid: u18, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: FailedScheduling
  message: 'running PreBind plugin "VolumeBinding": binding volumes: context deadline exceeded'
  count: 40
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: wiki-6d5f8b7c9-x7k2p, uid: u17, namespace: default}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: local-path-provisioner
    namespace: local-path-storage
    uid: u19
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: local-path-provisioner}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: local-path-provisioner}
    template:
      metadata:
        labels: {app: local-path-provisioner}
      spec:
        containers:
        - {name: local-path-provisioner, image: 'local-path-provisioner:v0.0.26'}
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
    name: local-path-provisioner-6d5f8b7c9
    namespace: local-path-storage
    uid: u20
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: local-path-provisioner}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: local-path-provisioner, uid: u19, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: local-path-provisioner}
    template:
      metadata:
        labels: {app: local-path-provisioner}
      spec:
        containers:
        - {name: local-path-provisioner, image: 'local-path-provisioner:v0.0.26'}
  status: {replicas: 1, readyReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: local-path-provisioner-6d5f8b7c9-x7k2p
    namespace: local-path-storage
    uid: u21
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: local-path-provisioner}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: local-path-provisioner-6d5f8b7c9, uid: u20, controller: true}
  spec:
    containers:
    - {name: local-path-provisioner, image: 'local-path-provisioner:v0.0.26'}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: local-path-provisioner
      image: local-path-provisioner:v0.0.26
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.20
- apiVersion: v1
  kind: Pod
  metadata: {name: helper-pod-create-pvc-7a3c3fd8-6564-4bd6-a655-8a967e000a4b, namespace: local-path-storage, uid: u22, creationTimestamp: '2030-03-10T11:58:26Z'}
  spec:
    restartPolicy: Never
    containers:
    - name: helper-pod
      image: busybox
      command: [/bin/sh, /script/setup]
      volumeMounts:
      - {name: data, mountPath: /data/local-path-provisioner}
    volumes:
    - name: data
      hostPath: {path: /data/local-path-provisioner, type: DirectoryOrCreate}
    nodeName: w1
  status:
    phase: Failed
    startTime: '2030-03-10T11:58:26Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:58:26Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:58:26Z', reason: ContainersNotReady, message: 'containers with unready status: [helper-pod]'}
    containerStatuses:
    - name: helper-pod
      image: busybox
      ready: false
      started: false
      restartCount: 0
      state:
        terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:28Z', finishedAt: '2030-03-10T11:58:30Z'}
    podIP: 10.244.0.21
==== START logs for container helper-pod of pod local-path-storage/helper-pod-create-pvc-7a3c3fd8-6564-4bd6-a655-8a967e000a4b ====
mkdir: can't create directory '/data/local-path-provisioner/pvc-7a3c3fd8-6564-4bd6-a655-8a967e000a4b_default_data': Permission denied
==== END logs for container helper-pod of pod local-path-storage/helper-pod-create-pvc-7a3c3fd8-6564-4bd6-a655-8a967e000a4b ====
