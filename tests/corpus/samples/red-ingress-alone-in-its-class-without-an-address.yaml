# Expected: red. The controller has dropped Ingress media/wiki for its snippet, and serves the other one.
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
  metadata: {name: ingress-nginx-controller, namespace: ingress-nginx, uid: a2bf5375-c68a-5121-8845-642bc576edf8, creationTimestamp: '2030-03-10T11:00:00Z',
    generation: 1}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: ingress-nginx-controller}
    template:
      metadata:
        labels: {app: ingress-nginx-controller, app.kubernetes.io/name: ingress-nginx}
      spec:
        containers:
        - name: main
          image: example.org/ingress-nginx/controller:v1.12.0
          args: [/nginx-ingress-controller, --configmap=ingress-nginx/ingress-nginx-controller]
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
    name: ingress-nginx-controller-5d8f7c9b64
    namespace: ingress-nginx
    uid: e23b5f5a-450b-5146-b71d-2b7fc7c6ef7d
    creationTimestamp: '2030-03-10T11:00:00Z'
    generation: 1
    labels: {app: ingress-nginx-controller, app.kubernetes.io/name: ingress-nginx, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: ingress-nginx-controller, uid: a2bf5375-c68a-5121-8845-642bc576edf8, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: ingress-nginx-controller}
    template:
      metadata:
        labels: {app: ingress-nginx-controller, app.kubernetes.io/name: ingress-nginx}
      spec:
        containers:
        - name: main
          image: example.org/ingress-nginx/controller:v1.12.0
          args: [/nginx-ingress-controller, --configmap=ingress-nginx/ingress-nginx-controller]
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: ingress-nginx-controller-5d8f7c9b64-k2x7q
    namespace: ingress-nginx
    uid: 2b0bfc07-3f33-553e-adbf-12ea623c3111
    creationTimestamp: '2030-03-10T11:00:00Z'
    labels: {app: ingress-nginx-controller, app.kubernetes.io/name: ingress-nginx, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: ingress-nginx-controller-5d8f7c9b64, uid: e23b5f5a-450b-5146-b71d-2b7fc7c6ef7d, controller: true}
  spec:
    nodeName: n1
    containers:
    - name: main
      image: example.org/ingress-nginx/controller:v1.12.0
      args: [/nginx-ingress-controller, --configmap=ingress-nginx/ingress-nginx-controller]
  status:
    phase: Running
    startTime: '2030-03-10T11:00:00Z'
    podIP: 10.42.0.193
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-03-10T11:00:00Z'}
    containerStatuses:
    - name: main
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-03-10T11:00:00Z'}
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: ingress-nginx-controller, namespace: ingress-nginx, uid: 5926af1c-e305-5f17-9c76-6a4b87c9bf4c, creationTimestamp: '2030-02-08T12:00:00Z'}
  data: {allow-snippet-annotations: 'true'}
- apiVersion: networking.k8s.io/v1
  kind: IngressClass
  metadata: {name: nginx, uid: 60c6440d-f6f8-55e1-9859-d6d7167f9409, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {controller: k8s.io/ingress-nginx}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: wiki, namespace: media, uid: 1e8221e7-2b39-5fd4-a37e-057206669823, creationTimestamp: '2030-02-08T12:00:00Z', generation: 1}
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
    - {type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: wiki-5d8f7c9b64
    namespace: media
    uid: 923d3c51-155f-5e76-9af1-0eeeb050bfef
    creationTimestamp: '2030-02-08T12:00:00Z'
    generation: 1
    labels: {app: wiki, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: wiki, uid: 1e8221e7-2b39-5fd4-a37e-057206669823, controller: true}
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
    namespace: media
    uid: b77c643d-f7d4-5721-9b05-874a3d585aef
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: wiki, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: wiki-5d8f7c9b64, uid: 923d3c51-155f-5e76-9af1-0eeeb050bfef, controller: true}
  spec:
    nodeName: n1
    containers:
    - {name: main, image: 'example.org/wiki:1'}
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    podIP: 10.42.0.242
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: main
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
- apiVersion: v1
  kind: Service
  metadata: {name: wiki, namespace: media, uid: 19fa978a-e2d0-5935-b853-7517cc9591e8, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.43.0.242
    selector: {app: wiki}
    ports:
    - {port: 80, targetPort: 80, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: notes, namespace: media, uid: 91c461ee-8cc5-57b5-abc8-22a2dd0a7a5f, creationTimestamp: '2030-02-08T12:00:00Z', generation: 1}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: notes}
    template:
      metadata:
        labels: {app: notes}
      spec:
        containers:
        - {name: main, image: 'example.org/notes:1'}
  status:
    observedGeneration: 1
    replicas: 1
    readyReplicas: 1
    availableReplicas: 1
    updatedReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: notes-5d8f7c9b64
    namespace: media
    uid: a63ead47-d0d8-559b-b97a-308a2cde9ef8
    creationTimestamp: '2030-02-08T12:00:00Z'
    generation: 1
    labels: {app: notes, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: notes, uid: 91c461ee-8cc5-57b5-abc8-22a2dd0a7a5f, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: notes}
    template:
      metadata:
        labels: {app: notes}
      spec:
        containers:
        - {name: main, image: 'example.org/notes:1'}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: notes-5d8f7c9b64-k2x7q
    namespace: media
    uid: a0915cca-f990-5e6d-83c1-29a640616ae6
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: notes, pod-template-hash: 5d8f7c9b64}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: notes-5d8f7c9b64, uid: a63ead47-d0d8-559b-b97a-308a2cde9ef8, controller: true}
  spec:
    nodeName: n1
    containers:
    - {name: main, image: 'example.org/notes:1'}
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    podIP: 10.42.0.108
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: main
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
- apiVersion: v1
  kind: Service
  metadata: {name: notes, namespace: media, uid: a113c191-1111-54a3-aa8e-d1b987003a7f, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.43.0.108
    selector: {app: notes}
    ports:
    - {port: 80, targetPort: 80, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata:
    name: notes
    namespace: media
    uid: 9e096e1d-6f7b-5014-90dd-bfb3078851d8
    creationTimestamp: '2030-02-08T12:00:00Z'
    annotations: {}
  spec:
    ingressClassName: nginx
    rules:
    - host: notes.example.org
      http:
        paths:
        - path: /
          pathType: Prefix
          backend:
            service:
              name: notes
              port: {number: 80}
  status:
    loadBalancer:
      ingress:
      - {ip: 192.0.2.10}
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata:
    name: wiki
    namespace: media
    uid: 90e6bd43-8336-5abf-85f0-c18affa0427b
    creationTimestamp: '2030-02-08T12:00:00Z'
    annotations: {nginx.ingress.kubernetes.io/configuration-snippet: expires 1d;}
  spec:
    ingressClassName: nginx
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
==== START logs for container main of pod ingress-nginx/ingress-nginx-controller-5d8f7c9b64-k2x7q ====
E0310 11:00:02.000000       7 store.go:941] annotation group ConfigurationSnippet contains risky annotation based on ingress configuration
==== END logs for container main of pod ingress-nginx/ingress-nginx-controller-5d8f7c9b64-k2x7q ====
