# Rebuilt from https://github.com/helm/charts/issues/14507
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata: {name: w1, uid: b5686d99, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}}
  spec: {podCIDR: 10.244.1.0/24}
  status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, addresses: [{type: InternalIP, address: 192.0.2.11}], nodeInfo: {kubeletVersion: v1.34.3}, conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}]}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: sonarqube, namespace: ci, uid: b8c42e9c, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: sonarqube}, generation: 1, annotations: {deployment.kubernetes.io/revision: '1'}}
  spec: {replicas: 1, selector: {matchLabels: {app: sonarqube}}, template: {metadata: {labels: {app: sonarqube}}, spec: {containers: [{name: app, image: 'sonarqube:7.7-community', ports: [{name: http, containerPort: 9000, protocol: TCP}]}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: sonarqube-2c8nkf9sg, namespace: ci, uid: b899ff13, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: sonarqube, pod-template-hash: 2c8nkf9sg}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: sonarqube, uid: b8c42e9c, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: sonarqube, pod-template-hash: 2c8nkf9sg}}, template: {metadata: {labels: {app: sonarqube, pod-template-hash: 2c8nkf9sg}}, spec: {containers: [{name: app, image: 'sonarqube:7.7-community', ports: [{name: http, containerPort: 9000, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: sonarqube-2c8nkf9sg-s99r2, namespace: ci, uid: bffbb876, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: sonarqube, pod-template-hash: 2c8nkf9sg}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: sonarqube-2c8nkf9sg, uid: b899ff13, controller: true}]}
  spec: {containers: [{name: app, image: 'sonarqube:7.7-community', ports: [{name: http, containerPort: 9000, protocol: TCP}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'sonarqube:7.7-community', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 127, reason: Error, startedAt: '2030-03-10T11:58:20Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: sonarqube-2c8nkf9sg-s99r2.b4a98ce7539bbb62, namespace: ci, uid: b85dbc7e, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod sonarqube-2c8nkf9sg-s99r2_ci(bffbb876)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: sonarqube-2c8nkf9sg-s99r2, uid: bffbb876, namespace: ci, fieldPath: 'spec.containers{app}'}
==== START logs for container app of pod ci/sonarqube-2c8nkf9sg-s99r2 ====
./bin/run.sh: line 24: exec: java: not found
==== END logs for container app of pod ci/sonarqube-2c8nkf9sg-s99r2 ====
