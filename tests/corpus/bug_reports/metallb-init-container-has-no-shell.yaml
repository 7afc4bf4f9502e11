# Rebuilt from https://github.com/metallb/metallb/issues/2462
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata: {name: w1, uid: b5686d99, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}}
  spec: {podCIDR: 10.244.1.0/24}
  status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, addresses: [{type: InternalIP, address: 192.0.2.11}], nodeInfo: {kubeletVersion: v1.34.3}, conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}]}
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: speaker, namespace: metallb-system, uid: b7d6cd7f, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: speaker}, generation: 2}
  spec: {selector: {matchLabels: {app: speaker}}, template: {metadata: {labels: {app: speaker}}, spec: {containers: [{name: app, image: 'quay.io/metallb/speaker:v0.14.7', ports: [{name: http, containerPort: 8080, protocol: TCP}]}], initContainers: [{name: cp-reloader, image: 'quay.io/metallb/speaker:v0.14.7', command: [/bin/sh, -c, cp -f /frr-reloader.sh /etc/frr_reloader/]}]}}}
  status: {observedGeneration: 2, desiredNumberScheduled: 1, currentNumberScheduled: 1, updatedNumberScheduled: 1, numberReady: 0, numberAvailable: 0, numberUnavailable: 1, numberMisscheduled: 0}
- apiVersion: apps/v1
  kind: ControllerRevision
  metadata: {name: speaker-m9x9dznbl, namespace: metallb-system, uid: b8e18662, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: speaker, controller-revision-hash: m9x9dznbl}, ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: speaker, uid: b7d6cd7f, controller: true}]}
  revision: 1
  data: {spec: {template: {$patch: replace, metadata: {labels: {app: speaker}}, spec: {containers: [{name: app, image: 'quay.io/metallb/speaker:v0.14.5', ports: [{name: http, containerPort: 8080, protocol: TCP}]}], initContainers: [{name: cp-reloader, image: 'quay.io/metallb/speaker:v0.14.5', command: [/bin/sh, -c, cp -f /frr-reloader.sh /etc/frr_reloader/]}]}}}}
- apiVersion: apps/v1
  kind: ControllerRevision
  metadata: {name: speaker-gq4gcdgh4, namespace: metallb-system, uid: b050a0cc, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: speaker, controller-revision-hash: gq4gcdgh4}, ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: speaker, uid: b7d6cd7f, controller: true}]}
  revision: 2
  data: {spec: {template: {$patch: replace, metadata: {labels: {app: speaker}}, spec: {containers: [{name: app, image: 'quay.io/metallb/speaker:v0.14.7', ports: [{name: http, containerPort: 8080, protocol: TCP}]}], initContainers: [{name: cp-reloader, image: 'quay.io/metallb/speaker:v0.14.7', command: [/bin/sh, -c, cp -f /frr-reloader.sh /etc/frr_reloader/]}]}}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: speaker-zpfnk, namespace: metallb-system, uid: bf3bce2f, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: speaker, controller-revision-hash: gq4gcdgh4}, ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: speaker, uid: b7d6cd7f, controller: true}]}
  spec: {containers: [{name: app, image: 'quay.io/metallb/speaker:v0.14.7', ports: [{name: http, containerPort: 8080, protocol: TCP}]}], initContainers: [{name: cp-reloader, image: 'quay.io/metallb/speaker:v0.14.7', command: [/bin/sh, -c, cp -f /frr-reloader.sh /etc/frr_reloader/]}], nodeName: w1}
  status: {phase: Pending, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'quay.io/metallb/speaker:v0.14.7', ready: false, started: false, restartCount: 0, state: {waiting: {reason: PodInitializing}}}], podIP: 10.244.1.11, initContainerStatuses: [{name: cp-reloader, image: 'quay.io/metallb/speaker:v0.14.7', ready: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff}}, lastState: {terminated: {exitCode: 128, reason: StartError, message: 'failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: exec: "/bin/sh": stat /bin/sh: no such file or directory: unknown', startedAt: '1970-01-01T00:00:00Z', finishedAt: '2030-03-10T11:58:30Z'}}}]}
