{# A volume of a storage class, and on each node a pod that has it at /shared. #}
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: {{ name }}}
spec:
  storageClassName: {{ storage_class }}
  accessModes: [ReadWriteMany]
  resources: {requests: {storage: 16Mi}}
{% for node in nodes %}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ name }}-{{ node }}
  labels: {app: {{ name }}}
spec:
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 0
  nodeSelector: {kubernetes.io/hostname: {{ node }}}
  containers:
    - name: sharer
      image: {{ image }}
      imagePullPolicy: IfNotPresent
      command: [/bin/sh, -c, "sleep 3600"]
      volumeMounts: [{name: shared, mountPath: /shared}]
      resources: {requests: {cpu: 10m, memory: 4Mi}}
  volumes:
    - {name: shared, persistentVolumeClaim: {claimName: {{ name }}}}
{% endfor %}
