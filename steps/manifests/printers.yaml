{# One pod on each node, which runs a shell command and then stays: a collector may skip the logs of ended pods. #}
{% for node, name in pods.items() %}
apiVersion: v1
kind: Pod
metadata: {name: {{ name }}}
spec:
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 0
  nodeSelector: {kubernetes.io/hostname: {{ node | tojson }}}
  tolerations: [{operator: Exists}]
  containers:
    - name: printer
      image: {{ image }}
      imagePullPolicy: IfNotPresent
      command: [/bin/sh, -c, {{ (command ~ "; while true; do sleep 3600; done") | tojson }}]
      resources: {requests: {cpu: 10m, memory: 4Mi}}
---
{% endfor %}
