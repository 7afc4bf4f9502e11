# ServiceLB needs host port 80, which it already uses for Traefik.
# Rebuilt from https://github.com/paulbouwer/hello-kubernetes/issues/14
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
    name: traefik
    namespace: kube-system
    uid: u12
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: traefik}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: traefik}
    template:
      metadata:
        labels: {app: traefik}
      spec:
        containers:
        - name: traefik
          image: traefik:1
          ports:
          - {containerPort: 8080}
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
    name: traefik-6d5f8b7c9
    namespace: kube-system
    uid: u13
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: traefik}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: traefik, uid: u12, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: traefik}
    template:
      metadata:
        labels: {app: traefik}
      spec:
        containers:
        - name: traefik
          image: traefik:1
          ports:
          - {containerPort: 8080}
  status: {replicas: 1, readyReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: traefik-6d5f8b7c9-x7k2p
    namespace: kube-system
    uid: u14
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: traefik}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: traefik-6d5f8b7c9, uid: u13, controller: true}
  spec:
    containers:
    - name: traefik
      image: traefik:1
      ports:
      - {containerPort: 8080}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: traefik
      image: traefik:1
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.13
- apiVersion: v1
  kind: Service
  metadata: {name: traefik, namespace: kube-system, uid: u15, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: LoadBalancer
    clusterIP: 10.96.1.14
    selector: {app: traefik}
    ports:
    - {name: main, port: 80, targetPort: 8080, protocol: TCP}
  status:
    loadBalancer:
      ingress:
      - {ip: 192.0.2.11}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: traefik-9lmkl
    namespace: kube-system
    uid: u16
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: traefik}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: traefik, uid: u15, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 8080}
  endpoints:
  - addresses: [10.244.0.13]
    nodeName: w1
    conditions: {ready: true}
    targetRef: {kind: Pod, namespace: kube-system, name: traefik-6d5f8b7c9-x7k2p}
- apiVersion: apps/v1
  kind: DaemonSet
  metadata:
    name: svclb-traefik
    namespace: kube-system
    uid: u17
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: svclb-traefik, svccontroller.k3s.cattle.io/svcname: traefik, svccontroller.k3s.cattle.io/svcnamespace: kube-system}
  spec:
    selector:
      matchLabels: {app: svclb-traefik, svccontroller.k3s.cattle.io/svcname: traefik, svccontroller.k3s.cattle.io/svcnamespace: kube-system}
    template:
      metadata:
        labels: {app: svclb-traefik, svccontroller.k3s.cattle.io/svcname: traefik, svccontroller.k3s.cattle.io/svcnamespace: kube-system}
      spec:
        containers:
        - name: lb-tcp-80
          image: klipper-lb:v0.4.9
          ports:
          - {containerPort: 80, hostPort: 80, protocol: TCP}
  status: {desiredNumberScheduled: 1, currentNumberScheduled: 1, updatedNumberScheduled: 1, numberReady: 1, numberAvailable: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: svclb-traefik-x7k2p
    namespace: kube-system
    uid: u18
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: svclb-traefik, svccontroller.k3s.cattle.io/svcname: traefik, svccontroller.k3s.cattle.io/svcnamespace: kube-system}
    ownerReferences:
    - {apiVersion: apps/v1, kind: DaemonSet, name: svclb-traefik, uid: u17, controller: true}
  spec:
    containers:
    - name: lb-tcp-80
      image: klipper-lb:v0.4.9
      ports:
      - {containerPort: 80, hostPort: 80, protocol: TCP}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: lb-tcp-80
      image: klipper-lb:v0.4.9
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.17
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: hello
    namespace: default
    uid: u19
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: hello}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: hello}
    template:
      metadata:
        labels: {app: hello}
      spec:
        containers:
        - name: hello
          image: hello:1
          ports:
          - {containerPort: 8080}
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
    name: hello-6d5f8b7c9
    namespace: default
    uid: u20
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: hello}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: hello, uid: u19, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: hello}
    template:
      metadata:
        labels: {app: hello}
      spec:
        containers:
        - name: hello
          image: hello:1
          ports:
          - {containerPort: 8080}
  status: {replicas: 1, readyReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: hello-6d5f8b7c9-x7k2p
    namespace: default
    uid: u21
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: hello}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: hello-6d5f8b7c9, uid: u20, controller: true}
  spec:
    containers:
    - name: hello
      image: hello:1
      ports:
      - {containerPort: 8080}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: hello
      image: hello:1
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.20
- apiVersion: v1
  kind: Service
  metadata: {name: hello, namespace: default, uid: u22, creationTimestamp: '2030-03-10T10:00:00Z'}
  spec:
    type: LoadBalancer
    clusterIP: 10.96.1.21
    selector: {app: hello}
    ports:
    - {name: main, port: 80, targetPort: 8080, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: hello-9lmkl
    namespace: default
    uid: u23
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: hello}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: hello, uid: u22, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 8080}
  endpoints:
  - addresses: [10.244.0.20]
    nodeName: w1
    conditions: {ready: true}
    targetRef: {kind: Pod, namespace: default, name: hello-6d5f8b7c9-x7k2p}
- apiVersion: apps/v1
  kind: DaemonSet
  metadata:
    name: svclb-hello
    namespace: kube-system
    uid: u24
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: svclb-hello, svccontroller.k3s.cattle.io/svcname: hello, svccontroller.k3s.cattle.io/svcnamespace: default}
  spec:
    selector:
      matchLabels: {app: svclb-hello, svccontroller.k3s.cattle.io/svcname: hello, svccontroller.k3s.cattle.io/svcnamespace: default}
    template:
      metadata:
        labels: {app: svclb-hello, svccontroller.k3s.cattle.io/svcname: hello, svccontroller.k3s.cattle.io/svcnamespace: default}
      spec:
        containers:
        - name: lb-tcp-80
          image: klipper-lb:v0.4.9
          ports:
          - {containerPort: 80, hostPort: 80, protocol: TCP}
  status: {desiredNumberScheduled: 1, currentNumberScheduled: 1, updatedNumberScheduled: 1, numberReady: 0, numberAvailable: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: svclb-hello-x7k2p
    namespace: kube-system
    uid: u25
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: svclb-hello, svccontroller.k3s.cattle.io/svcname: hello, svccontroller.k3s.cattle.io/svcnamespace: default}
    ownerReferences:
    - {apiVersion: apps/v1, kind: DaemonSet, name: svclb-hello, uid: u24, controller: true}
  spec:
    containers:
    - name: lb-tcp-80
      image: klipper-lb:v0.4.9
      ports:
      - {containerPort: 80, hostPort: 80, protocol: TCP}
  status:
    phase: Pending
    conditions:
    - {type: PodScheduled, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: Unschedulable, message: '0/1 nodes are available: 1 node(s) didn''t have free ports for the requested pod
        ports. preemption: 0/1 nodes are available: 1 No preemption victims found for incoming pod.'}
- apiVersion: v1
  kind: Event
  metadata: {name: svclb-hello-x7k2p.25, namespace: kube-system, uid: u26, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: FailedScheduling
  message: '0/1 nodes are available: 1 node(s) didn''t have free ports for the requested pod ports. preemption: 0/1 nodes are available: 1 No preemption victims found for incoming pod.'
  count: 40
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: svclb-hello-x7k2p, uid: u25, namespace: kube-system}
