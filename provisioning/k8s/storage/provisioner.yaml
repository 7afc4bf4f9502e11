# Folders of the nodes stand for the hypervisor's disks: a volume stays on the node that first mounted it.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: ${storage_class}
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
provisioner: rancher.io/local-path
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Retain
---
# A folder that all nodes share: such a volume moves with its pod.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: moving}
provisioner: rancher.io/local-path
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
---
apiVersion: v1
kind: ConfigMap
metadata: {name: local-path-config, namespace: storage}
data:
  # /var/lib/volumes is inside the machine's root file system, which a destroy removes.
  config.json: |
    {"storageClassConfigs": {
      "${storage_class}": {"nodePathMap": [{"node": "DEFAULT_PATH_FOR_NON_LISTED_NODES", "paths": ["/var/lib/volumes"]}]},
      "moving": {"sharedFileSystemPath": "/var/lib/disks"}
    }}
  setup: |
    mkdir -m 0777 -p "$VOL_DIR"
  teardown: |
    rm -rf "$VOL_DIR"
  helperPod.yaml: |
    apiVersion: v1
    kind: Pod
    metadata: {name: helper-pod}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - {name: helper-pod, image: "${image_busybox}", imagePullPolicy: IfNotPresent}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: local-path-provisioner, namespace: storage, labels: {app: local-path-provisioner}}
spec:
  replicas: 1
  selector: {matchLabels: {app: local-path-provisioner}}
  template:
    metadata: {labels: {app: local-path-provisioner}}
    spec:
      serviceAccountName: local-path-provisioner
      # It has no state, and must be restarted elsewhere when its node fails.
      tolerations: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]
      containers:
        - name: local-path-provisioner
          image: ${image_local_path_provisioner}
          imagePullPolicy: IfNotPresent
          command: [local-path-provisioner, start, --config=/etc/config/config.json]
          args: ["--helper-image=${image_busybox}", --service-account-name=local-path-provisioner]
          env:
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - {name: CONFIG_MOUNT_PATH, value: /etc/config/}
          volumeMounts: [{name: config, mountPath: /etc/config}]
      volumes:
        - name: config
          configMap: {name: local-path-config}
