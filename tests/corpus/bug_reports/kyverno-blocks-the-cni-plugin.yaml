# An admission webhook needs the pod network, and blocks the pods of the CNI plugin.
# Rebuilt from https://github.com/Cray-HPE/csm/pull/2023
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
    name: kyverno
    namespace: kyverno
    uid: u12
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: kyverno}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: kyverno}
    template:
      metadata:
        labels: {app: kyverno}
      spec:
        containers:
        - name: kyverno
          image: kyverno:v1.7.5
          ports:
          - {containerPort: 9443}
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
    name: kyverno-6d5f8b7c9
    namespace: kyverno
    uid: u13
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: kyverno}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: kyverno, uid: u12, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: kyverno}
    template:
      metadata:
        labels: {app: kyverno}
      spec:
        containers:
        - name: kyverno
          image: kyverno:v1.7.5
          ports:
          - {containerPort: 9443}
  status: {replicas: 1, readyReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: kyverno-6d5f8b7c9-x7k2p
    namespace: kyverno
    uid: u14
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: kyverno}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: kyverno-6d5f8b7c9, uid: u13, controller: true}
  spec:
    containers:
    - name: kyverno
      image: kyverno:v1.7.5
      ports:
      - {containerPort: 9443}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: kyverno
      image: kyverno:v1.7.5
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.13
- apiVersion: v1
  kind: Service
  metadata: {name: kyverno-svc, namespace: kyverno, uid: u15, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.14
    selector: {app: kyverno}
    ports:
    - {name: main, port: 443, targetPort: 9443, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: kyverno-svc-9lmkl
    namespace: kyverno
    uid: u16
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: kyverno-svc}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: kyverno-svc, uid: u15, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 9443}
  endpoints:
  - addresses: [10.244.0.13]
    nodeName: w1
    conditions: {ready: true}
    targetRef: {kind: Pod, namespace: kyverno, name: kyverno-6d5f8b7c9-x7k2p}
- apiVersion: admissionregistration.k8s.io/v1
  kind: MutatingWebhookConfiguration
  metadata: {name: kyverno-resource-mutating-webhook-cfg, uid: u17, creationTimestamp: '2030-02-08T12:00:00Z'}
  webhooks:
  - name: mutate.kyverno.svc-fail
    failurePolicy: Fail
    namespaceSelector:
      matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: NotIn
        values: [kyverno]
    clientConfig:
      service: {namespace: kyverno, name: kyverno-svc, port: 443, path: /mutate}
    rules:
    - apiGroups: ['']
      apiVersions: [v1]
      operations: [CREATE, UPDATE, DELETE]
      resources: [pods]
- apiVersion: apps/v1
  kind: DaemonSet
  metadata:
    name: weave-net
    namespace: kube-system
    uid: u18
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: weave-net}
  spec:
    selector:
      matchLabels: {app: weave-net}
    template:
      metadata:
        labels: {app: weave-net}
      spec:
        containers:
        - {name: weave-net, image: 'weave-kube:2.8.1'}
        hostNetwork: true
        volumes:
        - name: cni-conf
          hostPath: {path: /etc}
        - name: cni-bin
          hostPath: {path: /opt}
  status: {desiredNumberScheduled: 1, currentNumberScheduled: 0, updatedNumberScheduled: 0, numberReady: 0, numberAvailable: 0}
- apiVersion: v1
  kind: Event
  metadata: {name: weave-net.18, namespace: kube-system, uid: u19, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: FailedCreate
  message: 'Error creating: Internal error occurred: failed calling webhook "mutate.kyverno.svc-fail": Post "https://kyverno-svc.kyverno.svc:443/mutate?timeout=10s": dial tcp 10.96.1.14:443: connect: no
    route to host'
  count: 40
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: apps/v1, kind: DaemonSet, name: weave-net, uid: u18, namespace: kube-system}
