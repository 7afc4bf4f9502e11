# Rebuilt from https://github.com/bitnami/charts/issues/25671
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
  metadata: {name: postgresql, namespace: data, uid: b8346602, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {accessModes: [ReadWriteOnce], storageClassName: main, volumeName: pvc-b31fc20b-5a66-41ed-874c-16d615299a53, resources: {requests: {storage: 10Gi}}}
  status: {phase: Bound, capacity: {storage: 10Gi}}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: pvc-b31fc20b-5a66-41ed-874c-16d615299a53, uid: bd11eba7, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {accessModes: [ReadWriteOnce], capacity: {storage: 10Gi}, storageClassName: main, claimRef: {namespace: data, name: postgresql}, csi: {driver: driver.example.org, volumeHandle: pvc-b31fc20b-5a66-41ed-874c-16d615299a53}}
  status: {phase: Bound}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: postgresql, namespace: data, uid: b06cc780, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: postgresql}, generation: 2}
  spec: {replicas: 1, selector: {matchLabels: {app: postgresql}}, template: {metadata: {labels: {app: postgresql}}, spec: {containers: [{name: app, image: 'bitnami/postgresql-repmgr:17.2.0-debian-12-r2', ports: [{name: http, containerPort: 5432, protocol: TCP}], volumeMounts: [{name: store, mountPath: /bitnami/postgresql}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: postgresql}}]}}}
  status: {observedGeneration: 2, replicas: 1, readyReplicas: 0, availableReplicas: 0, updatedReplicas: 1, currentRevision: postgresql-hg58v7wdc, updateRevision: postgresql-c5pszxvdm}
- apiVersion: apps/v1
  kind: ControllerRevision
  metadata: {name: postgresql-hg58v7wdc, namespace: data, uid: be763f75, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: postgresql, controller-revision-hash: hg58v7wdc}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: postgresql, uid: b06cc780, controller: true}]}
  revision: 1
  data: {spec: {template: {$patch: replace, metadata: {labels: {app: postgresql}}, spec: {containers: [{name: app, image: 'bitnami/postgresql-repmgr:17.2.0-debian-12-r1', ports: [{name: http, containerPort: 5432, protocol: TCP}], volumeMounts: [{name: store, mountPath: /bitnami/postgresql}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: postgresql}}]}}}}
- apiVersion: apps/v1
  kind: ControllerRevision
  metadata: {name: postgresql-c5pszxvdm, namespace: data, uid: b90ca53b, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: postgresql, controller-revision-hash: c5pszxvdm}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: postgresql, uid: b06cc780, controller: true}]}
  revision: 2
  data: {spec: {template: {$patch: replace, metadata: {labels: {app: postgresql}}, spec: {containers: [{name: app, image: 'bitnami/postgresql-repmgr:17.2.0-debian-12-r2', ports: [{name: http, containerPort: 5432, protocol: TCP}], volumeMounts: [{name: store, mountPath: /bitnami/postgresql}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: postgresql}}]}}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: postgresql-0, namespace: data, uid: b04dc16b, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: postgresql, controller-revision-hash: postgresql-c5pszxvdm}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: postgresql, uid: b06cc780, controller: true}]}
  spec: {containers: [{name: app, image: 'bitnami/postgresql-repmgr:17.2.0-debian-12-r2', ports: [{name: http, containerPort: 5432, protocol: TCP}], volumeMounts: [{name: store, mountPath: /bitnami/postgresql}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: postgresql}}], nodeName: w1}
  status: {phase: Running, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'bitnami/postgresql-repmgr:17.2.0-debian-12-r2', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 6, reason: Error, startedAt: '2030-03-10T11:58:20Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: postgresql-0.babeb54e33b026b9, namespace: data, uid: bb141897, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod postgresql-0_data(b04dc16b)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: postgresql-0, uid: b04dc16b, namespace: data, fieldPath: 'spec.containers{app}'}
==== START logs for container app of pod data/postgresql-0 ====
postgresql-repmgr 11:58:21.10 INFO  ==> Initializing Repmgr...
postgresql-repmgr 11:58:22.10 INFO  ==> Starting PostgreSQL in background...
2030-03-10 11:58:23.100 GMT [160] LOG:  database system is ready to accept connections
postgresql-repmgr 11:58:24.10 INFO  ==> ** Starting repmgrd **
[2030-03-10 11:58:24] [NOTICE] repmgrd (repmgrd 5.5.0) starting up
2030-03-10 11:58:24.832 GMT [178] FATAL:  database "repmgr" does not exist
[2030-03-10 11:58:24] [ERROR] connection to database failed
[2030-03-10 11:58:24] [DETAIL] attempted to connect using:
  user=repmgr connect_timeout=5 dbname=repmgr port=5432
==== END logs for container app of pod data/postgresql-0 ====
