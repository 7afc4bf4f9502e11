# Rebuilt from https://github.com/immich-app/immich-charts/issues/130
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
  metadata: {name: immich, namespace: photos, uid: bc7f842f, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: immich}, generation: 2, annotations: {deployment.kubernetes.io/revision: '2'}}
  spec: {replicas: 1, selector: {matchLabels: {app: immich}}, template: {metadata: {labels: {app: immich}}, spec: {containers: [{name: app, image: 'ghcr.io/immich-app/immich-server:v1.118.0', ports: [{name: http, containerPort: 3001, protocol: TCP}], livenessProbe: {httpGet: {path: /api/server/ping, port: http, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1}}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 2, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'False', lastTransitionTime: '2030-03-10T11:30:00Z', reason: ProgressDeadlineExceeded, message: ReplicaSet "immich-8wfkpmggb" has timed out progressing.}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: immich-hbkxbjxlr, namespace: photos, uid: b71718e3, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: immich, pod-template-hash: hbkxbjxlr}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: immich, uid: bc7f842f, controller: true}], generation: 1}
  spec: {replicas: 0, selector: {matchLabels: {app: immich, pod-template-hash: hbkxbjxlr}}, template: {metadata: {labels: {app: immich, pod-template-hash: hbkxbjxlr}}, spec: {containers: [{name: app, image: 'ghcr.io/immich-app/immich-server:v1.116.2', ports: [{name: http, containerPort: 3001, protocol: TCP}], livenessProbe: {httpGet: {path: /api/server/ping, port: http, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1}}]}}}
  status: {observedGeneration: 1, replicas: 0}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: immich-8wfkpmggb, namespace: photos, uid: bfa1673a, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: immich, pod-template-hash: 8wfkpmggb}, annotations: {deployment.kubernetes.io/revision: '2'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: immich, uid: bc7f842f, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: immich, pod-template-hash: 8wfkpmggb}}, template: {metadata: {labels: {app: immich, pod-template-hash: 8wfkpmggb}}, spec: {containers: [{name: app, image: 'ghcr.io/immich-app/immich-server:v1.118.0', ports: [{name: http, containerPort: 3001, protocol: TCP}], livenessProbe: {httpGet: {path: /api/server/ping, port: http, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1}}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: immich-8wfkpmggb-vv5jg, namespace: photos, uid: bc8a05e8, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: immich, pod-template-hash: 8wfkpmggb}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: immich-8wfkpmggb, uid: bfa1673a, controller: true}]}
  spec: {containers: [{name: app, image: 'ghcr.io/immich-app/immich-server:v1.118.0', ports: [{name: http, containerPort: 3001, protocol: TCP}], livenessProbe: {httpGet: {path: /api/server/ping, port: http, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1}}], nodeName: w1}
  status: {phase: Running, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'ghcr.io/immich-app/immich-server:v1.118.0', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 143, reason: Error, startedAt: '2030-03-10T11:57:30Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: immich-8wfkpmggb-vv5jg.b880e55a7572c88a, namespace: photos, uid: bbf7b53a, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod immich-8wfkpmggb-vv5jg_photos(bc8a05e8)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: immich-8wfkpmggb-vv5jg, uid: bc8a05e8, namespace: photos, fieldPath: 'spec.containers{app}'}
- apiVersion: v1
  kind: Event
  metadata: {name: immich-8wfkpmggb-vv5jg.bccb71afa47fc625, namespace: photos, uid: bcaae3b0, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: Unhealthy
  message: 'Liveness probe failed: Get "http://10.244.1.11:3001/api/server/ping": dial tcp 10.244.1.11:3001: connect: connection refused'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: immich-8wfkpmggb-vv5jg, uid: bc8a05e8, namespace: photos, fieldPath: 'spec.containers{app}'}
- apiVersion: v1
  kind: Event
  metadata: {name: immich-8wfkpmggb-vv5jg.b9bd0c405c1a76b3, namespace: photos, uid: bb3d4bc1, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Normal
  reason: Killing
  message: Container app failed liveness probe, will be restarted
  count: 12
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: immich-8wfkpmggb-vv5jg, uid: bc8a05e8, namespace: photos, fieldPath: 'spec.containers{app}'}
==== START logs for container app of pod photos/immich-8wfkpmggb-vv5jg ====
Detected CPU Cores: 12
Starting api worker
Starting microservices worker
[Nest] 7  - 03/10/2030, 11:58:22 AM     LOG [Microservices:EventRepository] Initialized websocket server
[Nest] 17  - 03/10/2030, 11:58:23 AM     LOG [Api:NestApplication] Nest application successfully started
[Nest] 17  - 03/10/2030, 11:58:23 AM     LOG [Api:Bootstrap] Immich Server is listening on http://[::1]:2283 [v1.118.0] [PRODUCTION]
==== END logs for container app of pod photos/immich-8wfkpmggb-vv5jg ====
