apiVersion: v1
kind: Namespace
metadata: {name: flux-system}
---
{% for controller in controllers %}
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ controller }}}
---
{% endfor %}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: flux-controllers}
rules:
  - apiGroups: [source.toolkit.fluxcd.io, kustomize.toolkit.fluxcd.io, helm.toolkit.fluxcd.io, notification.toolkit.fluxcd.io]
    resources: ["*"]
    verbs: ["*"]
  - {apiGroups: [""], resources: [configmaps, namespaces, secrets, serviceaccounts], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [events], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: flux-controllers}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: flux-controllers}
subjects:
{% for controller in controllers %}
  - {kind: ServiceAccount, name: {{ controller }}, namespace: flux-system}
{% endfor %}
---
# These controllers must be able to apply any object in the repository.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: flux-reconciler}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects:
  - {kind: ServiceAccount, name: kustomize-controller, namespace: flux-system}
  - {kind: ServiceAccount, name: helm-controller, namespace: flux-system}
