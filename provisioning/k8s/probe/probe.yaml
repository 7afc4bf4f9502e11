apiVersion: v1
kind: Namespace
metadata:
  name: clusterspec-probe
  labels:
    pod-security.kubernetes.io/enforce: privileged
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: node-probe, namespace: clusterspec-probe, labels: {app: node-probe}}
spec:
  selector: {matchLabels: {app: node-probe}}
  template:
    metadata: {labels: {app: node-probe}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 0
      tolerations: [{operator: Exists}]
      hostNetwork: true
      hostPID: true
      containers:
        - name: probe
          image: ${image_busybox}
          imagePullPolicy: IfNotPresent
          command: [/bin/sh, -c, "trap 'exit 0' TERM; while :; do sleep 3600 & wait $!; done"]
          resources: {requests: {cpu: 10m, memory: 4Mi}}
          securityContext: {privileged: true}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: pod-probe, namespace: clusterspec-probe, labels: {app: pod-probe}}
spec:
  selector: {matchLabels: {app: pod-probe}}
  template:
    metadata: {labels: {app: pod-probe}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 0
      tolerations: [{operator: Exists}]
      containers:
        - name: probe
          image: ${image_busybox}
          imagePullPolicy: IfNotPresent
          command: [/bin/sh, -c, "trap 'exit 0' TERM; while :; do sleep 3600 & wait $!; done"]
          resources: {requests: {cpu: 10m, memory: 4Mi}}
