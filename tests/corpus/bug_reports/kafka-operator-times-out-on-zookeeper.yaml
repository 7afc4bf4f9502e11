# Rebuilt from https://github.com/strimzi/strimzi-kafka-operator/issues/3449
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata: {name: w1, uid: b5686d99, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}}
  spec: {podCIDR: 10.244.1.0/24}
  status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, addresses: [{type: InternalIP, address: 192.0.2.11}], nodeInfo: {kubeletVersion: v1.34.3}, conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}]}
- apiVersion: kafka.strimzi.io/v1beta1
  kind: Kafka
  metadata: {name: main, namespace: events, uid: bfc0460a, creationTimestamp: '2030-02-08T12:00:00Z', generation: 1}
  spec: {zookeeper: {replicas: 1}}
  status: {observedGeneration: 1, conditions: [{type: NotReady, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z', reason: TimeoutException, message: Exceeded timeout of 300000ms while waiting for StatefulSet resource main-zookeeper in namespace events to be ready}]}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: main-zookeeper, namespace: events, uid: bf45dd7a, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: main-zookeeper}, generation: 1, ownerReferences: [{apiVersion: kafka.strimzi.io/v1beta1, kind: Kafka, name: main, uid: bfc0460a, controller: true}]}
  spec: {replicas: 1, selector: {matchLabels: {app: main-zookeeper}}, template: {metadata: {labels: {app: main-zookeeper}}, spec: {containers: [{name: app, image: 'strimzi/kafka:0.19.0-kafka-2.5.0', ports: [{name: http, containerPort: 2181, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 0, availableReplicas: 0, updatedReplicas: 1, currentRevision: main-zookeeper-zcms62x47, updateRevision: main-zookeeper-zcms62x47}
- apiVersion: apps/v1
  kind: ControllerRevision
  metadata: {name: main-zookeeper-zcms62x47, namespace: events, uid: b7f1869e, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: main-zookeeper, controller-revision-hash: zcms62x47}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: main-zookeeper, uid: bf45dd7a, controller: true}]}
  revision: 1
  data: {spec: {template: {$patch: replace, metadata: {labels: {app: main-zookeeper}}, spec: {containers: [{name: app, image: 'strimzi/kafka:0.19.0-kafka-2.5.0', ports: [{name: http, containerPort: 2181, protocol: TCP}]}]}}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: main-zookeeper-0, namespace: events, uid: b22fce62, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: main-zookeeper, controller-revision-hash: main-zookeeper-zcms62x47}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: main-zookeeper, uid: bf45dd7a, controller: true}]}
  spec: {containers: [{name: app, image: 'strimzi/kafka:0.19.0-kafka-2.5.0', ports: [{name: http, containerPort: 2181, protocol: TCP}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'strimzi/kafka:0.19.0-kafka-2.5.0', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:20Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: main-zookeeper-0.b7048c72c83c1eed, namespace: events, uid: b958e6c4, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod main-zookeeper-0_events(b22fce62)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: main-zookeeper-0, uid: b22fce62, namespace: events, fieldPath: 'spec.containers{app}'}
==== START logs for container app of pod events/main-zookeeper-0 ====
Detected Zookeeper ID 1
mkdir: cannot create directory '/var/lib/zookeeper/data': Permission denied
==== END logs for container app of pod events/main-zookeeper-0 ====
