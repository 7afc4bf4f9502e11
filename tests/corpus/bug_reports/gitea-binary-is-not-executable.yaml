# Rebuilt from https://github.com/watson81/docker-gitea-rpi/issues/2
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata: {name: w1, uid: b5686d99, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}}
  spec: {podCIDR: 10.244.1.0/24}
  status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, addresses: [{type: InternalIP, address: 192.0.2.11}], nodeInfo: {kubeletVersion: v1.34.3}, conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}]}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: gitea, namespace: git, uid: b7bac48c, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {accessModes: [ReadWriteOnce], storageClassName: main, volumeName: pvc-beeb1c29-5a66-41ed-874c-16d615299a53, resources: {requests: {storage: 10Gi}}}
  status: {phase: Bound, capacity: {storage: 10Gi}}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: pvc-beeb1c29-5a66-41ed-874c-16d615299a53, uid: b1fdb4af, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {accessModes: [ReadWriteOnce], capacity: {storage: 10Gi}, storageClassName: main, claimRef: {namespace: git, name: gitea}, csi: {driver: driver.example.org, volumeHandle: pvc-beeb1c29-5a66-41ed-874c-16d615299a53}}
  status: {phase: Bound}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: gitea, namespace: git, uid: bbcc9b26, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: gitea}, generation: 2, annotations: {deployment.kubernetes.io/revision: '2'}}
  spec: {replicas: 1, selector: {matchLabels: {app: gitea}}, template: {metadata: {labels: {app: gitea}}, spec: {containers: [{name: app, image: 'registry.example.org/gitea:1.16.0', ports: [{name: http, containerPort: 3000, protocol: TCP}], volumeMounts: [{name: store, mountPath: /data}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: gitea}}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 2, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'False', lastTransitionTime: '2030-03-10T11:30:00Z', reason: ProgressDeadlineExceeded, message: ReplicaSet "gitea-r952zqqn8" has timed out progressing.}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: gitea-2m9kpbg7z, namespace: git, uid: bbd7f8e3, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: gitea, pod-template-hash: 2m9kpbg7z}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: gitea, uid: bbcc9b26, controller: true}], generation: 1}
  spec: {replicas: 0, selector: {matchLabels: {app: gitea, pod-template-hash: 2m9kpbg7z}}, template: {metadata: {labels: {app: gitea, pod-template-hash: 2m9kpbg7z}}, spec: {containers: [{name: app, image: 'registry.example.org/gitea:1.15.11', ports: [{name: http, containerPort: 3000, protocol: TCP}], volumeMounts: [{name: store, mountPath: /data}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: gitea}}]}}}
  status: {observedGeneration: 1, replicas: 0}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: gitea-r952zqqn8, namespace: git, uid: b1a2e08c, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: gitea, pod-template-hash: r952zqqn8}, annotations: {deployment.kubernetes.io/revision: '2'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: gitea, uid: bbcc9b26, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: gitea, pod-template-hash: r952zqqn8}}, template: {metadata: {labels: {app: gitea, pod-template-hash: r952zqqn8}}, spec: {containers: [{name: app, image: 'registry.example.org/gitea:1.16.0', ports: [{name: http, containerPort: 3000, protocol: TCP}], volumeMounts: [{name: store, mountPath: /data}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: gitea}}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: gitea-r952zqqn8-hq98v, namespace: git, uid: b36a73fd, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: gitea, pod-template-hash: r952zqqn8}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: gitea-r952zqqn8, uid: b1a2e08c, controller: true}]}
  spec: {containers: [{name: app, image: 'registry.example.org/gitea:1.16.0', ports: [{name: http, containerPort: 3000, protocol: TCP}], volumeMounts: [{name: store, mountPath: /data}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: gitea}}], nodeName: w1}
  status: {phase: Running, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'registry.example.org/gitea:1.16.0', ready: false, started: false, restartCount: 12, state: {waiting: {reason: CrashLoopBackOff, message: back-off 5m0s restarting failed container}}, lastState: {terminated: {exitCode: 0, reason: Completed, startedAt: '2030-03-10T11:58:20Z', finishedAt: '2030-03-10T11:58:30Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: Event
  metadata: {name: gitea-r952zqqn8-hq98v.bb5e80f4bc0bb577, namespace: git, uid: bc07c078, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: BackOff
  message: Back-off restarting failed container app in pod gitea-r952zqqn8-hq98v_git(b36a73fd)
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: gitea-r952zqqn8-hq98v, uid: b36a73fd, namespace: git, fieldPath: 'spec.containers{app}'}
==== START logs for container app of pod git/gitea-r952zqqn8-hq98v ====
./setup: line 52: environment-to-ini: command not found
Server listening on :: port 22.
Server listening on 0.0.0.0 port 22.
su-exec: /usr/local/bin/gitea: Permission denied
Received signal 15; terminating.
==== END logs for container app of pod git/gitea-r952zqqn8-hq98v ====
