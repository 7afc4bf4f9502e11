# Rebuilt from https://github.com/ceph/ceph-csi/issues/4050
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata: {name: w1, uid: b5686d99, creationTimestamp: '2030-02-08T12:00:00Z', labels: {kubernetes.io/hostname: w1, kubernetes.io/os: linux}}
  spec: {podCIDR: 10.244.1.0/24}
  status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, addresses: [{type: InternalIP, address: 192.0.2.11}], nodeInfo: {kubeletVersion: v1.34.3}, conditions: [{type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: KubeletReady, lastHeartbeatTime: '2030-03-10T12:00:00Z'}]}
- apiVersion: storage.k8s.io/v1
  kind: CSIDriver
  metadata: {name: rbd.csi.ceph.com, uid: be71237e, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {attachRequired: false}
- apiVersion: storage.k8s.io/v1
  kind: CSINode
  metadata: {name: w1, uid: b0d69724, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {drivers: [{name: rbd.csi.ceph.com, nodeID: w1}]}
- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata: {name: main, uid: b18b7480, creationTimestamp: '2030-02-08T12:00:00Z'}
  provisioner: rbd.csi.ceph.com
  volumeBindingMode: Immediate
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: csi-rbdplugin, namespace: ceph, uid: b6ff8a35, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: csi-rbdplugin}, generation: 1}
  spec: {selector: {matchLabels: {app: csi-rbdplugin}}, template: {metadata: {labels: {app: csi-rbdplugin}}, spec: {containers: [{name: app, image: 'registry.example.org/csi-plugin:v3.9.0', ports: [{name: http, containerPort: 8080, protocol: TCP}], volumeMounts: [{name: host0, mountPath: /host/var/lib/kubelet/plugins/rbd.csi.ceph.com}, {name: host1, mountPath: /host/var/lib/kubelet/plugins_registry}], args: [--drivername=rbd.csi.ceph.com]}, {name: driver-registrar, image: 'registry.k8s.io/sig-storage/csi-node-driver-registrar:v2.8.0', args: [--kubelet-registration-path=/var/lib/kubelet/plugins/rbd.csi.ceph.com/csi.sock]}], hostNetwork: true, volumes: [{name: host0, hostPath: {path: /var/lib/kubelet/plugins/rbd.csi.ceph.com}}, {name: host1, hostPath: {path: /var/lib/kubelet/plugins_registry}}]}}}
  status: {observedGeneration: 1, desiredNumberScheduled: 1, currentNumberScheduled: 1, updatedNumberScheduled: 1, numberReady: 1, numberAvailable: 1, numberUnavailable: 0, numberMisscheduled: 0}
- apiVersion: apps/v1
  kind: ControllerRevision
  metadata: {name: csi-rbdplugin-hqfvhx2f6, namespace: ceph, uid: bf8ee3f0, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: csi-rbdplugin, controller-revision-hash: hqfvhx2f6}, ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: csi-rbdplugin, uid: b6ff8a35, controller: true}]}
  revision: 1
  data: {spec: {template: {$patch: replace, metadata: {labels: {app: csi-rbdplugin}}, spec: {containers: [{name: app, image: 'registry.example.org/csi-plugin:v3.9.0', ports: [{name: http, containerPort: 8080, protocol: TCP}], volumeMounts: [{name: host0, mountPath: /host/var/lib/kubelet/plugins/rbd.csi.ceph.com}, {name: host1, mountPath: /host/var/lib/kubelet/plugins_registry}], args: [--drivername=rbd.csi.ceph.com]}, {name: driver-registrar, image: 'registry.k8s.io/sig-storage/csi-node-driver-registrar:v2.8.0', args: [--kubelet-registration-path=/var/lib/kubelet/plugins/rbd.csi.ceph.com/csi.sock]}], hostNetwork: true, volumes: [{name: host0, hostPath: {path: /var/lib/kubelet/plugins/rbd.csi.ceph.com}}, {name: host1, hostPath: {path: /var/lib/kubelet/plugins_registry}}]}}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: csi-rbdplugin-2l6vf, namespace: ceph, uid: bb4ee3cf, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: csi-rbdplugin, controller-revision-hash: hqfvhx2f6}, ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: csi-rbdplugin, uid: b6ff8a35, controller: true}]}
  spec: {containers: [{name: app, image: 'registry.example.org/csi-plugin:v3.9.0', ports: [{name: http, containerPort: 8080, protocol: TCP}], volumeMounts: [{name: host0, mountPath: /host/var/lib/kubelet/plugins/rbd.csi.ceph.com}, {name: host1, mountPath: /host/var/lib/kubelet/plugins_registry}], args: [--drivername=rbd.csi.ceph.com]}, {name: driver-registrar, image: 'registry.k8s.io/sig-storage/csi-node-driver-registrar:v2.8.0', args: [--kubelet-registration-path=/var/lib/kubelet/plugins/rbd.csi.ceph.com/csi.sock]}], hostNetwork: true, volumes: [{name: host0, hostPath: {path: /var/lib/kubelet/plugins/rbd.csi.ceph.com}}, {name: host1, hostPath: {path: /var/lib/kubelet/plugins_registry}}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}], containerStatuses: [{name: app, image: 'registry.example.org/csi-plugin:v3.9.0', ready: true, started: true, restartCount: 0, state: {running: {startedAt: '2030-02-08T12:00:00Z'}}}, {name: driver-registrar, image: 'registry.k8s.io/sig-storage/csi-node-driver-registrar:v2.8.0', ready: true, started: true, restartCount: 0, state: {running: {startedAt: '2030-02-08T12:00:00Z'}}}], podIP: 10.244.1.11}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: wiki, namespace: wiki, uid: b5a9cde3, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {accessModes: [ReadWriteOnce], storageClassName: main, volumeName: pvc-bf73c8ed-5a66-41ed-874c-16d615299a53, resources: {requests: {storage: 10Gi}}}
  status: {phase: Bound, capacity: {storage: 10Gi}}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: pvc-bf73c8ed-5a66-41ed-874c-16d615299a53, uid: b4620394, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {accessModes: [ReadWriteOnce], capacity: {storage: 10Gi}, storageClassName: main, claimRef: {namespace: wiki, name: wiki}, csi: {driver: rbd.csi.ceph.com, volumeHandle: pvc-bf73c8ed-5a66-41ed-874c-16d615299a53}}
  status: {phase: Bound}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: wiki, namespace: wiki, uid: bb5abfe9, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: wiki}, generation: 1, annotations: {deployment.kubernetes.io/revision: '1'}}
  spec: {replicas: 1, selector: {matchLabels: {app: wiki}}, template: {metadata: {labels: {app: wiki}}, spec: {containers: [{name: app, image: 'registry.example.org/app:1.0', ports: [{name: http, containerPort: 8080, protocol: TCP}], volumeMounts: [{name: store, mountPath: /data}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: wiki}}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: wiki-qjffdgjkx, namespace: wiki, uid: b7ceccaf, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: wiki, pod-template-hash: qjffdgjkx}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: wiki, uid: bb5abfe9, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: wiki, pod-template-hash: qjffdgjkx}}, template: {metadata: {labels: {app: wiki, pod-template-hash: qjffdgjkx}}, spec: {containers: [{name: app, image: 'registry.example.org/app:1.0', ports: [{name: http, containerPort: 8080, protocol: TCP}], volumeMounts: [{name: store, mountPath: /data}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: wiki}}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: wiki-qjffdgjkx-xx79g, namespace: wiki, uid: b8ff5bc2, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: wiki, pod-template-hash: qjffdgjkx}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: wiki-qjffdgjkx, uid: b7ceccaf, controller: true}]}
  spec: {containers: [{name: app, image: 'registry.example.org/app:1.0', ports: [{name: http, containerPort: 8080, protocol: TCP}], volumeMounts: [{name: store, mountPath: /data}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: wiki}}], nodeName: w1}
  status: {phase: Pending, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'registry.example.org/app:1.0', ready: false, started: false, restartCount: 0, state: {waiting: {reason: ContainerCreating}}}]}
- apiVersion: v1
  kind: Event
  metadata: {name: wiki-qjffdgjkx-xx79g.b101a43d682a0016, namespace: wiki, uid: b916d49a, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: FailedMount
  message: 'MountVolume.MountDevice failed for volume "pvc-bf73c8ed-5a66-41ed-874c-16d615299a53" : rpc error: code = Aborted desc = an operation with the given Volume ID 0001-0024-fb30d64e-7a8c-46d3-bbd7-77a3b1f080d1-0000000000000009-bf73c8ed-5a66-41ed-874c-16d615299a53 already exists'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: wiki-qjffdgjkx-xx79g, uid: b8ff5bc2, namespace: wiki}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: nextcloud, namespace: cloud, uid: b0f3ae29, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {accessModes: [ReadWriteOnce], storageClassName: main, volumeName: pvc-b6080745-5a66-41ed-874c-16d615299a53, resources: {requests: {storage: 10Gi}}}
  status: {phase: Bound, capacity: {storage: 10Gi}}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: pvc-b6080745-5a66-41ed-874c-16d615299a53, uid: b0851e69, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {accessModes: [ReadWriteOnce], capacity: {storage: 10Gi}, storageClassName: main, claimRef: {namespace: cloud, name: nextcloud}, csi: {driver: rbd.csi.ceph.com, volumeHandle: pvc-b6080745-5a66-41ed-874c-16d615299a53}}
  status: {phase: Bound}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: nextcloud, namespace: cloud, uid: b774636e, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: nextcloud}, generation: 1, annotations: {deployment.kubernetes.io/revision: '1'}}
  spec: {replicas: 1, selector: {matchLabels: {app: nextcloud}}, template: {metadata: {labels: {app: nextcloud}}, spec: {containers: [{name: app, image: 'registry.example.org/app:1.0', ports: [{name: http, containerPort: 8080, protocol: TCP}], volumeMounts: [{name: store, mountPath: /data}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: nextcloud}}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, unavailableReplicas: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: MinimumReplicasUnavailable, message: Deployment does not have minimum availability.}, {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: nextcloud-6dbhvnwrq, namespace: cloud, uid: b1ca0bdc, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: nextcloud, pod-template-hash: 6dbhvnwrq}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: nextcloud, uid: b774636e, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: nextcloud, pod-template-hash: 6dbhvnwrq}}, template: {metadata: {labels: {app: nextcloud, pod-template-hash: 6dbhvnwrq}}, spec: {containers: [{name: app, image: 'registry.example.org/app:1.0', ports: [{name: http, containerPort: 8080, protocol: TCP}], volumeMounts: [{name: store, mountPath: /data}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: nextcloud}}]}}}
  status: {observedGeneration: 1, replicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: nextcloud-6dbhvnwrq-mdccm, namespace: cloud, uid: b3d0d4f7, creationTimestamp: '2030-03-10T11:20:00Z', labels: {app: nextcloud, pod-template-hash: 6dbhvnwrq}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: nextcloud-6dbhvnwrq, uid: b1ca0bdc, controller: true}]}
  spec: {containers: [{name: app, image: 'registry.example.org/app:1.0', ports: [{name: http, containerPort: 8080, protocol: TCP}], volumeMounts: [{name: store, mountPath: /data}]}], volumes: [{name: store, persistentVolumeClaim: {claimName: nextcloud}}], nodeName: w1}
  status: {phase: Pending, startTime: '2030-03-10T11:20:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-03-10T11:20:00Z'}, {type: Ready, status: 'False', lastTransitionTime: '2030-03-10T11:20:00Z', reason: ContainersNotReady, message: 'containers with unready status: [app]'}], containerStatuses: [{name: app, image: 'registry.example.org/app:1.0', ready: false, started: false, restartCount: 0, state: {waiting: {reason: ContainerCreating}}}]}
- apiVersion: v1
  kind: Event
  metadata: {name: nextcloud-6dbhvnwrq-mdccm.b45998a91c959b09, namespace: cloud, uid: b7096b0b, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: FailedMount
  message: 'MountVolume.MountDevice failed for volume "pvc-b6080745-5a66-41ed-874c-16d615299a53" : rpc error: code = Aborted desc = an operation with the given Volume ID 0001-0024-fb30d64e-7a8c-46d3-bbd7-77a3b1f080d1-0000000000000009-b6080745-5a66-41ed-874c-16d615299a53 already exists'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: Pod, name: nextcloud-6dbhvnwrq-mdccm, uid: b3d0d4f7, namespace: cloud}
==== START logs for container app of pod ceph/csi-rbdplugin-2l6vf ====
I0310 11:41:02.100000    2211 utils.go:195] ID: 741 GRPC call: /csi.v1.Node/NodeStageVolume
E0310 11:41:12.100000    2211 utils.go:210] ID: 741 GRPC error: rpc error: code = Internal desc = rbd: map failed, rbd error output: rbd: mapping succeeded but /dev/rbd5 is not accessible, is host /dev mounted?
I0310 11:43:02.100000    2211 utils.go:195] ID: 743 GRPC call: /csi.v1.Node/NodeStageVolume
E0310 11:43:12.100000    2211 utils.go:210] ID: 743 GRPC error: rpc error: code = Internal desc = rbd: map failed, rbd error output: rbd: mapping succeeded but /dev/rbd5 is not accessible, is host /dev mounted?
I0310 11:45:02.100000    2211 utils.go:195] ID: 745 GRPC call: /csi.v1.Node/NodeStageVolume
E0310 11:45:12.100000    2211 utils.go:210] ID: 745 GRPC error: rpc error: code = Internal desc = rbd: map failed, rbd error output: rbd: mapping succeeded but /dev/rbd5 is not accessible, is host /dev mounted?
I0310 11:47:02.100000    2211 utils.go:195] ID: 747 GRPC call: /csi.v1.Node/NodeStageVolume
E0310 11:47:12.100000    2211 utils.go:210] ID: 747 GRPC error: rpc error: code = Internal desc = rbd: map failed, rbd error output: rbd: mapping succeeded but /dev/rbd5 is not accessible, is host /dev mounted?
I0310 11:49:02.100000    2211 utils.go:195] ID: 749 GRPC call: /csi.v1.Node/NodeStageVolume
E0310 11:49:12.100000    2211 utils.go:210] ID: 749 GRPC error: rpc error: code = Internal desc = rbd: map failed, rbd error output: rbd: mapping succeeded but /dev/rbd5 is not accessible, is host /dev mounted?
I0310 11:51:02.100000    2211 utils.go:195] ID: 751 GRPC call: /csi.v1.Node/NodeStageVolume
E0310 11:51:12.100000    2211 utils.go:210] ID: 751 GRPC error: rpc error: code = Internal desc = rbd: map failed, rbd error output: rbd: mapping succeeded but /dev/rbd5 is not accessible, is host /dev mounted?
I0310 11:53:02.100000    2211 utils.go:195] ID: 753 GRPC call: /csi.v1.Node/NodeStageVolume
E0310 11:53:12.100000    2211 utils.go:210] ID: 753 GRPC error: rpc error: code = Internal desc = rbd: map failed, rbd error output: rbd: mapping succeeded but /dev/rbd5 is not accessible, is host /dev mounted?
I0310 11:55:02.100000    2211 utils.go:195] ID: 755 GRPC call: /csi.v1.Node/NodeStageVolume
E0310 11:55:12.100000    2211 utils.go:210] ID: 755 GRPC error: rpc error: code = Internal desc = rbd: map failed, rbd error output: rbd: mapping succeeded but /dev/rbd5 is not accessible, is host /dev mounted?
I0310 11:57:02.100000    2211 utils.go:195] ID: 757 GRPC call: /csi.v1.Node/NodeStageVolume
E0310 11:57:12.100000    2211 utils.go:210] ID: 757 GRPC error: rpc error: code = Internal desc = rbd: map failed, rbd error output: rbd: mapping succeeded but /dev/rbd5 is not accessible, is host /dev mounted?
I0310 11:59:02.100000    2211 utils.go:195] ID: 759 GRPC call: /csi.v1.Node/NodeStageVolume
E0310 11:59:12.100000    2211 utils.go:210] ID: 759 GRPC error: rpc error: code = Internal desc = rbd: map failed, rbd error output: rbd: mapping succeeded but /dev/rbd5 is not accessible, is host /dev mounted?
==== END logs for container app of pod ceph/csi-rbdplugin-2l6vf ====
