# An interrupted Helm operation blocks every upgrade.
# Rebuilt from https://github.com/fluxcd/helm-controller/issues/149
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
  metadata: {name: helm-controller, namespace: flux-system, uid: a1642013-d86c-5174-899e-8ff9f33e6480, creationTimestamp: '2030-03-10T11:00:00Z', generation: 1}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: helm-controller}
    template:
      metadata:
        labels: {app: helm-controller}
      spec:
        containers:
        - {name: main, image: 'example.org/helm-controller:1'}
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
    name: helm-controller-5d8f7c9b64
    namespace: flux-system
    uid: bfac72e9-7cb3-5feb-b72d-eb5783899878
    creationTimestamp: '2030-03-10T11:00:00Z'
    generation: 1
    labels: {app: helm-controller, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: helm-controller, uid: a1642013-d86c-5174-899e-8ff9f33e6480, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: helm-controller}
    template:
      metadata:
        labels: {app: helm-controller}
      spec:
        containers:
        - {name: main, image: 'example.org/helm-controller:1'}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: helm-controller-5d8f7c9b64-k2x7q
    namespace: flux-system
    uid: 0353aeab-67e5-5b35-891d-7cf4eb3ed530
    creationTimestamp: '2030-03-10T11:00:00Z'
    labels: {app: helm-controller, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: helm-controller-5d8f7c9b64, uid: bfac72e9-7cb3-5feb-b72d-eb5783899878, controller: true}
  spec:
    nodeName: n1
    containers:
    - {name: main, image: 'example.org/helm-controller:1'}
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
- apiVersion: helm.toolkit.fluxcd.io/v2beta1
  kind: HelmRelease
  metadata: {name: wiki, namespace: apps, uid: 6269a494-5f42-54d6-b973-d5494928dd9c, creationTimestamp: '2030-03-10T11:00:00Z', generation: 1}
  spec:
    interval: 30m
    chart:
      spec:
        chart: wiki
        version: 1.0.0
        sourceRef: {kind: HelmRepository, name: charts}
  status:
    conditions:
    - {type: Ready, status: 'False', reason: UpgradeFailed, message: upgrade retries exhausted, lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Released, status: 'False', reason: UpgradeFailed, message: 'Helm upgrade failed: another operation (install/upgrade/rollback) is in progress', lastTransitionTime: '2030-03-10T11:00:00Z'}
    helmChart: apps/apps-wiki
    observedGeneration: 1
    failures: 12
    upgradeFailures: 1
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: wiki, namespace: apps, uid: 11bbce72-2f52-5327-9a89-437746823989, creationTimestamp: '2030-03-10T11:00:00Z', generation: 1}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: wiki}
    template:
      metadata:
        labels: {app: wiki}
      spec:
        containers:
        - {name: main, image: 'example.org/wiki:1'}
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
    name: wiki-5d8f7c9b64
    namespace: apps
    uid: d3b6c505-f024-5306-b02d-f80389a9999b
    creationTimestamp: '2030-03-10T11:00:00Z'
    generation: 1
    labels: {app: wiki, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: wiki, uid: 11bbce72-2f52-5327-9a89-437746823989, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: wiki}
    template:
      metadata:
        labels: {app: wiki}
      spec:
        containers:
        - {name: main, image: 'example.org/wiki:1'}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: wiki-5d8f7c9b64-k2x7q
    namespace: apps
    uid: 46d7bada-15bf-5f69-aaf5-d59e1788eb7b
    creationTimestamp: '2030-03-10T11:00:00Z'
    labels: {app: wiki, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: wiki-5d8f7c9b64, uid: d3b6c505-f024-5306-b02d-f80389a9999b, controller: true}
  spec:
    nodeName: n1
    containers:
    - {name: main, image: 'example.org/wiki:1'}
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
