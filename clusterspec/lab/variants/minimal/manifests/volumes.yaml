apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: {{ lab.storage.class_name }}
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
provisioner: kubernetes.io/no-provisioner
reclaimPolicy: Retain
{%- for namespace, pvc in pvcs.items() %}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: {{ pvc }}}
spec:
  storageClassName: {{ lab.storage.class_name }}
  accessModes: [ReadWriteOnce]
  capacity: {storage: 10Gi}
  claimRef: {namespace: {{ namespace }}, name: {{ pvc }}}
  hostPath: {path: /{{ folder }}/{{ pvc }}, type: Directory}
{%- endfor %}
