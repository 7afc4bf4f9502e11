# A node has the GPU, but no device plugin offers it as a resource.
# Rebuilt from https://github.com/intel/intel-device-plugins-for-kubernetes/issues/1907
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata:
    name: w1
    uid: u11
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux, intel.feature.node.kubernetes.io/gpu: 'true'}
  spec: {podCIDR: 10.244.0.0/24}
  status:
    allocatable: {cpu: '8', memory: 32Gi, pods: '110'}
    addresses:
    - {type: InternalIP, address: 192.0.2.11}
    nodeInfo: {kubeletVersion: v1.34.3}
    conditions:
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}
- apiVersion: v1
  kind: Node
  metadata:
    name: cp1
    uid: u12
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/hostname: cp1, kubernetes.io/os: linux}
  spec:
    podCIDR: 10.244.1.0/24
    taints:
    - {key: node-role.kubernetes.io/control-plane, effect: NoSchedule}
  status:
    allocatable: {cpu: '8', memory: 32Gi, pods: '110'}
    addresses:
    - {type: InternalIP, address: 192.0.2.12}
    nodeInfo: {kubeletVersion: v1.34.3}
    conditions:
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: jellyfin
    namespace: media
    uid: u13
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: jellyfin}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: jellyfin}
    template:
      metadata:
        labels: {app: jellyfin}
      spec:
        containers:
        - name: jellyfin
          image: jellyfin:10.10.1
          ports:
          - {containerPort: 8096}
          resources:
            requests: {gpu.intel.com/i915: '1'}
            limits: {gpu.intel.com/i915: '1'}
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
    name: jellyfin-6d5f8b7c9
    namespace: media
    uid: u14
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: jellyfin}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: jellyfin, uid: u13, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: jellyfin}
    template:
      metadata:
        labels: {app: jellyfin}
      spec:
        containers:
        - name: jellyfin
          image: jellyfin:10.10.1
          ports:
          - {containerPort: 8096}
          resources:
            requests: {gpu.intel.com/i915: '1'}
            limits: {gpu.intel.com/i915: '1'}
  status: {replicas: 1, readyReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: jellyfin-6d5f8b7c9-x7k2p
    namespace: media
    uid: u15
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: jellyfin}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: jellyfin-6d5f8b7c9, uid: u14, controller: true}
  spec:
    containers:
    - name: jellyfin
      image: jellyfin:10.10.1
      ports:
      - {containerPort: 8096}
      resources:
        requests: {gpu.intel.com/i915: '1'}
        limits: {gpu.intel.com/i915: '1'}
  status:
    phase: Pending
    conditions:
    - {type: PodScheduled, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: Unschedulable, message: '0/2 nodes are available: 1 node(s) had untolerated taint {node-role.kubernetes.io/control-plane:
        }, 1 Insufficient gpu.intel.com/i915. preemption: 0/2 nodes are available: 1 No preemption victims found for incoming pod, 1 Preemption is not helpful for scheduling.'}
- apiVersion: v1
  kind: Event
  metadata: {name: jellyfin-6d5f8b7c9-x7k2p.15, namespace: media, uid: u16, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: FailedScheduling
  message: '0/2 nodes are available: 1 node(s) had untolerated taint {node-role.kubernetes.io/control-plane: }, 1 Insufficient gpu.intel.com/i915. preemption: 0/2 nodes are available: 1 No preemption victims
    found for incoming pod, 1 Preemption is not helpful for scheduling.'
  count: 40
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: jellyfin-6d5f8b7c9-x7k2p, uid: u15, namespace: media}
- apiVersion: v1
  kind: Service
  metadata: {name: jellyfin, namespace: media, uid: u17, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.16
    selector: {app: jellyfin}
    ports:
    - {name: main, port: 8096, targetPort: 8096, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: jellyfin-9lmkl
    namespace: media
    uid: u18
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: jellyfin}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: jellyfin, uid: u17, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 8096}
  endpoints: []
