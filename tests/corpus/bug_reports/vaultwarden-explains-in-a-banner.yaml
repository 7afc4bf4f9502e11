# Rebuilt from https://github.com/dani-garcia/vaultwarden/issues/2762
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
  metadata: {name: vaultwarden, namespace: vault, uid: b9b875f1, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: vaultwarden}, generation: 2, annotations: {deployment.kubernetes.io/revision: '2'}}
  spec: {replicas: 1, selector: {matchLabels: {app: vaultwarden}}, template: {metadata: {labels: {app: vaultwarden}}, spec: {containers: [{name: app, image: 'vaultwarden/server:1.25.2', ports: [{name: http, containerPort: 80, protocol: TCP}]}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 2, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'False', lastTransitionTime: '2030-03-10T11:30:00Z', reason: ProgressDeadlineExceeded, message: ReplicaSet "vaultwarden-bpvkdm8tc" has timed out progressing.}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: vaultwarden-m9mvr7ktw, namespace: vault, uid: bb0485c3, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: vaultwarden, pod-template-hash: m9mvr7ktw}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: vaultwarden, uid: b9b875f1, controller: true}], generation: 1}
  spec: {replicas: 0, selector: {matchLabels: {app: vaultwarden, pod-template-hash: m9mvr7ktw}}, template: {metadata: {labels: {app: vaultwarden, pod-template-hash: m9mvr7ktw}}, spec: {containers: [{name: app, image: 'vaultwarden/server:1.25.0', ports: [{name: http, containerPort: 80, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 0}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: vaultwarden-bpvkdm8tc, namespace: vault, uid: b80e520d, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: vaultwarden, pod-template-hash: bpvkdm8tc}, annotations: {deployment.kubernetes.io/revision: '2'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: vaultwarden, uid: b9b875f1, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: vaultwarden, pod-template-hash: bpvkdm8tc}}, template: {metadata: {labels: {app: vaultwarden, pod-template-hash: bpvkdm8tc}}, spec: {containers: [{name: app, image: 'vaultwarden/server:1.25.2', ports: [{name: http, containerPort: 80, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: vaultwarden-bpvkdm8tc-brfr8, namespace: vault, uid: bc68c2dd, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: vaultwarden, pod-template-hash: bpvkdm8tc}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: vaultwarden-bpvkdm8tc, uid: b80e520d, controller: true}]}
  spec: {containers: [{name: app, image: 'vaultwarden/server:1.25.2', ports: [{name: http, containerPort: 80, protocol: TCP}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'vaultwarden/server:1.25.2', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 1, reason: Error, startedAt: '2030-03-10T11:58:20Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: vaultwarden-bpvkdm8tc-brfr8.b8adeb62bb89bb7a, namespace: vault, uid: bf0d48b4, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod vaultwarden-bpvkdm8tc-brfr8_vault(bc68c2dd)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: vaultwarden-bpvkdm8tc-brfr8, uid: bc68c2dd, namespace: vault, fieldPath: 'spec.containers{app}'}
==== START logs for container app of pod vault/vaultwarden-bpvkdm8tc-brfr8 ====
/--------------------------------------------------------------------\
|                        Starting Vaultwarden                        |
|                           Version 1.25.2                           |
\--------------------------------------------------------------------/

[2030-03-10 11:58:21.100][vaultwarden][ERROR] No persistent volume!
########################################################################################
# It looks like you did not configure a persistent volume!                             #
# This will result in permanent data loss when the container is removed or updated!    #
# If you really want to use volatile storage set `I_REALLY_WANT_VOLATILE_STORAGE=true` #
########################################################################################
==== END logs for container app of pod vault/vaultwarden-bpvkdm8tc-brfr8 ====
