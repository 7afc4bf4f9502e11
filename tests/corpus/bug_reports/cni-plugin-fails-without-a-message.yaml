# Rebuilt from https://github.com/k8snetworkplumbingwg/multus-cni/issues/702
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
  metadata: {name: wiki, namespace: wiki, uid: bb5abfe9, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: wiki}, generation: 1, annotations: {deployment.kubernetes.io/revision: '1'}}
  spec: {replicas: 1, selector: {matchLabels: {app: wiki}}, template: {metadata: {labels: {app: wiki}}, spec: {containers: [{name: app, image: 'registry.example.org/app:1.0', ports: [{name: http, containerPort: 8080, protocol: TCP}]}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: wiki-qjffdgjkx, namespace: wiki, uid: b7ceccaf, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: wiki, pod-template-hash: qjffdgjkx}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: wiki, uid: bb5abfe9, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: wiki, pod-template-hash: qjffdgjkx}}, template: {metadata: {labels: {app: wiki, pod-template-hash: qjffdgjkx}}, spec: {containers: [{name: app, image: 'registry.example.org/app:1.0', ports: [{name: http, containerPort: 8080, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: wiki-qjffdgjkx-xx79g, namespace: wiki, uid: b8ff5bc2, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: wiki, pod-template-hash: qjffdgjkx}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: wiki-qjffdgjkx, uid: b7ceccaf, controller: true}]}
  spec: {containers: [{name: app, image: 'registry.example.org/app:1.0', ports: [{name: http, containerPort: 8080, protocol: TCP}]}], nodeName: w1}
  status: {phase: Pending, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'registry.example.org/app:1.0', ready: false, started: false, restartCount: 0, state: {waiting: {reason: ContainerCreating}}}]}
- apiVersion: v1
  kind: Event
  metadata: {name: wiki-qjffdgjkx-xx79g.b8c3c03c1fa6670d, namespace: wiki, uid: b359feff, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: FailedCreatePodSandBox
  message: 'Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for sandbox "a99621f14d254b033d63bc2831f7fb33b09256c65385673edebe0d6cc54a7f83": plugin type="multus" name="multus-cni-network" failed (add): netplugin failed with no error message'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: wiki-qjffdgjkx-xx79g, uid: b8ff5bc2, namespace: wiki}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: nextcloud, namespace: cloud, uid: b774636e, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: nextcloud}, generation: 1, annotations: {deployment.kubernetes.io/revision: '1'}}
  spec: {replicas: 1, selector: {matchLabels: {app: nextcloud}}, template: {metadata: {labels: {app: nextcloud}}, spec: {containers: [{name: app, image: 'registry.example.org/app:1.0', ports: [{name: http, containerPort: 8080, protocol: TCP}]}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: nextcloud-6dbhvnwrq, namespace: cloud, uid: b1ca0bdc, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: nextcloud, pod-template-hash: 6dbhvnwrq}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: nextcloud, uid: b774636e, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: nextcloud, pod-template-hash: 6dbhvnwrq}}, template: {metadata: {labels: {app: nextcloud, pod-template-hash: 6dbhvnwrq}}, spec: {containers: [{name: app, image: 'registry.example.org/app:1.0', ports: [{name: http, containerPort: 8080, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: nextcloud-6dbhvnwrq-mdccm, namespace: cloud, uid: b3d0d4f7, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: nextcloud, pod-template-hash: 6dbhvnwrq}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: nextcloud-6dbhvnwrq, uid: b1ca0bdc, controller: true}]}
  spec: {containers: [{name: app, image: 'registry.example.org/app:1.0', ports: [{name: http, containerPort: 8080, protocol: TCP}]}], nodeName: w1}
  status: {phase: Pending, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'registry.example.org/app:1.0', ready: false, started: false, restartCount: 0, state: {waiting: {reason: ContainerCreating}}}]}
- apiVersion: v1
  kind: Event
  metadata: {name: nextcloud-6dbhvnwrq-mdccm.b08ac91e3bcd21d9, namespace: cloud, uid: b092d40e, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: FailedCreatePodSandBox
  message: 'Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for sandbox "37cf17e3ff9663c09aba4095987c0f051f5c3f4eac17ed8c5a6060d960b3b77c": plugin type="multus" name="multus-cni-network" failed (add): netplugin failed with no error message'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: nextcloud-6dbhvnwrq-mdccm, uid: b3d0d4f7, namespace: cloud}
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: kube-multus-ds, namespace: kube-system, uid: bdce8d45, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: kube-multus-ds}, generation: 1}
  spec: {selector: {matchLabels: {app: kube-multus-ds}}, template: {metadata: {labels: {app: kube-multus-ds}}, spec: {containers: [{name: app, image: 'ghcr.io/k8snetworkplumbingwg/multus-cni:v3.7.1', ports: [{name: http, containerPort: 8080, protocol: TCP}], volumeMounts: [{name: host0, mountPath: /host/etc/cni/net.d}, {name: host1, mountPath: /host/opt/cni/bin}]}], hostNetwork: true, volumes: [{name: host0, hostPath: {path: /etc/cni/net.d}}, {name: host1, hostPath: {path: /opt/cni/bin}}]}}}
  status: {observedGeneration: 1, desiredNumberScheduled: 1, currentNumberScheduled: 1, updatedNumberScheduled: 1, numberReady: 1, numberAvailable: 1, numberUnavailable: 0, numberMisscheduled: 0}
- apiVersion: apps/v1
  kind: ControllerRevision
  metadata: {name: kube-multus-ds-x2gsf6gbr, namespace: kube-system, uid: bdc3551d, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: kube-multus-ds, controller-revision-hash: x2gsf6gbr}, ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: kube-multus-ds, uid: bdce8d45, controller: true}]}
  revision: 1
  data: {spec: {template: {$patch: replace, metadata: {labels: {app: kube-multus-ds}}, spec: {containers: [{name: app, image: 'ghcr.io/k8snetworkplumbingwg/multus-cni:v3.7.1', ports: [{name: http, containerPort: 8080, protocol: TCP}], volumeMounts: [{name: host0, mountPath: /host/etc/cni/net.d}, {name: host1, mountPath: /host/opt/cni/bin}]}], hostNetwork: true, volumes: [{name: host0, hostPath: {path: /etc/cni/net.d}}, {name: host1, hostPath: {path: /opt/cni/bin}}]}}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: kube-multus-ds-5lk6c, namespace: kube-system, uid: b800114a, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: kube-multus-ds, controller-revision-hash: x2gsf6gbr}, ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: kube-multus-ds, uid: bdce8d45, controller: true}]}
  spec: {containers: [{name: app, image: 'ghcr.io/k8snetworkplumbingwg/multus-cni:v3.7.1', ports: [{name: http, containerPort: 8080, protocol: TCP}], volumeMounts: [{name: host0, mountPath: /host/etc/cni/net.d}, {name: host1, mountPath: /host/opt/cni/bin}]}], hostNetwork: true, volumes: [{name: host0, hostPath: {path: /etc/cni/net.d}}, {name: host1, hostPath: {path: /opt/cni/bin}}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}], containerStatuses: [{name: app, image: 'ghcr.io/k8snetworkplumbingwg/multus-cni:v3.7.1', ready: true, started: true, restartCount: 0, state: {running: {startedAt: '2030-02-08T12:00:00Z'}}}], podIP: 10.244.1.13}
==== START logs for container app of pod kube-system/kube-multus-ds-5lk6c ====
2030-02-08T12:00:05+0000 Entering sleep (success)...
==== END logs for container app of pod kube-system/kube-multus-ds-5lk6c ====
