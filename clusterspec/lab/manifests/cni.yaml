apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ identity }}
  labels: {app.kubernetes.io/name: flannel, app.kubernetes.io/component: cni}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [nodes/status], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ identity }}
  labels: {app.kubernetes.io/name: flannel, app.kubernetes.io/component: cni}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "{{ identity }}"}
subjects:
  - {apiGroup: rbac.authorization.k8s.io, kind: User, name: "{{ identity }}"}
