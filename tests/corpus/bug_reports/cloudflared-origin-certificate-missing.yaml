# The tunnel is given by name, which needs an origin certificate.
# Rebuilt from https://github.com/cloudflare/argo-tunnel-examples/issues/10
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
    name: cloudflared
    namespace: edge
    uid: u12
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: cloudflared}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: cloudflared}
    template:
      metadata:
        labels: {app: cloudflared}
      spec:
        containers:
        - name: cloudflared
          image: cloudflared:2021.5.10
          livenessProbe:
            httpGet: {path: /ready, port: 2000}
            periodSeconds: 10
            failureThreshold: 1
            initialDelaySeconds: 10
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
    name: cloudflared-6d5f8b7c9
    namespace: edge
    uid: u13
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: cloudflared}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: cloudflared, uid: u12, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: cloudflared}
    template:
      metadata:
        labels: {app: cloudflared}
      spec:
        containers:
        - name: cloudflared
          image: cloudflared:2021.5.10
          livenessProbe:
            httpGet: {path: /ready, port: 2000}
            periodSeconds: 10
            failureThreshold: 1
            initialDelaySeconds: 10
  status: {replicas: 1, readyReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: cloudflared-6d5f8b7c9-x7k2p
    namespace: edge
    uid: u14
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: cloudflared}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: cloudflared-6d5f8b7c9, uid: u13, controller: true}
  spec:
    containers:
    - name: cloudflared
      image: cloudflared:2021.5.10
      livenessProbe:
        httpGet: {path: /ready, port: 2000}
        periodSeconds: 10
        failureThreshold: 1
        initialDelaySeconds: 10
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [cloudflared]'}
    containerStatuses:
    - name: cloudflared
      image: cloudflared:2021.5.10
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
  metadata: {name: cloudflared-6d5f8b7c9-x7k2p.14, namespace: edge, uid: u15, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container cloudflared in pod cloudflared-6d5f8b7c9-x7k2p_edge(u14)
  count: 400
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: cloudflared-6d5f8b7c9-x7k2p, uid: u14, namespace: edge, fieldPath: 'spec.containers{cloudflared}'}
==== START logs for container cloudflared of pod edge/cloudflared-6d5f8b7c9-x7k2p ====
2030-03-10T11:58:29Z INF Cannot determine default origin certificate path. No file cert.pem in [~/.cloudflared ~/.cloudflare-warp ~/cloudflare-warp /etc/cloudflared /usr/local/etc/cloudflared] originCertPath=
2030-03-10T11:58:29Z ERR You need to specify the origin certificate path by specifying the origincert option in the configuration file, or set TUNNEL_ORIGIN_CERT environment variable. See https://developers.cloudflare.com/argo-tunnel/reference/service/ for more information. originCertPath=
error parsing tunnel ID: Error locating origin cert: client didn't specify origincert path
==== END logs for container cloudflared of pod edge/cloudflared-6d5f8b7c9-x7k2p ====
