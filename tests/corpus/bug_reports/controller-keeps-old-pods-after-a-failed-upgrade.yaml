# Rebuilt from https://github.com/open-policy-agent/gatekeeper/issues/3250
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
  metadata: {name: gatekeeper-audit, namespace: gatekeeper-system, uid: bee189be, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: gatekeeper-audit}, generation: 2, annotations: {deployment.kubernetes.io/revision: '2'}}
  spec: {replicas: 1, selector: {matchLabels: {app: gatekeeper-audit}}, template: {metadata: {labels: {app: gatekeeper-audit}}, spec: {containers: [{name: app, image: 'openpolicyagent/gatekeeper:v3.13.3', ports: [{name: http, containerPort: 9090, protocol: TCP}], readinessProbe: {httpGet: {path: /readyz, port: 9090, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1}}]}}, strategy: {type: RollingUpdate}}
  status: {observedGeneration: 2, replicas: 2, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}, {type: Progressing, status: 'False', lastTransitionTime: '2030-03-10T11:30:00Z', reason: ProgressDeadlineExceeded, message: ReplicaSet "gatekeeper-audit-8h6bmwwqd" has timed out progressing.}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: gatekeeper-audit-nptc9prm9, namespace: gatekeeper-system, uid: b1b11478, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: gatekeeper-audit, pod-template-hash: nptc9prm9}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: gatekeeper-audit, uid: bee189be, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: gatekeeper-audit, pod-template-hash: nptc9prm9}}, template: {metadata: {labels: {app: gatekeeper-audit, pod-template-hash: nptc9prm9}}, spec: {containers: [{name: app, image: 'openpolicyagent/gatekeeper:v3.12.0', ports: [{name: http, containerPort: 9090, protocol: TCP}], readinessProbe: {httpGet: {path: /readyz, port: 9090, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1}}]}}}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: gatekeeper-audit-8h6bmwwqd, namespace: gatekeeper-system, uid: bf5b1e13, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: gatekeeper-audit, pod-template-hash: 8h6bmwwqd}, annotations: {deployment.kubernetes.io/revision: '2'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: gatekeeper-audit, uid: bee189be, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: gatekeeper-audit, pod-template-hash: 8h6bmwwqd}}, template: {metadata: {labels: {app: gatekeeper-audit, pod-template-hash: 8h6bmwwqd}}, spec: {containers: [{name: app, image: 'openpolicyagent/gatekeeper:v3.13.3', ports: [{name: http, containerPort: 9090, protocol: TCP}], readinessProbe: {httpGet: {path: /readyz, port: 9090, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1}}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: gatekeeper-audit-nptc9prm9-j5hn8, namespace: gatekeeper-system, uid: b932c1bf, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: gatekeeper-audit, pod-template-hash: nptc9prm9}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: gatekeeper-audit-nptc9prm9, uid: b1b11478, controller: true}]}
  spec: {containers: [{name: app, image: 'openpolicyagent/gatekeeper:v3.12.0', ports: [{name: http, containerPort: 9090, protocol: TCP}], readinessProbe: {httpGet: {path: /readyz, port: 9090, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1}}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}], containerStatuses: [{name: app, image: 'openpolicyagent/gatekeeper:v3.12.0', ready: true, started: true, restartCount: 0, state: {running: {startedAt: '2030-02-08T12:00:00Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Pod
  metadata: {name: gatekeeper-audit-8h6bmwwqd-8zxmw, namespace: gatekeeper-system, uid: be0a6a44, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: gatekeeper-audit, pod-template-hash: 8h6bmwwqd}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: gatekeeper-audit-8h6bmwwqd, uid: bf5b1e13, controller: true}]}
  spec: {containers: [{name: app, image: 'openpolicyagent/gatekeeper:v3.13.3', ports: [{name: http, containerPort: 9090, protocol: TCP}], readinessProbe: {httpGet: {path: /readyz, port: 9090, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1}}], nodeName: w1}
  status: {phase: Running, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'openpolicyagent/gatekeeper:v3.13.3', ready: false, started: true, restartCount: 0, state: {running: {startedAt: '2030-03-10T11:20:00Z'}}}], podIP: 10.244.1.12}
- apiVersion: v1
  kind: Event
  metadata: {name: gatekeeper-audit-8h6bmwwqd-8zxmw.b417bc3eb8fd8de1, namespace: gatekeeper-system, uid: b71e42bd, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: Unhealthy
  message: 'Readiness probe failed: HTTP probe failed with statuscode: 500'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: gatekeeper-audit-8h6bmwwqd-8zxmw, uid: be0a6a44, namespace: gatekeeper-system, fieldPath: 'spec.containers{app}'}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: gatekeeper-controller-manager, namespace: gatekeeper-system, uid: b403598e, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: gatekeeper-controller-manager}, generation: 2, annotations: {deployment.kubernetes.io/revision: '2'}}
  spec: {replicas: 1, selector: {matchLabels: {app: gatekeeper-controller-manager}}, template: {metadata: {labels: {app: gatekeeper-controller-manager}}, spec: {containers: [{name: app, image: 'openpolicyagent/gatekeeper:v3.13.3', ports: [{name: http, containerPort: 9090, protocol: TCP}], readinessProbe: {httpGet: {path: /readyz, port: 9090, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1}}]}}, strategy: {type: RollingUpdate}}
  status: {observedGeneration: 2, replicas: 2, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}, {type: Progressing, status: 'False', lastTransitionTime: '2030-03-10T11:30:00Z', reason: ProgressDeadlineExceeded, message: ReplicaSet "gatekeeper-controller-manager-dcgv4wlzh" has timed out progressing.}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: gatekeeper-controller-manager-xdnfmvjps, namespace: gatekeeper-system, uid: bf4e9497, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: gatekeeper-controller-manager, pod-template-hash: xdnfmvjps}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: gatekeeper-controller-manager, uid: b403598e, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: gatekeeper-controller-manager, pod-template-hash: xdnfmvjps}}, template: {metadata: {labels: {app: gatekeeper-controller-manager, pod-template-hash: xdnfmvjps}}, spec: {containers: [{name: app, image: 'openpolicyagent/gatekeeper:v3.12.0', ports: [{name: http, containerPort: 9090, protocol: TCP}], readinessProbe: {httpGet: {path: /readyz, port: 9090, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1}}]}}}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: gatekeeper-controller-manager-dcgv4wlzh, namespace: gatekeeper-system, uid: bc133b7d, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: gatekeeper-controller-manager, pod-template-hash: dcgv4wlzh}, annotations: {deployment.kubernetes.io/revision: '2'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: gatekeeper-controller-manager, uid: b403598e, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: gatekeeper-controller-manager, pod-template-hash: dcgv4wlzh}}, template: {metadata: {labels: {app: gatekeeper-controller-manager, pod-template-hash: dcgv4wlzh}}, spec: {containers: [{name: app, image: 'openpolicyagent/gatekeeper:v3.13.3', ports: [{name: http, containerPort: 9090, protocol: TCP}], readinessProbe: {httpGet: {path: /readyz, port: 9090, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1}}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: gatekeeper-controller-manager-xdnfmvjps-lrtv7, namespace: gatekeeper-system, uid: b870151b, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: gatekeeper-controller-manager, pod-template-hash: xdnfmvjps}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: gatekeeper-controller-manager-xdnfmvjps, uid: bf4e9497, controller: true}]}
  spec: {containers: [{name: app, image: 'openpolicyagent/gatekeeper:v3.12.0', ports: [{name: http, containerPort: 9090, protocol: TCP}], readinessProbe: {httpGet: {path: /readyz, port: 9090, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1}}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}], containerStatuses: [{name: app, image: 'openpolicyagent/gatekeeper:v3.12.0', ready: true, started: true, restartCount: 0, state: {running: {startedAt: '2030-02-08T12:00:00Z'}}}], podIP: 10.244.1.13}
- apiVersion: v1
  kind: Pod
  metadata: {name: gatekeeper-controller-manager-dcgv4wlzh-2fnlm, namespace: gatekeeper-system, uid: be8beae1, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: gatekeeper-controller-manager, pod-template-hash: dcgv4wlzh}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: gatekeeper-controller-manager-dcgv4wlzh, uid: bc133b7d, controller: true}]}
  spec: {containers: [{name: app, image: 'openpolicyagent/gatekeeper:v3.13.3', ports: [{name: http, containerPort: 9090, protocol: TCP}], readinessProbe: {httpGet: {path: /readyz, port: 9090, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1}}], nodeName: w1}
  status: {phase: Running, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'openpolicyagent/gatekeeper:v3.13.3', ready: false, started: true, restartCount: 0, state: {running: {startedAt: '2030-03-10T11:20:00Z'}}}], podIP: 10.244.1.14}
- apiVersion: v1
  kind: Event
  metadata: {name: gatekeeper-controller-manager-dcgv4wlzh-2fnlm.b417bc3eb8fd8de1, namespace: gatekeeper-system, uid: b52ccfd1, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: Unhealthy
  message: 'Readiness probe failed: HTTP probe failed with statuscode: 500'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: gatekeeper-controller-manager-dcgv4wlzh-2fnlm, uid: be8beae1, namespace: gatekeeper-system, fieldPath: 'spec.containers{app}'}
==== START logs for container app of pod gatekeeper-system/gatekeeper-audit-8h6bmwwqd-8zxmw ====
{"level":"error","ts":"2030-03-10T11:41:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:41:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
{"level":"error","ts":"2030-03-10T11:43:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:43:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
{"level":"error","ts":"2030-03-10T11:45:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:45:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
{"level":"error","ts":"2030-03-10T11:47:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:47:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
{"level":"error","ts":"2030-03-10T11:49:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:49:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
{"level":"error","ts":"2030-03-10T11:51:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:51:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
{"level":"error","ts":"2030-03-10T11:53:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:53:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
{"level":"error","ts":"2030-03-10T11:55:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:55:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
{"level":"error","ts":"2030-03-10T11:57:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:57:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
{"level":"error","ts":"2030-03-10T11:59:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:59:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
==== END logs for container app of pod gatekeeper-system/gatekeeper-audit-8h6bmwwqd-8zxmw ====
==== START logs for container app of pod gatekeeper-system/gatekeeper-controller-manager-dcgv4wlzh-2fnlm ====
{"level":"error","ts":"2030-03-10T11:41:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:41:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
{"level":"error","ts":"2030-03-10T11:43:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:43:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
{"level":"error","ts":"2030-03-10T11:45:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:45:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
{"level":"error","ts":"2030-03-10T11:47:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:47:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
{"level":"error","ts":"2030-03-10T11:49:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:49:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
{"level":"error","ts":"2030-03-10T11:51:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:51:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
{"level":"error","ts":"2030-03-10T11:53:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:53:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
{"level":"error","ts":"2030-03-10T11:55:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:55:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
{"level":"error","ts":"2030-03-10T11:57:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:57:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
{"level":"error","ts":"2030-03-10T11:59:10Z","logger":"controller-runtime.source","msg":"if kind is a CRD, it should be installed before calling Start","kind":"ExpansionTemplate.expansion.gatekeeper.sh","error":"no matches for kind \"ExpansionTemplate\" in version \"expansion.gatekeeper.sh/v1beta1\""}
{"level":"info","ts":"2030-03-10T11:59:12Z","logger":"controller-runtime.healthz","msg":"healthz check failed","statuses":[{}]}
==== END logs for container app of pod gatekeeper-system/gatekeeper-controller-manager-dcgv4wlzh-2fnlm ====
