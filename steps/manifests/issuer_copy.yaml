{# A ClusterIssuer that Kubernetes deletes with the namespace of the same name. owner: the UID of that namespace. #}
apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata:
  name: {{ name }}
  ownerReferences: [{apiVersion: v1, kind: Namespace, name: {{ name }}, uid: "{{ owner }}"}]
spec: {{ spec | tojson }}
