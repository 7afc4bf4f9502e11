# The definitions file is not valid JSON.
# Rebuilt from https://github.com/rabbitmq/rabbitmq-peer-discovery-k8s/issues/43
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata:
    name: w1
    uid: u11
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}
  spec: {podCIDR: 10.244.0.0/24}
  status:
    allocatable: {cpu: '8', memory: 32Gi, pods: '110'}
    addresses:
    - {type: InternalIP, address: 192.0.2.11}
    nodeInfo: {kubeletVersion: v1.34.3}
    conditions:
    - {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: rabbitmq
    namespace: queue
    uid: u12
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {app: rabbitmq}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: rabbitmq}
    template:
      metadata:
        labels: {app: rabbitmq}
      spec:
        containers:
        - name: rabbitmq
          image: rabbitmq:3.7.12-alpine
          ports:
          - {containerPort: 5672}
  status: {replicas: 1, updatedReplicas: 1, readyReplicas: 0, availableReplicas: 0}
- apiVersion: v1
  kind: Pod
  metadata:
    name: rabbitmq-0
    namespace: queue
    uid: u13
    creationTimestamp: '2030-03-10T10:00:00Z'
    labels: {app: rabbitmq}
    ownerReferences:
    - {apiVersion: apps/v1, kind: StatefulSet, name: rabbitmq, uid: u12, controller: true}
  spec:
    containers:
    - name: rabbitmq
      image: rabbitmq:3.7.12-alpine
      ports:
      - {containerPort: 5672}
    nodeName: w1
  status:
    phase: Running
    startTime: '2030-03-10T10:00:00Z'
    conditions:
    - {type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T10:00:00Z'}
    - {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T10:00:00Z', reason: ContainersNotReady, message: 'containers with unready status: [rabbitmq]'}
    containerStatuses:
    - name: rabbitmq
      image: rabbitmq:3.7.12-alpine
      ready: false
      started: false
      restartCount: 24
      state:
        waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}
      lastState:
        terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:15Z', finishedAt: '2030-03-10T11:58:30Z'}
    podIP: 10.244.0.12
- apiVersion: v1
  kind: Event
  metadata: {name: rabbitmq-0.13, namespace: queue, uid: u14, creationTimestamp: '2030-03-10T10:00:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container rabbitmq in pod rabbitmq-0_queue(u13)
  count: 400
  firstTimestamp: '2030-03-10T10:00:00Z'
  lastTimestamp: '2030-03-10T11:59:20Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: rabbitmq-0, uid: u13, namespace: queue, fieldPath: 'spec.containers{rabbitmq}'}
- apiVersion: v1
  kind: Service
  metadata: {name: rabbitmq, namespace: queue, uid: u15, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec:
    type: ClusterIP
    clusterIP: 10.96.1.14
    selector: {app: rabbitmq}
    ports:
    - {name: main, port: 5672, targetPort: 5672, protocol: TCP}
  status:
    loadBalancer: {}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata:
    name: rabbitmq-9lmkl
    namespace: queue
    uid: u16
    creationTimestamp: '2030-02-08T12:00:00Z'
    labels: {kubernetes.io/service-name: rabbitmq}
    ownerReferences:
    - {apiVersion: v1, kind: Service, name: rabbitmq, uid: u15, controller: true}
  addressType: IPv4
  ports:
  - {name: main, port: 5672}
  endpoints:
  - addresses: [10.244.0.12]
    nodeName: w1
    conditions: {ready: false}
    targetRef: {kind: Pod, namespace: queue, name: rabbitmq-0}
==== START logs for container rabbitmq of pod queue/rabbitmq-0 ====
2030-03-10 11:58:28.910 [info] <0.287.0> Running boot step load_definitions defined by app rabbitmq_management
2030-03-10 11:58:28.911 [info] <0.287.0> Applying definitions from: /etc/definitions/definitions.json
2030-03-10 11:58:29.319 [error] <0.281.0> CRASH REPORT Process <0.281.0> with 0 neighbours exited with reason: {error,not_json} in application_master:init/4 line 138
2030-03-10 11:58:29.320 [info] <0.43.0> Application rabbit exited with reason: {error,not_json}
{"Kernel pid terminated",application_controller,"{application_start_failure,rabbit,{bad_return,{{rabbit,start,[normal,[]]},{'EXIT',{error,not_json}}}}}"}
Kernel pid terminated (application_controller) ({application_start_failure,rabbit,{bad_return,{{rabbit,start,[normal,[]]},{'EXIT',{error,not_json}}}}})

Crash dump is being written to: /var/log/rabbitmq/erl_crash.dump...done
==== END logs for container rabbitmq of pod queue/rabbitmq-0 ====
