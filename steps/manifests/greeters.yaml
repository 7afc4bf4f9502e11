{# One pod on each node that returns its own name over HTTP on port 8080, and a service in front of all of them. #}
{# name: the Service name and the pod name prefix. sysctls: the kernel settings that the pods request. #}
{# The CPU request is also a weight: with 1m, a busy neighbour delays an answer by seconds. #}
{% for node in nodes %}
apiVersion: v1
kind: Pod
metadata:
  name: {{ name }}-{{ node }}
  labels: {app: {{ name }}}
spec:
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 0
  # Go through the scheduler like any other pod: nodeName would bypass its checks.
  nodeSelector: {kubernetes.io/hostname: {{ node }}}
  tolerations: [{operator: Exists}]
{% if sysctls %}
  securityContext:
    sysctls:
{% for key, value in sysctls.items() %}
      - {name: {{ key }}, value: "{{ value }}"}
{% endfor %}
{% endif %}
  containers:
    - name: greeter
      image: {{ image }}
      imagePullPolicy: IfNotPresent
      env:
        - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
      command:
        - /bin/sh
        - -c
        - |
          mkdir -p /tmp/www
          printf '{"namespace":"%s","pod":"%s","node":"%s"}' "$NAMESPACE" "$POD" "$NODE" \
            > /tmp/www/index.html
          exec httpd -f -p 8080 -h /tmp/www
      readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 1}
      resources: {requests: {cpu: 10m, memory: 4Mi}}
---
{% endfor %}
apiVersion: v1
kind: Service
metadata: {name: {{ name }}}
spec:
  selector: {app: {{ name }}}
  ports: [{port: 80, targetPort: 8080}]
