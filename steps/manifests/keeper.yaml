{# A pod that mounts a PVC at /kept. avoids: optional, a node on which it must not run. non_root: optional. #}
apiVersion: v1
kind: Pod
metadata:
  name: {{ name }}
  labels: {app: {{ name }}}
spec:
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 0
{% if non_root | default(false) %}
  securityContext: {runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000}
{% endif %}
{% if avoids | default("") %}
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: NotIn, values: ["{{ avoids }}"]}]}]
{% endif %}
  containers:
    - name: keeper
      image: {{ image }}
      imagePullPolicy: IfNotPresent
      command: [/bin/sh, -c, "while :; do sleep 3600; done"]
      volumeMounts: [{name: kept, mountPath: /kept}]
      resources: {requests: {cpu: 10m, memory: 4Mi}}
  volumes:
    - {name: kept, persistentVolumeClaim: {claimName: {{ claim }}}}
