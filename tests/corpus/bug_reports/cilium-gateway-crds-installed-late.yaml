# The operator started before the Gateway API CRDs existed, and needs a restart.
# Rebuilt from https://github.com/rancher/rke2/issues/8839
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata:
    name: n1
    uid: 27385023-4eee-5955-b41b-47142642a6a4
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/hostname: n1}
  spec: {}
  status:
    allocatable: {cpu: '8', memory: 32Gi, pods: '110'}
    conditions:
    - {type: Ready, status: 'True', reason: KubeletReady, lastTransitionTime: '2030-02-08T12:00:00Z', lastHeartbeatTime: '2030-03-10T12:00:00Z'}
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: cilium, namespace: kube-system, uid: 6b9dbede-6f11-5e14-bb3c-8f6855b41de7, creationTimestamp: '2030-03-10T11:00:00Z', generation: 1}
  spec:
    selector:
      matchLabels: {app: cilium}
    template:
      metadata:
        labels: {app: cilium}
      spec:
        containers:
        - name: cilium-agent
          image: example.org/cilium:1
          volumeMounts:
          - {name: etc-cni-netd, mountPath: /host/etc/cni/net.d}
        hostNetwork: true
        tolerations:
        - {operator: Exists}
        volumes:
        - name: etc-cni-netd
          hostPath: {path: /etc/cni/net.d}
  status: {observedGeneration: 1, desiredNumberScheduled: 1, currentNumberScheduled: 1, updatedNumberScheduled: 1, numberReady: 1, numberAvailable: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: cilium-k2x7q
    namespace: kube-system
    uid: 531cb8ed-ba6e-523b-a469-e7545a58b81f
    creationTimestamp: '2030-03-10T11:00:00Z'
    labels: {app: cilium}
    ownerReferences:
    - {apiVersion: apps/v1, kind: DaemonSet, name: cilium, uid: 6b9dbede-6f11-5e14-bb3c-8f6855b41de7, controller: true}
  spec:
    nodeName: n1
    containers:
    - name: cilium-agent
      image: example.org/cilium:1
      volumeMounts:
      - {name: etc-cni-netd, mountPath: /host/etc/cni/net.d}
    hostNetwork: true
    tolerations:
    - {operator: Exists}
    volumes:
    - name: etc-cni-netd
      hostPath: {path: /etc/cni/net.d}
  status:
    phase: Running
    startTime: '2030-03-10T11:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Initialized, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    containerStatuses:
    - name: cilium-agent
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-03-10T11:00:00Z'}
    podIP: 192.0.2.11
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: cilium-operator, namespace: kube-system, uid: 0f0f02da-324c-5360-8564-84b8b7d3861c, creationTimestamp: '2030-03-10T11:00:00Z', generation: 1}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: cilium-operator}
    template:
      metadata:
        labels: {app: cilium-operator}
      spec:
        containers:
        - {name: main, image: 'example.org/cilium-operator:1'}
  status:
    observedGeneration: 1
    replicas: 1
    readyReplicas: 1
    availableReplicas: 1
    updatedReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: cilium-operator-5d8f7c9b64
    namespace: kube-system
    uid: f58fd739-d9bf-51bc-ab54-0eaf54dd447e
    creationTimestamp: '2030-03-10T11:00:00Z'
    generation: 1
    labels: {app: cilium-operator, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: cilium-operator, uid: 0f0f02da-324c-5360-8564-84b8b7d3861c, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: cilium-operator}
    template:
      metadata:
        labels: {app: cilium-operator}
      spec:
        containers:
        - {name: main, image: 'example.org/cilium-operator:1'}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: cilium-operator-5d8f7c9b64-k2x7q
    namespace: kube-system
    uid: 277c5769-9f46-58ed-b4db-0d073efc09ad
    creationTimestamp: '2030-03-10T11:00:00Z'
    labels: {app: cilium-operator, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: cilium-operator-5d8f7c9b64, uid: f58fd739-d9bf-51bc-ab54-0eaf54dd447e, controller: true}
  spec:
    nodeName: n1
    containers:
    - {name: main, image: 'example.org/cilium-operator:1'}
  status:
    phase: Running
    startTime: '2030-03-10T11:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Initialized, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    containerStatuses:
    - name: main
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-03-10T11:00:00Z'}
    podIP: 10.42.0.5
- apiVersion: gateway.networking.k8s.io/v1
  kind: GatewayClass
  metadata: {name: cilium, uid: 7aec13bd-1b54-5c8a-b7d3-5859d31f3348, creationTimestamp: '2030-03-10T11:10:00Z', generation: 1}
  spec: {controllerName: io.cilium/gateway-controller}
  status:
    conditions:
    - {type: Accepted, status: Unknown, reason: Pending, message: Waiting for controller, lastTransitionTime: '1970-01-01T00:00:00Z'}
- apiVersion: gateway.networking.k8s.io/v1
  kind: Gateway
  metadata: {name: web, namespace: apps, uid: f88026e5-3247-50f9-8b44-30194e20dd37, creationTimestamp: '2030-03-10T11:10:00Z', generation: 1}
  spec:
    gatewayClassName: cilium
    listeners:
    - {name: http, port: 80, protocol: HTTP}
  status:
    conditions:
    - {type: Accepted, status: Unknown, reason: Pending, message: Waiting for controller, lastTransitionTime: '1970-01-01T00:00:00Z'}
    - {type: Programmed, status: Unknown, reason: Pending, message: Waiting for controller, lastTransitionTime: '1970-01-01T00:00:00Z'}
==== START logs for container main of pod kube-system/cilium-operator-5d8f7c9b64-k2x7q ====
time=2030-03-10T11:00:05Z level=error msg="Required GatewayAPI resources are not found, please refer to docs for installation instructions" module=operator.operator-controlplane.leader-lifecycle.gateway-api error="customresourcedefinitions.apiextensions.k8s.io \"gatewayclasses.gateway.networking.k8s.io\" not found"
==== END logs for container main of pod kube-system/cilium-operator-5d8f7c9b64-k2x7q ====
