# Expected: one problem, the CSI node plugin, which causes the application's outage.
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata:
    name: w1
    uid: 697e9926-cde4-51c5-82ab-827ee826b314
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux, topology.kubernetes.io/region: cellar, topology.kubernetes.io/zone: pve1}
  spec: {}
  status:
    allocatable: {cpu: '8', memory: 32Gi, pods: '110'}
    addresses:
    - {type: InternalIP, address: 192.0.2.11}
    nodeInfo: {kubeletVersion: v1.34.3, osImage: Talos (v1.11.5)}
    conditions:
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}
- apiVersion: v1
  kind: Node
  metadata:
    name: w3
    uid: 6d5cb19b-4772-5982-8301-a36ac2cb5b5b
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/hostname: w3, kubernetes.io/os: linux}
  spec: {}
  status:
    allocatable: {cpu: '8', memory: 32Gi, pods: '110'}
    addresses:
    - {type: InternalIP, address: 192.0.2.12}
    nodeInfo: {kubeletVersion: v1.34.3, osImage: Talos (v1.11.5)}
    conditions:
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}
- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata: {name: proxmox, uid: 62fff7c1-5ed4-5cda-860d-19ba88caf203, creationTimestamp: '2030-02-08T12:00:00Z'}
  provisioner: csi.proxmox.sinextra.dev
  reclaimPolicy: Retain
  volumeBindingMode: WaitForFirstConsumer
  allowVolumeExpansion: true
- apiVersion: storage.k8s.io/v1
  kind: CSIDriver
  metadata: {name: csi.proxmox.sinextra.dev, uid: 283cc501-9023-5d13-a52f-52938269bc60, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {attachRequired: true, storageCapacity: true}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: proxmox-csi-plugin-controller
    namespace: csi-proxmox
    uid: 2daa9a93-b7ac-57d8-93b3-24bf24c3d6be
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: proxmox-csi-plugin-controller, helm.toolkit.fluxcd.io/name: proxmox-csi-plugin, helm.toolkit.fluxcd.io/namespace: csi-proxmox,
      app.kubernetes.io/managed-by: Helm}
    annotations: {meta.helm.sh/release-name: proxmox-csi-plugin, meta.helm.sh/release-namespace: csi-proxmox, deployment.kubernetes.io/revision: '1'}
    generation: 1
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: proxmox-csi-plugin-controller}
    template:
      metadata:
        labels: {app.kubernetes.io/name: proxmox-csi-plugin-controller}
      spec:
        containers:
        - {name: proxmox-csi-plugin-controller, image: 'registry.example/sergelogvinov/proxmox-csi-controller:v0.14.0'}
        - {name: csi-attacher, image: 'registry.example/sig-storage/csi-attacher:v4.9.0'}
        - {name: csi-provisioner, image: 'registry.example/sig-storage/csi-provisioner:v5.3.0'}
  status:
    observedGeneration: 1
    replicas: 1
    updatedReplicas: 1
    readyReplicas: 1
    availableReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}
    - {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable, message: ReplicaSet "proxmox-csi-plugin-controller-7zsmhbfxqw"
        has successfully progressed.}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: proxmox-csi-plugin-controller-7zsmhbfxqw
    namespace: csi-proxmox
    uid: 1980297f-bc3e-576e-933d-29619280e8e7
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: proxmox-csi-plugin-controller, pod-template-hash: 7zsmhbfxqw}
    annotations: {deployment.kubernetes.io/revision: '1'}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: proxmox-csi-plugin-controller, uid: 2daa9a93-b7ac-57d8-93b3-24bf24c3d6be, controller: true}
    generation: 1
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: proxmox-csi-plugin-controller, pod-template-hash: 7zsmhbfxqw}
    template:
      metadata:
        labels: {app.kubernetes.io/name: proxmox-csi-plugin-controller, pod-template-hash: 7zsmhbfxqw}
      spec:
        containers:
        - {name: proxmox-csi-plugin-controller, image: 'registry.example/sergelogvinov/proxmox-csi-controller:v0.14.0'}
        - {name: csi-attacher, image: 'registry.example/sig-storage/csi-attacher:v4.9.0'}
        - {name: csi-provisioner, image: 'registry.example/sig-storage/csi-provisioner:v5.3.0'}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: proxmox-csi-plugin-controller-7zsmhbfxqw-j6v87
    namespace: csi-proxmox
    uid: dbfe446c-4cc3-5827-b95e-424a730b6e94
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: proxmox-csi-plugin-controller, pod-template-hash: 7zsmhbfxqw}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: proxmox-csi-plugin-controller-7zsmhbfxqw, uid: 1980297f-bc3e-576e-933d-29619280e8e7, controller: true}
  spec:
    containers:
    - {name: proxmox-csi-plugin-controller, image: 'registry.example/sergelogvinov/proxmox-csi-controller:v0.14.0'}
    - {name: csi-attacher, image: 'registry.example/sig-storage/csi-attacher:v4.9.0'}
    - {name: csi-provisioner, image: 'registry.example/sig-storage/csi-provisioner:v5.3.0'}
    nodeName: w3
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: proxmox-csi-plugin-controller
      image: registry.example/sergelogvinov/proxmox-csi-controller:v0.14.0
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    - name: csi-attacher
      image: registry.example/sig-storage/csi-attacher:v4.9.0
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    - name: csi-provisioner
      image: registry.example/sig-storage/csi-provisioner:v5.3.0
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.12
- apiVersion: apps/v1
  kind: DaemonSet
  metadata:
    name: proxmox-csi-plugin-node
    namespace: csi-proxmox
    uid: 94f9dbd9-df72-557f-b3b9-30200a3d968e
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: proxmox-csi-plugin-node, helm.toolkit.fluxcd.io/name: proxmox-csi-plugin, helm.toolkit.fluxcd.io/namespace: csi-proxmox,
      app.kubernetes.io/managed-by: Helm}
    annotations: {meta.helm.sh/release-name: proxmox-csi-plugin, meta.helm.sh/release-namespace: csi-proxmox}
    generation: 1
  spec:
    selector:
      matchLabels: {app.kubernetes.io/name: proxmox-csi-plugin-node}
    template:
      metadata:
        labels: {app.kubernetes.io/name: proxmox-csi-plugin-node}
      spec:
        containers:
        - {name: proxmox-csi-plugin-node, image: 'registry.example/sergelogvinov/proxmox-csi-node:v0.14.0'}
        - name: csi-node-driver-registrar
          image: registry.example/sig-storage/csi-node-driver-registrar:v2.14.0
          args: [-v=5, '--csi-address=unix:///csi/csi.sock', --kubelet-registration-path=/var/lib/kubelet/plugins/csi.proxmox.sinextra.dev/csi.sock]
        tolerations:
        - {operator: Exists}
  status: {observedGeneration: 1, desiredNumberScheduled: 2, currentNumberScheduled: 2, updatedNumberScheduled: 2, numberMisscheduled: 0, numberReady: 1,
    numberAvailable: 1, numberUnavailable: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: proxmox-csi-plugin-node-j6hgs
    namespace: csi-proxmox
    uid: 0375dbb0-228f-54e0-9114-8366dca76cc3
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: proxmox-csi-plugin-node}
    ownerReferences:
    - {apiVersion: apps/v1, kind: DaemonSet, name: proxmox-csi-plugin-node, uid: 94f9dbd9-df72-557f-b3b9-30200a3d968e, controller: true}
  spec:
    containers:
    - {name: proxmox-csi-plugin-node, image: 'registry.example/sergelogvinov/proxmox-csi-node:v0.14.0'}
    - name: csi-node-driver-registrar
      image: registry.example/sig-storage/csi-node-driver-registrar:v2.14.0
      args: [-v=5, '--csi-address=unix:///csi/csi.sock', --kubelet-registration-path=/var/lib/kubelet/plugins/csi.proxmox.sinextra.dev/csi.sock]
    tolerations:
    - {operator: Exists}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: proxmox-csi-plugin-node
      image: registry.example/sergelogvinov/proxmox-csi-node:v0.14.0
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    - name: csi-node-driver-registrar
      image: registry.example/sig-storage/csi-node-driver-registrar:v2.14.0
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.13
- apiVersion: v1
  kind: Pod
  metadata:
    name: proxmox-csi-plugin-node-5pwrk
    namespace: csi-proxmox
    uid: e1103f8f-e65f-522c-a9eb-a273591002ea
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app.kubernetes.io/name: proxmox-csi-plugin-node}
    ownerReferences:
    - {apiVersion: apps/v1, kind: DaemonSet, name: proxmox-csi-plugin-node, uid: 94f9dbd9-df72-557f-b3b9-30200a3d968e, controller: true}
  spec:
    containers:
    - {name: proxmox-csi-plugin-node, image: 'registry.example/sergelogvinov/proxmox-csi-node:v0.14.0'}
    - name: csi-node-driver-registrar
      image: registry.example/sig-storage/csi-node-driver-registrar:v2.14.0
      args: [-v=5, '--csi-address=unix:///csi/csi.sock', --kubelet-registration-path=/var/lib/kubelet/plugins/csi.proxmox.sinextra.dev/csi.sock]
    tolerations:
    - {operator: Exists}
    nodeName: w3
  status:
    phase: Running
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [csi-node-driver-registrar]'}
    containerStatuses:
    - name: proxmox-csi-plugin-node
      image: registry.example/sergelogvinov/proxmox-csi-node:v0.14.0
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-03-10T10:00:00Z'}
    - name: csi-node-driver-registrar
      image: registry.example/sig-storage/csi-node-driver-registrar:v2.14.0
      ready: false
      started: false
      restartCount: 24
      state:
        waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}
      lastState:
        terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:28Z', finishedAt: '2030-03-10T11:58:30Z'}
    podIP: 10.244.0.14
- apiVersion: v1
  kind: Event
  metadata: {name: proxmox-csi-plugin-node-5pwrk.f77537b0b3bce15a, namespace: csi-proxmox, uid: bc92b269-e728-5d53-b265-c8ab8cf17f55, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container csi-node-driver-registrar in pod proxmox-csi-plugin-node-5pwrk_csi-proxmox(e1103f8f-e65f-522c-a9eb-a273591002ea)
  count: 400
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: proxmox-csi-plugin-node-5pwrk, uid: e1103f8f-e65f-522c-a9eb-a273591002ea, namespace: csi-proxmox, fieldPath: 'spec.containers{csi-node-driver-registrar}'}
- apiVersion: storage.k8s.io/v1
  kind: CSINode
  metadata: {name: w1, uid: 2f40a56d-a9d5-5f17-982d-fc7131353d2a, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    drivers:
    - {name: csi.proxmox.sinextra.dev, nodeID: w1}
- apiVersion: storage.k8s.io/v1
  kind: CSINode
  metadata: {name: w3, uid: ce4b804a-63f4-5fde-ac64-091462b9e7b5, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {drivers: null}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: gitea, namespace: forge, uid: 8cc3ce8c-539c-5637-bcd8-0f5e5b01451d, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    accessModes: [ReadWriteOnce]
    storageClassName: proxmox
    resources:
      requests: {storage: 10Gi}
    volumeName: pvc-8cc3ce8c-539c-5637-bcd8-0f5e5b01451d
  status:
    phase: Bound
    capacity: {storage: 10Gi}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: pvc-8cc3ce8c-539c-5637-bcd8-0f5e5b01451d, uid: 2db14132-a0f7-5ca3-b66e-eaa51e729726, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    capacity: {storage: 10Gi}
    accessModes: [ReadWriteOnce]
    storageClassName: proxmox
    persistentVolumeReclaimPolicy: Retain
    csi: {driver: csi.proxmox.sinextra.dev, volumeHandle: cellar/pve1/tank/vm-9999-pvc-8cc3ce8c-539c-5637-bcd8-0f5e5b01451d}
    claimRef: {namespace: forge, name: gitea, uid: 8cc3ce8c-539c-5637-bcd8-0f5e5b01451d}
  status: {phase: Bound}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: gitea
    namespace: forge
    uid: aa2c2b46-5ac0-5fe9-a158-01f72e9f045c
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: gitea, helm.toolkit.fluxcd.io/name: gitea, helm.toolkit.fluxcd.io/namespace: forge, app.kubernetes.io/managed-by: Helm}
    annotations: {meta.helm.sh/release-name: gitea, meta.helm.sh/release-namespace: forge, deployment.kubernetes.io/revision: '1'}
    generation: 1
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: gitea}
    template:
      metadata:
        labels: {app.kubernetes.io/name: gitea}
      spec:
        containers:
        - name: gitea
          image: registry.example/gitea:1.24.6-rootless
          ports:
          - {containerPort: 3000, protocol: TCP}
          volumeMounts:
          - {name: data, mountPath: /data}
        volumes:
        - name: data
          persistentVolumeClaim: {claimName: gitea}
    strategy: {type: Recreate}
  status:
    observedGeneration: 1
    replicas: 1
    updatedReplicas: 1
    readyReplicas: 0
    availableReplicas: 0
    conditions:
    - {type: Available, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have
        minimum availability.}
    - {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable, message: ReplicaSet "gitea-btq9hg9k8n"
        has successfully progressed.}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: gitea-btq9hg9k8n
    namespace: forge
    uid: 39ecdd2f-b07d-56d0-9d73-cd2ebb776359
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: gitea, pod-template-hash: btq9hg9k8n}
    annotations: {deployment.kubernetes.io/revision: '1'}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: gitea, uid: aa2c2b46-5ac0-5fe9-a158-01f72e9f045c, controller: true}
    generation: 1
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: gitea, pod-template-hash: btq9hg9k8n}
    template:
      metadata:
        labels: {app.kubernetes.io/name: gitea, pod-template-hash: btq9hg9k8n}
      spec:
        containers:
        - name: gitea
          image: registry.example/gitea:1.24.6-rootless
          ports:
          - {containerPort: 3000, protocol: TCP}
          volumeMounts:
          - {name: data, mountPath: /data}
        volumes:
        - name: data
          persistentVolumeClaim: {claimName: gitea}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 0, availableReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: gitea-btq9hg9k8n-bf6nt
    namespace: forge
    uid: 45a5f2c2-dada-5df9-8872-5545b4bb006b
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app.kubernetes.io/name: gitea, pod-template-hash: btq9hg9k8n}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: gitea-btq9hg9k8n, uid: 39ecdd2f-b07d-56d0-9d73-cd2ebb776359, controller: true}
  spec:
    containers:
    - name: gitea
      image: registry.example/gitea:1.24.6-rootless
      ports:
      - {containerPort: 3000, protocol: TCP}
      volumeMounts:
      - {name: data, mountPath: /data}
    volumes:
    - name: data
      persistentVolumeClaim: {claimName: gitea}
    nodeName: w3
  status:
    phase: Pending
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [gitea]'}
    containerStatuses:
    - name: gitea
      image: registry.example/gitea:1.24.6-rootless
      ready: false
      started: false
      restartCount: 0
      state:
        waiting: {reason: ContainerCreating}
- apiVersion: v1
  kind: Event
  metadata: {name: gitea-btq9hg9k8n-bf6nt.81bdac5a0a2c3596, namespace: forge, uid: 3baf0743-01eb-581c-ac7b-f6ca9f8c2288, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: FailedAttachVolume
  message: 'AttachVolume.Attach failed for volume "pvc-8cc3ce8c-539c-5637-bcd8-0f5e5b01451d" : CSINode w3 does not contain driver csi.proxmox.sinextra.dev'
  count: 20
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: gitea-btq9hg9k8n-bf6nt, uid: 45a5f2c2-dada-5df9-8872-5545b4bb006b, namespace: forge}
- apiVersion: v1
  kind: Service
  metadata: {name: gitea-http, namespace: forge, uid: c763874d-3700-58cd-9dcd-90e05a8dde57, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.16
    selector: {app.kubernetes.io/name: gitea}
    ports:
    - {name: main, port: 3000, targetPort: 3000, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: gitea-http-q7lvr
    namespace: forge
    uid: 88429155-d86c-569d-8645-e35afb8a7d0d
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: gitea-http}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: gitea-http, uid: c763874d-3700-58cd-9dcd-90e05a8dde57, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 3000}
  endpoints: []
==== START logs for container csi-node-driver-registrar of pod csi-proxmox/proxmox-csi-plugin-node-5pwrk ====
I0310 11:58:29.123456       1 main.go:150] "Version" version="v2.14.0"
I0310 11:58:29.123456       1 node_register.go:66] "Registration Server started" socketPath="/registration/csi.proxmox.sinextra.dev-reg.sock"
I0310 11:58:29.123456       1 main.go:96] "Received GetInfo call" request="&InfoRequest{}"
E0310 11:58:29.123456       1 main.go:110] "Registration process failed with error, restarting registration container" err="RegisterPlugin error -- plugin registration failed with err: rpc error: code = Unknown desc = failed to get region for node w3"
==== END logs for container csi-node-driver-registrar of pod csi-proxmox/proxmox-csi-plugin-node-5pwrk ====
==== START logs for container proxmox-csi-plugin-node of pod csi-proxmox/proxmox-csi-plugin-node-5pwrk ====
I0310 11:03:29.123456       1 identity.go:38] GetPluginInfo: called
I0310 11:03:29.123456       1 node.go:469] NodeGetInfo: called with args {}
E0310 11:03:29.123456       1 main.go:119] GRPC error: failed to get region for node w3
I0310 11:08:29.123456       1 identity.go:38] GetPluginInfo: called
I0310 11:08:29.123456       1 node.go:469] NodeGetInfo: called with args {}
E0310 11:08:29.123456       1 main.go:119] GRPC error: failed to get region for node w3
I0310 11:13:29.123456       1 identity.go:38] GetPluginInfo: called
I0310 11:13:29.123456       1 node.go:469] NodeGetInfo: called with args {}
E0310 11:13:29.123456       1 main.go:119] GRPC error: failed to get region for node w3
I0310 11:18:29.123456       1 identity.go:38] GetPluginInfo: called
I0310 11:18:29.123456       1 node.go:469] NodeGetInfo: called with args {}
E0310 11:18:29.123456       1 main.go:119] GRPC error: failed to get region for node w3
I0310 11:23:29.123456       1 identity.go:38] GetPluginInfo: called
I0310 11:23:29.123456       1 node.go:469] NodeGetInfo: called with args {}
E0310 11:23:29.123456       1 main.go:119] GRPC error: failed to get region for node w3
I0310 11:28:29.123456       1 identity.go:38] GetPluginInfo: called
I0310 11:28:29.123456       1 node.go:469] NodeGetInfo: called with args {}
E0310 11:28:29.123456       1 main.go:119] GRPC error: failed to get region for node w3
I0310 11:33:29.123456       1 identity.go:38] GetPluginInfo: called
I0310 11:33:29.123456       1 node.go:469] NodeGetInfo: called with args {}
E0310 11:33:29.123456       1 main.go:119] GRPC error: failed to get region for node w3
I0310 11:38:29.123456       1 identity.go:38] GetPluginInfo: called
I0310 11:38:29.123456       1 node.go:469] NodeGetInfo: called with args {}
E0310 11:38:29.123456       1 main.go:119] GRPC error: failed to get region for node w3
I0310 11:43:29.123456       1 identity.go:38] GetPluginInfo: called
I0310 11:43:29.123456       1 node.go:469] NodeGetInfo: called with args {}
E0310 11:43:29.123456       1 main.go:119] GRPC error: failed to get region for node w3
I0310 11:48:29.123456       1 identity.go:38] GetPluginInfo: called
I0310 11:48:29.123456       1 node.go:469] NodeGetInfo: called with args {}
E0310 11:48:29.123456       1 main.go:119] GRPC error: failed to get region for node w3
I0310 11:53:29.123456       1 identity.go:38] GetPluginInfo: called
I0310 11:53:29.123456       1 node.go:469] NodeGetInfo: called with args {}
E0310 11:53:29.123456       1 main.go:119] GRPC error: failed to get region for node w3
I0310 11:58:29.123456       1 identity.go:38] GetPluginInfo: called
I0310 11:58:29.123456       1 node.go:469] NodeGetInfo: called with args {}
E0310 11:58:29.123456       1 main.go:119] GRPC error: failed to get region for node w3
==== END logs for container proxmox-csi-plugin-node of pod csi-proxmox/proxmox-csi-plugin-node-5pwrk ====
