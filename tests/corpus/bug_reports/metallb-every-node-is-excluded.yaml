# Expected: red, NotAdvertised. Every node has the label exclude-from-external-load-balancers, so MetalLB announces nothing.
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata:
    name: cp1
    uid: f8910419-38ec-5ff6-ae9b-17d376295312
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/hostname: cp1, kubernetes.io/os: linux, topology.kubernetes.io/region: cellar, topology.kubernetes.io/zone: pve1, node-role.kubernetes.io/control-plane: '',
      node.kubernetes.io/exclude-from-external-load-balancers: ''}
  spec: {}
  status:
    allocatable: {cpu: '8', memory: 32Gi, pods: '110'}
    addresses:
    - {type: InternalIP, address: 192.0.2.11}
    nodeInfo: {kubeletVersion: v1.34.3, osImage: Talos (v1.11.5)}
    conditions:
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: metallb-controller
    namespace: metallb-system
    uid: 4b87a644-66ea-56ab-bde7-ee8b29e51174
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: metallb-controller, helm.toolkit.fluxcd.io/name: metallb, helm.toolkit.fluxcd.io/namespace: metallb-system, app.kubernetes.io/managed-by: Helm}
    annotations: {meta.helm.sh/release-name: metallb, meta.helm.sh/release-namespace: metallb-system, deployment.kubernetes.io/revision: '1'}
    generation: 1
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: metallb-controller}
    template:
      metadata:
        labels: {app.kubernetes.io/name: metallb-controller}
      spec:
        containers:
        - {name: controller, image: 'registry.example/metallb/controller:v0.15.2'}
  status:
    observedGeneration: 1
    replicas: 1
    updatedReplicas: 1
    readyReplicas: 1
    availableReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}
    - {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable, message: ReplicaSet "metallb-controller-g9ksdbhh6p"
        has successfully progressed.}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: metallb-controller-g9ksdbhh6p
    namespace: metallb-system
    uid: b84adcf4-5e8a-52cc-a5b7-e9c8cf8ab4ff
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: metallb-controller, pod-template-hash: g9ksdbhh6p}
    annotations: {deployment.kubernetes.io/revision: '1'}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: metallb-controller, uid: 4b87a644-66ea-56ab-bde7-ee8b29e51174, controller: true}
    generation: 1
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: metallb-controller, pod-template-hash: g9ksdbhh6p}
    template:
      metadata:
        labels: {app.kubernetes.io/name: metallb-controller, pod-template-hash: g9ksdbhh6p}
      spec:
        containers:
        - {name: controller, image: 'registry.example/metallb/controller:v0.15.2'}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: metallb-controller-g9ksdbhh6p-t85ss
    namespace: metallb-system
    uid: 3d9f9cca-335e-5274-87a3-465a4ca39994
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: metallb-controller, pod-template-hash: g9ksdbhh6p}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: metallb-controller-g9ksdbhh6p, uid: b84adcf4-5e8a-52cc-a5b7-e9c8cf8ab4ff, controller: true}
  spec:
    containers:
    - {name: controller, image: 'registry.example/metallb/controller:v0.15.2'}
    nodeName: cp1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: controller
      image: registry.example/metallb/controller:v0.15.2
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.12
- apiVersion: apps/v1
  kind: DaemonSet
  metadata:
    name: metallb-speaker
    namespace: metallb-system
    uid: 40b7fb78-af90-545f-baee-48b3f95e2a1c
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: metallb-speaker, helm.toolkit.fluxcd.io/name: metallb, helm.toolkit.fluxcd.io/namespace: metallb-system, app.kubernetes.io/managed-by: Helm}
    annotations: {meta.helm.sh/release-name: metallb, meta.helm.sh/release-namespace: metallb-system}
    generation: 1
  spec:
    selector:
      matchLabels: {app.kubernetes.io/name: metallb-speaker}
    template:
      metadata:
        labels: {app.kubernetes.io/name: metallb-speaker}
      spec:
        containers:
        - name: speaker
          image: registry.example/metallb/speaker:v0.15.2
          args: [--port=7472, --log-level=info]
        hostNetwork: true
        tolerations:
        - {operator: Exists}
  status: {observedGeneration: 1, desiredNumberScheduled: 1, currentNumberScheduled: 1, updatedNumberScheduled: 1, numberMisscheduled: 0, numberReady: 1,
    numberAvailable: 1, numberUnavailable: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: metallb-speaker-npg8c
    namespace: metallb-system
    uid: 136234bd-ec3f-5fe2-bdec-2011f4a5edae
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: metallb-speaker}
    ownerReferences:
    - {apiVersion: apps/v1, kind: DaemonSet, name: metallb-speaker, uid: 40b7fb78-af90-545f-baee-48b3f95e2a1c, controller: true}
  spec:
    containers:
    - name: speaker
      image: registry.example/metallb/speaker:v0.15.2
      args: [--port=7472, --log-level=info]
    hostNetwork: true
    tolerations:
    - {operator: Exists}
    nodeName: cp1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: speaker
      image: registry.example/metallb/speaker:v0.15.2
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.13
- apiVersion: metallb.io/v1beta1
  kind: IPAddressPool
  metadata: {name: lan, namespace: metallb-system, uid: b5586fce-17a5-57a2-9a8c-b74dc144f20a, creationTimestamp: '2030-02-08T12:00:00Z', generation: 1}
  spec:
    addresses: [192.0.2.200-192.0.2.220]
    autoAssign: true
- apiVersion: metallb.io/v1beta1
  kind: L2Advertisement
  metadata: {name: lan, namespace: metallb-system, uid: 4c7633e2-4aaa-58c9-850c-2ae7a7cfda01, creationTimestamp: '2030-02-08T12:00:00Z', generation: 1}
  spec:
    ipAddressPools: [lan]
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: ingress-nginx-controller
    namespace: ingress
    uid: 2ea60324-c54e-5021-ac36-426af736ae6c
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: ingress-nginx-controller, helm.toolkit.fluxcd.io/name: ingress-nginx, helm.toolkit.fluxcd.io/namespace: ingress, app.kubernetes.io/managed-by: Helm}
    annotations: {meta.helm.sh/release-name: ingress-nginx, meta.helm.sh/release-namespace: ingress, deployment.kubernetes.io/revision: '1'}
    generation: 1
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: ingress-nginx-controller}
    template:
      metadata:
        labels: {app.kubernetes.io/name: ingress-nginx-controller}
      spec:
        containers:
        - name: controller
          image: registry.example/ingress-nginx/controller:v1.13.3
          ports:
          - {containerPort: 443}
          - {containerPort: 8443}
  status:
    observedGeneration: 1
    replicas: 1
    updatedReplicas: 1
    readyReplicas: 1
    availableReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}
    - {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable, message: ReplicaSet "ingress-nginx-controller-vz4c64knvx"
        has successfully progressed.}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: ingress-nginx-controller-vz4c64knvx
    namespace: ingress
    uid: f7433e7d-21de-56b7-9420-b3f1657e8e68
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: ingress-nginx-controller, pod-template-hash: vz4c64knvx}
    annotations: {deployment.kubernetes.io/revision: '1'}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: ingress-nginx-controller, uid: 2ea60324-c54e-5021-ac36-426af736ae6c, controller: true}
    generation: 1
  spec:
    replicas: 1
    selector:
      matchLabels: {app.kubernetes.io/name: ingress-nginx-controller, pod-template-hash: vz4c64knvx}
    template:
      metadata:
        labels: {app.kubernetes.io/name: ingress-nginx-controller, pod-template-hash: vz4c64knvx}
      spec:
        containers:
        - name: controller
          image: registry.example/ingress-nginx/controller:v1.13.3
          ports:
          - {containerPort: 443}
          - {containerPort: 8443}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: ingress-nginx-controller-vz4c64knvx-j2jq9
    namespace: ingress
    uid: cf4016e6-f207-528b-8ae1-b9765bf947a4
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app.kubernetes.io/name: ingress-nginx-controller, pod-template-hash: vz4c64knvx}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: ingress-nginx-controller-vz4c64knvx, uid: f7433e7d-21de-56b7-9420-b3f1657e8e68, controller: true}
  spec:
    containers:
    - name: controller
      image: registry.example/ingress-nginx/controller:v1.13.3
      ports:
      - {containerPort: 443}
      - {containerPort: 8443}
    nodeName: cp1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: controller
      image: registry.example/ingress-nginx/controller:v1.13.3
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.14
- apiVersion: v1
  kind: Service
  metadata:
    name: ingress-nginx-controller
    namespace: ingress
    uid: 3ffd066b-8329-5511-a4aa-130503b91e8a
    creationTimestamp: '2030-02-08T12:00:00Z'
    annotations: {metallb.io/ip-allocated-from-pool: lan}
  spec:
    type: LoadBalancer
    clusterIP: 10.96.1.15
    selector: {app.kubernetes.io/name: ingress-nginx-controller}
    ports:
    - {name: main, port: 443, targetPort: 443, protocol: TCP}
  status:
    loadBalancer:
      ingress:
      - {ip: 192.0.2.200}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: ingress-nginx-controller-vz4c6
    namespace: ingress
    uid: 708e8cbd-a0ea-59ec-b5c7-1383a885290e
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: ingress-nginx-controller}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: ingress-nginx-controller, uid: 3ffd066b-8329-5511-a4aa-130503b91e8a, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 443}
  endpoints:
  - addresses: [10.244.0.14]
    nodeName: cp1
    conditions: {ready: true}
    targetRef: {kind: Pod, namespace: ingress, name: ingress-nginx-controller-vz4c64knvx-j2jq9}
- apiVersion: v1
  kind: Service
  metadata: {name: ingress-nginx-controller-admission, namespace: ingress, uid: 8b0795f1-bb54-558c-8696-e3db2a457c51, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.16
    selector: {app.kubernetes.io/name: ingress-nginx-controller}
    ports:
    - {name: main, port: 8443, targetPort: 8443, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: ingress-nginx-controller-admission-wnz5q
    namespace: ingress
    uid: fe9eac3c-9f4c-5ce8-b484-9c125412deec
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: ingress-nginx-controller-admission}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: ingress-nginx-controller-admission, uid: 8b0795f1-bb54-558c-8696-e3db2a457c51, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 8443}
  endpoints:
  - addresses: [10.244.0.14]
    nodeName: cp1
    conditions: {ready: true}
    targetRef: {kind: Pod, namespace: ingress, name: ingress-nginx-controller-vz4c64knvx-j2jq9}
- apiVersion: networking.k8s.io/v1
  kind: IngressClass
  metadata: {name: nginx, uid: 95ec2ae4-321d-59bc-99a8-de78b1b41797, creationTimestamp: '2030-02-08T12:00:00Z', generation: 1}
  spec: {controller: k8s.io/ingress-nginx}
