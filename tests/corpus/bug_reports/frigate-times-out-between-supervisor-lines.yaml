# Rebuilt from https://github.com/blakeblackshear/frigate/issues/4610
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
  metadata: {name: frigate, namespace: home, uid: b2518ca9, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: frigate}, generation: 1, annotations: {deployment.kubernetes.io/revision: '1'}}
  spec: {replicas: 1, selector: {matchLabels: {app: frigate}}, template: {metadata: {labels: {app: frigate}}, spec: {containers: [{name: app, image: 'blakeblackshear/frigate:0.11.1', ports: [{name: http, containerPort: 5000, protocol: TCP}]}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: frigate-dbprcpzjs, namespace: home, uid: b5bdd230, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: frigate, pod-template-hash: dbprcpzjs}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: frigate, uid: b2518ca9, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: frigate, pod-template-hash: dbprcpzjs}}, template: {metadata: {labels: {app: frigate, pod-template-hash: dbprcpzjs}}, spec: {containers: [{name: app, image: 'blakeblackshear/frigate:0.11.1', ports: [{name: http, containerPort: 5000, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: frigate-dbprcpzjs-78xfd, namespace: home, uid: bf1247f3, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: frigate, pod-template-hash: dbprcpzjs}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: frigate-dbprcpzjs, uid: b5bdd230, controller: true}]}
  spec: {containers: [{name: app, image: 'blakeblackshear/frigate:0.11.1', ports: [{name: http, containerPort: 5000, protocol: TCP}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'blakeblackshear/frigate:0.11.1', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:20Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: frigate-dbprcpzjs-78xfd.b5638c37bc493536, namespace: home, uid: b40aeafb, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod frigate-dbprcpzjs-78xfd_home(bf1247f3)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: frigate-dbprcpzjs-78xfd, uid: bf1247f3, namespace: home, fieldPath: 'spec.containers{app}'}
==== START logs for container app of pod home/frigate-dbprcpzjs-78xfd ====
[s6-init] making user provided files available at /var/run/s6/etc...exited 0.
[fix-attrs.d] applying ownership & permissions fixes...
[fix-attrs.d] done.
[services.d] starting services
[services.d] done.
[2030-03-10 11:58:22] frigate.app                    INFO    : Starting Frigate (0.11.1-2eada21)
Starting migrations
[2030-03-10 11:58:22] peewee_migrate                 INFO    : Starting migrations
There is nothing to migrate
[2030-03-10 11:58:22] peewee_migrate                 INFO    : There is nothing to migrate
timed out
[cmd] python3 exited 1
[cont-finish.d] executing container finish scripts...
[cont-finish.d] done.
[s6-finish] waiting for services.
[s6-finish] sending all processes the TERM signal.
[s6-finish] sending all processes the KILL signal and exiting.
==== END logs for container app of pod home/frigate-dbprcpzjs-78xfd ====
