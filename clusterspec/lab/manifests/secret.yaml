apiVersion: v1
kind: Secret
type: Opaque
metadata: {name: {{ name }}, namespace: {{ namespace }}}
data: {{ {key: value} | tojson }}
