# Rebuilt from https://github.com/immich-app/immich/issues/16054
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata: {name: w1, uid: b5686d99, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}}
  spec: {podCIDR: 10.244.1.0/24}
  status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, addresses: [{type: InternalIP, address: 192.0.2.11}], nodeInfo: {kubeletVersion: v1.34.3}, conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}]}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: immich, namespace: photos, uid: bc7f842f, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: immich}, generation: 1, annotations: {deployment.kubernetes.io/revision: '1'}}
  spec: {replicas: 1, selector: {matchLabels: {app: immich}}, template: {metadata: {labels: {app: immich}}, spec: {containers: [{name: app, image: 'ghcr.io/immich-app/immich-server:v1.131.3', ports: [{name: http, containerPort: 2283, protocol: TCP}]}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: immich-hbkxbjxlr, namespace: photos, uid: b71718e3, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: immich, pod-template-hash: hbkxbjxlr}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: immich, uid: bc7f842f, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: immich, pod-template-hash: hbkxbjxlr}}, template: {metadata: {labels: {app: immich, pod-template-hash: hbkxbjxlr}}, spec: {containers: [{name: app, image: 'ghcr.io/immich-app/immich-server:v1.131.3', ports: [{name: http, containerPort: 2283, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: immich-hbkxbjxlr-mrhch, namespace: photos, uid: b4a9da96, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: immich, pod-template-hash: hbkxbjxlr}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: immich-hbkxbjxlr, uid: b71718e3, controller: true}]}
  spec: {containers: [{name: app, image: 'ghcr.io/immich-app/immich-server:v1.131.3', ports: [{name: http, containerPort: 2283, protocol: TCP}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'ghcr.io/immich-app/immich-server:v1.131.3', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:20Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: immich-hbkxbjxlr-mrhch.b5928a4d1e49ecf1, namespace: photos, uid: b76e6c63, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod immich-hbkxbjxlr-mrhch_photos(b4a9da96)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: immich-hbkxbjxlr-mrhch, uid: b4a9da96, namespace: photos, fieldPath: 'spec.containers{app}'}
- apiVersion: v1
  kind: Service
  metadata: {name: immich, namespace: photos, uid: b1b89547, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {type: ClusterIP, clusterIP: 10.96.14.7, selector: {app: immich}, ports: [{name: main, port: 2283, targetPort: 2283, protocol: TCP}]}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: immich-x7k2p, namespace: photos, uid: b96602c3, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/service-name: immich}, ownerReferences: [{apiVersion: v1, kind: Service, name: immich, uid: b1b89547, controller: true}]}
  addressType: IPv4
  ports: [{name: main, port: 2283, protocol: TCP}]
  endpoints: [{addresses: [10.244.1.11], conditions: {ready: false}, nodeName: w1, targetRef: {kind: Pod, name: immich-hbkxbjxlr-mrhch, namespace: photos}}]
==== START logs for container app of pod photos/immich-hbkxbjxlr-mrhch ====
Initializing Immich v1.131.3
Detected CPU Cores: 12
Starting api worker
Starting microservices worker
[Nest] 7  - 03/10/2030, 11:58:22 AM     LOG [Microservices:EventRepository] Initialized websocket server
microservices worker error: TypeError: Cannot read properties of undefined (reading 'replace'), stack: TypeError: Cannot read properties of undefined (reading 'replace')
    at queryError (/usr/src/app/node_modules/postgres/cjs/src/connection.js:389:48)
    at Socket.emit (node:events:518:28)
microservices worker exited with code 1
Killing api process
==== END logs for container app of pod photos/immich-hbkxbjxlr-mrhch ====
