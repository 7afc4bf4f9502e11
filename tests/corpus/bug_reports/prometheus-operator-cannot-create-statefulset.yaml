# The operator no longer sees its own StatefulSet and keeps trying to create it.
# Rebuilt from https://github.com/prometheus-operator/prometheus-operator/issues/8312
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
- apiVersion: monitoring.coreos.com/v1
  kind: Alertmanager
  metadata: {name: main, namespace: monitoring, uid: u12, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {replicas: 1}
  status:
    availableReplicas: 1
    replicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Reconciled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: alertmanager-main
    namespace: monitoring
    uid: u13
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: alertmanager-main}
    ownerReferences:
    - {apiVersion: monitoring.coreos.com/v1, kind: Alertmanager, name: main, uid: u12, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: alertmanager-main}
    template:
      metadata:
        labels: {app: alertmanager-main}
      spec:
        containers:
        - name: alertmanager-main
          image: alertmanager:v0.28.1
          ports:
          - {containerPort: 9093}
  status: {replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: alertmanager-main-0
    namespace: monitoring
    uid: u14
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: alertmanager-main}
    ownerReferences:
    - {apiVersion: apps/v1, kind: StatefulSet, name: alertmanager-main, uid: u13, controller: true}
  spec:
    containers:
    - name: alertmanager-main
      image: alertmanager:v0.28.1
      ports:
      - {containerPort: 9093}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: alertmanager-main
      image: alertmanager:v0.28.1
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.13
- apiVersion: v1
  kind: Service
  metadata: {name: alertmanager-main, namespace: monitoring, uid: u15, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.14
    selector: {app: alertmanager-main}
    ports:
    - {name: main, port: 9093, targetPort: 9093, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: alertmanager-main-9lmkl
    namespace: monitoring
    uid: u16
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: alertmanager-main}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: alertmanager-main, uid: u15, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 9093}
  endpoints:
  - addresses: [10.244.0.13]
    nodeName: w1
    conditions: {ready: true}
    targetRef: {kind: Pod, namespace: monitoring, name: alertmanager-main-0}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: prometheus-operator
    namespace: monitoring
    uid: u17
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: prometheus-operator}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: prometheus-operator}
    template:
      metadata:
        labels: {app: prometheus-operator}
      spec:
        containers:
        - {name: prometheus-operator, image: 'prometheus-operator:v0.85.0'}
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
    name: prometheus-operator-6d5f8b7c9
    namespace: monitoring
    uid: u18
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: prometheus-operator}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: prometheus-operator, uid: u17, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: prometheus-operator}
    template:
      metadata:
        labels: {app: prometheus-operator}
      spec:
        containers:
        - {name: prometheus-operator, image: 'prometheus-operator:v0.85.0'}
  status: {replicas: 1, readyReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: prometheus-operator-6d5f8b7c9-x7k2p
    namespace: monitoring
    uid: u19
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: prometheus-operator}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: prometheus-operator-6d5f8b7c9, uid: u18, controller: true}
  spec:
    containers:
    - {name: prometheus-operator, image: 'prometheus-operator:v0.85.0'}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: prometheus-operator
      image: prometheus-operator:v0.85.0
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.18
==== START logs for container prometheus-operator of pod monitoring/prometheus-operator-6d5f8b7c9-x7k2p ====
{"ts":"2030-03-10T11:52:50Z","level":"info","caller":{"file":"/workspace/pkg/alertmanager/operator.go","line":722},"msg":"StatefulSet not found","component":"alertmanager-controller","key":"monitoring/alertmanager-main"}
{"ts":"2030-03-10T11:52:50Z","level":"error","caller":{"file":"/workspace/pkg/operator/resource_reconciler.go","line":680},"msg":"Unhandled Error","logger":"UnhandledError","err":"sync \"monitoring/main\" failed: creating statefulset failed: statefulsets.apps \"alertmanager-main\" already exists"}
{"ts":"2030-03-10T11:53:50Z","level":"info","caller":{"file":"/workspace/pkg/alertmanager/operator.go","line":722},"msg":"StatefulSet not found","component":"alertmanager-controller","key":"monitoring/alertmanager-main"}
{"ts":"2030-03-10T11:53:50Z","level":"error","caller":{"file":"/workspace/pkg/operator/resource_reconciler.go","line":680},"msg":"Unhandled Error","logger":"UnhandledError","err":"sync \"monitoring/main\" failed: creating statefulset failed: statefulsets.apps \"alertmanager-main\" already exists"}
{"ts":"2030-03-10T11:54:50Z","level":"info","caller":{"file":"/workspace/pkg/alertmanager/operator.go","line":722},"msg":"StatefulSet not found","component":"alertmanager-controller","key":"monitoring/alertmanager-main"}
{"ts":"2030-03-10T11:54:50Z","level":"error","caller":{"file":"/workspace/pkg/operator/resource_reconciler.go","line":680},"msg":"Unhandled Error","logger":"UnhandledError","err":"sync \"monitoring/main\" failed: creating statefulset failed: statefulsets.apps \"alertmanager-main\" already exists"}
{"ts":"2030-03-10T11:55:50Z","level":"info","caller":{"file":"/workspace/pkg/alertmanager/operator.go","line":722},"msg":"StatefulSet not found","component":"alertmanager-controller","key":"monitoring/alertmanager-main"}
{"ts":"2030-03-10T11:55:50Z","level":"error","caller":{"file":"/workspace/pkg/operator/resource_reconciler.go","line":680},"msg":"Unhandled Error","logger":"UnhandledError","err":"sync \"monitoring/main\" failed: creating statefulset failed: statefulsets.apps \"alertmanager-main\" already exists"}
{"ts":"2030-03-10T11:56:50Z","level":"info","caller":{"file":"/workspace/pkg/alertmanager/operator.go","line":722},"msg":"StatefulSet not found","component":"alertmanager-controller","key":"monitoring/alertmanager-main"}
{"ts":"2030-03-10T11:56:50Z","level":"error","caller":{"file":"/workspace/pkg/operator/resource_reconciler.go","line":680},"msg":"Unhandled Error","logger":"UnhandledError","err":"sync \"monitoring/main\" failed: creating statefulset failed: statefulsets.apps \"alertmanager-main\" already exists"}
{"ts":"2030-03-10T11:57:50Z","level":"info","caller":{"file":"/workspace/pkg/alertmanager/operator.go","line":722},"msg":"StatefulSet not found","component":"alertmanager-controller","key":"monitoring/alertmanager-main"}
{"ts":"2030-03-10T11:57:50Z","level":"error","caller":{"file":"/workspace/pkg/operator/resource_reconciler.go","line":680},"msg":"Unhandled Error","logger":"UnhandledError","err":"sync \"monitoring/main\" failed: creating statefulset failed: statefulsets.apps \"alertmanager-main\" already exists"}
{"ts":"2030-03-10T11:58:50Z","level":"info","caller":{"file":"/workspace/pkg/alertmanager/operator.go","line":722},"msg":"StatefulSet not found","component":"alertmanager-controller","key":"monitoring/alertmanager-main"}
{"ts":"2030-03-10T11:58:50Z","level":"error","caller":{"file":"/workspace/pkg/operator/resource_reconciler.go","line":680},"msg":"Unhandled Error","logger":"UnhandledError","err":"sync \"monitoring/main\" failed: creating statefulset failed: statefulsets.apps \"alertmanager-main\" already exists"}
{"ts":"2030-03-10T11:59:50Z","level":"info","caller":{"file":"/workspace/pkg/alertmanager/operator.go","line":722},"msg":"StatefulSet not found","component":"alertmanager-controller","key":"monitoring/alertmanager-main"}
{"ts":"2030-03-10T11:59:50Z","level":"error","caller":{"file":"/workspace/pkg/operator/resource_reconciler.go","line":680},"msg":"Unhandled Error","logger":"UnhandledError","err":"sync \"monitoring/main\" failed: creating statefulset failed: statefulsets.apps \"alertmanager-main\" already exists"}
==== END logs for container prometheus-operator of pod monitoring/prometheus-operator-6d5f8b7c9-x7k2p ====
