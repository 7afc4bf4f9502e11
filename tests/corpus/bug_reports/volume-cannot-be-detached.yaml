# Expected: one problem, the VolumeAttachment, with its detachError.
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
- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata: {name: proxmox, uid: 62fff7c1-5ed4-5cda-860d-19ba88caf203, creationTimestamp: '2030-02-08T12:00:00Z'}
  provisioner: csi.proxmox.sinextra.dev
  reclaimPolicy: Retain
  volumeBindingMode: WaitForFirstConsumer
  allowVolumeExpansion: true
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
- apiVersion: storage.k8s.io/v1
  kind: VolumeAttachment
  metadata:
    name: csi-8e19cb8c4bd1a1ee440571f7521f0afed87db386a2010a0cb91882ab93f913fd
    uid: 1199535f-55b3-58c7-867c-c8d924d98534
    creationTimestamp: '2030-02-08T12:00:00Z'
    deletionTimestamp: '2030-03-10T09:00:00Z'
    finalizers: [external-attacher/csi-proxmox-sinextra-dev]
  spec:
    attacher: csi.proxmox.sinextra.dev
    nodeName: w1
    source: {persistentVolumeName: pvc-8cc3ce8c-539c-5637-bcd8-0f5e5b01451d}
  status:
    attached: true
    detachError: {time: '2030-03-10T11:58:00Z', message: 'rpc error: code = DeadlineExceeded desc = context deadline exceeded'}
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
    nodeName: w1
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
  metadata: {name: gitea-btq9hg9k8n-bf6nt.00fce2aa8830d104, namespace: forge, uid: 096d5a54-2cd7-5080-8fda-00c458583e2f, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: FailedAttachVolume
  message: 'AttachVolume.Attach failed for volume "pvc-8cc3ce8c-539c-5637-bcd8-0f5e5b01451d" : volume attachment is being deleted'
  count: 20
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: gitea-btq9hg9k8n-bf6nt, uid: 45a5f2c2-dada-5df9-8872-5545b4bb006b, namespace: forge}
- apiVersion: v1
  kind: Service
  metadata: {name: gitea-http, namespace: forge, uid: c763874d-3700-58cd-9dcd-90e05a8dde57, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.13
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
