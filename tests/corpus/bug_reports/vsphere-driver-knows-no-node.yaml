# Rebuilt from https://github.com/kubernetes-sigs/vsphere-csi-driver/issues/548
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
  metadata: {name: csi.vsphere.vmware.com, uid: b1c1ca9f, creationTimestamp: '2030-02-08T12:00:00Z'}
  spec: {}
- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata: {name: main, uid: b18b7480, creationTimestamp: '2030-02-08T12:00:00Z'}
  provisioner: csi.vsphere.vmware.com
  volumeBindingMode: Immediate
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: uploads, namespace: wiki, uid: bf7598aa, creationTimestamp: '2030-03-10T11:20:00Z', annotations: {volume.kubernetes.io/storage-provisioner: csi.vsphere.vmware.com}}
  spec: {accessModes: [ReadWriteOnce], storageClassName: main, resources: {requests: {storage: 5Gi}}}
  status: {phase: Pending}
- apiVersion: v1
  kind: Event
  metadata: {name: uploads.b0e43e53ef1fe7b1, namespace: wiki, uid: b10e2eaa, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Normal
  reason: ExternalProvisioning
  message: Waiting for a volume to be created either by the external provisioner 'csi.vsphere.vmware.com' or manually by the system administrator. If volume creation is delayed, please verify that the provisioner is running and correctly registered.
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: PersistentVolumeClaim, name: uploads, uid: bf7598aa, namespace: wiki}
- apiVersion: v1
  kind: Event
  metadata: {name: uploads.b4ef434f4ae858e6, namespace: wiki, uid: bbcdbcc1, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: ProvisioningFailed
  message: 'failed to provision volume with StorageClass "main": rpc error: code = Internal desc = failed to get shared datastores in kubernetes cluster. Error: Empty List of Node VMs returned from nodeManager'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: PersistentVolumeClaim, name: uploads, uid: bf7598aa, namespace: wiki}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: pgdata, namespace: data, uid: b0de5a82, creationTimestamp: '2030-03-10T11:20:00Z', annotations: {volume.kubernetes.io/storage-provisioner: csi.vsphere.vmware.com}}
  spec: {accessModes: [ReadWriteOnce], storageClassName: main, resources: {requests: {storage: 5Gi}}}
  status: {phase: Pending}
- apiVersion: v1
  kind: Event
  metadata: {name: pgdata.b0e43e53ef1fe7b1, namespace: data, uid: b7b0c17b, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Normal
  reason: ExternalProvisioning
  message: Waiting for a volume to be created either by the external provisioner 'csi.vsphere.vmware.com' or manually by the system administrator. If volume creation is delayed, please verify that the provisioner is running and correctly registered.
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: PersistentVolumeClaim, name: pgdata, uid: b0de5a82, namespace: data}
- apiVersion: v1
  kind: Event
  metadata: {name: pgdata.b4ef434f4ae858e6, namespace: data, uid: be66aa74, creationTimestamp: '2030-03-10T11:20:00Z'}
  type: Warning
  reason: ProvisioningFailed
  message: 'failed to provision volume with StorageClass "main": rpc error: code = Internal desc = failed to get shared datastores in kubernetes cluster. Error: Empty List of Node VMs returned from nodeManager'
  count: 40
  firstTimestamp: '2030-03-10T11:20:00Z'
  lastTimestamp: '2030-03-10T11:59:30Z'
  involvedObject: {apiVersion: v1, kind: PersistentVolumeClaim, name: pgdata, uid: b0de5a82, namespace: data}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: vsphere-csi-controller, namespace: kube-system, uid: b4c83c6f, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: vsphere-csi-controller}, generation: 1, annotations: {deployment.kubernetes.io/revision: '1'}}
  spec: {replicas: 1, selector: {matchLabels: {app: vsphere-csi-controller}}, template: {metadata: {labels: {app: vsphere-csi-controller}}, spec: {containers: [{name: app, image: 'registry.example.org/vsphere-csi-driver:v2.0.0', ports: [{name: http, containerPort: 8080, protocol: TCP}]}]}}, strategy: {type: Recreate}}
  status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1, conditions: [{type: Available, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: MinimumReplicasAvailable}, {type: Progressing, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z', reason: NewReplicaSetAvailable}]}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: vsphere-csi-controller-pjzdfsrjw, namespace: kube-system, uid: bb99d91d, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: vsphere-csi-controller, pod-template-hash: pjzdfsrjw}, annotations: {deployment.kubernetes.io/revision: '1'}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: vsphere-csi-controller, uid: b4c83c6f, controller: true}], generation: 1}
  spec: {replicas: 1, selector: {matchLabels: {app: vsphere-csi-controller, pod-template-hash: pjzdfsrjw}}, template: {metadata: {labels: {app: vsphere-csi-controller, pod-template-hash: pjzdfsrjw}}, spec: {containers: [{name: app, image: 'registry.example.org/vsphere-csi-driver:v2.0.0', ports: [{name: http, containerPort: 8080, protocol: TCP}]}]}}}
  status: {observedGeneration: 1, replicas: 1, readyReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata: {name: vsphere-csi-controller-pjzdfsrjw-s6lwq, namespace: kube-system, uid: b40853a8, creationTimestamp: '2030-02-08T12:00:00Z', labels: {app: vsphere-csi-controller, pod-template-hash: pjzdfsrjw}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: vsphere-csi-controller-pjzdfsrjw, uid: bb99d91d, controller: true}]}
  spec: {containers: [{name: app, image: 'registry.example.org/vsphere-csi-driver:v2.0.0', ports: [{name: http, containerPort: 8080, protocol: TCP}]}], nodeName: w1}
  status: {phase: Running, startTime: '2030-02-08T12:00:00Z', conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}, {type: Ready, status: 'True', lastTransitionTime: '2030-02-08T12:00:00Z'}], containerStatuses: [{name: app, image: 'registry.example.org/vsphere-csi-driver:v2.0.0', ready: true, started: true, restartCount: 0, state: {running: {startedAt: '2030-02-08T12:00:00Z'}}}], podIP: 10.244.1.11}
