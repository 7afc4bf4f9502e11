# Rebuilt from https://github.com/nextcloud/helm/issues/328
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
  metadata: {name: nextcloud, namespace: cloud, uid: b774636e, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: nextcloud}, generation: 1, annotations: {deployment.kubernetes.io/revision: '1'}}
  spec: {replicas: 1, selector: {matchLabels: {app: nextcloud}}, template: {metadata: {labels: {app: nextcloud}}, spec: {containers: [{name: app, image: 'nextcloud:25.0.2-apache', ports: [{name: http, containerPort: 80, protocol: TCP}], livenessProbe: {httpGet: {path: /status.php, port: 8080, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1, initialDelaySeconds: 30}}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: nextcloud-6dbhvnwrq, namespace: cloud, uid: b1ca0bdc, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: nextcloud, pod-template-hash: 6dbhvnwrq}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: nextcloud, uid: b774636e, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: nextcloud, pod-template-hash: 6dbhvnwrq}}, template: {metadata: {labels: {app: nextcloud, pod-template-hash: 6dbhvnwrq}}, spec: {containers: [{name: app, image: 'nextcloud:25.0.2-apache', ports: [{name: http, containerPort: 80, protocol: TCP}], livenessProbe: {httpGet: {path: /status.php, port: 8080, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1, initialDelaySeconds: 30}}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: nextcloud-6dbhvnwrq-mdccm, namespace: cloud, uid: b3d0d4f7, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: nextcloud, pod-template-hash: 6dbhvnwrq}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: nextcloud-6dbhvnwrq, uid: b1ca0bdc, controller: true}]}
  spec: {containers: [{name: app, image: 'nextcloud:25.0.2-apache', ports: [{name: http, containerPort: 80, protocol: TCP}], livenessProbe: {httpGet: {path: /status.php, port: 8080, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1, initialDelaySeconds: 30}}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'nextcloud:25.0.2-apache', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 0, reason: Completed, startedAt: '2030-03-10T11:57:30Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: nextcloud-6dbhvnwrq-mdccm.bd759d222ad1b4fd, namespace: cloud, uid: be9d8282, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod nextcloud-6dbhvnwrq-mdccm_cloud(b3d0d4f7)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: nextcloud-6dbhvnwrq-mdccm, uid: b3d0d4f7, namespace: cloud, fieldPath: 'spec.containers{app}'}
- apiVersion: v1
  kind: Event
  metadata: {name: nextcloud-6dbhvnwrq-mdccm.b6a53d73da885efd, namespace: cloud, uid: b4eb4a4b, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: Unhealthy
  message: 'Liveness probe failed: Get "http://10.244.1.11:8080/status.php": dial tcp 10.244.1.11:8080: connect: connection refused'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: nextcloud-6dbhvnwrq-mdccm, uid: b3d0d4f7, namespace: cloud, fieldPath: 'spec.containers{app}'}
- apiVersion: v1
  kind: Event
  metadata: {name: nextcloud-6dbhvnwrq-mdccm.b9bd0c405c1a76b3, namespace: cloud, uid: b14694bb, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Normal
  reason: Killing
  message: Container app failed liveness probe, will be restarted
  count: 12
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: nextcloud-6dbhvnwrq-mdccm, uid: b3d0d4f7, namespace: cloud, fieldPath: 'spec.containers{app}'}
==== START logs for container app of pod cloud/nextcloud-6dbhvnwrq-mdccm ====
AH00558: apache2: Could not reliably determine the server's fully qualified domain name, using 10.244.1.11. Set the 'ServerName' directive globally to suppress this message
[Sun Mar 10 11:57:32.1 2030] [mpm_prefork:notice] [pid 1] AH00163: Apache/2.4.54 (Debian) PHP/8.1.13 configured -- resuming normal operations
[Sun Mar 10 11:58:29.1 2030] [mpm_prefork:notice] [pid 1] AH00170: caught SIGWINCH, shutting down gracefully
==== END logs for container app of pod cloud/nextcloud-6dbhvnwrq-mdccm ====
