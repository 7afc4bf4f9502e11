{# A pod on one node that runs an image with BusyBox in it. #}
apiVersion: v1
kind: Pod
metadata:
  name: {{ name }}
  labels: {app: {{ name }}}
spec:
  nodeName: {{ node }}
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 0
  containers:
    - name: puller
      image: {{ image }}
      imagePullPolicy: IfNotPresent
      command: [/bin/busybox, sleep, "3600"]
      resources: {requests: {cpu: 10m, memory: 4Mi}}
