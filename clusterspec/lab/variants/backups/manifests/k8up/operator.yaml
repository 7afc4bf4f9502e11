# K8up's Go module contains the CRDs and the operator's ClusterRole, but not the Helm chart.
apiVersion: v1
kind: ServiceAccount
metadata: {name: k8up, namespace: {{ namespace }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: k8up}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: k8up-manager}
subjects: [{kind: ServiceAccount, name: k8up, namespace: {{ namespace }}}]
---
# The operator binds it, by this name, to the Jobs of each namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: k8up-executor}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [get, list]}
  - {apiGroups: [""], resources: [pods/exec], verbs: [get, create]}
  - {apiGroups: [k8up.io], resources: [snapshots], verbs: [get, list, watch, create, patch, update, delete]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: k8up, namespace: {{ namespace }}, labels: {app.kubernetes.io/name: k8up}}
spec:
  # Leader election is off, so two replicas must never overlap.
  strategy: {type: Recreate}
  selector: {matchLabels: {app.kubernetes.io/name: k8up}}
  template:
    metadata: {labels: {app.kubernetes.io/name: k8up}}
    spec:
      serviceAccountName: k8up
      containers:
        - name: k8up-operator
          image: {{ images["k8up"] }}
          imagePullPolicy: IfNotPresent
          args: [operator]
          env:
            - {name: BACKUP_IMAGE, value: "{{ images["k8up"] }}"}
            - {name: BACKUP_ENABLE_LEADER_ELECTION, value: "false"}
            - {name: BACKUP_OPERATOR_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            # The default repository, for objects that do not specify one.
            - {name: BACKUP_GLOBALS3ENDPOINT, value: "{{ store.URL }}"}
            - {name: BACKUP_GLOBALS3BUCKET, value: {{ store.BUCKET }}/k8up}
            - {name: BACKUP_GLOBALACCESSKEYID, valueFrom: {secretKeyRef: {name: {{ store.SECRET }}, key: id}}}
            - {name: BACKUP_GLOBALSECRETACCESSKEY, valueFrom: {secretKeyRef: {name: {{ store.SECRET }}, key: key}}}
            - {name: BACKUP_GLOBALREPOPASSWORD, valueFrom: {secretKeyRef: {name: {{ secret }}, key: password}}}
          readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 5, timeoutSeconds: 10}
          resources: {requests: {cpu: 10m, memory: 64Mi}}
