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
  resources: [configmaps, events, namespaces, nodes, persistentvolumeclaims, persistentvolumes, pods, resourcequotas,
    serviceaccounts, services]
  verbs: [get, list]
- apiGroups: ['']
  resources: [pods/log, pods/portforward]
  verbs: [get]
- apiGroups: [acme.cert-manager.io]
  resources: [challenges, orders]
  verbs: [get, list]
- apiGroups: [admissionregistration.k8s.io]
  resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
  verbs: [get, list]
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  verbs: [get, list]
- apiGroups: [apiregistration.k8s.io]
  resources: [apiservices]
  verbs: [get, list]
- apiGroups: [apps]
  resources: [controllerrevisions, daemonsets, deployments, replicasets, statefulsets]
  verbs: [get, list]
- apiGroups: [batch]
  resources: [cronjobs, jobs]
  verbs: [get, list]
- apiGroups: [bitnami.com]
  resources: [sealedsecrets]
  verbs: [get, list]
- apiGroups: [cert-manager.io]
  resources: [certificaterequests, certificates, clusterissuers, issuers]
  verbs: [get, list]
- apiGroups: [certificates.k8s.io]
  resources: [certificatesigningrequests]
  verbs: [get, list]
- apiGroups: [cilium.io]
  resources: [ciliumendpoints, ciliumnodes]
  verbs: [get, list]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, list]
- apiGroups: [external-secrets.io]
  resources: [clustersecretstores, externalsecrets, secretstores]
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
- apiGroups: [helm.toolkit.fluxcd.io]
  resources: [helmreleases]
  verbs: [get, list]
- apiGroups: [k8up.io]
  resources: [schedules]
  verbs: [get, list]
- apiGroups: [kustomize.toolkit.fluxcd.io]
  resources: [kustomizations]
  verbs: [get, list]
- apiGroups: [metallb.io]
  resources: [ipaddresspools]
  verbs: [get, list]
- apiGroups: [metrics.k8s.io]
  resources: [nodes, pods]
  verbs: [get, list]
- apiGroups: [monitoring.coreos.com]
  resources: [podmonitors, prometheusrules, servicemonitors]
  verbs: [get, list]
- apiGroups: [networking.k8s.io]
  resources: [ingressclasses, ingresses]
  verbs: [get, list]
- apiGroups: [node.k8s.io]
  resources: [runtimeclasses]
  verbs: [get, list]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list]
- apiGroups: [postgresql.cnpg.io]
  resources: [scheduledbackups]
  verbs: [get, list]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterrolebindings, clusterroles, rolebindings, roles]
  verbs: [get, list]
- apiGroups: [scheduling.k8s.io]
  resources: [priorityclasses]
  verbs: [get, list]
- apiGroups: [source.toolkit.fluxcd.io]
  resources: [gitrepositories]
  verbs: [get]
- apiGroups: [storage.k8s.io]
  resources: [csinodes, storageclasses]
  verbs: [get, list]
- apiGroups: [traefik.io]
  resources: [ingressroutes, middlewares]
  verbs: [get, list]
- apiGroups: [velero.io]
  resources: [schedules]
  verbs: [get, list]
- apiGroups: [volsync.backube]
  resources: [replicationsources]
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
  resources: [configmaps, persistentvolumes, secrets, services]
  verbs: [create, patch]
- apiGroups: ['']
  resources: [groups, serviceaccounts, users]
  verbs: [impersonate]
- apiGroups: ['']
  resources: [namespaces, persistentvolumeclaims, pods]
  verbs: [create, delete, patch]
- apiGroups: ['']
  resources: [pods/portforward]
  verbs: [create]
- apiGroups: [apps]
  resources: [deployments]
  verbs: [create, patch]
- apiGroups: [bitnami.com]
  resources: [sealedsecrets]
  verbs: [create, patch]
- apiGroups: [cert-manager.io]
  resources: [certificates, clusterissuers]
  verbs: [create, patch]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create, delete, patch]
- apiGroups: [external-secrets.io]
  resources: [externalsecrets]
  verbs: [create, patch]
- apiGroups: [kustomize.toolkit.fluxcd.io]
  resources: [kustomizations]
  verbs: [create, patch]
- apiGroups: [networking.k8s.io]
  resources: [ingresses, networkpolicies]
  verbs: [create, delete, patch]
- apiGroups: [notification.toolkit.fluxcd.io]
  resources: [alerts, providers]
  verbs: [create, patch]
- apiGroups: [source.toolkit.fluxcd.io]
  resources: [gitrepositories]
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
  verbs: [get, list]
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
# Optional, so not bound: sends requests to kubelets and pods through the API server.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: clusterspec-proxy}
rules:
- apiGroups: ['']
  resources: [nodes/proxy, pods/proxy, services/proxy]
  verbs: [get]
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
metadata: {name: clusterspec-secrets, namespace: gitea}
rules:
- apiGroups: ['']
  resources: [secrets]
  resourceNames: [gitea-admin-password, gitea-oauth-client-secret]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: clusterspec-secrets, namespace: gitea}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: clusterspec-secrets}
subjects:
- {kind: ServiceAccount, name: clusterspec, namespace: clusterspec}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: clusterspec-secrets, namespace: identity}
rules:
- apiGroups: ['']
  resources: [secrets]
  resourceNames: [identity-admin]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: clusterspec-secrets, namespace: identity}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: clusterspec-secrets}
subjects:
- {kind: ServiceAccount, name: clusterspec, namespace: clusterspec}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: clusterspec-secrets, namespace: matrix}
rules:
- apiGroups: ['']
  resources: [secrets]
  resourceNames: [matrix-oauth-client-secret, synapse-registration-secret]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: clusterspec-secrets, namespace: matrix}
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
  resourceNames: [instance-unseal-keys, vault-oauth-client-secret]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: clusterspec-secrets, namespace: vault}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: clusterspec-secrets}
subjects:
- {kind: ServiceAccount, name: clusterspec, namespace: clusterspec}
