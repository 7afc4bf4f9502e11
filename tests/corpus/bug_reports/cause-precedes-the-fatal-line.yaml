# Expected: without -v, the finding quotes "unable to lock level db". The old pod holds the lock, so the fix is the strategy Recreate.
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
    annotations: {meta.helm.sh/release-name: gitea, meta.helm.sh/release-namespace: forge, deployment.kubernetes.io/revision: '2'}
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
    strategy:
      type: RollingUpdate
      rollingUpdate: {maxSurge: 100%, maxUnavailable: 0}
  status:
    observedGeneration: 1
    replicas: 2
    updatedReplicas: 1
    readyReplicas: 1
    availableReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}
    - {type: Progressing, status: 'False', lastTransitionTime: '2030-03-10T10:10:00Z', reason: ProgressDeadlineExceeded, message: ReplicaSet "gitea-l79d7ggvxm"
        has timed out progressing.}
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
          image: registry.example/gitea:1.24.5-rootless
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
      image: registry.example/gitea:1.24.5-rootless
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
      image: registry.example/gitea:1.24.5-rootless
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.12
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: gitea-l79d7ggvxm
    namespace: forge
    uid: ee4f5a30-830c-58ce-bf08-8fc73db400bb
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app.kubernetes.io/name: gitea, pod-template-hash: l79d7ggvxm}
    annotations: {deployment.kubernetes.io/revision: '2'}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: gitea, uid: aa2c2b46-5ac0-5fe9-a158-01f72e9f045c, controller: true}
    generation: 1
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: gitea, pod-template-hash: l79d7ggvxm}
    template:
      metadata:
        labels: {app.kubernetes.io/name: gitea, pod-template-hash: l79d7ggvxm}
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
    name: gitea-l79d7ggvxm-m59xq
    namespace: forge
    uid: 8d5ea250-d31a-5baf-ad40-d75aa70ec590
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app.kubernetes.io/name: gitea, pod-template-hash: l79d7ggvxm}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: gitea-l79d7ggvxm, uid: ee4f5a30-830c-58ce-bf08-8fc73db400bb, controller: true}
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
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [gitea]'}
    containerStatuses:
    - name: gitea
      image: registry.example/gitea:1.24.6-rootless
      ready: false
      started: false
      restartCount: 24
      state:
        waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}
      lastState:
        terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:19Z', finishedAt: '2030-03-10T11:58:30Z'}
    podIP: 10.244.0.13
- apiVersion: v1
  kind: Event
  metadata: {name: gitea-l79d7ggvxm-m59xq.713bd2dfdf920a4f, namespace: forge, uid: af793a83-09f4-5f4d-b8bd-416bcfd46ee8, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container gitea in pod gitea-l79d7ggvxm-m59xq_forge(8d5ea250-d31a-5baf-ad40-d75aa70ec590)
  count: 400
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: gitea-l79d7ggvxm-m59xq, uid: 8d5ea250-d31a-5baf-ad40-d75aa70ec590, namespace: forge, fieldPath: 'spec.containers{gitea}'}
- apiVersion: v1
  kind: Service
  metadata: {name: gitea-http, namespace: forge, uid: c763874d-3700-58cd-9dcd-90e05a8dde57, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.14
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
  - addresses: [10.244.0.13]
    nodeName: w1
    conditions: {ready: false}
    targetRef: {kind: Pod, namespace: forge, name: gitea-l79d7ggvxm-m59xq}
==== START logs for container gitea of pod forge/gitea-l79d7ggvxm-m59xq ====
2030/03/10 11:58:29 cmd/web.go:242:runWeb() [I] Starting Gitea on PID: 7
2030/03/10 11:58:29 cmd/web.go:117:showWebStartupMessage() [I] Prepare to run web server
2030/03/10 11:58:29 ...les/queue/manager.go:108:]() [E] Failed to create queue "mail": unable to lock level db at /data/queues/common: resource temporarily unavailable
2030/03/10 11:58:29 ...ces/mailer/mailer.go:424:NewContext() [F] Unable to create mail queue
==== END logs for container gitea of pod forge/gitea-l79d7ggvxm-m59xq ====
