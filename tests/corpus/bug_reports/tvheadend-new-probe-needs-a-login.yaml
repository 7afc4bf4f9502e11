# Rebuilt from https://github.com/trueforge-org/truecharts/issues/8076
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
  metadata: {name: tvheadend, namespace: media, uid: b77b0681, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: tvheadend}, generation: 2, annotations: {deployment.kubernetes.io/revision: '2'}}
  spec: {replicas: 1, selector: {matchLabels: {app: tvheadend}}, template: {metadata: {labels: {app: tvheadend}}, spec: {containers: [{name: app, image: 'registry.example.org/tvheadend:4.3', ports: [{name: http, containerPort: 9981, protocol: TCP}], startupProbe: {httpGet: {path: /, port: 9981, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1}}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 2, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'False', lastTransitionTime: '2030-03-10T11:30:00Z', reason: ProgressDeadlineExceeded, message: ReplicaSet "tvheadend-spk22pvhc" has timed out progressing.}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: tvheadend-5rdb2v22k, namespace: media, uid: b7022e47, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: tvheadend, pod-template-hash: 5rdb2v22k}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: tvheadend, uid: b77b0681, controller: true}], generation: 1}
  spec: {replicas: 0, selector: {matchLabels: {app: tvheadend, pod-template-hash: 5rdb2v22k}}, template: {metadata: {labels: {app: tvheadend, pod-template-hash: 5rdb2v22k}}, spec: {containers: [{name: app, image: 'registry.example.org/tvheadend:4.3', ports: [{name: http, containerPort: 9981, protocol: TCP}], startupProbe: {tcpSocket: {port: 9981}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1}}]}}}
  status: {observedGeneration: 1, replicas: 0}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: tvheadend-spk22pvhc, namespace: media, uid: b5d643dc, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: tvheadend, pod-template-hash: spk22pvhc}, annotations: {deployment.kubernetes.io/revision: '2'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: tvheadend, uid: b77b0681, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: tvheadend, pod-template-hash: spk22pvhc}}, template: {metadata: {labels: {app: tvheadend, pod-template-hash: spk22pvhc}}, spec: {containers: [{name: app, image: 'registry.example.org/tvheadend:4.3', ports: [{name: http, containerPort: 9981, protocol: TCP}], startupProbe: {httpGet: {path: /, port: 9981, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1}}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: tvheadend-spk22pvhc-ksc9d, namespace: media, uid: b6248f7e, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: tvheadend, pod-template-hash: spk22pvhc}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: tvheadend-spk22pvhc, uid: b5d643dc, controller: true}]}
  spec: {containers: [{name: app, image: 'registry.example.org/tvheadend:4.3', ports: [{name: http, containerPort: 9981, protocol: TCP}], startupProbe: {httpGet: {path: /, port: 9981, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1}}], nodeName: w1}
  status: {phase: Running, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'registry.example.org/tvheadend:4.3', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 0, reason: Completed, startedAt: '2030-03-10T11:57:30Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: tvheadend-spk22pvhc-ksc9d.bd5c3b9e9a0910e4, namespace: media, uid: b8230d41, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod tvheadend-spk22pvhc-ksc9d_media(b6248f7e)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: tvheadend-spk22pvhc-ksc9d, uid: b6248f7e, namespace: media, fieldPath: 'spec.containers{app}'}
- apiVersion: v1
  kind: Event
  metadata: {name: tvheadend-spk22pvhc-ksc9d.ba78fa47d4f07e66, namespace: media, uid: b15b6e30, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: Unhealthy
  message: 'Startup probe failed: HTTP probe failed with statuscode: 401'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: tvheadend-spk22pvhc-ksc9d, uid: b6248f7e, namespace: media, fieldPath: 'spec.containers{app}'}
- apiVersion: v1
  kind: Event
  metadata: {name: tvheadend-spk22pvhc-ksc9d.b088f7dbac6a40e3, namespace: media, uid: b8d4d63b, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Normal
  reason: Killing
  message: Container app failed startup probe, will be restarted
  count: 12
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: tvheadend-spk22pvhc-ksc9d, uid: b6248f7e, namespace: media, fieldPath: 'spec.containers{app}'}
==== START logs for container app of pod media/tvheadend-spk22pvhc-ksc9d ====
[ls.io-init] done.
2030-03-10 11:57:33.101 [   INFO] main: Log started
2030-03-10 11:57:33.140 [   INFO] http: Starting HTTP server 0.0.0.0:9981
2030-03-10 11:57:34.002 [ NOTICE] START: HTS Tvheadend version 4.3 started
2030-03-10 11:58:05.000 [  ERROR] http: 10.244.1.1: HTTP/1.1 GET (1) / -- 401
2030-03-10 11:58:15.000 [  ERROR] http: 10.244.1.1: HTTP/1.1 GET (1) / -- 401
2030-03-10 11:58:25.000 [  ERROR] http: 10.244.1.1: HTTP/1.1 GET (1) / -- 401
2030-03-10 11:58:29.000 [ NOTICE] STOP: Exiting HTS Tvheadend
==== END logs for container app of pod media/tvheadend-spk22pvhc-ksc9d ====
