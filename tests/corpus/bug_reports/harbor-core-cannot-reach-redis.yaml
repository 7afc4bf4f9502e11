# The core cannot read from an external Redis, and the job service needs the core.
# Rebuilt from https://github.com/goharbor/harbor/issues/20823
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
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: harbor-core
    namespace: harbor
    uid: u12
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: harbor-core}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: harbor-core}
    template:
      metadata:
        labels: {app: harbor-core}
      spec:
        containers:
        - name: core
          image: harbor-core:v2.11.0
          ports:
          - {containerPort: 8080}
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
    name: harbor-core-6d5f8b7c9
    namespace: harbor
    uid: u13
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: harbor-core}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: harbor-core, uid: u12, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: harbor-core}
    template:
      metadata:
        labels: {app: harbor-core}
      spec:
        containers:
        - name: core
          image: harbor-core:v2.11.0
          ports:
          - {containerPort: 8080}
  status: {replicas: 1, readyReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: harbor-core-6d5f8b7c9-x7k2p
    namespace: harbor
    uid: u14
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: harbor-core}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: harbor-core-6d5f8b7c9, uid: u13, controller: true}
  spec:
    containers:
    - name: core
      image: harbor-core:v2.11.0
      ports:
      - {containerPort: 8080}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [core]'}
    containerStatuses:
    - name: core
      image: harbor-core:v2.11.0
      ready: false
      started: false
      restartCount: 24
      state:
        waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}
      lastState:
        terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:57:25Z', finishedAt: '2030-03-10T11:58:30Z'}
    podIP: 10.244.0.13
- apiVersion: v1
  kind: Event
  metadata: {name: harbor-core-6d5f8b7c9-x7k2p.14, namespace: harbor, uid: u15, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container core in pod harbor-core-6d5f8b7c9-x7k2p_harbor(u14)
  count: 400
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: harbor-core-6d5f8b7c9-x7k2p, uid: u14, namespace: harbor, fieldPath: 'spec.containers{core}'}
- apiVersion: v1
  kind: Service
  metadata: {name: harbor-core, namespace: harbor, uid: u16, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.15
    selector: {app: harbor-core}
    ports:
    - {name: main, port: 80, targetPort: 8080, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: harbor-core-9lmkl
    namespace: harbor
    uid: u17
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: harbor-core}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: harbor-core, uid: u16, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 8080}
  endpoints:
  - addresses: [10.244.0.13]
    nodeName: w1
    conditions: {ready: false}
    targetRef: {kind: Pod, namespace: harbor, name: harbor-core-6d5f8b7c9-x7k2p}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: harbor-jobservice
    namespace: harbor
    uid: u18
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: harbor-jobservice}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: harbor-jobservice}
    template:
      metadata:
        labels: {app: harbor-jobservice}
      spec:
        containers:
        - name: jobservice
          image: harbor-jobservice:v2.11.0
          ports:
          - {containerPort: 8080}
          envFrom:
          - configMapRef: {name: harbor-jobservice-env}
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
    name: harbor-jobservice-6d5f8b7c9
    namespace: harbor
    uid: u19
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: harbor-jobservice}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: harbor-jobservice, uid: u18, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: harbor-jobservice}
    template:
      metadata:
        labels: {app: harbor-jobservice}
      spec:
        containers:
        - name: jobservice
          image: harbor-jobservice:v2.11.0
          ports:
          - {containerPort: 8080}
          envFrom:
          - configMapRef: {name: harbor-jobservice-env}
  status: {replicas: 1, readyReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: harbor-jobservice-6d5f8b7c9-x7k2p
    namespace: harbor
    uid: u20
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: harbor-jobservice}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: harbor-jobservice-6d5f8b7c9, uid: u19, controller: true}
  spec:
    containers:
    - name: jobservice
      image: harbor-jobservice:v2.11.0
      ports:
      - {containerPort: 8080}
      envFrom:
      - configMapRef: {name: harbor-jobservice-env}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [jobservice]'}
    containerStatuses:
    - name: jobservice
      image: harbor-jobservice:v2.11.0
      ready: false
      started: false
      restartCount: 24
      state:
        waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}
      lastState:
        terminated: {exitCode: 2, reason: Error, startedAt: '2030-03-10T11:58:28Z', finishedAt: '2030-03-10T11:58:30Z'}
    podIP: 10.244.0.19
- apiVersion: v1
  kind: Event
  metadata: {name: harbor-jobservice-6d5f8b7c9-x7k2p.20, namespace: harbor, uid: u21, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container jobservice in pod harbor-jobservice-6d5f8b7c9-x7k2p_harbor(u20)
  count: 400
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: harbor-jobservice-6d5f8b7c9-x7k2p, uid: u20, namespace: harbor, fieldPath: 'spec.containers{jobservice}'}
- apiVersion: v1
  kind: Service
  metadata: {name: harbor-jobservice, namespace: harbor, uid: u22, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.21
    selector: {app: harbor-jobservice}
    ports:
    - {name: main, port: 80, targetPort: 8080, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: harbor-jobservice-9lmkl
    namespace: harbor
    uid: u23
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: harbor-jobservice}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: harbor-jobservice, uid: u22, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 8080}
  endpoints:
  - addresses: [10.244.0.19]
    nodeName: w1
    conditions: {ready: false}
    targetRef: {kind: Pod, namespace: harbor, name: harbor-jobservice-6d5f8b7c9-x7k2p}
==== START logs for container core of pod harbor/harbor-core-6d5f8b7c9-x7k2p ====
2030-03-10T11:57:26Z [INFO] [/core/main.go:148]: initializing cache ...
2030-03-10T11:57:41Z [ERROR] [/lib/cache/cache.go:124]: failed to ping redis://redis.example.org:6379/0?idle_timeout_seconds=30, retry after 10s : read tcp 10.244.0.13:46178->192.0.2.198:6379: i/o timeout
2030-03-10T11:58:29Z [FATAL] [/core/main.go:156]: failed to initialize cache: retry timeout: read tcp 10.244.0.13:46178->192.0.2.198:6379: i/o timeout
==== END logs for container core of pod harbor/harbor-core-6d5f8b7c9-x7k2p ====
==== START logs for container jobservice of pod harbor/harbor-jobservice-6d5f8b7c9-x7k2p ====
2030-03-10T11:58:29Z [INFO] [/pkg/config/rest/rest.go:47]: get configuration from url: http://harbor-core:80/api/v2.0/internalconfig
2030-03-10T11:58:29Z [ERROR] [/pkg/config/rest/rest.go:50]: Failed on load rest config err:http error: code 503, message no healthy upstream, url:http://harbor-core:80/api/v2.0/internalconfig
panic: failed to load configuration, error: failed to load rest config

goroutine 1 [running]:
main.main()
	/harbor/src/jobservice/main.go:46 +0x3ae
==== END logs for container jobservice of pod harbor/harbor-jobservice-6d5f8b7c9-x7k2p ====
