# Rebuilt from https://github.com/basedosdados/backend/issues/992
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
  metadata: {name: loki, namespace: logs, uid: b6804934, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {accessModes: [ReadWriteOnce], storageClassName: main, volumeName: pvc-b96f1a6a-5a66-41ed-874c-16d615299a53, resources: {requests: {storage: 10Gi}}}
  status: {phase: Bound, capacity: {storage: 10Gi}}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: pvc-b96f1a6a-5a66-41ed-874c-16d615299a53, uid: b3c3c2c0, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {accessModes: [ReadWriteOnce], capacity: {storage: 10Gi}, storageClassName: main, claimRef: {namespace: logs, name: loki}, csi: {driver: driver.example.org, volumeHandle: pvc-b96f1a6a-5a66-41ed-874c-16d615299a53}}
  status: {phase: Bound}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: loki, namespace: logs, uid: bd0c0d47, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: loki}, generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: loki}}, template: {metadata: {labels: {app: loki}}, spec: {containers: [{name: app, image: 'grafana/loki:3.4.2', ports: [{name: http, containerPort: 3100, protocol: TCP}], volumeMounts: [{name: store, mountPath: /var/loki}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: loki}}]}}}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 0, availableReplicas: 0, updatedReplicas: 1, currentRevision: loki-kwp5fktrr, updateRevision: loki-kwp5fktrr}
- apiVersion: apps/v1
  kind: ControllerRevision
  metadata: {name: loki-kwp5fktrr, namespace: logs, uid: be3e9449, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: loki, controller-revision-hash: kwp5fktrr}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: loki, uid: bd0c0d47, controller: true}]}
  revision: 1
  data: {spec: {template: {$patch: replace, metadata: {labels: {app: loki}}, spec: {containers: [{name: app, image: 'grafana/loki:3.4.2', ports: [{name: http, containerPort: 3100, protocol: TCP}], volumeMounts: [{name: store, mountPath: /var/loki}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: loki}}]}}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: loki-0, namespace: logs, uid: b62a938e, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: loki, controller-revision-hash: loki-kwp5fktrr}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: loki, uid: bd0c0d47, controller: true}]}
  spec: {containers: [{name: app, image: 'grafana/loki:3.4.2', ports: [{name: http, containerPort: 3100, protocol: TCP}], volumeMounts: [{name: store, mountPath: /var/loki}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: loki}}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'grafana/loki:3.4.2', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:20Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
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
- apiVersion: v1
  kind: Service
  metadata: {name: loki, namespace: logs, uid: b24b8d63, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {type: ClusterIP, clusterIP: 10.96.14.7, selector: {app: loki}, ports: [{name: main, port: 3100, targetPort: 3100, protocol: TCP}]}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: loki-x7k2p, namespace: logs, uid: b4c3b44e, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/service-name: loki}, ownerReferences: [{apiVersion: v1, kind: Service, name: loki, uid: b24b8d63, controller: true}]}
  addressType: IPv4
  ports: [{name: main, port: 3100, protocol: TCP}]
  endpoints: [{addresses: [10.244.1.11], conditions: {ready: false}, nodeName: w1, targetRef: {kind: Pod, name: loki-0, namespace: logs}}]
==== START logs for container app of pod logs/loki-0 ====
level=info ts=2030-03-10T11:58:21.1Z caller=main.go:126 msg="Starting Loki"
level=info ts=2030-03-10T11:58:21.2Z caller=server.go:352 msg="server listening on addresses" http=[::]:3100 grpc=[::]:9095
level=warn ts=2030-03-10T11:58:21.3Z caller=experimental.go:22 msg="experimental feature in use" feature="In-memory (FIFO) cache"
mkdir /var/loki/tsdb-shipper-active/scratch: no space left on device
error initialising module: store
github.com/grafana/dskit/modules.(*Manager).initModule
	/src/loki/vendor/github.com/grafana/dskit/modules/modules.go:138
main.main
	/src/loki/cmd/loki/main.go:129
runtime.goexit
	/usr/local/go/src/runtime/asm_amd64.s:1700
==== END logs for container app of pod logs/loki-0 ====
