apiVersion: v1
kind: Secret
metadata: {name: bootstrap-token-{{ name }}, namespace: kube-system}
type: bootstrap.kubernetes.io/token
stringData:
  token-id: "{{ name }}"
  token-secret: "{{ secret }}"
  usage-bootstrap-authentication: "true"
  auth-extra-groups: system:bootstrappers:nodes
{% for binding, role in [
  ("system-bootstrap-node-bootstrapper", "system:node-bootstrapper"),
  ("system-bootstrap-approve-node-client-csr", "system:certificates.k8s.io:certificatesigningrequests:nodeclient"),
] %}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: {{ binding }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "{{ role }}"}
subjects:
  - {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:bootstrappers:nodes"}
{% endfor %}
