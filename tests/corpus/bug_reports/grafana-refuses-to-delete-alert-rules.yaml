# Rebuilt from https://github.com/grafana/helm-charts/issues/1451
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
  metadata: {name: grafana, namespace: metrics, uid: b58739fa, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {accessModes: [ReadWriteOnce], storageClassName: main, volumeName: pvc-bc19a923-5a66-41ed-874c-16d615299a53, resources: {requests: {storage: 10Gi}}}
  status: {phase: Bound, capacity: {storage: 10Gi}}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: pvc-bc19a923-5a66-41ed-874c-16d615299a53, uid: b4e2f06b, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {accessModes: [ReadWriteOnce], capacity: {storage: 10Gi}, storageClassName: main, claimRef: {namespace: metrics, name: grafana}, csi: {driver: driver.example.org, volumeHandle: pvc-bc19a923-5a66-41ed-874c-16d615299a53}}
  status: {phase: Bound}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: grafana, namespace: metrics, uid: b0c6edfe, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: grafana}, generation: 2, annotations: {deployment.kubernetes.io/revision: '2'}}
  spec: {replicas: 1, selector: {matchLabels: {app: grafana}}, template: {metadata: {labels: {app: grafana}, annotations: {kubectl.kubernetes.io/restartedAt: '2030-03-10T11:20:00Z'}}, spec: {containers: [{name: app, image: 'grafana/grafana:8.5.3', ports: [{name: http, containerPort: 3000, protocol: TCP}], volumeMounts: [{name: store, mountPath: /var/lib/grafana}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: grafana}}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 2, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'False', lastTransitionTime: '2030-03-10T11:30:00Z', reason: ProgressDeadlineExceeded, message: ReplicaSet "grafana-zzqk4b4cf" has timed out progressing.}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: grafana-whpkzsfzf, namespace: metrics, uid: b7dd54fa, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: grafana, pod-template-hash: whpkzsfzf}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: grafana, uid: b0c6edfe, controller: true}], generation: 1}
  spec: {replicas: 0, selector: {matchLabels: {app: grafana, pod-template-hash: whpkzsfzf}}, template: {metadata: {labels: {app: grafana, pod-template-hash: whpkzsfzf}}, spec: {containers: [{name: app, image: 'grafana/grafana:8.5.3', ports: [{name: http, containerPort: 3000, protocol: TCP}], volumeMounts: [{name: store, mountPath: /var/lib/grafana}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: grafana}}]}}}
  status: {observedGeneration: 1, replicas: 0}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: grafana-zzqk4b4cf, namespace: metrics, uid: b4cd954c, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: grafana, pod-template-hash: zzqk4b4cf}, annotations: {deployment.kubernetes.io/revision: '2'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: grafana, uid: b0c6edfe, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: grafana, pod-template-hash: zzqk4b4cf}}, template: {metadata: {labels: {app: grafana, pod-template-hash: zzqk4b4cf}, annotations: {kubectl.kubernetes.io/restartedAt: '2030-03-10T11:20:00Z'}}, spec: {containers: [{name: app, image: 'grafana/grafana:8.5.3', ports: [{name: http, containerPort: 3000, protocol: TCP}], volumeMounts: [{name: store, mountPath: /var/lib/grafana}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: grafana}}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: grafana-zzqk4b4cf-pqwfp, namespace: metrics, uid: bf646055, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: grafana, pod-template-hash: zzqk4b4cf}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: grafana-zzqk4b4cf, uid: b4cd954c, controller: true}]}
  spec: {containers: [{name: app, image: 'grafana/grafana:8.5.3', ports: [{name: http, containerPort: 3000, protocol: TCP}], volumeMounts: [{name: store, mountPath: /var/lib/grafana}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: grafana}}], nodeName: w1}
  status: {phase: Running, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'grafana/grafana:8.5.3', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 2, reason: Error, startedAt: '2030-03-10T11:58:20Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: grafana-zzqk4b4cf-pqwfp.bf61b516377fd684, namespace: metrics, uid: b27e8626, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod grafana-zzqk4b4cf-pqwfp_metrics(bf646055)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: grafana-zzqk4b4cf-pqwfp, uid: bf646055, namespace: metrics, fieldPath: 'spec.containers{app}'}
- apiVersion: v1
  kind: Service
  metadata: {name: grafana, namespace: metrics, uid: b3761321, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {type: ClusterIP, clusterIP: 10.96.14.7, selector: {app: grafana}, ports: [{name: main, port: 3000, targetPort: 3000, protocol: TCP}]}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: grafana-x7k2p, namespace: metrics, uid: b6c17751, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/service-name: grafana}, ownerReferences: [{apiVersion: v1, kind: Service, name: grafana, uid: b3761321, controller: true}]}
  addressType: IPv4
  ports: [{name: main, port: 3000, protocol: TCP}]
  endpoints: [{addresses: [10.244.1.11], conditions: {ready: false}, nodeName: w1, targetRef: {kind: Pod, name: grafana-zzqk4b4cf-pqwfp, namespace: metrics}}]
==== START logs for container app of pod metrics/grafana-zzqk4b4cf-pqwfp ====
logger=settings t=2030-03-10T11:58:21.1Z level=info msg="Starting Grafana"
logger=sqlstore t=2030-03-10T11:58:21.1Z level=info msg="Connecting to DB" dbtype=sqlite3
logger=migrator t=2030-03-10T11:58:22.1Z level=info msg="Starting DB migrations"
panic: New alert rules created while using unified alerting will be deleted, set force_migration=true in your grafana.ini and try again if this is okay.

goroutine 1 [running]:
github.com/grafana/grafana/pkg/services.Run(0xc000c974f0)
	/src/pkg/services/run.go:78 +0x797
main.main()
	/src/pkg/cmd/main.go:16 +0x85
==== END logs for container app of pod metrics/grafana-zzqk4b4cf-pqwfp ====
