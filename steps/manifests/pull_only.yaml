{# A pod on one node for an image without a program: it is pulled, and the one attempt to start it fails. #}
apiVersion: v1
kind: Pod
metadata:
  name: {{ name }}
  labels: {app: {{ name }}}
spec:
  nodeName: {{ node }}
  restartPolicy: Never
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 0
  containers:
    - name: puller
      image: {{ image }}
      imagePullPolicy: Always
      command: [/none]
      resources: {requests: {cpu: 10m, memory: 4Mi}}
