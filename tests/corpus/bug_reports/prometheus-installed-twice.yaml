# A second monitoring stack cannot lock its database or bind its host port.
# Rebuilt from https://github.com/NascentCore/3k/issues/181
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
  kind: StatefulSet
  metadata:
    name: prometheus
    namespace: gpumon
    uid: u12
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: prometheus}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: prometheus}
    template:
      metadata:
        labels: {app: prometheus}
      spec:
        containers:
        - name: prometheus
          image: prometheus:v2.47.1
          ports:
          - {containerPort: 9090}
        - {name: config-reloader, image: 'prometheus-config-reloader:v0.68.0'}
  status: {replicas: 1, updatedReplicas: 1, readyReplicas: 0, availableReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: prometheus-0
    namespace: gpumon
    uid: u13
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: prometheus}
    ownerReferences:
    - {apiVersion: apps/v1, kind: StatefulSet, name: prometheus, uid: u12, controller: true}
  spec:
    containers:
    - name: prometheus
      image: prometheus:v2.47.1
      ports:
      - {containerPort: 9090}
    - {name: config-reloader, image: 'prometheus-config-reloader:v0.68.0'}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [prometheus]'}
    containerStatuses:
    - name: prometheus
      image: prometheus:v2.47.1
      ready: false
      started: false
      restartCount: 24
      state:
        waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}
      lastState:
        terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:28Z', finishedAt: '2030-03-10T11:58:30Z'}
    - name: config-reloader
      image: prometheus-config-reloader:v0.68.0
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-03-10T10:00:00Z'}
    podIP: 10.244.0.12
- apiVersion: v1
  kind: Event
  metadata: {name: prometheus-0.13, namespace: gpumon, uid: u14, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container prometheus in pod prometheus-0_gpumon(u13)
  count: 400
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: prometheus-0, uid: u13, namespace: gpumon, fieldPath: 'spec.containers{prometheus}'}
- apiVersion: v1
  kind: Service
  metadata: {name: prometheus, namespace: gpumon, uid: u15, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.14
    selector: {app: prometheus}
    ports:
    - {name: main, port: 9090, targetPort: 9090, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: prometheus-9lmkl
    namespace: gpumon
    uid: u16
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: prometheus}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: prometheus, uid: u15, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 9090}
  endpoints:
  - addresses: [10.244.0.12]
    nodeName: w1
    conditions: {ready: false}
    targetRef: {kind: Pod, namespace: gpumon, name: prometheus-0}
- apiVersion: apps/v1
  kind: DaemonSet
  metadata:
    name: node-exporter
    namespace: gpumon
    uid: u17
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: node-exporter}
  spec:
    selector:
      matchLabels: {app: node-exporter}
    template:
      metadata:
        labels: {app: node-exporter}
      spec:
        containers:
        - name: node-exporter
          image: node-exporter:v1.6.1
          ports:
          - {containerPort: 9100}
        hostNetwork: true
  status: {desiredNumberScheduled: 1, currentNumberScheduled: 1, updatedNumberScheduled: 1, numberReady: 0, numberAvailable: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: node-exporter-x7k2p
    namespace: gpumon
    uid: u18
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: node-exporter}
    ownerReferences:
    - {apiVersion: apps/v1, kind: DaemonSet, name: node-exporter, uid: u17, controller: true}
  spec:
    containers:
    - name: node-exporter
      image: node-exporter:v1.6.1
      ports:
      - {containerPort: 9100}
    hostNetwork: true
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [node-exporter]'}
    containerStatuses:
    - name: node-exporter
      image: node-exporter:v1.6.1
      ready: false
      started: false
      restartCount: 24
      state:
        waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}
      lastState:
        terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:28Z', finishedAt: '2030-03-10T11:58:30Z'}
    podIP: 10.244.0.17
- apiVersion: v1
  kind: Event
  metadata: {name: node-exporter-x7k2p.18, namespace: gpumon, uid: u19, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container node-exporter in pod node-exporter-x7k2p_gpumon(u18)
  count: 400
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: node-exporter-x7k2p, uid: u18, namespace: gpumon, fieldPath: 'spec.containers{node-exporter}'}
- apiVersion: v1
  kind: Service
  metadata: {name: node-exporter, namespace: gpumon, uid: u20, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.19
    selector: {app: node-exporter}
    ports:
    - {name: main, port: 9100, targetPort: 9100, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: node-exporter-9lmkl
    namespace: gpumon
    uid: u21
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: node-exporter}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: node-exporter, uid: u20, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 9100}
  endpoints:
  - addresses: [10.244.0.17]
    nodeName: w1
    conditions: {ready: false}
    targetRef: {kind: Pod, namespace: gpumon, name: node-exporter-x7k2p}
==== START logs for container prometheus of pod gpumon/prometheus-0 ====
ts=2030-03-10T11:58:29.401Z caller=main.go:583 level=info msg="Starting Prometheus Server" mode=server version="(version=2.47.1)"
ts=2030-03-10T11:58:29.510Z caller=main.go:1024 level=info msg="Starting TSDB ..."
ts=2030-03-10T11:58:29.520Z caller=main.go:883 level=info msg="Stopping scrape discovery manager..."
ts=2030-03-10T11:58:29.521Z caller=notifier.go:603 level=info component=notifier msg="Stopping notification manager..."
ts=2030-03-10T11:58:29.529Z caller=main.go:1164 level=error err="opening storage failed: lock DB directory: resource temporarily unavailable"
==== END logs for container prometheus of pod gpumon/prometheus-0 ====
==== START logs for container config-reloader of pod gpumon/prometheus-0 ====
level=error ts=2030-03-10T11:53:50Z caller=runutil.go:100 msg="function failed. Retrying in next tick" err="trigger reload: reload request failed: Post \"http://127.0.0.1:9090/-/reload\": dial tcp 127.0.0.1:9090: connect: connection refused"
level=error ts=2030-03-10T11:55:50Z caller=runutil.go:100 msg="function failed. Retrying in next tick" err="trigger reload: reload request failed: Post \"http://127.0.0.1:9090/-/reload\": dial tcp 127.0.0.1:9090: connect: connection refused"
level=error ts=2030-03-10T11:57:50Z caller=runutil.go:100 msg="function failed. Retrying in next tick" err="trigger reload: reload request failed: Post \"http://127.0.0.1:9090/-/reload\": dial tcp 127.0.0.1:9090: connect: connection refused"
level=error ts=2030-03-10T11:59:50Z caller=runutil.go:100 msg="function failed. Retrying in next tick" err="trigger reload: reload request failed: Post \"http://127.0.0.1:9090/-/reload\": dial tcp 127.0.0.1:9090: connect: connection refused"
==== END logs for container config-reloader of pod gpumon/prometheus-0 ====
==== START logs for container node-exporter of pod gpumon/node-exporter-x7k2p ====
ts=2030-03-10T11:58:29.430Z caller=node_exporter.go:180 level=info msg="Starting node_exporter" version="(version=1.6.1)"
ts=2030-03-10T11:58:29.437Z caller=node_exporter.go:117 level=info collector=zfs
ts=2030-03-10T11:58:29.438Z caller=node_exporter.go:211 level=error err="listen tcp 0.0.0.0:9100: bind: address already in use"
==== END logs for container node-exporter of pod gpumon/node-exporter-x7k2p ====
