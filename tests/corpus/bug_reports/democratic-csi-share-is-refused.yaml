# The NAS refuses the NFS share because a setting of the driver is empty.
# Rebuilt from https://github.com/democratic-csi/democratic-csi/issues/182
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
  metadata: {name: freenas-nfs-csi, uid: u12, creationTimestamp: '2030-02-08T12:00:00Z'}
  provisioner: org.democratic-csi.nfs
  volumeBindingMode: Immediate
- apiVersion: storage.k8s.io/v1
  kind: CSIDriver
  metadata: {name: org.democratic-csi.nfs, uid: u13, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {attachRequired: false}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: wiki
    namespace: apps
    uid: u14
    creationTimestamp: '2030-03-10T10:00:00Z'
    annotations: {volume.kubernetes.io/storage-provisioner: org.democratic-csi.nfs}
  spec:
    storageClassName: freenas-nfs-csi
    accessModes: [ReadWriteMany]
    resources:
      requests: {storage: 1Gi}
  status: {phase: Pending}
- apiVersion: v1
  kind: Event
  metadata: {name: wiki.14, namespace: apps, uid: u15, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: ProvisioningFailed
  message: 'failed to provision volume with StorageClass "freenas-nfs-csi": rpc error: code = Unknown desc = received error creating nfs share - code: 422 body: {"networks":[{"message":"null not allowed","errno":22}]}'
  count: 40
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: PersistentVolumeClaim, name: wiki, uid: u14, namespace: apps}
- apiVersion: v1
  kind: Event
  metadata: {name: wiki.15, namespace: apps, uid: u16, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Normal
  reason: ExternalProvisioning
  message: waiting for a volume to be created, either by external provisioner "org.democratic-csi.nfs" or manually created by system administrator
  count: 480
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: PersistentVolumeClaim, name: wiki, uid: u14, namespace: apps}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: wiki
    namespace: apps
    uid: u17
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
          persistentVolumeClaim: {claimName: wiki}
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
    namespace: apps
    uid: u18
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: wiki}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: wiki, uid: u17, controller: true}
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
          persistentVolumeClaim: {claimName: wiki}
  status: {replicas: 1, readyReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: wiki-6d5f8b7c9-x7k2p
    namespace: apps
    uid: u19
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: wiki}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: wiki-6d5f8b7c9, uid: u18, controller: true}
  spec:
    containers:
    - name: wiki
      image: wiki:2
      volumeMounts:
      - {name: data, mountPath: /data}
    volumes:
    - name: data
      persistentVolumeClaim: {claimName: wiki}
  status:
    phase: Pending
    conditions:
    - {type: PodScheduled, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: Unschedulable, message: '0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims. preemption:
        0/1 nodes are available: 1 Preemption is not helpful for scheduling.'}
- apiVersion: v1
  kind: Event
  metadata: {name: wiki-6d5f8b7c9-x7k2p.19, namespace: apps, uid: u20, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: FailedScheduling
  message: '0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims. preemption: 0/1 nodes are available: 1 Preemption is not helpful for scheduling.'
  count: 40
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: wiki-6d5f8b7c9-x7k2p, uid: u19, namespace: apps}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: nfs-controller
    namespace: democratic-csi
    uid: u21
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: nfs-controller}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: nfs-controller}
    template:
      metadata:
        labels: {app: nfs-controller}
      spec:
        containers:
        - {name: external-provisioner, image: 'csi-provisioner:v3.1.0'}
        - {name: csi-driver, image: 'democratic-csi:v1.6.3'}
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
    name: nfs-controller-6d5f8b7c9
    namespace: democratic-csi
    uid: u22
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: nfs-controller}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: nfs-controller, uid: u21, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: nfs-controller}
    template:
      metadata:
        labels: {app: nfs-controller}
      spec:
        containers:
        - {name: external-provisioner, image: 'csi-provisioner:v3.1.0'}
        - {name: csi-driver, image: 'democratic-csi:v1.6.3'}
  status: {replicas: 1, readyReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: nfs-controller-6d5f8b7c9-x7k2p
    namespace: democratic-csi
    uid: u23
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: nfs-controller}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: nfs-controller-6d5f8b7c9, uid: u22, controller: true}
  spec:
    containers:
    - {name: external-provisioner, image: 'csi-provisioner:v3.1.0'}
    - {name: csi-driver, image: 'democratic-csi:v1.6.3'}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: external-provisioner
      image: csi-provisioner:v3.1.0
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    - name: csi-driver
      image: democratic-csi:v1.6.3
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.22
==== START logs for container external-provisioner of pod democratic-csi/nfs-controller-6d5f8b7c9-x7k2p ====
I0310 11:04:50.242985       1 controller.go:1337] provision "apps/wiki" class "freenas-nfs-csi": started
E0310 11:04:50.242985       1 controller.go:957] error syncing claim "u14": failed to provision volume with StorageClass "freenas-nfs-csi": rpc error: code = Unknown desc = received error creating nfs share - code: 422 body: {"networks":[{"message":"null not allowed","errno":22}]}
I0310 11:09:50.242985       1 controller.go:1337] provision "apps/wiki" class "freenas-nfs-csi": started
E0310 11:09:50.242985       1 controller.go:957] error syncing claim "u14": failed to provision volume with StorageClass "freenas-nfs-csi": rpc error: code = Unknown desc = received error creating nfs share - code: 422 body: {"networks":[{"message":"null not allowed","errno":22}]}
I0310 11:14:50.242985       1 controller.go:1337] provision "apps/wiki" class "freenas-nfs-csi": started
E0310 11:14:50.242985       1 controller.go:957] error syncing claim "u14": failed to provision volume with StorageClass "freenas-nfs-csi": rpc error: code = Unknown desc = received error creating nfs share - code: 422 body: {"networks":[{"message":"null not allowed","errno":22}]}
I0310 11:19:50.242985       1 controller.go:1337] provision "apps/wiki" class "freenas-nfs-csi": started
E0310 11:19:50.242985       1 controller.go:957] error syncing claim "u14": failed to provision volume with StorageClass "freenas-nfs-csi": rpc error: code = Unknown desc = received error creating nfs share - code: 422 body: {"networks":[{"message":"null not allowed","errno":22}]}
I0310 11:24:50.242985       1 controller.go:1337] provision "apps/wiki" class "freenas-nfs-csi": started
E0310 11:24:50.242985       1 controller.go:957] error syncing claim "u14": failed to provision volume with StorageClass "freenas-nfs-csi": rpc error: code = Unknown desc = received error creating nfs share - code: 422 body: {"networks":[{"message":"null not allowed","errno":22}]}
I0310 11:29:50.242985       1 controller.go:1337] provision "apps/wiki" class "freenas-nfs-csi": started
E0310 11:29:50.242985       1 controller.go:957] error syncing claim "u14": failed to provision volume with StorageClass "freenas-nfs-csi": rpc error: code = Unknown desc = received error creating nfs share - code: 422 body: {"networks":[{"message":"null not allowed","errno":22}]}
I0310 11:34:50.242985       1 controller.go:1337] provision "apps/wiki" class "freenas-nfs-csi": started
E0310 11:34:50.242985       1 controller.go:957] error syncing claim "u14": failed to provision volume with StorageClass "freenas-nfs-csi": rpc error: code = Unknown desc = received error creating nfs share - code: 422 body: {"networks":[{"message":"null not allowed","errno":22}]}
I0310 11:39:50.242985       1 controller.go:1337] provision "apps/wiki" class "freenas-nfs-csi": started
E0310 11:39:50.242985       1 controller.go:957] error syncing claim "u14": failed to provision volume with StorageClass "freenas-nfs-csi": rpc error: code = Unknown desc = received error creating nfs share - code: 422 body: {"networks":[{"message":"null not allowed","errno":22}]}
I0310 11:44:50.242985       1 controller.go:1337] provision "apps/wiki" class "freenas-nfs-csi": started
E0310 11:44:50.242985       1 controller.go:957] error syncing claim "u14": failed to provision volume with StorageClass "freenas-nfs-csi": rpc error: code = Unknown desc = received error creating nfs share - code: 422 body: {"networks":[{"message":"null not allowed","errno":22}]}
I0310 11:49:50.242985       1 controller.go:1337] provision "apps/wiki" class "freenas-nfs-csi": started
E0310 11:49:50.242985       1 controller.go:957] error syncing claim "u14": failed to provision volume with StorageClass "freenas-nfs-csi": rpc error: code = Unknown desc = received error creating nfs share - code: 422 body: {"networks":[{"message":"null not allowed","errno":22}]}
I0310 11:54:50.242985       1 controller.go:1337] provision "apps/wiki" class "freenas-nfs-csi": started
E0310 11:54:50.242985       1 controller.go:957] error syncing claim "u14": failed to provision volume with StorageClass "freenas-nfs-csi": rpc error: code = Unknown desc = received error creating nfs share - code: 422 body: {"networks":[{"message":"null not allowed","errno":22}]}
I0310 11:59:50.242985       1 controller.go:1337] provision "apps/wiki" class "freenas-nfs-csi": started
E0310 11:59:50.242985       1 controller.go:957] error syncing claim "u14": failed to provision volume with StorageClass "freenas-nfs-csi": rpc error: code = Unknown desc = received error creating nfs share - code: 422 body: {"networks":[{"message":"null not allowed","errno":22}]}
==== END logs for container external-provisioner of pod democratic-csi/nfs-controller-6d5f8b7c9-x7k2p ====
