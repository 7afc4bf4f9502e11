# Rebuilt from https://github.com/ovosimpatico/xtream2m3u/issues/17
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
  metadata: {name: playlist, namespace: media, uid: be8dbd67, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: playlist}, generation: 2, annotations: {deployment.kubernetes.io/revision: '2'}}
  spec: {replicas: 1, selector: {matchLabels: {app: playlist}}, template: {metadata: {labels: {app: playlist}}, spec: {containers: [{name: app, image: 'registry.example.org/playlist:0.2.0', ports: [{name: http, containerPort: 5000, protocol: TCP}]}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 2, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'False', lastTransitionTime: '2030-03-10T11:30:00Z', reason: ProgressDeadlineExceeded, message: ReplicaSet "playlist-w8px5cgnj" has timed out progressing.}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: playlist-jwgrjxr5p, namespace: media, uid: b9cda783, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: playlist, pod-template-hash: jwgrjxr5p}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: playlist, uid: be8dbd67, controller: true}], generation: 1}
  spec: {replicas: 0, selector: {matchLabels: {app: playlist, pod-template-hash: jwgrjxr5p}}, template: {metadata: {labels: {app: playlist, pod-template-hash: jwgrjxr5p}}, spec: {containers: [{name: app, image: 'registry.example.org/playlist:0.1.4', ports: [{name: http, containerPort: 5000, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 0}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: playlist-w8px5cgnj, namespace: media, uid: bc98f857, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: playlist, pod-template-hash: w8px5cgnj}, annotations: {deployment.kubernetes.io/revision: '2'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: playlist, uid: be8dbd67, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: playlist, pod-template-hash: w8px5cgnj}}, template: {metadata: {labels: {app: playlist, pod-template-hash: w8px5cgnj}}, spec: {containers: [{name: app, image: 'registry.example.org/playlist:0.2.0', ports: [{name: http, containerPort: 5000, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: playlist-w8px5cgnj-7pjx8, namespace: media, uid: b22911c2, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: playlist, pod-template-hash: w8px5cgnj}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: playlist-w8px5cgnj, uid: bc98f857, controller: true}]}
  spec: {containers: [{name: app, image: 'registry.example.org/playlist:0.2.0', ports: [{name: http, containerPort: 5000, protocol: TCP}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'registry.example.org/playlist:0.2.0', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 4, reason: Error, startedAt: '2030-03-10T11:58:20Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: playlist-w8px5cgnj-7pjx8.bceb10ee0d682e63, namespace: media, uid: bb5cdf96, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod playlist-w8px5cgnj-7pjx8_media(b22911c2)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: playlist-w8px5cgnj-7pjx8, uid: b22911c2, namespace: media, fieldPath: 'spec.containers{app}'}
==== START logs for container app of pod media/playlist-w8px5cgnj-7pjx8 ====
[2030-03-10 11:58:23 +0000] [1] [INFO] Starting gunicorn 23.0.0
[2030-03-10 11:58:23 +0000] [1] [INFO] Listening at: http://0.0.0.0:5000 (1)
[2030-03-10 11:58:23 +0000] [1] [INFO] Using worker: sync
[2030-03-10 11:58:23 +0000] [6] [INFO] Booting worker with pid: 6
Failed to find attribute 'app' in 'run'.
[2030-03-10 11:58:23 +0000] [6] [INFO] Worker exiting (pid: 6)
[2030-03-10 11:58:23 +0000] [1] [ERROR] Worker (pid:6) exited with code 4
[2030-03-10 11:58:23 +0000] [1] [ERROR] Shutting down: Master
[2030-03-10 11:58:23 +0000] [1] [ERROR] Reason: App failed to load.
==== END logs for container app of pod media/playlist-w8px5cgnj-7pjx8 ====
