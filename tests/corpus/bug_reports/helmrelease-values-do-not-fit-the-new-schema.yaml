# Rebuilt from https://github.com/fluxcd/helm-controller/issues/1362
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata: {name: w1, uid: b5686d99, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}}
  spec: {podCIDR: 10.244.1.0/24}
  status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, addresses: [{type: InternalIP, address: 192.0.2.11}], nodeInfo: {kubeletVersion: v1.34.3}, conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}]}
- apiVersion: source.toolkit.fluxcd.io/v1
  kind: HelmRepository
  metadata: {name: charts, namespace: flux-system, uid: bfa70f31, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {url: 'https://charts.example.org', interval: 1h}
  status: {conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: Succeeded, message: stored artifact}]}
- apiVersion: helm.toolkit.fluxcd.io/v2
  kind: HelmRelease
  metadata: {name: testapp, namespace: apps, uid: b12e73e7, creationTimestamp: '2030-02-08T12:00:00Z', generation: 2}
  spec: {interval: 10m, chart: {spec: {chart: testapp, version: 0.2.0, sourceRef: {kind: HelmRepository, name: charts, namespace: flux-system}}}}
  status: {observedGeneration: 2, lastAttemptedRevision: 0.2.0, lastAttemptedReleaseAction: upgrade, history: [{name: testapp, namespace: apps, version: 1, chartName: testapp, chartVersion: 0.1.0, status: deployed, configDigest: 'sha256:b0d1db77', firstDeployed: '2030-02-08T12:00:00Z', lastDeployed: '2030-02-08T12:00:00Z'}], conditions: [{type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: UpgradeFailed, message: 'Helm upgrade failed for release apps/testapp with chart testapp@0.2.0: values don''t meet the specifications of the schema(s) in the following chart(s):

        testapp:

        - at '''': additional properties ''extra'' not allowed'}, {type: Released, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: UpgradeFailed, message: 'Helm upgrade failed for release apps/testapp with chart testapp@0.2.0: values don''t meet the specifications of the schema(s) in the following chart(s):

        testapp:

        - at '''': additional properties ''extra'' not allowed'}]}
- apiVersion: v1
  kind: Event
  metadata: {name: testapp.b6abbf8f176521da, namespace: apps, uid: b3c03ec4, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: UpgradeFailed
  message: "Helm upgrade failed for release apps/testapp with chart testapp@0.2.0: values don't meet the specifications of the schema(s) in the following chart(s):\ntestapp:\n- at '': additional properties 'extra' not allowed"
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, name: testapp, uid: b12e73e7, namespace: apps}
