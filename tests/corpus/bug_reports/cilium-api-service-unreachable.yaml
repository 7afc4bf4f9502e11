# Nothing routes the ClusterIP of the API server, which Cilium needs in order to start.
# Rebuilt from https://github.com/cilium/cilium/issues/28823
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
- apiVersion: v1
  kind: Service
  metadata: {name: kubernetes, namespace: default, uid: f7caa432-acc0-5851-b0d6-2c47186af6f3, creationTimestamp: '2030-03-10T11:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.0.1
    ports:
    - {name: https, port: 443, targetPort: 6443}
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
          name: config
          command: [cilium, build-config]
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
      name: config
      command: [cilium, build-config]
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
    - name: config
      ready: false
      started: false
      restartCount: 14
      state:
        waiting: {reason: CrashLoopBackOff}
      lastState:
        terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:57:55Z', finishedAt: '2030-03-10T11:59:00Z'}
==== START logs for container config of pod kube-system/cilium-k2x7q ====
level=info msg="Establishing connection to apiserver" host="https://10.96.0.1:443" subsys=k8s-client
level=info msg="Establishing connection to apiserver" host="https://10.96.0.1:443" subsys=k8s-client
level=error msg="Unable to contact k8s api-server" error="Get \"https://10.96.0.1:443/api/v1/namespaces/kube-system\": dial tcp 10.96.0.1:443: i/o timeout"
==== END logs for container config of pod kube-system/cilium-k2x7q ====
