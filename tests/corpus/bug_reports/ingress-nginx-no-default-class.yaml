# The Ingress has no class, and no IngressClass is the default. Its host returns 404.
# Rebuilt from https://github.com/rancher/rancher/issues/35053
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
  metadata: {name: ingress-nginx-controller, namespace: ingress-nginx, uid: a2bf5375-c68a-5121-8845-642bc576edf8, creationTimestamp: '2030-03-10T10:00:00Z', generation: 1}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: ingress-nginx-controller}
    template:
      metadata:
        labels: {app: ingress-nginx-controller}
      spec:
        containers:
        - name: controller
          image: example.org/ingress-nginx-controller:1
          args: [/nginx-ingress-controller, --controller-class=k8s.io/ingress-nginx, --ingress-class=nginx]
  status:
    observedGeneration: 1
    replicas: 1
    readyReplicas: 1
    availableReplicas: 1
    updatedReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: ingress-nginx-controller-5d8f7c9b64
    namespace: ingress-nginx
    uid: e23b5f5a-450b-5146-b71d-2b7fc7c6ef7d
    creationTimestamp: '2030-03-10T10:00:00Z'
    generation: 1
    labels: {app: ingress-nginx-controller, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: ingress-nginx-controller, uid: a2bf5375-c68a-5121-8845-642bc576edf8, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: ingress-nginx-controller}
    template:
      metadata:
        labels: {app: ingress-nginx-controller}
      spec:
        containers:
        - name: controller
          image: example.org/ingress-nginx-controller:1
          args: [/nginx-ingress-controller, --controller-class=k8s.io/ingress-nginx, --ingress-class=nginx]
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: ingress-nginx-controller-5d8f7c9b64-k2x7q
    namespace: ingress-nginx
    uid: 2b0bfc07-3f33-553e-adbf-12ea623c3111
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: ingress-nginx-controller, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: ingress-nginx-controller-5d8f7c9b64, uid: e23b5f5a-450b-5146-b71d-2b7fc7c6ef7d, controller: true}
  spec:
    nodeName: n1
    containers:
    - name: controller
      image: example.org/ingress-nginx-controller:1
      args: [/nginx-ingress-controller, --controller-class=k8s.io/ingress-nginx, --ingress-class=nginx]
  status:
    phase: Running
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Initialized, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    containerStatuses:
    - name: controller
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-03-10T10:00:00Z'}
    podIP: 10.42.0.3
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
    podIP: 10.42.0.6
- apiVersion: v1
  kind: Service
  metadata: {name: wiki, namespace: apps, uid: 78ad05ee-dbae-55d9-8295-b6c1969093c1, creationTimestamp: '2030-03-10T11:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.7
    selector: {app: wiki}
    ports:
    - {port: 80, targetPort: 80, protocol: TCP}
- apiVersion: networking.k8s.io/v1
  kind: IngressClass
  metadata: {name: nginx, uid: 60c6440d-f6f8-55e1-9859-d6d7167f9409, creationTimestamp: '2030-03-10T10:00:00Z', generation: 1}
  spec: {controller: k8s.io/ingress-nginx}
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata: {name: wiki, namespace: apps, uid: 89c6ef6c-991d-546e-9cdb-618783ccc1c0, creationTimestamp: '2030-03-10T11:00:00Z', generation: 1}
  spec:
    rules:
    - host: wiki.example.org
      http:
        paths:
        - path: /
          pathType: Prefix
          backend:
            service:
              name: wiki
              port: {number: 80}
  status:
    loadBalancer: {}
==== START logs for container controller of pod ingress-nginx/ingress-nginx-controller-5d8f7c9b64-k2x7q ====
I0310 11:00:00.259532       7 store.go:426] "Ignoring ingress because of error while validating ingress class" ingress="apps/wiki" error="ingress does not contain a valid IngressClass"
==== END logs for container controller of pod ingress-nginx/ingress-nginx-controller-5d8f7c9b64-k2x7q ====
