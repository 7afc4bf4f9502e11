{# A pod that its liveness probe kills again and again. The kubelet's metrics show that, and so does kube-state-metrics. #}
apiVersion: v1
kind: Pod
metadata:
  name: {{ name }}
  labels: {clusterspec/fails: on-purpose}
spec:
  # Ensures that the alert resolves even if the run is killed.
  activeDeadlineSeconds: {{ seconds | default(3600) }}
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 0
  containers:
    - name: {{ name }}
      image: {{ image }}
      imagePullPolicy: IfNotPresent
      command: [/bin/sh, -c, "trap 'exit 1' TERM; sleep 3600 & wait"]
      livenessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1, failureThreshold: 3}
      resources: {requests: {cpu: 10m, memory: 4Mi}}
