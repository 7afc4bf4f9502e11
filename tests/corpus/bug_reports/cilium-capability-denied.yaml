# Talos does not grant the SYS_MODULE capability.
# Rebuilt from https://github.com/siderolabs/talos/issues/5948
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
  spec:
    taints:
    - {key: node.kubernetes.io/not-ready, effect: NoSchedule}
  status:
    allocatable: {cpu: '8', memory: 32Gi, pods: '110'}
    conditions:
    - {type: Ready, status: 'False', reason: KubeletNotReady, message: 'container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady message:Network
        plugin returns error: cni plugin not initialized', lastTransitionTime: '2030-03-10T11:00:00Z', lastHeartbeatTime: '2030-03-10T12:00:00Z'}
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
        initContainers:
        - image: example.org/cilium:1
          name: clean-cilium-state
          command: [/init-container.sh]
          securityContext:
            capabilities:
              add: [NET_ADMIN, SYS_MODULE, SYS_ADMIN, SYS_RESOURCE]
              drop: [ALL]
  status: {observedGeneration: 1, desiredNumberScheduled: 1, currentNumberScheduled: 1, updatedNumberScheduled: 1, numberReady: 0, numberAvailable: 0}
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
    initContainers:
    - image: example.org/cilium:1
      name: clean-cilium-state
      command: [/init-container.sh]
      securityContext:
        capabilities:
          add: [NET_ADMIN, SYS_MODULE, SYS_ADMIN, SYS_RESOURCE]
          drop: [ALL]
  status:
    phase: Pending
    startTime: '2030-03-10T11:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Initialized, status: 'False', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Ready, status: 'False', reason: ContainersNotReady, lastTransitionTime: '2030-03-10T11:00:00Z'}
    containerStatuses:
    - name: cilium-agent
      ready: false
      started: false
      restartCount: 0
      state:
        waiting: {reason: PodInitializing}
    podIP: 192.0.2.11
    initContainerStatuses:
    - name: clean-cilium-state
      ready: false
      started: false
      restartCount: 14
      state:
        waiting: {reason: CrashLoopBackOff}
      lastState:
        terminated: {exitCode: 128, reason: StartError, startedAt: '1970-01-01T00:00:00Z', finishedAt: '2030-03-10T11:59:00Z', message: 'failed to create containerd
            task: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: unable to apply caps: operation not
            permitted: unknown'}
