# The DNS provider does not find a record that is to be deleted.
# Rebuilt from https://github.com/kubernetes-sigs/external-dns/issues/4428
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
    name: external-dns
    namespace: dns
    uid: u12
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: external-dns}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: external-dns}
    template:
      metadata:
        labels: {app: external-dns}
      spec:
        containers:
        - name: external-dns
          image: external-dns:v0.14.1
          ports:
          - {containerPort: 7979}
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
    name: external-dns-6d5f8b7c9
    namespace: dns
    uid: u13
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: external-dns}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: external-dns, uid: u12, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: external-dns}
    template:
      metadata:
        labels: {app: external-dns}
      spec:
        containers:
        - name: external-dns
          image: external-dns:v0.14.1
          ports:
          - {containerPort: 7979}
  status: {replicas: 1, readyReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: external-dns-6d5f8b7c9-x7k2p
    namespace: dns
    uid: u14
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: external-dns}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: external-dns-6d5f8b7c9, uid: u13, controller: true}
  spec:
    containers:
    - name: external-dns
      image: external-dns:v0.14.1
      ports:
      - {containerPort: 7979}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [external-dns]'}
    containerStatuses:
    - name: external-dns
      image: external-dns:v0.14.1
      ready: false
      started: false
      restartCount: 24
      state:
        waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}
      lastState:
        terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:28Z', finishedAt: '2030-03-10T11:58:30Z'}
    podIP: 10.244.0.13
- apiVersion: v1
  kind: Event
  metadata: {name: external-dns-6d5f8b7c9-x7k2p.14, namespace: dns, uid: u15, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container external-dns in pod external-dns-6d5f8b7c9-x7k2p_dns(u14)
  count: 400
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: external-dns-6d5f8b7c9-x7k2p, uid: u14, namespace: dns, fieldPath: 'spec.containers{external-dns}'}
- apiVersion: v1
  kind: Service
  metadata: {name: external-dns, namespace: dns, uid: u16, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.15
    selector: {app: external-dns}
    ports:
    - {name: main, port: 7979, targetPort: 7979, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: external-dns-9lmkl
    namespace: dns
    uid: u17
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: external-dns}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: external-dns, uid: u16, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 7979}
  endpoints:
  - addresses: [10.244.0.13]
    nodeName: w1
    conditions: {ready: false}
    targetRef: {kind: Pod, namespace: dns, name: external-dns-6d5f8b7c9-x7k2p}
==== START logs for container external-dns of pod dns/external-dns-6d5f8b7c9-x7k2p ====
time="2030-03-10T11:58:28Z" level=info msg="Instantiating new Kubernetes client"
time="2030-03-10T11:58:28Z" level=info msg="Created Kubernetes client https://10.96.0.1:443"
time="2030-03-10T11:58:29Z" level=info msg="Changing record." action=DELETE record=wiki.example.org ttl=300 type=A
time="2030-03-10T11:58:29Z" level=fatal msg="one DNS provider apply changes delete records failed: executing records change failed: executing change on endpoint failed: executing records change get record id failed: record id not found"
==== END logs for container external-dns of pod dns/external-dns-6d5f8b7c9-x7k2p ====
