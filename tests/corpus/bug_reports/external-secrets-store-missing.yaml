# The ExternalSecret refers to a ClusterSecretStore that does not exist.
# Rebuilt from https://github.com/external-secrets/external-secrets/issues/1007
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
- apiVersion: external-secrets.io/v1beta1
  kind: ExternalSecret
  metadata: {name: vault-example, namespace: httpbin, uid: u12, creationTimestamp: '2030-03-10T10:00:00Z'}
  spec:
    refreshInterval: 1m
    secretStoreRef: {name: vault-backend-apps, kind: ClusterSecretStore}
    target: {name: test-secret, creationPolicy: Owner}
    data:
    - secretKey: foobar
      remoteRef: {key: apps/teste}
  status:
    conditions:
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: SecretSyncedError, message: could not get store reference}
- apiVersion: v1
  kind: Event
  metadata: {name: vault-example.12, namespace: httpbin, uid: u13, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: InvalidStoreRef
  message: could not get ClusterSecretStore "vault-backend-apps", ClusterSecretStore.external-secrets.io "vault-backend-apps" not found
  count: 40
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: external-secrets.io/v1beta1, kind: ExternalSecret, name: vault-example, uid: u12, namespace: httpbin}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: httpbin
    namespace: httpbin
    uid: u14
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: httpbin}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: httpbin}
    template:
      metadata:
        labels: {app: httpbin}
      spec:
        containers:
        - name: httpbin
          image: httpbin:1
          ports:
          - {containerPort: 80}
          envFrom:
          - secretRef: {name: test-secret}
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
    name: httpbin-6d5f8b7c9
    namespace: httpbin
    uid: u15
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: httpbin}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: httpbin, uid: u14, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: httpbin}
    template:
      metadata:
        labels: {app: httpbin}
      spec:
        containers:
        - name: httpbin
          image: httpbin:1
          ports:
          - {containerPort: 80}
          envFrom:
          - secretRef: {name: test-secret}
  status: {replicas: 1, readyReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: httpbin-6d5f8b7c9-x7k2p
    namespace: httpbin
    uid: u16
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: httpbin}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: httpbin-6d5f8b7c9, uid: u15, controller: true}
  spec:
    containers:
    - name: httpbin
      image: httpbin:1
      ports:
      - {containerPort: 80}
      envFrom:
      - secretRef: {name: test-secret}
    nodeName: w1
  status:
    phase: Pending
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [httpbin]'}
    containerStatuses:
    - name: httpbin
      image: httpbin:1
      ready: false
      started: false
      restartCount: 0
      state:
        waiting: {reason: CreateContainerConfigError, message: secret "test-secret" not found}
    podIP: 10.244.0.15
- apiVersion: v1
  kind: Event
  metadata: {name: httpbin-6d5f8b7c9-x7k2p.16, namespace: httpbin, uid: u17, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: Failed
  message: 'Error: secret "test-secret" not found'
  count: 40
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: httpbin-6d5f8b7c9-x7k2p, uid: u16, namespace: httpbin, fieldPath: 'spec.containers{httpbin}'}
- apiVersion: v1
  kind: Service
  metadata: {name: httpbin, namespace: httpbin, uid: u18, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.17
    selector: {app: httpbin}
    ports:
    - {name: main, port: 80, targetPort: 80, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: httpbin-9lmkl
    namespace: httpbin
    uid: u19
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: httpbin}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: httpbin, uid: u18, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 80}
  endpoints:
  - addresses: [10.244.0.15]
    nodeName: w1
    conditions: {ready: false}
    targetRef: {kind: Pod, namespace: httpbin, name: httpbin-6d5f8b7c9-x7k2p}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: external-secrets
    namespace: external-secrets
    uid: u20
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: external-secrets}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: external-secrets}
    template:
      metadata:
        labels: {app: external-secrets}
      spec:
        containers:
        - {name: external-secrets, image: 'external-secrets:v0.5.1'}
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
    name: external-secrets-6d5f8b7c9
    namespace: external-secrets
    uid: u21
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: external-secrets}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: external-secrets, uid: u20, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: external-secrets}
    template:
      metadata:
        labels: {app: external-secrets}
      spec:
        containers:
        - {name: external-secrets, image: 'external-secrets:v0.5.1'}
  status: {replicas: 1, readyReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: external-secrets-6d5f8b7c9-x7k2p
    namespace: external-secrets
    uid: u22
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: external-secrets}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: external-secrets-6d5f8b7c9, uid: u21, controller: true}
  spec:
    containers:
    - {name: external-secrets, image: 'external-secrets:v0.5.1'}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: external-secrets
      image: external-secrets:v0.5.1
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.21
==== START logs for container external-secrets of pod external-secrets/external-secrets-6d5f8b7c9-x7k2p ====
{"level": "error", "ts": "2030-03-10T11:52:50Z", "logger": "controllers.ExternalSecret", "msg": "could not get store reference", "ExternalSecret": "httpbin/vault-example", "error": "could not get ClusterSecretStore \"vault-backend-apps\", ClusterSecretStore.external-secrets.io \"vault-backend-apps\" not found"}
{"level": "error", "ts": "2030-03-10T11:53:50Z", "logger": "controllers.ExternalSecret", "msg": "could not get store reference", "ExternalSecret": "httpbin/vault-example", "error": "could not get ClusterSecretStore \"vault-backend-apps\", ClusterSecretStore.external-secrets.io \"vault-backend-apps\" not found"}
{"level": "error", "ts": "2030-03-10T11:54:50Z", "logger": "controllers.ExternalSecret", "msg": "could not get store reference", "ExternalSecret": "httpbin/vault-example", "error": "could not get ClusterSecretStore \"vault-backend-apps\", ClusterSecretStore.external-secrets.io \"vault-backend-apps\" not found"}
{"level": "error", "ts": "2030-03-10T11:55:50Z", "logger": "controllers.ExternalSecret", "msg": "could not get store reference", "ExternalSecret": "httpbin/vault-example", "error": "could not get ClusterSecretStore \"vault-backend-apps\", ClusterSecretStore.external-secrets.io \"vault-backend-apps\" not found"}
{"level": "error", "ts": "2030-03-10T11:56:50Z", "logger": "controllers.ExternalSecret", "msg": "could not get store reference", "ExternalSecret": "httpbin/vault-example", "error": "could not get ClusterSecretStore \"vault-backend-apps\", ClusterSecretStore.external-secrets.io \"vault-backend-apps\" not found"}
{"level": "error", "ts": "2030-03-10T11:57:50Z", "logger": "controllers.ExternalSecret", "msg": "could not get store reference", "ExternalSecret": "httpbin/vault-example", "error": "could not get ClusterSecretStore \"vault-backend-apps\", ClusterSecretStore.external-secrets.io \"vault-backend-apps\" not found"}
{"level": "error", "ts": "2030-03-10T11:58:50Z", "logger": "controllers.ExternalSecret", "msg": "could not get store reference", "ExternalSecret": "httpbin/vault-example", "error": "could not get ClusterSecretStore \"vault-backend-apps\", ClusterSecretStore.external-secrets.io \"vault-backend-apps\" not found"}
{"level": "error", "ts": "2030-03-10T11:59:50Z", "logger": "controllers.ExternalSecret", "msg": "could not get store reference", "ExternalSecret": "httpbin/vault-example", "error": "could not get ClusterSecretStore \"vault-backend-apps\", ClusterSecretStore.external-secrets.io \"vault-backend-apps\" not found"}
==== END logs for container external-secrets of pod external-secrets/external-secrets-6d5f8b7c9-x7k2p ====
