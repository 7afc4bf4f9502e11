# The simulator is named helm-controller, because the scenarios look it up by that name.
apiVersion: v1
kind: ServiceAccount
metadata: {name: helm-controller}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: helm-controller}
spec:
  replicas: 1
  selector: {matchLabels: {app: helm-controller}}
  template:
    metadata: {labels: {app: helm-controller}}
    spec:
      serviceAccountName: helm-controller
      terminationGracePeriodSeconds: 10
      securityContext: {runAsNonRoot: true}
      containers:
        - name: manager
          image: {{ images['helm-controller-stand-in'] }}
          imagePullPolicy: IfNotPresent
          ports: [{name: healthz, containerPort: 9440}]
          readinessProbe: {httpGet: {path: /healthz, port: healthz}}
          livenessProbe: {httpGet: {path: /healthz, port: healthz}}
          resources: {requests: {cpu: 20m, memory: 64Mi}, limits: {memory: 1Gi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
