# Rebuilt from https://github.com/cloudfoundry-incubator/kubecf/issues/1128
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata: {name: w1, uid: b5686d99, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}}
  spec: {podCIDR: 10.244.1.0/24}
  status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, addresses: [{type: InternalIP, address: 192.0.2.11}], nodeInfo: {kubeletVersion: v1.34.3}, conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}]}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: database, namespace: data, uid: b42c8c3a, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {accessModes: [ReadWriteOnce], storageClassName: main, volumeName: pvc-bb7c0886-5a66-41ed-874c-16d615299a53, resources: {requests: {storage: 10Gi}}}
  status: {phase: Bound, capacity: {storage: 10Gi}}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: pvc-bb7c0886-5a66-41ed-874c-16d615299a53, uid: b154c5a4, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {accessModes: [ReadWriteOnce], capacity: {storage: 10Gi}, storageClassName: main, claimRef: {namespace: data, name: database}, csi: {driver: driver.example.org, volumeHandle: pvc-bb7c0886-5a66-41ed-874c-16d615299a53}}
  status: {phase: Bound}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: database, namespace: data, uid: becbaa49, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: database}, generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: database}}, template: {metadata: {labels: {app: database}}, spec: {containers: [{name: app, image: 'registry.example.org/pxc:5.7', ports: [{name: http, containerPort: 3306, protocol: TCP}], livenessProbe: {exec: {command: [mysqladmin, ping]}, initialDelaySeconds: 30, periodSeconds: 10, failureThreshold: 3}, volumeMounts: [{name: store, mountPath: /var/lib/mysql}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: database}}]}}}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 0, availableReplicas: 0, updatedReplicas: 1, currentRevision: database-484ckch4c, updateRevision: database-484ckch4c}
- apiVersion: apps/v1
  kind: ControllerRevision
  metadata: {name: database-484ckch4c, namespace: data, uid: bd1edb1d, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: database, controller-revision-hash: 484ckch4c}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: database, uid: becbaa49, controller: true}]}
  revision: 1
  data: {spec: {template: {$patch: replace, metadata: {labels: {app: database}}, spec: {containers: [{name: app, image: 'registry.example.org/pxc:5.7', ports: [{name: http, containerPort: 3306, protocol: TCP}], livenessProbe: {exec: {command: [mysqladmin, ping]}, initialDelaySeconds: 30, periodSeconds: 10, failureThreshold: 3}, volumeMounts: [{name: store, mountPath: /var/lib/mysql}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: database}}]}}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: database-0, namespace: data, uid: bcdb3a4f, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: database, controller-revision-hash: database-484ckch4c}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: database, uid: becbaa49, controller: true}]}
  spec: {containers: [{name: app, image: 'registry.example.org/pxc:5.7', ports: [{name: http, containerPort: 3306, protocol: TCP}], livenessProbe: {exec: {command: [mysqladmin, ping]}, initialDelaySeconds: 30, periodSeconds: 10, failureThreshold: 3}, volumeMounts: [{name: store, mountPath: /var/lib/mysql}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: database}}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'registry.example.org/pxc:5.7', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 137, reason: Error, startedAt: '2030-03-10T11:57:30Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: database-0.b2fdb6e52dd18c7b, namespace: data, uid: bc7bf8bc, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod database-0_data(bcdb3a4f)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: database-0, uid: bcdb3a4f, namespace: data, fieldPath: 'spec.containers{app}'}
- apiVersion: v1
  kind: Event
  metadata: {name: database-0.b36d5ff4c8c29c48, namespace: data, uid: b2e97b94, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: Unhealthy
  message: "Liveness probe failed: mysqladmin: connect to server at 'localhost' failed\nerror: 'Can't connect to local MySQL server through socket '/var/run/mysqld/mysqld.sock' (2)'"
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: database-0, uid: bcdb3a4f, namespace: data, fieldPath: 'spec.containers{app}'}
- apiVersion: v1
  kind: Event
  metadata: {name: database-0.b9bd0c405c1a76b3, namespace: data, uid: bd866b43, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Normal
  reason: Killing
  message: Container app failed liveness probe, will be restarted
  count: 12
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: database-0, uid: bcdb3a4f, namespace: data, fieldPath: 'spec.containers{app}'}
==== START logs for container app of pod data/database-0 ====
Initializing database
2030-03-10T11:57:33.1Z 0 [Warning] TIMESTAMP with implicit DEFAULT value is deprecated.
2030-03-10T11:58:10.1Z 0 [Warning] InnoDB: New log files created, LSN=45790
==== END logs for container app of pod data/database-0 ====
