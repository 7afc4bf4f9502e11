# The HTTP-01 self check cannot reach the public address from inside the cluster.
# Rebuilt from https://github.com/cert-manager/cert-manager/issues/3261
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
- apiVersion: cert-manager.io/v1
  kind: ClusterIssuer
  metadata: {name: letsencrypt, uid: u12, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    acme:
      solvers:
      - http01:
          ingress: {class: nginx}
  status:
    conditions:
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: ACMEAccountRegistered}
- apiVersion: cert-manager.io/v1
  kind: Certificate
  metadata: {name: wiki-tls, namespace: apps, uid: u13, creationTimestamp: '2030-03-10T10:00:00Z'}
  spec:
    secretName: wiki-tls
    dnsNames: [wiki.example.org]
    issuerRef: {group: cert-manager.io, kind: ClusterIssuer, name: letsencrypt}
  status:
    conditions:
    - {type: Issuing, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z', reason: DoesNotExist, message: Issuing certificate as Secret does not exist}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: DoesNotExist, message: Issuing certificate as Secret does not exist}
- apiVersion: cert-manager.io/v1
  kind: CertificateRequest
  metadata:
    name: wiki-tls-1
    namespace: apps
    uid: u14
    creationTimestamp: '2030-03-10T10:00:00Z'
    ownerReferences:
    - {apiVersion: cert-manager.io/v1, kind: Certificate, name: wiki-tls, uid: u13, controller: true}
  spec:
    issuerRef: {group: cert-manager.io, kind: ClusterIssuer, name: letsencrypt}
  status:
    conditions:
    - {type: Approved, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z', reason: cert-manager.io}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: Pending, message: 'Waiting on certificate issuance from order apps/wiki-tls-1-2817: "pending"'}
- apiVersion: acme.cert-manager.io/v1
  kind: Order
  metadata:
    name: wiki-tls-1-2817
    namespace: apps
    uid: u15
    creationTimestamp: '2030-03-10T10:00:00Z'
    ownerReferences:
    - {apiVersion: cert-manager.io/v1, kind: CertificateRequest, name: wiki-tls-1, uid: u14, controller: true}
  spec:
    issuerRef: {group: cert-manager.io, kind: ClusterIssuer, name: letsencrypt}
    dnsNames: [wiki.example.org]
  status: {state: pending}
- apiVersion: acme.cert-manager.io/v1
  kind: Challenge
  metadata:
    name: wiki-tls-1-2817-4410
    namespace: apps
    uid: u16
    creationTimestamp: '2030-03-10T10:00:00Z'
    ownerReferences:
    - {apiVersion: acme.cert-manager.io/v1, kind: Order, name: wiki-tls-1-2817, uid: u15, controller: true}
  spec:
    issuerRef: {group: cert-manager.io, kind: ClusterIssuer, name: letsencrypt}
    dnsName: wiki.example.org
    type: HTTP-01
  status: {presented: true, processing: true, state: pending, reason: 'Waiting for HTTP-01 challenge propagation: failed to perform self check GET request ''http://wiki.example.org/.well-known/acme-challenge/sToI9Gu_A21rSWES0-vXFH_kPwn-hJZddeDoE4Bb0cA'':
      Get "http://wiki.example.org/.well-known/acme-challenge/sToI9Gu_A21rSWES0-vXFH_kPwn-hJZddeDoE4Bb0cA": EOF'}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: cert-manager
    namespace: cert-manager
    uid: u17
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: cert-manager}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: cert-manager}
    template:
      metadata:
        labels: {app: cert-manager}
      spec:
        containers:
        - {name: cert-manager, image: 'cert-manager-controller:v1.16.1'}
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
    name: cert-manager-6d5f8b7c9
    namespace: cert-manager
    uid: u18
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: cert-manager}
    ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: cert-manager, uid: u17, controller: true}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: cert-manager}
    template:
      metadata:
        labels: {app: cert-manager}
      spec:
        containers:
        - {name: cert-manager, image: 'cert-manager-controller:v1.16.1'}
  status: {replicas: 1, readyReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: cert-manager-6d5f8b7c9-x7k2p
    namespace: cert-manager
    uid: u19
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: cert-manager}
    ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: cert-manager-6d5f8b7c9, uid: u18, controller: true}
  spec:
    containers:
    - {name: cert-manager, image: 'cert-manager-controller:v1.16.1'}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-02-08T12:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}
    containerStatuses:
    - name: cert-manager
      image: cert-manager-controller:v1.16.1
      ready: true
      started: true
      restartCount: 0
      state:
        running: {startedAt: '2030-02-08T12:00:00Z'}
    podIP: 10.244.0.18
==== START logs for container cert-manager of pod cert-manager/cert-manager-6d5f8b7c9-x7k2p ====
E0310 11:52:50.242985       1 sync.go:208] "propagation check failed" err="failed to perform self check GET request 'http://wiki.example.org/.well-known/acme-challenge/sToI9Gu_A21rSWES0-vXFH_kPwn-hJZddeDoE4Bb0cA': Get \"http://wiki.example.org/.well-known/acme-challenge/sToI9Gu_A21rSWES0-vXFH_kPwn-hJZddeDoE4Bb0cA\": EOF" logger="cert-manager.controller" resource_name="wiki-tls-1-2817-4410" resource_namespace="apps" resource_kind="Challenge"
E0310 11:53:50.242985       1 sync.go:208] "propagation check failed" err="failed to perform self check GET request 'http://wiki.example.org/.well-known/acme-challenge/sToI9Gu_A21rSWES0-vXFH_kPwn-hJZddeDoE4Bb0cA': Get \"http://wiki.example.org/.well-known/acme-challenge/sToI9Gu_A21rSWES0-vXFH_kPwn-hJZddeDoE4Bb0cA\": EOF" logger="cert-manager.controller" resource_name="wiki-tls-1-2817-4410" resource_namespace="apps" resource_kind="Challenge"
E0310 11:54:50.242985       1 sync.go:208] "propagation check failed" err="failed to perform self check GET request 'http://wiki.example.org/.well-known/acme-challenge/sToI9Gu_A21rSWES0-vXFH_kPwn-hJZddeDoE4Bb0cA': Get \"http://wiki.example.org/.well-known/acme-challenge/sToI9Gu_A21rSWES0-vXFH_kPwn-hJZddeDoE4Bb0cA\": EOF" logger="cert-manager.controller" resource_name="wiki-tls-1-2817-4410" resource_namespace="apps" resource_kind="Challenge"
E0310 11:55:50.242985       1 sync.go:208] "propagation check failed" err="failed to perform self check GET request 'http://wiki.example.org/.well-known/acme-challenge/sToI9Gu_A21rSWES0-vXFH_kPwn-hJZddeDoE4Bb0cA': Get \"http://wiki.example.org/.well-known/acme-challenge/sToI9Gu_A21rSWES0-vXFH_kPwn-hJZddeDoE4Bb0cA\": EOF" logger="cert-manager.controller" resource_name="wiki-tls-1-2817-4410" resource_namespace="apps" resource_kind="Challenge"
E0310 11:56:50.242985       1 sync.go:208] "propagation check failed" err="failed to perform self check GET request 'http://wiki.example.org/.well-known/acme-challenge/sToI9Gu_A21rSWES0-vXFH_kPwn-hJZddeDoE4Bb0cA': Get \"http://wiki.example.org/.well-known/acme-challenge/sToI9Gu_A21rSWES0-vXFH_kPwn-hJZddeDoE4Bb0cA\": EOF" logger="cert-manager.controller" resource_name="wiki-tls-1-2817-4410" resource_namespace="apps" resource_kind="Challenge"
E0310 11:57:50.242985       1 sync.go:208] "propagation check failed" err="failed to perform self check GET request 'http://wiki.example.org/.well-known/acme-challenge/sToI9Gu_A21rSWES0-vXFH_kPwn-hJZddeDoE4Bb0cA': Get \"http://wiki.example.org/.well-known/acme-challenge/sToI9Gu_A21rSWES0-vXFH_kPwn-hJZddeDoE4Bb0cA\": EOF" logger="cert-manager.controller" resource_name="wiki-tls-1-2817-4410" resource_namespace="apps" resource_kind="Challenge"
E0310 11:58:50.242985       1 sync.go:208] "propagation check failed" err="failed to perform self check GET request 'http://wiki.example.org/.well-known/acme-challenge/sToI9Gu_A21rSWES0-vXFH_kPwn-hJZddeDoE4Bb0cA': Get \"http://wiki.example.org/.well-known/acme-challenge/sToI9Gu_A21rSWES0-vXFH_kPwn-hJZddeDoE4Bb0cA\": EOF" logger="cert-manager.controller" resource_name="wiki-tls-1-2817-4410" resource_namespace="apps" resource_kind="Challenge"
E0310 11:59:50.242985       1 sync.go:208] "propagation check failed" err="failed to perform self check GET request 'http://wiki.example.org/.well-known/acme-challenge/sToI9Gu_A21rSWES0-vXFH_kPwn-hJZddeDoE4Bb0cA': Get \"http://wiki.example.org/.well-known/acme-challenge/sToI9Gu_A21rSWES0-vXFH_kPwn-hJZddeDoE4Bb0cA\": EOF" logger="cert-manager.controller" resource_name="wiki-tls-1-2817-4410" resource_namespace="apps" resource_kind="Challenge"
==== END logs for container cert-manager of pod cert-manager/cert-manager-6d5f8b7c9-x7k2p ====
