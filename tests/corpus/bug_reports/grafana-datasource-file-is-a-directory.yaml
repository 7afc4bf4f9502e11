# Rebuilt from https://github.com/helm/charts/issues/24452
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
  metadata: {name: grafana, namespace: metrics, uid: b0c6edfe, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: grafana}, generation: 1, annotations: {deployment.kubernetes.io/revision: '1'}}
  spec: {replicas: 1, selector: {matchLabels: {app: grafana}}, template: {metadata: {labels: {app: grafana}}, spec: {containers: [{name: app, image: 'grafana/grafana:6.3.5', ports: [{name: http, containerPort: 3000, protocol: TCP}]}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: grafana-whpkzsfzf, namespace: metrics, uid: b7dd54fa, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: grafana, pod-template-hash: whpkzsfzf}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: grafana, uid: b0c6edfe, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: grafana, pod-template-hash: whpkzsfzf}}, template: {metadata: {labels: {app: grafana, pod-template-hash: whpkzsfzf}}, spec: {containers: [{name: app, image: 'grafana/grafana:6.3.5', ports: [{name: http, containerPort: 3000, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: grafana-whpkzsfzf-cc7tn, namespace: metrics, uid: b7dd4fac, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: grafana, pod-template-hash: whpkzsfzf}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: grafana-whpkzsfzf, uid: b7dd54fa, controller: true}]}
  spec: {containers: [{name: app, image: 'grafana/grafana:6.3.5', ports: [{name: http, containerPort: 3000, protocol: TCP}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'grafana/grafana:6.3.5', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:20Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: grafana-whpkzsfzf-cc7tn.bf8ed036de1938e1, namespace: metrics, uid: b8f8415f, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod grafana-whpkzsfzf-cc7tn_metrics(b7dd4fac)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: grafana-whpkzsfzf-cc7tn, uid: b7dd4fac, namespace: metrics, fieldPath: 'spec.containers{app}'}
==== START logs for container app of pod metrics/grafana-whpkzsfzf-cc7tn ====
t=2030-03-10T11:58:21+0000 lvl=info msg="Starting Grafana" logger=server version=6.3.5
t=2030-03-10T11:58:21+0000 lvl=info msg="Config loaded from" logger=settings file=/etc/grafana/grafana.ini
t=2030-03-10T11:58:22+0000 lvl=info msg="Initializing provisioningServiceImpl" logger=server
t=2030-03-10T11:58:22+0000 lvl=eror msg="Server shutdown" logger=server reason="Service init failed: Datasource provisioning error: read /etc/grafana/provisioning/datasources/prometheus-datasource.yml: is a directory"
==== END logs for container app of pod metrics/grafana-whpkzsfzf-cc7tn ====
