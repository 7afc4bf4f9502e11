# Rebuilt from https://github.com/argoproj/argo-helm/issues/2916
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
  status: {reconciledAt: '2030-03-10T11:59:30Z', health: {status: Healthy}, sync: {status: Unknown}, conditions: [{type: ComparisonError, message: 'Failed to load target state: failed to generate manifest for source 1 of 1: rpc error: code = Unknown desc = authentication required', lastTransitionTime: '2030-03-10T11:20:00Z'}], history: [{id: 4, revision: 4f1c2a9d4f1c2a9d4f1c2a9d4f1c2a9d4f1c2a9d, deployedAt: '2030-02-08T12:00:00Z'}]}
- apiVersion: argoproj.io/v1alpha1
  kind: Application
  metadata: {name: photos, namespace: argocd, uid: be5409af, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {project: default, destination: {server: 'https://kubernetes.default.svc', namespace: photos}, source: {repoURL: 'https://git.example.org/home/cluster.git', path: apps/photos, targetRevision: main}, syncPolicy: {automated: {}}}
  status: {reconciledAt: '2030-03-10T11:59:30Z', health: {status: Healthy}, sync: {status: Unknown}, conditions: [{type: ComparisonError, message: 'Failed to load target state: failed to generate manifest for source 1 of 1: rpc error: code = Unknown desc = authentication required', lastTransitionTime: '2030-03-10T11:20:00Z'}], history: [{id: 4, revision: 4f1c2a9d4f1c2a9d4f1c2a9d4f1c2a9d4f1c2a9d, deployedAt: '2030-02-08T12:00:00Z'}]}
- apiVersion: argoproj.io/v1alpha1
  kind: Application
  metadata: {name: media, namespace: argocd, uid: bf3a64ce, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {project: default, destination: {server: 'https://kubernetes.default.svc', namespace: media}, source: {repoURL: 'https://git.example.org/home/cluster.git', path: apps/media, targetRevision: main}, syncPolicy: {automated: {}}}
  status: {reconciledAt: '2030-03-10T11:59:30Z', health: {status: Healthy}, sync: {status: Unknown}, conditions: [{type: ComparisonError, message: 'Failed to load target state: failed to generate manifest for source 1 of 1: rpc error: code = Unknown desc = authentication required', lastTransitionTime: '2030-03-10T11:20:00Z'}], history: [{id: 4, revision: 4f1c2a9d4f1c2a9d4f1c2a9d4f1c2a9d4f1c2a9d, deployedAt: '2030-02-08T12:00:00Z'}]}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: argocd-repo-server, namespace: argocd, uid: b1717809, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: argocd-repo-server}, generation: 2, annotations: {deployment.kubernetes.io/revision: '2'}}
  spec: {replicas: 1, selector: {matchLabels: {app: argocd-repo-server}}, template: {metadata: {labels: {app: argocd-repo-server}}, spec: {containers: [{name: app, image: 'quay.io/argoproj/argocd:v2.12.1', ports: [{name: http, containerPort: 8080, protocol: TCP}]}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 2, replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1, conditions: [{type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}, {type: Progressing, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z', reason: NewReplicaSetAvailable}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: argocd-repo-server-cjgvfrv8h, namespace: argocd, uid: be4ba88d, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: argocd-repo-server, pod-template-hash: cjgvfrv8h}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: argocd-repo-server, uid: b1717809, controller: true}], generation: 1}
  spec: {replicas: 0, selector: {matchLabels: {app: argocd-repo-server, pod-template-hash: cjgvfrv8h}}, template: {metadata: {labels: {app: argocd-repo-server, pod-template-hash: cjgvfrv8h}}, spec: {containers: [{name: app, image: 'quay.io/argoproj/argocd:v2.11.7', ports: [{name: http, containerPort: 8080, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 0}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: argocd-repo-server-nncds6hj6, namespace: argocd, uid: bbd373da, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: argocd-repo-server, pod-template-hash: nncds6hj6}, annotations: {deployment.kubernetes.io/revision: '2'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: argocd-repo-server, uid: b1717809, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: argocd-repo-server, pod-template-hash: nncds6hj6}}, template: {metadata: {labels: {app: argocd-repo-server, pod-template-hash: nncds6hj6}}, spec: {containers: [{name: app, image: 'quay.io/argoproj/argocd:v2.12.1', ports: [{name: http, containerPort: 8080, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: argocd-repo-server-nncds6hj6-wk5vh, namespace: argocd, uid: bcadd421, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: argocd-repo-server, pod-template-hash: nncds6hj6}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: argocd-repo-server-nncds6hj6, uid: bbd373da, controller: true}]}
  spec: {containers: [{name: app, image: 'quay.io/argoproj/argocd:v2.12.1', ports: [{name: http, containerPort: 8080, protocol: TCP}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}], containerStatuses: [{name: app, image: 'quay.io/argoproj/argocd:v2.12.1', ready: true, started: true, restartCount: 0, state: {running: {startedAt: '2030-03-10T11:20:00Z'}}}], podIP: 10.244.1.11}
==== START logs for container app of pod argocd/argocd-repo-server-nncds6hj6-wk5vh ====
time="2030-03-10T11:41:26Z" level=info msg="finished unary call with code OK" grpc.code=OK grpc.method=Check grpc.service=grpc.health.v1.Health
time="2030-03-10T11:41:27Z" level=error msg="finished unary call with code Unknown" error="authentication required" grpc.code=Unknown grpc.method=GenerateManifest grpc.service=repository.RepoServerService
time="2030-03-10T11:43:26Z" level=info msg="finished unary call with code OK" grpc.code=OK grpc.method=Check grpc.service=grpc.health.v1.Health
time="2030-03-10T11:43:27Z" level=error msg="finished unary call with code Unknown" error="authentication required" grpc.code=Unknown grpc.method=GenerateManifest grpc.service=repository.RepoServerService
time="2030-03-10T11:45:26Z" level=info msg="finished unary call with code OK" grpc.code=OK grpc.method=Check grpc.service=grpc.health.v1.Health
time="2030-03-10T11:45:27Z" level=error msg="finished unary call with code Unknown" error="authentication required" grpc.code=Unknown grpc.method=GenerateManifest grpc.service=repository.RepoServerService
time="2030-03-10T11:47:26Z" level=info msg="finished unary call with code OK" grpc.code=OK grpc.method=Check grpc.service=grpc.health.v1.Health
time="2030-03-10T11:47:27Z" level=error msg="finished unary call with code Unknown" error="authentication required" grpc.code=Unknown grpc.method=GenerateManifest grpc.service=repository.RepoServerService
time="2030-03-10T11:49:26Z" level=info msg="finished unary call with code OK" grpc.code=OK grpc.method=Check grpc.service=grpc.health.v1.Health
time="2030-03-10T11:49:27Z" level=error msg="finished unary call with code Unknown" error="authentication required" grpc.code=Unknown grpc.method=GenerateManifest grpc.service=repository.RepoServerService
time="2030-03-10T11:51:26Z" level=info msg="finished unary call with code OK" grpc.code=OK grpc.method=Check grpc.service=grpc.health.v1.Health
time="2030-03-10T11:51:27Z" level=error msg="finished unary call with code Unknown" error="authentication required" grpc.code=Unknown grpc.method=GenerateManifest grpc.service=repository.RepoServerService
time="2030-03-10T11:53:26Z" level=info msg="finished unary call with code OK" grpc.code=OK grpc.method=Check grpc.service=grpc.health.v1.Health
time="2030-03-10T11:53:27Z" level=error msg="finished unary call with code Unknown" error="authentication required" grpc.code=Unknown grpc.method=GenerateManifest grpc.service=repository.RepoServerService
time="2030-03-10T11:55:26Z" level=info msg="finished unary call with code OK" grpc.code=OK grpc.method=Check grpc.service=grpc.health.v1.Health
time="2030-03-10T11:55:27Z" level=error msg="finished unary call with code Unknown" error="authentication required" grpc.code=Unknown grpc.method=GenerateManifest grpc.service=repository.RepoServerService
time="2030-03-10T11:57:26Z" level=info msg="finished unary call with code OK" grpc.code=OK grpc.method=Check grpc.service=grpc.health.v1.Health
time="2030-03-10T11:57:27Z" level=error msg="finished unary call with code Unknown" error="authentication required" grpc.code=Unknown grpc.method=GenerateManifest grpc.service=repository.RepoServerService
time="2030-03-10T11:59:26Z" level=info msg="finished unary call with code OK" grpc.code=OK grpc.method=Check grpc.service=grpc.health.v1.Health
time="2030-03-10T11:59:27Z" level=error msg="finished unary call with code Unknown" error="authentication required" grpc.code=Unknown grpc.method=GenerateManifest grpc.service=repository.RepoServerService
==== END logs for container app of pod argocd/argocd-repo-server-nncds6hj6-wk5vh ====
