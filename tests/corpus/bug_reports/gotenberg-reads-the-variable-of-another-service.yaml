# Rebuilt from https://github.com/gotenberg/gotenberg/issues/1200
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
  metadata: {name: api, namespace: docs, uid: bcc8c8f4, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: api}, generation: 1, annotations: {deployment.kubernetes.io/revision: '1'}}
  spec: {replicas: 1, selector: {matchLabels: {app: api}}, template: {metadata: {labels: {app: api}}, spec: {containers: [{name: app, image: 'registry.example.org/api:2.1', ports: [{name: http, containerPort: 9000, protocol: TCP}]}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1, conditions: [{type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}, {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: api-57mks97rr, namespace: docs, uid: b763c284, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: api, pod-template-hash: 57mks97rr}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: api, uid: bcc8c8f4, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: api, pod-template-hash: 57mks97rr}}, template: {metadata: {labels: {app: api, pod-template-hash: 57mks97rr}}, spec: {containers: [{name: app, image: 'registry.example.org/api:2.1', ports: [{name: http, containerPort: 9000, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: api-57mks97rr-xb745, namespace: docs, uid: b97d710b, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: api, pod-template-hash: 57mks97rr}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: api-57mks97rr, uid: b763c284, controller: true}]}
  spec: {containers: [{name: app, image: 'registry.example.org/api:2.1', ports: [{name: http, containerPort: 9000, protocol: TCP}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}], containerStatuses: [{name: app, image: 'registry.example.org/api:2.1', ready: true, started: true, restartCount: 0, state: {running: {startedAt: '2030-02-08T12:00:00Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Service
  metadata: {name: api, namespace: docs, uid: b3566ffd, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {type: ClusterIP, clusterIP: 10.96.14.7, selector: {app: api}, ports: [{name: main, port: 9000, targetPort: 9000, protocol: TCP}]}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: api-x7k2p, namespace: docs, uid: b1995374, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/service-name: api}, ownerReferences: [{apiVersion: v1, kind: Service, name: api, uid: b3566ffd, controller: true}]}
  addressType: IPv4
  ports: [{name: main, port: 9000, protocol: TCP}]
  endpoints: [{addresses: [10.244.1.11], conditions: {ready: true}, nodeName: w1, targetRef: {kind: Pod, name: api-57mks97rr-xb745, namespace: docs}}]
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: gotenberg, namespace: docs, uid: be19c749, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: gotenberg}, generation: 2, annotations: {deployment.kubernetes.io/revision: '2'}}
  spec: {replicas: 1, selector: {matchLabels: {app: gotenberg}}, template: {metadata: {labels: {app: gotenberg}}, spec: {containers: [{name: app, image: 'gotenberg/gotenberg:8.20.1', ports: [{name: http, containerPort: 3000, protocol: TCP}]}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 2, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'False', lastTransitionTime: '2030-03-10T11:30:00Z', reason: ProgressDeadlineExceeded, message: ReplicaSet "gotenberg-5rbk7zfkv" has timed out progressing.}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: gotenberg-d5f2cjdz2, namespace: docs, uid: bf125c80, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: gotenberg, pod-template-hash: d5f2cjdz2}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: gotenberg, uid: be19c749, controller: true}], generation: 1}
  spec: {replicas: 0, selector: {matchLabels: {app: gotenberg, pod-template-hash: d5f2cjdz2}}, template: {metadata: {labels: {app: gotenberg, pod-template-hash: d5f2cjdz2}}, spec: {containers: [{name: app, image: 'gotenberg/gotenberg:8.14.1', ports: [{name: http, containerPort: 3000, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 0}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: gotenberg-5rbk7zfkv, namespace: docs, uid: b0bb8e1d, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: gotenberg, pod-template-hash: 5rbk7zfkv}, annotations: {deployment.kubernetes.io/revision: '2'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: gotenberg, uid: be19c749, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: gotenberg, pod-template-hash: 5rbk7zfkv}}, template: {metadata: {labels: {app: gotenberg, pod-template-hash: 5rbk7zfkv}}, spec: {containers: [{name: app, image: 'gotenberg/gotenberg:8.20.1', ports: [{name: http, containerPort: 3000, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: gotenberg-5rbk7zfkv-hzshh, namespace: docs, uid: b3eb22d9, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: gotenberg, pod-template-hash: 5rbk7zfkv}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: gotenberg-5rbk7zfkv, uid: b0bb8e1d, controller: true}]}
  spec: {containers: [{name: app, image: 'gotenberg/gotenberg:8.20.1', ports: [{name: http, containerPort: 3000, protocol: TCP}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'gotenberg/gotenberg:8.20.1', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:20Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.12}
- apiVersion: v1
  kind: Event
  metadata: {name: gotenberg-5rbk7zfkv-hzshh.bdf5393f7f8cfea7, namespace: docs, uid: b92109da, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod gotenberg-5rbk7zfkv-hzshh_docs(b3eb22d9)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: gotenberg-5rbk7zfkv-hzshh, uid: b3eb22d9, namespace: docs, fieldPath: 'spec.containers{app}'}
==== START logs for container app of pod docs/gotenberg-5rbk7zfkv-hzshh ====
Version: 8.20.1
-------------------------------------------------------
[SYSTEM] modules: api chromium exiftool libreoffice logging pdfcpu prometheus qpdf webhook
[FATAL] invalid overriding value 'tcp://10.96.14.7:9000' from API_PORT: strconv.ParseInt: parsing "tcp://10.96.14.7:9000": invalid syntax
==== END logs for container app of pod docs/gotenberg-5rbk7zfkv-hzshh ====
