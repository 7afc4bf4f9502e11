# Rebuilt from https://github.com/kadalu/kadalu/issues/802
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
  metadata: {name: kadalu, uid: bafa5e60, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {}
- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata: {name: main, uid: b18b7480, creationTimestamp: '2030-02-08T12:00:00Z'}
  provisioner: kadalu
  volumeBindingMode: Immediate
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: uploads, namespace: wiki, uid: bf7598aa, creationTimestamp: '2030-03-10T11:20:00Z', annotations: {volume.kubernetes.io/storage-provisioner: kadalu}}
  spec: {accessModes: [ReadWriteOnce], storageClassName: main, resources: {requests: {storage: 5Gi}}}
  status: {phase: Pending}
- apiVersion: v1
  kind: Event
  metadata: {name: uploads.be5f6023f39ddbf3, namespace: wiki, uid: baa86727, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Normal
  reason: ExternalProvisioning
  message: Waiting for a volume to be created either by the external provisioner 'kadalu' or manually by the system administrator. If volume creation is delayed, please verify that the provisioner is running and correctly registered.
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: PersistentVolumeClaim, name: uploads, uid: bf7598aa, namespace: wiki}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: pgdata, namespace: data, uid: b0de5a82, creationTimestamp: '2030-03-10T11:20:00Z', annotations: {volume.kubernetes.io/storage-provisioner: kadalu}}
  spec: {accessModes: [ReadWriteOnce], storageClassName: main, resources: {requests: {storage: 5Gi}}}
  status: {phase: Pending}
- apiVersion: v1
  kind: Event
  metadata: {name: pgdata.be5f6023f39ddbf3, namespace: data, uid: b0b237a5, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Normal
  reason: ExternalProvisioning
  message: Waiting for a volume to be created either by the external provisioner 'kadalu' or manually by the system administrator. If volume creation is delayed, please verify that the provisioner is running and correctly registered.
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: PersistentVolumeClaim, name: pgdata, uid: b0de5a82, namespace: data}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: kadalu-csi-provisioner, namespace: kadalu, uid: bfc0a548, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: kadalu-csi-provisioner}, generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: kadalu-csi-provisioner}}, template: {metadata: {labels: {app: kadalu-csi-provisioner}}, spec: {containers: [{name: app, image: 'registry.k8s.io/sig-storage/csi-provisioner:v2.2.2', ports: [{name: http, containerPort: 8080, protocol: TCP}], args: [--provisioner=kadalu, --csi-address=/var/lib/csi/sockets/pluginproxy/csi.sock]}]}}}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1, updatedReplicas: 1, currentRevision: kadalu-csi-provisioner-hxjjm2mjr, updateRevision: kadalu-csi-provisioner-hxjjm2mjr}
- apiVersion: apps/v1
  kind: ControllerRevision
  metadata: {name: kadalu-csi-provisioner-hxjjm2mjr, namespace: kadalu, uid: bc1ccf0d, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: kadalu-csi-provisioner, controller-revision-hash: hxjjm2mjr}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: kadalu-csi-provisioner, uid: bfc0a548, controller: true}]}
  revision: 1
  data: {spec: {template: {$patch: replace, metadata: {labels: {app: kadalu-csi-provisioner}}, spec: {containers: [{name: app, image: 'registry.k8s.io/sig-storage/csi-provisioner:v2.2.2', ports: [{name: http, containerPort: 8080, protocol: TCP}], args: [--provisioner=kadalu, --csi-address=/var/lib/csi/sockets/pluginproxy/csi.sock]}]}}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: kadalu-csi-provisioner-0, namespace: kadalu, uid: be737b9a, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: kadalu-csi-provisioner, controller-revision-hash: kadalu-csi-provisioner-hxjjm2mjr}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: kadalu-csi-provisioner, uid: bfc0a548, controller: true}]}
  spec: {containers: [{name: app, image: 'registry.k8s.io/sig-storage/csi-provisioner:v2.2.2', ports: [{name: http, containerPort: 8080, protocol: TCP}], args: [--provisioner=kadalu, --csi-address=/var/lib/csi/sockets/pluginproxy/csi.sock]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}], containerStatuses: [{name: app, image: 'registry.k8s.io/sig-storage/csi-provisioner:v2.2.2', ready: true, started: true, restartCount: 0, state: {running: {startedAt: '2030-02-08T12:00:00Z'}}}], podIP: 10.244.1.11}
==== START logs for container app of pod kadalu/kadalu-csi-provisioner-0 ====
W0310 11:41:21.290422       1 connection.go:172] Still connecting to unix:///var/lib/csi/sockets/pluginproxy/csi.sock
W0310 11:43:21.290422       1 connection.go:172] Still connecting to unix:///var/lib/csi/sockets/pluginproxy/csi.sock
W0310 11:45:21.290422       1 connection.go:172] Still connecting to unix:///var/lib/csi/sockets/pluginproxy/csi.sock
W0310 11:47:21.290422       1 connection.go:172] Still connecting to unix:///var/lib/csi/sockets/pluginproxy/csi.sock
W0310 11:49:21.290422       1 connection.go:172] Still connecting to unix:///var/lib/csi/sockets/pluginproxy/csi.sock
W0310 11:51:21.290422       1 connection.go:172] Still connecting to unix:///var/lib/csi/sockets/pluginproxy/csi.sock
W0310 11:53:21.290422       1 connection.go:172] Still connecting to unix:///var/lib/csi/sockets/pluginproxy/csi.sock
W0310 11:55:21.290422       1 connection.go:172] Still connecting to unix:///var/lib/csi/sockets/pluginproxy/csi.sock
W0310 11:57:21.290422       1 connection.go:172] Still connecting to unix:///var/lib/csi/sockets/pluginproxy/csi.sock
W0310 11:59:21.290422       1 connection.go:172] Still connecting to unix:///var/lib/csi/sockets/pluginproxy/csi.sock
==== END logs for container app of pod kadalu/kadalu-csi-provisioner-0 ====
