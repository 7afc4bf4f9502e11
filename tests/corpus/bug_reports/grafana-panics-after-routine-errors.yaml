# Rebuilt from https://github.com/grafana/grafana/issues/114414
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
  metadata: {name: grafana, namespace: metrics, uid: b0c6edfe, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: grafana}, generation: 2, annotations: {deployment.kubernetes.io/revision: '2'}}
  spec: {replicas: 1, selector: {matchLabels: {app: grafana}}, template: {metadata: {labels: {app: grafana}}, spec: {containers: [{name: app, image: 'grafana/grafana:12.3.0', ports: [{name: http, containerPort: 3000, protocol: TCP}]}]}}, strategy: {type: RollingUpdate}}
  status: {observedGeneration: 2, replicas: 2, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}, {type: Progressing, status: 'False', lastTransitionTime: '2030-03-10T11:30:00Z', reason: ProgressDeadlineExceeded, message: ReplicaSet "grafana-zzqk4b4cf" has timed out progressing.}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: grafana-whpkzsfzf, namespace: metrics, uid: b7dd54fa, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: grafana, pod-template-hash: whpkzsfzf}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: grafana, uid: b0c6edfe, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: grafana, pod-template-hash: whpkzsfzf}}, template: {metadata: {labels: {app: grafana, pod-template-hash: whpkzsfzf}}, spec: {containers: [{name: app, image: 'grafana/grafana:12.2.1', ports: [{name: http, containerPort: 3000, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: grafana-zzqk4b4cf, namespace: metrics, uid: b4cd954c, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: grafana, pod-template-hash: zzqk4b4cf}, annotations: {deployment.kubernetes.io/revision: '2'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: grafana, uid: b0c6edfe, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: grafana, pod-template-hash: zzqk4b4cf}}, template: {metadata: {labels: {app: grafana, pod-template-hash: zzqk4b4cf}}, spec: {containers: [{name: app, image: 'grafana/grafana:12.3.0', ports: [{name: http, containerPort: 3000, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: grafana-whpkzsfzf-cc7tn, namespace: metrics, uid: b7dd4fac, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: grafana, pod-template-hash: whpkzsfzf}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: grafana-whpkzsfzf, uid: b7dd54fa, controller: true}]}
  spec: {containers: [{name: app, image: 'grafana/grafana:12.2.1', ports: [{name: http, containerPort: 3000, protocol: TCP}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}], containerStatuses: [{name: app, image: 'grafana/grafana:12.2.1', ready: true, started: true, restartCount: 0, state: {running: {startedAt: '2030-02-08T12:00:00Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Pod
  metadata: {name: grafana-zzqk4b4cf-pqwfp, namespace: metrics, uid: bf646055, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: grafana, pod-template-hash: zzqk4b4cf}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: grafana-zzqk4b4cf, uid: b4cd954c, controller: true}]}
  spec: {containers: [{name: app, image: 'grafana/grafana:12.3.0', ports: [{name: http, containerPort: 3000, protocol: TCP}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'grafana/grafana:12.3.0', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 2, reason: Error, startedAt: '2030-03-10T11:58:20Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.12}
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
==== START logs for container app of pod metrics/grafana-zzqk4b4cf-pqwfp ====
logger=settings t=2030-03-10T11:58:21.1Z level=info msg="Starting Grafana"
logger=sqlstore t=2030-03-10T11:58:21.1Z level=info msg="Connecting to DB" dbtype=sqlite3
logger=migrator t=2030-03-10T11:58:22.1Z level=info msg="Starting DB migrations"
logger=provisioning.plugins t=2030-03-10T11:58:23.1Z level=error msg="Failed to read plugin provisioning files from directory" path=/etc/grafana/provisioning/plugins error="open /etc/grafana/provisioning/plugins: no such file or directory"
logger=provisioning.notifiers t=2030-03-10T11:58:23.1Z level=error msg="Can't read alert notification provisioning files from directory" path=/etc/grafana/provisioning/notifiers error="open /etc/grafana/provisioning/notifiers: no such file or directory"
logger=provisioning.alerting t=2030-03-10T11:58:23.1Z level=error msg="can't read alerting provisioning files from directory" path=/etc/grafana/provisioning/alerting error="open /etc/grafana/provisioning/alerting: no such file or directory"
logger=http.server t=2030-03-10T11:58:24.1Z level=info msg="HTTP Server Listen" address=[::]:3000 protocol=http
panic: send on closed channel

goroutine 1 [running]:
github.com/grafana/grafana/pkg/services.Run(0xc000c974f0)
	/src/pkg/services/run.go:78 +0x797
main.main()
	/src/pkg/cmd/main.go:16 +0x85
==== END logs for container app of pod metrics/grafana-zzqk4b4cf-pqwfp ====
