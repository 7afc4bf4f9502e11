{%- set backend %}
  backend:
    repoPasswordSecretRef: {name: {{ secret }}, key: password}
    s3:
      endpoint: {{ store.URL }}
      bucket: {{ store.BUCKET }}/{{ namespace }}
      accessKeyIDSecretRef: {name: {{ store.SECRET }}, key: id}
      secretAccessKeySecretRef: {name: {{ store.SECRET }}, key: key}
{%- endset -%}
apiVersion: k8up.io/v1
kind: Schedule
metadata: {name: nightly, namespace: {{ namespace }}}
spec:
  backup: {schedule: 0 1 * * *}
  {{- backend }}
---
# A Schedule cannot be told to run now.
apiVersion: k8up.io/v1
kind: Backup
metadata: {name: {{ first }}, namespace: {{ namespace }}}
spec:
  {{- backend }}
