# Rebuilt from https://github.com/kubernetes/kubernetes/issues/118310
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata: {name: w1, uid: b5686d99, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}}
  spec: {podCIDR: 10.244.1.0/24}
  status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, addresses: [{type: InternalIP, address: 192.0.2.11}], nodeInfo: {kubeletVersion: v1.34.3}, conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}]}
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: collector, namespace: logs, uid: b24c62cb, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: collector}, generation: 1}
  spec: {selector: {matchLabels: {app: collector}}, template: {metadata: {labels: {app: collector}}, spec: {containers: [{name: app, image: 'registry.example.org/collector:2.1', ports: [{name: http, containerPort: 8080, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, desiredNumberScheduled: 1, currentNumberScheduled: 1, updatedNumberScheduled: 1, numberReady: 0, numberAvailable: 0, numberUnavailable: 1, numberMisscheduled: 0}
- apiVersion: apps/v1
  kind: ControllerRevision
  metadata: {name: collector-6qdwzgrhl, namespace: logs, uid: b35d2c94, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: collector, controller-revision-hash: 6qdwzgrhl}, ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: collector, uid: b24c62cb, controller: true}]}
  revision: 1
  data: {spec: {template: {$patch: replace, metadata: {labels: {app: collector}}, spec: {containers: [{name: app, image: 'registry.example.org/collector:2.1', ports: [{name: http, containerPort: 8080, protocol: TCP}]}]}}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: collector-xhkwx, namespace: logs, uid: be8f7a58, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: collector, controller-revision-hash: 6qdwzgrhl}, ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: collector, uid: b24c62cb, controller: true}]}
  spec: {containers: [{name: app, image: 'registry.example.org/collector:2.1', ports: [{name: http, containerPort: 8080, protocol: TCP}]}], nodeName: w1}
  status: {phase: Succeeded, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}, {type: DisruptionTarget, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z', reason: TerminationByKubelet, message: 'The node was low on resource: memory. Threshold quantity: 750Mi, available: 766004Ki. '}], containerStatuses: [{name: app, image: 'registry.example.org/collector:2.1', ready: false, started: false, restartCount: 0, state: {terminated: {exitCode: 0, reason: Completed, startedAt: '2030-02-08T12:00:00Z', finishedAt: '2030-03-10T11:20:00Z'}}}], podIP: 10.244.1.11}
