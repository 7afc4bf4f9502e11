# Rebuilt from https://github.com/codecentric/helm-charts/issues/781
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata: {name: w1, uid: b5686d99, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}}
  spec: {podCIDR: 10.244.1.0/24}
  status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, addresses: [{type: InternalIP, address: 192.0.2.11}], nodeInfo: {kubeletVersion: v1.34.3}, conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}]}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: keycloak, namespace: sso, uid: b81c1136, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: keycloak}, generation: 2}
  spec: {replicas: 1, selector: {matchLabels: {app: keycloak}}, template: {metadata: {labels: {app: keycloak}}, spec: {containers: [{name: app, image: 'quay.io/keycloak/keycloak:25.0.1', ports: [{name: http, containerPort: 8080, protocol: TCP}], startupProbe: {httpGet: {path: /auth/health, port: http, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1, initialDelaySeconds: 30}}]}}}
  status: {observedGeneration: 2, replicas: 1, readyReplicas: 0, availableReplicas: 0, updatedReplicas: 1, currentRevision: keycloak-2jbmqr5fm, updateRevision: keycloak-gxk94w4bv}
- apiVersion: apps/v1
  kind: ControllerRevision
  metadata: {name: keycloak-2jbmqr5fm, namespace: sso, uid: b02ca2f3, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: keycloak, controller-revision-hash: 2jbmqr5fm}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: keycloak, uid: b81c1136, controller: true}]}
  revision: 1
  data: {spec: {template: {$patch: replace, metadata: {labels: {app: keycloak}}, spec: {containers: [{name: app, image: 'quay.io/keycloak/keycloak:24.0.5', ports: [{name: http, containerPort: 8080, protocol: TCP}], startupProbe: {httpGet: {path: /auth/health, port: http, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1, initialDelaySeconds: 30}}]}}}}
- apiVersion: apps/v1
  kind: ControllerRevision
  metadata: {name: keycloak-gxk94w4bv, namespace: sso, uid: b20c92dc, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: keycloak, controller-revision-hash: gxk94w4bv}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: keycloak, uid: b81c1136, controller: true}]}
  revision: 2
  data: {spec: {template: {$patch: replace, metadata: {labels: {app: keycloak}}, spec: {containers: [{name: app, image: 'quay.io/keycloak/keycloak:25.0.1', ports: [{name: http, containerPort: 8080, protocol: TCP}], startupProbe: {httpGet: {path: /auth/health, port: http, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1, initialDelaySeconds: 30}}]}}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: keycloak-0, namespace: sso, uid: ba183aa8, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: keycloak, controller-revision-hash: keycloak-gxk94w4bv}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: keycloak, uid: b81c1136, controller: true}]}
  spec: {containers: [{name: app, image: 'quay.io/keycloak/keycloak:25.0.1', ports: [{name: http, containerPort: 8080, protocol: TCP}], startupProbe: {httpGet: {path: /auth/health, port: http, scheme: HTTP}, periodSeconds: 10, failureThreshold: 3, timeoutSeconds: 1, initialDelaySeconds: 30}}], nodeName: w1}
  status: {phase: Running, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'quay.io/keycloak/keycloak:25.0.1', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 143, reason: Error, startedAt: '2030-03-10T11:57:30Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: keycloak-0.b9e7bbe0e3185532, namespace: sso, uid: b14357d1, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod keycloak-0_sso(ba183aa8)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: keycloak-0, uid: ba183aa8, namespace: sso, fieldPath: 'spec.containers{app}'}
- apiVersion: v1
  kind: Event
  metadata: {name: keycloak-0.befca63cb4cc4368, namespace: sso, uid: b8dc387c, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: Unhealthy
  message: 'Startup probe failed: HTTP probe failed with statuscode: 404'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: keycloak-0, uid: ba183aa8, namespace: sso, fieldPath: 'spec.containers{app}'}
- apiVersion: v1
  kind: Event
  metadata: {name: keycloak-0.b088f7dbac6a40e3, namespace: sso, uid: bda9a4d1, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Normal
  reason: Killing
  message: Container app failed startup probe, will be restarted
  count: 12
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: keycloak-0, uid: ba183aa8, namespace: sso, fieldPath: 'spec.containers{app}'}
==== START logs for container app of pod sso/keycloak-0 ====
Appending additional Java properties to JAVA_OPTS
2030-03-10 11:57:51,100 INFO  [org.infinispan.CLUSTER] (Thread-5) ISPN000078: Starting JGroups channel `ISPN` with stack `kubernetes`
2030-03-10 11:57:52,100 INFO  [org.jgroups.protocols.FD_SOCK2] (Thread-5) server listening on *.57800
2030-03-10 11:57:54,100 INFO  [io.quarkus] (main) Keycloak 25.0.1 on JVM (powered by Quarkus 3.8.5) started in 21.2s. Listening on: http://0.0.0.0:8080. Management interface listening on http://0.0.0.0:9000.
2030-03-10 11:57:54,100 INFO  [io.quarkus] (main) Profile prod activated.
2030-03-10 11:58:29,100 INFO  [io.quarkus] (Shutdown thread) Keycloak stopped in 0.4s
==== END logs for container app of pod sso/keycloak-0 ====
