apiVersion: v1
kind: ServiceAccount
metadata: {name: reloader, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: reloader}
rules:
  - {apiGroups: [""], resources: [secrets, configmaps], verbs: [get, list, watch]}
  - {apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [get, list, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: reloader}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: reloader}
subjects:
  - {kind: ServiceAccount, name: reloader, namespace: kube-system}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: reloader, namespace: kube-system, labels: {app.kubernetes.io/name: reloader}}
spec:
  replicas: 1
  # Two pods at a time would restart every workload twice.
  strategy: {type: Recreate}
  selector: {matchLabels: {app.kubernetes.io/name: reloader}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: reloader}
    spec:
      serviceAccountName: reloader
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534}
      containers:
        - name: restarter
          # Any image with Python.
          image: ${image_synapse}
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/python3.11, -B, /program/restarter.py]
          resources: {requests: {cpu: 5m, memory: 24Mi}, limits: {memory: 128Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts: [{name: program, mountPath: /program, readOnly: true}]
      volumes:
        - name: program
          configMap: {name: reloader}
