apiVersion: v1
kind: Namespace
metadata: {name: clusterspec}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: clusterspec, namespace: clusterspec}
---
# Reads objects, but no Secret.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: clusterspec-read}
rules:
- apiGroups: ['']
  resources: [configmaps, serviceaccounts]
  verbs: [get]
- apiGroups: ['']
  resources: [events, namespaces, nodes, pods, services]
  verbs: [get, list]
- apiGroups: [apps]
  resources: [controllerrevisions, daemonsets, deployments, replicasets, statefulsets]
  verbs: [get, list]
- apiGroups: [batch]
  resources: [cronjobs]
  verbs: [get]
- apiGroups: [batch]
  resources: [jobs]
  verbs: [get, list]
- apiGroups: [cert-manager.io]
  resources: [clusterissuers]
  verbs: [get]
- apiGroups: [certificates.k8s.io]
  resources: [certificatesigningrequests]
  verbs: [get, list]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, list]
- apiGroups: [gateway.envoyproxy.io]
  resources: [securitypolicies]
  verbs: [get, list]
- apiGroups: [gateway.kgateway.dev]
  resources: [trafficpolicies]
  verbs: [get, list]
- apiGroups: [gateway.networking.k8s.io]
  resources: [gateways, grpcroutes, httproutes, listenersets, tlsroutes]
  verbs: [get, list]
- apiGroups: [metallb.io]
  resources: [servicel2statuses]
  verbs: [get, list]
- apiGroups: [networking.k8s.io]
  resources: [ingressclasses, ingresses]
  verbs: [get, list]
- apiGroups: [traefik.io]
  resources: [ingressroutes, middlewares]
  verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: clusterspec-read}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: clusterspec-read}
subjects:
- {kind: ServiceAccount, name: clusterspec, namespace: clusterspec}
---
# Creates and changes objects, and impersonates users.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: clusterspec-change}
rules:
- apiGroups: ['']
  resources: [configmaps]
  verbs: [create, patch]
- apiGroups: ['']
  resources: [namespaces, pods, services]
  verbs: [create, delete, patch]
- apiGroups: [apps]
  resources: [deployments]
  verbs: [patch]
- apiGroups: [batch]
  resources: [jobs]
  verbs: [create, delete]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create, delete, patch]
- apiGroups: [networking.k8s.io]
  resources: [ingresses]
  verbs: [create, delete, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: clusterspec-change}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: clusterspec-change}
subjects:
- {kind: ServiceAccount, name: clusterspec, namespace: clusterspec}
---
# Optional, so not bound: reads all objects, also every Secret.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: clusterspec-every-secret}
rules:
- apiGroups: ['']
  resources: [secrets]
  verbs: [get]
- apiGroups: ['*']
  resources: ['*']
  verbs: [list]
---
# Optional, so not bound: runs commands in pods. In a privileged pod, that is root on its node.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: clusterspec-exec}
rules:
- apiGroups: ['']
  resources: [pods/exec]
  verbs: [create, get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: clusterspec-secrets, namespace: dns-system}
rules:
- apiGroups: ['']
  resources: [secrets]
  resourceNames: [powerdns-api-key]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: clusterspec-secrets, namespace: dns-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: clusterspec-secrets}
subjects:
- {kind: ServiceAccount, name: clusterspec, namespace: clusterspec}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: clusterspec-secrets, namespace: vault}
rules:
- apiGroups: ['']
  resources: [secrets]
  resourceNames: [instance-unseal-keys]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: clusterspec-secrets, namespace: vault}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: clusterspec-secrets}
subjects:
- {kind: ServiceAccount, name: clusterspec, namespace: clusterspec}
