# The kubelet does not serve the path that this version of metrics-server requests.
# Rebuilt from https://github.com/kubernetes-sigs/metrics-server/issues/1055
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
    name: metrics-server
    namespace: kube-system
    uid: u12
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: metrics-server}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: metrics-server}
    template:
      metadata:
        labels: {app: metrics-server}
      spec:
        containers:
        - name: metrics-server
          image: metrics-server:v0.6.1
          ports:
          - {containerPort: 4443}
          readinessProbe:
            httpGet: {path: /readyz, port: 4443}
            periodSeconds: 10
            failureThreshold: 3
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
    name: metrics-server-6d5f8b7c9
    namespace: kube-system
    uid: u13
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: metrics-server}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: metrics-server, uid: u12, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: metrics-server}
    template:
      metadata:
        labels: {app: metrics-server}
      spec:
        containers:
        - name: metrics-server
          image: metrics-server:v0.6.1
          ports:
          - {containerPort: 4443}
          readinessProbe:
            httpGet: {path: /readyz, port: 4443}
            periodSeconds: 10
            failureThreshold: 3
  status: {replicas: 1, readyReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: metrics-server-6d5f8b7c9-x7k2p
    namespace: kube-system
    uid: u14
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: metrics-server}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: metrics-server-6d5f8b7c9, uid: u13, controller: true}
  spec:
    containers:
    - name: metrics-server
      image: metrics-server:v0.6.1
      ports:
      - {containerPort: 4443}
      readinessProbe:
        httpGet: {path: /readyz, port: 4443}
        periodSeconds: 10
        failureThreshold: 3
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [metrics-server]'}
    containerStatuses:
    - name: metrics-server
      image: metrics-server:v0.6.1
      ready: false
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-03-10T10:00:00Z'}
    podIP: 10.244.0.13
- apiVersion: v1
  kind: Service
  metadata: {name: metrics-server, namespace: kube-system, uid: u15, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.14
    selector: {app: metrics-server}
    ports:
    - {name: main, port: 443, targetPort: 4443, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: metrics-server-9lmkl
    namespace: kube-system
    uid: u16
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: metrics-server}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: metrics-server, uid: u15, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 4443}
  endpoints:
  - addresses: [10.244.0.13]
    nodeName: w1
    conditions: {ready: false}
    targetRef: {kind: Pod, namespace: kube-system, name: metrics-server-6d5f8b7c9-x7k2p}
- apiVersion: v1
  kind: Event
  metadata: {name: metrics-server-6d5f8b7c9-x7k2p.16, namespace: kube-system, uid: u17, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: Unhealthy
  message: 'Readiness probe failed: HTTP probe failed with statuscode: 500'
  count: 700
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: metrics-server-6d5f8b7c9-x7k2p, uid: u14, namespace: kube-system, fieldPath: 'spec.containers{metrics-server}'}
- apiVersion: apiregistration.k8s.io/v1
  kind: APIService
  metadata: {name: v1beta1.metrics.k8s.io, uid: u18, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    group: metrics.k8s.io
    version: v1beta1
    service: {namespace: kube-system, name: metrics-server, port: 443}
  status:
    conditions:
    - {type: Available, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: MissingEndpoints, message: endpoints for service/metrics-server in "kube-system" have no addresses with port
        name "main"}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: wiki
    namespace: apps
    uid: u19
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
          resources:
            requests: {cpu: 100m}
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
    name: wiki-6d5f8b7c9
    namespace: apps
    uid: u20
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: wiki}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: wiki, uid: u19, controller: true}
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
          resources:
            requests: {cpu: 100m}
  status: {replicas: 1, readyReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: wiki-6d5f8b7c9-x7k2p
    namespace: apps
    uid: u21
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: wiki}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: wiki-6d5f8b7c9, uid: u20, controller: true}
  spec:
    containers:
    - name: wiki
      image: wiki:2
      resources:
        requests: {cpu: 100m}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: wiki
      image: wiki:2
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.20
- apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  metadata: {name: wiki, namespace: apps, uid: u22, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: wiki}
    minReplicas: 1
    maxReplicas: 3
    metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: 80}
  status:
    currentReplicas: 1
    desiredReplicas: 1
    conditions:
    - {type: AbleToScale, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: SucceededGetScale}
    - {type: ScalingActive, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: FailedGetResourceMetric, message: 'the HPA was unable to compute the replica count: failed to get cpu utilization:
        unable to get metrics for resource cpu: unable to fetch metrics from resource metrics API: the server is currently unable to handle the request (get pods.metrics.k8s.io)'}
- apiVersion: v1
  kind: Event
  metadata: {name: wiki.22, namespace: apps, uid: u23, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: FailedGetResourceMetric
  message: 'failed to get cpu utilization: unable to get metrics for resource cpu: unable to fetch metrics from resource metrics API: the server is currently unable to handle the request (get pods.metrics.k8s.io)'
  count: 40
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, name: wiki, uid: u22, namespace: apps}
==== START logs for container metrics-server of pod kube-system/metrics-server-6d5f8b7c9-x7k2p ====
E0310 11:52:50.242985       1 scraper.go:140] "Failed to scrape node" err="request failed, status: \"404 Not Found\"" node="w1"
I0310 11:52:50.242985       1 server.go:187] "Failed probe" probe="metric-storage-ready" err="no metrics to serve"
E0310 11:53:50.242985       1 scraper.go:140] "Failed to scrape node" err="request failed, status: \"404 Not Found\"" node="w1"
I0310 11:53:50.242985       1 server.go:187] "Failed probe" probe="metric-storage-ready" err="no metrics to serve"
E0310 11:54:50.242985       1 scraper.go:140] "Failed to scrape node" err="request failed, status: \"404 Not Found\"" node="w1"
I0310 11:54:50.242985       1 server.go:187] "Failed probe" probe="metric-storage-ready" err="no metrics to serve"
E0310 11:55:50.242985       1 scraper.go:140] "Failed to scrape node" err="request failed, status: \"404 Not Found\"" node="w1"
I0310 11:55:50.242985       1 server.go:187] "Failed probe" probe="metric-storage-ready" err="no metrics to serve"
E0310 11:56:50.242985       1 scraper.go:140] "Failed to scrape node" err="request failed, status: \"404 Not Found\"" node="w1"
I0310 11:56:50.242985       1 server.go:187] "Failed probe" probe="metric-storage-ready" err="no metrics to serve"
E0310 11:57:50.242985       1 scraper.go:140] "Failed to scrape node" err="request failed, status: \"404 Not Found\"" node="w1"
I0310 11:57:50.242985       1 server.go:187] "Failed probe" probe="metric-storage-ready" err="no metrics to serve"
E0310 11:58:50.242985       1 scraper.go:140] "Failed to scrape node" err="request failed, status: \"404 Not Found\"" node="w1"
I0310 11:58:50.242985       1 server.go:187] "Failed probe" probe="metric-storage-ready" err="no metrics to serve"
E0310 11:59:50.242985       1 scraper.go:140] "Failed to scrape node" err="request failed, status: \"404 Not Found\"" node="w1"
I0310 11:59:50.242985       1 server.go:187] "Failed probe" probe="metric-storage-ready" err="no metrics to serve"
==== END logs for container metrics-server of pod kube-system/metrics-server-6d5f8b7c9-x7k2p ====
