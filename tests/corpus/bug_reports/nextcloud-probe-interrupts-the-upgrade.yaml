# The liveness probe kills the container while it copies the new version.
# Rebuilt from https://github.com/nextcloud/helm/issues/493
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
    name: nextcloud
    namespace: cloud
    uid: u12
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: nextcloud}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: nextcloud}
    template:
      metadata:
        labels: {app: nextcloud}
      spec:
        containers:
        - name: nextcloud
          image: nextcloud:27.1.4-apache
          ports:
          - {containerPort: 80}
          livenessProbe:
            httpGet: {path: /status.php, port: 80}
            periodSeconds: 10
            failureThreshold: 3
            initialDelaySeconds: 10
          readinessProbe:
            httpGet: {path: /status.php, port: 80}
            periodSeconds: 10
            failureThreshold: 3
            initialDelaySeconds: 10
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
    name: nextcloud-6d5f8b7c9
    namespace: cloud
    uid: u13
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: nextcloud}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: nextcloud, uid: u12, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: nextcloud}
    template:
      metadata:
        labels: {app: nextcloud}
      spec:
        containers:
        - name: nextcloud
          image: nextcloud:27.1.4-apache
          ports:
          - {containerPort: 80}
          livenessProbe:
            httpGet: {path: /status.php, port: 80}
            periodSeconds: 10
            failureThreshold: 3
            initialDelaySeconds: 10
          readinessProbe:
            httpGet: {path: /status.php, port: 80}
            periodSeconds: 10
            failureThreshold: 3
            initialDelaySeconds: 10
  status: {replicas: 1, readyReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: nextcloud-6d5f8b7c9-x7k2p
    namespace: cloud
    uid: u14
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: nextcloud}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: nextcloud-6d5f8b7c9, uid: u13, controller: true}
  spec:
    containers:
    - name: nextcloud
      image: nextcloud:27.1.4-apache
      ports:
      - {containerPort: 80}
      livenessProbe:
        httpGet: {path: /status.php, port: 80}
        periodSeconds: 10
        failureThreshold: 3
        initialDelaySeconds: 10
      readinessProbe:
        httpGet: {path: /status.php, port: 80}
        periodSeconds: 10
        failureThreshold: 3
        initialDelaySeconds: 10
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [nextcloud]'}
    containerStatuses:
    - name: nextcloud
      image: nextcloud:27.1.4-apache
      ready: false
      started: false
      restartCount: 24
      state:
        waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}
      lastState:
        terminated: {exitCode: 137, reason: Error, startedAt: '2030-03-10T11:57:20Z', finishedAt: '2030-03-10T11:58:30Z'}
    podIP: 10.244.0.13
- apiVersion: v1
  kind: Event
  metadata: {name: nextcloud-6d5f8b7c9-x7k2p.14, namespace: cloud, uid: u15, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container nextcloud in pod nextcloud-6d5f8b7c9-x7k2p_cloud(u14)
  count: 400
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: nextcloud-6d5f8b7c9-x7k2p, uid: u14, namespace: cloud, fieldPath: 'spec.containers{nextcloud}'}
- apiVersion: v1
  kind: Service
  metadata: {name: nextcloud, namespace: cloud, uid: u16, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.15
    selector: {app: nextcloud}
    ports:
    - {name: main, port: 80, targetPort: 80, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: nextcloud-9lmkl
    namespace: cloud
    uid: u17
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: nextcloud}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: nextcloud, uid: u16, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 80}
  endpoints:
  - addresses: [10.244.0.13]
    nodeName: w1
    conditions: {ready: false}
    targetRef: {kind: Pod, namespace: cloud, name: nextcloud-6d5f8b7c9-x7k2p}
- apiVersion: v1
  kind: Event
  metadata: {name: nextcloud-6d5f8b7c9-x7k2p.17, namespace: cloud, uid: u18, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: Unhealthy
  message: 'Liveness probe failed: Get "http://10.244.0.13:80/status.php": dial tcp 10.244.0.13:80: connect: connection refused'
  count: 40
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: nextcloud-6d5f8b7c9-x7k2p, uid: u14, namespace: cloud, fieldPath: 'spec.containers{nextcloud}'}
- apiVersion: v1
  kind: Event
  metadata: {name: nextcloud-6d5f8b7c9-x7k2p.18, namespace: cloud, uid: u19, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: Unhealthy
  message: 'Readiness probe failed: Get "http://10.244.0.13:80/status.php": dial tcp 10.244.0.13:80: connect: connection refused'
  count: 40
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: nextcloud-6d5f8b7c9-x7k2p, uid: u14, namespace: cloud, fieldPath: 'spec.containers{nextcloud}'}
- apiVersion: v1
  kind: Event
  metadata: {name: nextcloud-6d5f8b7c9-x7k2p.19, namespace: cloud, uid: u20, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Normal
  reason: Killing
  message: Container nextcloud failed liveness probe, will be restarted
  count: 24
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: nextcloud-6d5f8b7c9-x7k2p, uid: u14, namespace: cloud, fieldPath: 'spec.containers{nextcloud}'}
==== START logs for container nextcloud of pod cloud/nextcloud-6d5f8b7c9-x7k2p ====
Configuring Redis as session handler
Initializing nextcloud 27.1.4.1 ...
Upgrading nextcloud from 27.1.3.2 ...
==== END logs for container nextcloud of pod cloud/nextcloud-6d5f8b7c9-x7k2p ====
