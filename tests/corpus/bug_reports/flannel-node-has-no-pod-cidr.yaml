# The node has no pod CIDR, so the CNI plugin exits and no pod gets a sandbox.
# Rebuilt from https://github.com/flannel-io/flannel/issues/1558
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
  spec: {}
  status:
    allocatable: {cpu: '8', memory: 32Gi, pods: '110'}
    addresses:
    - {type: InternalIP, address: 192.0.2.11}
    nodeInfo: {kubeletVersion: v1.34.3}
    conditions:
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}
- apiVersion: apps/v1
  kind: DaemonSet
  metadata:
    name: kube-flannel-ds
    namespace: kube-flannel
    uid: u12
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: kube-flannel-ds}
  spec:
    selector:
      matchLabels: {app: kube-flannel-ds}
    template:
      metadata:
        labels: {app: kube-flannel-ds}
      spec:
        containers:
        - {name: kube-flannel, image: 'flannel:v0.17.0'}
        hostNetwork: true
        volumes:
        - name: run
          hostPath: {path: /run/flannel}
        - name: cni
          hostPath: {path: /etc/cni/net.d}
  status: {desiredNumberScheduled: 1, currentNumberScheduled: 1, updatedNumberScheduled: 1, numberReady: 0, numberAvailable: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: kube-flannel-ds-x7k2p
    namespace: kube-flannel
    uid: u13
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: kube-flannel-ds}
    ownerReferences:
    - {apiVersion: apps/v1, kind: DaemonSet, name: kube-flannel-ds, uid: u12, controller: true}
  spec:
    containers:
    - {name: kube-flannel, image: 'flannel:v0.17.0'}
    hostNetwork: true
    volumes:
    - name: run
      hostPath: {path: /run/flannel}
    - name: cni
      hostPath: {path: /etc/cni/net.d}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [kube-flannel]'}
    containerStatuses:
    - name: kube-flannel
      image: flannel:v0.17.0
      ready: false
      started: false
      restartCount: 24
      state:
        waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}
      lastState:
        terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:28Z', finishedAt: '2030-03-10T11:58:30Z'}
    podIP: 10.244.0.12
- apiVersion: v1
  kind: Event
  metadata: {name: kube-flannel-ds-x7k2p.13, namespace: kube-flannel, uid: u14, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container kube-flannel in pod kube-flannel-ds-x7k2p_kube-flannel(u13)
  count: 400
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: kube-flannel-ds-x7k2p, uid: u13, namespace: kube-flannel, fieldPath: 'spec.containers{kube-flannel}'}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: coredns
    namespace: kube-system
    uid: u15
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: coredns}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: coredns}
    template:
      metadata:
        labels: {app: coredns}
      spec:
        containers:
        - name: coredns
          image: coredns:1
          ports:
          - {containerPort: 53}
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
    name: coredns-6d5f8b7c9
    namespace: kube-system
    uid: u16
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: coredns}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: coredns, uid: u15, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: coredns}
    template:
      metadata:
        labels: {app: coredns}
      spec:
        containers:
        - name: coredns
          image: coredns:1
          ports:
          - {containerPort: 53}
  status: {replicas: 1, readyReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: coredns-6d5f8b7c9-x7k2p
    namespace: kube-system
    uid: u17
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: coredns}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: coredns-6d5f8b7c9, uid: u16, controller: true}
  spec:
    containers:
    - name: coredns
      image: coredns:1
      ports:
      - {containerPort: 53}
    nodeName: w1
  status:
    phase: Pending
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [coredns]'}
    containerStatuses:
    - name: coredns
      image: coredns:1
      ready: false
      started: false
      restartCount: 0
      state:
        waiting: {reason: ContainerCreating}
- apiVersion: v1
  kind: Service
  metadata: {name: kube-dns, namespace: kube-system, uid: u18, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.17
    selector: {app: coredns}
    ports:
    - {name: main, port: 53, targetPort: 53, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: kube-dns-9lmkl
    namespace: kube-system
    uid: u19
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: kube-dns}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: kube-dns, uid: u18, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 53}
  endpoints: []
- apiVersion: v1
  kind: Event
  metadata: {name: coredns-6d5f8b7c9-x7k2p.19, namespace: kube-system, uid: u20, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: FailedCreatePodSandBox
  message: 'Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for sandbox "5f1c": plugin type="flannel" failed (add): open /run/flannel/subnet.env: no such file or directory'
  count: 500
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: coredns-6d5f8b7c9-x7k2p, uid: u17, namespace: kube-system}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: cert-manager
    namespace: cert-manager
    uid: u21
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: cert-manager}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: cert-manager}
    template:
      metadata:
        labels: {app: cert-manager}
      spec:
        containers:
        - {name: cert-manager, image: 'cert-manager:1'}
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
    name: cert-manager-6d5f8b7c9
    namespace: cert-manager
    uid: u22
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: cert-manager}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: cert-manager, uid: u21, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: cert-manager}
    template:
      metadata:
        labels: {app: cert-manager}
      spec:
        containers:
        - {name: cert-manager, image: 'cert-manager:1'}
  status: {replicas: 1, readyReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: cert-manager-6d5f8b7c9-x7k2p
    namespace: cert-manager
    uid: u23
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: cert-manager}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: cert-manager-6d5f8b7c9, uid: u22, controller: true}
  spec:
    containers:
    - {name: cert-manager, image: 'cert-manager:1'}
    nodeName: w1
  status:
    phase: Pending
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [cert-manager]'}
    containerStatuses:
    - name: cert-manager
      image: cert-manager:1
      ready: false
      started: false
      restartCount: 0
      state:
        waiting: {reason: ContainerCreating}
- apiVersion: v1
  kind: Event
  metadata: {name: cert-manager-6d5f8b7c9-x7k2p.23, namespace: cert-manager, uid: u24, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: FailedCreatePodSandBox
  message: 'Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for sandbox "5f1c": plugin type="flannel" failed (add): open /run/flannel/subnet.env: no such file or directory'
  count: 500
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: cert-manager-6d5f8b7c9-x7k2p, uid: u23, namespace: cert-manager}
==== START logs for container kube-flannel of pod kube-flannel/kube-flannel-ds-x7k2p ====
W0310 11:58:28.168505       1 client_config.go:608] Neither --kubeconfig nor --master was specified.  Using the inClusterConfig.  This might not work.
I0310 11:58:29.158592       1 kube.go:127] Node controller sync successful
I0310 11:58:29.372619       1 main.go:386] Found network config - Backend type: vxlan
E0310 11:58:29.372839       1 main.go:289] Error registering network: failed to acquire lease: node "w1" pod cidr not assigned
I0310 11:58:29.372856       1 main.go:366] Stopping shutdownHandler...
W0310 11:58:29.373011       1 reflector.go:436] github.com/flannel-io/flannel/subnet/kube/kube.go:379: watch of *v1.Node ended with: an error on the server ("unable to decode an event from the watch stream: context canceled") has prevented the request from succeeding
==== END logs for container kube-flannel of pod kube-flannel/kube-flannel-ds-x7k2p ====
