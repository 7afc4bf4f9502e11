# Expected: without -v, the finding quotes the exception.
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
    name: synapse
    namespace: chat
    uid: 41867558-29ec-5150-a286-4ba205e02546
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: synapse, helm.toolkit.fluxcd.io/name: synapse, helm.toolkit.fluxcd.io/namespace: chat, app.kubernetes.io/managed-by: Helm}
    annotations: {meta.helm.sh/release-name: synapse, meta.helm.sh/release-namespace: chat, deployment.kubernetes.io/revision: '1'}
    generation: 1
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: synapse}
    template:
      metadata:
        labels: {app.kubernetes.io/name: synapse}
      spec:
        containers:
        - name: synapse
          image: registry.example/element-hq/synapse:v1.139.0
          ports:
          - {containerPort: 8008, protocol: TCP}
  status:
    observedGeneration: 1
    replicas: 1
    updatedReplicas: 1
    readyReplicas: 0
    availableReplicas: 0
    conditions:
    - {type: Available, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have
        minimum availability.}
    - {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable, message: ReplicaSet "synapse-9lmkl7qf4j"
        has successfully progressed.}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: synapse-9lmkl7qf4j
    namespace: chat
    uid: e8489706-cc8b-5091-992a-01b2baced8d1
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: synapse, pod-template-hash: 9lmkl7qf4j}
    annotations: {deployment.kubernetes.io/revision: '1'}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: synapse, uid: 41867558-29ec-5150-a286-4ba205e02546, controller: true}
    generation: 1
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: synapse, pod-template-hash: 9lmkl7qf4j}
    template:
      metadata:
        labels: {app.kubernetes.io/name: synapse, pod-template-hash: 9lmkl7qf4j}
      spec:
        containers:
        - name: synapse
          image: registry.example/element-hq/synapse:v1.139.0
          ports:
          - {containerPort: 8008, protocol: TCP}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 0, availableReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: synapse-9lmkl7qf4j-c95bl
    namespace: chat
    uid: 05c6d76a-0f9a-5820-81ea-4f597d1303e5
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app.kubernetes.io/name: synapse, pod-template-hash: 9lmkl7qf4j}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: synapse-9lmkl7qf4j, uid: e8489706-cc8b-5091-992a-01b2baced8d1, controller: true}
  spec:
    containers:
    - name: synapse
      image: registry.example/element-hq/synapse:v1.139.0
      ports:
      - {containerPort: 8008, protocol: TCP}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [synapse]'}
    containerStatuses:
    - name: synapse
      image: registry.example/element-hq/synapse:v1.139.0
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
  metadata: {name: synapse-9lmkl7qf4j-c95bl.e4cd8c3591412ae1, namespace: chat, uid: 200ee037-ce81-55b5-acd5-0b7a884753a6, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container synapse in pod synapse-9lmkl7qf4j-c95bl_chat(05c6d76a-0f9a-5820-81ea-4f597d1303e5)
  count: 400
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: synapse-9lmkl7qf4j-c95bl, uid: 05c6d76a-0f9a-5820-81ea-4f597d1303e5, namespace: chat, fieldPath: 'spec.containers{synapse}'}
- apiVersion: v1
  kind: Service
  metadata: {name: synapse, namespace: chat, uid: 5b203ba4-ddcc-5b00-8f77-c4d1992b6611, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.13
    selector: {app.kubernetes.io/name: synapse}
    ports:
    - {name: main, port: 8008, targetPort: 8008, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: synapse-9lmkl
    namespace: chat
    uid: 59eb8678-a10d-598e-9b1d-7f335185947e
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: synapse}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: synapse, uid: 5b203ba4-ddcc-5b00-8f77-c4d1992b6611, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 8008}
  endpoints:
  - addresses: [10.244.0.12]
    nodeName: w1
    conditions: {ready: false}
    targetRef: {kind: Pod, namespace: chat, name: synapse-9lmkl7qf4j-c95bl}
==== START logs for container synapse of pod chat/synapse-9lmkl7qf4j-c95bl ====
2030-03-10 11:58:29,267 - synapse.app._base - 207 - ERROR - main - Exception during startup
Traceback (most recent call last):
  File "/usr/local/lib/python3.12/site-packages/synapse/app/homeserver.py", line 341, in setup
    hs.setup()
  File "/usr/local/lib/python3.12/site-packages/synapse/storage/engines/postgres.py", line 156, in check_new_database
    raise IncorrectDatabaseSetup(
synapse.storage.engines._base.IncorrectDatabaseSetup: Database is incorrectly configured:

    - 'COLLATE' is set to 'c'. Should be 'C'
    - 'CTYPE' is set to 'c'. Should be 'C'

See docs/postgres.md for more information.
==== END logs for container synapse of pod chat/synapse-9lmkl7qf4j-c95bl ====
