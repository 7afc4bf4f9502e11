# The token is wrong. The outpost has no probe and is Ready; with only a log as evidence, a warning is enough.
# Rebuilt from https://github.com/goauthentik/authentik/issues/11454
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
    podIP: 10.42.0.3
- apiVersion: v1
  kind: Service
  metadata: {name: authentik-server, namespace: auth, uid: d26d223f-005d-5749-bdb1-3520471eb65e, creationTimestamp: '2030-03-10T11:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.4
    selector: {app: authentik-server}
    ports:
    - {port: 80, targetPort: 80, protocol: TCP}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: authentik-outpost, namespace: auth, uid: f8dc193b-d2eb-524f-a65b-2b8e15db141f, creationTimestamp: '2030-03-10T11:00:00Z', generation: 1}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: authentik-outpost}
    template:
      metadata:
        labels: {app: authentik-outpost}
      spec:
        containers:
        - name: main
          image: example.org/authentik-outpost:1
          env:
          - name: AUTHENTIK_HOST
            valueFrom:
              secretKeyRef: {name: authentik-outpost-api, key: host}
          - name: AUTHENTIK_TOKEN
            valueFrom:
              secretKeyRef: {name: authentik-outpost-api, key: token}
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
    name: authentik-outpost-5d8f7c9b64
    namespace: auth
    uid: 813dd4fd-ca7a-5fd2-a86f-ae33ad804234
    creationTimestamp: '2030-03-10T11:00:00Z'
    generation: 1
    labels: {app: authentik-outpost, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: authentik-outpost, uid: f8dc193b-d2eb-524f-a65b-2b8e15db141f, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: authentik-outpost}
    template:
      metadata:
        labels: {app: authentik-outpost}
      spec:
        containers:
        - name: main
          image: example.org/authentik-outpost:1
          env:
          - name: AUTHENTIK_HOST
            valueFrom:
              secretKeyRef: {name: authentik-outpost-api, key: host}
          - name: AUTHENTIK_TOKEN
            valueFrom:
              secretKeyRef: {name: authentik-outpost-api, key: token}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: authentik-outpost-5d8f7c9b64-k2x7q
    namespace: auth
    uid: 5162c9d7-691f-5ee6-af07-cc855f3a6af9
    creationTimestamp: '2030-03-10T11:00:00Z'
    labels: {app: authentik-outpost, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: authentik-outpost-5d8f7c9b64, uid: 813dd4fd-ca7a-5fd2-a86f-ae33ad804234, controller: true}
  spec:
    nodeName: n1
    containers:
    - name: main
      image: example.org/authentik-outpost:1
      env:
      - name: AUTHENTIK_HOST
        valueFrom:
          secretKeyRef: {name: authentik-outpost-api, key: host}
      - name: AUTHENTIK_TOKEN
        valueFrom:
          secretKeyRef: {name: authentik-outpost-api, key: token}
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
    podIP: 10.42.0.7
==== START logs for container main of pod auth/authentik-outpost-5d8f7c9b64-k2x7q ====
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:00Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:03Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:06Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:09Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:12Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:15Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:18Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:21Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:24Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:27Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:30Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:33Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:36Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:39Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:42Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:45Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:48Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:51Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:54Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:57:57Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:00Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:03Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:06Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:09Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:12Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:15Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:18Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:21Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:24Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:27Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:30Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:33Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:36Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:39Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:42Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:45Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:48Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:51Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:54Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:58:57Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:00Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:03Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:06Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:09Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:12Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:15Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:18Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:21Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:24Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:27Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:30Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:33Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:36Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:39Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:42Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:45Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:48Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:51Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:54Z"}
{"error":"403 Forbidden","event":"Failed to fetch outpost configuration, retrying in 3 seconds","level":"error","logger":"authentik.outpost.ak-api-controller","timestamp":"2030-03-10T11:59:57Z"}
==== END logs for container main of pod auth/authentik-outpost-5d8f7c9b64-k2x7q ====
