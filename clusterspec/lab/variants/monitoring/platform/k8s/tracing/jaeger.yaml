apiVersion: v1
kind: Service
metadata: {name: jaeger, namespace: monitoring, labels: {app.kubernetes.io/name: jaeger}}
spec:
  selector: {app.kubernetes.io/name: jaeger}
  ports:
    - {name: otlp-grpc, port: 4317, targetPort: otlp-grpc}
    - {name: otlp-http, port: 4318, targetPort: otlp-http}
    - {name: query, port: 16686, targetPort: query}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: jaeger, namespace: monitoring, labels: {app.kubernetes.io/name: jaeger}}
spec:
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: jaeger}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: jaeger}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534}
      containers:
        - name: jaeger
          image: ${image_jaeger}
          imagePullPolicy: IfNotPresent
          args:
            - --collector.otlp.grpc.host-port=0.0.0.0:4317
            - --collector.otlp.http.host-port=0.0.0.0:4318
            - --memory.max-traces=10000
          ports:
            - {containerPort: 4317, name: otlp-grpc}
            - {containerPort: 4318, name: otlp-http}
            - {containerPort: 14269, name: admin}
            - {containerPort: 16686, name: query}
          readinessProbe: {httpGet: {path: /, port: admin}, periodSeconds: 5, timeoutSeconds: 5}
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 200Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
