# An invalid snippet has blocked reloads for two minutes. The old configuration is still served, so a warning is enough.
# Rebuilt from https://github.com/kubernetes/ingress-nginx/issues/13351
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
  metadata:
    name: wiki
    namespace: apps
    uid: 89c6ef6c-991d-546e-9cdb-618783ccc1c0
    creationTimestamp: '2030-03-10T11:00:00Z'
    generation: 1
    annotations: {nginx.ingress.kubernetes.io/configuration-snippet: add_header X-Test "a"1;}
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
    loadBalancer:
      ingress:
      - {ip: 192.0.2.80}
- apiVersion: v1
  kind: Event
  metadata: {name: ingress-nginx-controller-5d8f7c9b64-k2x7q.10, namespace: ingress-nginx, uid: 17c777be-ce57-571a-94f8-3c5f47d90e58, creationTimestamp: '2030-03-10T11:57:47Z'}
  type: Warning
  reason: RELOAD
  message: "Error reloading NGINX: \n-------------------------------------------------------------------------------\nError: exit status 1\n2030/03/10 11:57:47 [emerg]
    108#108: unexpected \"1\" in /tmp/nginx/nginx-cfg80412133:659\nnginx: [emerg] unexpected \"1\" in /tmp/nginx/nginx-cfg80412133:659\nnginx: configuration file
    /tmp/nginx/nginx-cfg80412133 test failed\n\n-------------------------------------------------------------------------------\n"
  count: 1
  firstTimestamp: '2030-03-10T11:57:47Z'
  lastTimestamp: '2030-03-10T11:57:47Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: ingress-nginx-controller-5d8f7c9b64-k2x7q, namespace: ingress-nginx, uid: 2b0bfc07-3f33-553e-adbf-12ea623c3111}
- apiVersion: v1
  kind: Event
  metadata: {name: ingress-nginx-controller-5d8f7c9b64-k2x7q.11, namespace: ingress-nginx, uid: 5767cda4-6b42-5c47-8332-423f6821b144, creationTimestamp: '2030-03-10T11:57:50Z'}
  type: Warning
  reason: RELOAD
  message: "Error reloading NGINX: \n-------------------------------------------------------------------------------\nError: exit status 1\n2030/03/10 11:57:50 [emerg]
    108#108: unexpected \"1\" in /tmp/nginx/nginx-cfg80412130:659\nnginx: [emerg] unexpected \"1\" in /tmp/nginx/nginx-cfg80412130:659\nnginx: configuration file
    /tmp/nginx/nginx-cfg80412130 test failed\n\n-------------------------------------------------------------------------------\n"
  count: 1
  firstTimestamp: '2030-03-10T11:57:50Z'
  lastTimestamp: '2030-03-10T11:57:50Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: ingress-nginx-controller-5d8f7c9b64-k2x7q, namespace: ingress-nginx, uid: 2b0bfc07-3f33-553e-adbf-12ea623c3111}
- apiVersion: v1
  kind: Event
  metadata: {name: ingress-nginx-controller-5d8f7c9b64-k2x7q.12, namespace: ingress-nginx, uid: 605d7aa5-118c-5a01-a435-0f31777cbc8f, creationTimestamp: '2030-03-10T11:57:53Z'}
  type: Warning
  reason: RELOAD
  message: "Error reloading NGINX: \n-------------------------------------------------------------------------------\nError: exit status 1\n2030/03/10 11:57:53 [emerg]
    108#108: unexpected \"1\" in /tmp/nginx/nginx-cfg80412127:659\nnginx: [emerg] unexpected \"1\" in /tmp/nginx/nginx-cfg80412127:659\nnginx: configuration file
    /tmp/nginx/nginx-cfg80412127 test failed\n\n-------------------------------------------------------------------------------\n"
  count: 1
  firstTimestamp: '2030-03-10T11:57:53Z'
  lastTimestamp: '2030-03-10T11:57:53Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: ingress-nginx-controller-5d8f7c9b64-k2x7q, namespace: ingress-nginx, uid: 2b0bfc07-3f33-553e-adbf-12ea623c3111}
- apiVersion: v1
  kind: Event
  metadata: {name: ingress-nginx-controller-5d8f7c9b64-k2x7q.13, namespace: ingress-nginx, uid: ed3228a1-380f-564a-ad6d-1ea25747b033, creationTimestamp: '2030-03-10T11:57:57Z'}
  type: Warning
  reason: RELOAD
  message: "Error reloading NGINX: \n-------------------------------------------------------------------------------\nError: exit status 1\n2030/03/10 11:57:57 [emerg]
    108#108: unexpected \"1\" in /tmp/nginx/nginx-cfg80412123:659\nnginx: [emerg] unexpected \"1\" in /tmp/nginx/nginx-cfg80412123:659\nnginx: configuration file
    /tmp/nginx/nginx-cfg80412123 test failed\n\n-------------------------------------------------------------------------------\n"
  count: 1
  firstTimestamp: '2030-03-10T11:57:57Z'
  lastTimestamp: '2030-03-10T11:57:57Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: ingress-nginx-controller-5d8f7c9b64-k2x7q, namespace: ingress-nginx, uid: 2b0bfc07-3f33-553e-adbf-12ea623c3111}
- apiVersion: v1
  kind: Event
  metadata: {name: ingress-nginx-controller-5d8f7c9b64-k2x7q.14, namespace: ingress-nginx, uid: abc91e1f-9f2c-57ec-92d4-4c8552005bd3, creationTimestamp: '2030-03-10T11:58:10Z'}
  type: Warning
  reason: RELOAD
  message: "Error reloading NGINX: \n-------------------------------------------------------------------------------\nError: exit status 1\n2030/03/10 11:58:10 [emerg]
    108#108: unexpected \"1\" in /tmp/nginx/nginx-cfg80412110:659\nnginx: [emerg] unexpected \"1\" in /tmp/nginx/nginx-cfg80412110:659\nnginx: configuration file
    /tmp/nginx/nginx-cfg80412110 test failed\n\n-------------------------------------------------------------------------------\n"
  count: 1
  firstTimestamp: '2030-03-10T11:58:10Z'
  lastTimestamp: '2030-03-10T11:58:10Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: ingress-nginx-controller-5d8f7c9b64-k2x7q, namespace: ingress-nginx, uid: 2b0bfc07-3f33-553e-adbf-12ea623c3111}
- apiVersion: v1
  kind: Event
  metadata: {name: ingress-nginx-controller-5d8f7c9b64-k2x7q.15, namespace: ingress-nginx, uid: 237e3e39-8059-525a-8503-4302fc542016, creationTimestamp: '2030-03-10T11:58:30Z'}
  type: Warning
  reason: RELOAD
  message: "Error reloading NGINX: \n-------------------------------------------------------------------------------\nError: exit status 1\n2030/03/10 11:58:30 [emerg]
    108#108: unexpected \"1\" in /tmp/nginx/nginx-cfg8041290:659\nnginx: [emerg] unexpected \"1\" in /tmp/nginx/nginx-cfg8041290:659\nnginx: configuration file /tmp/nginx/nginx-cfg8041290
    test failed\n\n-------------------------------------------------------------------------------\n"
  count: 1
  firstTimestamp: '2030-03-10T11:58:30Z'
  lastTimestamp: '2030-03-10T11:58:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: ingress-nginx-controller-5d8f7c9b64-k2x7q, namespace: ingress-nginx, uid: 2b0bfc07-3f33-553e-adbf-12ea623c3111}
- apiVersion: v1
  kind: Event
  metadata: {name: ingress-nginx-controller-5d8f7c9b64-k2x7q.16, namespace: ingress-nginx, uid: 1656e43f-977d-53ba-a59b-836e5b4ccfb8, creationTimestamp: '2030-03-10T11:59:10Z'}
  type: Warning
  reason: RELOAD
  message: "Error reloading NGINX: \n-------------------------------------------------------------------------------\nError: exit status 1\n2030/03/10 11:59:10 [emerg]
    108#108: unexpected \"1\" in /tmp/nginx/nginx-cfg8041250:659\nnginx: [emerg] unexpected \"1\" in /tmp/nginx/nginx-cfg8041250:659\nnginx: configuration file /tmp/nginx/nginx-cfg8041250
    test failed\n\n-------------------------------------------------------------------------------\n"
  count: 1
  firstTimestamp: '2030-03-10T11:59:10Z'
  lastTimestamp: '2030-03-10T11:59:10Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: ingress-nginx-controller-5d8f7c9b64-k2x7q, namespace: ingress-nginx, uid: 2b0bfc07-3f33-553e-adbf-12ea623c3111}
==== START logs for container controller of pod ingress-nginx/ingress-nginx-controller-5d8f7c9b64-k2x7q ====
E0310 11:57:47.259532       7 controller.go:211] Unexpected failure reloading the backend:

-------------------------------------------------------------------------------
Error: exit status 1
2030/03/10 11:57:47 [emerg] 108#108: unexpected "1" in /tmp/nginx/nginx-cfg80412133:659
nginx: [emerg] unexpected "1" in /tmp/nginx/nginx-cfg80412133:659
nginx: configuration file /tmp/nginx/nginx-cfg80412133 test failed

-------------------------------------------------------------------------------

E0310 11:57:50.259532       7 controller.go:211] Unexpected failure reloading the backend:

-------------------------------------------------------------------------------
Error: exit status 1
2030/03/10 11:57:50 [emerg] 108#108: unexpected "1" in /tmp/nginx/nginx-cfg80412130:659
nginx: [emerg] unexpected "1" in /tmp/nginx/nginx-cfg80412130:659
nginx: configuration file /tmp/nginx/nginx-cfg80412130 test failed

-------------------------------------------------------------------------------

E0310 11:57:53.259532       7 controller.go:211] Unexpected failure reloading the backend:

-------------------------------------------------------------------------------
Error: exit status 1
2030/03/10 11:57:53 [emerg] 108#108: unexpected "1" in /tmp/nginx/nginx-cfg80412127:659
nginx: [emerg] unexpected "1" in /tmp/nginx/nginx-cfg80412127:659
nginx: configuration file /tmp/nginx/nginx-cfg80412127 test failed

-------------------------------------------------------------------------------

E0310 11:57:57.259532       7 controller.go:211] Unexpected failure reloading the backend:

-------------------------------------------------------------------------------
Error: exit status 1
2030/03/10 11:57:57 [emerg] 108#108: unexpected "1" in /tmp/nginx/nginx-cfg80412123:659
nginx: [emerg] unexpected "1" in /tmp/nginx/nginx-cfg80412123:659
nginx: configuration file /tmp/nginx/nginx-cfg80412123 test failed

-------------------------------------------------------------------------------

E0310 11:58:10.259532       7 controller.go:211] Unexpected failure reloading the backend:

-------------------------------------------------------------------------------
Error: exit status 1
2030/03/10 11:58:10 [emerg] 108#108: unexpected "1" in /tmp/nginx/nginx-cfg80412110:659
nginx: [emerg] unexpected "1" in /tmp/nginx/nginx-cfg80412110:659
nginx: configuration file /tmp/nginx/nginx-cfg80412110 test failed

-------------------------------------------------------------------------------

E0310 11:58:30.259532       7 controller.go:211] Unexpected failure reloading the backend:

-------------------------------------------------------------------------------
Error: exit status 1
2030/03/10 11:58:30 [emerg] 108#108: unexpected "1" in /tmp/nginx/nginx-cfg8041290:659
nginx: [emerg] unexpected "1" in /tmp/nginx/nginx-cfg8041290:659
nginx: configuration file /tmp/nginx/nginx-cfg8041290 test failed

-------------------------------------------------------------------------------

E0310 11:59:10.259532       7 controller.go:211] Unexpected failure reloading the backend:

-------------------------------------------------------------------------------
Error: exit status 1
2030/03/10 11:59:10 [emerg] 108#108: unexpected "1" in /tmp/nginx/nginx-cfg8041250:659
nginx: [emerg] unexpected "1" in /tmp/nginx/nginx-cfg8041250:659
nginx: configuration file /tmp/nginx/nginx-cfg8041250 test failed

-------------------------------------------------------------------------------

==== END logs for container controller of pod ingress-nginx/ingress-nginx-controller-5d8f7c9b64-k2x7q ====
