# Rebuilt from https://github.com/yampelo/beagle/issues/77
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
  metadata: {name: beagle, namespace: tools, uid: b8162605, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: beagle}, generation: 1, annotations: {deployment.kubernetes.io/revision: '1'}}
  spec: {replicas: 1, selector: {matchLabels: {app: beagle}}, template: {metadata: {labels: {app: beagle}}, spec: {containers: [{name: app, image: 'registry.example.org/beagle:1.0.5', ports: [{name: http, containerPort: 5000, protocol: TCP}]}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: beagle-bmdqdqvk7, namespace: tools, uid: b59a1276, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: beagle, pod-template-hash: bmdqdqvk7}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: beagle, uid: b8162605, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: beagle, pod-template-hash: bmdqdqvk7}}, template: {metadata: {labels: {app: beagle, pod-template-hash: bmdqdqvk7}}, spec: {containers: [{name: app, image: 'registry.example.org/beagle:1.0.5', ports: [{name: http, containerPort: 5000, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: beagle-bmdqdqvk7-fdb8z, namespace: tools, uid: bca0511b, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: beagle, pod-template-hash: bmdqdqvk7}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: beagle-bmdqdqvk7, uid: b59a1276, controller: true}]}
  spec: {containers: [{name: app, image: 'registry.example.org/beagle:1.0.5', ports: [{name: http, containerPort: 5000, protocol: TCP}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'registry.example.org/beagle:1.0.5', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:20Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: beagle-bmdqdqvk7-fdb8z.b5ad74510543131b, namespace: tools, uid: b75da8e1, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod beagle-bmdqdqvk7-fdb8z_tools(bca0511b)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: beagle-bmdqdqvk7-fdb8z, uid: bca0511b, namespace: tools, fieldPath: 'spec.containers{app}'}
==== START logs for container app of pod tools/beagle-bmdqdqvk7-fdb8z ====
[2030-03-10 11:58:23 +0000] [1] [INFO] Starting gunicorn 23.0.0
[2030-03-10 11:58:23 +0000] [1] [INFO] Listening at: http://0.0.0.0:5000 (1)
[2030-03-10 11:58:23 +0000] [1] [INFO] Using worker: sync
[2030-03-10 11:58:23 +0000] [6] [INFO] Booting worker with pid: 6
[2030-03-10 11:58:23 +0000] [6] [ERROR] Exception in worker process
Traceback (most recent call last):
  File "/usr/local/lib/python3.6/site-packages/gunicorn/arbiter.py", line 583, in spawn_worker
    worker.init_process()
ImportError: cannot import name 'soft_unicode'
[2030-03-10 11:58:23 +0000] [6] [INFO] Worker exiting (pid: 6)
Traceback (most recent call last):
  File "/usr/local/lib/python3.6/site-packages/gunicorn/arbiter.py", line 525, in reap_workers
    raise HaltServer(reason, self.WORKER_BOOT_ERROR)
gunicorn.errors.HaltServer: <HaltServer 'Worker failed to boot.' 3>

During handling of the above exception, another exception occurred:

Traceback (most recent call last):
  File "/usr/local/lib/python3.6/site-packages/gunicorn/arbiter.py", line 525, in reap_workers
    raise HaltServer(reason, self.WORKER_BOOT_ERROR)
gunicorn.errors.HaltServer: <HaltServer 'Worker failed to boot.' 3>
==== END logs for container app of pod tools/beagle-bmdqdqvk7-fdb8z ====
