{%- for side, files in certificates.items() %}
---
apiVersion: v1
kind: Secret
metadata: {name: barman-cloud-{{ side }}-tls, namespace: {{ namespace }}}
type: kubernetes.io/tls
data: {{ files | tojson }}
{%- endfor %}
