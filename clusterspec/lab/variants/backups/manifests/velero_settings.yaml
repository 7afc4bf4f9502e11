apiVersion: v1
kind: Namespace
metadata:
  name: {{ namespace }}
  # The node agent mounts the volumes of all pods.
  labels: {pod-security.kubernetes.io/enforce: privileged}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: node-agent, namespace: {{ namespace }}}
data:
  settings.json: '{"loadConcurrency": {"globalConfig": 4, "prepareQueueLength": 6}}'
---
# By default each restored pod would request 100m CPU, and twenty would fill the node.
apiVersion: v1
kind: ConfigMap
metadata:
  name: restore-helper
  namespace: {{ namespace }}
  labels: {velero.io/plugin-config: "", velero.io/pod-volume-restore: RestoreItemAction}
data: {image: "{{ images["velero"] }}", cpuRequest: 1m, memRequest: 8Mi}
