# Expected: the problem names CoreDNS as the cause of the failed lookup.
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata:
    name: w1
    uid: 697e9926-cde4-51c5-82ab-827ee826b314
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux, topology.kubernetes.io/region: cellar, topology.kubernetes.io/zone: pve1}
  spec: {}
  status:
    allocatable: {cpu: '8', memory: 32Gi, pods: '110'}
    addresses:
    - {type: InternalIP, address: 192.0.2.11}
    nodeInfo: {kubeletVersion: v1.34.3, osImage: Talos (v1.11.5)}
    conditions:
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: coredns
    namespace: kube-system
    uid: e7768fe8-a526-5934-9487-82de51fe4d22
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: coredns, k8s-app: kube-dns}
    generation: 1
    annotations: {deployment.kubernetes.io/revision: '1'}
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: coredns, k8s-app: kube-dns}
    template:
      metadata:
        labels: {app.kubernetes.io/name: coredns, k8s-app: kube-dns}
      spec:
        containers:
        - name: coredns
          image: registry.example/coredns/coredns:v1.12.4
          ports:
          - {containerPort: 53, protocol: UDP}
  status:
    observedGeneration: 1
    replicas: 1
    updatedReplicas: 1
    readyReplicas: 1
    availableReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}
    - {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable, message: ReplicaSet "coredns-f6r59pnrmh"
        has successfully progressed.}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: coredns-f6r59pnrmh
    namespace: kube-system
    uid: 10d7f83d-51d2-59dd-b4d2-ddaaf2a3c830
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: coredns, k8s-app: kube-dns, pod-template-hash: f6r59pnrmh}
    annotations: {deployment.kubernetes.io/revision: '1'}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: coredns, uid: e7768fe8-a526-5934-9487-82de51fe4d22, controller: true}
    generation: 1
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: coredns, k8s-app: kube-dns, pod-template-hash: f6r59pnrmh}
    template:
      metadata:
        labels: {app.kubernetes.io/name: coredns, k8s-app: kube-dns, pod-template-hash: f6r59pnrmh}
      spec:
        containers:
        - name: coredns
          image: registry.example/coredns/coredns:v1.12.4
          ports:
          - {containerPort: 53, protocol: UDP}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: coredns-f6r59pnrmh-p5sxm
    namespace: kube-system
    uid: c7166ac8-87e3-54b9-8abf-1c3ae7f57256
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: coredns, k8s-app: kube-dns, pod-template-hash: f6r59pnrmh}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: coredns-f6r59pnrmh, uid: 10d7f83d-51d2-59dd-b4d2-ddaaf2a3c830, controller: true}
  spec:
    containers:
    - name: coredns
      image: registry.example/coredns/coredns:v1.12.4
      ports:
      - {containerPort: 53, protocol: UDP}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: coredns
      image: registry.example/coredns/coredns:v1.12.4
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.12
- apiVersion: v1
  kind: Service
  metadata: {name: kube-dns, namespace: kube-system, uid: 57c306d6-54d5-5cdf-af6a-ddd74ffa4e3f, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.0.10
    selector: {app.kubernetes.io/name: coredns, k8s-app: kube-dns}
    ports:
    - {name: main, port: 53, targetPort: 53, protocol: UDP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: kube-dns-2ktph
    namespace: kube-system
    uid: 159e9c9a-0d98-56dc-9b33-cacda4eb0927
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: kube-dns}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: kube-dns, uid: 57c306d6-54d5-5cdf-af6a-ddd74ffa4e3f, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 53}
  endpoints:
  - addresses: [10.244.0.12]
    nodeName: w1
    conditions: {ready: true}
    targetRef: {kind: Pod, namespace: kube-system, name: coredns-f6r59pnrmh-p5sxm}
- apiVersion: source.toolkit.fluxcd.io/v1
  kind: GitRepository
  metadata: {name: flux-system, namespace: flux-system, uid: be6a1c51-e7f4-5786-b979-2ead03ad98e6, creationTimestamp: '2030-02-08T12:00:00Z', generation: 1}
  spec:
    interval: 1m
    url: https://git.example.org/home/cluster
    ref: {branch: main}
  status:
    observedGeneration: 1
    artifact: {revision: 'main@sha1:4f1c4f1c4f1c4f1c4f1c4f1c4f1c4f1c4f1c4f1c'}
    conditions:
    - {type: Reconciling, status: 'True', lastTransitionTime: '2030-03-10T11:57:00Z', reason: ProgressingWithRetry, message: building artifact, observedGeneration: 1}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: GitOperationFailed, message: 'failed to checkout and determine
        revision: unable to list remote for ''https://git.example.org/home/cluster'': Get "https://git.example.org/home/cluster/info/refs?service=git-upload-pack":
        dial tcp: lookup git.example.org on 10.96.0.10:53: server misbehaving', observedGeneration: 1}
    - {type: FetchFailed, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z', reason: GitOperationFailed, message: 'failed to checkout and determine
        revision: unable to list remote for ''https://git.example.org/home/cluster'': Get "https://git.example.org/home/cluster/info/refs?service=git-upload-pack":
        dial tcp: lookup git.example.org on 10.96.0.10:53: server misbehaving', observedGeneration: 1}
    - {type: ArtifactInStorage, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: Succeeded, message: stored artifact, observedGeneration: 1}
- apiVersion: v1
  kind: Event
  metadata: {name: flux-system.6ee00c0b3cf48e49, namespace: flux-system, uid: dce51340-d64a-516a-9e76-e30850f9297c, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: GitOperationFailed
  message: 'failed to checkout and determine revision: unable to list remote for ''https://git.example.org/home/cluster'': Get "https://git.example.org/home/cluster/info/refs?service=git-upload-pack":
    dial tcp: lookup git.example.org on 10.96.0.10:53: server misbehaving'
  count: 20
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: source.toolkit.fluxcd.io/v1, kind: GitRepository, name: flux-system, uid: be6a1c51-e7f4-5786-b979-2ead03ad98e6, namespace: flux-system}
==== START logs for container coredns of pod kube-system/coredns-f6r59pnrmh-p5sxm ====
2030-03-10T11:57:22.000000000Z [INFO] 10.244.0.38:41485 - 15314 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:57:26.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54684->169.254.116.108:53: i/o timeout
2030-03-10T11:57:30.000000000Z [INFO] 10.244.0.38:41486 - 15315 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:57:34.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54685->169.254.116.108:53: i/o timeout
2030-03-10T11:57:38.000000000Z [INFO] 10.244.0.38:41487 - 15316 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:57:42.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54686->169.254.116.108:53: i/o timeout
2030-03-10T11:57:46.000000000Z [INFO] 10.244.0.38:41488 - 15317 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:57:50.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54687->169.254.116.108:53: i/o timeout
2030-03-10T11:57:54.000000000Z [INFO] 10.244.0.38:41489 - 15318 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:57:58.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54688->169.254.116.108:53: i/o timeout
2030-03-10T11:58:02.000000000Z [INFO] 10.244.0.38:41490 - 15319 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:58:06.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54689->169.254.116.108:53: i/o timeout
2030-03-10T11:58:10.000000000Z [INFO] 10.244.0.38:41491 - 15320 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:58:14.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54690->169.254.116.108:53: i/o timeout
2030-03-10T11:58:18.000000000Z [INFO] 10.244.0.38:41492 - 15321 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:58:22.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54691->169.254.116.108:53: i/o timeout
2030-03-10T11:58:26.000000000Z [INFO] 10.244.0.38:41493 - 15322 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:58:30.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54692->169.254.116.108:53: i/o timeout
2030-03-10T11:58:34.000000000Z [INFO] 10.244.0.38:41494 - 15323 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:58:38.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54693->169.254.116.108:53: i/o timeout
2030-03-10T11:58:42.000000000Z [INFO] 10.244.0.38:41495 - 15324 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:58:46.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54694->169.254.116.108:53: i/o timeout
2030-03-10T11:58:50.000000000Z [INFO] 10.244.0.38:41496 - 15325 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:58:54.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54695->169.254.116.108:53: i/o timeout
2030-03-10T11:58:58.000000000Z [INFO] 10.244.0.38:41497 - 15326 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:59:02.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54696->169.254.116.108:53: i/o timeout
2030-03-10T11:59:06.000000000Z [INFO] 10.244.0.38:41498 - 15327 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:59:10.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54697->169.254.116.108:53: i/o timeout
2030-03-10T11:59:14.000000000Z [INFO] 10.244.0.38:41499 - 15328 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:59:18.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54698->169.254.116.108:53: i/o timeout
2030-03-10T11:59:22.000000000Z [INFO] 10.244.0.38:41500 - 15329 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:59:26.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54699->169.254.116.108:53: i/o timeout
2030-03-10T11:59:30.000000000Z [INFO] 10.244.0.38:41501 - 15330 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:59:34.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54700->169.254.116.108:53: i/o timeout
2030-03-10T11:59:38.000000000Z [INFO] 10.244.0.38:41502 - 15331 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:59:42.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54701->169.254.116.108:53: i/o timeout
2030-03-10T11:59:46.000000000Z [INFO] 10.244.0.38:41503 - 15332 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:59:50.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54702->169.254.116.108:53: i/o timeout
2030-03-10T11:59:54.000000000Z [INFO] 10.244.0.38:41504 - 15333 "A IN git.example.org. udp 33 false 512" - - 0 2.000258485s
2030-03-10T11:59:58.000000000Z [ERROR] plugin/errors: 2 git.example.org. A: read udp 10.244.0.27:54703->169.254.116.108:53: i/o timeout
==== END logs for container coredns of pod kube-system/coredns-f6r59pnrmh-p5sxm ====
