# Rebuilt from https://github.com/bank-vaults/bank-vaults/issues/286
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
  metadata: {name: vault-secrets-webhook, namespace: vault, uid: b7e3a79b, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: vault-secrets-webhook}, generation: 1, annotations: {deployment.kubernetes.io/revision: '1'}}
  spec: {replicas: 1, selector: {matchLabels: {app: vault-secrets-webhook}}, template: {metadata: {labels: {app: vault-secrets-webhook}}, spec: {containers: [{name: app, image: 'registry.example.org/vault-secrets-webhook:0.3.27', ports: [{name: http, containerPort: 8443, protocol: TCP}]}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1, conditions: [{type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}, {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: vault-secrets-webhook-4bf9pr28w, namespace: vault, uid: b2efb8f4, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: vault-secrets-webhook, pod-template-hash: 4bf9pr28w}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: vault-secrets-webhook, uid: b7e3a79b, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: vault-secrets-webhook, pod-template-hash: 4bf9pr28w}}, template: {metadata: {labels: {app: vault-secrets-webhook, pod-template-hash: 4bf9pr28w}}, spec: {containers: [{name: app, image: 'registry.example.org/vault-secrets-webhook:0.3.27', ports: [{name: http, containerPort: 8443, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: vault-secrets-webhook-4bf9pr28w-tnjlb, namespace: vault, uid: bbd408e4, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: vault-secrets-webhook, pod-template-hash: 4bf9pr28w}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: vault-secrets-webhook-4bf9pr28w, uid: b2efb8f4, controller: true}]}
  spec: {containers: [{name: app, image: 'registry.example.org/vault-secrets-webhook:0.3.27', ports: [{name: http, containerPort: 8443, protocol: TCP}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}], containerStatuses: [{name: app, image: 'registry.example.org/vault-secrets-webhook:0.3.27', ready: true, started: true, restartCount: 0, state: {running: {startedAt: '2030-02-08T12:00:00Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Service
  metadata: {name: vault-secrets-webhook, namespace: vault, uid: bc6783f3, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {type: ClusterIP, clusterIP: 10.96.14.7, selector: {app: vault-secrets-webhook}, ports: [{name: main, port: 443, targetPort: 8443, protocol: TCP}]}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: vault-secrets-webhook-x7k2p, namespace: vault, uid: bb6dd416, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/service-name: vault-secrets-webhook}, ownerReferences: [{apiVersion: v1, kind: Service, name: vault-secrets-webhook, uid: bc6783f3, controller: true}]}
  addressType: IPv4
  ports: [{name: main, port: 8443, protocol: TCP}]
  endpoints: [{addresses: [10.244.1.11], conditions: {ready: true}, nodeName: w1, targetRef: {kind: Pod, name: vault-secrets-webhook-4bf9pr28w-tnjlb, namespace: vault}}]
- apiVersion: admissionregistration.k8s.io/v1
  kind: MutatingWebhookConfiguration
  metadata: {name: vault-secrets-webhook, uid: b8a9f1b6, creationTimestamp: '2030-02-08T12:00:00Z'}
  webhooks: [{name: pods.vault-secrets-webhook.admission.banzaicloud.com, failurePolicy: Fail, clientConfig: {service: {namespace: vault, name: vault-secrets-webhook, path: /pods, port: 443}}, rules: [{apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}]
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: wiki, namespace: wiki, uid: bb5abfe9, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: wiki}, generation: 1, annotations: {deployment.kubernetes.io/revision: '1'}}
  spec: {replicas: 1, selector: {matchLabels: {app: wiki}}, template: {metadata: {labels: {app: wiki}}, spec: {containers: [{name: app, image: 'registry.example.org/app:1.0', ports: [{name: http, containerPort: 8080, protocol: TCP}]}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 1, replicas: 0, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable}, {type: ReplicaFailure, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z', reason: FailedCreate, message: 'Internal error occurred: failed calling webhook "pods.vault-secrets-webhook.admission.banzaicloud.com": failed to call webhook: the server could not find the requested resource'}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: wiki-qjffdgjkx, namespace: wiki, uid: b7ceccaf, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: wiki, pod-template-hash: qjffdgjkx}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: wiki, uid: bb5abfe9, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: wiki, pod-template-hash: qjffdgjkx}}, template: {metadata: {labels: {app: wiki, pod-template-hash: qjffdgjkx}}, spec: {containers: [{name: app, image: 'registry.example.org/app:1.0', ports: [{name: http, containerPort: 8080, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 0, conditions: [{type: ReplicaFailure, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z', reason: FailedCreate, message: 'Internal error occurred: failed calling webhook "pods.vault-secrets-webhook.admission.banzaicloud.com": failed to call webhook: the server could not find the requested resource'}]}
- apiVersion: v1
  kind: Event
  metadata: {name: wiki-qjffdgjkx.b13c01b62bfb79e5, namespace: wiki, uid: bb827131, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: FailedCreate
  message: 'Error creating: Internal error occurred: failed calling webhook "pods.vault-secrets-webhook.admission.banzaicloud.com": failed to call webhook: the server could not find the requested resource'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: apps/v1, kind: ReplicaSet, name: wiki-qjffdgjkx, uid: b7ceccaf, namespace: wiki}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: nextcloud, namespace: cloud, uid: b774636e, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: nextcloud}, generation: 1, annotations: {deployment.kubernetes.io/revision: '1'}}
  spec: {replicas: 1, selector: {matchLabels: {app: nextcloud}}, template: {metadata: {labels: {app: nextcloud}}, spec: {containers: [{name: app, image: 'registry.example.org/app:1.0', ports: [{name: http, containerPort: 8080, protocol: TCP}]}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 1, replicas: 0, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable}, {type: ReplicaFailure, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z', reason: FailedCreate, message: 'Internal error occurred: failed calling webhook "pods.vault-secrets-webhook.admission.banzaicloud.com": failed to call webhook: the server could not find the requested resource'}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: nextcloud-6dbhvnwrq, namespace: cloud, uid: b1ca0bdc, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: nextcloud, pod-template-hash: 6dbhvnwrq}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: nextcloud, uid: b774636e, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: nextcloud, pod-template-hash: 6dbhvnwrq}}, template: {metadata: {labels: {app: nextcloud, pod-template-hash: 6dbhvnwrq}}, spec: {containers: [{name: app, image: 'registry.example.org/app:1.0', ports: [{name: http, containerPort: 8080, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 0, conditions: [{type: ReplicaFailure, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z', reason: FailedCreate, message: 'Internal error occurred: failed calling webhook "pods.vault-secrets-webhook.admission.banzaicloud.com": failed to call webhook: the server could not find the requested resource'}]}
- apiVersion: v1
  kind: Event
  metadata: {name: nextcloud-6dbhvnwrq.b13c01b62bfb79e5, namespace: cloud, uid: b5b26015, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: FailedCreate
  message: 'Error creating: Internal error occurred: failed calling webhook "pods.vault-secrets-webhook.admission.banzaicloud.com": failed to call webhook: the server could not find the requested resource'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: apps/v1, kind: ReplicaSet, name: nextcloud-6dbhvnwrq, uid: b1ca0bdc, namespace: cloud}
