# Expected: the advice names the namespace label pod-security.kubernetes.io/enforce. No securityContext field can fix this.
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata:
    name: w1
    uid: 697e9926-cde4-51c5-82ab-827ee826b314
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux, topology.kubernetes.io/region: cellar, topology.kubernetes.io/zone: pve1}
  spec: {}
  status:
    allocatable: {cpu: '8', memory: 32Gi, pods: '110'}
    addresses:
    - {type: InternalIP, address: 192.0.2.11}
    nodeInfo: {kubeletVersion: v1.34.3, osImage: Talos (v1.11.5)}
    conditions:
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}
- apiVersion: helm.toolkit.fluxcd.io/v2
  kind: HelmRelease
  metadata: {name: stack, namespace: monitoring, uid: 5a303ecc-bf98-5d5e-bc8a-b96c5e38c9da, creationTimestamp: '2030-02-08T12:00:00Z', generation: 1}
  spec:
    interval: 30m
    chartRef: {kind: OCIRepository, name: stack}
  status:
    observedGeneration: 1
    conditions:
    - {type: Stalled, status: 'True', lastTransitionTime: '2030-03-10T10:05:00Z', reason: RetriesExceeded, message: Failed to install after 1 attempt(s),
      observedGeneration: 1}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:05:00Z', reason: InstallFailed, message: 'Helm install failed for release monitoring/stack
        with chart stack@1.1.0: context deadline exceeded', observedGeneration: 1}
    - {type: Released, status: 'False', lastTransitionTime: '2030-03-10T10:05:00Z', reason: InstallFailed, message: 'Helm install failed for release monitoring/stack
        with chart stack@1.1.0: context deadline exceeded', observedGeneration: 1}
- apiVersion: apps/v1
  kind: DaemonSet
  metadata:
    name: stack-node-exporter
    namespace: monitoring
    uid: 361526d0-1124-54b2-8055-436d0ebe7e76
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app.kubernetes.io/name: stack-node-exporter, helm.toolkit.fluxcd.io/name: stack, helm.toolkit.fluxcd.io/namespace: monitoring, app.kubernetes.io/managed-by: Helm}
    annotations: {meta.helm.sh/release-name: stack, meta.helm.sh/release-namespace: monitoring}
    generation: 1
  spec:
    selector:
      matchLabels: {app.kubernetes.io/name: stack-node-exporter}
    template:
      metadata:
        labels: {app.kubernetes.io/name: stack-node-exporter}
      spec:
        containers:
        - name: node-exporter
          image: registry.example/prometheus/node-exporter:v1.9.1
          ports:
          - {containerPort: 9100, protocol: TCP}
        hostNetwork: true
        hostPID: true
        tolerations:
        - {operator: Exists}
  status: {observedGeneration: 1, desiredNumberScheduled: 1, currentNumberScheduled: 0, updatedNumberScheduled: 0, numberMisscheduled: 0, numberReady: 0,
    numberAvailable: 0, numberUnavailable: 1}
- apiVersion: v1
  kind: Service
  metadata: {name: stack-node-exporter, namespace: monitoring, uid: 6f7736a4-6d7a-501c-970c-9156c57299d3, creationTimestamp: '2030-03-10T10:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.12
    selector: {app.kubernetes.io/name: stack-node-exporter}
    ports:
    - {name: main, port: 9100, targetPort: 9100, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: stack-node-exporter-zhzbf
    namespace: monitoring
    uid: 4b65eadf-bbed-57bd-908f-16a72733a201
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {kubernetes.io/service-name: stack-node-exporter}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: stack-node-exporter, uid: 6f7736a4-6d7a-501c-970c-9156c57299d3, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 9100}
  endpoints: []
- apiVersion: v1
  kind: Event
  metadata: {name: stack-node-exporter.a26baa1e42869728, namespace: monitoring, uid: 76aa4076-cc3c-5963-a84c-ed92d46a25ab, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: FailedCreate
  message: 'Error creating: pods "stack-node-exporter-r8vs9" is forbidden: violates PodSecurity "baseline:latest": host namespaces (hostNetwork=true, hostPID=true),
    hostPath volumes (volumes "proc", "sys", "root"), hostPort (container "node-exporter" uses hostPort 9100)'
  count: 25
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:51:00Z'
  involvedObject: {apiVersion: apps/v1, kind: DaemonSet, name: stack-node-exporter, uid: 361526d0-1124-54b2-8055-436d0ebe7e76, namespace: monitoring}
