# The server connects to the wrong Redis host until its probe kills it. The probe is correct.
# Rebuilt from https://github.com/goauthentik/helm/issues/39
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
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: authentik-redis-master, namespace: auth, uid: 801b24b2-5570-5a17-b3f2-f2e01d53a218, creationTimestamp: '2030-03-10T11:00:00Z', generation: 1}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: authentik-redis-master}
    template:
      metadata:
        labels: {app: authentik-redis-master}
      spec:
        containers:
        - {name: main, image: 'example.org/authentik-redis-master:1'}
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
    name: authentik-redis-master-5d8f7c9b64
    namespace: auth
    uid: add56f8b-9e7b-55ea-979c-3bd62b3e5370
    creationTimestamp: '2030-03-10T11:00:00Z'
    generation: 1
    labels: {app: authentik-redis-master, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: authentik-redis-master, uid: 801b24b2-5570-5a17-b3f2-f2e01d53a218, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: authentik-redis-master}
    template:
      metadata:
        labels: {app: authentik-redis-master}
      spec:
        containers:
        - {name: main, image: 'example.org/authentik-redis-master:1'}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: authentik-redis-master-5d8f7c9b64-k2x7q
    namespace: auth
    uid: 874884a6-7be3-5a3d-9f69-424ba5cf039b
    creationTimestamp: '2030-03-10T11:00:00Z'
    labels: {app: authentik-redis-master, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: authentik-redis-master-5d8f7c9b64, uid: add56f8b-9e7b-55ea-979c-3bd62b3e5370, controller: true}
  spec:
    nodeName: n1
    containers:
    - {name: main, image: 'example.org/authentik-redis-master:1'}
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
    podIP: 10.42.0.3
- apiVersion: v1
  kind: Service
  metadata: {name: authentik-redis-master, namespace: auth, uid: 2aa141b7-cf48-5727-a626-f812e0235818, creationTimestamp: '2030-03-10T11:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.4
    selector: {app: authentik-redis-master}
    ports:
    - {port: 6379, targetPort: 6379, protocol: TCP}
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
        - name: main
          image: example.org/authentik-server:1
          env:
          - {name: AUTHENTIK_REDIS__HOST, value: authentik-redis-master}
          ports:
          - {containerPort: 9000}
          livenessProbe:
            httpGet: {path: /-/health/live/, port: 9000}
            initialDelaySeconds: 50
            periodSeconds: 10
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
        - name: main
          image: example.org/authentik-server:1
          env:
          - {name: AUTHENTIK_REDIS__HOST, value: authentik-redis-master}
          ports:
          - {containerPort: 9000}
          livenessProbe:
            httpGet: {path: /-/health/live/, port: 9000}
            initialDelaySeconds: 50
            periodSeconds: 10
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 0, availableReplicas: 0}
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
    - name: main
      image: example.org/authentik-server:1
      env:
      - {name: AUTHENTIK_REDIS__HOST, value: authentik-redis-master}
      ports:
      - {containerPort: 9000}
      livenessProbe:
        httpGet: {path: /-/health/live/, port: 9000}
        initialDelaySeconds: 50
        periodSeconds: 10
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
        terminated: {exitCode: 137, reason: Error, startedAt: '2030-03-10T11:57:10Z', finishedAt: '2030-03-10T11:59:00Z'}
    podIP: 10.42.0.7
- apiVersion: v1
  kind: Event
  metadata: {name: authentik-server-5d8f7c9b64-k2x7q.8, namespace: auth, uid: 8a7a5b15-6b23-5533-9bd5-36808d2be5f1, creationTimestamp: '2030-03-10T11:00:00Z'}
  type: Warning
  reason: Unhealthy
  message: 'Liveness probe failed: Get "http://10.42.0.7:9000/-/health/live/": dial tcp 10.42.0.7:9000: connect: connection refused'
  count: 30
  firstTimestamp: '2030-03-10T11:00:00Z'
  lastTimestamp: '2030-03-10T11:58:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: authentik-server-5d8f7c9b64-k2x7q, namespace: auth, uid: c8934963-e887-5731-993f-a0697a677cdb}
==== START logs for container main of pod auth/authentik-server-5d8f7c9b64-k2x7q ====
{"event": "Redis Connection failed, retrying... (Error 111 connecting to None:6379. Connection refused.)", "level": "info", "logger": "__main__", "timestamp": 1899374328.299}
{"event": "Redis Connection failed, retrying... (Error 111 connecting to None:6379. Connection refused.)", "level": "info", "logger": "__main__", "timestamp": 1899374329.299}
{"event": "Redis Connection failed, retrying... (Error 111 connecting to None:6379. Connection refused.)", "level": "info", "logger": "__main__", "timestamp": 1899374330.299}
{"event": "Redis Connection failed, retrying... (Error 111 connecting to None:6379. Connection refused.)", "level": "info", "logger": "__main__", "timestamp": 1899374331.299}
{"event": "Redis Connection failed, retrying... (Error 111 connecting to None:6379. Connection refused.)", "level": "info", "logger": "__main__", "timestamp": 1899374332.299}
{"event": "Redis Connection failed, retrying... (Error 111 connecting to None:6379. Connection refused.)", "level": "info", "logger": "__main__", "timestamp": 1899374333.299}
{"event": "Redis Connection failed, retrying... (Error 111 connecting to None:6379. Connection refused.)", "level": "info", "logger": "__main__", "timestamp": 1899374334.299}
{"event": "Redis Connection failed, retrying... (Error 111 connecting to None:6379. Connection refused.)", "level": "info", "logger": "__main__", "timestamp": 1899374335.299}
{"event": "Redis Connection failed, retrying... (Error 111 connecting to None:6379. Connection refused.)", "level": "info", "logger": "__main__", "timestamp": 1899374336.299}
{"event": "Redis Connection failed, retrying... (Error 111 connecting to None:6379. Connection refused.)", "level": "info", "logger": "__main__", "timestamp": 1899374337.299}
{"event": "Redis Connection failed, retrying... (Error 111 connecting to None:6379. Connection refused.)", "level": "info", "logger": "__main__", "timestamp": 1899374338.299}
{"event": "Redis Connection failed, retrying... (Error 111 connecting to None:6379. Connection refused.)", "level": "info", "logger": "__main__", "timestamp": 1899374339.299}
==== END logs for container main of pod auth/authentik-server-5d8f7c9b64-k2x7q ====
