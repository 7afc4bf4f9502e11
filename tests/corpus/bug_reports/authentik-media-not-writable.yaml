# The volume belongs to root, and the pod has no fsGroup.
# Rebuilt from https://github.com/goauthentik/authentik/issues/11041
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
  spec: {}
  status:
    allocatable: {cpu: '8', memory: 32Gi, pods: '110'}
    conditions:
    - {type: Ready, status: 'True', reason: KubeletReady, lastTransitionTime: '2030-02-08T12:00:00Z', lastHeartbeatTime: '2030-03-10T12:00:00Z'}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: authentik-media, namespace: auth, uid: 3c4e4d06-b967-5a88-bf16-6a4427e5603f, creationTimestamp: '2030-03-10T11:00:00Z'}
  spec:
    accessModes: [ReadWriteOnce]
    storageClassName: longhorn
    volumeName: pvc-3c1f7a52-9d04-4b6e-8a17-5e2d90c4b7f1
    resources:
      requests: {storage: 5Gi}
  status:
    phase: Bound
    capacity: {storage: 5Gi}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: authentik-server, namespace: auth, uid: b7653ad1-3393-5e5d-b269-2b825c87ed65, creationTimestamp: '2030-03-10T11:00:00Z', generation: 1}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: authentik-server}
    template:
      metadata:
        labels: {app: authentik-server}
      spec:
        containers:
        - {name: main, image: 'example.org/authentik-server:1'}
  status:
    observedGeneration: 1
    replicas: 1
    readyReplicas: 1
    availableReplicas: 1
    updatedReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: authentik-server-5d8f7c9b64
    namespace: auth
    uid: c3ce8c49-4c09-59ef-9246-5bc96db08ce4
    creationTimestamp: '2030-03-10T11:00:00Z'
    generation: 1
    labels: {app: authentik-server, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: authentik-server, uid: b7653ad1-3393-5e5d-b269-2b825c87ed65, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: authentik-server}
    template:
      metadata:
        labels: {app: authentik-server}
      spec:
        containers:
        - {name: main, image: 'example.org/authentik-server:1'}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: authentik-server-5d8f7c9b64-k2x7q
    namespace: auth
    uid: c8934963-e887-5731-993f-a0697a677cdb
    creationTimestamp: '2030-03-10T11:00:00Z'
    labels: {app: authentik-server, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: authentik-server-5d8f7c9b64, uid: c3ce8c49-4c09-59ef-9246-5bc96db08ce4, controller: true}
  spec:
    nodeName: n1
    containers:
    - {name: main, image: 'example.org/authentik-server:1'}
  status:
    phase: Running
    startTime: '2030-03-10T11:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Initialized, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    containerStatuses:
    - name: main
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-03-10T11:00:00Z'}
    podIP: 10.42.0.4
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: authentik-worker, namespace: auth, uid: c61bf305-eeb3-51eb-809b-5cac12127820, creationTimestamp: '2030-03-10T11:00:00Z', generation: 1}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: authentik-worker}
    template:
      metadata:
        labels: {app: authentik-worker}
      spec:
        containers:
        - name: main
          image: example.org/authentik-worker:1
          volumeMounts:
          - {name: data, mountPath: /media}
        volumes:
        - name: data
          persistentVolumeClaim: {claimName: authentik-media}
  status:
    observedGeneration: 1
    replicas: 1
    readyReplicas: 0
    availableReplicas: 0
    updatedReplicas: 1
    conditions:
    - {type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:00:00Z'}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: authentik-worker-5d8f7c9b64
    namespace: auth
    uid: 5af617a3-0d46-523d-bfdb-990e2d384326
    creationTimestamp: '2030-03-10T11:00:00Z'
    generation: 1
    labels: {app: authentik-worker, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: authentik-worker, uid: c61bf305-eeb3-51eb-809b-5cac12127820, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: authentik-worker}
    template:
      metadata:
        labels: {app: authentik-worker}
      spec:
        containers:
        - name: main
          image: example.org/authentik-worker:1
          volumeMounts:
          - {name: data, mountPath: /media}
        volumes:
        - name: data
          persistentVolumeClaim: {claimName: authentik-media}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 0, availableReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: authentik-worker-5d8f7c9b64-k2x7q
    namespace: auth
    uid: 802bf220-884f-5b02-a44d-08f3cd1e9ebb
    creationTimestamp: '2030-03-10T11:00:00Z'
    labels: {app: authentik-worker, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: authentik-worker-5d8f7c9b64, uid: 5af617a3-0d46-523d-bfdb-990e2d384326, controller: true}
  spec:
    nodeName: n1
    containers:
    - name: main
      image: example.org/authentik-worker:1
      volumeMounts:
      - {name: data, mountPath: /media}
    volumes:
    - name: data
      persistentVolumeClaim: {claimName: authentik-media}
  status:
    phase: Running
    startTime: '2030-03-10T11:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Initialized, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Ready, status: 'False', reason: ContainersNotReady, lastTransitionTime: '2030-03-10T11:00:00Z'}
    containerStatuses:
    - name: main
      ready: false
      started: false
      restartCount: 14
      state:
        waiting: {reason: CrashLoopBackOff}
      lastState:
        terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:55Z', finishedAt: '2030-03-10T11:59:00Z'}
    podIP: 10.42.0.7
==== START logs for container main of pod auth/authentik-worker-5d8f7c9b64-k2x7q ====
{"event": "Not running as root, disabling permission fixes", "level": "info", "logger": "bootstrap"}
Traceback (most recent call last):
  File "/lifecycle/system_migrations/tenant_files.py", line 15, in run
  File "/usr/local/lib/python3.12/pathlib.py", line 1311, in mkdir
PermissionError: [Errno 13] Permission denied: '/media/public'
==== END logs for container main of pod auth/authentik-worker-5d8f7c9b64-k2x7q ====
