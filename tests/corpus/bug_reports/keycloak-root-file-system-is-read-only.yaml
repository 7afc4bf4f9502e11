# The entry point writes next to its own scripts, on a read-only root file system.
# Rebuilt from https://github.com/codecentric/helm-charts/issues/497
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
- apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: keycloak
    namespace: sso
    uid: u12
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: keycloak}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: keycloak}
    template:
      metadata:
        labels: {app: keycloak}
      spec:
        containers:
        - name: keycloak
          image: keycloak:15.0.2
          ports:
          - {containerPort: 8080}
          securityContext: {readOnlyRootFilesystem: true, runAsUser: 1000}
  status: {replicas: 1, updatedReplicas: 1, readyReplicas: 0, availableReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: keycloak-0
    namespace: sso
    uid: u13
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: keycloak}
    ownerReferences:
    - {apiVersion: apps/v1, kind: StatefulSet, name: keycloak, uid: u12, controller: true}
  spec:
    containers:
    - name: keycloak
      image: keycloak:15.0.2
      ports:
      - {containerPort: 8080}
      securityContext: {readOnlyRootFilesystem: true, runAsUser: 1000}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [keycloak]'}
    containerStatuses:
    - name: keycloak
      image: keycloak:15.0.2
      ready: false
      started: false
      restartCount: 24
      state:
        waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}
      lastState:
        terminated: {exitCode: 4, reason: Error, startedAt: '2030-03-10T11:58:28Z', finishedAt: '2030-03-10T11:58:30Z'}
    podIP: 10.244.0.12
- apiVersion: v1
  kind: Event
  metadata: {name: keycloak-0.13, namespace: sso, uid: u14, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container keycloak in pod keycloak-0_sso(u13)
  count: 400
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: keycloak-0, uid: u13, namespace: sso, fieldPath: 'spec.containers{keycloak}'}
- apiVersion: v1
  kind: Service
  metadata: {name: keycloak, namespace: sso, uid: u15, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.14
    selector: {app: keycloak}
    ports:
    - {name: main, port: 8080, targetPort: 8080, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: keycloak-9lmkl
    namespace: sso
    uid: u16
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: keycloak}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: keycloak, uid: u15, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 8080}
  endpoints:
  - addresses: [10.244.0.12]
    nodeName: w1
    conditions: {ready: false}
    targetRef: {kind: Pod, namespace: sso, name: keycloak-0}
==== START logs for container keycloak of pod sso/keycloak-0 ====
-b 0.0.0.0
sed: couldn't open temporary file /opt/jboss/keycloak/bin/sedn6H64S: Read-only file system
==== END logs for container keycloak of pod sso/keycloak-0 ====
