{# A pod of a RuntimeClass. #}
apiVersion: v1
kind: Pod
metadata:
  name: {{ name }}
  labels: {app: {{ name }}}
spec:
  runtimeClassName: {{ runtime_class }}
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 0
  containers:
    - name: sandboxed
      image: {{ image }}
      imagePullPolicy: IfNotPresent
      command: [/bin/sh, -c, "sleep 3600"]
      resources: {requests: {cpu: 10m, memory: 32Mi}}
