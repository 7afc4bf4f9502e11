# Rebuilt from https://github.com/grafana/loki/issues/599
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata: {name: w1, uid: b5686d99, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}}
  spec: {podCIDR: 10.244.1.0/24}
  status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, addresses: [{type: InternalIP, address: 192.0.2.11}], nodeInfo: {kubeletVersion: v1.34.3}, conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}]}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: loki, namespace: logs, uid: bd0c0d47, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: loki}, generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: loki}}, template: {metadata: {labels: {app: loki}}, spec: {containers: [{name: app, image: 'grafana/loki:v0.1.0', ports: [{name: http, containerPort: 3100, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 0, availableReplicas: 0, updatedReplicas: 1, currentRevision: loki-kwp5fktrr, updateRevision: loki-kwp5fktrr}
- apiVersion: apps/v1
  kind: ControllerRevision
  metadata: {name: loki-kwp5fktrr, namespace: logs, uid: be3e9449, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: loki, controller-revision-hash: kwp5fktrr}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: loki, uid: bd0c0d47, controller: true}]}
  revision: 1
  data: {spec: {template: {$patch: replace, metadata: {labels: {app: loki}}, spec: {containers: [{name: app, image: 'grafana/loki:v0.1.0', ports: [{name: http, containerPort: 3100, protocol: TCP}]}]}}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: loki-0, namespace: logs, uid: b62a938e, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: loki, controller-revision-hash: loki-kwp5fktrr}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: loki, uid: bd0c0d47, controller: true}]}
  spec: {containers: [{name: app, image: 'grafana/loki:v0.1.0', ports: [{name: http, containerPort: 3100, protocol: TCP}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'grafana/loki:v0.1.0', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:20Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: loki-0.befcf1a643c0cc2b, namespace: logs, uid: beceb962, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod loki-0_logs(b62a938e)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: loki-0, uid: b62a938e, namespace: logs, fieldPath: 'spec.containers{app}'}
==== START logs for container app of pod logs/loki-0 ====
level=error ts=2030-03-10T11:58:27.607Z caller=main.go:46 msg="error loading config" filename=/etc/loki/loki.yaml err="parsing time \"0\" as \"2006-01-02\": cannot parse \"0\" as \"2006\""
==== END logs for container app of pod logs/loki-0 ====
