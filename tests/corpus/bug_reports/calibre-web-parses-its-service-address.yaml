# Rebuilt from https://github.com/janeczku/calibre-web/issues/814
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
  metadata: {name: calibre, namespace: books, uid: b310c419, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: calibre}, generation: 1, annotations: {deployment.kubernetes.io/revision: '1'}}
  spec: {replicas: 1, selector: {matchLabels: {app: calibre}}, template: {metadata: {labels: {app: calibre}}, spec: {containers: [{name: app, image: 'registry.example.org/calibre-web:0.6.1', ports: [{name: http, containerPort: 8083, protocol: TCP}]}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: calibre-mbqtfz5jd, namespace: books, uid: b3d9aeac, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: calibre, pod-template-hash: mbqtfz5jd}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: calibre, uid: b310c419, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: calibre, pod-template-hash: mbqtfz5jd}}, template: {metadata: {labels: {app: calibre, pod-template-hash: mbqtfz5jd}}, spec: {containers: [{name: app, image: 'registry.example.org/calibre-web:0.6.1', ports: [{name: http, containerPort: 8083, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: calibre-mbqtfz5jd-kb6hr, namespace: books, uid: b5eb7a40, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: calibre, pod-template-hash: mbqtfz5jd}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: calibre-mbqtfz5jd, uid: b3d9aeac, controller: true}]}
  spec: {containers: [{name: app, image: 'registry.example.org/calibre-web:0.6.1', ports: [{name: http, containerPort: 8083, protocol: TCP}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'registry.example.org/calibre-web:0.6.1', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:20Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: calibre-mbqtfz5jd-kb6hr.b5065b49dc9e8176, namespace: books, uid: b18103a9, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod calibre-mbqtfz5jd-kb6hr_books(b5eb7a40)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: calibre-mbqtfz5jd-kb6hr, uid: b5eb7a40, namespace: books, fieldPath: 'spec.containers{app}'}
- apiVersion: v1
  kind: Service
  metadata: {name: calibre, namespace: books, uid: b9a7033d, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {type: ClusterIP, clusterIP: 10.96.14.7, selector: {app: calibre}, ports: [{name: main, port: 8080, targetPort: 8083, protocol: TCP}]}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: calibre-x7k2p, namespace: books, uid: b6826d52, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/service-name: calibre}, ownerReferences: [{apiVersion: v1, kind: Service, name: calibre, uid: b9a7033d, controller: true}]}
  addressType: IPv4
  ports: [{name: main, port: 8083, protocol: TCP}]
  endpoints: [{addresses: [10.244.1.11], conditions: {ready: false}, nodeName: w1, targetRef: {kind: Pod, name: calibre-mbqtfz5jd-kb6hr, namespace: books}}]
==== START logs for container app of pod books/calibre-mbqtfz5jd-kb6hr ====
[services.d] starting services
[services.d] done.
Traceback (most recent call last):
  File "/app/calibre-web/cps/ub.py", line 64, in <module>
    DEFAULT_PORT = int(os.environ.get("CALIBRE_PORT", 8083))
ValueError: invalid literal for int() with base 10: 'tcp://10.96.14.7:8080'
==== END logs for container app of pod books/calibre-mbqtfz5jd-kb6hr ====
