# Rebuilt from https://github.com/argoproj/argo-cd/issues/6039
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata: {name: w1, uid: b5686d99, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}}
  spec: {podCIDR: 10.244.1.0/24}
  status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, addresses: [{type: InternalIP, address: 192.0.2.11}], nodeInfo: {kubeletVersion: v1.34.3}, conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}]}
- apiVersion: argoproj.io/v1alpha1
  kind: Application
  metadata: {name: wiki, namespace: argocd, uid: b381520c, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {project: default, destination: {server: 'https://kubernetes.default.svc', namespace: wiki}, source: {repoURL: 'https://git.example.org/home/cluster.git', path: apps/wiki, targetRevision: main}, syncPolicy: {automated: {}}}
  status: {reconciledAt: '2030-03-10T11:59:30Z', health: {status: Healthy}, sync: {status: Unknown}, conditions: [{type: ComparisonError, message: '<string>:6: attempt to index a non-table object(string) with key ''find'' stack traceback: <string>:6: in main chunk [G]: ?', lastTransitionTime: '2030-03-10T11:20:00Z'}], history: [{id: 4, revision: 4f1c2a9d4f1c2a9d4f1c2a9d4f1c2a9d4f1c2a9d, deployedAt: '2030-02-08T12:00:00Z'}]}
- apiVersion: argoproj.io/v1alpha1
  kind: Application
  metadata: {name: photos, namespace: argocd, uid: be5409af, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {project: default, destination: {server: 'https://kubernetes.default.svc', namespace: photos}, source: {repoURL: 'https://git.example.org/home/cluster.git', path: apps/photos, targetRevision: main}, syncPolicy: {automated: {}}}
  status: {reconciledAt: '2030-03-10T11:59:30Z', health: {status: Healthy}, sync: {status: Unknown}, conditions: [{type: ComparisonError, message: '<string>:6: attempt to index a non-table object(string) with key ''find'' stack traceback: <string>:6: in main chunk [G]: ?', lastTransitionTime: '2030-03-10T11:20:00Z'}], history: [{id: 4, revision: 4f1c2a9d4f1c2a9d4f1c2a9d4f1c2a9d4f1c2a9d, deployedAt: '2030-02-08T12:00:00Z'}]}
- apiVersion: argoproj.io/v1alpha1
  kind: Application
  metadata: {name: media, namespace: argocd, uid: bf3a64ce, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {project: default, destination: {server: 'https://kubernetes.default.svc', namespace: media}, source: {repoURL: 'https://git.example.org/home/cluster.git', path: apps/media, targetRevision: main}, syncPolicy: {automated: {}}}
  status: {reconciledAt: '2030-03-10T11:59:30Z', health: {status: Healthy}, sync: {status: Unknown}, conditions: [{type: ComparisonError, message: '<string>:6: attempt to index a non-table object(string) with key ''find'' stack traceback: <string>:6: in main chunk [G]: ?', lastTransitionTime: '2030-03-10T11:20:00Z'}], history: [{id: 4, revision: 4f1c2a9d4f1c2a9d4f1c2a9d4f1c2a9d4f1c2a9d, deployedAt: '2030-02-08T12:00:00Z'}]}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: argocd-application-controller, namespace: argocd, uid: b6741768, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: argocd-application-controller}, generation: 2}
  spec: {replicas: 1, selector: {matchLabels: {app: argocd-application-controller}}, template: {metadata: {labels: {app: argocd-application-controller}}, spec: {containers: [{name: app, image: 'quay.io/argoproj/argocd:v2.0.0', ports: [{name: http, containerPort: 8080, protocol: TCP}]}]}}}
  status: {observedGeneration: 2, replicas: 1, readyReplicas: 1, availableReplicas: 1, updatedReplicas: 1, currentRevision: argocd-application-controller-jnrmzzbb8, updateRevision: argocd-application-controller-jnrmzzbb8}
- apiVersion: apps/v1
  kind: ControllerRevision
  metadata: {name: argocd-application-controller-lxsshttg9, namespace: argocd, uid: b8e4753a, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: argocd-application-controller, controller-revision-hash: lxsshttg9}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: argocd-application-controller, uid: b6741768, controller: true}]}
  revision: 1
  data: {spec: {template: {$patch: replace, metadata: {labels: {app: argocd-application-controller}}, spec: {containers: [{name: app, image: 'quay.io/argoproj/argocd:v1.8.7', ports: [{name: http, containerPort: 8080, protocol: TCP}]}]}}}}
- apiVersion: apps/v1
  kind: ControllerRevision
  metadata: {name: argocd-application-controller-jnrmzzbb8, namespace: argocd, uid: b37202c4, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: argocd-application-controller, controller-revision-hash: jnrmzzbb8}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: argocd-application-controller, uid: b6741768, controller: true}]}
  revision: 2
  data: {spec: {template: {$patch: replace, metadata: {labels: {app: argocd-application-controller}}, spec: {containers: [{name: app, image: 'quay.io/argoproj/argocd:v2.0.0', ports: [{name: http, containerPort: 8080, protocol: TCP}]}]}}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: argocd-application-controller-0, namespace: argocd, uid: bb1803db, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: argocd-application-controller, controller-revision-hash: argocd-application-controller-jnrmzzbb8}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: argocd-application-controller, uid: b6741768, controller: true}]}
  spec: {containers: [{name: app, image: 'quay.io/argoproj/argocd:v2.0.0', ports: [{name: http, containerPort: 8080, protocol: TCP}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}], containerStatuses: [{name: app, image: 'quay.io/argoproj/argocd:v2.0.0', ready: true, started: true, restartCount: 0, state: {running: {startedAt: '2030-03-10T11:20:00Z'}}}], podIP: 10.244.1.11}
