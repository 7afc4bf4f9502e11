# The profile conformance needs these roles, and smoke does not. They read every Secret, and can become root on a node.
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: clusterspec-every-secret}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: clusterspec-every-secret}
subjects: [{kind: ServiceAccount, name: clusterspec, namespace: clusterspec}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: clusterspec-exec}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: clusterspec-exec}
subjects: [{kind: ServiceAccount, name: clusterspec, namespace: clusterspec}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: clusterspec-proxy}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: clusterspec-proxy}
subjects: [{kind: ServiceAccount, name: clusterspec, namespace: clusterspec}]
