# Rebuilt from https://github.com/Git-Romer/pokecollector/issues/218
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
  metadata: {name: postgres, namespace: cards, uid: b6ad65fb, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {accessModes: [ReadWriteOnce], storageClassName: main, volumeName: pvc-b1b6cc97-5a66-41ed-874c-16d615299a53, resources: {requests: {storage: 10Gi}}}
  status: {phase: Bound, capacity: {storage: 10Gi}}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: pvc-b1b6cc97-5a66-41ed-874c-16d615299a53, uid: b748f3bd, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {accessModes: [ReadWriteOnce], capacity: {storage: 10Gi}, storageClassName: main, claimRef: {namespace: cards, name: postgres}, csi: {driver: driver.example.org, volumeHandle: pvc-b1b6cc97-5a66-41ed-874c-16d615299a53}}
  status: {phase: Bound}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: postgres, namespace: cards, uid: b4f7064e, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: postgres}, generation: 2}
  spec: {replicas: 1, selector: {matchLabels: {app: postgres}}, template: {metadata: {labels: {app: postgres}}, spec: {containers: [{name: app, image: 'postgres:17-alpine', ports: [{name: http, containerPort: 5432, protocol: TCP}], volumeMounts: [{name: store, mountPath: /var/lib/postgresql/data}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: postgres}}]}}}
  status: {observedGeneration: 2, replicas: 1, readyReplicas: 0, availableReplicas: 0, updatedReplicas: 1, currentRevision: postgres-2xrw82wzx, updateRevision: postgres-m8phnl9jc}
- apiVersion: apps/v1
  kind: ControllerRevision
  metadata: {name: postgres-2xrw82wzx, namespace: cards, uid: ba4bd405, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: postgres, controller-revision-hash: 2xrw82wzx}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: postgres, uid: b4f7064e, controller: true}]}
  revision: 1
  data: {spec: {template: {$patch: replace, metadata: {labels: {app: postgres}}, spec: {containers: [{name: app, image: 'postgres:15-alpine', ports: [{name: http, containerPort: 5432, protocol: TCP}], volumeMounts: [{name: store, mountPath: /var/lib/postgresql/data}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: postgres}}]}}}}
- apiVersion: apps/v1
  kind: ControllerRevision
  metadata: {name: postgres-m8phnl9jc, namespace: cards, uid: b8921c87, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: postgres, controller-revision-hash: m8phnl9jc}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: postgres, uid: b4f7064e, controller: true}]}
  revision: 2
  data: {spec: {template: {$patch: replace, metadata: {labels: {app: postgres}}, spec: {containers: [{name: app, image: 'postgres:17-alpine', ports: [{name: http, containerPort: 5432, protocol: TCP}], volumeMounts: [{name: store, mountPath: /var/lib/postgresql/data}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: postgres}}]}}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: postgres-0, namespace: cards, uid: b4509285, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: postgres, controller-revision-hash: postgres-m8phnl9jc}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: postgres, uid: b4f7064e, controller: true}]}
  spec: {containers: [{name: app, image: 'postgres:17-alpine', ports: [{name: http, containerPort: 5432, protocol: TCP}], volumeMounts: [{name: store, mountPath: /var/lib/postgresql/data}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: postgres}}], nodeName: w1}
  status: {phase: Running, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'postgres:17-alpine', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:20Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: postgres-0.be7b45f8a42ff9a8, namespace: cards, uid: b8af5b16, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod postgres-0_cards(b4509285)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: postgres-0, uid: b4509285, namespace: cards, fieldPath: 'spec.containers{app}'}
- apiVersion: v1
  kind: Service
  metadata: {name: postgres, namespace: cards, uid: bf71d33f, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {type: ClusterIP, clusterIP: 10.96.14.7, selector: {app: postgres}, ports: [{name: main, port: 5432, targetPort: 5432, protocol: TCP}]}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: postgres-x7k2p, namespace: cards, uid: b14a3fb7, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/service-name: postgres}, ownerReferences: [{apiVersion: v1, kind: Service, name: postgres, uid: bf71d33f, controller: true}]}
  addressType: IPv4
  ports: [{name: main, port: 5432, protocol: TCP}]
  endpoints: [{addresses: [10.244.1.11], conditions: {ready: false}, nodeName: w1, targetRef: {kind: Pod, name: postgres-0, namespace: cards}}]
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: backend, namespace: cards, uid: b77933e1, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: backend}, generation: 1, annotations: {deployment.kubernetes.io/revision: '1'}}
  spec: {replicas: 1, selector: {matchLabels: {app: backend}}, template: {metadata: {labels: {app: backend}}, spec: {containers: [{name: app, image: 'registry.example.org/cards:1.20.2', ports: [{name: http, containerPort: 8080, protocol: TCP}], env: [{name: DB_HOST, value: postgres}]}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: backend-blx95njzd, namespace: cards, uid: b8249a40, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: backend, pod-template-hash: blx95njzd}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: backend, uid: b77933e1, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: backend, pod-template-hash: blx95njzd}}, template: {metadata: {labels: {app: backend, pod-template-hash: blx95njzd}}, spec: {containers: [{name: app, image: 'registry.example.org/cards:1.20.2', ports: [{name: http, containerPort: 8080, protocol: TCP}], env: [{name: DB_HOST, value: postgres}]}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: backend-blx95njzd-n7tmw, namespace: cards, uid: b343fd34, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: backend, pod-template-hash: blx95njzd}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: backend-blx95njzd, uid: b8249a40, controller: true}]}
  spec: {containers: [{name: app, image: 'registry.example.org/cards:1.20.2', ports: [{name: http, containerPort: 8080, protocol: TCP}], env: [{name: DB_HOST, value: postgres}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'registry.example.org/cards:1.20.2', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 3, reason: Error, startedAt: '2030-03-10T11:58:20Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.12}
- apiVersion: v1
  kind: Event
  metadata: {name: backend-blx95njzd-n7tmw.bac2cf7878bcb5d8, namespace: cards, uid: b835d6db, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod backend-blx95njzd-n7tmw_cards(b343fd34)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: backend-blx95njzd-n7tmw, uid: b343fd34, namespace: cards, fieldPath: 'spec.containers{app}'}
==== START logs for container app of pod cards/postgres-0 ====
PostgreSQL Database directory appears to contain a database; Skipping initialization

2030-03-10 11:58:21.100 UTC [1] FATAL:  database files are incompatible with server
2030-03-10 11:58:21.100 UTC [1] DETAIL:  The data directory was initialized by PostgreSQL version 15, which is not compatible with this version 17.5.
==== END logs for container app of pod cards/postgres-0 ====
==== START logs for container app of pod cards/backend-blx95njzd-n7tmw ====
INFO:     Started server process [1]
INFO:     Waiting for application startup.
ERROR:    Traceback (most recent call last):
  File "/app/database.py", line 31, in init_db
    engine.connect()
psycopg2.OperationalError: connection to server at "postgres" (10.96.14.7), port 5432 failed: Connection refused
ERROR:    Application startup failed. Exiting.
==== END logs for container app of pod cards/backend-blx95njzd-n7tmw ====
