apiVersion: v1
kind: ServiceAccount
metadata: {name: prometheus-operator, namespace: monitoring}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: prometheus-operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: prometheus-operator}
subjects: [{kind: ServiceAccount, name: prometheus-operator, namespace: monitoring}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: prometheus-operator, namespace: monitoring, labels: {app.kubernetes.io/name: prometheus-operator}}
spec:
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: prometheus-operator}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: prometheus-operator}
    spec:
      serviceAccountName: prometheus-operator
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534}
      containers:
        - name: prometheus-operator
          image: ${image_prometheus_operator}
          imagePullPolicy: IfNotPresent
          args:
            - --prometheus-config-reloader=${image_prometheus_operator}
            - --kubelet-service=kube-system/kubelet
            - --config-reloader-memory-limit=0
          ports: [{containerPort: 8080, name: http}]
          resources: {requests: {cpu: 5m, memory: 48Mi}, limits: {memory: 200Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
