# The CRD has no status subresource, so every status update fails.
# Rebuilt from https://github.com/bitnami/sealed-secrets/issues/606
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata:
    name: w1
    uid: u11
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}
  spec: {podCIDR: 10.244.0.0/24}
  status:
    allocatable: {cpu: '8', memory: 32Gi, pods: '110'}
    addresses:
    - {type: InternalIP, address: 192.0.2.11}
    nodeInfo: {kubeletVersion: v1.34.3}
    conditions:
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}
- apiVersion: bitnami.com/v1alpha1
  kind: SealedSecret
  metadata: {name: monitoring, namespace: argocd, uid: u12, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    encryptedData: {token: AgB}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: sealed-secrets
    namespace: kube-system
    uid: u13
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: sealed-secrets}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: sealed-secrets}
    template:
      metadata:
        labels: {app: sealed-secrets}
      spec:
        containers:
        - name: sealed-secrets
          image: sealed-secrets-controller:v0.16.0
          ports:
          - {containerPort: 8080}
  status:
    replicas: 1
    updatedReplicas: 1
    readyReplicas: 1
    availableReplicas: 1
    conditions:
    - {type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: sealed-secrets-6d5f8b7c9
    namespace: kube-system
    uid: u14
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: sealed-secrets}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: sealed-secrets, uid: u13, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: sealed-secrets}
    template:
      metadata:
        labels: {app: sealed-secrets}
      spec:
        containers:
        - name: sealed-secrets
          image: sealed-secrets-controller:v0.16.0
          ports:
          - {containerPort: 8080}
  status: {replicas: 1, readyReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: sealed-secrets-6d5f8b7c9-x7k2p
    namespace: kube-system
    uid: u15
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: sealed-secrets}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: sealed-secrets-6d5f8b7c9, uid: u14, controller: true}
  spec:
    containers:
    - name: sealed-secrets
      image: sealed-secrets-controller:v0.16.0
      ports:
      - {containerPort: 8080}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: sealed-secrets
      image: sealed-secrets-controller:v0.16.0
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.14
- apiVersion: v1
  kind: Service
  metadata: {name: sealed-secrets, namespace: kube-system, uid: u16, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.15
    selector: {app: sealed-secrets}
    ports:
    - {name: main, port: 8080, targetPort: 8080, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: sealed-secrets-9lmkl
    namespace: kube-system
    uid: u17
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: sealed-secrets}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: sealed-secrets, uid: u16, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 8080}
  endpoints:
  - addresses: [10.244.0.14]
    nodeName: w1
    conditions: {ready: true}
    targetRef: {kind: Pod, namespace: kube-system, name: sealed-secrets-6d5f8b7c9-x7k2p}
==== START logs for container sealed-secrets of pod kube-system/sealed-secrets-6d5f8b7c9-x7k2p ====
2030/03/10 11:52:50 Updating argocd/monitoring
2030/03/10 11:52:50 Event(v1.ObjectReference{Kind:"SealedSecret", Namespace:"argocd", Name:"monitoring"}): type: 'Normal' reason: 'Unsealed' SealedSecret unsealed successfully
2030/03/10 11:52:50 Error updating SealedSecret argocd/monitoring status: sealedsecrets.bitnami.com "monitoring" not found
2030/03/10 11:53:50 Updating argocd/monitoring
2030/03/10 11:53:50 Event(v1.ObjectReference{Kind:"SealedSecret", Namespace:"argocd", Name:"monitoring"}): type: 'Normal' reason: 'Unsealed' SealedSecret unsealed successfully
2030/03/10 11:53:50 Error updating SealedSecret argocd/monitoring status: sealedsecrets.bitnami.com "monitoring" not found
2030/03/10 11:54:50 Updating argocd/monitoring
2030/03/10 11:54:50 Event(v1.ObjectReference{Kind:"SealedSecret", Namespace:"argocd", Name:"monitoring"}): type: 'Normal' reason: 'Unsealed' SealedSecret unsealed successfully
2030/03/10 11:54:50 Error updating SealedSecret argocd/monitoring status: sealedsecrets.bitnami.com "monitoring" not found
2030/03/10 11:55:50 Updating argocd/monitoring
2030/03/10 11:55:50 Event(v1.ObjectReference{Kind:"SealedSecret", Namespace:"argocd", Name:"monitoring"}): type: 'Normal' reason: 'Unsealed' SealedSecret unsealed successfully
2030/03/10 11:55:50 Error updating SealedSecret argocd/monitoring status: sealedsecrets.bitnami.com "monitoring" not found
2030/03/10 11:56:50 Updating argocd/monitoring
2030/03/10 11:56:50 Event(v1.ObjectReference{Kind:"SealedSecret", Namespace:"argocd", Name:"monitoring"}): type: 'Normal' reason: 'Unsealed' SealedSecret unsealed successfully
2030/03/10 11:56:50 Error updating SealedSecret argocd/monitoring status: sealedsecrets.bitnami.com "monitoring" not found
2030/03/10 11:57:50 Updating argocd/monitoring
2030/03/10 11:57:50 Event(v1.ObjectReference{Kind:"SealedSecret", Namespace:"argocd", Name:"monitoring"}): type: 'Normal' reason: 'Unsealed' SealedSecret unsealed successfully
2030/03/10 11:57:50 Error updating SealedSecret argocd/monitoring status: sealedsecrets.bitnami.com "monitoring" not found
2030/03/10 11:58:50 Updating argocd/monitoring
2030/03/10 11:58:50 Event(v1.ObjectReference{Kind:"SealedSecret", Namespace:"argocd", Name:"monitoring"}): type: 'Normal' reason: 'Unsealed' SealedSecret unsealed successfully
2030/03/10 11:58:50 Error updating SealedSecret argocd/monitoring status: sealedsecrets.bitnami.com "monitoring" not found
2030/03/10 11:59:50 Updating argocd/monitoring
2030/03/10 11:59:50 Event(v1.ObjectReference{Kind:"SealedSecret", Namespace:"argocd", Name:"monitoring"}): type: 'Normal' reason: 'Unsealed' SealedSecret unsealed successfully
2030/03/10 11:59:50 Error updating SealedSecret argocd/monitoring status: sealedsecrets.bitnami.com "monitoring" not found
==== END logs for container sealed-secrets of pod kube-system/sealed-secrets-6d5f8b7c9-x7k2p ====
