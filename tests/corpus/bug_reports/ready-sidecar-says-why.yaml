# Expected: the finding quotes the unsealer's error about the missing key.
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
- apiVersion: vault.banzaicloud.com/v1alpha1
  kind: Vault
  metadata: {name: vault, namespace: vault, uid: 46953c25-def9-5cc3-8d6a-19bd5489e668, creationTimestamp: '2030-02-08T12:00:00Z', generation: 1}
  spec: {size: 3}
  status:
    leader: vault-0
    nodes: [vault-0, vault-1, vault-2]
    conditions:
    - {type: Healthy, status: 'True'}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: vault
    namespace: vault
    uid: 54c7c6de-82ea-557a-baae-7306b76e13f5
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: vault}
    ownerReferences:
    - {apiVersion: vault.banzaicloud.com/v1alpha1, kind: Vault, name: vault, uid: 46953c25-def9-5cc3-8d6a-19bd5489e668, controller: true}
    generation: 1
  spec:
    replicas: 3
    serviceName: vault
    selector:
      matchLabels: {app.kubernetes.io/name: vault}
    template:
      metadata:
        labels: {app.kubernetes.io/name: vault}
      spec:
        containers:
        - name: vault
          image: hashicorp/vault:1.20.4
          readinessProbe:
            httpGet: {path: '/v1/sys/health?standbyok=true', port: 8200}
            periodSeconds: 10
          ports:
          - {containerPort: 8200, protocol: TCP}
        - {name: bank-vaults, image: 'registry.example/bank-vaults/bank-vaults:v1.32.0'}
  status: {observedGeneration: 1, replicas: 3, readyReplicas: 2, availableReplicas: 2, currentReplicas: 3, updatedReplicas: 3, currentRevision: vault-s79lxjd8c,
    updateRevision: vault-s79lxjd8c}
- apiVersion: v1
  kind: Pod
  metadata:
    name: vault-0
    namespace: vault
    uid: abc1f16b-524b-58fe-b146-00329c031557
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: vault, controller-revision-hash: vault-s79lxjd8c}
    ownerReferences:
    - {apiVersion: apps/v1, kind: StatefulSet, name: vault, uid: 54c7c6de-82ea-557a-baae-7306b76e13f5, controller: true}
  spec:
    containers:
    - name: vault
      image: hashicorp/vault:1.20.4
      readinessProbe:
        httpGet: {path: '/v1/sys/health?standbyok=true', port: 8200}
        periodSeconds: 10
      ports:
      - {containerPort: 8200, protocol: TCP}
    - {name: bank-vaults, image: 'registry.example/bank-vaults/bank-vaults:v1.32.0'}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: vault
      image: hashicorp/vault:1.20.4
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    - name: bank-vaults
      image: registry.example/bank-vaults/bank-vaults:v1.32.0
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.12
- apiVersion: v1
  kind: Pod
  metadata:
    name: vault-1
    namespace: vault
    uid: 0df84f33-bfcf-5f9c-a74f-075ae20a506f
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app.kubernetes.io/name: vault, controller-revision-hash: vault-s79lxjd8c}
    ownerReferences:
    - {apiVersion: apps/v1, kind: StatefulSet, name: vault, uid: 54c7c6de-82ea-557a-baae-7306b76e13f5, controller: true}
  spec:
    containers:
    - name: vault
      image: hashicorp/vault:1.20.4
      readinessProbe:
        httpGet: {path: '/v1/sys/health?standbyok=true', port: 8200}
        periodSeconds: 10
      ports:
      - {containerPort: 8200, protocol: TCP}
    - {name: bank-vaults, image: 'registry.example/bank-vaults/bank-vaults:v1.32.0'}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [vault]'}
    containerStatuses:
    - name: vault
      image: hashicorp/vault:1.20.4
      ready: false
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-03-10T10:00:00Z'}
    - name: bank-vaults
      image: registry.example/bank-vaults/bank-vaults:v1.32.0
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-03-10T10:00:00Z'}
    podIP: 10.244.0.13
- apiVersion: v1
  kind: Event
  metadata: {name: vault-1.fef1ea045c9a2732, namespace: vault, uid: 706f0616-0154-5013-9da2-9ca3541e4e07, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: Unhealthy
  message: 'Readiness probe failed: HTTP probe failed with statuscode: 503'
  count: 700
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: vault-1, uid: 0df84f33-bfcf-5f9c-a74f-075ae20a506f, namespace: vault, fieldPath: 'spec.containers{vault}'}
- apiVersion: v1
  kind: Pod
  metadata:
    name: vault-2
    namespace: vault
    uid: 1b3f5d1f-b38c-59eb-8b75-693487375440
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: vault, controller-revision-hash: vault-s79lxjd8c}
    ownerReferences:
    - {apiVersion: apps/v1, kind: StatefulSet, name: vault, uid: 54c7c6de-82ea-557a-baae-7306b76e13f5, controller: true}
  spec:
    containers:
    - name: vault
      image: hashicorp/vault:1.20.4
      readinessProbe:
        httpGet: {path: '/v1/sys/health?standbyok=true', port: 8200}
        periodSeconds: 10
      ports:
      - {containerPort: 8200, protocol: TCP}
    - {name: bank-vaults, image: 'registry.example/bank-vaults/bank-vaults:v1.32.0'}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: vault
      image: hashicorp/vault:1.20.4
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    - name: bank-vaults
      image: registry.example/bank-vaults/bank-vaults:v1.32.0
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.14
- apiVersion: v1
  kind: Service
  metadata: {name: vault, namespace: vault, uid: c5426aa0-bcf3-548f-bb08-4bbcc89f0495, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.15
    selector: {app.kubernetes.io/name: vault}
    ports:
    - {name: main, port: 8200, targetPort: 8200, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: vault-s79lx
    namespace: vault
    uid: d5edf24a-ebe7-5745-8e76-f29262c931bd
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: vault}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: vault, uid: c5426aa0-bcf3-548f-bb08-4bbcc89f0495, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 8200}
  endpoints:
  - addresses: [10.244.0.12]
    nodeName: w1
    conditions: {ready: true}
    targetRef: {kind: Pod, namespace: vault, name: vault-0}
  - addresses: [10.244.0.13]
    nodeName: w1
    conditions: {ready: false}
    targetRef: {kind: Pod, namespace: vault, name: vault-1}
  - addresses: [10.244.0.14]
    nodeName: w1
    conditions: {ready: true}
    targetRef: {kind: Pod, namespace: vault, name: vault-2}
==== START logs for container vault of pod vault/vault-1 ====
==> Vault server started! Log data will stream in below:
2030-03-10T10:00:00.000Z [INFO]  core: Initializing version history cache for core
==== END logs for container vault of pod vault/vault-1 ====
==== START logs for container bank-vaults of pod vault/vault-1 ====
2030/03/10 11:57:30 INFO vault is sealed, unsealing
2030/03/10 11:57:30 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:57:35 INFO vault is sealed, unsealing
2030/03/10 11:57:35 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:57:40 INFO vault is sealed, unsealing
2030/03/10 11:57:40 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:57:45 INFO vault is sealed, unsealing
2030/03/10 11:57:45 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:57:50 INFO vault is sealed, unsealing
2030/03/10 11:57:50 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:57:55 INFO vault is sealed, unsealing
2030/03/10 11:57:55 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:58:00 INFO vault is sealed, unsealing
2030/03/10 11:58:00 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:58:05 INFO vault is sealed, unsealing
2030/03/10 11:58:05 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:58:10 INFO vault is sealed, unsealing
2030/03/10 11:58:10 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:58:15 INFO vault is sealed, unsealing
2030/03/10 11:58:15 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:58:20 INFO vault is sealed, unsealing
2030/03/10 11:58:20 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:58:25 INFO vault is sealed, unsealing
2030/03/10 11:58:25 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:58:30 INFO vault is sealed, unsealing
2030/03/10 11:58:30 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:58:35 INFO vault is sealed, unsealing
2030/03/10 11:58:35 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:58:40 INFO vault is sealed, unsealing
2030/03/10 11:58:40 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:58:45 INFO vault is sealed, unsealing
2030/03/10 11:58:45 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:58:50 INFO vault is sealed, unsealing
2030/03/10 11:58:50 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:58:55 INFO vault is sealed, unsealing
2030/03/10 11:58:55 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:59:00 INFO vault is sealed, unsealing
2030/03/10 11:59:00 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:59:05 INFO vault is sealed, unsealing
2030/03/10 11:59:05 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:59:10 INFO vault is sealed, unsealing
2030/03/10 11:59:10 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:59:15 INFO vault is sealed, unsealing
2030/03/10 11:59:15 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:59:20 INFO vault is sealed, unsealing
2030/03/10 11:59:20 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:59:25 INFO vault is sealed, unsealing
2030/03/10 11:59:25 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:59:30 INFO vault is sealed, unsealing
2030/03/10 11:59:30 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:59:35 INFO vault is sealed, unsealing
2030/03/10 11:59:35 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:59:40 INFO vault is sealed, unsealing
2030/03/10 11:59:40 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:59:45 INFO vault is sealed, unsealing
2030/03/10 11:59:45 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:59:50 INFO vault is sealed, unsealing
2030/03/10 11:59:50 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
2030/03/10 11:59:55 INFO vault is sealed, unsealing
2030/03/10 11:59:55 ERROR error unsealing vault: unable to get key 'vault-unseal-5': key 'vault-unseal-5' is not present in secret: bank-vaults
==== END logs for container bank-vaults of pod vault/vault-1 ====
