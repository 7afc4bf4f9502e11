# Expected: one problem, with the invalid tag.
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
    readyReplicas: 1
    availableReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}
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
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: gitea-btq9hg9k8n-bf6nt
    namespace: forge
    uid: 45a5f2c2-dada-5df9-8872-5545b4bb006b
    creationTimestamp: '2030-02-08T12:00:00Z'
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
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: gitea
      image: registry.example/gitea:1.24.6-rootless
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.12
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
  endpoints:
  - addresses: [10.244.0.12]
    nodeName: w1
    conditions: {ready: true}
    targetRef: {kind: Pod, namespace: forge, name: gitea-btq9hg9k8n-bf6nt}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: operator
    namespace: tailscale
    uid: 4bfae56e-010b-523e-8888-37d797771bc1
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: operator, helm.toolkit.fluxcd.io/name: tailscale-operator, helm.toolkit.fluxcd.io/namespace: tailscale, app.kubernetes.io/managed-by: Helm}
    annotations: {meta.helm.sh/release-name: tailscale-operator, meta.helm.sh/release-namespace: tailscale, deployment.kubernetes.io/revision: '1'}
    generation: 1
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: operator}
    template:
      metadata:
        labels: {app.kubernetes.io/name: operator}
      spec:
        containers:
        - {name: operator, image: 'tailscale/k8s-operator:v1.88.3'}
  status:
    observedGeneration: 1
    replicas: 1
    updatedReplicas: 1
    readyReplicas: 1
    availableReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}
    - {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable, message: ReplicaSet "operator-jrnx84g8ks"
        has successfully progressed.}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: operator-jrnx84g8ks
    namespace: tailscale
    uid: 3650a9b7-2577-57ec-afcb-d303326e66f2
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: operator, pod-template-hash: jrnx84g8ks}
    annotations: {deployment.kubernetes.io/revision: '1'}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: operator, uid: 4bfae56e-010b-523e-8888-37d797771bc1, controller: true}
    generation: 1
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: operator, pod-template-hash: jrnx84g8ks}
    template:
      metadata:
        labels: {app.kubernetes.io/name: operator, pod-template-hash: jrnx84g8ks}
      spec:
        containers:
        - {name: operator, image: 'tailscale/k8s-operator:v1.88.3'}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: operator-jrnx84g8ks-bszdd
    namespace: tailscale
    uid: 4713ff89-c652-5bcb-b0d6-136ed29d4d4e
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: operator, pod-template-hash: jrnx84g8ks}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: operator-jrnx84g8ks, uid: 3650a9b7-2577-57ec-afcb-d303326e66f2, controller: true}
  spec:
    containers:
    - {name: operator, image: 'tailscale/k8s-operator:v1.88.3'}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: operator
      image: tailscale/k8s-operator:v1.88.3
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.14
- apiVersion: v1
  kind: Service
  metadata:
    name: gitea-tailnet
    namespace: forge
    uid: 707f6cc3-c387-55d9-985f-1c9105fb72f8
    creationTimestamp: '2030-03-10T10:00:00Z'
    annotations: {tailscale.com/tags: k8s, tailscale.com/proxy-group: front}
  spec:
    type: LoadBalancer
    clusterIP: 10.96.1.15
    selector: {app.kubernetes.io/name: gitea}
    ports:
    - {name: main, port: 3000, targetPort: 3000, protocol: TCP}
    loadBalancerClass: tailscale
  status:
    loadBalancer: {}
    conditions:
    - {type: TailscaleIngressSvcValid, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: IngressSvcInvalid, message: 'invalid Service:
        invalid tag "k8s": tags must start with ''tag:'''}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: gitea-tailnet-hnm74
    namespace: forge
    uid: d4655095-61fd-55b4-bb11-02a1aabf407f
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {kubernetes.io/service-name: gitea-tailnet}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: gitea-tailnet, uid: 707f6cc3-c387-55d9-985f-1c9105fb72f8, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 3000}
  endpoints:
  - addresses: [10.244.0.12]
    nodeName: w1
    conditions: {ready: true}
    targetRef: {kind: Pod, namespace: forge, name: gitea-btq9hg9k8n-bf6nt}
