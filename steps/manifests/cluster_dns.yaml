{# A copy of the cluster DNS. Its upstream resolver is a reserved documentation address that never responds. #}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ name }}}
data:
  Corefile: {{ found.measured | tojson }}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ name }}
  labels: {app: {{ name }}}
spec:
  nodeName: {{ found.node }}
  tolerations: [{operator: Exists}]
  terminationGracePeriodSeconds: 0
  dnsPolicy: None
  dnsConfig: {nameservers: [192.0.2.1]}
  containers:
    - name: coredns
      image: {{ found.image }}
      imagePullPolicy: IfNotPresent
      args: [-conf, /etc/coredns/Corefile]
      volumeMounts: [{name: config, mountPath: /etc/coredns, readOnly: true}]
      resources: {requests: {cpu: 10m, memory: 30Mi}}
  volumes:
    - {name: config, configMap: {name: {{ name }}}}
